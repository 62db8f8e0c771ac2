//! The result of the connection check for each address of each node, with advice.

use leptos::prelude::*;

use crate::page::parts::{Badge, ManualLink, Tone};
use crate::page::state::{Check, Engine, PlanForm};
use fwit_engine::check::{AddressFacts, Grade, NodeCheck};
use fwit_model::plan::PlanDraft;
use fwit_quantities::units::Micros;

/// The report. Empty until the user starts a check.
#[component]
pub fn CheckReport() -> impl IntoView {
    let (engine, form) = (expect_context::<Engine>(), expect_context::<PlanForm>());
    let finds_leader =
        move || form.draft.with_untracked(|d| d.protocol().is_none_or(|d| d.finds_leader()));
    let asked = Memo::new(move |_| {
        let urls = |d: &PlanDraft| d.nodes.iter().map(|n| n.url.clone()).collect::<Vec<_>>();
        form.draft.with(|d| (d.protocol.clone(), urls(d)))
    });
    Effect::new(move |before: Option<(String, Vec<String>)>| {
        let now = asked.get();
        // The result belongs to other nodes.
        if before.is_some_and(|before| before != now) {
            engine.check.set(Check::None);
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
                Check::None => ().into_any(),
                Check::Running => {
                    view! { <p class="busy">"Asking every address of every node…"</p> }.into_any()
                }
                Check::Failed(message) => view! { <p class="wrong">{message}</p> }.into_any(),
                Check::Done(nodes) => report(nodes, finds_leader()).into_any(),
            }}
        </section>
    }
}

fn tone(grade: Grade) -> Tone {
    match grade {
        Grade::Good => Tone::Good,
        Grade::Limited => Tone::Warn,
        Grade::Bad => Tone::Bad,
    }
}

fn report(nodes: Vec<NodeCheck>, finds_leader: bool) -> impl IntoView {
    let addresses = || nodes.iter().flat_map(|n| &n.addresses);
    let worst = addresses().map(AddressFacts::grade).max().unwrap_or(Grade::Bad);
    let count = addresses().count();
    let leaders = addresses().filter(|a| a.role.as_deref() == Some("leader")).count();
    let verdict = match worst {
        Grade::Good if count == 1 => "The address is ready.".into(),
        Grade::Limited if count == 1 => "The address can be loaded, with a limit.".into(),
        Grade::Good => format!("All {count} addresses are ready."),
        Grade::Limited => format!("All {count} addresses can be loaded, some with a limit."),
        Grade::Bad => {
            let is_bad = |node: &&NodeCheck| node.addresses.iter().any(|a| a.grade() == Grade::Bad);
            let names: Vec<&str> = nodes.iter().filter(is_bad).map(|n| n.name.as_str()).collect();
            format!("This page can't send requests to {}.", names.join(", "))
        }
    };
    let no_leader = (finds_leader && worst != Grade::Bad && leaders == 0).then(|| {
        view! {
            <p class="hint">
                "No node says that it leads: writes will fail until there is a leader."
            </p>
        }
    });
    view! {
        <h2>"Connection check"</h2>
        <p>{verdict}</p>
        {no_leader}
        <ul class="check-list">
            {nodes.into_iter().map(|n| view! { <li>{node(n)}</li> }).collect_view()}
        </ul>
        {(worst == Grade::Bad)
            .then(|| {
                view! {
                    <p>
                        <ManualLink page="cors.html" text="CORS in five minutes" />
                        " · "
                        <ManualLink page="troubleshooting.html" text="Other messages" />
                    </p>
                }
            })}
    }
}

fn node(check: NodeCheck) -> impl IntoView {
    let many = check.addresses.len() > 1;
    let name = check.name;
    // Extra addresses without problems are not listed.
    let is_ready = |(i, a): &(usize, AddressFacts)| *i > 0 && a.grade() == Grade::Good;
    let (ready, shown): (Vec<_>, Vec<_>) =
        check.addresses.into_iter().enumerate().partition(is_ready);
    let ready = match ready.len() {
        0 => None,
        1 => Some(format!("{name}: 1 extra address is ready.")),
        n => Some(format!("{name}: {n} extra addresses are ready.")),
    };
    let shown = shown
        .into_iter()
        .map(|(i, a)| {
            let label = if many && i > 0 { format!("{name}, extra address") } else { name.clone() };
            address(label, a)
        })
        .collect_view();
    view! {
        {shown}
        {ready.map(|text| view! { <p class="hint">{text}</p> })}
    }
}

fn address(label: String, facts: AddressFacts) -> impl IntoView {
    let mut also = Vec::new();
    also.extend(facts.role.clone());
    also.extend((!facts.http_version.is_empty()).then(|| facts.http_version.clone()));
    also.extend(facts.round_trip_us.map(|us| format!("round trip {}", Micros(us))));
    let findings = facts.findings();
    let advice: Vec<_> =
        findings.iter().map(|f| f.advice.clone()).filter(|a| !a.is_empty()).collect();
    view! {
        <div class="check-address">
            <strong>{label}</strong>
            <code>{facts.url}</code>
            <span class="check-facts">{also.join(" · ")}</span>
            <span class="badges">
                {findings
                    .into_iter()
                    .map(|f| view! { <Badge text=f.what tone=tone(f.grade) /> })
                    .collect_view()}
            </span>
            {advice.into_iter().map(|a| view! { <p class="advice">{a}</p> }).collect_view()}
            {facts.failure.map(|f| view! { <p class="hint">"The browser says: "{f}</p> })}
        </div>
    }
}
