//! Adds pairs to an experiment that is over: how many it needs, and the button.

use std::sync::Arc;

use leptos::prelude::*;

use crate::page::actions::Actions;
use crate::page::parts::{Icon, MethodLink};
use crate::page::state::{Engine, Notices, PlanForm, Status};
use fwit_messages::OpenedExperiment;
use fwit_present::method::POWER;
use fwit_quantities::units::decimal;
use fwit_report::experiment::view::VerdictName;

/// Maximum number of pairs that are proposed at once.
const PROPOSED_MAX: u64 = 40;

/// The buttons "Go on" (for an interrupted
/// experiment) and "Add pairs".
#[component]
pub fn MorePairs(opened: Arc<OpenedExperiment>) -> impl IntoView {
    let view = &opened.view;
    let engine = expect_context::<Engine>();
    let (actions, notices) = (expect_context::<Actions>(), expect_context::<Notices>());
    let plan_form = expect_context::<PlanForm>();
    let open = || view.comparisons.iter().flat_map(|c| &c.primaries);
    let is_open = open().any(|m| m.verdict == VerdictName::Inconclusive);
    let needed = open().filter_map(|m| m.more_pairs).filter(|n| *n <= PROPOSED_MAX).max();
    let lacks = view.pairs.saturating_sub(view.pairs_used);
    let was_cut_off = view.ended.is_some() && lacks > 0 && !view.periods.is_empty();
    let pairs = RwSignal::new(needed.unwrap_or(10).to_string());
    let busy = Memo::new(move |_| engine.status.with(Status::is_busy));
    let id = StoredValue::new(view.id.clone());
    let go_on = move |more: u32| {
        let id = id.get_value();
        leptos::task::spawn_local(async move {
            let started = actions.extend_experiment(&id, more, plan_form.key(), None, false).await;
            notices.check(started);
        });
    };
    let add = move |_| match decimal(&pairs.get_untracked()) {
        Some(n) if n >= 1.0 && n.fract() == 0.0 && n < 1e6 => go_on(n as u32),
        _ => notices.wrong("Pairs to add: give a whole number, 1 or more.".to_string()),
    };
    if !is_open && !was_cut_off && !view.extendable {
        return None;
    }
    Some(view! {
        <details id="more-pairs" open=was_cut_off>
            <summary>"More pairs"</summary>
            <div class="row">
                {was_cut_off
                    .then(|| {
                        view! {
                            <button
                                type="button"
                                class=if view.pairs_used == 0 { "button" } else { "button button-main" }
                                disabled=move || busy.get()
                                on:click=move |_| go_on(0)
                            >
                                <Icon name="play" />
                                {match lacks {
                                    1 => "Go on: 1 pair is missing".to_string(),
                                    _ => format!("Go on: {lacks} pairs are missing"),
                                }}
                            </button>
                        }
                    })}
                {view
                    .extendable
                    .then(|| {
                        view! {
                            <div class="field field-small">
                                <label for="pairs-to-add">"Pairs to add"</label>
                                <input
                                    id="pairs-to-add"
                                    inputmode="numeric"
                                    prop:value=move || pairs.get()
                                    on:input:target=move |event| pairs.set(event.target().value())
                                />
                            </div>
                            <button
                                type="button"
                                class="button"
                                disabled=move || busy.get()
                                on:click=add
                            >
                                <Icon name="add" />
                                "Add pairs"
                            </button>
                        }
                    })}
            </div>
            <p class="hint">
                {if view.extendable {
                    "The order of periods was random, so pairs can be added after a look at the \
                     result. From then on the verdicts use e-values, and p-values are not valid."
                } else {
                    "The orders of this experiment were balanced: pairs that are added after a \
                     look could not be judged. A new experiment can be set up so that it may be \
                     extended."
                }}
                <MethodLink method=POWER />
            </p>
        </details>
    })
}
