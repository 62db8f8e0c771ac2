//! The capacity search panel: the limit, the maximum rate, and a warning about the load it will
//! send.

use leptos::prelude::*;

use super::plan_or_show_problems;
use crate::browser::document;
use crate::page::actions::PageActions;
use crate::page::components::{Icon, ManualLink};
use crate::page::state::{EngineClient, EngineStatus, NoticeQueue, PlanFormState, RunStartOptions};
use fwit_engine::load::capacity::{
    CapacityOptions, DEFAULT_CAPACITY_LIMIT, DEFAULT_SEARCH_DURATION,
};
use fwit_plan::plan::{Plan, PlanDraft};
use fwit_view_model::run::capacity::capacity_search_load_warning;

/// Returns the search settings, and the plan whose load the search varies. If the user enters no
/// maximum rate, it is derived from the plan.
fn prepare_capacity_search(
    limit: String,
    max_rate: &str,
    plan: Plan,
) -> Result<(CapacityOptions, Plan), String> {
    let max_rate = match max_rate.trim() {
        "" => None,
        text => {
            let rate = text.replace([',', ' '], "").parse().ok();
            Some(rate.ok_or("The highest rate is a number, such as 2000.")?)
        }
    };
    let settings = CapacityOptions { limit, at_most: max_rate, length: DEFAULT_SEARCH_DURATION };
    let (plan, search) = settings.prepare_search(plan)?;
    Ok((CapacityOptions { at_most: Some(search.max_rate()), ..settings }, plan))
}

/// Shown after its button was pressed. No requests are sent before *Start the search*.
#[component]
pub fn CapacitySearchPanel(open: RwSignal<bool>) -> impl IntoView {
    let (form, engine) = (expect_context::<PlanFormState>(), expect_context::<EngineClient>());
    let (actions, notices) = (expect_context::<PageActions>(), expect_context::<NoticeQueue>());
    let (limit, max_rate) =
        (RwSignal::new(DEFAULT_CAPACITY_LIMIT.to_string()), RwSignal::new(String::new()));
    let busy = Memo::new(move |_| engine.status.with(EngineStatus::is_busy));
    let message = Memo::new(move |_| {
        let plan = form.draft.with(PlanDraft::to_plan).ok()?;
        let (settings, plan) = match prepare_capacity_search(limit.get(), &max_rate.get(), plan) {
            Ok(prepared) => prepared,
            Err(error) => return Some((error, true)),
        };
        let names: Vec<&str> = plan.cluster.nodes.iter().map(|node| node.name.as_str()).collect();
        Some((
            capacity_search_load_warning(
                settings.at_most.unwrap_or_default(),
                &names,
                settings.length,
            ),
            false,
        ))
    });
    let search = move || {
        let Some(plan) = plan_or_show_problems(form) else { return };
        form.save_as_last_plan(&plan);
        let started =
            prepare_capacity_search(limit.get_untracked(), &max_rate.get_untracked(), plan)
                .and_then(|(settings, plan)| {
                    let mode =
                        RunStartOptions { capacity: Some(settings), ..RunStartOptions::default() };
                    actions.start_run_with_options(mode, plan, form.entered_api_key(), None, false)
                });
        notices.ok_or_show_error(started);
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
            request_animation_frame(|| document::reveal_and_focus("capacity"));
        }
    });
    view! {
        <Show when=move || open.get()>
            <section class="panel" id="capacity" tabindex="-1" aria-labelledby="capacity-title">
                <h2 id="capacity-title">"How much load does the cluster sustain?"</h2>
                <p class="hint">
                    "The search varies the rate and finds the highest one at which a limit is met. "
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
                                prop:value=max_rate
                                on:input:target=move |event| max_rate.set(event.target().value())
                            />
                            <span class="field-unit">"/s"</span>
                        </span>
                    </div>
                </div>
                <p
                    class:wrong=move || message.with(|a| a.as_ref().is_some_and(|(_, error)| *error))
                    aria-live="polite"
                >
                    {move || message.with(|message| message.as_ref().map(|(text, _)| text.clone()))}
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
