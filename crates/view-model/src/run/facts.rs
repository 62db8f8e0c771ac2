//! The facts that accompany a run's figures: its set-up, health, late responses and memory growth.

use fwit_analysis::run::memory_growth::{MemoryGrowth, find_memory_growth};
use fwit_analysis::run::stages::measured_level_range;
use fwit_analysis::run::view::{RunEndReason, RunView, ServerMetrics};
use fwit_plan::plan::FlowLoadEntry;
use fwit_quantities::units::{Micros, format_planned_duration, format_three_significant_digits};
use fwit_run_file::connection_settings::{CONNECTION_SETTINGS, ConnectionSetting};
use fwit_run_file::health::{BROWSER_STALL_FACT, CALIBRATION_FACT, HEARTBEAT_LAG_FACT};

use super::messages::end_reason_label;
use crate::number_format::{format_bytes, format_count_with_noun, format_percent};

/// The facts that some views leave out, because they say the same elsewhere.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FactKind {
    Host,
    Tool,
    SourceFile,
    SingleNode,
    Routing,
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
    if run.file.plan.has_routing() {
        facts.push(Fact::new(FactKind::Routing, run.routing_label()));
    }
    if run.is_simulated() {
        facts.push(Fact::other("simulated"));
    }
    if run.is_native() {
        facts.push(Fact::other("native client"));
        let threads = run.file.environment.get("threads").and_then(|count| count.parse().ok());
        facts.extend(threads.map(|count| Fact::other(format_count_with_noun(count, "thread"))));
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

/// `2 clients` or `0.5/s`.
pub fn describe_flow_load(load: &FlowLoadEntry) -> String {
    match load.rate_per_s {
        Some(rate) => format!("{}/s", round_rate(rate)),
        None => format_count_with_noun(load.client_count().into(), "client"),
    }
}

/// Rates such as 10 per minute have endless digits.
fn round_rate(per_s: f64) -> f64 {
    (per_s * 1e3).round() / 1e3
}

/// The rate or the number of clients in the measured window. `None` if the file has neither.
fn describe_load_size(run: &RunView) -> Option<String> {
    let load = &run.file.plan.load;
    if run.file.capacity.is_some() {
        return Some("capacity search".into());
    }
    let rate_of_flows: f64 = load.flows.values().filter_map(|flow| flow.rate_per_s).sum();
    if let Some([low, high]) = measured_level_range(&run.file) {
        let extent = if low < high { "up to " } else { "" };
        let clients = u64::from(load.total_clients() - load.clients) + high.round() as u64;
        return Some(match load.is_open() {
            true => format!("{extent}{}/s", round_rate(high + rate_of_flows)),
            false => format!("{extent}{}", format_count_with_noun(clients, "client")),
        });
    }
    if let Some(rate) = load.rate_per_s.filter(|_| load.is_open()) {
        return Some(format!("fixed rate of {}/s", round_rate(rate + rate_of_flows)));
    }
    if run.file.concurrency.clients == 0 {
        return None;
    }
    // Clients beyond the number of requests or passes send nothing.
    let max_clients =
        if load.has_count_limit() { load.requests.max(load.passes) } else { u32::MAX };
    let clients = run.file.concurrency.clients.min(max_clients);
    Some(format_count_with_noun(clients.into(), "client"))
}

/// The facts about a run's measurement. For a simulation, facts about the browser are left out,
/// because they did not affect it.
pub fn relevant_health_facts(run: &RunView) -> Vec<(String, String)> {
    let is_browser_fact =
        |label: &str| [BROWSER_STALL_FACT, HEARTBEAT_LAG_FACT, CALIBRATION_FACT].contains(&label);
    let all = run.file.health.facts.iter();
    let relevant =
        all.filter(|(label, _)| !(run.is_simulated() && is_browser_fact(label))).cloned();
    concurrency_fact(run).into_iter().chain(relevant).collect()
}

/// The mean number of requests in flight.
fn concurrency_fact(run: &RunView) -> Option<(String, String)> {
    let c = &run.file.concurrency;
    let littles_law =
        c.littles_law_ratio.map(|ratio| format!("; Little's law: {}", format_percent(ratio)));
    let waiting = run.file.source.is_none().then(|| {
        format!(
            " of {} clients; {} waited for a connection",
            c.clients,
            format_three_significant_digits(c.waiting)
        )
    });
    let text = format_three_significant_digits(c.effective)
        + &waiting.unwrap_or_default()
        + &littles_law.unwrap_or_default();
    (c.effective > 0.0).then(|| ("requests in flight, mean".to_string(), text))
}

/// Whether a rate leaves out so many of the `total` that this needs an explanation.
fn are_many_late(late: u64, total: u64) -> bool {
    const MIN_LATE_SHARE: f64 = 0.1;
    late as f64 > MIN_LATE_SHARE * total as f64
}

/// The successful responses that the rate leaves out, if they are many.
pub(crate) fn count_late_responses(run: &RunView) -> Option<u64> {
    let successes = run.total.successes();
    let late = successes.saturating_sub(run.total.completed);
    (run.file.source.is_none() && are_many_late(late, successes)).then_some(late)
}

/// Why the rates of flows are lower than their numbers of passes suggest, if that is by much.
pub(crate) fn late_passes_note(run: &RunView) -> Option<String> {
    let flows = &run.file.flows;
    if !flows.iter().any(|flow| are_many_late(flow.completed_late, flow.completed)) {
        return None;
    }
    let late = flows.iter().map(|flow| flow.completed_late).fold(0, u64::saturating_add);
    let mut note = format!(
        "The rate leaves out {} that ended after the measured time.",
        format_count_with_noun(late, "pass")
    );
    if run.file.window.warmup_s > 0.0 {
        note += " Passes that began in the warm-up count, but requests that began in it don't.";
    }
    Some(note)
}

/// One sentence for each node whose memory grew steadily.
pub fn describe_memory_growth(metrics: &ServerMetrics) -> Vec<String> {
    let describe = |growth: MemoryGrowth| {
        format!(
            "The memory of {} grew by {} a minute, from {} to {}.",
            growth.node,
            format_percent(growth.share_per_minute),
            format_bytes(growth.first_bytes as u64),
            format_bytes(growth.last_bytes as u64)
        )
    };
    find_memory_growth(metrics).into_iter().map(describe).collect()
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::view::NodeMetricSeries;
    use fwit_run_file::flows::FlowResult;

    use super::*;

    #[test]
    fn simulation_omits_browser_facts() {
        let mut run = fwit_analysis::run::sample::sample_run_view("a", 1.0);
        for label in ["stall in the browser", "lateness of the engine's heartbeat", "redirects"] {
            run.file.health.facts.push((label.into(), "1".into()));
        }
        run.file.concurrency.effective = 0.0;
        assert_eq!(relevant_health_facts(&run).len(), 3);
        run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
        assert_eq!(relevant_health_facts(&run), [("redirects".to_string(), "1".to_string())]);
    }

    #[test]
    fn many_late_passes_are_explained() {
        let note = |completed_late, warmup_s| {
            let mut run = fwit_analysis::run::sample::sample_run_view("a", 1.0);
            run.file.flows =
                vec![FlowResult { completed: 24, completed_late, ..Default::default() }];
            run.file.window.warmup_s = warmup_s;
            late_passes_note(&run)
        };
        let late = "The rate leaves out 4 passes that ended after the measured time.";
        assert_eq!(note(2, 1.0), None);
        assert_eq!(note(4, 0.0).as_deref(), Some(late));
        assert!(note(4, 1.0).is_some_and(|note| note.contains(late) && note.contains("warm-up")));
    }

    #[test]
    fn names_the_growth_per_minute() {
        let t_s: Vec<f64> = (0..40).map(f64::from).map(|i| 2.0 * i).collect();
        let n = t_s.len();
        let node = NodeMetricSeries {
            metrics: Vec::new(),
            node: "n2".into(),
            cpu: vec![None; n],
            memory_bytes: t_s.iter().map(|t| Some(1e8 + 1e5 * t)).collect(),
            tasks: vec![None; n],
            open_files: vec![Some(7.0); n],
        };
        let notes = describe_memory_growth(&ServerMetrics { t_s, nodes: vec![node] });
        assert!(notes[0].starts_with("The memory of n2 grew by 5.77"), "{notes:?}");
    }
}
