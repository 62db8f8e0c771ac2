//! The report of a trial.

use fwit_engine::diagnostics::trial::TrialReport;
use fwit_plan::plan::PlanDraft;
use fwit_view_model::run::messages::describe_trial;
use leptos::prelude::*;

use super::trial_step::{NOT_FOUND, render_trial_step};
use crate::page::state::{EngineClient, PlanFormState, TrialState};

/// The report. Empty until the user starts a trial.
#[component]
pub fn ProtocolTrialReport() -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let form = expect_context::<PlanFormState>();
    // Ignore the extra addresses, because a search may add them while the trial is running.
    let trial_inputs = Memo::new(move |_| {
        let urls = |d: &PlanDraft| d.nodes.iter().map(|n| n.url.clone()).collect::<Vec<_>>();
        form.draft.with(|d| (d.protocol.clone(), d.custom.clone(), urls(d)))
    });
    Effect::new(move |before: Option<(String, String, Vec<String>)>| {
        let now = trial_inputs.get();
        // Discard a result that is for another protocol or other nodes.
        if before.is_some_and(|before| before != now) {
            engine.trial.set(TrialState::NotStarted);
        }
        now
    });
    view! {
        <section
            class="check"
            id="trial"
            tabindex="-1"
            aria-live="polite"
            aria-label="One request of each operation"
        >
            {move || match engine.trial.get() {
                TrialState::NotStarted => ().into_any(),
                TrialState::Running => {
                    view! { <p class="busy">"Sending one request of each operation…"</p> }.into_any()
                }
                TrialState::Failed(error) => view! { <p class="wrong">{error}</p> }.into_any(),
                TrialState::Done(report) => render_trial_report(report).into_any(),
            }}
        </section>
    }
}

fn render_trial_report(TrialReport { steps, problems, notes }: TrialReport) -> impl IntoView {
    let failed = steps.iter().filter(|s| s.is_error).count();
    let not_found = steps.iter().filter(|s| s.status == NOT_FOUND).count();
    let count = steps.len();
    // After a 404, the user probably has to pick the ID in another response.
    let needs_id = not_found > 0;
    let advice = match failed {
        0 if needs_id => {
            " If the server chooses the IDs, click the ID in the response that creates an item."
        }
        0 => "",
        _ => " Open them to see why.",
    };
    let summary = (failed > 0 || problems.is_empty())
        .then(|| describe_trial(count, failed, not_found) + advice);
    view! {
        <h2>"One request of each operation"</h2>
        {summary.map(|text| view! { <p>{text}</p> })}
        {problems.into_iter().map(|text| view! { <p class="wrong">{text}</p> }).collect_view()}
        <ul class="check-list">
            {steps.into_iter().map(|s| view! { <li>{render_trial_step(s, needs_id)}</li> }).collect_view()}
        </ul>
        {notes.into_iter().map(|text| view! { <p class="hint">{text}</p> }).collect_view()}
    }
}
