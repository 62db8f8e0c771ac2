//! Describes the file of another tool from which a run was imported.

use fwit_quantities::sample::RequestOutcome;
use serde::{Deserialize, Serialize};

use crate::percentiles::{AvailableStatistics, LatencySummary, PERCENTILES};

/// The protocol in the plan of an imported run.
pub const IMPORTED_PROTOCOL: &str = "imported";

/// The entry of an imported run's environment that names failures which are not among its errors.
pub const UNCOUNTED_FAILURES: &str = "uncounted failures";

/// The entry of an imported run's environment that says which part of its file could not be read.
pub const UNREAD_DATA: &str = "not read";

/// The entry of an imported run's environment that says why its count and duration are not known.
pub const ASSUMED_DURATION: &str = "assumed duration";

/// The entry of an imported run's environment with the duration that its tool was given, if the file
/// states one. Any other duration may be the result of a number of requests.
pub const PLANNED_DURATION: &str = "planned duration";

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
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing_failures: Option<MissingFailures>,
}

/// The failures that a file does not count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MissingFailures {
    /// It lists only the requests that got a response.
    WithoutResponse,
    /// It does not say how requests ended.
    All,
}

impl MissingFailures {
    pub fn includes(self, outcome: RequestOutcome) -> bool {
        match self {
            Self::WithoutResponse => {
                matches!(outcome, RequestOutcome::Network | RequestOutcome::Timeout)
            }
            Self::All => outcome.is_error(),
        }
    }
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

/// Quantiles that differ by less are the same, apart from rounding.
const QUANTILE_TOLERANCE: f64 = 1e-9;

/// Latencies for which a file has summary statistics, but no distribution.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ReportedSummary {
    /// The operation, null for all.
    pub op: Option<String>,
    /// The node of the first hop, null for all.
    pub node: Option<String>,
    /// Number of requests.
    pub count: u64,
    /// Mean, µs; null if the file has none.
    pub mean_us: Option<f64>,
    /// Largest, µs; null if the file has none.
    pub max_us: Option<u64>,
    /// Percentile (0 to 1) and value in µs, both ascending.
    pub percentiles: Vec<(f64, u64)>,
}

impl ReportedSummary {
    /// The value at a percentile, if the file has it.
    pub fn percentile_us(&self, p: f64) -> Option<u64> {
        self.percentiles
            .iter()
            .find(|(known, _)| (known - p).abs() < QUANTILE_TOLERANCE)
            .map(|(_, us)| *us)
    }
}

/// Converts reported statistics to the summary that tables show.
pub fn to_latency_summary(reported: &ReportedSummary) -> LatencySummary {
    // The tool may have rounded them up.
    let longest = reported.max_us.unwrap_or(u64::MAX);
    let values_us = PERCENTILES.map(|p| reported.percentile_us(p).map(|us| us.min(longest)));
    LatencySummary {
        min_us: 0,
        is_approximate: false,
        count: reported.count,
        mean_us: reported.mean_us.unwrap_or_default(),
        max_us: reported.max_us.unwrap_or_default(),
        at_us: values_us.map(Option::unwrap_or_default),
        censored: None,
        reported: Some(AvailableStatistics {
            mean: reported.mean_us.is_some(),
            max: reported.max_us.is_some(),
            at: values_us.map(|us| us.is_some()),
        }),
    }
}

/// Extensions of importable files. Any other dot is part of the name, as in `shop-v1.2`.
const KNOWN_EXTENSIONS: [&str; 20] = [
    "jtl", "csv", "tsv", "json", "jsonl", "ndjson", "xml", "log", "txt", "out", "md", "html",
    "hlog", "hgrm", "hdr", "gz", "zst", "zip", "tar", "tgz",
];

/// A file's name without its extensions.
pub fn file_stem(file: &str) -> &str {
    let name = file.rsplit(['/', '\\']).next().unwrap_or(file);
    let mut stem = name;
    while let Some((before, end)) = stem.rsplit_once('.')
        && !before.is_empty()
        && KNOWN_EXTENSIONS.iter().any(|known| end.eq_ignore_ascii_case(known))
    {
        stem = before;
    }
    stem
}

/// In the folder of a dashboard.
pub const JMETER_STATISTICS_FILE: &str = "statistics.json";

/// The ends of the names of the files that Locust, Gatling and JMeter write for one run.
const RUN_FILE_SUFFIXES: [&str; 10] = [
    "_stats_history.csv",
    "_stats.csv",
    "_failures.csv",
    "_exceptions.csv",
    "_requests.csv",
    "_distribution.csv",
    "simulation.log",
    "js/stats.json",
    "js/global_stats.json",
    JMETER_STATISTICS_FILE,
];

/// The start of a path that all files of a run share: `out/oak` for `out/oak_stats.csv`, and
/// `oak/` for `oak/js/stats.json`. `None` if its tool writes a single file.
pub fn path_of_run(file: &str) -> Option<&str> {
    RUN_FILE_SUFFIXES.iter().find_map(|suffix| {
        let run = file.strip_suffix(suffix)?;
        // Locust appends to a name that the user chose. The other names are whole path segments.
        let is_appended = suffix.starts_with('_');
        let is_whole_segment = run.is_empty() || run.ends_with('/');
        (is_appended || is_whole_segment).then_some(run)
    })
}
