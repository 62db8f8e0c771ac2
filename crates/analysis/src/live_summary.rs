//! A few numbers on a run or an experiment in progress, for scripts (`window.fwit.live()`), and for
//! programs that control many browsers.
//!
//! Invariant: its format is public (docs/reference/automation.md).

use serde::{Deserialize, Serialize};

use crate::experiment::view::ExperimentProgress;
use crate::run::view::Percentile;
use crate::run::view::{LatencySummary, LiveRunPhase, LiveSnapshot, RecentFigures};

/// A run in progress: the numbers of the live view's tiles.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LiveSummary {
    /// The id of the run or the experiment.
    pub id: String,
    /// Its current phase.
    pub phase: LiveRunPhase,
    /// Since the load began, s.
    pub elapsed_s: f64,
    /// Warm-up and measured window, s.
    pub total_s: f64,
    /// Successful requests so far in the measured window, or in the warm-up while that is running.
    /// The same scope applies to the fields below.
    #[serde(rename = "answers")]
    pub successes: u64,
    /// Successful requests per second.
    pub rate_per_s: f64,
    /// Requests that failed.
    pub errors: u64,
    /// p50 of the cluster latency, µs. `None` if there are no samples.
    pub p50_us: Option<u64>,
    /// The same, p99.
    pub p99_us: Option<u64>,
    /// Requests in flight now.
    pub in_flight: u32,
    /// Requests waiting for a connection now.
    pub waiting: u32,
    /// The clients, or the arrivals per second, that the plan or the user wants now.
    #[serde(default)]
    pub target_load: f64,
    #[serde(default)]
    pub recent: RecentFigures,
    /// The current period, if it is an experiment.
    pub period: Option<ExperimentProgress>,
}

impl LiveSummary {
    pub fn from_snapshot(
        id: String,
        live: &LiveSnapshot,
        period: Option<ExperimentProgress>,
    ) -> LiveSummary {
        let [p50_us, p99_us] = p50_and_p99(&live.view.total.cluster);
        LiveSummary {
            id,
            phase: live.phase,
            elapsed_s: live.elapsed_us as f64 / 1e6,
            total_s: live.total_us as f64 / 1e6,
            successes: live.view.total.successes(),
            rate_per_s: live.view.total.rate_per_s,
            errors: live.view.total.errors(),
            p50_us,
            p99_us,
            in_flight: live.in_flight,
            waiting: live.waiting,
            target_load: live.target_load,
            recent: live.recent,
            period,
        }
    }
}

/// p50 and p99, µs; `None` without samples.
pub fn p50_and_p99(summary: &LatencySummary) -> [Option<u64>; 2] {
    [Percentile::P50, Percentile::P99]
        .map(|p| (summary.count_including_censored() > 0).then_some(summary.at_us[p]))
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::RequestOutcome;

    use super::*;
    use crate::run::view::StatsRow;

    #[test]
    fn summary_matches_the_live_view_totals() {
        let mut total = StatsRow { rate_per_s: 12.5, ..StatsRow::default() };
        total.outcomes[RequestOutcome::Ok.index()] = 20;
        total.outcomes[RequestOutcome::Timeout.index()] = 2;
        total.cluster =
            LatencySummary { count: 20, at_us: [1, 2, 3, 4, 5], ..LatencySummary::default() };
        let mut live =
            LiveSnapshot { elapsed_us: 1_500_000, in_flight: 3, ..LiveSnapshot::default() };
        live.view.total = total;
        let summary = LiveSummary::from_snapshot("r1".into(), &live, None);
        assert_eq!((summary.successes, summary.errors, summary.elapsed_s), (20, 2, 1.5));
        assert_eq!((summary.p50_us, summary.p99_us), (Some(1), Some(4)));
        let text = fwit_plan::json::to_compact_string(&summary);
        assert!(text.contains(r#""phase":"Starting""#), "{text}");
        assert_eq!(fwit_plan::json::parse_json::<LiveSummary>(text.as_bytes()), Ok(summary));
        assert_eq!(
            LiveSummary::from_snapshot(String::new(), &LiveSnapshot::default(), None).p50_us,
            None
        );
    }
}
