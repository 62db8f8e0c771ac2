//! One sample of a JMeter result file (JTL), and the columns of its CSV format.

use std::io::BufRead;

use crate::csv_cells::is_same_column_name;
use crate::csv_rows::{CsvRowReader, truncate_name};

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

/// One CSV row or XML sample element, with its fields as text.
#[derive(Clone, Debug, Default)]
pub(super) struct JtlSample {
    pub(super) started: String,
    pub(super) elapsed: String,
    pub(super) label: String,
    pub(super) code: String,
    pub(super) message: String,
    pub(super) thread: String,
    /// `text`, `bin`, or empty for a transaction.
    pub(super) data_type: String,
    /// `None` if the file does not record success.
    pub(super) success: Option<String>,
    pub(super) failure: String,
    pub(super) url: String,
    pub(super) active_threads: String,
    pub(super) redirected: bool,
    /// Pauses within a transaction, which its time does not include.
    pub(super) idle: String,
}

impl JtlSample {
    /// Plugins such as PerfMon write a server's readings in the columns of a result.
    pub(super) fn is_server_reading(&self) -> bool {
        self.active_threads == "0"
            && self.thread.is_empty()
            && self.code.is_empty()
            && !self.url.contains("://")
    }
}

/// The column names of a file without a header, inferred from the number of columns.
pub(super) fn default_columns(column_count: usize) -> Vec<String> {
    let plain = if column_count == CURRENT_COLUMNS.len() {
        &CURRENT_COLUMNS[..]
    } else {
        &LEGACY_COLUMNS[..]
    };
    let known = if column_count == plain.len() { plain.len() } else { 8 };
    plain.iter().take(known).map(ToString::to_string).collect()
}

impl JtlSample {
    pub(super) fn fill_from_csv_row<R: BufRead>(
        &mut self,
        columns: &[String],
        rows: &CsvRowReader<R>,
    ) {
        let cell = |name: &str| {
            let at = columns.iter().position(|column| column == name);
            at.map(|at| truncate_name(&rows.cell_text(Some(at))).to_string())
        };
        let text = |name: &str| cell(name).unwrap_or_default();
        *self = JtlSample {
            started: text("timeStamp"),
            elapsed: text("elapsed"),
            label: text("label"),
            code: text("responseCode"),
            message: text("responseMessage"),
            thread: text("threadName"),
            data_type: text("dataType"),
            success: cell("success"),
            failure: text("failureMessage"),
            url: text("URL"),
            active_threads: text("allThreads"),
            redirected: false,
            idle: text("IdleTime"),
        };
    }
}
