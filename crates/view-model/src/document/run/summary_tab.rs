//! The first tab of a run: one table, and bars beside it.

use std::collections::BTreeMap;

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::run::view::{ErrorGroup, RunView};
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};
use fwit_chart::color::ColorName;
use fwit_quantities::units::capitalize;

use super::ShownRun;
use super::operations_table::operations_table;
use crate::document::flows::flow_blocks;
use crate::document::table::table_row;
use crate::document::time_parts::time_parts_section;
use crate::document::{
    Block, BuiltTabs, DocumentTable, RowKind, Section, SectionLayout, TableCell, new_section,
    number_column, part_blocks, text_block, text_column, traffic,
};
use crate::number_format::{format_count_with_noun, format_integer};
use crate::run::{checks, request_errors, rolling, verification};
use crate::tone::ColorTone;

const MAX_ERROR_BARS: usize = 5;
const MAX_FINDINGS_PER_CHECK: usize = 3;

pub(in crate::document) fn summary_sections(shown: &ShownRun, built: BuiltTabs) -> Vec<Section> {
    let ShownRun { whole, selected, selection, .. } = shown;
    let mut blocks = Vec::from_iter(special_table(shown));
    blocks.extend(super::faults::phase_blocks(shown, built == BuiltTabs::All));
    if blocks.is_empty() {
        blocks.push(operations_table(shown).into_block());
    }
    if selection.is_whole_run() {
        blocks.extend(flow_blocks(whole));
        blocks.extend(part_blocks(whole));
    }
    let is_in_text = !selected.faults.is_empty()
        || whole.file.faults.iter().any(|fault| fault.rolling.is_some());
    vec![
        new_section(SectionLayout::Main, "summary", "Summary", blocks).in_text_if(is_in_text),
        aside_section(shown),
    ]
}

/// The table that replaces that of the operations: the steps of a search or of a rolling fault, or
/// failed checks.
fn special_table(ShownRun { whole, selection, .. }: &ShownRun) -> Option<Block> {
    let is_whole_run = selection.is_whole_run();
    if let Some(search) = whole.file.capacity.as_ref().filter(|search| !search.steps.is_empty()) {
        return is_whole_run.then(|| super::capacity::steps_table(search).into_block());
    }
    rolling::rolling_table(whole).filter(|_| is_whole_run).or_else(|| checks_table(whole))
}

/// Bars of the errors, or else of the parts of the latency, or of the nodes' shares.
fn aside_section(shown: &ShownRun) -> Section {
    let ShownRun { whole, selected, selection, style, .. } = shown;
    let named = selection.with_operations_named(&whole.ops);
    // Errors are counted for the whole run, so a time range has no bars of them.
    let errors = request_errors::error_groups_in_selection(&whole.file.errors, &named);
    if selected.total.errors() > 0 && selection.seconds.is_none() && !errors.is_empty() {
        let bars = error_bars(&errors, whole.file.nodes.len() > 1);
        return new_section(SectionLayout::Aside, "error-bars", "Errors", vec![bars]);
    }
    let styles = std::slice::from_ref(style);
    time_parts_section(&[selected], styles)
        .unwrap_or_else(|| traffic::served_section(&[selected], styles, selection))
}

/// For Markdown and the terminal: the main table without its folded rows, the thresholds, and the
/// checks that did not pass.
pub(super) fn brief_blocks(shown: &ShownRun) -> Vec<Block> {
    const MAX_ROWS: usize = 10;
    const MAX_CHECKS: usize = 8;
    let run = shown.whole;
    let search = run.file.capacity.as_ref().filter(|search| !search.steps.is_empty());
    let mut table = search.map_or_else(|| operations_table(shown), super::capacity::steps_table);
    table.rows.retain(|row| row.first().is_none_or(|cell| cell.row != RowKind::Child));
    table.max_brief_rows = Some(MAX_ROWS);
    let mut blocks = vec![table.into_block()];
    blocks.extend(flow_blocks(run));
    blocks.extend(part_blocks(run));

    let all = &run.file.checks;
    let (mut listed, unlisted): (Vec<&Check>, Vec<&Check>) = all.iter().partition(|check| {
        check.kind == CheckKind::Threshold || check.status != CheckStatus::Passed
    });
    listed.sort_by_key(|check| std::cmp::Reverse(check.status));
    for check in listed.iter().take(MAX_CHECKS) {
        blocks.push(Block::Check(check.status, checks::describe_check(check)));
    }

    let has_more = listed.len() > MAX_CHECKS
        || unlisted.iter().any(|check| !check.kind.applies_to_every_run());
    // A search expects some of its steps to fail.
    if has_more && search.is_none() {
        blocks.push(text_block(checks::summarize_checks(all)));
    }
    blocks
}

/// The failed checks with their first findings. `None` if no more than the requests have failed.
fn checks_table(run: &RunView) -> Option<Block> {
    let (failed, others): (Vec<&Check>, Vec<&Check>) =
        run.file.checks.iter().partition(|check| check.status == CheckStatus::Failed);
    if failed.iter().all(|check| check.kind.applies_to_every_run()) {
        return None;
    }

    let mut rows = Vec::new();
    for check in failed {
        let findings =
            if check.kind == CheckKind::WritesKept { lost_write_rows(run) } else { Vec::new() };
        let kind =
            if findings.is_empty() { RowKind::Plain } else { RowKind::Parent { is_open: true } };
        rows.push(check_row(check, kind));
        rows.extend(findings);
    }
    if !others.is_empty() {
        rows.push(other_checks_row(&others));
        rows.extend(others.iter().map(|check| check_row(check, RowKind::Child)));
    }
    let headers = vec![
        text_column("Check"),
        text_column("found").with_hide_priority(1),
        number_column("result"),
    ];
    Some(DocumentTable::new("Checks", headers, rows).into_block())
}

fn check_row(check: &Check, kind: RowKind) -> Vec<TableCell> {
    let result = match check.status {
        CheckStatus::Passed => TableCell::passed_if(true),
        CheckStatus::Failed => TableCell::passed_if(false),
        other => other.label().into(),
    };
    table_row![TableCell::heading(checks::display_name(check), kind), &check.detail, result]
}

/// The first acknowledged writes that were not found after the load. Findings of clients are from
/// during the load.
fn lost_write_rows(run: &RunView) -> Vec<Vec<TableCell>> {
    let findings = run.file.verification.iter().flat_map(|results| &results.findings);
    let lost =
        findings.filter(|finding| finding.client.is_none() && finding.acknowledged.is_some());
    let mut rows = Vec::new();
    for finding in lost.take(MAX_FINDINGS_PER_CHECK) {
        let key = TableCell::heading(&finding.key, RowKind::Child);
        rows.push(table_row![key, &finding.message, verification::violation_label(finding.kind)]);
    }
    rows
}

/// The folded row above the checks that did not fail.
fn other_checks_row(others: &[&Check]) -> Vec<TableCell> {
    let name = format_count_with_noun(others.len() as u64, "other check");
    let passed = others.iter().filter(|check| check.status == CheckStatus::Passed).count();
    let result = if passed == others.len() {
        TableCell::passed_if(true)
    } else {
        TableCell::with_tone(format!("{passed} passed"), ColorTone::Faint)
    };
    table_row![TableCell::heading(name, RowKind::Parent { is_open: false }), "", result]
}

/// The most frequent errors by node and kind.
fn error_bars(groups: &[&ErrorGroup], names_nodes: bool) -> Block {
    let mut counts = BTreeMap::<String, u64>::new();
    for group in groups {
        let status =
            group.samples.first().map(|sample| sample.status).filter(|status| *status >= 400);
        let kind = status.map_or(group.kind_label().into(), |status| format!("HTTP {status}"));
        let name = match group.failing_node() {
            node if names_nodes && !node.is_empty() => {
                format!("{} {kind}", traffic::shorten_name(node))
            }
            _ => capitalize(&kind),
        };
        let count = counts.entry(name).or_default();
        *count = count.saturating_add(group.count);
    }
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    let row = |(name, count): (String, u64)| {
        let text = format_integer(count);
        let value = count as f64;
        BarRow {
            name,
            bars: vec![Bar {
                series: String::new(),
                value,
                text,
                color: ColorName::Bad,
                style: BarStyle::Solid,
            }],
        }
    };
    traffic::bars_block(BarChart {
        title: "Errors".into(),
        rows: counts.into_iter().take(MAX_ERROR_BARS).map(row).collect(),
    })
}
