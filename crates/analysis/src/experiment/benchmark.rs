//! Experiments whose load comes from the user's own command (`fwit ab --load`). Each period has a
//! few metrics instead of a run. They are evaluated with the same statistical tests.

use fwit_quantities::sides::Sides;
use fwit_quantities::statistic::{BetterDirection, ValueUnit};
use fwit_run_file::RunFileError;
use fwit_stats::design::PairOrder;
use fwit_stats::error::StatsError;
use fwit_stats::randomization::RandomizationTest;

use super::caveat::ExperimentCaveat;
use super::compare::{inference_design_for, stats_error_to_file_error};
use super::comparisons_json::{ComparisonsJson, JsonExtras};
use super::evidence::{ComparedPairs, choose_all, compare_pairs};
use super::format::{
    BenchmarkMetric, BenchmarkMetricKind, BenchmarkPeriod, BenchmarkResults, ExperimentFile,
    PeriodCounts,
};
use super::judged::JudgedVariant;
use super::metrics::VariantNames;
use super::outlier_detection::OutlierLimit;
use super::paired::{PairTests, PairedValues};
use super::view::{ExperimentView, MetricUnit, PeriodView};
use crate::checks::CheckStatus::{Failed, NotChecked, Passed};
use crate::checks::{Check, CheckKind, check_with_default_name};
use crate::judgement::failures::judge_failed_periods;
use crate::judgement::{DisplayUnit, Metric, Policy, Samples, Scope, Statistic};
use crate::run::view::Measure;

/// Fills in the view of an experiment that has no runs. Returns the checks of its periods and
/// metrics.
pub(super) fn fill_benchmark_view(
    file: &ExperimentFile,
    benchmark: &BenchmarkResults,
    p_among_experiments: f64,
    view: &mut ExperimentView,
) -> Result<Vec<Check>, RunFileError> {
    let variants = validate_benchmark(file, benchmark).map_err(|message| {
        RunFileError::Corrupt { location: "benchmark".into(), message: message.into() }
    })?;
    let pairs = benchmark.complete_pairs(file.design.pairs);
    let order = |pair: &Sides<&BenchmarkPeriod>| {
        if pair.baseline.started_s < pair.candidate.started_s {
            PairOrder::Ab
        } else {
            PairOrder::Ba
        }
    };
    let tests = PairTests {
        permutations: RandomizationTest::new(&Vec::from_iter(pairs.iter().map(order)), file.seed),
        design: inference_design_for(file),
        variants,
        p_among_experiments,
    };
    let checks = compare_benchmark_variants(file, benchmark, &tests, view)
        .map_err(|error| stats_error_to_file_error(&error))?;
    view.pairs_used = pairs.len() as u32;
    view.metrics = benchmark.metrics.iter().map(|n| (n.name.clone(), n.unit)).collect();
    view.judged.period_metrics = benchmark.metrics.iter().map(BenchmarkMetric::to_metric).collect();
    view.periods =
        benchmark.periods.iter().map(|period| build_period_view(period, &pairs)).collect();
    Ok(checks)
}

fn build_period_view(period: &BenchmarkPeriod, pairs: &[Sides<&BenchmarkPeriod>]) -> PeriodView {
    let is_paired = pairs.iter().any(|pair| pair.baseline.pair == period.pair);
    let excluded = match &period.failure {
        Some(failure) => Some(failure.clone()),
        None if is_paired => None,
        None => Some("its pair is incomplete".into()),
    };
    PeriodView {
        pair: period.pair,
        attempt: 1,
        variant: period.variant,
        started_s: period.started_s,
        values: period.values.clone(),
        excluded,
        ..PeriodView::default()
    }
}

/// Sets the view's comparison and caveats, and returns the checks.
fn compare_benchmark_variants(
    file: &ExperimentFile,
    benchmark: &BenchmarkResults,
    tests: &PairTests,
    view: &mut ExperimentView,
) -> Result<Vec<Check>, StatsError> {
    let pairs = benchmark.complete_pairs(file.design.pairs);
    let names = Sides::new(tests.variants.a, tests.variants.b);
    let excluded = Sides::new(0, 1).map(|variant| benchmark.count_periods(variant));
    let failed_periods = only_b_fails_check(tests, excluded);
    let collected = collect_metrics(&benchmark.metrics, &pairs, tests);
    let mut caveats = list_metric_caveats(&benchmark.metrics, &collected);
    if excluded.iter().any(|periods| periods.excluded > 0) {
        caveats.push(ExperimentCaveat::FailedPeriods(excluded));
    }

    let mut checks = vec![failed_periods];
    checks.extend(collected.checks);
    let failure = checks.iter().find(|check| check.status == Failed).map(|c| c.detail.clone());
    let mut is_useless = false;
    if !pairs.is_empty() && failure.is_none() {
        let variation = metrics_vary_check(&collected.family);
        is_useless = variation.is_failed_or_unchecked();
        checks.push(variation);
    }

    let tested = tests.test_family(collected.family)?;
    let samples = Samples::new([], [], Measure::Cluster);
    let ComparedPairs { judgement, tested } =
        compare_pairs(&samples, &choose_all(&tested), tested, Policy::Gate);
    let mut primaries = Vec::new();
    for (metric, judged) in tested.iter().zip(&judgement.metrics) {
        let reported = tests.report(metric, judged.verdict);
        let check = tests.check(&reported, view.min_pairs);
        checks.push(if is_useless {
            check.with_result(NotChecked, "the numbers can't show a difference")
        } else {
            check
        });
        primaries.push(reported);
    }
    view.judged.benchmark_failure = failure;
    let orders = tests.permutations.order_counts();
    let judged = JudgedVariant {
        primaries,
        shown: judgement,
        orders,
        excluded,
        caveats,
        ..JudgedVariant::default()
    };
    view.comparisons = ComparisonsJson::default();
    view.comparisons.push(names, &judged, JsonExtras::default());
    view.judged.variants = vec![judged];
    Ok(checks)
}

/// Maximum number of metrics per period. Each additional one makes a difference harder to prove.
pub const MAX_BENCHMARK_METRICS: usize = 256;
/// Sums and squares of smaller values stay finite.
const MAX_VALUE: f64 = 1e100;

/// Returns the names of the two variants, or what is wrong with the file.
fn validate_benchmark<'a>(
    file: &'a ExperimentFile,
    benchmark: &BenchmarkResults,
) -> Result<VariantNames<'a>, &'static str> {
    let [a, b] = file.variants.as_slice() else { return Err("it needs two variants") };
    if benchmark.metrics.len() > MAX_BENCHMARK_METRICS
        || benchmark.periods.len() > 2 * file.design.pairs as usize
    {
        return Err("it has too many numbers or periods");
    }
    if benchmark.periods.iter().any(|p| p.pair >= file.design.pairs || p.variant > 1) {
        return Err("a period is of an unknown pair or variant");
    }
    let mut values = benchmark.periods.iter().flat_map(|p| p.values.iter().flatten());
    if values.any(|value| !(0.0..MAX_VALUE).contains(value)) {
        return Err("a value is negative or too large");
    }
    Ok(VariantNames { a: &a.name, b: &b.name })
}

/// The check that the command does not fail with B alone.
fn only_b_fails_check(tests: &PairTests, periods: Sides<PeriodCounts>) -> Check {
    let detail = describe_failed_periods(periods, Sides::new(tests.variants.a, tests.variants.b));
    let status = judge_failed_periods(periods.baseline.excluded, periods.candidate.excluded);
    tests.new_check("failed periods").with_result(status, detail)
}

/// `3 of 10 periods of B failed, and 0 of A`.
pub fn describe_failed_periods(periods: Sides<PeriodCounts>, names: Sides<&str>) -> String {
    let PeriodCounts { excluded, total } = periods.candidate;
    let Sides { baseline, candidate } = names;
    let of_baseline = periods.baseline.excluded;
    format!("{excluded} of {total} periods of {candidate} failed, and {of_baseline} of {baseline}")
}

/// Checks that the metrics could have revealed a difference between the builds.
fn metrics_vary_check(family: &[PairedValues]) -> Check {
    let names: Vec<&str> = family.iter().map(|number| number.metric.name.as_str()).collect();
    let check = check_with_default_name(CheckKind::BenchmarkNumbers);
    let names = names.join(", ");
    let advice = "Choose the number that matters with --number";
    let mut rates = family.iter().filter(|number| number.metric.is_higher_better()).peekable();
    let is_zero = |rate: &PairedValues| rate.values.iter().flatten().all(|value| *value == 0.0);
    let is_constant = |PairedValues { values, .. }: &PairedValues| {
        values.iter().flatten().all(|value| Some(value) == values.baseline.first())
    };
    if family.is_empty() {
        check.with_result(NotChecked, format!("no number is in all periods. {advice}"))
    } else if family.iter().all(is_constant) {
        check.with_result(NotChecked, format!("identical in all periods: {names}. {advice}"))
    } else if rates.peek().is_some() && rates.all(is_zero) {
        check
            .with_result(NotChecked, "every rate is zero with both builds, so no work was measured")
    } else {
        check.with_result(Passed, names)
    }
}

/// Of the first variant that has periods much worse than its others.
fn find_outliers(paired: &PairedValues) -> Option<ExperimentCaveat> {
    // A value of zero has no logarithm.
    if paired.scale().is_some() {
        return None;
    }
    let sign = if paired.metric.is_higher_better() { -1.0 } else { 1.0 };
    paired.values.iter().enumerate().find_map(|(variant, values)| {
        let badness = Vec::from_iter(values.iter().map(|value| sign * libm::log(*value)));
        let limit = OutlierLimit::of(&badness);
        let outliers = badness.iter().filter(|value| limit.is_exceeded_by(**value)).count();
        let (all, metric) = (values.len(), paired.metric.clone());
        (outliers > 0).then_some(ExperimentCaveat::OutlyingNumbers {
            variant,
            outliers,
            all,
            metric,
        })
    })
}

fn list_metric_caveats(
    metrics: &[BenchmarkMetric],
    CollectedMetrics { family, incomplete, .. }: &CollectedMetrics,
) -> Vec<ExperimentCaveat> {
    let assumed = metrics.iter().filter(|metric| metric.direction_assumed);
    let assumed = Vec::from_iter(assumed.map(BenchmarkMetric::to_metric));
    let found = [
        (!assumed.is_empty()).then_some(ExperimentCaveat::AssumedDirections(assumed)),
        family.iter().find_map(find_outliers),
        (!incomplete.is_empty()).then(|| ExperimentCaveat::IncompleteNumbers(incomplete.clone())),
    ];
    found.into_iter().flatten().collect()
}

impl BenchmarkMetric {
    fn to_metric(&self) -> Metric {
        let statistic = match self.kind {
            _ if self.higher_is_better => Statistic::Other(BetterDirection::Higher),
            BenchmarkMetricKind::Failures => Statistic::Failures,
            _ => Statistic::Other(BetterDirection::Lower),
        };
        let (unit, display_unit) = match self.unit {
            MetricUnit::Micros => (ValueUnit::Micros, DisplayUnit::Milliseconds),
            MetricUnit::PerSecond => (ValueUnit::Count, DisplayUnit::PerSecond),
            MetricUnit::Plain => (ValueUnit::Count, DisplayUnit::None),
        };
        let (name, margin) = (self.name.clone(), self.margin);
        Metric { name, unit, display_unit, margin, ..Metric::new(statistic, Scope::All) }
    }

    fn to_paired_values(&self, values: Sides<Vec<f64>>) -> PairedValues {
        let mut metric = self.to_metric();
        // A benchmark may time a function or a whole build.
        let shortest_us = values.iter().flatten().copied().filter(|us| *us > 0.0).reduce(f64::min);
        if let Some(us) = shortest_us.filter(|_| metric.is_latency()) {
            metric.display_unit = DisplayUnit::for_time(us);
        }
        PairedValues { id: self.name.clone(), metric, unit: self.unit, values }
    }
}

/// Each side has one entry for each pair.
fn values_of_metric(
    pairs: &[Sides<&BenchmarkPeriod>],
    index: usize,
    metric: &BenchmarkMetric,
) -> Sides<Vec<Option<f64>>> {
    let value = |period: &BenchmarkPeriod| period.value_of_metric(index, metric);
    Sides {
        baseline: pairs.iter().map(|pair| value(pair.baseline)).collect(),
        candidate: pairs.iter().map(|pair| value(pair.candidate)).collect(),
    }
}

/// Whether most periods of A have this time or throughput, and it is absent or zero in all of B's.
fn is_missing_only_in_b(metric: &BenchmarkMetric, values: &Sides<Vec<Option<f64>>>) -> bool {
    let is_present = |value: &&Option<f64>| match metric.kind {
        BenchmarkMetricKind::Standard if metric.unit != MetricUnit::Plain => {
            value.is_some_and(|v| v > 0.0)
        }
        _ => value.is_some(),
    };
    let is_usual = 2 * values.baseline.iter().filter(is_present).count() > values.baseline.len();
    is_usual && !values.candidate.iter().any(|value| is_present(&value))
}

/// A benchmark's metrics, by whether they can be compared.
#[derive(Default)]
struct CollectedMetrics {
    /// Those that all included periods have.
    family: Vec<PairedValues>,
    /// The quoted names of those that some periods lack.
    incomplete: Vec<String>,
    /// For those outside the family that most of A's periods have.
    checks: Vec<Check>,
}

fn collect_metrics(
    metrics: &[BenchmarkMetric],
    pairs: &[Sides<&BenchmarkPeriod>],
    tests: &PairTests,
) -> CollectedMetrics {
    let mut collected = CollectedMetrics::default();
    if pairs.is_empty() {
        return collected;
    }
    for (index, metric) in metrics.iter().enumerate() {
        let name = &metric.name;
        let values = values_of_metric(pairs, index, metric);
        let check = tests.new_check(name);
        if is_missing_only_in_b(metric, &values) {
            let detail =
                format!("“{name}” is absent or zero in every period of {}", tests.variants.b);
            collected.checks.push(check.with_result(Failed, detail));
            continue;
        }
        let is_usual = 2 * values.baseline.iter().flatten().count() > pairs.len();
        let complete = values.map(|values| values.into_iter().collect::<Option<Vec<f64>>>());
        if let Some(values) = complete.transpose() {
            collected.family.push(metric.to_paired_values(values));
            continue;
        }
        collected.incomplete.push(format!("“{name}”"));
        if is_usual {
            collected.checks.push(check.with_result(NotChecked, "some periods lack it"));
        }
    }
    collected
}
