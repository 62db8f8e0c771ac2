//! The estimator of an experiment: it tests the chosen metrics of two variants pair by pair.

mod redundancy;

use fwit_quantities::sample::Measure;
use fwit_quantities::sides::Sides;
use fwit_stats::error::StatsError;

use self::redundancy::is_redundant;
use super::format::{ExperimentFile, MetricComparison};
use super::metrics::{OperationGroup, PeriodMetricSelector, PeriodMetrics, primary_metrics};
use super::model::min_pairs_for_significance;
use super::paired::{PairTests, PairedValues, TestedMetric};
use super::pooled_tails::{VariantPeriods, test_pooled_tails};
use super::tested_evidence::{build_evidence, report_without_gate};
use crate::judgement::metric_choice::for_operations_of_pairs;
use crate::judgement::{ChosenMetric, Evidence, EvidenceBuilder, Role, RunProfile, Statistic};

pub(super) struct PairEstimator<'a> {
    file: &'a ExperimentFile,
    variants: Sides<VariantPeriods<'a>>,
    measure: Measure,
    profiles: Sides<Vec<RunProfile>>,
}

/// The evidence, and the tests that its estimates come from, in the same order.
pub(super) struct TestedEvidence {
    pub evidence: Evidence,
    pub tested: Vec<TestedMetric>,
}

/// `None` if a period lacks the metric.
pub(super) fn paired_values(
    file: &ExperimentFile,
    selector: &PeriodMetricSelector,
    periods: Sides<&[&PeriodMetrics]>,
) -> Option<PairedValues> {
    let Sides { baseline: a, candidate: b } = periods.map(|periods| {
        periods.iter().map(|period| selector.value_in_period(period)).collect::<Option<Vec<f64>>>()
    });
    Some(PairedValues {
        id: selector.id(),
        metric: selector.to_metric(&file.margins),
        unit: selector.unit(),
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

    fn builder(&self) -> EvidenceBuilder<'_> {
        EvidenceBuilder::new(&self.profiles.baseline, &self.profiles.candidate, self.measure)
    }

    fn periods(&self) -> Sides<&[&PeriodMetrics]> {
        self.variants.map(|variant| variant.metrics)
    }

    fn test_family(
        &self,
        tests: &PairTests,
        selectors: &[PeriodMetricSelector],
    ) -> Result<Vec<TestedMetric>, StatsError> {
        let family = selectors
            .iter()
            .filter_map(|selector| paired_values(self.file, selector, self.periods()));
        tests.test_family(family.collect())
    }

    /// Those that any period has requests for.
    fn primary_selectors(&self) -> Vec<PeriodMetricSelector> {
        let periods = Vec::from_iter(self.periods().into_iter().flatten().copied());
        let applies = |selector: &PeriodMetricSelector| {
            periods.iter().any(|period| selector.applies_to(period))
        };
        primary_metrics().into_iter().filter(applies).collect()
    }

    fn choose(&self, selectors: &[PeriodMetricSelector]) -> Vec<ChosenMetric> {
        selectors.iter().map(|selector| selector.to_metric(&self.file.margins).into()).collect()
    }

    fn build(&self, chosen: &[ChosenMetric], mut tested: Vec<TestedMetric>) -> TestedEvidence {
        let evidence = build_evidence(&self.builder(), chosen, &mut tested);
        TestedEvidence { evidence, tested }
    }

    /// For an experiment in progress.
    pub(super) fn primary_evidence(&self, tests: &PairTests) -> Result<TestedEvidence, StatsError> {
        let selectors = self.primary_selectors();
        Ok(self.build(&self.choose(&selectors), self.test_family(tests, &selectors)?))
    }

    /// The primary metrics, each operation, and the tails that only all periods together support.
    pub(super) fn complete_evidence(
        &self,
        tests: &PairTests,
    ) -> Result<TestedEvidence, StatsError> {
        let selectors = self.primary_selectors();
        let mut chosen = self.choose(&selectors);
        let primaries = self.test_family(tests, &selectors)?;

        let (of_operations, operation_selectors) = self.choose_operations();
        let mut operations = self.test_family(tests, &operation_selectors)?;
        for choice in of_operations {
            let count_before = operations.len();
            operations.retain(|tested| !is_redundant(&choice, &tested.estimate, &primaries));
            if operations.len() == count_before {
                chosen.push(choice);
            }
        }

        let groups = self.groups_with_untested_tail(&selectors, &primaries);
        let tails =
            test_pooled_tails(tests, &groups, self.variants, self.measure, &self.file.margins)?;
        for tail in &tails {
            let metric = tail.paired.metric.clone();
            chosen.retain(|choice| choice.metric != metric);
            chosen.push(ChosenMetric { metric, role: Role::Supplementary });
        }
        Ok(self.build(&chosen, primaries.into_iter().chain(operations).chain(tails).collect()))
    }

    /// The groups of which some period has too few samples for a primary tail. Empty if there are
    /// too few pairs for any verdict.
    fn groups_with_untested_tail(
        &self,
        selectors: &[PeriodMetricSelector],
        tested: &[TestedMetric],
    ) -> Vec<OperationGroup> {
        let min_pairs = min_pairs_for_significance(self.file.variants.len()) as usize;
        if self.variants.baseline.records.len() < min_pairs {
            return Vec::new();
        }
        let mut groups = Vec::new();
        for selector in selectors {
            if let PeriodMetricSelector::Group(group, quantile) = selector
                && *quantile > 0.5
                && !tested.iter().any(|metric| metric.paired.id == selector.id())
            {
                groups.push(*group);
            }
        }
        groups
    }

    /// With the experiment's names and margins.
    fn choose_operations(&self) -> (Vec<ChosenMetric>, Vec<PeriodMetricSelector>) {
        let periods = Vec::from_iter(self.periods().into_iter().flatten().copied());
        let names = periods.iter().flat_map(|period| period.by_op.keys()).map(String::as_str);
        let names = Vec::from_iter(std::collections::BTreeSet::from_iter(names));
        let with_selector = |ChosenMetric { metric, role }| {
            let Statistic::Percentile(p) = metric.statistic else { return None };
            let selector = PeriodMetricSelector::Op(metric.operation()?.into(), p);
            Some((ChosenMetric { metric: selector.to_metric(&self.file.margins), role }, selector))
        };
        for_operations_of_pairs(&names, self.builder().work().mix_differs)
            .into_iter()
            .filter_map(with_selector)
            .unzip()
    }

    /// For metrics that no gate or headline rests on. Each is tested alone, without a correction.
    pub(super) fn report_each(
        &self,
        tests: &PairTests,
        selectors: &[PeriodMetricSelector],
    ) -> Result<Vec<MetricComparison>, StatsError> {
        let mut tested = Vec::new();
        for selector in selectors.chunks(1) {
            tested.extend(self.test_family(tests, selector)?);
        }
        Ok(report_without_gate(tests, &self.builder(), tested))
    }
}
