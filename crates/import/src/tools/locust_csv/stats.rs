//! Reads Locust's `_stats.csv`.

use super::totals::add_totals_to_draft;
use super::{STATS_IMPORTER, new_locust_csv_draft};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::tools::locust_rows::{
    INVALID_ROW_REASON, parse_number_cell, visit_rows_and_detect_truncation,
};
use crate::tools::locust_totals::{MAX_NAMES, StatsRow, StatsTable};
use crate::tools::locust_warnings::NO_START_TIME_WARNING;
use crate::tools::skipped_rows::SkippedRows;

pub(super) fn parse_stats_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = new_locust_csv_draft(STATS_IMPORTER.format);
    let mut totals = StatsTable::default();
    let mut skipped = SkippedRows::default();
    let mut has_too_many = false;
    let is_truncated = visit_rows_and_detect_truncation(
        input,
        "Locust stats CSV",
        &mut skipped,
        |columns, row| {
            let Some(stats) = columns.parse_row_stats(row) else { return false };
            if columns.has_unreadable_time(row) {
                let line = row.position().map_or(1, csv::Position::line);
                draft
                    .warn_of_loss(format!("A time in line {line} was left out: it can't be read."));
            }
            let [method, name] = columns.method_and_name(row);
            let rate = parse_number_cell(row, columns.rate).filter(|rate| *rate > 0.0);
            has_too_many |=
                !totals.add_row(StatsRow { method: method.into(), name: name.into(), rate, stats });
            true
        },
    )?;
    if has_too_many {
        draft.warn_of_loss(format!("It has more than {MAX_NAMES} names: the rest were left out."));
    }
    let (by_op, all) = totals.into_operations_and_aggregate(&mut draft);
    let rate = all.as_ref().and_then(|all| all.rate);
    let all = all.map(|all| all.stats);
    skipped.warn_with_reason(&mut draft, INVALID_ROW_REASON);
    if is_truncated {
        draft.warn("It ends within a row: it is cut off.");
    }
    draft.duration_s = rate.zip(all.as_ref()).map(|(rate, all)| all.requests as f64 / rate);
    draft.warn_routinely(NO_START_TIME_WARNING);
    add_totals_to_draft(&mut draft, by_op, all);
    Ok(vec![draft])
}
