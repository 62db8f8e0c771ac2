//! The policy that turns evidence into verdicts. docs/reference/statistics.md describes it for users.

mod assessment;
mod noise;
mod objections;
mod rule;
mod shares;
mod worst_case;

use fwit_quantities::sides::Sides;
use fwit_run_file::checks::CheckStatus;

pub use self::assessment::ChangeAssessment;
use self::objections::{what_could_explain, what_could_hide_a_regression, what_prevents_better};
pub use self::rule::{RuleEvidence, judge_rule};
use self::shares::{judge_share, judge_shift};
use super::evidence::{Estimate, Evidence, Reason, Role};
use super::metric::Metric;
use super::statistic::{ResponseClass, Statistic};
use super::work::{MIN_ERROR_RISE, WorkDifference};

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

#[derive(Clone, Copy, Debug, PartialEq)]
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
    /// error is not negligible.
    pub fn bound(self) -> Option<f64> {
        self.bound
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
}

#[derive(Clone, Debug, Default, PartialEq)]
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
    let judge_one = |estimate: Estimate| {
        let mut verdict = judge_metric(&estimate, &work, policy);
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

pub fn judge_metric(estimate: &Estimate, work: &WorkDifference, policy: Policy) -> Verdict {
    if let Statistic::Share(class) = estimate.metric.statistic {
        return judge_share(class, estimate.metric.operation(), work);
    }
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
            .then(|| estimate.worst_case().ratio),
    }
}

#[cfg(test)]
mod tests;
