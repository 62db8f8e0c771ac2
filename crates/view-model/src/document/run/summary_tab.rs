//! The first tab of a run: one table, and bars beside it.

use std::collections::BTreeMap;

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::run::view::{ErrorGroup, Percentile, RunView, StatsRow};
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};
use fwit_chart::color::ColorName;
use fwit_quantities::units::capitalize;

use super::{ShownRun, has_reads_and_writes};
use crate::document::board::kind_heading;
use crate::document::table::table_row;
use crate::document::time_parts::time_parts_section;
use crate::document::{
    Block, BuiltTabs, DocumentTable, RowKind, Section, SectionLayout, TableCell, new_section,
    number_column, requests, text_block, text_column, traffic,
};
use crate::number_format::{format_count_with_noun, format_integer};
use crate::page::view_state::OPERATION_KINDS;
use crate::run::endpoints::{EndpointLabels, is_api};
use crate::run::table_cells::StatColumn;
use crate::run::{checks, request_errors, rolling, verification};
use crate::tone::ColorTone;

const MAX_ERROR_BARS: usize = 5;
const MAX_FINDINGS_PER_CHECK: usize = 3;

pub(in crate::document) fn summary_sections(shown: &ShownRun, built: BuiltTabs) -> Vec<Section> {
    let ShownRun { whole, selected, selection, style, .. } = shown;
    let search = whole.file.capacity.as_ref().filter(|search| !search.steps.is_empty());
    let table = match search {
        Some(search) if selection.is_whole_run() => {
            Some(super::capacity::steps_table(search).into_block())
        }
        Some(_) => None,
        None => rolling::rolling_table(whole)
            .filter(|_| selection.is_whole_run())
            .or_else(|| checks_table(whole)),
    };
    let mut blocks = Vec::from_iter(table);
    blocks.extend(super::faults::phase_blocks(shown, built == BuiltTabs::All));
    if blocks.is_empty() {
        blocks.push(operations_table(shown).into_block());
    }
    if selection.is_whole_run() {
        blocks.extend(crate::document::flows::flow_blocks(whole));
        blocks.extend(crate::document::part_blocks(whole));
    }
    let is_in_text = !selected.faults.is_empty()
        || whole.file.faults.iter().any(|fault| fault.rolling.is_some());
    // Errors are counted for the whole run.
    let errors = request_errors::error_groups_in_selection(&whole.file.errors, selection);
    let aside = match selected.total.errors() {
        1.. if selection.seconds.is_none() && !errors.is_empty() => new_section(
            SectionLayout::Aside,
            "error-bars",
            "Errors",
            vec![error_bars(&errors, whole.file.nodes.len() > 1)],
        ),
        _ => time_parts_section(&[selected], std::slice::from_ref(style)).unwrap_or_else(|| {
            traffic::served_section(&[selected], std::slice::from_ref(style), selection)
        }),
    };
    vec![
        new_section(SectionLayout::Main, "summary", "Summary", blocks).in_text_if(is_in_text),
        aside,
    ]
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
    let all = &run.file.checks;
    let mut listed =
        Vec::from_iter(all.iter().filter(|check| {
            check.kind == CheckKind::Threshold || check.status != CheckStatus::Passed
        }));
    listed.sort_by_key(|check| std::cmp::Reverse(check.status));
    let items = listed
        .iter()
        .take(MAX_CHECKS)
        .map(|check| Block::Check(check.status, checks::describe_check(check)));
    let has_more = listed.len() > MAX_CHECKS
        || all.iter().any(|check| !check.kind.applies_to_every_run() && !listed.contains(&check));
    // A search expects some of its steps to fail.
    let total = (has_more && search.is_none()).then(|| text_block(checks::summarize_checks(all)));
    [table.into_block()]
        .into_iter()
        .chain(crate::document::flows::flow_blocks(run))
        .chain(crate::document::part_blocks(run))
        .chain(items)
        .chain(total)
        .collect()
}

/// The endpoints of an API, or else reads and writes with their single operations below them.
fn operations_table(shown: &ShownRun) -> DocumentTable {
    let ShownRun { whole, selected, measure, percentile, .. } = *shown;
    let latency = whole.total.latency(measure);
    let is_shown = |other: &Percentile| {
        let is_main = [Percentile::P50, Percentile::P95, Percentile::P99].contains(other);
        let replaces_p95 = *other == Percentile::P90 && !latency.has_percentile(Percentile::P95);
        latency.has_percentile(*other) && (is_main || replaces_p95 || *other == percentile)
    };
    let mut columns = vec![StatColumn::Rate];
    columns.extend(
        (!latency.has_percentile(percentile) && latency.has_mean()).then_some(StatColumn::Mean),
    );
    columns.extend(Percentile::ALL.into_iter().filter(is_shown).map(StatColumn::Percentile));
    columns.extend(latency.has_max().then_some(StatColumn::Max));
    columns.extend((whole.total.errors() > 0).then_some(StatColumn::Errors));
    columns.retain(|column| {
        !column.is_latency()
            || latency.count_including_censored() > 0
            || whole.total.successes() > 0
    });
    let cells = |name: &str, kind, row: &StatsRow| {
        let values = columns.iter().map(|column| requests::value_cell(*column, row, measure));
        Vec::from_iter([TableCell::heading(name, kind)].into_iter().chain(values))
    };
    let name_of = |row: &StatsRow| row.op.clone().unwrap_or_default();
    let mut ungrouped =
        Vec::from_iter(selected.by_op.iter().filter(|row| row.issued > 0 || row.rate_per_s > 0.0));
    let is_grouped = ungrouped.len() > 1 && !is_api(whole) && has_reads_and_writes(whole, measure);
    let mut rows = Vec::new();
    for (kind, _) in OPERATION_KINDS.into_iter().filter(|_| is_grouped) {
        let Some(summary) = selected.summary_of_kind(kind) else { continue };
        let ops = Vec::from_iter(
            ungrouped.extract_if(.., |row| selected.ops.contains(&(name_of(row), kind))),
        );
        let sum = StatsRow {
            cluster: *summary,
            completed: ops.iter().map(|row| row.completed).sum(),
            rate_per_s: ops.iter().map(|row| row.rate_per_s).sum(),
            outcomes: std::array::from_fn(|index| ops.iter().map(|row| row.outcomes[index]).sum()),
            ..StatsRow::default()
        };
        rows.push(cells(kind_heading(kind), RowKind::Parent { is_open: false }, &sum));
        rows.extend(ops.iter().map(|row| cells(&name_of(row), RowKind::Child, row)));
    }
    let labels = EndpointLabels::new(&[whole]);
    for row in ungrouped {
        let mut cells = cells(&name_of(row), RowKind::Plain, row);
        if is_api(whole) {
            cells[0] = TableCell::endpoint(&name_of(row), &labels);
        }
        rows.push(cells);
    }
    let header = |column: &StatColumn| {
        let is_spare = matches!(column, StatColumn::Max)
            || *column == StatColumn::Percentile(Percentile::P95) && percentile != Percentile::P95;
        let name = if *column == StatColumn::Rate { "per second".into() } else { column.heading() };
        number_column(&name)
            .with_unit(if column.is_latency() { "ms" } else { "" })
            .with_hide_priority(is_spare.into())
    };
    let headers = [text_column(if is_api(whole) { "Endpoint" } else { "Operation" })]
        .into_iter()
        .chain(columns.iter().map(header));
    let total = (selected.by_op.len() != 1).then(|| cells("All", RowKind::Plain, &selected.total));
    DocumentTable { total, ..DocumentTable::new("Operations", headers.collect(), rows) }
}

/// The failed checks with their first findings. `None` if no more than the requests have failed.
fn checks_table(run: &RunView) -> Option<Block> {
    let (failed, others): (Vec<&Check>, Vec<&Check>) =
        run.file.checks.iter().partition(|check| check.status == CheckStatus::Failed);
    if failed.iter().all(|check| check.kind.applies_to_every_run()) {
        return None;
    }
    let row = |check: &Check, kind| {
        let result = match check.status {
            CheckStatus::Passed | CheckStatus::Failed => {
                TableCell::passed_if(check.status == CheckStatus::Passed)
            }
            other => other.label().into(),
        };
        table_row![TableCell::heading(checks::display_name(check), kind), &check.detail, result]
    };
    let mut rows = Vec::new();
    for check in failed {
        let findings = run.file.verification.iter().flat_map(|results| &results.findings);
        let lost = findings.filter(|finding| {
            check.kind == CheckKind::WritesKept
                && finding.client.is_none()
                && finding.acknowledged.is_some()
        });
        let children = Vec::from_iter(lost.take(MAX_FINDINGS_PER_CHECK).map(|finding| {
            table_row![
                TableCell::heading(&finding.key, RowKind::Child),
                &finding.message,
                verification::violation_label(finding.kind)
            ]
        }));
        rows.push(row(
            check,
            if children.is_empty() { RowKind::Plain } else { RowKind::Parent { is_open: true } },
        ));
        rows.extend(children);
    }
    if !others.is_empty() {
        let heading = TableCell::heading(
            format_count_with_noun(others.len() as u64, "other check"),
            RowKind::Parent { is_open: false },
        );
        let result = match others.iter().filter(|check| check.status == CheckStatus::Passed).count()
        {
            passed if passed == others.len() => TableCell::passed_if(true),
            passed => TableCell::with_tone(format!("{passed} passed"), ColorTone::Faint),
        };
        rows.push(table_row![heading, "", result]);
        rows.extend(others.iter().map(|check| row(check, RowKind::Child)));
    }
    let headers = vec![
        text_column("Check"),
        text_column("found").with_hide_priority(1),
        number_column("result"),
    ];
    Some(DocumentTable::new("Checks", headers, rows).into_block())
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
