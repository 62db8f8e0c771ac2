//! The cell text of the latency, node and comparison tables.

use crate::number_format::{self, FormattedValue};
pub use fwit_analysis::run::columns::StatColumn;
use fwit_analysis::run::columns::ValueUnit;
use fwit_analysis::run::compare::{MetricAcrossRuns, PlanDifference, RunComparison};
use fwit_analysis::run::view::{Measure, NodeRecord, PercentileVisibility, StatsRow};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::format_three_significant_digits;

pub fn latency_table_cell(column: StatColumn, row: &StatsRow, measure: Measure) -> FormattedValue {
    let summary = row.latency(measure);
    match column {
        StatColumn::Count => {
            FormattedValue::without_caveat(number_format::format_integer(row.successes()))
        }
        // Files of other tools may lack the duration of the run.
        StatColumn::Rate if row.rate_per_s == 0.0 && row.completed > 0 => {
            FormattedValue::without_caveat("–".into())
        }
        StatColumn::Rate => {
            FormattedValue::without_caveat(format_three_significant_digits(row.rate_per_s))
        }
        StatColumn::Mean => {
            FormattedValue::without_caveat(number_format::format_mean_and_max(summary).0)
        }
        StatColumn::Percentile(p) => number_format::percentile_cell(summary, p),
        StatColumn::Max => {
            FormattedValue::without_caveat(number_format::format_mean_and_max(summary).1)
        }
        StatColumn::Errors => {
            let text = number_format::format_integer(row.errors());
            let caveat = (row.errors() > 0).then(|| format_error_summary(row));
            FormattedValue { text, visibility: PercentileVisibility::Full, caveat }
        }
        StatColumn::Redirected => {
            FormattedValue::without_caveat(number_format::format_integer(row.redirected))
        }
    }
}

/// A metric's value in the `run_index`-th compared run, with its unit. It is prefixed with “≈” if
/// there are too few samples.
pub fn format_compared_metric(metric: &MetricAcrossRuns, run_index: usize) -> String {
    let Some(v) = metric.values.get(run_index).copied().flatten() else { return "–".into() };
    let text = match metric.unit {
        ValueUnit::PerSecond => format!("{}/s", format_three_significant_digits(v)),
        ValueUnit::Micros if metric.is_lower_bound.get(run_index) == Some(&true) => {
            format!("> {} ms", number_format::format_ms(v))
        }
        ValueUnit::Micros => format!("{} ms", number_format::format_ms(v)),
        ValueUnit::Share => number_format::format_percent(v),
        ValueUnit::Count => format_three_significant_digits(v),
    };
    if metric.is_approximate || metric.reliable.get(run_index) == Some(&false) {
        format!("≈{text}")
    } else {
        text
    }
}

/// The nodes that received requests, and a sentence about the others.
pub fn used_nodes_and_unused_note(nodes: &[StatsRow]) -> (Vec<StatsRow>, Option<String>) {
    let was_requested =
        |row: &&StatsRow| row.issued + row.completed > 0 || row.at_last_hop().issued > 0;
    let (requested, others): (Vec<&StatsRow>, Vec<&StatsRow>) =
        nodes.iter().partition(was_requested);
    let names: Vec<&str> = others.iter().filter_map(|row| row.node.as_deref()).collect();
    let note = match names.len() {
        0 => None,
        1..=6 => Some(format!("No requests went to {}.", names.join(", "))),
        n => Some(format!("{n} other nodes got no requests.")),
    };
    (requested.into_iter().cloned().collect(), note)
}

/// A node's role, if it reports whether it leads.
pub fn node_role_label(leads: Option<bool>) -> &'static str {
    match leads {
        Some(true) => "leader",
        Some(false) => "follower",
        None => "unknown",
    }
}

/// Labels for a node's role and for whether it sends the timing header.
pub fn role_and_timing_header_labels(node: &NodeRecord) -> (&'static str, &'static str) {
    let role = node_role_label(node.leads);
    let timing = match node.timing_header {
        Some(true) => "yes",
        Some(false) => "no",
        None => "no response",
    };
    (role, timing)
}

/// The share of failed requests, and their numbers by outcome: `2.00 %: timeout 2`.
pub fn format_error_summary(row: &StatsRow) -> String {
    format!("{}: {}", number_format::format_percent(row.error_share()), format_error_outcomes(row))
}

/// The failed requests by outcome: `timeout 3, network 2`.
pub fn format_error_outcomes(row: &StatsRow) -> String {
    let failed =
        RequestOutcome::ALL.into_iter().filter(|o| o.is_error() && row.outcome_count(*o) > 0);
    failed
        .map(|o| format!("{} {}", o.label(), number_format::format_integer(row.outcome_count(o))))
        .collect::<Vec<_>>()
        .join(", ")
}

/// The differences between plans: first those that are collapsed, then those that are shown. If
/// simulated runs are compared with real ones, the parameters of the simulation are collapsed,
/// because real runs have none.
pub fn collapsed_and_visible_differences(
    c: &RunComparison,
) -> (Vec<&PlanDifference>, Vec<&PlanDifference>) {
    let both = c.runs.iter().any(|run| run.simulated) && c.runs.iter().any(|run| !run.simulated);
    c.plan_differences.iter().partition(|d| both && d.field.starts_with("cluster.sim."))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::view::LatencySummary;

    fn row_with_two_timeouts(op: &str, count: u64, p50: u64) -> StatsRow {
        let mut outcomes = [0; RequestOutcome::COUNT];
        outcomes[RequestOutcome::Ok.index()] = count;
        outcomes[RequestOutcome::Timeout.index()] = 2;
        let cluster = LatencySummary { count, at_us: [p50; 5], ..LatencySummary::default() };
        StatsRow { op: Some(op.into()), outcomes, cluster, ..StatsRow::default() }
    }

    #[test]
    fn error_cell_lists_outcomes() {
        let cell = latency_table_cell(
            StatColumn::Errors,
            &row_with_two_timeouts("get", 98, 1),
            Measure::Cluster,
        );
        assert_eq!(cell.text, "2");
        assert_eq!(cell.caveat.unwrap(), "2.00\u{202f}%: timeout 2");
        assert_eq!(StatColumn::ALL.iter().filter(|c| c.is_latency()).count(), 7);
    }

    #[test]
    fn collapses_simulation_parameters_only_next_to_real_runs() {
        use fwit_analysis::run::compare::build_run_comparison;
        use fwit_analysis::run::{sample::sample_run_view, view::Measure};
        let simulated = |name: &str| {
            let mut run = sample_run_view(name, 1.0);
            run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
            run.file.plan = fwit_plan::plan::serialization::to_plan_file(
                &fwit_plan::plan::preset_plan(name).unwrap(),
            );
            run
        };
        let real = sample_run_view("a", 1.0);
        let sim = simulated("three regions");
        let other = simulated("busy leader");
        let both = build_run_comparison(&[&real, &sim], &[], Measure::Cluster);
        let (hidden, visible) = collapsed_and_visible_differences(&both);
        assert!(hidden.len() > 50 && visible.iter().any(|d| d.field == "cluster.dialect"));
        assert!(visible.iter().all(|d| !d.field.starts_with("cluster.sim.")), "{visible:?}");
        assert_eq!(
            collapsed_and_visible_differences(&build_run_comparison(
                &[&sim, &other],
                &[],
                Measure::Cluster
            ))
            .0
            .len(),
            0
        );
    }
}
