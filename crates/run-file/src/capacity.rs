//! The capacity of a cluster: the highest rate at which a limit is still met.

use fwit_plan::plan::threshold::{ComparisonOperator, Threshold, parse_threshold};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::statistic::Statistic;
use serde::{Deserialize, Serialize};

/// What a search has found so far.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CapacityResult {
    /// The limit, as a threshold.
    pub limit: String,
    /// The highest rate that could be tried.
    pub at_most_per_s: f64,
    /// Whether its rates are passes through flows, and not requests.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub counts_passes: bool,
    pub found: CapacityFinding,
    /// The estimate. For `at_least` and `missed`, the rate that was tried.
    pub per_s: f64,
    /// What [`CapacityResult::sustained_step`] delivered. Absent in older files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passed_per_s: Option<f64>,
    /// The 95 % confidence interval for `between`.
    pub interval_per_s: Option<[f64; 2]>,
    /// What was late or failed first at higher rates.
    #[serde(rename = "gave_way")]
    pub bottleneck: Option<Bottleneck>,
    pub steps: Vec<CapacityStep>,
    /// The names of the plan's checks that the search skips. Absent in older files.
    #[serde(default)]
    pub skipped_checks: Vec<String>,
}

/// What is known of the capacity.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CapacityFinding {
    /// Nothing yet.
    #[default]
    Nothing,
    /// The capacity is in the interval.
    Between,
    /// The limit was met at the highest rate, or up to what the load generator can send.
    AtLeast,
    /// The limit was missed even at the lowest rate.
    Missed,
}

/// What is late or fails first above the capacity.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Bottleneck {
    /// The load generator could not send that many requests.
    Client,
    /// Requests failed with this outcome.
    Errors(RequestOutcome),
    /// The requests to this node.
    Node { name: String, leads: bool },
    /// The requests of this operation.
    Operation(String),
    /// All requests alike.
    Cluster,
}

/// A rate that was tried.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CapacityStep {
    /// The first measured second since the start of the run, and the second after the last one.
    pub from_s: u32,
    pub to_s: u32,
    pub rate_per_s: f64,
    #[serde(rename = "answers_per_s")]
    pub successes_per_s: f64,
    /// Share of the requests that were late or failed, 0 to 1.
    pub late: f64,
    pub p50_us: u64,
    pub p99_us: u64,
}

impl CapacityResult {
    pub fn unit(&self) -> &'static str {
        if self.counts_passes { "passes/s" } else { "requests/s" }
    }

    /// Whether a step has met the limit.
    pub fn has_passed(&self, step: &CapacityStep) -> bool {
        self.parse_limit().is_some_and(|limit| match limit.statistic {
            Statistic::Percentile(p) => step.late <= 1.0 - p,
            _ if limit.operator == ComparisonOperator::Less => step.late < limit.limit,
            _ => step.late <= limit.limit,
        })
    }

    /// Files have the limit only as text. It may begin with an operation, which the parser has to
    /// be told, and this result has no list of operations.
    fn parse_limit(&self) -> Option<Threshold> {
        let op = self.limit.split('.').next().unwrap_or_default().trim();
        parse_threshold(&self.limit, &[]).or_else(|_| parse_threshold(&self.limit, &[op])).ok()
    }

    pub fn lowest_failed_per_s(&self) -> Option<f64> {
        let failed = self.steps.iter().filter(|step| !self.has_passed(step));
        failed.map(|step| step.rate_per_s).reduce(f64::min)
    }

    /// The step that delivered the most, among those below every rate that failed even once.
    pub fn sustained_step(&self) -> Option<&CapacityStep> {
        let lowest_failed = self.lowest_failed_per_s().unwrap_or(f64::INFINITY);
        let below = self.steps.iter().filter(|step| step.rate_per_s < lowest_failed);
        below.max_by(|a, b| a.delivered_per_s().total_cmp(&b.delivered_per_s()))
    }
}

impl CapacityStep {
    /// A backlog or random arrivals can make the responses of a step fewer or more than its rate.
    pub fn delivered_per_s(&self) -> f64 {
        self.successes_per_s.min(self.rate_per_s)
    }
}
