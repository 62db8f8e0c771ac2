//! The report of a trial, which sends one request per operation: the request, the response, and how
//! the protocol classifies it.

use leptos::prelude::*;

use crate::page::components::{Badge, BadgeTone};
use crate::page::state::{EngineClient, PlanFormState, TrialState};
use fwit_engine::diagnostics::trial::TrialRequestResult;
use fwit_plan::plan::PlanDraft;
use fwit_quantities::units::Micros;

/// The report. Empty until the user starts a trial.
#[component]
pub fn ProtocolTrialReport() -> impl IntoView {
    let (engine, form) = (expect_context::<EngineClient>(), expect_context::<PlanFormState>());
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
                TrialState::Done(steps) => render_trial_report(steps).into_any(),
            }}
        </section>
    }
}

fn render_trial_report(steps: Vec<TrialRequestResult>) -> impl IntoView {
    let failed = steps.iter().filter(|s| s.is_error).count();
    let not_found = steps.iter().filter(|s| s.status == 404).count();
    let count = steps.len();
    let summary = match failed {
        0 if not_found > 0 => format!(
            "All {count} operations received a response, {not_found} of them with “not found”. If \
             the key should exist, the path may be wrong."
        ),
        0 => format!("All {count} operations received the response that the protocol expects."),
        _ => format!("{failed} of {count} operations failed: open them to see why."),
    };
    view! {
        <h2>"One request of each operation"</h2>
        <p>{summary}</p>
        <ul class="check-list">
            {steps.into_iter().map(|s| view! { <li>{render_trial_step(s)}</li> }).collect_view()}
        </ul>
    }
}

fn render_trial_step(step: TrialRequestResult) -> impl IntoView {
    let tone = if step.is_error { BadgeTone::Bad } else { BadgeTone::Good };
    let status = if step.status == 0 { String::new() } else { format!("HTTP {} · ", step.status) };
    let needs_preflight = !step.preflight_reasons.is_empty();
    let lines: Vec<(&str, String)> = [
        ("sent", step.body),
        ("response", step.response),
        ("value", step.value.unwrap_or_default()),
        ("version", step.version.unwrap_or_default()),
        ("preflight", step.preflight_reasons.join(", ")),
    ]
    .into_iter()
    .filter(|(_, text)| !text.is_empty())
    .collect();
    let failure_advice = step.failure.map(|error| {
        let advice = if needs_preflight {
            "Before it sends this, a browser sends the node a CORS preflight: the node must allow \
             what is listed under “preflight”, or a gateway must. “Check connections” shows more."
        } else {
            "No response that this page may read: the node is unreachable, or it sends no \
             Access-Control-Allow-Origin. “Check connections” shows which."
        };
        view! {
            <p class="hint">"The browser says: "{error}</p>
            <p class="advice">{advice}</p>
        }
    });
    view! {
        <details class="trial-step" open=step.is_error>
            <summary>
                <strong>{step.op}</strong>
                <span class="check-facts">{format!("{status}{}", Micros(step.took_us))}</span>
                <span class="badges">
                    <Badge text=step.class tone />
                </span>
            </summary>
            <code class="trial-request">{step.request}</code>
            <dl>
                {lines
                    .into_iter()
                    .map(|(name, text)| view! { <dt>{name}</dt><dd><code>{text}</code></dd> })
                    .collect_view()}
            </dl>
            {failure_advice}
        </details>
    }
}
