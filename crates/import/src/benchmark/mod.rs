//! Reads what benchmark programs print: as runs, and as the numbers that `fwit ab --load` compares.
//!
//! Invariant: values are finite and not negative, and times are in µs.
//!
//! The fixtures in tests/benchmarks are the output of the real programs.

mod classify;
mod field_values;
mod headings;
mod importers;
mod line;
mod lines;
mod list_markup;
mod metric;
mod occurrences;
mod pattern;
mod run_starts;
mod runs;
mod split;
mod terminal_codes;
mod terms;
mod text;
mod tools;
mod units;

pub use classify::{ClassifiedOutput, classify_output};
pub(crate) use importers::{TEXT_IMPORTERS, WRK_IMPORTER};
pub use lines::{MetricLineParser, ParsedLines};
pub use metric::{MEDIAN_QUANTILE, MetricValue};
pub use terminal_codes::strip_terminal_codes;
pub use tools::ToolNumbers;
pub use units::CommaUse;
