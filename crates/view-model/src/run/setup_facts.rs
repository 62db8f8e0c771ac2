//! Lists the short facts that say what was run.

use fwit_analysis::run::view::{RunEndReason, RunView};
use fwit_quantities::units::{Micros, format_planned_duration};
use fwit_run_file::connection_settings::{CONNECTION_SETTINGS, ConnectionSetting};

use super::messages::end_reason_label;
use crate::number_format::format_count_with_noun;

/// The facts that some views leave out, because they say the same elsewhere.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FactKind {
    Host,
    Tool,
    SourceFile,
    SingleNode,
    Stickiness,
    Other,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Fact {
    pub kind: FactKind,
    pub text: String,
}

impl Fact {
    pub fn new(kind: FactKind, text: impl Into<String>) -> Fact {
        Fact { kind, text: text.into() }
    }

    pub fn other(text: impl Into<String>) -> Fact {
        Fact::new(FactKind::Other, text)
    }

    /// As a generated name spells it: `sticky` for `leader-sticky`.
    pub fn text_in_names(&self) -> &str {
        self.text.trim_start_matches("leader-")
    }
}

/// What was run, in short: `50 clients · 3 nodes · 20 s · not sticky`.
pub(crate) fn run_setup_facts(run: &RunView) -> Vec<Fact> {
    if let Some(source) = &run.file.source {
        let tool = format!("{} {}", source.tool, source.version.as_deref().unwrap_or_default());
        return vec![
            Fact::new(FactKind::Tool, tool.trim()),
            Fact::other(source.form.clone()),
            Fact::new(FactKind::SourceFile, format!("from “{}”", source.file)),
        ];
    }

    let mut facts = Vec::from_iter(describe_load_size(run).map(Fact::other));
    let nodes = run.file.nodes.len();
    let kind = if nodes == 1 { FactKind::SingleNode } else { FactKind::Other };
    facts.push(Fact::new(kind, format_count_with_noun(nodes as u64, "node")));
    facts.push(Fact::other(format_planned_duration(Micros::from_secs(run.file.window.measured_s))));
    if run.file.plan.has_leader() {
        let text = if run.is_sticky() { "leader-sticky" } else { "not sticky" };
        facts.push(Fact::new(FactKind::Stickiness, text));
    }
    if run.is_simulated() {
        facts.push(Fact::other("simulated"));
    }
    if run.is_native() {
        facts.push(Fact::other("native client"));
        for ConnectionSetting { label, .. } in CONNECTION_SETTINGS {
            if let Some(value) = run.file.environment.get(label) {
                facts.push(Fact::other(format!("{label}: {value}")));
            }
        }
    }
    if run.file.ended != RunEndReason::Completed {
        facts.push(Fact::other(end_reason_label(run.file.ended)));
    }
    facts
}

/// The rate or the number of clients. `None` if the file has neither.
fn describe_load_size(run: &RunView) -> Option<String> {
    let load = &run.file.plan.load;
    if run.file.capacity.is_some() {
        return Some("capacity search".into());
    }
    if let Some(peak) = load.stages.iter().filter_map(|stage| stage.rate_per_s).reduce(f64::max) {
        return Some(format!("up to {peak}/s"));
    }
    if let Some(rate) = load.rate_per_s.filter(|_| load.is_open()) {
        return Some(format!("fixed rate of {rate}/s"));
    }
    if run.file.concurrency.clients == 0 {
        return None;
    }
    // Clients beyond the number of requests send nothing.
    let max_clients = if load.requests > 0 { load.requests } else { u32::MAX };
    let clients = run.file.concurrency.clients.min(max_clients);
    let clients = format_count_with_noun(clients.into(), "client");
    Some(if load.stages.is_empty() { clients } else { format!("up to {clients}") })
}
