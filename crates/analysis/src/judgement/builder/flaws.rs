//! Finds what is wrong with the two values of an estimate.

use fwit_quantities::sides::Sides;
use fwit_stats::repeats::geometric_mean;

use super::{EvidenceBuilder, Side};
use crate::judgement::evidence::{Estimate, Reason};
use crate::judgement::statistic::{Statistic, ValueLimit};
use crate::run::view::Percentile;

impl EvidenceBuilder<'_> {
    /// `estimate.is_lower_bound` must already be set.
    pub(super) fn find_flaw(&self, estimate: &Estimate) -> Option<Reason> {
        flaw_of_limits(estimate).or_else(|| self.flaw_of_runs(estimate))
    }

    fn flaw_of_runs(&self, estimate: &Estimate) -> Option<Reason> {
        let baseline = self.baseline.first()?;
        let candidate = self.candidate.first()?;
        if baseline.capacity_limit != candidate.capacity_limit {
            return Some(Reason::OtherLimit);
        }
        if !estimate.metric.is_latency() {
            return None;
        }
        if self.is_within_rounding(estimate.values) {
            return Some(Reason::Rounding);
        }
        self.is_beyond_each_operation(estimate).then_some(Reason::Mix)
    }

    fn is_within_rounding(&self, values_us: Sides<f64>) -> bool {
        let steps =
            self.baseline.iter().chain(&self.candidate).filter_map(|run| run.latency_step_us);
        let difference_us = (values_us.candidate - values_us.baseline).abs();
        steps
            .reduce(f64::max)
            .is_some_and(|step_us| difference_us > 0.0 && difference_us <= step_us)
    }

    /// Whether a latency of several operations together has changed by a ratio that no percentile of
    /// any operation comes near. A slight change of the mix does that, if it moves a percentile
    /// across the gap between a fast and a slow operation.
    fn is_beyond_each_operation(&self, estimate: &Estimate) -> bool {
        /// Ratios within this factor of each other count as near.
        const TOLERANCE: f64 = 1.25;
        /// An operation with fewer requests than this share of those above a percentile can't move it.
        const NEGLIGIBLE_SHARE: f64 = 0.1;
        let Some(first) = self.baseline.first().filter(|_| estimate.metric.operation().is_none())
        else {
            return false;
        };
        let quantile =
            if let Statistic::Percentile(p) = estimate.metric.statistic { p } else { 0.5 };
        let Some(compared) = Percentile::from_quantile(quantile) else { return false };
        let negligible = NEGLIGIBLE_SHARE * (1.0 - quantile) * first.responses.total.issued as f64;
        let mut ratios = Vec::new();
        let mut operations = 0;
        for (op, counts) in &first.responses.by_op {
            let ratio_at = |percentile| {
                Some(
                    typical_us(&self.candidate, op, percentile)?
                        / typical_us(&self.baseline, op, percentile)?,
                )
            };
            if ratio_at(compared).is_none() && counts.issued as f64 > negligible {
                // The change may be this operation's own.
                return false;
            }
            let known = Vec::from_iter(Percentile::ALL.into_iter().filter_map(ratio_at));
            operations += usize::from(!known.is_empty());
            ratios.extend(known);
        }
        operations > 1
            && (ratios.iter().all(|ratio| estimate.ratio > ratio * TOLERANCE)
                || ratios.iter().all(|ratio| estimate.ratio < ratio / TOLERANCE))
    }
}

/// A value that is only a limit proves a change if that is large, and the true value can only make
/// it larger.
fn flaw_of_limits(estimate: &Estimate) -> Option<Reason> {
    let Sides { baseline: before, candidate: after } = estimate.limits;
    let (smaller, larger) = if estimate.ratio > 1.0 { (before, after) } else { (after, before) };
    let may_be_no_change = smaller == ValueLimit::AtLeast || larger == ValueLimit::AtMost;
    let proves_change = !may_be_no_change && estimate.is_large_ratio(estimate.ratio);
    if !estimate.is_lower_bound || proves_change {
        None
    } else if estimate.limits.contains(&ValueLimit::AtLeast) {
        Some(Reason::LowerBound)
    } else {
        Some(Reason::Rounding)
    }
}

fn typical_us(side: &Side, op: &str, percentile: Percentile) -> Option<f64> {
    let values = side.iter().filter_map(|run| run.percentiles_by_op.get(op)?[percentile as usize]);
    geometric_mean(&Vec::from_iter(values.map(|us| us.max(1) as f64)))
}
