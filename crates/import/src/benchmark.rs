//! Reads what benchmark programs print: as runs, and as the numbers that `fwit ab --load` compares.
//!
//! Invariant: values are finite and not negative, and times are in µs.
//!
//! The fixtures in tests/benchmarks are the output of the real programs.

mod classify;
mod headings;
mod importers;
mod line;
mod lines;
mod metric;
mod pattern;
mod runs;
mod terminal_codes;
mod terms;
mod text;
mod tools;
mod units;

pub use self::classify::{ClassifiedOutput, classify_output};
pub(crate) use self::importers::{TEXT_IMPORTERS, WRK_IMPORTER};
pub use self::lines::{MetricLineParser, ParsedLines};
pub use self::metric::{MEDIAN_QUANTILE, MetricValue};
pub use self::terminal_codes::strip_terminal_codes;
pub use self::tools::ToolNumbers;
pub use self::units::CommaUse;
