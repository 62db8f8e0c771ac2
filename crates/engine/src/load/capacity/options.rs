//! Prepares a search from the user's settings.

use std::cell::RefCell;

use fwit_plan::plan::chaos::ChaosAction;
use fwit_plan::plan::threshold::{self, ComparisonOperator, LatencyStatistic, ThresholdMetric};
use fwit_plan::plan::{ArrivalDistribution, LoadModel, Plan, Threshold};
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_run_file::capacity::CapacityResult;
use fwit_stats::capacity::CapacityEstimator;
use serde::{Deserialize, Serialize};

use super::{CapacitySearch, MAX_FAILURE_FRACTION, SearchState};

/// The default of the highest rate that is tried, as a multiple of the plan's rate.
const DEFAULT_MAX_RATE_FACTOR: f64 = 10.0;
/// The same default for closed loads, which have no rate, in requests per second.
const DEFAULT_CLOSED_MAX_RATE: f64 = 10_000.0;
/// The first rate is at least the highest one divided by this, to limit the number of coarse steps.
const MAX_RATE_SPAN: f64 = 1e4;
pub const DEFAULT_CAPACITY_LIMIT: &str = "cluster.p99 < 500ms";
pub const DEFAULT_SEARCH_DURATION: Micros = Micros(180_000_000);

/// The user's settings for a capacity search.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CapacityOptions {
    /// A threshold: `cluster.p99 < 200ms`.
    pub limit: String,
    /// The highest rate that may be sent, requests per second. The default is ten times the plan's.
    pub at_most: Option<f64>,
    /// Duration of the search.
    pub length: Micros,
}

impl CapacityOptions {
    /// The options that repeat the search of an earlier run with this plan.
    pub fn for_repeating_search(previous: &CapacityResult, plan: &Plan) -> CapacityOptions {
        let at_most = Some(previous.at_most_per_s);
        CapacityOptions { limit: previous.limit.clone(), at_most, length: plan.load.duration }
    }

    /// Returns the plan for the search, and the search itself. Thresholds, stages and faults are
    /// removed from the plan, because they were written for a different load.
    ///
    /// # Errors
    /// If the limit or the rate is invalid. The message says what to write instead.
    pub fn prepare_search(&self, mut plan: Plan) -> Result<(Plan, CapacitySearch), String> {
        if let Some((_, flow)) = plan.flows_in_mix().next() {
            return Err(format!(
                "A capacity search counts requests, but “{}” is a flow. Compare several rates instead: --vary rate=10,20,40.",
                flow.name
            ));
        }
        let ops: Vec<&str> = plan.mix.iter().map(|(op, _)| op.as_str()).collect();
        let limit =
            threshold::parse_threshold(&self.limit, &ops).map_err(|error| error.to_string())?;
        let (measure, allowed_fraction) = measure_and_allowed_fraction(&limit)?;
        let (rate, arrivals, at_most) = match plan.load.model {
            LoadModel::Open { rate_per_s, arrivals } => {
                (rate_per_s, arrivals, DEFAULT_MAX_RATE_FACTOR * rate_per_s)
            }
            LoadModel::Closed { .. } => (
                f64::from(plan.load.clients),
                ArrivalDistribution::Poisson,
                DEFAULT_CLOSED_MAX_RATE,
            ),
        };
        let at_most = self.at_most.unwrap_or(at_most);
        if !(at_most.is_finite() && (0.1..=1e6).contains(&at_most)) {
            return Err(
                "The highest rate must be between 0.1 and 1,000,000 requests per second.".into()
            );
        }

        let initial_rate = rate.clamp(at_most / MAX_RATE_SPAN, at_most);
        plan.load.model = LoadModel::Open { rate_per_s: initial_rate, arrivals };
        plan.load.duration = self.length;
        plan.load.stages.clear();
        plan.load.requests = None;
        let faults = plan.chaos.drain(..).filter(|c| matches!(c.action, ChaosAction::Fault { .. }));
        let thresholds = plan.thresholds.drain(..).filter(|t| t.text != limit.text);
        let skipped_checks = thresholds.map(|t| t.text).chain(faults.map(|c| c.text)).collect();
        plan.name = format!("Capacity with {}", limit.text);

        let rate_bounds = [initial_rate / DEFAULT_MAX_RATE_FACTOR, at_most];
        let estimator = CapacityEstimator::new(initial_rate, rate_bounds, allowed_fraction);
        let state = RefCell::new(SearchState { estimator, steps: Vec::new() });
        let search = CapacitySearch {
            limit,
            measure,
            max_rate: at_most,
            skipped_checks,
            state,
            result: RefCell::default(),
        };
        let empty_result = search.estimate_capacity(|_| Default::default(), &[]);
        search.result.replace(empty_result);
        Ok((plan, search))
    }
}

/// The latency that a limit applies to, and the fraction of requests that may be late or fail.
fn measure_and_allowed_fraction(limit: &Threshold) -> Result<(Measure, f64), String> {
    let help = "Write a percentile of the cluster's or the response time, or the share of errors: \
                cluster.p99 < 200ms, set.response.p95 < 1s, errors < 1%.";
    if !matches!(limit.operator, ComparisonOperator::Less | ComparisonOperator::AtMost) {
        return Err(format!("“{}” is not an upper limit. {help}", limit.text));
    }
    let (measure, share) = match limit.metric {
        ThresholdMetric::Latency(
            measure @ (Measure::Cluster | Measure::Response),
            LatencyStatistic::Percentile(p),
        ) => (measure, 1.0 - p),
        ThresholdMetric::Errors => (Measure::Cluster, limit.limit),
        _ => return Err(format!("“{}” can't limit a capacity. {help}", limit.text)),
    };
    if !(share > 0.0 && share <= MAX_FAILURE_FRACTION) {
        return Err(format!("“{}” allows none, or more than half. {help}", limit.text));
    }
    Ok((measure, share))
}
