//! The sections of the tab Details that only a comparison of single runs has.

use fwit_analysis::run::compare::MetricAcrossRuns;

use crate::document::SectionLayout::Folded;
use crate::document::comparison::{ComparisonInput, tables};
use crate::document::section::new_section;
use crate::document::{Block, Section, hint_block, latency_groups, text_block};
use crate::run::latency_breakdown;
use crate::statistical_methods;

/// The stable IDs of the metrics in the table of confidence intervals.
const INTERVAL_METRIC_IDS: [&str; 3] = ["throughput", "p50", "p99"];

/// The details that have a column or a bar for each run.
pub(super) fn single_run_sections(input: ComparisonInput) -> Vec<Section> {
    let ComparisonInput { comparison, runs, whole_runs, .. } = input;
    let names = input.names();
    let of_all = tables::metrics_table(comparison, "All operations", |metric| metric.op.is_none());
    let of_each = tables::metrics_table(comparison, "Each operation", |metric| metric.op.is_some());
    let named_runs = names.iter().cloned().zip(runs.iter().copied());
    let bars = Block::LatencyBreakdown(latency_breakdown::run_breakdown_bars(named_runs));
    let note = hint_block(if bars.is_empty() { "" } else { latency_breakdown::TOTAL_NOTE });
    let mut groups = Vec::new();
    for (name, run) in names.iter().zip(whole_runs) {
        groups.extend(latency_groups::group_blocks_with_heading(name, run));
    }
    vec![
        new_section(Folded, "says", "Confidence intervals", interval_blocks(input))
            .with_method(statistical_methods::SECTIONS)
            .in_text_if(true),
        new_section(Folded, "numbers", "All metrics", vec![of_all])
            .with_method(statistical_methods::PERCENTILES),
        new_section(Folded, "operations", "All metrics by operation", vec![of_each]),
        new_section(Folded, "parts", "Where the time goes", vec![bars, note]),
        new_section(Folded, "camps", "Latency groups", groups)
            .with_method(statistical_methods::GROUPS)
            .ignoring_selection(),
    ]
}

fn interval_blocks(input: ComparisonInput) -> Vec<Block> {
    let ComparisonInput { comparison, selection, .. } = input;
    if !selection.nodes.is_empty() {
        return vec![text_block(
            "There are none for single nodes, because files have no distribution by node and second.",
        )];
    }
    let label = "Changes with 95 % confidence intervals";
    let table = tables::metrics_table(comparison, label, is_in_interval_table);
    let lines = comparison.interval_problems.iter().chain(&comparison.control_findings);
    [table].into_iter().chain(lines.map(text_block)).collect()
}

fn is_in_interval_table(metric: &MetricAcrossRuns) -> bool {
    metric.op.is_none()
        && INTERVAL_METRIC_IDS.contains(&metric.id.as_str())
        && metric.changes.iter().flatten().any(|change| change.interval.is_some())
}
