//! The importers, one file per tool or file format: each recognizes its files by their content, and
//! reads them.
//!
//! May not enter: what a run's file looks like (`draft` makes it).
//! Invariant: at most one importer recognizes a file. None panics, whatever the file contains.
//! Tests: tests/, over the fixtures of each.

mod answers;
mod artillery;
mod autocannon;
mod clock;
mod figures;
mod fortio;
mod fwit_t;
mod gatling;
mod gatling_binary;
mod hdr;
mod hey;
mod hgrm;
mod hlog;
mod hyperfoil;
mod jmeter;
mod jmeter_parts;
mod jmeter_rows;
mod jmeter_transactions;
mod jmeter_xml;
mod k6_metric;
mod k6_points;
mod k6_script;
mod k6_summary;
mod locust;
mod locust_csv;
mod locust_failures;
pub(crate) mod locust_files;
mod locust_history;
mod locust_totals;
mod oha;
mod others;
mod skipped;
mod vegeta;
mod vegeta_report;
mod wrk;

pub use others::unknown;

use fwit_model::protocol::Kind;

use crate::draft::Draft;
use crate::error::ImportError;
use crate::input::Input;
use crate::table::same_name;
use crate::units::Unit;

/// How the records of a file are separated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    /// Rows of a table, which a spreadsheet may have saved again.
    Table,
    /// One JSON document per line.
    Lines,
    /// The file is one record, or has rules of its own.
    Whole,
}

/// Reads one kind of file.
#[derive(Debug)]
pub struct Importer {
    /// The tool's name, as shown to the user.
    pub tool: &'static str,
    /// The name of the file format.
    pub form: &'static str,
    pub layout: Layout,
    /// Whether a file that begins like this is of this kind. It gets up to 64 KiB.
    pub recognizes: fn(&[u8]) -> bool,
    /// Reads all runs of the file.
    pub read: fn(&mut Input<'_>) -> Result<Vec<Draft>, ImportError>,
}

impl Importer {
    /// Whether its files are tables.
    pub fn is_table(&self) -> bool {
        self.layout == Layout::Table
    }
}

/// The importer that recognizes a file by its beginning.
pub fn of_head(head: &[u8]) -> Option<&'static Importer> {
    ALL.iter().copied().find(|importer| (importer.recognizes)(head))
}

/// The importer of a file that begins below some lines of text, such as a command, and their
/// number. JSON objects and tables among text are found elsewhere.
pub(crate) fn below(head: &[u8]) -> Option<(usize, &'static Importer)> {
    const LINES_MAX: usize = 12;
    let ends = head.iter().enumerate().filter(|(_, b)| **b == b'\n').map(|(at, _)| at + 1);
    ends.take(LINES_MAX).enumerate().find_map(|(i, at)| {
        let rest =
            head.get(at..).filter(|rest| rest.starts_with(b"[") || rest.starts_with(b"<"))?;
        of_head(rest).map(|importer| (i + 1, importer))
    })
}

/// Most runs that are opened from one file.
pub(crate) const RUNS_MAX: usize = 200;

/// All importers. The first that recognizes a file reads it.
pub const ALL: &[&Importer] = &[
    &fwit_t::LOG,
    &hey::CSV,
    &k6_summary::SUMMARY,
    &k6_points::JSON,
    &k6_points::CSV,
    &jmeter::CSV,
    &jmeter_xml::XML,
    &autocannon::JSON,
    &oha::JSON,
    &oha::CSV,
    &vegeta::LINES,
    &vegeta::CSV,
    &vegeta_report::REPORT,
    &vegeta::GOB,
    &artillery::REPORT,
    &fortio::JSON,
    &hgrm::TEXT,
    &hlog::LOG,
    &wrk::OUTPUT,
    &locust::JSON,
    &locust_csv::STATS,
    &locust_csv::HISTORY,
    &locust_failures::FAILURES,
    &gatling::STATS,
    &gatling::LOG,
    &gatling_binary::LOG,
    &gatling::OTHERS,
    &hyperfoil::ALL_JSON,
];

/// Number of runs after which a reader may stop: one more than are opened.
const RUNS_ENOUGH: usize = RUNS_MAX + 1;

/// Whether the first line names all of these columns.
fn first_line_has(head: &[u8], names: &[&str]) -> bool {
    let line = head.split(|b| *b == b'\n').next().unwrap_or_default();
    let Ok(line) = std::str::from_utf8(line) else { return false };
    names.iter().all(|name| line.split(',').any(|column| same_name(column, name)))
}

/// The position of a column in a header, whatever its capitals, spaces and signs.
fn column(header: &[String], name: &str) -> Option<usize> {
    header.iter().position(|title| same_name(title, name))
}

/// The warning about a unit that the user chose.
fn chosen((unit, _): Unit) -> String {
    format!("Times were read as {unit}, as you chose: the file does not say their unit.")
}

/// An error of the CSV parser, with its line.
fn csv_error(form: &str, error: &csv::Error) -> ImportError {
    if let csv::ErrorKind::Io(io) = error.kind() {
        return crate::input::failed(io);
    }
    let line = error.position().map_or(1, csv::Position::line);
    ImportError::at_line(form, line, error.to_string())
}

/// The kind of an operation of which only the name is known: a read, unless its name begins with a
/// method that writes.
fn kind_by_name(name: &str) -> Kind {
    let first = name.split(|c: char| !c.is_ascii_alphabetic()).next().unwrap_or_default();
    let writes = ["POST", "PUT", "PATCH", "DELETE"].iter().any(|m| first.eq_ignore_ascii_case(m));
    if writes { Kind::Write } else { Kind::Read }
}
