//! Judges a rule against a baseline, such as `p95 +5 %`.

use super::objections::what_could_hide_a_regression;
use super::{Certainty, Outcome, Verdict};
use crate::judgement::evidence::{Estimate, Reason};
use crate::judgement::statistic::ResponseClass;
use crate::judgement::work::WorkDifference;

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
