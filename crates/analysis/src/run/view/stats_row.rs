//! One row of a run's tables.

use fwit_quantities::sample::{BodyByteCounts, Measure, RequestOutcome};
use fwit_run_file::percentiles::LatencySummary;
use serde::{Deserialize, Serialize};

use super::breakdown::LatencyBreakdown;
use super::outcome_counts::deserialize_outcome_counts;

/// One row of a table: an operation, a node, both, or all.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StatsRow {
    /// The operation, if the row is for one.
    pub op: Option<String>,
    /// The target node, if the row is for one.
    pub node: Option<String>,
    /// Requests issued in the measured window.
    pub issued: u64,
    /// How they ended, in the order of [`RequestOutcome::ALL`].
    #[serde(deserialize_with = "deserialize_outcome_counts")]
    pub outcomes: [u64; RequestOutcome::COUNT],
    /// How the requests whose last hop was to its nodes ended, if that differs from `outcomes`.
    #[serde(default)]
    pub last_hop_outcomes: Option<[u64; RequestOutcome::COUNT]>,
    /// How many of them were redirected.
    pub redirected: u64,
    /// CORS preflights that the browser sent for them. The nodes had to handle these too.
    pub preflights: u64,
    /// Requests that succeeded in the measured window, whenever they were issued.
    pub completed: u64,
    /// `completed` per second.
    pub rate_per_s: f64,
    /// Size of their request and response bodies; `None` if the file does not have it.
    #[serde(default)]
    pub bytes: Option<BodyByteCounts>,
    /// Cluster latency of successful requests: redirects and service.
    pub cluster: LatencySummary,
    /// Service time of successful requests: their last hop.
    pub service: LatencySummary,
    /// Time that successful requests waited for a connection.
    pub wait: LatencySummary,
    /// Response time of successful requests.
    pub response: LatencySummary,
    /// Time to first byte of successful requests.
    pub first_byte: LatencySummary,
    /// The parts of the response times. `None` if the file does not have them.
    pub parts: Option<LatencyBreakdown>,
}

impl StatsRow {
    /// Requests that ended in this way.
    pub fn outcome_count(&self, outcome: RequestOutcome) -> u64 {
        self.outcomes[outcome.index()]
    }

    /// Successful requests (ok, not found, conflict).
    pub fn successes(&self) -> u64 {
        self.count_outcomes_where(RequestOutcome::is_success)
    }

    /// Requests that failed.
    pub fn errors(&self) -> u64 {
        self.count_outcomes_where(RequestOutcome::is_error)
    }

    /// The counts of the requests that ended at its nodes, wherever they were sent first.
    #[must_use]
    pub fn at_last_hop(&self) -> StatsRow {
        let Some(outcomes) = self.last_hop_outcomes else { return self.clone() };
        StatsRow {
            issued: outcomes.into_iter().fold(0, u64::saturating_add),
            outcomes,
            ..self.clone()
        }
    }

    /// Whether there are more redirects than sticky clients cause, which are redirected only once.
    pub fn is_often_redirected(&self) -> bool {
        const MAX_REQUESTS_PER_REDIRECT: u64 = 20;
        self.redirected > self.issued / MAX_REQUESTS_PER_REDIRECT
    }

    /// The fraction of failed requests among those that were not aborted.
    pub fn error_share(&self) -> f64 {
        let ended = self.successes() + self.errors();
        if ended == 0 { 0.0 } else { self.errors() as f64 / ended as f64 }
    }

    /// The latency of that kind.
    pub fn latency(&self, measure: Measure) -> &LatencySummary {
        match measure {
            Measure::Cluster => &self.cluster,
            Measure::Service => &self.service,
            Measure::Wait => &self.wait,
            Measure::Response => &self.response,
            Measure::FirstByte => &self.first_byte,
        }
    }

    pub fn latency_mut(&mut self, measure: Measure) -> &mut LatencySummary {
        match measure {
            Measure::Cluster => &mut self.cluster,
            Measure::Service => &mut self.service,
            Measure::Wait => &mut self.wait,
            Measure::Response => &mut self.response,
            Measure::FirstByte => &mut self.first_byte,
        }
    }

    fn count_outcomes_where(&self, is_selected: fn(RequestOutcome) -> bool) -> u64 {
        RequestOutcome::ALL
            .into_iter()
            .filter(|o| is_selected(*o))
            .map(|o| self.outcome_count(o))
            .sum()
    }
}

/// The latency measures that at least one of these rows has samples for.
pub fn available_measures(rows: &[&StatsRow]) -> Vec<Measure> {
    let has = |measure: &Measure| {
        rows.iter().any(|row| row.latency(*measure).count_including_censored() > 0)
    };
    Measure::ALL.into_iter().filter(has).collect()
}
