//! One request in the report of a trial, with its response.

use fwit_engine::diagnostics::response_fields::ResponseField;
use fwit_engine::diagnostics::trial::{TrialRequestResult, TrialRole};
use fwit_page_forms::request_rows::{is_picked_as_token, pick_response_field};
use fwit_quantities::units::{Micros, capitalize};
use leptos::prelude::*;

use super::trial::start_trial;
use crate::page::components::{Badge, BadgeTone};
use crate::page::state::{EngineClient, NoticeQueue, PlanFormState};

pub(super) const NOT_FOUND: u16 = 404;

pub(super) fn render_trial_step(step: TrialRequestResult, needs_id: bool) -> impl IntoView {
    let tone = match step.status {
        _ if step.is_error => BadgeTone::Bad,
        NOT_FOUND => BadgeTone::Warn,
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
