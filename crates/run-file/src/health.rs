//! The load generator's report on whether it has limited or distorted a run.
//!
//! These types are plain data: they are sent between worker and page, and written to the run file
//! unchanged.

use serde::{Deserialize, Serialize};

use crate::warning::{RunWarning, WarningKind, WarningLevel};

pub use crate::thresholds::ThresholdResult;

// Keys of the entries in `GeneratorHealth::facts` that describe the browser. Saved runs contain
// them, so they must not change.
pub const BROWSER_STALL_FACT: &str = "stall in the browser";
pub const HEARTBEAT_LAG_FACT: &str = "lateness of the engine's heartbeat";
pub const CALIBRATION_FACT: &str = "this browser against a server that does nothing";

/// One late timer lasts at most this long. A longer span consists of several short delays.
pub(crate) const MAX_SINGLE_DELAY_S: f64 = 1.0;

/// Whether the numbers describe the cluster, or the load generator limited them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HealthVerdict {
    /// No warnings.
    #[default]
    Healthy,
    /// One warning: read it before the numbers.
    Doubtful,
    /// Two warnings or more, or less concurrency than the plan asks for: the browser limited the
    /// numbers.
    ClientLimited,
    /// There was no data to evaluate.
    NotJudged,
}

impl HealthVerdict {
    /// The name in files and thresholds.
    pub fn name(self) -> &'static str {
        match self {
            HealthVerdict::Healthy => "healthy",
            HealthVerdict::Doubtful => "doubtful",
            HealthVerdict::ClientLimited => "client-limited",
            HealthVerdict::NotJudged => "not judged",
        }
    }
}

/// The load generator's report on itself.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GeneratorHealth {
    #[serde(default)]
    pub verdict: HealthVerdict,
    /// Client-side delay, µs: mean and p99 of how late fwit's timers fired, without the constant
    /// part. Absent in older files.
    #[serde(default)]
    pub own_delay_us: Option<[u64; 2]>,
    /// Values to display: label and text.
    pub facts: Vec<(String, String)>,
    /// Disturbances, with their times.
    #[serde(default)]
    pub annotations: Vec<DisturbanceSpan>,
    /// How fast this browser is, if that was measured.
    #[serde(default)]
    pub calibration: Option<BrowserCalibration>,
    #[serde(default)]
    pub warnings: Vec<RunWarning>,
    /// The operations that need `always_creates`, for withheld requests to be sent.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unproven_creates: Vec<String>,
}

impl GeneratorHealth {
    pub fn add_warning(&mut self, level: WarningLevel, kind: WarningKind, text: impl Into<String>) {
        self.warnings.push(RunWarning { kind, level, text: text.into() });
        if level == WarningLevel::Limit {
            // A limit may be found after the verdict. `NotJudged` is the maximum, so it stays.
            self.verdict = self.verdict.max(self.verdict_from_warnings());
        }
    }

    /// Ways in which the load fell short of the plan. The latencies are still accurate.
    pub fn limits(&self) -> Vec<&str> {
        self.texts(|warning| warning.level == WarningLevel::Limit)
    }

    /// Why the timing may be inaccurate. Empty for a healthy run.
    pub fn timing_warnings(&self) -> Vec<&str> {
        self.texts(|warning| warning.level == WarningLevel::Warning)
    }

    /// The timing warnings that the cluster can't cause: a suspended page, late timers, CPU pressure.
    pub fn client_side_warnings(&self) -> Vec<&str> {
        self.texts(|warning| {
            warning.level == WarningLevel::Warning && warning.kind.is_client_side()
        })
    }

    /// The limits, followed by the timing warnings.
    pub fn problems(&self) -> Vec<&str> {
        [self.limits(), self.timing_warnings()].concat()
    }

    /// Suggestions for the next run. They do not affect the verdict.
    pub fn hints(&self) -> Vec<&str> {
        self.texts(|warning| warning.level == WarningLevel::Hint)
    }

    fn texts(&self, is_selected: fn(&&RunWarning) -> bool) -> Vec<&str> {
        self.warnings.iter().filter(is_selected).map(|warning| warning.text.as_str()).collect()
    }

    /// The times in which fwit itself did not run: freezes, and single late timers.
    pub fn pauses_between(
        &self,
        from_s: f64,
        until_s: f64,
    ) -> impl Iterator<Item = &DisturbanceSpan> {
        self.annotations.iter().filter(move |span| {
            span.at_s < until_s
                && from_s < span.until_s
                && match span.kind {
                    DisturbanceKind::Frozen | DisturbanceKind::StoodStill => true,
                    DisturbanceKind::Late => span.until_s - span.at_s <= MAX_SINGLE_DELAY_S,
                    _ => false,
                }
        })
    }

    pub fn add_hint(&mut self, kind: WarningKind, text: impl Into<String>) {
        self.add_warning(WarningLevel::Hint, kind, text);
    }

    pub fn warning(&self, kind: WarningKind) -> Option<&RunWarning> {
        self.warnings.iter().find(|warning| warning.kind == kind)
    }

    /// Whether the load generator could not keep up with its own work.
    pub fn was_busy(&self) -> bool {
        use WarningKind::{CpuPressure, LateTimers, SendDelay};
        [LateTimers, SendDelay, CpuPressure].into_iter().any(|kind| self.warning(kind).is_some())
    }

    /// The verdict that follows from the warnings, for a run in which something was measured.
    pub fn verdict_from_warnings(&self) -> HealthVerdict {
        match self.timing_warnings().len() {
            _ if !self.limits().is_empty() => HealthVerdict::ClientLimited,
            0 => HealthVerdict::Healthy,
            1 => HealthVerdict::Doubtful,
            _ => HealthVerdict::ClientLimited,
        }
    }
}

/// An event that can distort the load generator's measurements.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DisturbanceKind {
    /// The tab was hidden. Workers continue, so this is a note and not a warning.
    Hidden,
    /// The browser froze the page.
    Frozen,
    /// The worker's heartbeat was more than 100 ms late.
    Late,
    /// The worker's heartbeat was more than a second late, so the worker did not run.
    StoodStill,
    /// The difference between the wall clock and the page's clock changed.
    ClockStep,
    /// The browser reports critical CPU pressure.
    Pressure,
    /// Little's law does not hold.
    NotClosed,
}

impl DisturbanceKind {
    /// A short display name.
    pub fn label(self) -> &'static str {
        match self {
            DisturbanceKind::Hidden => "tab hidden",
            DisturbanceKind::Frozen => "page frozen",
            DisturbanceKind::Late => "client-side delay",
            DisturbanceKind::StoodStill => "fwit was frozen",
            DisturbanceKind::ClockStep => "system clock changed",
            DisturbanceKind::Pressure => "CPU under pressure",
            DisturbanceKind::NotClosed => "some request time was not recorded",
        }
    }
}

/// A time span in which something disturbed the load generator.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DisturbanceSpan {
    /// Since the start of the run, s.
    pub at_s: f64,
    /// Its end, s; for a single moment, the same as `at_s`.
    pub until_s: f64,
    pub kind: DisturbanceKind,
    #[serde(rename = "words")]
    pub description: String,
}

/// The speed of the browser, measured with its own origin as a server that does no work.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BrowserCalibration {
    /// Highest rate, requests per second.
    pub requests_per_s: f64,
    /// Latency of single requests there: p50, µs.
    pub overhead_p50_us: u64,
    /// p99, µs.
    pub overhead_p99_us: u64,
    /// Requests in flight on one address at that rate.
    pub in_flight: u32,
    /// Time from the start of a request to its last byte, at that rate, from the browser's timing
    /// entries. The browser adds this time to the service time. p50, µs. `None` if the browser
    /// does not report such times, and in older files.
    #[serde(default)]
    pub service_p50_us: Option<u64>,
    /// The same by the page's clock, from `fetch` until our code gets the response. p50, µs.
    /// `None` in older files.
    #[serde(default)]
    pub page_p50_us: Option<u64>,
    /// The URL of the requests.
    pub url: String,
    /// RFC 3339, UTC.
    pub measured_at: String,
}
