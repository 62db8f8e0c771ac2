//! Reads Locust's `_stats_history.csv`.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;

use super::totals::add_totals_to_draft;
use super::{HISTORY_IMPORTER, new_locust_csv_draft};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::tools::locust_history::HistorySeries;
use crate::tools::locust_history_order::{is_newest_first, parse_row_timestamp, reverse_rows};
use crate::tools::locust_row_stats::LocustRowStats;
use crate::tools::locust_rows::{
    INVALID_ROW_REASON, parse_number_cell, visit_rows_and_detect_truncation,
};
use crate::tools::locust_totals::{MAX_NAMES, OperationTotals};
use crate::tools::locust_warnings::{
    MEDIAN_ONLY_WARNING, NO_NAMES_WARNING, SHORT_HISTORY_WARNING, TEN_SECOND_WINDOW_WARNING,
};
use crate::tools::skipped_rows::SkippedRows;

/// The latest statistics of one request name.
struct LatestOperationStats {
    kind: Option<OperationKind>,
    stats: LocustRowStats,
}

pub(super) fn parse_history_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    if is_newest_first(input.head()) {
        let text = reverse_rows(&input.read_remaining_text()?);
        return parse_chronological_history(&mut ImportInput::new(input.name(), text.as_bytes())?);
    }
    parse_chronological_history(input)
}

fn parse_chronological_history(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = new_locust_csv_draft(HISTORY_IMPORTER.format);
    let mut skipped = SkippedRows::default();
    let mut names = BTreeMap::<String, LatestOperationStats>::new();
    let mut all = None::<LocustRowStats>;
    let mut seconds = HistorySeries::default();
    let is_truncated = visit_rows_and_detect_truncation(
        input,
        "Locust history CSV",
        &mut skipped,
        |columns, row| {
            let at = columns.timestamp.and_then(|at| parse_row_timestamp(row.get(at)?.trim()));
            let (Some(at), Some(stats)) = (at, columns.parse_row_stats(row)) else { return false };
            let users = parse_number_cell(row, columns.users);
            match columns.row_operation(row) {
                None => {
                    let before = all.replace(stats.clone()).unwrap_or_default();
                    seconds.add_aggregate_row(&mut draft, at, users, &before, &stats);
                }
                Some((op, _)) if names.len() >= MAX_NAMES && !names.contains_key(&op) => {
                    draft.warn_of_loss("It has too many names: the rest were left out.");
                }
                Some((op, kind)) => {
                    let name = names
                        .entry(op.clone())
                        .or_insert(LatestOperationStats { kind, stats: LocustRowStats::default() });
                    let before = std::mem::replace(&mut name.stats, stats);
                    seconds.add_operation_row(&mut draft, at, (&op, kind), &before, &name.stats);
                }
            }
            true
        },
    )?;
    skipped.warn_with_reason(&mut draft, INVALID_ROW_REASON);
    if is_truncated {
        draft.warn("It ends within a row: it is cut off.");
    }
    finish_history(&mut draft, seconds, names, all);
    Ok(vec![draft])
}

/// `names` and `all` have the last row of each name, and of the aggregate.
fn finish_history(
    draft: &mut RunDraft,
    seconds: HistorySeries,
    names: BTreeMap<String, LatestOperationStats>,
    all: Option<LocustRowStats>,
) {
    let full = seconds.is_full_history();
    let recent = seconds.has_windowed_percentiles();
    seconds.write_to_draft(draft);
    let last = |mut stats: LocustRowStats| {
        if recent {
            // The other percentiles are those of the last ten seconds.
            stats.percentiles = stats.median_us.map(|us| (0.5, us)).into_iter().collect();
        }
        stats
    };
    let by_op = names
        .into_iter()
        .map(|(name, latest)| OperationTotals {
            name,
            kind: latest.kind,
            stats: last(latest.stats),
        })
        .collect();
    if recent {
        draft.warn_routinely(TEN_SECOND_WINDOW_WARNING);
        draft.warn_routinely(MEDIAN_ONLY_WARNING);
    }
    match (full, recent) {
        (true, _) => {}
        (false, true) => draft.warn_routinely(NO_NAMES_WARNING),
        (false, false) => draft.warn_routinely(SHORT_HISTORY_WARNING),
    }
    add_totals_to_draft(draft, by_op, all.map(last));
}
