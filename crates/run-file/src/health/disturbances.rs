//! The times at which something disturbed the load generator.

use serde::{Deserialize, Serialize};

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
