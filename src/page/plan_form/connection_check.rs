//! The result of the connection check for each address of each node, with advice.

use fwit_engine::diagnostics::connection_check::{
    AddressProbeResult, FindingSeverity, NodeConnectionCheck,
};
use fwit_plan::plan::PlanDraft;
use fwit_quantities::units::Micros;
use leptos::prelude::*;

use super::check_findings::CheckFindings;
use crate::page::components::{Badge, BadgeTone, ManualLink};
use crate::page::state::{ConnectionCheckState, EngineClient, PlanFormState};

/// The report. Empty until the user starts a check.
#[component]
pub fn ConnectionCheckReport() -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let form = expect_context::<PlanFormState>();
    let finds_leader = move || {
        form.draft
            .with_untracked(|d| d.resolve_protocol().is_none_or(|d| d.supports_leader_discovery()))
    };
    let check_inputs = Memo::new(move |_| {
        let urls = |d: &PlanDraft| d.nodes.iter().map(|n| n.url.clone()).collect::<Vec<_>>();
        form.draft.with(|d| (d.protocol.clone(), urls(d)))
    });
    Effect::new(move |before: Option<(String, Vec<String>)>| {
        let now = check_inputs.get();
        // Discard a result that is for other nodes.
        if before.is_some_and(|before| before != now) {
            engine.check.set(ConnectionCheckState::NotStarted);
        }
        now
    });
    view! {
        <section
            class="check"
            id="check"
            tabindex="-1"
            aria-live="polite"
            aria-label="Connection check"
        >
            {move || match engine.check.get() {
                ConnectionCheckState::NotStarted => ().into_any(),
                ConnectionCheckState::Running => {
                    view! { <p class="busy">"Asking every address of every node…"</p> }.into_any()
                }
                ConnectionCheckState::Failed(message) => view! { <p class="wrong">{message}</p> }.into_any(),
                ConnectionCheckState::Done(nodes) => render_check_report(nodes, finds_leader()).into_any(),
            }}
        </section>
    }
}

fn badge_tone_for_severity(severity: FindingSeverity) -> BadgeTone {
    match severity {
        FindingSeverity::Good => BadgeTone::Good,
        FindingSeverity::Limited => BadgeTone::Warn,
        FindingSeverity::Bad => BadgeTone::Bad,
    }
}

fn describe_findings(findings: &CheckFindings) -> String {
    match (findings.worst, findings.address_count) {
        (FindingSeverity::Good, 1) => "The address is ready.".into(),
        (FindingSeverity::Limited, 1) => "The address can be loaded, with a limit.".into(),
        (FindingSeverity::Good, count) => format!("All {count} addresses are ready."),
        (FindingSeverity::Limited, count) => {
            format!("All {count} addresses can be loaded, some with a limit.")
        }
        (FindingSeverity::Bad, _) => {
            format!("fwit can't send requests to {}.", findings.unusable_nodes.join(", "))
        }
    }
}

fn render_check_report(nodes: Vec<NodeConnectionCheck>, finds_leader: bool) -> impl IntoView {
    let findings = CheckFindings::find(&nodes, finds_leader);
    let summary = describe_findings(&findings);
    let no_leader = findings.lacks_leader.then(|| {
        view! {
            <p class="hint">
                "No node says that it leads: writes will fail until there is a leader."
            </p>
        }
    });
    view! {
        <h2>"Connection check"</h2>
        <p>{summary}</p>
        {no_leader}
        <ul class="check-list">
            {nodes.into_iter().map(|n| view! { <li>{render_node_check(n)}</li> }).collect_view()}
        </ul>
        {findings.may_need_cors
            .then(|| {
                view! {
                    <p>
                        <ManualLink page="browser-access.html" text="How to allow CORS" />
                        " · "
                        <ManualLink page="troubleshooting.html" text="Other messages" />
                    </p>
                }
            })}
    }
}

fn render_node_check(check: NodeConnectionCheck) -> impl IntoView {
    let many = check.addresses.len() > 1;
    let name = check.name;
    // Extra addresses without problems are not listed.
    let is_ready = |(i, a): &(usize, AddressProbeResult)| {
        *i > 0 && a.worst_severity() == FindingSeverity::Good
    };
    let (ready, listed): (Vec<_>, Vec<_>) =
        check.addresses.into_iter().enumerate().partition(is_ready);
    let ready = match ready.len() {
        0 => None,
        1 => Some(format!("{name}: 1 extra address is ready.")),
        n => Some(format!("{name}: {n} extra addresses are ready.")),
    };
    let listed = listed
        .into_iter()
        .map(|(i, a)| {
            let label = if many && i > 0 { format!("{name}, extra address") } else { name.clone() };
            render_address_check(label, a)
        })
        .collect_view();
    view! {
        {listed}
        {ready.map(|text| view! { <p class="hint">{text}</p> })}
    }
}

fn render_address_check(label: String, probe: AddressProbeResult) -> impl IntoView {
    let mut details = Vec::new();
    details.extend(probe.role.clone());
    details.extend((!probe.http_version.is_empty()).then(|| probe.http_version.clone()));
    details.extend(probe.round_trip_us.map(|us| format!("round trip {}", Micros(us))));
    let findings = probe.findings();
    let advice: Vec<_> =
        findings.iter().map(|f| f.advice.clone()).filter(|a| !a.is_empty()).collect();
    view! {
        <div class="check-address">
            <strong>{label}</strong>
            <code>{probe.url}</code>
            <span class="check-facts">{details.join(" · ")}</span>
            <span class="badges">
                {findings
                    .into_iter()
                    .map(|f| view! { <Badge text=f.subject tone=badge_tone_for_severity(f.grade) /> })
                    .collect_view()}
            </span>
            {advice.into_iter().map(|a| view! { <p class="advice">{a}</p> }).collect_view()}
            {probe.failure.filter(|_| !probe.is_native).map(|f| view! { <p class="hint">"The browser says: "{f}</p> })}
        </div>
    }
}
