//! The search for the capacity: the limit, the highest rate, and what will be sent.

use leptos::prelude::*;

use super::action_bar::valid;
use crate::browser::document;
use crate::page::actions::Actions;
use crate::page::parts::{Icon, ManualLink};
use crate::page::state::{Engine, Notices, PlanForm, Status, Way};
use fwit_engine::capacity::{LENGTH, LIMIT, Question};
use fwit_model::plan::{Plan, PlanDraft};
use fwit_present::capacity::warning;

/// The question, and the plan whose load is varied. If the user enters no highest rate, the plan
/// determines it.
fn set_up(limit: String, at_most: &str, plan: Plan) -> Result<(Question, Plan), String> {
    let at_most = match at_most.trim() {
        "" => None,
        text => {
            let rate = text.replace([',', ' '], "").parse().ok();
            Some(rate.ok_or("The highest rate is a number, such as 2000.")?)
        }
    };
    let question = Question { limit, at_most, length: LENGTH };
    let (plan, search) = question.set_up(plan)?;
    Ok((Question { at_most: Some(search.at_most()), ..question }, plan))
}

/// Shown after its button was pressed. No requests are sent before *Start the search*.
#[component]
pub fn CapacityPanel(open: RwSignal<bool>) -> impl IntoView {
    let (form, engine) = (expect_context::<PlanForm>(), expect_context::<Engine>());
    let (actions, notices) = (expect_context::<Actions>(), expect_context::<Notices>());
    let (limit, at_most) = (RwSignal::new(LIMIT.to_string()), RwSignal::new(String::new()));
    let busy = Memo::new(move |_| engine.status.with(Status::is_busy));
    let about = Memo::new(move |_| {
        let plan = form.draft.with(PlanDraft::plan).ok()?;
        let (question, plan) = match set_up(limit.get(), &at_most.get(), plan) {
            Ok(set_up) => set_up,
            Err(wrong) => return Some((wrong, true)),
        };
        let names: Vec<&str> = plan.cluster.nodes.iter().map(|node| node.name.as_str()).collect();
        Some((warning(question.at_most.unwrap_or_default(), &names, question.length), false))
    });
    let search = move || {
        let Some(plan) = valid(form) else { return };
        form.remember(&plan);
        let started = set_up(limit.get_untracked(), &at_most.get_untracked(), plan).and_then(
            |(question, plan)| {
                let way = Way { capacity: Some(question), ..Way::default() };
                actions.start_in(way, plan, form.key(), None, false)
            },
        );
        notices.check(started);
    };
    // This panel is inside the plan's form, where Enter would start a run.
    let enter = move |event: leptos::ev::KeyboardEvent| {
        if event.key() == "Enter" {
            event.prevent_default();
            event.stop_propagation();
            search();
        }
    };
    Effect::new(move |_| {
        if open.get() {
            request_animation_frame(|| document::focus("capacity"));
        }
    });
    view! {
        <Show when=move || open.get()>
            <section class="panel" id="capacity" tabindex="-1" aria-labelledby="capacity-title">
                <h2 id="capacity-title">"How much load does the cluster sustain?"</h2>
                <p class="hint">
                    "The search varies the rate and finds the highest one at which a limit holds. "
                    <ManualLink page="capacity.html" text="How it works" />
                </p>
                <div class="row" on:keydown=enter>
                    <div class="field">
                        <label for="capacity-limit">"Limit"</label>
                        <span class="field-box">
                            <input
                                type="text"
                                id="capacity-limit"
                                spellcheck="false"
                                prop:value=limit
                                on:input:target=move |event| limit.set(event.target().value())
                            />
                        </span>
                    </div>
                    <div class="field">
                        <label for="capacity-most">"Highest rate"</label>
                        <span class="field-box">
                            <input
                                type="text"
                                id="capacity-most"
                                inputmode="decimal"
                                placeholder="default"
                                prop:value=at_most
                                on:input:target=move |event| at_most.set(event.target().value())
                            />
                            <span class="field-unit">"/s"</span>
                        </span>
                    </div>
                </div>
                <p
                    class:wrong=move || about.with(|a| a.as_ref().is_some_and(|(_, wrong)| *wrong))
                    aria-live="polite"
                >
                    {move || about.with(|about| about.as_ref().map(|(text, _)| text.clone()))}
                </p>
                <div class="row">
                    <button
                        type="button"
                        class="button button-main"
                        disabled=move || busy.get()
                        on:click=move |_| search()
                    >
                        <Icon name="play" />
                        "Start the search"
                    </button>
                    <button type="button" class="button" on:click=move |_| open.set(false)>
                        "Cancel"
                    </button>
                </div>
            </section>
        </Show>
    }
}
