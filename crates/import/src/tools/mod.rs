//! The importers, one module per tool or file format. Each recognizes its files by content and
//! parses them into drafts. Building the run file is left to `draft`.
//!
//! Invariant: at most one importer recognizes a file. No importer panics, whatever the file
//! contains.
//!
//! Tests: tests/, with fixtures of every tool.

mod artillery;
mod autocannon;
mod fortio;
mod fwit_t;
mod gatling;
mod gatling_binary;
mod hdr_encoding;
mod hey;
mod hgrm;
mod hlog;
mod hyperfoil;
mod jmeter;
mod jmeter_profile;
mod jmeter_sample;
mod jmeter_sub_samples;
mod jmeter_transactions;
mod jmeter_xml;
pub(crate) mod json_summary;
pub(crate) mod k6_metric;
mod k6_points;
mod k6_script;
pub(crate) mod k6_summary;
mod k6_thresholds;
mod locust;
mod locust_csv;
mod locust_failures;
pub(crate) mod locust_files;
mod locust_history;
mod locust_totals;
mod oha;
pub(crate) mod percentile_table;
mod response_csv;
mod skipped_rows;
mod timestamps;
mod vegeta;
mod vegeta_report;

use fwit_plan::protocol::OperationKind;

use crate::csv_cells::is_same_column_name;
use crate::error::ImportError;
pub(crate) use crate::importer::MAX_RUNS_PER_FILE;
pub use crate::importer::{Importer, RecordLayout};
use crate::units::TimeUnit;

/// The importers of result files.
pub(crate) const FILE_IMPORTERS: &[&Importer] = &[
    &fwit_t::LOG_IMPORTER,
    &hey::CSV_IMPORTER,
    &k6_summary::SUMMARY_IMPORTER,
    &k6_points::JSON_IMPORTER,
    &k6_points::CSV_IMPORTER,
    &jmeter::CSV_IMPORTER,
    &jmeter_xml::XML_IMPORTER,
    &autocannon::JSON_IMPORTER,
    &oha::JSON_IMPORTER,
    &oha::CSV_IMPORTER,
    &vegeta::JSON_LINES_IMPORTER,
    &vegeta::CSV_IMPORTER,
    &vegeta_report::REPORT_IMPORTER,
    &vegeta::GOB_IMPORTER,
    &artillery::REPORT_IMPORTER,
    &fortio::JSON_IMPORTER,
    &hgrm::PERCENTILES_IMPORTER,
    &hlog::LOG_IMPORTER,
    &crate::benchmark::WRK_IMPORTER,
    &locust::JSON_IMPORTER,
    &locust_csv::STATS_IMPORTER,
    &locust_csv::HISTORY_IMPORTER,
    &locust_failures::FAILURES_IMPORTER,
    &gatling::STATS_IMPORTER,
    &gatling::TEXT_LOG_IMPORTER,
    &gatling_binary::BINARY_LOG_IMPORTER,
    &gatling::UNSUPPORTED_IMPORTER,
    &hyperfoil::ALL_JSON_IMPORTER,
];

/// An importer may stop after this many runs. It is one more than are imported, so that the excess
/// can be reported.
const MAX_RUNS_TO_PARSE: usize = MAX_RUNS_PER_FILE + 1;

/// Whether the first line names all of these columns.
fn header_has_columns(head: &[u8], names: &[&str]) -> bool {
    let line = head.split(|b| *b == b'\n').next().unwrap_or_default();
    let Ok(line) = std::str::from_utf8(line) else { return false };
    names.iter().all(|name| line.split(',').any(|column| is_same_column_name(column, name)))
}

/// The index of a column in a header, ignoring case, spaces and punctuation.
fn find_column(header: &[String], name: &str) -> Option<usize> {
    header.iter().position(|title| is_same_column_name(title, name))
}

fn chosen_time_unit_warning(unit: TimeUnit) -> String {
    format!("Times were read as {}, as you chose: the file does not say their unit.", unit.name)
}

/// Converts an error of the CSV parser, keeping its line number.
fn csv_error(format: &str, error: &csv::Error) -> ImportError {
    if let csv::ErrorKind::Io(io) = error.kind() {
        if crate::csv_rows::is_record_too_long(io) {
            return crate::csv_rows::record_too_long_error("a row");
        }
        return crate::input::convert_io_error(io);
    }
    let line = error.position().map_or(1, csv::Position::line);
    ImportError::malformed_at_line(format, line, error.to_string())
}

/// The kind of an operation of which only the name is known: a read, unless its name begins with a
/// method that writes.
fn kind_from_op_name(name: &str) -> OperationKind {
    let first = name.split(|c: char| !c.is_ascii_alphabetic()).next().unwrap_or_default();
    let writes = ["POST", "PUT", "PATCH", "DELETE"].iter().any(|m| first.eq_ignore_ascii_case(m));
    if writes { OperationKind::Write } else { OperationKind::Read }
}
