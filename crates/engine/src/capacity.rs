//! The highest rate at which a limit holds: the question, the search and its result.

mod gave_way;
mod steps;

use std::cell::RefCell;

use fwit_model::plan::chaos::Action;
use fwit_model::plan::threshold::{self, Metric, Sign, Stat};
use fwit_model::plan::{Arrivals, Model, Plan, Threshold};
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_run::capacity::{Capacity, CapacityStep, Found, GaveWay};
use fwit_stats::capacity::{Estimate, Search, Step};
use serde::{Deserialize, Serialize};

use gave_way::{Judged, gave_way};

/// The default of the highest rate that is tried, as a multiple of the plan's rate.
const TIMES: f64 = 10.0;
/// The same default for closed loads, which have no rate, in requests per second.
const AT_MOST: f64 = 10_000.0;
/// The default limit.
pub const LIMIT: &str = "cluster.p99 < 500ms";
/// The default length of a search.
pub const LENGTH: Micros = Micros(180_000_000);
/// Length of the measured part of a rough step, and the bounds for other steps, s.
const ROUGH_S: f64 = 3.0;
const STEP_S: [f64; 2] = [5.0, 20.0];
/// Length of a step as a multiple of the latency limit. An overload of 4 % then exceeds the limit
/// before the step ends.
const LIMITS: f64 = 25.0;
/// Fewest requests in a step, unless that would take too long.
const REQUESTS: f64 = 300.0;
/// The search ends when at least this share of the requests fails.
const FAILING: f64 = 0.5;

/// What the user wants to know.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Question {
    /// A threshold: `cluster.p99 < 200ms`.
    pub limit: String,
    /// The highest rate that may be sent, requests per second. The default is ten times the plan's.
    pub at_most: Option<f64>,
    /// Length of the search.
    pub length: Micros,
}

/// A search in progress. Set it as [`LiveRun::capacity`] before the run starts.
#[derive(Debug)]
pub struct CapacitySearch {
    limit: Threshold,
    measure: Measure,
    at_most: f64,
    /// The plan's thresholds and faults.
    skipped_checks: Vec<String>,
    state: RefCell<(Search, Vec<Judged>)>,
    /// Updated after each step. The fit takes milliseconds, which is too long for a snapshot.
    found: RefCell<Capacity>,
}

impl Question {
    /// The question that a run with this plan has answered.
    pub fn again(found: &Capacity, plan: &Plan) -> Question {
        let at_most = Some(found.at_most_per_s);
        Question { limit: found.limit.clone(), at_most, length: plan.load.duration }
    }

    /// The plan for the search, and the search. The plan has no thresholds, stages or faults,
    /// because they are for another load.
    ///
    /// # Errors
    /// When the limit or the rate is wrong. The text says what to write instead.
    pub fn set_up(&self, mut plan: Plan) -> Result<(Plan, CapacitySearch), String> {
        let ops: Vec<&str> = plan.mix.iter().map(|(op, _)| op.as_str()).collect();
        let limit = threshold::parse(&self.limit, &ops).map_err(|error| error.to_string())?;
        let (measure, allowed) = allowed(&limit)?;
        let (rate, arrivals, at_most) = match plan.load.model {
            Model::Open { rate_per_s, arrivals } => (rate_per_s, arrivals, TIMES * rate_per_s),
            Model::Closed { .. } => (f64::from(plan.load.clients), Arrivals::Poisson, AT_MOST),
        };
        let at_most = self.at_most.unwrap_or(at_most);
        if !(at_most.is_finite() && (0.1..=1e6).contains(&at_most)) {
            return Err("The highest rate must be between 0.1 and 1,000,000 a second.".into());
        }
        let first = rate.clamp(at_most / 1e4, at_most);
        plan.load.model = Model::Open { rate_per_s: first, arrivals };
        plan.load.duration = self.length;
        plan.load.stages.clear();
        let faults = plan.chaos.drain(..).filter(|c| matches!(c.action, Action::Fault { .. }));
        let thresholds = plan.thresholds.drain(..).filter(|t| t.text != limit.text);
        let skipped_checks = thresholds.map(|t| t.text).chain(faults.map(|c| c.text)).collect();
        plan.name = format!("Capacity with {}", limit.text);
        let state = RefCell::new((Search::new(first, [first / TIMES, at_most], allowed), vec![]));
        let found = RefCell::default();
        let search = CapacitySearch { limit, measure, at_most, skipped_checks, state, found };
        let nothing = search.capacity(|_| Default::default(), &[]);
        search.found.replace(nothing);
        Ok((plan, search))
    }
}

/// The latency that a limit is about, and the share of requests that may be late or fail.
fn allowed(limit: &Threshold) -> Result<(Measure, f64), String> {
    let help = "Write a percentile of the cluster's or the response time, or the share of errors: \
                cluster.p99 < 200ms, set.response.p95 < 1s, errors < 1%.";
    if !matches!(limit.sign, Sign::Less | Sign::AtMost) {
        return Err(format!("“{}” is no upper limit. {help}", limit.text));
    }
    let (measure, share) = match limit.metric {
        Metric::Latency(measure @ (Measure::Cluster | Measure::Response), Stat::Percentile(p)) => {
            (measure, 1.0 - p)
        }
        Metric::Errors => (Measure::Cluster, limit.limit),
        _ => return Err(format!("“{}” can't limit a capacity. {help}", limit.text)),
    };
    if !(share > 0.0 && share <= FAILING) {
        return Err(format!("“{}” allows none, or more than half. {help}", limit.text));
    }
    Ok((measure, share))
}

impl CapacitySearch {
    /// The highest rate that may be sent, requests per second.
    pub fn at_most(&self) -> f64 {
        self.at_most
    }

    /// Length of the measured part of a step at this rate, s.
    fn length_s(&self, rate: f64) -> u64 {
        let wanted = match self.limit.metric {
            _ if self.state.borrow().0.is_rough() => ROUGH_S,
            Metric::Latency(..) => (LIMITS * self.limit.limit / 1e6).clamp(STEP_S[0], STEP_S[1]),
            _ => STEP_S[0],
        };
        wanted.max(REQUESTS / rate).min(STEP_S[1]).ceil() as u64
    }

    /// The result so far.
    fn capacity(&self, name: impl Fn(usize) -> (String, bool), ops: &[String]) -> Capacity {
        let state = self.state.borrow();
        let (search, judged) = &*state;
        let mut capacity = Capacity {
            limit: self.limit.text.clone(),
            at_most_per_s: self.at_most,
            skipped_checks: self.skipped_checks.clone(),
            steps: judged.iter().map(|j| j.step).collect(),
            ..Capacity::default()
        };
        let held = |j: &&Judged| search.held(&step(j));
        let most = judged.iter().filter(held).map(|j| j.step.rate_per_s).reduce(f64::max);
        let step_s = self.length_s(most.unwrap_or(self.at_most)) as f64;
        let unseen = match self.limit.metric {
            Metric::Latency(..) => self.limit.limit / 1e6 / step_s,
            _ => 0.0,
        };
        let Some(estimate) = search.estimate(unseen) else {
            let least = judged.iter().map(|j| j.step.rate_per_s).reduce(f64::min);
            (capacity.found, capacity.per_s) = match (most, least) {
                (Some(most), _) => (Found::AtLeast, most),
                (None, Some(least)) => (Found::Missed, least),
                _ => return capacity,
            };
            if capacity.found == Found::Missed {
                capacity.gave_way = gave_way(&[], &judged.iter().collect::<Vec<_>>(), &name, ops);
            }
            return capacity;
        };
        let Estimate { mut low, mut best, high } = estimate;
        // After a few steps, the fitted curve can be above the highest measured rate of responses.
        if let Some(answered) = judged.iter().map(|j| j.step.answers_per_s).reduce(f64::max) {
            (low, best) = (low.min(answered), best.min(answered));
        }
        let (below, above): (Vec<_>, Vec<_>) = judged.iter().partition(held);
        capacity.gave_way = gave_way(&below, &above, &name, ops);
        if capacity.gave_way == Some(GaveWay::Client) || low >= self.at_most {
            let most = most.unwrap_or(low).min(best).min(self.at_most);
            (capacity.found, capacity.per_s) = (Found::AtLeast, most);
        } else {
            (capacity.found, capacity.per_s) = (Found::Between, best);
            capacity.interval_per_s = Some([low, high]);
        }
        capacity
    }
}

fn step(judged: &Judged) -> Step {
    let CapacityStep { from_s, to_s, rate_per_s, late, .. } = judged.step;
    Step { rate: rate_per_s, requests: rate_per_s * f64::from(to_s - from_s), late }
}
