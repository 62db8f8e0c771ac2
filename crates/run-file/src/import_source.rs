//! Describes the file of another tool from which a run was imported.

mod file_names;
mod reported_summary;

use serde::{Deserialize, Serialize};

pub use self::file_names::{file_stem, path_of_run};
pub use self::reported_summary::{ReportedSummary, to_latency_summary};

/// The protocol in the plan of an imported run.
pub const IMPORTED_PROTOCOL: &str = "imported";

/// The entry of an imported run's environment that names failures which are not among its errors.
pub const UNCOUNTED_FAILURES: &str = "uncounted failures";

/// The entry of an imported run's environment that says which part of its file could not be read.
pub const UNREAD_DATA: &str = "not read";

/// The entry of an imported run's environment that says why its count and duration are not known.
pub const ASSUMED_DURATION: &str = "assumed duration";

/// The entry of an imported run's environment with the step of its latencies, if that is coarse.
pub const LATENCY_STEP_US: &str = "latencies rounded to, µs";

/// Another tool's file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportSource {
    /// `k6`, `Locust` …
    pub tool: String,
    /// Its version, if the file has it.
    pub version: Option<String>,
    /// The kind of file: `summary`, `JSON lines` …
    pub form: String,
    /// The file's name.
    pub file: String,
    /// The unit of the file's times: `ms`, `µs`, `s` …
    pub unit: String,
    /// How detailed its latencies are.
    pub carries: LatencyDetail,
    /// Whether latencies were corrected for coordinated omission.
    pub corrected: OmissionCorrection,
    /// The tool's definition of latency: from when to when, and for which requests.
    pub latency: String,
    /// What was skipped or may be inaccurate, one sentence each.
    pub warnings: Vec<String>,
    /// Alternative interpretations of what the file does not specify, by name: `us`, `day-first` …
    #[serde(default)]
    pub readings: Vec<String>,
}

/// How detailed the latencies in a file are. Each level allows everything that the levels after it
/// allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LatencyDetail {
    /// The latency of each request.
    Samples,
    /// The number of requests per value.
    Histogram,
    /// Some percentiles.
    Percentiles,
    /// Counts and means.
    Means,
}

/// Whether a tool corrected its latencies for coordinated omission.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OmissionCorrection {
    /// Measured from when each request was due.
    Corrected,
    /// Measured from when each request was sent, so requests that had to wait for a slow one look
    /// fast.
    Uncorrected,
    /// The file does not specify it.
    Unknown,
}
