//! Lists the short facts that say what was run.

use fwit_analysis::run::view::{RunEndReason, RunView};
use fwit_quantities::units::{Micros, format_planned_duration};
use fwit_run_file::connection_settings::{CONNECTION_SETTINGS, ConnectionSetting};

use super::messages::end_reason_label;
use crate::number_format::format_count_with_noun;

/// What was run, in short: `50 clients · 3 nodes · 20 s · not sticky`.
pub fn run_setup_facts(run: &RunView) -> Vec<String> {
    if let Some(source) = &run.file.source {
        let tool = format!("{} {}", source.tool, source.version.as_deref().unwrap_or_default());
        return vec![tool.trim().into(), source.form.clone(), format!("from “{}”", source.file)];
    }

    let mut facts = Vec::from_iter(describe_load_size(run));
    facts.push(format_count_with_noun(run.file.nodes.len() as u64, "node"));
    facts.push(format_planned_duration(Micros::from_secs(run.file.window.measured_s)));
    if run.file.plan.has_leader() {
        facts.push(if run.is_sticky() { "leader-sticky" } else { "not sticky" }.to_string());
    }
    if run.is_simulated() {
        facts.push("simulated".to_string());
    }
    if run.is_native() {
        facts.push("native client".to_string());
        for ConnectionSetting { label, .. } in CONNECTION_SETTINGS {
            if let Some(value) = run.file.environment.get(label) {
                facts.push(format!("{label}: {value}"));
            }
        }
    }
    if run.file.ended != RunEndReason::Completed {
        facts.push(end_reason_label(run.file.ended).to_string());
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
