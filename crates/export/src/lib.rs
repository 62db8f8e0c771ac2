//! Exports runs for people and other tools: as an HTML report, Markdown, CSV, HdrHistogram's two
//! text formats, and OpenMetrics. It also exports a plan as a k6 script ([`k6`]).
//!
//! This crate defines the export formats ([`ExportFormat`]), which of them a run supports, their
//! escaping, and the report's style sheet. fwit's own file format belongs to `fwit-run-file`, and
//! texts that also appear on the page belong to `fwit-view-model`. The crate does not use the
//! browser or clocks, and computes no statistics.
//!
//! Invariant: exports are pure functions of the run. Every figure comes from the run's view or from
//! the histograms in its file. No input causes a panic. Names, URLs and messages in a run always
//! remain text: they never become markup, formulas or extra lines.
//!
//! The tests in `tests/` cover golden files, round trips through fwit's importers, and hostile and
//! empty runs.

mod control_characters;
mod csv_writer;
mod embedding;
mod error;
mod export;
mod format;
mod groups_csv;
mod hgrm;
mod histograms;
mod hlog;
mod html;
pub mod k6;
mod markdown;
pub mod openmetrics;
mod run_phase;
mod seconds_csv;
mod summary_csv;
mod timestamps;

pub use self::control_characters::control_characters_to_symbols;
pub use self::csv_writer::text_cell;
pub use self::embedding::{ReportView, embed_files_in_report, pack_file_for_report};
pub use self::error::ExportError;
pub use self::export::export_run;
pub use self::format::{ExportFormat, ExportSelection, RunExportFile};
pub use self::groups_csv::render_groups_csv;
pub use self::html::render_html_report;
pub use self::markdown::{escape_markdown, render_markdown_summary};
