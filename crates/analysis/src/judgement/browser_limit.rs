//! Decides whether a browser's own delay could explain the difference between runs with and without
//! redirects. It hides the network's times of a redirect, so a part of its delay counts only against
//! redirected requests.

use fwit_run_file::warning::WarningKind;
use fwit_stats::repeats::geometric_mean;
use serde::Serialize;

use crate::run::view::{LatencySummary, Percentile, RunView, StatsRow};

/// An operation is affected if its share of redirected requests differs by more than this.
const MIN_REDIRECT_SHARE_DIFFERENCE: f64 = 0.1;
/// Beyond these shares of the lower and the higher latency, the delay distorts their ratio.
const MAX_DELAY_SHARES: [f64; 2] = [0.5, 0.15];
/// A redirected request has two hops, each with that delay.
const HOPS: f64 = 2.0;
/// What an idle browser adds to a request, if it does not tell, µs.
const ASSUMED_DELAY_US: f64 = 2_000.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum BrowserLimit {
    /// It was busy, or had too few connections.
    Overloaded,
    TooSmall,
}

impl BrowserLimit {
    /// `None` if the browser can't explain the difference between these two groups of repeats.
    pub fn between(groups: [&[&RunView]; 2]) -> Option<BrowserLimit> {
        let runs = groups.concat();
        if !runs.iter().all(|run| run.is_browser_run() && run.file.source.is_none()) {
            return None;
        }
        let ops = runs.first()?.op_names();
        let is_affected = |op: &&str| {
            let [a, b] = groups.map(|runs| redirected_share(runs, op));
            (a - b).abs() > MIN_REDIRECT_SHARE_DIFFERENCE
        };
        let range = |op: &str, statistic: LatencyStatistic| {
            let [a, b] = groups.map(|runs| typical_latency_us(runs, op, statistic));
            Some([a?.min(b?), a?.max(b?)])
        };
        let affected = Vec::from_iter(
            ops.iter().copied().filter(is_affected).filter_map(|op| range(op, median_us)),
        );
        if affected.is_empty() {
            return None;
        }
        let delay = groups.map(mean_delay_us).into_iter().fold(0.0, f64::max);
        let is_distorted = affected
            .iter()
            .flat_map(|us| us.iter().zip(MAX_DELAY_SHARES))
            .any(|(us, share)| delay > share * us);
        // Fast clients send more requests, so a median may not show the slow ones.
        let ranges = ops.iter().flat_map(|op| [range(op, median_us), range(op, mean_us)]).flatten();
        let is_explained = ranges.into_iter().all(|[low, high]| high - low <= HOPS * delay);
        // Sticky clients have the connections of only one node, so their load is lighter.
        if runs.iter().any(|run| run.file.health.warning(WarningKind::ConnectionLimit).is_some()) {
            return Some(Self::Overloaded);
        }
        let was_busy = runs.iter().any(|run| run.file.health.was_busy());
        (is_distorted || is_explained).then_some(if was_busy {
            Self::Overloaded
        } else {
            Self::TooSmall
        })
    }
}

fn rows_of<'a>(runs: &'a [&RunView], op: &'a str) -> impl Iterator<Item = &'a StatsRow> {
    runs.iter().flat_map(|run| &run.by_op).filter(move |row| row.op.as_deref() == Some(op))
}

fn redirected_share(runs: &[&RunView], op: &str) -> f64 {
    let sum =
        |count: fn(&StatsRow) -> u64| rows_of(runs, op).map(|row| count(row) as f64).sum::<f64>();
    sum(|row| row.redirected) / sum(|row| row.issued).max(1.0)
}

type LatencyStatistic = fn(&LatencySummary) -> Option<f64>;

fn median_us(latency: &LatencySummary) -> Option<f64> {
    Some(latency.percentile_us_if_enough_samples(Percentile::P50)? as f64)
}

fn mean_us(latency: &LatencySummary) -> Option<f64> {
    median_us(latency).map(|_| latency.mean_us)
}

fn typical_latency_us(runs: &[&RunView], op: &str, statistic: LatencyStatistic) -> Option<f64> {
    let values = rows_of(runs, op).filter_map(|row| statistic(&row.cluster));
    geometric_mean(&Vec::from_iter(values.map(|us| us.max(1.0))))
}

/// The time that a request spends in the browser instead of on the network.
fn mean_delay_us(runs: &[&RunView]) -> f64 {
    let delay = |run: &&RunView| match run
        .total
        .parts
        .filter(|parts| 2 * parts.not_split < parts.successes)
    {
        Some(parts) => parts.browser_us + parts.page_us,
        // The page's clock includes at least the delay of its timers, on the way out and back.
        None => {
            ASSUMED_DELAY_US
                + run.file.health.own_delay_us.map_or(0.0, |[mean, _]| 2.0 * mean as f64)
        }
    };
    runs.iter().map(delay).sum::<f64>() / runs.len().max(1) as f64
}
