//! Exports runs in formats for people and other tools: an HTML report, Markdown, CSV, two text
//! formats of HdrHistogram, and OpenMetrics. Also exports a plan as a script for k6 ([`k6`]).
//!
//! Owns: the export formats ([`Form`]), which of them are possible for a run, their escaping, and
//! the report's style. fwit's own file format belongs to `fwit-report`.
//!
//! May not enter: the browser, clocks, statistics, and texts that are also on the page (these
//! belong to `fwit-present`).
//!
//! Invariant: exports are pure functions of the run. Every figure comes from the run's view or from
//! the histograms in its file. No input causes a panic. Names, addresses and messages in a run
//! always remain text: they never become markup, formulas or extra lines.
//!
//! Tests: beside the code and in tests/: golden files, files read back by fwit's importers, hostile
//! and empty runs; `cargo test -p fwit-export`.

mod cells;
mod error;
mod export;
mod form;
mod hgrm;
mod histograms;
mod hlog;
mod html;
pub mod k6;
mod markdown;
pub mod metrics;
mod seconds;
mod summary;
mod when;

pub use error::ExportError;
pub use export::export_run;
pub use form::{ExportFormat, ExportOutput, ExportSelection};
pub use html::render_html_report;
pub use markdown::{escape_markdown, render_markdown};
