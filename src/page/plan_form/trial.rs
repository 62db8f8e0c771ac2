//! The report of a trial, which sends one request per operation: the request, the response, and how
//! the protocol classifies it.

use fwit_engine::diagnostics::response_fields::ResponseField;
use fwit_engine::diagnostics::trial::{TrialReport, TrialRequestResult, TrialRole};
use fwit_page_forms::request_rows::{is_picked_as_token, pick_response_field};
use fwit_plan::plan::PlanDraft;
use fwit_quantities::units::{Micros, capitalize};
use fwit_view_model::run::messages::{describe_trial, existing_records_warning};
use leptos::prelude::*;

use crate::browser::document;
use crate::page::components::{Badge, BadgeTone};
use crate::page::state::{EngineClient, NoticeQueue, PlanFormState, TrialState};

/// Starts a trial, and moves the focus to its report.
pub(super) fn start_trial(form: PlanFormState, engine: EngineClient, notices: NoticeQueue) {
    let Some(plan) = super::plan_or_show_problems(form) else { return };
    let warning = existing_records_warning(&[&plan]);
    let start = move |()| {
        engine.run_protocol_trial(&plan, form.entered_api_key());
        request_animation_frame(|| document::reveal_and_focus("trial"));
    };
    match warning {
        Some(text) => notices.show_question(
            text,
            vec![
                ("Send anyway".into(), Callback::new(start)),
                ("Cancel".into(), Callback::new(|()| {})),
            ],
        ),
        None => start(()),
    }
}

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
    let not_found = steps.iter().filter(|s| s.status == 404).count();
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

/// The values of a response. A click uses one as the ID or the token, and repeats the trial.
fn render_response_fields(role: TrialRole, fields: Vec<ResponseField>) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let form = expect_context::<PlanFormState>();
    let notices = expect_context::<NoticeQueue>();
    let button = move |field: ResponseField| {
        let action =
            if is_picked_as_token(role, &field) { "Use as the token" } else { "Use as the ID" };
        let place = field.place.to_string();
        let text = field.text.clone();
        let pick = move |_| {
            form.edit_draft(|draft| pick_response_field(draft, role, &field));
            // The change discards the current report first.
            request_animation_frame(move || start_trial(form, engine, notices));
        };
        view! {
            <button type="button" class="response-field" on:click=pick>
                <code>{place}</code>
                <code>{text}</code>
                <span>{action}</span>
            </button>
        }
    };
    view! { <div class="response-fields">{fields.into_iter().map(button).collect_view()}</div> }
}

fn render_trial_step(step: TrialRequestResult, needs_id: bool) -> impl IntoView {
    let tone = match step.status {
        _ if step.is_error => BadgeTone::Bad,
        404 => BadgeTone::Warn,
        _ => BadgeTone::Good,
    };
    let can_pick = !step.fields.is_empty()
        && step.captured.is_none()
        && (needs_id || step.fields.iter().any(|field| field.is_secret));
    let status = step.status_label().map(|status| status + " · ").unwrap_or_default();
    let captured = step.captured.map(|text| format!(" · {text}")).unwrap_or_default();
    let facts =
        (!step.request.is_empty()).then(|| format!("{status}{}{captured}", Micros(step.took_us)));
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
        let advice = advice_after_failure(
            expect_context::<EngineClient>().sends_natively(),
            needs_preflight,
        );
        view! {
            <p class="hint">"Error: "{error}</p>
            <p class="advice">{advice}</p>
        }
    });
    view! {
        <details class="trial-step" open=step.is_error || can_pick>
            <summary>
                <strong>{step.op}</strong>
                <span class="check-facts">{facts}</span>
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
            {step.problem.map(|text| view! { <p class="wrong">{format!("{}.", capitalize(&text))}</p> })}
            {render_response_fields(step.role, step.fields)}
            {failure_advice}
        </details>
    }
}

/// For a request that got no response.
fn advice_after_failure(is_native: bool, needs_preflight: bool) -> &'static str {
    if is_native {
        "“Check connections” shows more."
    } else if needs_preflight {
        "Before it sends this, a browser sends the node a CORS preflight: the node must allow \
         what is listed under “preflight”, or a gateway must. “Check connections” shows more."
    } else {
        "No response that this page may read: the node is unreachable, or it sends no \
         Access-Control-Allow-Origin. “Check connections” shows which."
    }
}
