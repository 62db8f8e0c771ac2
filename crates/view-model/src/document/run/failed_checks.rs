//! The table of a run's failed checks.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::run::view::RunView;

use crate::document::table::table_row;
use crate::document::{Block, DocumentTable, RowKind, TableCell, number_column, text_column};
use crate::number_format::format_count_with_noun;
use crate::run::{checks, verification};
use crate::tone::ColorTone;

const MAX_FINDINGS_PER_CHECK: usize = 3;

/// The failed checks with their first findings. `None` if no more than the requests have failed.
pub(super) fn checks_table(run: &RunView) -> Option<Block> {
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
