//! The evidence of runs: of their repeats, or else of the noise within single runs.

use std::cell::OnceCell;

use fwit_quantities::sides::Sides;
use fwit_stats::repeats::{PooledVariance, RatioTest, geometric_mean};

use super::{ComparisonCell, exact_values};
use crate::judgement::{Basis, Estimate, Estimator, Metric, Statistic, ValueLimit};
use crate::run::client_groups::{ClientGroup, Median};
use crate::run::intervals::ComparisonIntervals;
use crate::run::view::{Measure, RunView};

/// Estimates the ratio of two groups, with an interval from their repeats if possible.
pub(super) struct GroupEstimator<'a> {
    pub noise: &'a NoiseOfRuns<'a>,
    /// The indexes of each side's runs.
    pub groups: Sides<&'a [usize]>,
    pub cells: Sides<&'a ComparisonCell>,
    pub candidate_count: usize,
}

impl Estimator for GroupEstimator<'_> {
    fn estimate(&self, metric: &Metric) -> Option<Estimate> {
        self.noise.estimate(metric, self.groups, self.cells)
    }

    fn candidate_count(&self) -> usize {
        self.candidate_count
    }
}

/// What the comparisons of a table share: the noise between its repeats, and within its runs.
pub(super) struct NoiseOfRuns<'a> {
    runs: &'a [&'a RunView],
    metrics: &'a [Metric],
    /// One for each metric.
    variances: Vec<PooledVariance>,
    /// From the noise within runs, with the compared latency.
    intervals: Option<(&'a ComparisonIntervals, Measure)>,
    /// By metric and run. A ranking compares each run with many others.
    client_medians: Vec<Vec<OnceCell<Option<Median>>>>,
}

impl<'a> NoiseOfRuns<'a> {
    pub fn new(
        runs: &'a [&'a RunView],
        metrics: &'a [Metric],
        cells: &[Vec<ComparisonCell>],
    ) -> NoiseOfRuns<'a> {
        let variance = |metric| PooledVariance::of_typical_groups(&exact_values(cells, metric));
        NoiseOfRuns {
            runs,
            metrics,
            variances: (0..metrics.len()).map(variance).collect(),
            intervals: None,
            client_medians: vec![vec![OnceCell::new(); runs.len()]; metrics.len()],
        }
    }

    /// Each run must be compared with the first.
    pub fn with_intervals(
        self,
        intervals: Option<&'a ComparisonIntervals>,
        measure: Measure,
    ) -> Self {
        NoiseOfRuns { intervals: intervals.map(|intervals| (intervals, measure)), ..self }
    }

    fn estimate(
        &self,
        metric: &Metric,
        groups: Sides<&[usize]>,
        cells: Sides<&ComparisonCell>,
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
        let bounds = before.bounds.zip(after.bounds);
        let mut estimate = Estimate {
            are_bounds_apart: bounds.is_some_and(|(a, b)| a.is_apart_from(b, 1.0 + metric.margin)),
            are_rough: Sides::new(!before.has_enough_samples, !after.has_enough_samples),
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
        let has_enough_samples = match &metric.clients {
            Some(clients) if needs_samples && !metric.is_tail() => {
                self.are_medians_apart(clients, index, groups)
            }
            _ => before.has_enough_samples && after.has_enough_samples || estimate.are_bounds_apart,
        };
        if needs_samples && !has_enough_samples {
            estimate.basis = Basis::TooFewSamples;
        } else if let Some(test) = test {
            estimate.basis = Basis::Repeats { p: test.p };
            estimate.interval = Some(test.interval);
        } else if let Some((intervals, measure)) = self.intervals
            && estimate.limits.iter().all(|limit| *limit == ValueLimit::Exact)
        {
            estimate.interval = intervals.interval_of(&estimate, measure, groups.candidate[0]);
        }
        Some(estimate)
    }

    /// Slow clients send few requests. Those are enough if their scatter can't explain the change.
    fn are_medians_apart(
        &self,
        clients: &ClientGroup,
        metric_index: usize,
        groups: Sides<&[usize]>,
    ) -> bool {
        let requests = self.metrics[metric_index].scope.requests();
        let median_of = |run: &usize| {
            *self.client_medians[metric_index][*run].get_or_init(|| {
                self.runs[*run].client_groups.sample_of(clients, requests).median_among(2)
            })
        };
        let medians = groups.map(|runs| Vec::from_iter(runs.iter().filter_map(median_of)));
        let Sides { baseline, candidate } = &medians;
        !baseline.is_empty()
            && !candidate.is_empty()
            && baseline
                .iter()
                .all(|before| candidate.iter().all(|after| before.is_apart_from(after)))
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
