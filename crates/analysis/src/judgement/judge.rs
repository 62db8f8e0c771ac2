//! The policy that turns evidence into verdicts. docs/reference/statistics.md describes it for users.

use fwit_run_file::checks::CheckStatus;
use fwit_stats::metric_family::SIGNIFICANCE_LEVEL;

use super::browser_limit::BrowserLimit;
use super::evidence::{Basis, Estimate, Evidence, Reason};
use super::metric::{Metric, Scope, Statistic};
use super::work::{MIN_ERROR_RISE, OutcomeShift, ResponseClass, ShiftKind, WorkDifference};

/// Without an interval, a value must change by this share, and a tail by this factor.
const MIN_UNCONFIRMED_CHANGE: f64 = 0.2;
const MIN_UNCONFIRMED_TAIL_FACTOR: f64 = 2.0;
/// A smaller change is within the precision of the histograms.
const MIN_CHANGE: f64 = 0.01;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Policy {
    Report,
    /// Other work excuses no proven regression.
    Gate,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Better,
    Worse,
    /// Within the margin.
    Equivalent,
    Undecided,
    NotComparable(Reason),
}

/// How a change compares with the noise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Certainty {
    BeyondNoise,
    WithinNoise,
    /// There is no interval.
    Unconfirmed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Verdict {
    outcome: Outcome,
    certainty: Certainty,
    /// Whether B is proven not to be worse by more than the margin.
    excludes_regression: bool,
}

impl Verdict {
    pub fn outcome(self) -> Outcome {
        self.outcome
    }

    pub fn certainty(self) -> Certainty {
        self.certainty
    }

    pub fn is_comparable(self) -> bool {
        !matches!(self.outcome, Outcome::NotComparable(_))
    }

    /// The result of the check that B is not worse.
    pub fn check_status(self) -> CheckStatus {
        match (self.outcome, self.certainty) {
            (Outcome::Worse, Certainty::BeyondNoise) => CheckStatus::Failed,
            _ if self.excludes_regression => CheckStatus::Passed,
            _ => CheckStatus::Inconclusive,
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct JudgedMetric {
    pub estimate: Estimate,
    pub verdict: Verdict,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Judgement {
    pub work: WorkDifference,
    /// One for each estimate, in their order.
    pub metrics: Vec<JudgedMetric>,
    /// The shares of errors and other cheap responses that have changed. Rises come first.
    pub responses: Vec<JudgedMetric>,
}

impl Judgement {
    pub fn all(&self) -> impl Iterator<Item = &JudgedMetric> + Clone {
        self.responses.iter().chain(&self.metrics)
    }
}

pub fn judge(Evidence { work, estimates }: Evidence, policy: Policy) -> Judgement {
    let has_more_failures = estimates.iter().any(|estimate| {
        estimate.metric.statistic == Statistic::Failures
            && estimate.certainty() == Certainty::BeyondNoise
            && !estimate.looks_better()
    });
    let judge_one = |estimate: Estimate| {
        let mut verdict = judge_metric(&estimate, &work, policy);
        if has_more_failures && verdict.outcome == Outcome::Better {
            verdict.outcome = Outcome::NotComparable(Reason::Responses(ResponseClass::Errors));
            verdict.excludes_regression = false;
        }
        JudgedMetric { estimate, verdict }
    };
    Judgement {
        metrics: estimates.into_iter().map(judge_one).collect(),
        responses: work.all_shifts().map(judge_shift).collect(),
        work,
    }
}

pub fn judge_metric(estimate: &Estimate, work: &WorkDifference, policy: Policy) -> Verdict {
    if let Statistic::Share(class) = estimate.metric.statistic {
        return judge_share(class, estimate.metric.operation(), work);
    }
    let certainty = estimate.certainty();
    let measured = estimate.outcome_at_face_value();
    let hidden_by = estimate.flaw.or_else(|| what_could_hide_a_regression(&estimate.metric, work));
    let has_no_change = measured == Outcome::Equivalent && certainty == Certainty::WithinNoise;
    let browser = work.browser_limit.filter(|_| !has_no_change).map(Reason::Browser);
    let objection = match measured {
        Outcome::Equivalent => hidden_by.or(browser),
        Outcome::Worse if policy == Policy::Gate => estimate.flaw.or(browser),
        Outcome::Better => what_could_explain(estimate, work)
            .or_else(|| what_prevents_better(&estimate.metric, certainty, work)),
        _ => what_could_explain(estimate, work),
    };
    let is_not_worse = match measured {
        Outcome::Equivalent => true,
        Outcome::Better => certainty == Certainty::BeyondNoise,
        _ => estimate.has_bounded_regression(),
    };
    Verdict {
        outcome: objection.map_or(measured, Outcome::NotComparable),
        certainty,
        excludes_regression: is_not_worse && hidden_by.or(browser).is_none(),
    }
}

impl Estimate {
    pub fn certainty(&self) -> Certainty {
        let is_beyond_noise = match (self.basis, self.interval) {
            (Basis::Step, _) => true,
            (Basis::Pairs { .. }, _) if self.is_surely_large() => true,
            (Basis::Pairs { is_different: true, p_among_experiments, .. }, _) => {
                p_among_experiments <= SIGNIFICANCE_LEVEL
            }
            (Basis::TooFewSamples, _) | (_, None) => return Certainty::Unconfirmed,
            (Basis::Pairs { .. }, _) => false,
            (Basis::Repeats { p }, _) => p < SIGNIFICANCE_LEVEL && self.size() >= MIN_CHANGE,
            (Basis::SingleRuns, Some([low, high])) => low > 1.0 || high < 1.0,
        };
        if is_beyond_noise { Certainty::BeyondNoise } else { Certainty::WithinNoise }
    }

    /// Whether the change is worth stating even without an interval.
    pub fn is_large(&self) -> bool {
        self.basis != Basis::TooFewSamples && self.is_large_ratio(self.ratio)
    }

    /// Few pairs can't give the small p-value that many tests together need. That must not let
    /// such a change pass.
    fn is_surely_large(&self) -> bool {
        self.interval.is_some_and(|[low, high]| {
            (low > 1.0) == (high > 1.0) && self.is_large_ratio(low) && self.is_large_ratio(high)
        })
    }

    fn is_large_ratio(&self, ratio: f64) -> bool {
        if self.metric.is_tail() {
            return ratio.max(1.0 / ratio) >= MIN_UNCONFIRMED_TAIL_FACTOR;
        }
        (ratio - 1.0).abs() >= MIN_UNCONFIRMED_CHANGE - f64::EPSILON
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
            (Certainty::BeyondNoise, Basis::SingleRuns | Basis::Step) => {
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
    (work.latencies_include_failures && metric.is_latency()).then_some(Reason::FailuresInLatency)
}

fn what_could_explain(estimate: &Estimate, work: &WorkDifference) -> Option<Reason> {
    let Estimate { metric, flaw, .. } = estimate;
    let looks_better = estimate.looks_better();
    // Failed requests are in neither latency nor throughput, so fewer of them excuse nothing.
    let shift = work.shifts_of(judged_operation(metric)).find(|shift| {
        (shift.rise() > 0.0) == looks_better
            && (looks_better || shift.class != ResponseClass::Errors)
    });
    let has_less_load = metric.is_latency() && work.has_unsent_load[usize::from(looks_better)];
    (shift.map(|shift| Reason::Responses(shift.class)))
        .or(work.browser_limit.map(Reason::Browser))
        .or(what_distorts(metric, work))
        .or(has_less_load.then_some(Reason::UnsentLoad))
        .or(*flaw)
}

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
    let overload = work.browser_limit.filter(|limit| *limit == BrowserLimit::Overloaded);
    (rise.map(|shift| Reason::Responses(shift.class)))
        .or(overload.map(Reason::Browser))
        .or(what_distorts(metric, work))
        .or((metric.is_latency() && work.has_unsent_load[1]).then_some(Reason::UnsentLoad))
}

fn judge_share(class: ResponseClass, op: Option<&str>, work: &WorkDifference) -> Verdict {
    let shift = work.all_shifts().find(|shift| shift.class == class && shift.op.as_deref() == op);
    let unchanged = Verdict {
        outcome: Outcome::Undecided,
        certainty: Certainty::Unconfirmed,
        excludes_regression: false,
    };
    shift.map_or(unchanged, |shift| judge_shift(shift).verdict)
}

fn judge_shift(shift: &OutcomeShift) -> JudgedMetric {
    let has_risen = shift.rise() > 0.0;
    let outcome = match shift.kind {
        ShiftKind::Slight => Outcome::Equivalent,
        ShiftKind::Uneven => Outcome::Undecided,
        _ if shift.has_lost_most => Outcome::Worse,
        _ if shift.class != ResponseClass::Errors => {
            Outcome::NotComparable(Reason::Responses(shift.class))
        }
        _ if has_risen => Outcome::Worse,
        _ => Outcome::Better,
    };
    let certainty = match shift.kind {
        ShiftKind::Uneven => Certainty::WithinNoise,
        ShiftKind::Counted if !shift.has_lost_most => Certainty::Unconfirmed,
        _ => Certainty::BeyondNoise,
    };
    let excludes_regression = !has_risen || shift.kind == ShiftKind::Slight;
    let scope = Scope::of_operation(shift.op.as_deref());
    JudgedMetric {
        estimate: Estimate::new(Metric::new(Statistic::Share(shift.class), scope), shift.shares),
        verdict: Verdict { outcome, certainty, excludes_regression },
    }
}

/// What a rule against a baseline has measured besides its estimate.
#[derive(Clone, Copy, Debug)]
pub struct RuleEvidence {
    /// The largest allowed ratio, or the smallest if higher is better.
    pub limit: f64,
    /// The smallest and the largest ratio of a section of the run to one of the baseline.
    pub section_ratios: [f64; 2],
    /// The share of the run's latency that is additional delay in the load generator.
    pub delay_share: f64,
}

/// A rule has its own limit in place of a margin: “equivalent” is not worse than that.
///
/// A regression is proven by the interval, or if each section of the run is worse than each of the
/// baseline by more than the limit. In equal runs of a minute whose seconds have a correlation of
/// 0.95, that happens in 0.5 % of pairs with a limit of 10 %, and in 1.7 % with 5 %.
pub fn judge_rule(estimate: &Estimate, work: &WorkDifference, rule: RuleEvidence) -> Verdict {
    // From here on, a higher ratio is worse.
    let is_inverted = estimate.metric.is_higher_better();
    let orient = |[low, high]: [f64; 2]| {
        if is_inverted { [1.0 / high, 1.0 / low] } else { [low, high] }
    };
    let [limit, _] = orient([rule.limit; 2]);
    let interval = estimate.interval.map(orient);
    let mut bounds = interval.into_iter().chain([orient(rule.section_ratios)]);
    let proven = bounds.find(|[low, _]| *low > limit);
    let has_more_errors = estimate.metric.is_latency() && work.has_more_errors(&estimate.metric);
    let hidden_by = (has_more_errors.then_some(Reason::Responses(ResponseClass::Errors)))
        .or(what_could_hide_a_regression(&estimate.metric, work))
        .or(estimate.flaw);
    let outcome = match (proven, hidden_by) {
        (Some([low, _]), _) if low * (1.0 - rule.delay_share) > limit => Outcome::Worse,
        (Some(_), _) => Outcome::NotComparable(Reason::GeneratorDelay),
        (None, Some(reason)) => Outcome::NotComparable(reason),
        _ if interval.is_some_and(|[_, high]| high <= limit) => Outcome::Equivalent,
        _ => Outcome::Undecided,
    };
    Verdict {
        outcome,
        certainty: proven.map_or(estimate.certainty(), |_| Certainty::BeyondNoise),
        excludes_regression: outcome == Outcome::Equivalent,
    }
}

#[cfg(test)]
mod tests;
