//! Describes where an imported run comes from.

use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

/// The tool and file format that a run comes from, and what its latencies mean.
#[derive(Clone, Debug)]
pub struct SourceInfo {
    /// `k6`, `Locust` …
    pub tool: &'static str,
    /// Which of its file formats: `summary`, `JSON lines` …
    pub format: &'static str,
    /// The unit of times in the file.
    pub unit: &'static str,
    /// Which latency data the file contains: values, a distribution, means …
    pub carries: LatencyDetail,
    /// Whether latencies were corrected for coordinated omission.
    pub corrected: OmissionCorrection,
    pub latency: LatencyDefinition,
}

/// What a tool measures as latency. Its parts form one sentence without its full stop.
#[derive(Clone, Copy, Debug)]
pub struct LatencyDefinition {
    /// From when to when a request is timed.
    interval: &'static str,
    /// Which requests the tool's own figures include.
    scope: Option<&'static str>,
}

impl LatencyDefinition {
    pub const fn new(interval: &'static str, scope: &'static str) -> LatencyDefinition {
        LatencyDefinition { interval, scope: Some(scope) }
    }

    pub const fn without_scope(interval: &'static str) -> LatencyDefinition {
        LatencyDefinition { interval, scope: None }
    }

    /// If the file lists single requests, the draft has chosen among them, not the tool.
    pub(super) fn describe(self, has_samples: bool) -> String {
        let interval = self.interval;
        match self.scope {
            Some(_) if has_samples => format!("{interval}; successful requests and timeouts"),
            Some(scope) => format!("{interval}; {scope}"),
            None => interval.to_string(),
        }
    }
}
