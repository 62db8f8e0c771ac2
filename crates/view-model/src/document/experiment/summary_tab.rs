//! The tab Summary of an experiment.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::experiment::format::ReportedVerdict;
use fwit_analysis::experiment::view::{ExperimentView, MetricComparison, VariantComparison};

use super::cells::{comparison_label, format_metric_interval, verdict_cell};
use crate::document::run::status::checks_summary_note;
use crate::document::table::column::interval_column;
use crate::document::table::table_row;
use crate::document::{
    Block, ColumnHeader, DocumentTable, IntervalPlot, TableCell, TextStyle, hint_block,
    number_column, text_block, text_column,
};
use crate::experiment::charts::variant_styles;
use crate::experiment::{format_metric_change, format_metric_value, more_pairs_hint, verdict_tone};
use crate::tone::ColorTone;

pub(super) fn summary_blocks(view: &ExperimentView) -> Vec<Block> {
    let mut blocks = Vec::new();
    if view.periods.is_empty() && view.ended.is_none() {
        blocks.push(text_block("It did not run yet: `fwit experiment FILE` runs it."));
    }
    for c in &view.comparisons {
        blocks.extend(
            (view.comparisons.len() > 1)
                .then(|| Block::Text(TextStyle::Heading, comparison_label(c))),
        );
        blocks.push(primary_table(view, c).into_block());
        let undecided = c.primaries.iter().filter(|m| m.verdict == ReportedVerdict::Inconclusive);
        blocks.extend(undecided.filter_map(more_pairs_hint).map(hint_block));
    }
    // If only comparison checks are notable, the tables above already cover them.
    let is_notable = |check: &Check| match check.kind {
        CheckKind::Comparison => view.is_benchmark && check.is_failed_or_unchecked(),
        CheckKind::BenchmarkNumbers => check.is_failed_or_unchecked(),
        kind => !kind.applies_to_every_run() || check.status != CheckStatus::Passed,
    };
    blocks.extend(checks_summary_note(&view.checks).filter(|_| view.checks.iter().any(is_notable)));
    blocks
}

/// Each interval is drawn over its margin, all on one logarithmic scale.
fn primary_table(view: &ExperimentView, c: &VariantComparison) -> DocumentTable {
    let styles = variant_styles(view);
    let variant_column = |name, variant: u32| ColumnHeader {
        color: styles.get(variant as usize).map(|style| style.color()),
        ..number_column(name)
    };
    let headers = vec![
        text_column("Metric"),
        variant_column(&c.a, 0),
        variant_column(&c.b, c.variant),
        number_column("change"),
        ColumnHeader { is_number: false, ..interval_column("interval and margin") },
        interval_column("95 % CI"),
        interval_column("margin").with_hide_priority(2),
        text_column("verdict"),
    ];

    // A pooled tail without a verdict has no check, but it is the only figure of the tail.
    let metrics =
        Vec::from_iter(c.primaries.iter().chain(c.exploratory.iter().filter(|m| m.pooled)));
    let extent = plot_extent(&metrics);
    let rows = metrics.iter().map(|metric| primary_row(metric, extent));
    DocumentTable::new(comparison_label(c), headers, rows.collect()).without_empty_columns()
}

/// The logarithms of a metric's ratios, divided by `extent`. `None` without an interval of ratios.
fn log_plot(metric: &MetricComparison, extent: f64) -> Option<IntervalPlot> {
    let interval = metric.ci95.filter(|_| metric.difference.is_none())?;
    Some(IntervalPlot {
        estimate: metric.ratio.ln() / extent,
        interval: interval.map(|end| end.ln() / extent),
        margin: metric.margin.ln_1p() / extent,
    })
}

/// The largest finite distance of an interval's end or a margin from no change. It is positive.
fn plot_extent(metrics: &[&MetricComparison]) -> f64 {
    let plots = metrics.iter().filter_map(|metric| log_plot(metric, 1.0));
    let positions =
        plots.flat_map(|IntervalPlot { interval: [low, high], margin, .. }| [low, high, margin]);
    positions.map(f64::abs).filter(|extent| extent.is_finite()).fold(f64::MIN_POSITIVE, f64::max)
}

fn primary_row(metric: &MetricComparison, extent: f64) -> Vec<TableCell> {
    let tone = verdict_tone(metric);
    let margin_percent = (1e3 * metric.margin).round() / 10.0;
    table_row![
        &metric.name,
        format_metric_value(metric.unit, metric.a),
        format_metric_value(metric.unit, metric.b),
        TableCell::with_tone(format_metric_change(metric), tone),
        TableCell { plot: log_plot(metric, extent), ..TableCell::with_tone("", tone) },
        format_metric_interval(metric),
        TableCell::with_tone(format!("±{margin_percent}\u{202f}%"), ColorTone::Faint),
        verdict_cell(metric),
    ]
}
