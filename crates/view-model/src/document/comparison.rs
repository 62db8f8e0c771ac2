//! Builds the document that compares separate runs.

use fwit_analysis::run::compare::{
    MetricAcrossRuns, PlanDifference, RealOrSimulated, RunComparison,
};
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::operation_aliases::unmatched_operations;
use fwit_analysis::run::view::{Measure, OperationKind, RunView};
use fwit_quantities::ratio::{self, describe_ratio};
use fwit_quantities::units::Micros;

use super::table::table_row;
use super::{
    Block, ChartSync, Document, DocumentTable, PageControl, TableCell, TextStyle, chart_block,
    charts_block, hint_block, latency_groups, new_section, note_block, number_column, text_block,
    text_column,
};
use crate::charts::shift;
use crate::charts::{self, TimeSeriesMetric};
use crate::comparison::change::ChangeDescription;
use crate::comparison::compared_runs::RunStyle;
use crate::page::plan_form::{field_label, format_field_value};
use crate::page::view_state::ResultTab;
use crate::run::table_cells::{
    StatColumn, collapsed_and_visible_differences, format_compared_metric,
};
use crate::run::{checks, import_source, latency_breakdown, messages, verdict};
use crate::statistical_methods;
use crate::tone::ColorTone;
use fwit_analysis::run::view::Percentile;

/// Maximum number of plan differences listed below the verdict.
const MAX_NAMED_DIFFERENCES: usize = 3;

const UNSHARED_OPERATIONS_HEADING: &str = "Operations that only one run has";
const UNPAIRED_OPERATIONS_HINT: &str = "Operations are compared by name. Pair those with different names in the \
                        page, or with `fwit compare --pair`.";

/// The lists have one entry per run, the baseline first.
#[derive(Clone, Copy, Debug)]
pub struct ComparisonInput<'a> {
    pub comparison: &'a RunComparison,
    /// The compared runs, which may be restricted to the same selection of each whole run.
    pub runs: &'a [&'a RunView],
    pub whole_runs: &'a [&'a RunView],
    pub styles: &'a [RunStyle],
    pub intervals: Option<&'a ComparisonIntervals>,
}

pub fn comparison_document(input: ComparisonInput) -> Document {
    let ComparisonInput { comparison: c, runs, whole_runs, styles, .. } = input;
    let labels: Vec<String> = c.runs.iter().map(|run| run.label.clone()).collect();
    let baseline = labels.first().cloned().unwrap_or_default();
    let named = || labels.iter().cloned().zip(runs.iter().copied());
    let mut lead = vec![
        Block::Text(
            TextStyle::Verdict,
            verdict::comparison_headline(runs, &labels).unwrap_or_default(),
        ),
        Block::Text(TextStyle::Lead, describe_plan_differences(c)),
    ];
    lead.extend(labels.iter().zip(whole_runs).filter_map(|(label, run)| {
        let problems = run.file.checks.iter().filter(|check| check.is_failed_or_unchecked());
        let status = problems.clone().map(|check| check.status).max()?;
        let line = checks::failed_check_headline(&run.file.checks)
            .unwrap_or_else(|| checks::summarize_checks(&run.file.checks));
        let reasons =
            problems.map(|check| Block::Check(check.status, checks::describe_check(check)));
        Some(note_block(status.into(), format!("“{label}”: {line}"), reasons.collect()))
    }));
    lead.extend(
        verdict::inaccurate_timing_message(runs, &labels)
            .map(|line| note_block(ColorTone::Warn, line, Vec::new())),
    );
    let tool = |run: &RunView| run.file.source.as_ref().map(|source| source.tool.clone());
    if runs.windows(2).any(|pair| tool(pair[0]) != tool(pair[1])) {
        let line = "Different tools made these runs. Their loads and their definitions of latency may differ.";
        lead.push(note_block(ColorTone::Warn, line, Vec::new()));
    }
    let with_failures = named().filter(|(_, run)| run.latencies_include_failures());
    let with_failures: Vec<String> = with_failures.map(|(label, _)| format!("“{label}”")).collect();
    if !with_failures.is_empty() {
        let line = format!(
            "Latencies include failed requests, which are often fast, in {}.",
            with_failures.join(", ")
        );
        lead.push(note_block(ColorTone::Warn, line, Vec::new()));
    }
    lead.extend([
        overview_table(input),
        caveats_note(c),
        Block::Control(PageControl::Selection),
        percentile_charts_block(input),
    ]);

    let shifts: Vec<_> = styles.iter().cloned().zip(c.shift.iter().cloned()).collect();
    let shifts = vec![chart_block(300.0, shift::comparison_shift_chart(&baseline, &shifts))];
    let series = [
        TimeSeriesMetric::Throughput,
        TimeSeriesMetric::Latency(0, c.measure),
        TimeSeriesMetric::Latency(1, c.measure),
    ];
    let series = series.map(|over| charts::comparison_time_series_chart(whole_runs, styles, over));
    let series = vec![charts_block(260.0, ChartSync::Time, series.into())];
    let whole = vec![
        Block::Control(PageControl::Measure),
        metrics_table(c, "Whole runs", |m| m.op.is_none()),
    ];
    let has_unpaired =
        !unmatched_operations(&runs.iter().map(|run| run.op_names()).collect::<Vec<_>>())
            .is_empty();
    let runs_with = |m: &MetricAcrossRuns| {
        runs.iter()
            .filter(|run| run.by_op.iter().any(|row| m.op.is_some() && row.op == m.op))
            .count()
    };
    let unshared = metrics_table(c, UNSHARED_OPERATIONS_HEADING, |m| runs_with(m) == 1);
    let by_op = vec![
        hint_block(if has_unpaired { UNPAIRED_OPERATIONS_HINT } else { "" }),
        Block::Control(PageControl::PairOperations),
        metrics_table(c, "Operation by operation", |m| runs_with(m) > 1),
        // Not a fold, because Markdown and the terminal omit folds.
        Block::Text(
            TextStyle::Heading,
            if unshared.is_empty() { "" } else { UNSHARED_OPERATIONS_HEADING }.into(),
        ),
        unshared,
    ];
    let bars = vec![Block::LatencyBreakdown(latency_breakdown::run_breakdown_bars(named()))];
    let groups = named()
        .flat_map(|(label, run)| latency_groups::group_blocks_with_heading(&label, run))
        .collect();
    let sections = vec![
        new_section(ResultTab::Operations, "numbers", "Numbers", whole)
            .with_method(statistical_methods::PERCENTILES),
        new_section(ResultTab::Operations, "operations", "By operation", by_op)
            .with_shown_in_text_reports(true),
        new_section(ResultTab::Operations, "parts", "Where the time goes", bars),
        new_section(ResultTab::Clients, "camps", "Latency groups", groups)
            .with_method(statistical_methods::GROUPS),
        new_section(ResultTab::Charts, "time", "Over time", series),
        new_section(ResultTab::Statistics, "says", "What these runs can say", findings_blocks(c))
            .with_method(statistical_methods::SECTIONS)
            .with_shown_in_text_reports(true),
        new_section(ResultTab::Statistics, "distribution", "Shift function", shifts)
            .with_method(statistical_methods::SHIFT),
        new_section(ResultTab::Details, "runs", "Runs", vec![run_metadata_table(c)])
            .with_shown_in_text_reports(true),
        new_section(
            ResultTab::Details,
            "plans",
            "What differs between the plans",
            plan_difference_blocks(c),
        ),
    ];
    let facts = vec![format!("baseline: {baseline}"), format!("{} times", c.measure.name())];
    Document::new(&labels.join(" against "), facts, "", lead).with_sections(sections)
}

fn describe_plan_differences(c: &RunComparison) -> String {
    let (_, mut differences) = collapsed_and_visible_differences(c);
    // Two clusters differ in many details, which would hide a different load.
    differences.sort_by_key(|d| d.field.starts_with("cluster."));
    let named = differences.iter().take(MAX_NAMED_DIFFERENCES).map(|d| {
        let values = d.values.iter().map(|v| format_field_value(&d.field, v)).collect::<Vec<_>>();
        let is_short = values.iter().all(|value| value.len() <= 16);
        if is_short {
            format!("{} ({})", field_label(&d.field), values.join(" | "))
        } else {
            field_label(&d.field)
        }
    });
    let named = named.collect::<Vec<_>>().join(", ");
    match differences.len() {
        _ if c.runs.iter().any(|run| run.foreign) => String::new(),
        0 => "The plans are the same.".into(),
        1..=MAX_NAMED_DIFFERENCES => format!("The plans differ in {named}."),
        n => format!("The plans differ in {named} and {} more.", n - MAX_NAMED_DIFFERENCES),
    }
}

/// One row per run, so that twelve runs fit as well as two.
fn overview_table(ComparisonInput { comparison: c, runs, styles, .. }: ComparisonInput) -> Block {
    let mut heads = vec![text_column("run")];
    let name = |(i, (style, run)): (usize, (&RunStyle, &&RunView))| {
        let about = [
            (style.name != run.file.name).then_some(run.file.name.as_str()),
            (i == 0).then_some("baseline"),
        ];
        let about = about.into_iter().flatten().collect::<Vec<_>>().join(" · ");
        let change = (!about.is_empty()).then_some((ColorTone::Faint, about));
        table_row![TableCell {
            legend_symbol: Some((style.legend_symbol(), style.colour())),
            change,
            ..TableCell::from(&style.name)
        }]
    };
    let mut rows: Vec<Vec<TableCell>> = styles.iter().zip(runs).enumerate().map(name).collect();
    let mut add = |head, cells: Vec<TableCell>| {
        let values = || cells.iter().filter_map(|cell| cell.value);
        let Some(max) = values().reduce(f64::max) else { return };
        heads.push(head);
        for ((row, cell), style) in rows.iter_mut().zip(cells).zip(styles) {
            let bar = cell.value.filter(|_| max > 0.0).map(|value| (value / max, style.color));
            row.push(TableCell { bar, ..cell });
        }
    };
    // Reads and writes are recorded separately only for this latency measure.
    let has_kinds = |run: &&RunView| {
        [OperationKind::Read, OperationKind::Write]
            .iter()
            .any(|kind| verdict::median_us_for_kind(run, *kind).is_some())
    };
    let by_kind = c.measure == Measure::Cluster && runs.iter().all(has_kinds);
    if by_kind {
        add(number_column("reads, p50"), median_latency_cells(runs, OperationKind::Read));
        add(number_column("writes, p50"), median_latency_cells(runs, OperationKind::Write));
    }
    let hide_priority = u8::from(by_kind);
    let columns = [
        StatColumn::Mean,
        StatColumn::Percentile(Percentile::P50),
        StatColumn::Percentile(Percentile::P99),
        StatColumn::Rate,
        StatColumn::Errors,
    ];
    for (column, hide_priority) in
        columns.into_iter().zip([2, 2 * hide_priority, hide_priority, 0, 0])
    {
        if let Some(m) = c.metrics.iter().find(|m| m.op.is_none() && m.id == column.id()) {
            add(
                number_column(&m.name).with_hide_priority(hide_priority),
                metric_cells(m).collect(),
            );
        }
    }
    DocumentTable::new("The runs side by side", heads, rows).into_block()
}

fn median_latency_cells(runs: &[&RunView], kind: OperationKind) -> Vec<TableCell> {
    let baseline = runs.first().and_then(|run| verdict::median_us_for_kind(run, kind));
    let cell = |(i, run): (usize, &&RunView)| {
        let Some(us) = verdict::median_us_for_kind(run, kind) else { return "–".into() };
        let change = baseline.filter(|_| i > 0).map(|first| us as f64 / first as f64);
        let change = change
            .map(|ratio| (ColorTone::Plain, describe_ratio(ratio, ratio::ChangeWording::LATENCY)));
        TableCell { change, value: Some(us as f64), ..Micros(us).to_string().into() }
    };
    runs.iter().enumerate().map(cell).collect()
}

/// A metric's value in each run, and how it differs from the baseline's.
fn metric_cells(metric: &MetricAcrossRuns) -> impl Iterator<Item = TableCell> {
    metric.values.iter().zip(&metric.changes).enumerate().map(|(i, (value, change))| {
        let cell = TableCell { value: *value, ..format_compared_metric(metric, i).into() };
        let Some(change) = change else { return cell };
        let ChangeDescription { text: words, tone, tooltip: title, confidence_interval: interval } =
            ChangeDescription::new(metric, change);
        let (interval, tooltip) = interval.unzip();
        let tooltip = Some(format!("{title}. {}", tooltip.unwrap_or_default()));
        TableCell { change: Some((tone, words)), interval, tooltip, ..cell }
    })
}

fn metrics_table(
    c: &RunComparison,
    label: &str,
    should_include: impl Fn(&MetricAcrossRuns) -> bool,
) -> Block {
    let heads = [text_column("metric")]
        .into_iter()
        .chain(c.runs.iter().map(|run| number_column(&run.label)));
    let rows = c.metrics.iter().filter(|metric| should_include(metric)).map(|metric| {
        let op = metric.op.as_ref().map(|op| format!("{op} ")).unwrap_or_default();
        [TableCell::from(op + &metric.name)].into_iter().chain(metric_cells(metric)).collect()
    });
    DocumentTable::new(label, heads.collect(), rows.collect()).into_block()
}

/// Shows the first sentence of the comparison's notes and collapses the rest.
fn caveats_note(c: &RunComparison) -> Block {
    let Some((first, others)) = c.notes.split_first() else { return text_block("") };
    let line = first.split_inclusive(". ").next().unwrap_or_default();
    let reasons = [&first[line.len()..]].into_iter().chain(others.iter().map(String::as_str));
    let tone = if c.real_or_simulated() == RealOrSimulated::Both {
        ColorTone::Warn
    } else {
        ColorTone::Plain
    };
    note_block(tone, line.trim_end(), reasons.map(text_block).collect())
}

fn percentile_charts_block(
    ComparisonInput { comparison, runs, styles, intervals, .. }: ComparisonInput,
) -> Block {
    let mut ops: Vec<_> = comparison.metrics.iter().map(|metric| metric.op.as_deref()).collect();
    ops.dedup();
    let option = |op: Option<&str>| {
        let chart =
            charts::comparison_percentile_chart(runs, styles, comparison.measure, op, intervals);
        (op.unwrap_or("all operations").into(), vec![chart_block(380.0, chart)])
    };
    Block::Alternatives("Operation", ops.into_iter().map(option).collect())
}

fn findings_blocks(c: &RunComparison) -> Vec<Block> {
    // A run of another tool can't be repeated.
    let repeat = c.runs.first().filter(|run| !run.foreign && c.control.is_none()).map(|run| {
        let again = if run.simulated { "with another seed" } else { "once more" };
        hint_block(format!(
            "To see how much results vary without a change, run {}’s plan {again}.",
            run.label
        ))
    });
    c.findings.iter().chain(&c.control_findings).map(text_block).chain(repeat).collect()
}

fn run_metadata_table(c: &RunComparison) -> Block {
    let rows = c.runs.iter().map(|run| {
        let length = messages::format_planned_duration(Micros::from_secs(run.measured_s));
        let began =
            if import_source::has_start_time(&run.started_at) { &run.started_at } else { "–" };
        table_row![&run.label, &run.name, &run.id, length, &run.time_source, began]
    });
    let mut heads =
        vec![text_column("run"), text_column("name"), text_column("id").with_hide_priority(1)];
    heads.extend(
        ["measured", "timed by", "began"].map(|name| text_column(name).with_hide_priority(2)),
    );
    DocumentTable::new("The runs", heads, rows.collect()).into_block()
}

fn plan_difference_blocks(c: &RunComparison) -> Vec<Block> {
    let table = |name: &str, differences: Vec<&PlanDifference>| {
        let heads = [text_column("setting")]
            .into_iter()
            .chain(c.runs.iter().map(|run| text_column(&run.label)));
        let rows = differences.into_iter().map(|d| {
            let values = d.values.iter().map(|value| format_field_value(&d.field, value));
            [field_label(&d.field)].into_iter().chain(values).map(TableCell::from).collect()
        });
        DocumentTable::new(name, heads.collect(), rows.collect()).into_block()
    };
    let (parameters, settings) = collapsed_and_visible_differences(c);
    let name = "Parameters of the simulation";
    vec![
        table("Settings", settings),
        Block::Collapsible(name.into(), vec![table(name, parameters)]),
    ]
}
