//! The policy that turns evidence into verdicts. docs/reference/statistics.md describes it for users.

use fwit_quantities::sides::Sides;
use fwit_quantities::statistic::BetterDirection;
use fwit_run_file::checks::CheckStatus;
use fwit_stats::metric_family::SIGNIFICANCE_LEVEL;
use serde::{Deserialize, Serialize};

use super::evidence::{Basis, Estimate, Evidence, Reason, Role};
use super::generator_error::LoadGenerator;
use super::metric::Metric;
use super::statistic::{LARGE_FACTOR, ResponseClass, Scope, Statistic};
use super::work::{MIN_ERROR_RISE, OutcomeShift, ShiftKind, WorkDifference};

/// In JSON's `tendency`, values that differ by less are the same.
const MIN_TENDENCY: f64 = 0.005;

/// A smaller change is within the precision of the histograms.
const MIN_CHANGE: f64 = 0.01;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Policy {
    Report,
    /// Other work excuses no proven regression.
    Gate,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    Better,
    Worse,
    /// Within the margin.
    Equivalent,
    Undecided,
    NotComparable(Reason),
}

/// How a change compares with the noise.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Certainty {
    BeyondNoise,
    WithinNoise,
    /// There is no interval.
    Unconfirmed,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Verdict {
    outcome: Outcome,
    certainty: Certainty,
    /// Whether B is proven not to be worse by more than the margin.
    excludes_regression: bool,
    bound: Option<f64>,
}

impl Verdict {
    pub fn outcome(self) -> Outcome {
        self.outcome
    }

    pub fn certainty(self) -> Certainty {
        self.certainty
    }

    /// Whether B is better or worse.
    pub fn is_change(self) -> bool {
        matches!(self.outcome, Outcome::Better | Outcome::Worse)
    }

    pub fn is_comparable(self) -> bool {
        !matches!(self.outcome, Outcome::NotComparable(_))
    }

    /// Why the load generator's own error leaves the figure undecided, if it does.
    pub fn masked_by(self) -> Option<Reason> {
        match self.outcome {
            Outcome::NotComparable(reason) if reason.is_generator_error() => Some(reason),
            _ => None,
        }
    }

    /// The ratio in the worst case of the load generator's error, if B is better or worse and that
    /// error is not negligible. It never claims more than the confidence interval does.
    pub fn bound(self) -> Option<f64> {
        self.bound
    }

    /// The result of the check that B is not worse.
    pub(crate) fn check_status(self) -> CheckStatus {
        match (self.outcome, self.certainty) {
            (Outcome::Worse, Certainty::BeyondNoise) => CheckStatus::Failed,
            _ if self.excludes_regression => CheckStatus::Passed,
            _ => CheckStatus::Inconclusive,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct JudgedMetric {
    pub estimate: Estimate,
    pub verdict: Verdict,
}

impl JudgedMetric {
    /// Whether it is a main figure of all operations, reads or writes.
    pub fn is_broad(&self) -> bool {
        self.estimate.role == Role::Main && self.estimate.metric.operation().is_none()
    }

    /// Whether B measured worse by more than the margin, proven or not.
    pub fn looks_like_regression(&self) -> bool {
        let Estimate {
            metric, ratio, values: Sides { baseline: before, candidate: after }, ..
        } = &self.estimate;
        match metric.statistic {
            _ if self.verdict.excludes_regression => false,
            Statistic::Share(_) => after - before > MIN_ERROR_RISE,
            _ => self.estimate.orient(*ratio) > 1.0 + metric.margin,
        }
    }

    pub(crate) fn assess(&self, work: &WorkDifference) -> ChangeAssessment {
        let JudgedMetric { estimate, verdict } = self;
        let metric = &estimate.metric;
        if (estimate.ratio - 1.0).abs() < MIN_TENDENCY {
            return ChangeAssessment::Same;
        }
        let has_direction = metric.statistic.better_direction() != BetterDirection::Neither
            && estimate.basis != Basis::TooFewSamples
            && verdict.is_comparable()
            && verdict.certainty != Certainty::WithinNoise;
        let may_be_due_to_errors =
            !metric.counts_failures() && (work.has_rise() || work.has_more_errors(metric));
        match estimate.looks_better() {
            _ if !has_direction => ChangeAssessment::Neutral,
            true if may_be_due_to_errors && verdict.outcome != Outcome::Better => {
                ChangeAssessment::Neutral
            }
            true => ChangeAssessment::Better,
            false => ChangeAssessment::Worse,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Judgement {
    pub work: WorkDifference,
    /// One for each estimate, in their order.
    pub metrics: Vec<JudgedMetric>,
    /// The shares of errors and other cheap responses that have changed. Rises come first.
    pub responses: Vec<JudgedMetric>,
    /// See [`Evidence::unmeasured`].
    pub unmeasured: Vec<Metric>,
}

impl Judgement {
    pub fn all(&self) -> impl Iterator<Item = &JudgedMetric> + Clone {
        self.responses.iter().chain(&self.metrics)
    }

    /// The figures of all operations, reads or writes that the load generator's error leaves
    /// undecided.
    pub fn masked(&self) -> impl Iterator<Item = &JudgedMetric> {
        self.metrics
            .iter()
            .filter(|judged| judged.is_broad() && judged.verdict.masked_by().is_some())
    }
}

pub fn judge(Evidence { work, estimates, unmeasured }: Evidence, policy: Policy) -> Judgement {
    let has_more_failures = estimates.iter().any(|estimate| {
        estimate.metric.statistic == Statistic::Failures
            && estimate.certainty() == Certainty::BeyondNoise
            && !estimate.looks_better()
    });
    let objection_to_spread = find_objection_to_spread(&estimates, &work);
    let judge_one = |estimate: Estimate| {
        let mut verdict = judge_metric(&estimate, &work, policy);
        if let Some(reason) =
            objection_to_spread.filter(|_| estimate.metric.statistic == Statistic::Spread)
        {
            verdict.outcome = Outcome::NotComparable(reason);
            verdict.excludes_regression = false;
        }
        if has_more_failures && verdict.outcome == Outcome::Better {
            verdict.outcome = Outcome::NotComparable(Reason::Responses(ResponseClass::Errors));
            verdict.excludes_regression = false;
            verdict.bound = None;
        }
        JudgedMetric { estimate, verdict }
    };
    let mut judgement = Judgement {
        metrics: estimates.into_iter().map(judge_one).collect(),
        responses: work.all_shifts().map(judge_shift).collect(),
        unmeasured,
        work,
    };
    let browser_limit = judgement.masked().find_map(|judged| judged.estimate.error.browser);
    judgement.work.browser_limit = browser_limit;
    judgement
}

/// The spread is made of the groups' reads, so it is comparable only if some of those are.
fn find_objection_to_spread(estimates: &[Estimate], work: &WorkDifference) -> Option<Reason> {
    let mut objection = None;
    for estimate in estimates.iter().filter(|estimate| estimate.metric.is_of_spread()) {
        let Outcome::NotComparable(reason) = judge_metric(estimate, work, Policy::Report).outcome
        else {
            return None;
        };
        objection = Some(reason);
    }
    objection
}

pub fn judge_metric(estimate: &Estimate, work: &WorkDifference, policy: Policy) -> Verdict {
    if let Statistic::Share(class) = estimate.metric.statistic {
        return judge_share(class, estimate.metric.operation(), work);
    }
    // Failed requests are what a fault causes, so they explain none of its figures.
    let no_difference = WorkDifference::default();
    let is_of_fault = matches!(estimate.metric.statistic, Statistic::Fault(_));
    let work = if is_of_fault { &no_difference } else { work };

    let certainty = estimate.certainty();
    let measured = estimate.outcome_at_face_value();
    let hidden_by = estimate.flaw.or_else(|| what_could_hide_a_regression(&estimate.metric, work));
    let objection = match measured {
        Outcome::Equivalent => hidden_by,
        Outcome::Worse if policy == Policy::Gate => estimate.flaw,
        Outcome::Better => what_could_explain(estimate, work)
            .or_else(|| what_prevents_better(&estimate.metric, certainty, work)),
        _ => what_could_explain(estimate, work),
    };
    let objection = objection.or_else(|| estimate.masked_by(measured));
    let is_not_worse = match measured {
        Outcome::Equivalent => true,
        Outcome::Better => certainty == Certainty::BeyondNoise,
        _ => estimate.has_bounded_regression(),
    };
    let has_direction = objection.is_none() && matches!(measured, Outcome::Better | Outcome::Worse);
    Verdict {
        outcome: objection.map_or(measured, Outcome::NotComparable),
        certainty,
        excludes_regression: is_not_worse
            && hidden_by.is_none()
            && !estimate.could_error_hide_regression(),
        bound: (has_direction && !estimate.is_error_negligible_at(estimate.cost()))
            .then(|| estimate.least_ratio()),
    }
}

fn judge_share(class: ResponseClass, op: Option<&str>, work: &WorkDifference) -> Verdict {
    let mut proven = work.all_shifts().filter(|shift| shift.kind != ShiftKind::Unproven);
    let shift = proven.find(|shift| shift.class == class && shift.op.as_deref() == op);
    let unchanged = Verdict {
        outcome: Outcome::Undecided,
        certainty: Certainty::Unconfirmed,
        excludes_regression: false,
        bound: None,
    };
    shift.map_or(unchanged, |shift| judge_shift(shift).verdict)
}

fn judge_shift(shift: &OutcomeShift) -> JudgedMetric {
    let has_risen = shift.rise() > 0.0;
    let outcome = match shift.kind {
        ShiftKind::Slight => Outcome::Equivalent,
        ShiftKind::Uneven | ShiftKind::Unproven => Outcome::Undecided,
        _ if shift.has_lost_most => Outcome::Worse,
        _ if shift.class != ResponseClass::Errors => {
            Outcome::NotComparable(Reason::Responses(shift.class))
        }
        _ if has_risen => Outcome::Worse,
        _ => Outcome::Better,
    };
    let certainty = match shift.kind {
        ShiftKind::Uneven | ShiftKind::Unproven => Certainty::WithinNoise,
        ShiftKind::Counted if !shift.has_lost_most => Certainty::Unconfirmed,
        _ => Certainty::BeyondNoise,
    };
    let excludes_regression = !has_risen || shift.kind == ShiftKind::Slight;
    let scope = Scope::of_operation(shift.op.as_deref());
    JudgedMetric {
        estimate: Estimate::new(Metric::new(Statistic::Share(shift.class), scope), shift.shares),
        verdict: Verdict { outcome, certainty, excludes_regression, bound: None },
    }
}

/// What a rule against a baseline has measured besides its estimate.
#[derive(Clone, Copy, Debug)]
pub struct RuleEvidence {
    /// The largest allowed ratio, or the smallest if higher is better.
    pub limit: f64,
    /// The smallest and the largest ratio of a section of the run to one of the baseline.
    pub section_ratios: [f64; 2],
}

/// A rule has its own limit in place of a margin: “equivalent” is not worse than that.
///
/// A regression is proven by the interval, or if each section of the run is worse than each of the
/// baseline by more than the limit. In equal runs of a minute whose seconds have a correlation of
/// 0.95, that happens in 0.5 % of pairs with a limit of 10 %, and in 1.7 % with 5 %.
pub fn judge_rule(estimate: &Estimate, work: &WorkDifference, rule: RuleEvidence) -> Verdict {
    // From here on, a higher ratio is worse.
    let limit = estimate.orient(rule.limit);
    let interval = estimate.interval.map(|ends| estimate.orient_interval(ends));
    let mut bounds = interval.into_iter().chain([estimate.orient_interval(rule.section_ratios)]);
    let proven = bounds.find(|[low, _]| *low > limit);
    let masked = |measured| Outcome::NotComparable(estimate.generator_reason(measured));
    let outcome = if let Some([low, _]) = proven {
        let [lowest_true_cost, _] = estimate.true_costs(low);
        if lowest_true_cost > limit { Outcome::Worse } else { masked(Outcome::Worse) }
    } else if let Some(reason) = what_prevents_a_pass(estimate, work) {
        Outcome::NotComparable(reason)
    } else if let Some([_, high]) = interval {
        let [_, highest_true_cost] = estimate.true_costs(high);
        if highest_true_cost <= limit {
            Outcome::Equivalent
        } else if high <= limit {
            masked(Outcome::Equivalent)
        } else {
            Outcome::Undecided
        }
    } else {
        Outcome::Undecided
    };
    Verdict {
        outcome,
        certainty: proven.map_or(estimate.certainty(), |_| Certainty::BeyondNoise),
        excludes_regression: outcome == Outcome::Equivalent,
        bound: None,
    }
}

fn what_prevents_a_pass(estimate: &Estimate, work: &WorkDifference) -> Option<Reason> {
    if estimate.metric.is_latency() && work.has_more_errors(&estimate.metric) {
        return Some(Reason::Responses(ResponseClass::Errors));
    }
    what_could_hide_a_regression(&estimate.metric, work)
        .or(estimate.flaw.filter(|flaw| *flaw == Reason::Mix && estimate.looks_better()))
}

/// The load generator's error is ignored if it moves a ratio by less than this share of the margin,
/// or of the change.
const NEGLIGIBLE_SHARE_OF_MARGIN: f64 = 0.5;
const NEGLIGIBLE_SHARE_OF_CHANGE: f64 = 0.1;

impl Estimate {
    /// The ratio of the costs, of which less is better.
    fn cost(&self) -> f64 {
        self.orient(self.ratio)
    }

    fn is_error_negligible_at(&self, cost: f64) -> bool {
        let change = 1.0 - cost.min(1.0 / cost);
        let tolerance = f64::max(
            NEGLIGIBLE_SHARE_OF_MARGIN * self.metric.margin,
            NEGLIGIBLE_SHARE_OF_CHANGE * change,
        );
        self.error
            .cost_range(cost)
            .iter()
            .all(|end| *end == cost || (end / cost - 1.0).abs() <= tolerance)
    }

    /// The range of the true costs. A negligible error is left out.
    fn true_costs(&self, cost: f64) -> [f64; 2] {
        if self.is_error_negligible_at(cost) { [cost; 2] } else { self.error.cost_range(cost) }
    }

    /// The estimate if the error explains as much of the change as it can.
    fn worst_case(&self) -> Estimate {
        let moved = |ratio: f64| {
            let [lowest, highest] = self.error.cost_range(self.orient(ratio));
            self.orient(if self.looks_better() { highest } else { lowest })
        };
        Estimate {
            ratio: moved(self.ratio),
            interval: self.interval.map(|ends| ends.map(moved)),
            ..self.clone()
        }
    }

    /// The smallest change that the load generator's error and the confidence interval each allow.
    fn least_ratio(&self) -> f64 {
        let worst = self.worst_case().ratio;
        match self.interval {
            Some([low, _]) if low > 1.0 => worst.min(low),
            Some([_, high]) if high < 1.0 => worst.max(high),
            _ => worst,
        }
    }

    /// The costs at the ends of the interval that a test of equivalence rests on.
    fn tested_costs(&self) -> [f64; 2] {
        let ci90 = if let Basis::Pairs { ci90, .. } = self.basis { ci90 } else { None };
        self.orient_interval(ci90.or(self.interval).unwrap_or([self.ratio; 2]))
    }

    fn could_error_hide_regression(&self) -> bool {
        let [_, highest] = self.tested_costs();
        let [_, worst] = self.true_costs(highest);
        worst > highest.max(1.0 + self.metric.margin)
    }

    /// `Some` if the `measured` outcome does not survive the worst case.
    fn masked_by(&self, measured: Outcome) -> Option<Reason> {
        let cost = self.cost();
        let is_masked = match measured {
            Outcome::Equivalent => {
                let [lowest, _] = self.tested_costs();
                let [best, _] = self.true_costs(lowest);
                best < lowest.min(1.0 / (1.0 + self.metric.margin))
                    || self.could_error_hide_regression()
            }
            _ if self.basis == Basis::TooFewSamples || self.is_error_negligible_at(cost) => false,
            Outcome::Better | Outcome::Worse => {
                let worst_case = self.worst_case();
                let excludes_one = |estimate: &Estimate| {
                    estimate.interval.is_some_and(|[low, high]| low > 1.0 || high < 1.0)
                };
                let loses_proof = excludes_one(self) && !excludes_one(&worst_case);
                worst_case.outcome_at_face_value() != measured || loses_proof
            }
            _ => {
                let [low, high] = self.error.cost_range(cost);
                (low..=high).contains(&1.0)
            }
        };
        is_masked.then(|| self.generator_reason(measured))
    }

    fn generator_reason(&self, measured: Outcome) -> Reason {
        let is_due_to_wait = match measured {
            Outcome::Equivalent => self.error.has_wait(),
            _ => self.error.is_explained_by_wait(self.cost()),
        };
        match self.error.browser {
            _ if is_due_to_wait => Reason::ConnectionWait,
            Some(_) => Reason::GeneratorDelay(LoadGenerator::Browser),
            None => Reason::GeneratorDelay(LoadGenerator::Native),
        }
    }

    pub fn certainty(&self) -> Certainty {
        let is_beyond_noise = match (self.basis, self.interval) {
            (Basis::Step, _) => true,
            (Basis::Phases { are_apart }, _) => are_apart,
            (Basis::PooledPairs { is_different }, _) => is_different,
            (Basis::Pairs { .. }, _) if self.is_surely_large() => true,
            (Basis::Pairs { is_different: true, p_among_experiments, .. }, _) => {
                p_among_experiments <= SIGNIFICANCE_LEVEL
            }
            (Basis::TooFewSamples, _) | (_, None) => return Certainty::Unconfirmed,
            (Basis::Pairs { .. }, _) => false,
            (Basis::Repeats { p }, _) => p < SIGNIFICANCE_LEVEL && self.size() >= MIN_CHANGE,
            (Basis::SingleRuns, Some([low, high])) => low > 1.0 || high < 1.0,
        };
        let is_provable = self.role != Role::Supplementary || self.is_large();
        if is_beyond_noise && is_provable { Certainty::BeyondNoise } else { Certainty::WithinNoise }
    }

    /// Whether the change is worth stating even without an interval.
    pub(super) fn is_large(&self) -> bool {
        self.basis != Basis::TooFewSamples && self.is_large_ratio(self.ratio)
    }

    /// Few pairs can't give the small p-value that many tests together need. That must not let
    /// such a change pass.
    fn is_surely_large(&self) -> bool {
        self.interval.is_some_and(|[low, high]| {
            (low > 1.0) == (high > 1.0) && self.is_large_ratio(low) && self.is_large_ratio(high)
        })
    }

    pub(super) fn is_large_ratio(&self, ratio: f64) -> bool {
        ratio.max(1.0 / ratio) >= self.metric.statistic.large_factor() - f64::EPSILON
    }

    /// The outcome if both sides have done the same work.
    fn outcome_at_face_value(&self) -> Outcome {
        let limit = 1.0 + self.metric.margin;
        let is_equivalent = match self.basis {
            Basis::Pairs { is_equivalent, .. } => is_equivalent,
            Basis::TooFewSamples => false,
            _ => self.interval.is_some_and(|[low, high]| low >= 1.0 / limit && high <= limit),
        };
        let has_changed = match (self.certainty(), self.basis) {
            // The noise within runs does not cover drift between them, and a series is searched
            // for steps in many metrics.
            (Certainty::BeyondNoise, Basis::SingleRuns | Basis::Step | Basis::Phases { .. }) => {
                self.size() >= libm::log(limit)
            }
            (Certainty::BeyondNoise, _) => true,
            (Certainty::WithinNoise, _) => false,
            (Certainty::Unconfirmed, _) => self.is_large(),
        };
        match has_changed {
            _ if is_equivalent => Outcome::Equivalent,
            true if self.looks_better() => Outcome::Better,
            true => Outcome::Worse,
            false => Outcome::Undecided,
        }
    }

    /// Whether a one-sided test shows that B is not worse by more than the margin.
    fn has_bounded_regression(&self) -> bool {
        let Basis::Pairs { ci90: Some([low, high]), .. } = self.basis else { return false };
        let limit = 1.0 + self.metric.margin;
        if self.metric.is_higher_better() { low >= 1.0 / limit } else { high <= limit }
    }
}

/// In a closed load, the rate of one operation depends on all others.
fn judged_operation(metric: &Metric) -> Option<&str> {
    metric.operation().filter(|_| metric.is_latency())
}

/// What distorts a metric in both directions.
fn what_distorts(metric: &Metric, work: &WorkDifference) -> Option<Reason> {
    if work.mix_differs && judged_operation(metric).is_none() {
        return Some(Reason::Mix);
    }
    if work.rate_differs && metric.statistic == Statistic::Throughput {
        return Some(Reason::OtherRate);
    }
    if work.has_incomplete_parts && metric.statistic == Statistic::Throughput {
        return Some(Reason::UnsentLoad);
    }
    (work.latencies_include_failures && metric.is_latency()).then_some(Reason::FailuresInLatency)
}

/// What else than the system could have caused the measured change.
fn what_could_explain(estimate: &Estimate, work: &WorkDifference) -> Option<Reason> {
    let Estimate { metric, flaw, .. } = estimate;
    let looks_better = estimate.looks_better();
    // Failed requests are in neither latency nor throughput, so fewer of them excuse nothing.
    let shift = work.shifts_of(judged_operation(metric)).find(|shift| {
        (shift.rise() > 0.0) == looks_better
            && (looks_better || shift.class != ResponseClass::Errors)
    });
    let unsent = work.has_unsent_load;
    let better_side_sent_less = if looks_better { unsent.candidate } else { unsent.baseline };
    let has_less_load = metric.is_latency() && better_side_sent_less;
    (shift.map(|shift| Reason::Responses(shift.class)))
        .or(what_distorts(metric, work))
        .or(has_less_load.then_some(Reason::UnsentLoad))
        .or(*flaw)
}

/// A rise of cheap responses that is too small to explain a gain, but forbids calling it one.
fn what_prevents_better(
    metric: &Metric,
    certainty: Certainty,
    work: &WorkDifference,
) -> Option<Reason> {
    // Few requests prove neither the gain nor the errors.
    let is_doubtful =
        certainty == Certainty::Unconfirmed && work.error_rise(metric) > MIN_ERROR_RISE;
    let class = work.lesser_rise(judged_operation(metric)).map(|rise| rise.class);
    class.or(is_doubtful.then_some(ResponseClass::Errors)).map(Reason::Responses)
}

fn what_could_hide_a_regression(metric: &Metric, work: &WorkDifference) -> Option<Reason> {
    // Errors lower the throughput, and so hide nothing there.
    let rise = work.shifts_of(judged_operation(metric)).find(|shift| {
        shift.rise() > 0.0
            && (metric.is_latency() || shift.class != ResponseClass::Errors || shift.has_lost_most)
    });
    (rise.map(|shift| Reason::Responses(shift.class)))
        .or(what_distorts(metric, work))
        .or((metric.is_latency() && work.has_unsent_load.candidate).then_some(Reason::UnsentLoad))
}

/// The direction of a change of any size, unless its verdict speaks against it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeAssessment {
    Better,
    Worse,
    /// The values differ by less than `MIN_TENDENCY`.
    Same,
    /// The values differ, but neither direction is better, or there are too few samples to tell.
    Neutral,
}

/// Whether a change is worth naming although it is not confirmed.
pub(super) fn is_large_change(ratio: f64) -> bool {
    ratio.max(1.0 / ratio) >= LARGE_FACTOR - f64::EPSILON
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sides::Sides;

    use super::Certainty::{BeyondNoise, Unconfirmed, WithinNoise};
    use super::Outcome::{Better, Equivalent, NotComparable, Undecided, Worse};
    use super::*;
    use crate::judgement::work::{ResponseCounts, RunResponses};
    use crate::judgement::{Basis, Scope};

    const MORE_ERRORS: Outcome = NotComparable(Reason::Responses(ResponseClass::Errors));

    fn latency(p: f64, ratio: f64, interval: Option<[f64; 2]>) -> Estimate {
        let metric = Metric::new(Statistic::Percentile(p), Scope::All);
        Estimate { interval, ..Estimate::new(metric, Sides::new(1_000.0, 1_000.0 * ratio)) }
    }

    /// Healthy runs against runs with these errors, of 10,000 requests each.
    fn work_with_errors(errors: &[u64]) -> WorkDifference {
        let run = |errors: u64| {
            let total = ResponseCounts {
                issued: 10_000,
                ok: 10_000 - errors,
                errors,
                ..Default::default()
            };
            RunResponses { total, ..Default::default() }
        };
        let other = Vec::from_iter(errors.iter().copied().map(run));
        WorkDifference::between_responses(Sides::new(&vec![run(0); errors.len()], &other))
    }

    #[test]
    fn a_change_needs_an_interval_or_a_large_size() {
        for (p, ratio, interval, outcome, certainty) in [
            (0.5, 1.19, None, Undecided, Unconfirmed),
            (0.5, 1.2, None, Worse, Unconfirmed),
            (0.5, 0.8, None, Better, Unconfirmed),
            (0.99, 1.9, None, Undecided, Unconfirmed),
            (0.99, 2.0, None, Worse, Unconfirmed),
            (0.99, 1.4, Some([1.3, 1.5]), Worse, BeyondNoise),
            (0.5, 1.0, Some([0.97, 1.03]), Equivalent, WithinNoise),
            (0.5, 1.0, Some([0.9, 1.1]), Undecided, WithinNoise),
            (0.5, 2.5, Some([0.9, 4.0]), Undecided, WithinNoise),
        ] {
            let verdict =
                judge_metric(&latency(p, ratio, interval), &Default::default(), Policy::Gate);
            assert_eq!((verdict.outcome, verdict.certainty), (outcome, certainty), "p{p} {ratio}");
            let stops_gate = verdict.check_status() == CheckStatus::Failed;
            assert_eq!(stops_gate, outcome == Worse && interval.is_some());
        }
        let few = Estimate { basis: Basis::TooFewSamples, ..latency(0.99, 9.0, None) };
        assert_eq!(judge_metric(&few, &Default::default(), Policy::Report).outcome, Undecided);
    }

    #[test]
    fn errors_are_worse_only_beyond_a_point_and_the_noise_between_runs() {
        use CheckStatus::{Failed, Inconclusive, Passed};
        for (errors, outcome, status) in [
            (&[290, 310, 300, 330], Worse, Failed),
            (&[0, 3_000, 0, 0], Undecided, Inconclusive),
            (&[70, 60, 75, 72], Equivalent, Passed),
        ] {
            let faster = latency(0.5, 0.7, Some([0.68, 0.72]));
            let evidence = Evidence {
                work: work_with_errors(errors),
                estimates: vec![faster],
                ..Evidence::default()
            };
            let judgement = judge(evidence, Policy::Gate);
            let verdict = judgement.responses[0].verdict;
            assert_eq!((verdict.outcome, verdict.check_status()), (outcome, status), "{errors:?}");
            assert_eq!(judgement.metrics[0].verdict.outcome, MORE_ERRORS);
        }
        assert!(!work_with_errors(&[1, 0, 2, 0]).has_rise());
    }

    #[test]
    fn a_rule_fails_beyond_its_limit_and_passes_only_within_it() {
        let rate = |interval| Estimate {
            interval,
            ..Estimate::new(Metric::new(Statistic::Throughput, Scope::All), Sides::new(1.0, 1.0))
        };
        let outcome = |estimate: Estimate, limit, errors| {
            let rule = RuleEvidence { limit, section_ratios: [0.1, 10.0] };
            judge_rule(&estimate, &work_with_errors(&[errors]), rule).outcome
        };
        let p50 = |interval| latency(0.5, 1.1, Some(interval));
        assert_eq!(outcome(p50([1.051, 1.2]), 1.05, 5_000), Worse);
        assert_eq!(outcome(p50([1.04, 1.2]), 1.05, 0), Undecided);
        assert_eq!(outcome(p50([0.9, 1.05]), 1.05, 0), Equivalent);
        assert_eq!(outcome(p50([0.9, 1.05]), 1.05, 20), MORE_ERRORS);
        assert_eq!(outcome(rate(Some([0.8, 0.89])), 0.9, 0), Worse);
        assert_eq!(outcome(rate(Some([0.85, 0.95])), 0.9, 0), Undecided);
        assert_eq!(outcome(rate(Some([0.9, 1.1])), 0.9, 20), Equivalent);
    }

    #[test]
    fn only_a_surely_large_change_needs_no_correction_among_experiments() {
        let basis = Basis::Pairs {
            is_different: true,
            is_equivalent: false,
            ci90: None,
            p_among_experiments: 0.06,
        };
        for (interval, outcome) in [([1.1, 1.5], Undecided), ([1.25, 1.35], Worse)] {
            let estimate = Estimate { basis, ..latency(0.5, 1.3, Some(interval)) };
            assert_eq!(judge_metric(&estimate, &Default::default(), Policy::Gate).outcome, outcome);
        }
    }
}
