//! Compares a tail of all periods together, if single periods have too few samples for it.
//!
//! The test is of each period's share of requests above the percentile of both variants together.
//! That limit does not depend on which period belongs to which variant, so the randomization test
//! stays exact. One period with a stall can't pass it.

use fwit_quantities::sample::Measure;
use fwit_quantities::sides::Sides;
use fwit_stats::error::StatsError;
use fwit_stats::metric_family::SIGNIFICANCE_LEVEL;

use super::format::{MetricMargins, PeriodRecord};
use super::merge::merge_periods;
use super::metrics::{OperationGroup, PeriodMetricSelector, PeriodMetrics, extract_period_metrics};
use super::paired::{PairTests, PairedValues, TestedMetric};
use crate::judgement::metric_choice::pooled_tail;
use crate::judgement::{Basis, Estimate, ValueLimit};

/// The periods of a variant, in the order of their pairs.
#[derive(Clone, Copy)]
pub(super) struct VariantPeriods<'a> {
    pub records: &'a [&'a PeriodRecord],
    pub metrics: &'a [&'a PeriodMetrics],
}

/// Leaves out the groups of operations that have too few samples even together.
pub(super) fn test_pooled_tails(
    tests: &PairTests,
    groups: &[OperationGroup],
    variants: Sides<VariantPeriods>,
    measure: Measure,
    margins: &MetricMargins,
) -> Result<Vec<TestedMetric>, StatsError> {
    if groups.is_empty() {
        return Ok(Vec::new());
    }
    let pool = |records: &[&PeriodRecord]| {
        Some(extract_period_metrics(&merge_periods(records, "")?, measure))
    };
    let Sides { baseline: a, candidate: b } = variants.map(|variant| variant.records);
    let (Some(before), Some(after), Some(both)) = (pool(a), pool(b), pool(&[a, b].concat())) else {
        return Ok(Vec::new());
    };
    let prepare = |group: &OperationGroup| {
        let samples = |pooled: &PeriodMetrics| pooled.group_latencies(*group).sample_count();
        let selector = PeriodMetricSelector::Group(
            *group,
            pooled_tail(samples(&before).min(samples(&after)))?,
        );
        let limit_us = selector.value_in_period(&both)?;
        let slow_share =
            |period: &&PeriodMetrics| period.group_latencies(*group).share_above(limit_us);
        let shares = PairedValues {
            id: selector.id(),
            metric: selector.to_metric(margins),
            unit: selector.unit(),
            values: variants.map(|variant| variant.metrics.iter().map(slow_share).collect()),
        };
        let values =
            Sides::new(selector.value_in_period(&before)?, selector.value_in_period(&after)?);
        let limits = Sides::new(&before, &after).map(|pooled| {
            if selector.is_lower_bound(pooled) { ValueLimit::AtLeast } else { ValueLimit::Exact }
        });
        let pooled = Estimate { limits, ..Estimate::new(shares.metric.clone(), values) };
        Some((shares, pooled))
    };
    let (family, percentiles): (Vec<_>, Vec<_>) = groups.iter().filter_map(prepare).unzip();
    let mut tested = tests.test_family(family)?;
    for (tail, pooled) in tested.iter_mut().zip(percentiles) {
        let is_different = matches!(tail.estimate.basis, Basis::Pairs { is_different: true, .. })
            && tests.p_among_experiments <= SIGNIFICANCE_LEVEL
            && tail.estimate.looks_better() == pooled.looks_better();
        tail.estimate = Estimate { basis: Basis::PooledPairs { is_different }, ..pooled };
    }
    Ok(tested)
}
