//! Estimates the ratio of two groups, with an interval from their repeats if possible.

use fwit_quantities::sides::Sides;
use fwit_stats::repeats::{PooledVariance, RatioTest, geometric_mean};

use super::cell::GroupCell;
use crate::judgement::evidence::{Basis, Estimate};
use crate::judgement::metric::Metric;
use crate::judgement::statistic::{Statistic, ValueLimit};
use crate::run::compare::RunComparison;
use crate::run::view::RunView;

pub(super) struct Estimator<'a> {
    pub runs: &'a [&'a RunView],
    pub metrics: &'a [Metric],
    /// One for each metric.
    pub variances: Vec<PooledVariance>,
    /// Has the intervals from the noise within runs, if each run is compared with the first.
    pub single_runs: Option<&'a RunComparison>,
}

impl Estimator<'_> {
    /// `groups` has the indexes of each side's runs.
    pub fn estimate(
        &self,
        metric: &Metric,
        groups: Sides<&[usize]>,
        cells: Sides<&GroupCell>,
    ) -> Option<Estimate> {
        let index = self.metrics.iter().position(|known| known == metric)?;
        let Sides { baseline: before, candidate: after } = cells.map(|cell| &cell.metrics[index]);
        if before.is_rounded_to_zero && after.is_rounded_to_zero {
            return None;
        }
        let values = Sides::new(
            geometric_mean(&before.positive_values)?,
            geometric_mean(&after.positive_values)?,
        );
        let mut estimate = Estimate {
            limits: Sides::new(before.limit(), after.limit()),
            is_approximate: before.is_approximate || after.is_approximate,
            ..Estimate::new(metric.clone(), values)
        };

        let mut test =
            self.variances[index].test_ratio(before.exact_values(), after.exact_values());
        if test.is_none() && metric.statistic == Statistic::Capacity {
            test = self.test_capacities(groups);
        }
        let needs_samples = metric.is_tail() || test.is_none();
        if needs_samples && !(before.has_enough_samples && after.has_enough_samples) {
            estimate.basis = Basis::TooFewSamples;
        } else if let Some(test) = test {
            estimate.basis = Basis::Repeats { p: test.p };
            estimate.interval = Some(test.interval);
        } else if let Some(single_runs) = self.single_runs
            && !estimate.limits.contains(&ValueLimit::AtMost)
        {
            estimate.interval = single_runs.interval_of(&estimate, groups.candidate[0]);
        }
        Some(estimate)
    }

    /// Without enough repeats, capacities differ if the confidence intervals of their searches are
    /// disjoint.
    fn test_capacities(&self, groups: Sides<&[usize]>) -> Option<RatioTest> {
        /// The most that two equally wide 95 % intervals are disjoint by chance.
        const P_IF_DISJOINT: f64 = 0.006;
        let [lowest_before, highest_before] = self.capacity_range(groups.baseline)?;
        let [lowest_after, highest_after] = self.capacity_range(groups.candidate)?;
        let low = lowest_after / highest_before;
        let high = highest_after / lowest_before;
        let are_disjoint = low > 1.0 || high < 1.0;
        Some(RatioTest { interval: [low, high], p: if are_disjoint { P_IF_DISJOINT } else { 1.0 } })
    }

    /// Encloses the intervals of a group's searches. `None` if a run has none.
    fn capacity_range(&self, group: &[usize]) -> Option<[f64; 2]> {
        let mut lowest = f64::MAX;
        let mut highest = 0.0_f64;
        for run in group {
            let [low, high] = self.runs[*run].file.capacity.as_ref()?.interval_per_s?;
            lowest = lowest.min(low);
            highest = highest.max(high);
        }
        Some([lowest, highest])
    }
}
