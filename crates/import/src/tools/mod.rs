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
mod gatling_binary;
mod gatling_records;
mod gatling_stats;
mod gatling_text;
mod hdr_encoding;
mod hey;
mod hgrm;
mod hlog;
mod hyperfoil;
mod hyperfoil_histogram;
mod jmeter;
mod jmeter_columns;
mod jmeter_head;
mod jmeter_profile;
mod jmeter_run;
mod jmeter_sample;
mod jmeter_sub_samples;
mod jmeter_threads;
mod jmeter_timestamps;
mod jmeter_transactions;
mod jmeter_xml;
mod json_document;
mod json_numbers;
pub(crate) mod k6_metric;
mod k6_points;
mod k6_script;
mod k6_script_run;
mod k6_script_summary;
mod k6_source;
pub(crate) mod k6_summary;
mod k6_summary_requests;
mod k6_summary_thresholds;
mod k6_thresholds;
mod locust;
mod locust_csv;
mod locust_entries;
mod locust_failures;
pub(crate) mod locust_files;
mod locust_history;
mod locust_history_order;
mod locust_row_stats;
mod locust_rows;
mod locust_totals;
mod locust_warnings;
mod oha;
pub(crate) mod percentile_table;
pub(crate) mod reported_latency;
mod response_csv;
mod skipped_rows;
pub(crate) mod status_counts;
mod timestamp_quality;
mod timestamp_unwrapper;
mod timestamps;
mod vegeta;
mod vegeta_csv;
mod vegeta_gob;
mod vegeta_json;
mod vegeta_report;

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
    &jmeter_xml::XML_IMPORTER,
    &autocannon::JSON_IMPORTER,
    &oha::JSON_IMPORTER,
    &oha::CSV_IMPORTER,
    &vegeta_json::JSON_LINES_IMPORTER,
    &vegeta_csv::CSV_IMPORTER,
    &vegeta_report::REPORT_IMPORTER,
    &vegeta_gob::GOB_IMPORTER,
    &artillery::REPORT_IMPORTER,
    &fortio::JSON_IMPORTER,
    &hgrm::PERCENTILES_IMPORTER,
    &hlog::LOG_IMPORTER,
    &crate::benchmark::WRK_IMPORTER,
    &locust::JSON_IMPORTER,
    &locust_csv::STATS_IMPORTER,
    &locust_csv::HISTORY_IMPORTER,
    &locust_failures::FAILURES_IMPORTER,
    &gatling_stats::STATS_IMPORTER,
    &gatling_text::TEXT_LOG_IMPORTER,
    &gatling_binary::BINARY_LOG_IMPORTER,
    &gatling_stats::UNSUPPORTED_IMPORTER,
    &hyperfoil::ALL_JSON_IMPORTER,
];

/// An importer may stop after this many runs. It is one more than are imported, so that the excess
/// can be reported.
const MAX_RUNS_TO_PARSE: usize = MAX_RUNS_PER_FILE + 1;

/// Further entries of a list or map are ignored.
const MAX_LIST_ENTRIES: usize = 1_000;
