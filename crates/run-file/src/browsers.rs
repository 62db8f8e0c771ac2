//! The result of each browser of a run that was split across several.
//!
//! These types are plain data: files and views share them, and they are sent between worker and
//! page.

use std::collections::BTreeMap;

use fwit_quantities::sample::TimeSourceCounts;
use serde::{Deserialize, Serialize};

use crate::health::GeneratorHealth;
use crate::percentiles::LatencySummary;
use crate::timeline::RunEndReason;

/// One browser of a merged run. Its counts are in the run's totals.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BrowserResult {
    /// `browser 3`, with its host if there are several.
    pub name: String,
    /// How its own run ended; `None` if it gave no result.
    pub ended: Option<RunEndReason>,
    /// What went wrong with the browser itself, as text.
    #[serde(rename = "trouble")]
    pub problem: Option<String>,
    /// When its load began, s since the merged run's start, corrected for its clock.
    pub started_s: f64,
    /// How far its clock was ahead, s. Negative if it was behind.
    pub clock_ahead_s: f64,
    /// Uncertainty of `clock_ahead_s`, ± s.
    pub clock_within_s: f64,
    /// How long it measured, s.
    pub measured_s: f64,
    /// Index of its first client. Its clients are those up to the next browser's first one.
    #[serde(rename = "first_entity")]
    pub first_client: u32,
    /// Number of its clients.
    #[serde(rename = "entities")]
    pub clients: u32,
    /// Requests issued in the measured window.
    pub issued: u64,
    /// Successful requests that completed in the measured window.
    pub completed: u64,
    /// Failed requests of the measured window.
    pub errors: u64,
    /// Requests in flight, averaged over its measured window.
    pub in_flight: f64,
    /// Requests waiting for a connection, averaged over its measured window.
    pub waiting: f64,
    /// Service times of its successful requests.
    pub service: LatencySummary,
    /// The clocks that they come from.
    pub time_sources: TimeSourceCounts,
    /// Browser and machine: label to text.
    pub environment: BTreeMap<String, String>,
    /// Warnings about this browser as a load generator. Their times are in the run's own
    /// annotations.
    #[serde(deserialize_with = "crate::upgrade::deserialize_health")]
    pub health: GeneratorHealth,
}

impl BrowserResult {
    /// Whether it ran its part to the end, or was stopped together with the others.
    pub fn is_complete(&self) -> bool {
        self.problem.is_none() && self.ended.is_some_and(|ended| ended != RunEndReason::Recovered)
    }

    /// Successful requests per second.
    pub fn successes_per_s(&self) -> f64 {
        if self.measured_s > 0.0 { self.completed as f64 / self.measured_s } else { 0.0 }
    }
}

/// A warning to show before all numbers, if some browsers did not finish their parts.
pub fn incomplete_browsers_warning(browsers: &[BrowserResult]) -> Option<String> {
    let broken: Vec<&str> =
        browsers.iter().filter(|b| !b.is_complete()).map(|b| b.name.as_str()).collect();
    let first = broken.first()?;
    let more =
        if broken.len() > 1 { format!(" and {} more", broken.len() - 1) } else { String::new() };
    Some(format!(
        "{} of {} browsers disconnected or returned no result: {first}{more}. Rates are lower by \
         what is missing.",
        broken.len(),
        browsers.len()
    ))
}
