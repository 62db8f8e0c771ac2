//! The importers, one module per tool or file format. Each recognizes its files by content and
//! parses them into drafts. Building the run file is left to `draft`.
//!
//! Invariant: at most one importer recognizes a file. No importer panics, whatever the file
//! contains.
//!
//! Tests: tests/, with fixtures of every tool.

mod artillery;
mod autocannon;
mod csv_header;
mod even_share;
mod fortio;
mod fwit_t;
mod gatling;
mod hdr_encoding;
mod hey;
mod hgrm;
mod hlog;
mod hyperfoil;
mod jmeter;
mod json_document;
pub(crate) mod k6_metric;
mod k6_points;
mod k6_script;
mod k6_source;
pub(crate) mod k6_summary;
mod k6_thresholds;
pub(crate) mod locust;
mod oha;
pub(crate) mod percentile_table;
pub(crate) mod reported_latency;
mod response_csv;
mod skipped_rows;
pub(crate) mod status_counts;
mod timestamps;
pub(crate) mod vegeta;

pub(crate) use crate::importer::MAX_RUNS_PER_FILE;
pub use crate::importer::{Importer, RecordLayout};

/// The importers of result files.
pub(crate) const FILE_IMPORTERS: &[&Importer] = &[
    &fwit_t::LOG_IMPORTER,
    &hey::CSV_IMPORTER,
    &k6_summary::SUMMARY_IMPORTER,
    &k6_points::JSON_IMPORTER,
    &k6_points::CSV_IMPORTER,
    &jmeter::CSV_IMPORTER,
    &jmeter::xml::XML_IMPORTER,
    &jmeter::dashboard::STATISTICS_IMPORTER,
    &autocannon::JSON_IMPORTER,
    &oha::JSON_IMPORTER,
    &oha::CSV_IMPORTER,
    &vegeta::JSON_LINES_IMPORTER,
    &vegeta::CSV_IMPORTER,
    &vegeta::REPORT_IMPORTER,
    &vegeta::GOB_IMPORTER,
    &artillery::REPORT_IMPORTER,
    &fortio::JSON_IMPORTER,
    &hgrm::PERCENTILES_IMPORTER,
    &hlog::LOG_IMPORTER,
    &crate::benchmark::WRK_IMPORTER,
    &locust::JSON_IMPORTER,
    &locust::csv_files::STATS_IMPORTER,
    &locust::csv_files::HISTORY_IMPORTER,
    &locust::FAILURES_IMPORTER,
    &gatling::stats::STATS_IMPORTER,
    &gatling::log::TEXT_LOG_IMPORTER,
    &gatling::log::BINARY_LOG_IMPORTER,
    &gatling::stats::UNSUPPORTED_IMPORTER,
    &hyperfoil::ALL_JSON_IMPORTER,
];

/// An importer may stop after this many runs. It is one more than are imported, so that the excess
/// can be reported.
const MAX_RUNS_TO_PARSE: usize = MAX_RUNS_PER_FILE + 1;

/// Further entries of a list or map are ignored.
const MAX_LIST_ENTRIES: usize = 1_000;
