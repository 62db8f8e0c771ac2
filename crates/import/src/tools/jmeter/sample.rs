//! One sample of a JMeter result file (JTL).

use std::io::BufRead;

use fwit_plan::url_parts::has_scheme;
use fwit_quantities::sample::RequestOutcome;

use crate::csv_rows::CsvRowReader;
use crate::quotation::truncate_name;
use crate::request_classification::classify_failure;

/// One CSV row or XML sample element, with its fields as text.
#[derive(Clone, Debug, Default)]
pub(super) struct JtlSample {
    pub(crate) started: String,
    pub(crate) elapsed: String,
    pub(crate) label: String,
    pub(crate) code: String,
    pub(crate) message: String,
    pub(crate) thread: String,
    /// `text`, `bin`, or empty for a transaction.
    pub(crate) data_type: String,
    /// `None` if the file does not record success.
    pub(crate) success: Option<String>,
    pub(crate) failure: String,
    pub(crate) url: String,
    pub(crate) active_threads: String,
    pub(crate) redirected: bool,
    /// Pauses within a transaction, which its time does not include.
    pub(crate) idle: String,
}

impl JtlSample {
    /// Plugins such as PerfMon write a server's readings in the columns of a result.
    pub(super) fn is_server_reading(&self) -> bool {
        self.active_threads == "0"
            && self.thread.is_empty()
            && self.code.is_empty()
            && !has_scheme(&self.url)
    }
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

/// `None` if the success flag is invalid. Without one, the response code and the assertions decide.
pub(super) fn parse_success(row: &JtlSample) -> Option<bool> {
    let Some(flag) = &row.success else {
        let has_good_code = row.code.is_empty() || row.code.starts_with(['2', '3']);
        return Some(has_good_code && row.failure.trim().is_empty());
    };
    match flag.to_ascii_lowercase().as_str() {
        "true" | "1" | "yes" => Some(true),
        "false" | "0" | "no" => Some(false),
        _ => None,
    }
}

/// `status` is 0 if the response code is no HTTP status, but the name of an exception.
pub(super) fn classify_sample(row: &JtlSample, is_success: bool, status: u16) -> RequestOutcome {
    match (is_success, status) {
        (true, status) => crate::request_classification::classify_success(status),
        (false, 0) => classify_failure(0, &format!("{} {}", row.code, row.message)),
        (false, status) => classify_failure(status, ""),
    }
}

pub(super) fn error_message(row: &JtlSample) -> &str {
    match row.failure.trim() {
        "" => row.message.trim_start_matches("Non HTTP response message: "),
        failure => failure,
    }
}
