//! The form's trial: its start, its summary, and the details of one request.

use std::collections::BTreeSet;

use fwit_engine::diagnostics::trial::{TrialReport, TrialRequestResult};
use fwit_plan::plan::{Plan, PlanDraft};
use fwit_quantities::units::{Micros, capitalize};
use fwit_view_model::run::messages::{
    SendScope, describe_trial, describe_withheld_in_trial, existing_records_warning,
};
use leptos::prelude::*;

use crate::browser::focus;
use crate::page::actions::PageActions;
use crate::page::components::{Badge, BadgeTone};
use crate::page::state::{EngineClient, PlanFormState, TrialState};
use crate::page::unproven_create::render_always_creates_offer;

pub(super) const NOT_FOUND: u16 = 404;

/// Starts a trial, and moves the focus to its report.
pub(super) fn start_trial(actions: PageActions) {
    let PageActions { plan_form: form, engine, notices, .. } = actions;
    if super::plan_or_show_problems(form).is_none() {
        return;
    }
    let missing =
        engine.inputs.read_untracked().describe_missing_file(&form.draft.read_untracked());
    if let Some(missing) = missing {
        return notices.show_error(missing);
    }
    super::confirm_missing_key(actions, move || {
        if let Some(plan) = super::plan_or_show_problems(form) {
            actions.with_secrets_of(plan, move |plan| confirm_and_send(actions, plan));
        }
    });
}

fn confirm_and_send(actions: PageActions, plan: Plan) {
    let PageActions { plan_form: form, engine, notices, .. } = actions;
    let warning = existing_records_warning(&[&plan], SendScope::Trial);
    let start = move |()| {
        engine.tried_draft.set(form.draft.get_untracked());
        engine.run_protocol_trial(&plan, form.entered_api_key());
        request_animation_frame(|| focus::reveal_and_focus("trial"));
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

/// Extra addresses don't count, because a search may add them while the trial is running.
pub(super) fn has_same_target(a: &PlanDraft, b: &PlanDraft) -> bool {
    a.protocol() == b.protocol()
        && a.nodes().iter().map(|node| &node.url).eq(b.nodes().iter().map(|node| &node.url))
}

pub(super) fn has_same_requests(a: &PlanDraft, b: &PlanDraft) -> bool {
    a.protocol_file() == b.protocol_file() && a.file().weights() == b.file().weights()
}

/// Empty until the user starts a trial. `in_rows` has the indices of the results that rows show.
#[component]
pub(super) fn TrialSummary(in_rows: Signal<Vec<Option<usize>>>) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let form = expect_context::<PlanFormState>();
    let is_relevant =
        Memo::new(move |_| has_same_target(&form.draft.read(), &engine.tried_draft.read()));
    let is_current =
        Memo::new(move |_| has_same_requests(&form.draft.read(), &engine.tried_draft.read()));
    let content = move || match engine.trial.get() {
        _ if !is_relevant.get() => ().into_any(),
        TrialState::NotStarted => ().into_any(),
        TrialState::Running => paragraph("busy", "Sending one request of each operation…".into()),
        _ if !is_current.get() => {
            paragraph("hint", "The requests have changed since this trial.".into())
        }
        TrialState::Failed(error) => paragraph("wrong", error),
        TrialState::Done(report) => render_report(report, &in_rows.get()),
    };
    view! { <section class="check" id="trial" tabindex="-1" aria-live="polite" aria-label="Trial">{content}</section> }
}

pub(super) fn paragraph(class: &'static str, text: String) -> AnyView {
    view! { <p class=class>{text}</p> }.into_any()
}

fn render_report(
    TrialReport { steps, problems, notes }: TrialReport,
    in_rows: &[Option<usize>],
) -> AnyView {
    let withheld = steps.iter().filter(|step| step.is_withheld).count();
    let failed = steps.iter().filter(|step| step.is_error && !step.is_withheld).count();
    let not_found = steps.iter().filter(|step| step.status == NOT_FOUND).count();
    let advice = match failed {
        0 if not_found > 0 && !in_rows.is_empty() => {
            " If the server chooses the IDs, click the ID in the response that creates an item."
        }
        0 => "",
        _ => " Open them to see why.",
    };
    let summary = (failed > 0 || problems.is_empty())
        .then(|| paragraph("", describe_trial(steps.len() - withheld, failed, not_found) + advice));
    let mut parts = Vec::from_iter(summary);
    parts.extend(describe_withheld_in_trial(withheld).map(|text| paragraph("", text)));
    parts.extend(problems.into_iter().map(|text| paragraph("wrong", text)));
    let creates = BTreeSet::from_iter(steps.iter().filter_map(|step| step.unproven_create.clone()));
    let keep_focus = || focus::focus_when_rendered("trial");
    parts.extend(
        creates.into_iter().filter_map(|name| render_always_creates_offer(name, keep_focus)),
    );
    let others = steps.iter().enumerate().filter(|(index, _)| !in_rows.contains(&Some(*index)));
    parts.extend(others.map(|(_, step)| render_trial_step(step, step.op.clone())));
    parts.extend(notes.into_iter().map(|text| paragraph("hint", text)));
    parts.into_any()
}

/// One request with its response.
pub(super) fn render_trial_step(step: &TrialRequestResult, title: String) -> AnyView {
    let step = step.clone();
    let tone = match step.status {
        _ if step.is_withheld => BadgeTone::Warn,
        _ if step.is_error => BadgeTone::Bad,
        NOT_FOUND => BadgeTone::Warn,
        _ => BadgeTone::Good,
    };
    let status = step.status_label().map(|status| status + " · ").unwrap_or_default();
    let facts = (!step.request.is_empty()).then(|| format!("{status}{}", Micros(step.took_us)));
    let lines = [
        ("effect", step.effect.map(|effect| effect.name().into()).unwrap_or_default()),
        ("sent", step.body),
        ("response", step.response),
        ("captured", step.captured.unwrap_or_default()),
        ("value", step.value.unwrap_or_default()),
        ("version", step.version.unwrap_or_default()),
        ("preflight", step.preflight_reasons.join(", ")),
    ];
    let lines = lines.into_iter().filter(|(_, text)| !text.is_empty());
    let mut messages = Vec::from_iter(
        step.problem.map(|text| paragraph("wrong", format!("{}.", capitalize(&text)))),
    );
    if let Some(error) = step.failure {
        let advice = advice_after_failure(
            expect_context::<EngineClient>().sends_natively(),
            !step.preflight_reasons.is_empty(),
        );
        messages.extend([
            paragraph("hint", format!("Error: {error}")),
            paragraph("advice", advice.into()),
        ]);
    }
    view! {
        <details class="trial-step" open=step.is_error>
            <summary>
                <strong>{title}</strong>
                <span class="check-facts">{facts}</span>
                <Badge text=step.class tone />
            </summary>
            <code class="trial-request">{step.request}</code>
            <dl>{lines.map(|(name, text)| view! { <dt>{name}</dt><dd><code>{text}</code></dd> }).collect_view()}</dl>
            {messages}
        </details>
    }.into_any()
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
