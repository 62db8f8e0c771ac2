//! Restores the chronological order of a Locust history that a spreadsheet has sorted.

use super::timestamps;
use crate::csv_cells::is_same_column_name;
use crate::csv_rows::CsvRowReader;
use crate::units::epoch_secs_to_micros;

/// Whether the first rows are the newest, after a spreadsheet sorted them.
pub(super) fn is_newest_first(head: &[u8]) -> bool {
    let mut rows = CsvRowReader::new(head, b',');
    let mut times = Vec::new();
    let mut column = None;
    while rows.advance_row().unwrap_or(false) {
        if column.is_none() {
            column =
                rows.all_cells().iter().position(|name| is_same_column_name(name, "Timestamp"));
            continue;
        }
        times.extend(parse_row_timestamp(&rows.cell_text(column)));
    }
    let falls = times.windows(2).filter(|pair| pair[1] < pair[0]).count();
    let rises = times.windows(2).filter(|pair| pair[1] > pair[0]).count();
    falls > rises
}

/// A row's time, µs since 1970.
pub(super) fn parse_row_timestamp(text: &str) -> Option<i64> {
    let date = || timestamps::parse_timestamp(text, None)?.epoch_us;
    text.parse().ok().and_then(epoch_secs_to_micros).or_else(date)
}

/// The same table with its rows in the other order.
pub(super) fn reverse_rows(text: &str) -> String {
    let (header, rows) = text.split_once('\n').unwrap_or((text, ""));
    let mut lines = vec![header];
    lines.extend(rows.lines().rev().filter(|line| !line.is_empty()));
    lines.join("\n") + "\n"
}
