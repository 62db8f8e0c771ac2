//! Names the columns of a JMeter result file in CSV.

use std::io::BufRead;

use crate::csv_cells::is_same_column_name;
use crate::csv_rows::CsvRowReader;

/// The first columns are the same in both defaults.
const COMMON_COLUMN_COUNT: usize = 8;

/// The default columns of JMeter up to 2.13, which writes no header.
const LEGACY_COLUMNS: [&str; 12] = [
    "timeStamp",
    "elapsed",
    "label",
    "responseCode",
    "responseMessage",
    "threadName",
    "dataType",
    "success",
    "bytes",
    "grpThreads",
    "allThreads",
    "Latency",
];

/// The default columns of JMeter since 5.0.
const CURRENT_COLUMNS: [&str; 17] = [
    "timeStamp",
    "elapsed",
    "label",
    "responseCode",
    "responseMessage",
    "threadName",
    "dataType",
    "success",
    "failureMessage",
    "bytes",
    "sentBytes",
    "grpThreads",
    "allThreads",
    "URL",
    "Latency",
    "IdleTime",
    "Connect",
];

/// The canonical column names of a header row, which may also be spelled `response_code` or
/// `Response Code`. Returns `None` if the row is not a header.
pub(super) fn parse_header_row<R: BufRead>(rows: &CsvRowReader<R>) -> Option<Vec<String>> {
    let all = rows.all_cells();
    if !all.iter().any(|name| is_same_column_name(name, "elapsed")) {
        return None;
    }
    let all: Vec<String> = all.iter().map(|name| canonical_column_name(name)).collect();
    let has = |names: &[&str]| names.iter().all(|name| all.iter().any(|known| known == name));
    let is_header = has(&["elapsed", "timeStamp"])
        || has(&["elapsed", "label", "success"])
        || has(&["elapsed", "label", "responseCode"]);
    is_header.then_some(all)
}

/// A column's name as JMeter writes it.
fn canonical_column_name(name: &str) -> String {
    let known = [&LEGACY_COLUMNS[..], &CURRENT_COLUMNS[..]]
        .concat()
        .into_iter()
        .find(|known| is_same_column_name(known, name));
    known.unwrap_or(name).to_string()
}

/// The column names of a file without a header, inferred from the number of columns.
pub(super) fn default_columns(column_count: usize) -> Vec<String> {
    let plain = if column_count == CURRENT_COLUMNS.len() {
        &CURRENT_COLUMNS[..]
    } else {
        &LEGACY_COLUMNS[..]
    };
    let known = if column_count == plain.len() { plain.len() } else { COMMON_COLUMN_COUNT };
    plain.iter().take(known).map(ToString::to_string).collect()
}
