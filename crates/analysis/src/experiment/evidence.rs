//! The estimator of an experiment: it tests the chosen metrics of two variants pair by pair.

use fwit_quantities::sample::Measure;
use fwit_quantities::sides::Sides;
use fwit_stats::error::StatsError;
use fwit_stats::metric_family::SIGNIFICANCE_LEVEL;

use super::format::{ExperimentFile, MetricMargins, PeriodRecord};
use super::judged::ReportedMetric;
use super::merge::merge_periods;
use super::metrics::{
    OperationGroup, PeriodMetrics, extract_period_metrics, id_of, period_metric, primary_metrics,
    unit_of,
};
use super::model::min_pairs_for_significance;
use super::paired::{PairTests, PairedValues, TestedMetric};
use crate::judgement::metric_choice::{for_operations_of_pairs, pooled_tail};
use crate::judgement::{
    Basis, Certainty, ChosenMetric, Estimate, Estimator, Judgement, Metric, Policy, Role,
    RunProfile, Samples, Statistic, ValueLimit, compare,
};

pub(super) struct PairEstimator<'a> {
    file: &'a ExperimentFile,
    variants: Sides<VariantPeriods<'a>>,
    measure: Measure,
    profiles: Sides<Vec<RunProfile>>,
}

/// The verdicts, and the tests that their estimates come from, in the same order.
pub(super) struct ComparedPairs {
    pub judgement: Judgement,
    pub tested: Vec<TestedMetric>,
}

impl Estimator for TestedMetric {
    fn estimate(&self, metric: &Metric) -> Option<Estimate> {
        self.estimate.estimate(metric)
    }
}

/// `None` if a period lacks the metric.
pub(super) fn paired_values(
    metric: &Metric,
    periods: Sides<&[&PeriodMetrics]>,
) -> Option<PairedValues> {
    let Sides { baseline: a, candidate: b } = periods.map(|periods| {
        periods.iter().map(|period| period.value_of(metric)).collect::<Option<Vec<f64>>>()
    });
    Some(PairedValues {
        id: id_of(metric),
        metric: metric.clone(),
        unit: unit_of(metric),
        values: Sides::new(a.filter(|values| !values.is_empty())?, b?),
    })
}

impl<'a> PairEstimator<'a> {
    pub(super) fn new(
        file: &'a ExperimentFile,
        variants: Sides<VariantPeriods<'a>>,
        measure: Measure,
    ) -> PairEstimator<'a> {
        let is_native = crate::environment::is_native(&file.environment);
        let profiles = variants.map(|variant| {
            let periods = variant.records.iter().zip(variant.metrics);
            periods
                .map(|(record, metrics)| {
                    RunProfile::from_period(&record.run, metrics.throughput, is_native)
                })
                .collect()
        });
        PairEstimator { file, variants, measure, profiles }
    }

    pub(super) fn samples(&self) -> Samples<'_> {
        Samples::new(&self.profiles.baseline, &self.profiles.candidate, self.measure)
    }

    fn periods(&self) -> Sides<&[&PeriodMetrics]> {
        self.variants.map(|variant| variant.metrics)
    }

    fn test_family(
        &self,
        tests: &PairTests,
        metrics: &[Metric],
    ) -> Result<Vec<TestedMetric>, StatsError> {
        let family = metrics.iter().filter_map(|metric| paired_values(metric, self.periods()));
        tests.test_family(family.collect())
    }

    /// Those that any period has requests for.
    fn primary_metrics(&self) -> Vec<Metric> {
        let periods = Vec::from_iter(self.periods().into_iter().flatten().copied());
        let applies =
            |metric: &Metric| periods.iter().any(|period| period.has_requests_for(metric));
        primary_metrics(&self.file.margins).into_iter().filter(applies).collect()
    }

    /// For an experiment in progress.
    pub(super) fn compare_primaries(&self, tests: &PairTests) -> Result<ComparedPairs, StatsError> {
        let metrics = self.primary_metrics();
        let tested = self.test_family(tests, &metrics)?;
        let chosen = Vec::from_iter(metrics.into_iter().map(ChosenMetric::from));
        Ok(compare_pairs(&self.samples(), &chosen, tested, Policy::Gate))
    }

    /// The primary metrics, each operation, and the tails that only all periods together support.
    pub(super) fn compare_all(
        &self,
        tests: &PairTests,
        policy: Policy,
    ) -> Result<ComparedPairs, StatsError> {
        let metrics = self.primary_metrics();
        let mut chosen = Vec::from_iter(metrics.iter().cloned().map(ChosenMetric::from));
        let primaries = self.test_family(tests, &metrics)?;

        let of_operations = self.choose_operations();
        let family = Vec::from_iter(of_operations.iter().map(|choice| choice.metric.clone()));
        let mut operations = self.test_family(tests, &family)?;
        for choice in of_operations {
            let count_before = operations.len();
            operations.retain(|tested| !is_redundant(&choice, &tested.estimate, &primaries));
            if operations.len() == count_before {
                chosen.push(choice);
            }
        }

        let groups = self.groups_with_untested_tail(&metrics, &primaries);
        let tails =
            test_pooled_tails(tests, &groups, self.variants, self.measure, &self.file.margins)?;
        for tail in &tails {
            let metric = tail.paired.metric.clone();
            chosen.retain(|choice| choice.metric != metric);
            chosen.push(ChosenMetric { metric, role: Role::Supplementary });
        }
        let tested = primaries.into_iter().chain(operations).chain(tails).collect();
        Ok(compare_pairs(&self.samples(), &chosen, tested, policy))
    }

    /// The groups of which some period has too few samples for a primary tail. Empty if there are
    /// too few pairs for any verdict.
    fn groups_with_untested_tail(
        &self,
        metrics: &[Metric],
        tested: &[TestedMetric],
    ) -> Vec<OperationGroup> {
        let min_pairs = min_pairs_for_significance(self.file.variants.len()) as usize;
        if self.variants.baseline.records.len() < min_pairs {
            return Vec::new();
        }
        let is_tested = |metric: &Metric| tested.iter().any(|it| it.paired.metric == *metric);
        let untested = metrics.iter().filter(|metric| metric.is_tail() && !is_tested(metric));
        untested.filter_map(|metric| OperationGroup::of_scope(&metric.scope)).collect()
    }

    /// With the experiment's names and margins.
    fn choose_operations(&self) -> Vec<ChosenMetric> {
        let periods = Vec::from_iter(self.periods().into_iter().flatten().copied());
        let names = periods.iter().flat_map(|period| period.by_op.keys()).map(String::as_str);
        let names = Vec::from_iter(std::collections::BTreeSet::from_iter(names));
        let of_experiment = |ChosenMetric { metric, role }| ChosenMetric {
            metric: period_metric(metric.statistic, metric.scope, &self.file.margins),
            role,
        };
        let chosen = for_operations_of_pairs(&names, self.samples().work().mix_differs);
        chosen.into_iter().map(of_experiment).collect()
    }

    /// For metrics that no gate rests on. Each is tested alone, without a correction.
    pub(super) fn report_each(
        &self,
        tests: &PairTests,
        metrics: &[Metric],
    ) -> Result<Vec<ReportedMetric>, StatsError> {
        let mut tested = Vec::new();
        for metric in metrics.chunks(1) {
            tested.extend(self.test_family(tests, metric)?);
        }
        Ok(report_without_gate(tests, &self.samples(), tested))
    }
}

/// The periods of a variant, in the order of their pairs.
#[derive(Clone, Copy)]
pub(super) struct VariantPeriods<'a> {
    pub records: &'a [&'a PeriodRecord],
    pub metrics: &'a [&'a PeriodMetrics],
}

/// Compares a tail of all periods together, if single periods have too few samples for it.
///
/// The test is of each period's share of requests above the percentile of both variants together.
/// That limit does not depend on which period belongs to which variant, so the randomization test
/// stays exact. One period with a stall can't pass it.
///
/// Leaves out the groups of operations that have too few samples even together.
fn test_pooled_tails(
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
        let quantile = pooled_tail(samples(&before).min(samples(&after)))?;
        let metric = period_metric(Statistic::Percentile(quantile), group.scope(), margins);
        let limit_us = both.value_of(&metric)?;
        let slow_share =
            |period: &&PeriodMetrics| period.group_latencies(*group).share_above(limit_us);
        let shares = PairedValues {
            id: id_of(&metric),
            metric: metric.clone(),
            unit: unit_of(&metric),
            values: variants.map(|variant| variant.metrics.iter().map(slow_share).collect()),
        };
        let values = Sides::new(before.value_of(&metric)?, after.value_of(&metric)?);
        let limits = Sides::new(&before, &after).map(|pooled| {
            if pooled.has_only_lower_bound(&metric) {
                ValueLimit::AtLeast
            } else {
                ValueLimit::Exact
            }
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
        tail.means = pooled.values;
        tail.estimate = Estimate { basis: Basis::PooledPairs { is_different }, ..pooled };
    }
    Ok(tested)
}

/// Each test gets its estimate with the objections.
pub(super) fn compare_pairs(
    samples: &Samples,
    chosen: &[ChosenMetric],
    mut tests: Vec<TestedMetric>,
    policy: Policy,
) -> ComparedPairs {
    let judgement = compare(samples, &tests, chosen, policy);
    let take_test = |estimate: &Estimate| {
        let index = tests.iter().position(|test| test.estimate.metric == estimate.metric)?;
        let mut test = tests.remove(index);
        test.estimate = estimate.clone();
        Some(test)
    };
    let tested = judgement.metrics.iter().map(|it| &it.estimate).filter_map(take_test).collect();
    ComparedPairs { judgement, tested }
}

pub(super) fn choose_all(tested: &[TestedMetric]) -> Vec<ChosenMetric> {
    tested.iter().map(|tested| tested.estimate.metric.clone().into()).collect()
}

pub(super) fn report_without_gate(
    tests: &PairTests,
    samples: &Samples,
    tested: Vec<TestedMetric>,
) -> Vec<ReportedMetric> {
    let ComparedPairs { judgement, tested } =
        compare_pairs(samples, &choose_all(&tested), tested, Policy::Report);
    tested
        .iter()
        .zip(judgement.metrics)
        .map(|(tested, judged)| tests.report(tested, judged.verdict))
        .collect()
}

/// The change of reads or writes stands for that of an operation that is less than this many times
/// as large.
const MAX_SIZE_FACTOR: f64 = 2.0;

/// Whether `estimate` is that of a supplementary `choice`, and adds nothing to the primary metrics.
fn is_redundant(choice: &ChosenMetric, estimate: &Estimate, primaries: &[TestedMetric]) -> bool {
    choice.role == Role::Supplementary
        && estimate.metric == choice.metric
        && primaries.iter().any(|primary| shows_the_same(&primary.estimate, estimate))
}

/// Whether the change of reads or writes already shows that of an operation.
fn shows_the_same(primary: &Estimate, operation: &Estimate) -> bool {
    let is_as_certain =
        [Certainty::BeyondNoise, operation.certainty()].contains(&primary.certainty());
    primary.metric.statistic == operation.metric.statistic
        && primary.looks_better() == operation.looks_better()
        && primary.size() > primary.metric.log_margin()
        && MAX_SIZE_FACTOR * primary.size() > operation.size()
        && is_as_certain
}
