//! The tab Details of a comparison.

use fwit_analysis::run::compare::MetricAcrossRuns;

use super::by_operation::operation_tables;
use super::plan_differences::plan_difference_blocks;
use super::run_list::run_metadata_table;
use super::{Compared, ComparisonInput, Shape, tables};
use crate::comparison::differences::list_differences;
use crate::document::SectionLayout::{Folded, Titled};
use crate::document::error_messages::error_messages_table;
use crate::document::section::new_section;
use crate::document::{Block, Section, TextStyle, hint_block, latency_groups, text_block};
use crate::run::time_origin::time_origin_s;
use crate::run::{checks, latency_breakdown};
use crate::statistical_methods;

pub(super) fn detail_sections(compared: &Compared) -> Vec<Section> {
    let input = compared.input;
    let is_by_single_run = compared.grouping().is_by_single_run;
    let fields =
        if is_by_single_run { plan_difference_blocks(input.comparison) } else { Vec::new() };
    let differences = vec![
        Block::Facts(list_differences(input.whole_runs)),
        Block::Collapsible("All fields of the plans".into(), fields),
    ];
    let mut sections = vec![
        new_section(Titled, "errors", "Errors", error_blocks(input)).ignoring_selection(),
        new_section(Titled, "checks", "Checks that did not pass", open_check_blocks(input))
            .in_text_if(is_by_single_run)
            .ignoring_selection(),
        new_section(Folded, "plans", "Changed settings", differences)
            .in_text_if(is_by_single_run)
            .ignoring_selection(),
    ];

    if is_by_single_run {
        sections.extend(single_run_sections(input));
    } else if compared.shape == Shape::Ranking {
        let tables = vec![operation_tables(compared)];
        sections.push(new_section(Folded, "operations", "By operation", tables));
    }

    let runs = run_metadata_table(input.whole_runs, &input.names());
    sections.push(
        new_section(Folded, "runs", "Runs", vec![runs])
            .in_text_if(is_by_single_run)
            .ignoring_selection(),
    );
    sections
}

/// The details that have a column or a bar for each run.
fn single_run_sections(input: ComparisonInput) -> Vec<Section> {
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
        new_section(Folded, "says", "Confidence intervals", findings_blocks(input))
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

fn findings_blocks(
    ComparisonInput { comparison: c, selection, .. }: ComparisonInput,
) -> Vec<Block> {
    if !selection.nodes.is_empty() {
        return vec![text_block(
            "There are none for single nodes, because files have no distribution by node and second.",
        )];
    }
    let is_main = |metric: &MetricAcrossRuns| {
        metric.op.is_none()
            && ["throughput", "p50", "p99"].contains(&metric.id.as_str())
            && metric.changes.iter().flatten().any(|change| change.interval.is_some())
    };
    let table = tables::metrics_table(c, "Changes with 95 % confidence intervals", is_main);
    let lines = c.interval_problems.iter().chain(&c.control_findings).map(text_block);
    [table].into_iter().chain(lines).collect()
}

/// A heading and a table for each run with errors.
fn error_blocks(input: ComparisonInput) -> Vec<Block> {
    let counts_from_warmup_end = time_origin_s(input.whole_runs) > 0;
    let mut blocks = Vec::new();
    for (name, run) in input.names().into_iter().zip(input.whole_runs) {
        if run.file.errors.is_empty() {
            continue;
        }
        let origin_s = if counts_from_warmup_end { time_origin_s(&[run]) } else { 0 };
        let mut table = error_messages_table(&Vec::from_iter(&run.file.errors), origin_s);
        if let Block::Table(table) = &mut table {
            table.label = format!("Errors of {name}");
        }
        blocks.extend([Block::Text(TextStyle::Heading, name), table]);
    }
    blocks
}

/// The checks that failed or were not made.
fn open_check_blocks(input: ComparisonInput) -> Vec<Block> {
    let mut blocks = Vec::new();
    for (name, run) in input.names().iter().zip(input.whole_runs) {
        for check in run.file.checks.iter().filter(|check| check.is_failed_or_unchecked()) {
            let text = format!("“{name}”: {}", checks::describe_check(check));
            blocks.push(Block::Check(check.status, text));
        }
    }
    blocks
}
