//! Experiments whose load comes from the user's own command (`fwit ab --load`). Each period has a
//! few metrics instead of a run. They are evaluated with the same statistical tests.

use super::checks::new_comparison_check;
use super::compare::{build_metric_comparison, inference_design_for, stats_error_to_file_error};
use super::format::ExperimentFile;
use super::format::{BenchmarkMetric, BenchmarkMetricKind, BenchmarkPeriod, BenchmarkResults};
use super::headline::{self, PairAndPeriodCounts};
use super::outlier_detection::median_and_outliers;
use super::view::{
    AbsoluteDifference, ExperimentView, MetricComparison, MetricUnit, PeriodView, VariantComparison,
};
use crate::checks::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use crate::checks::{Check, CheckKind, check_with_default_name};
use fwit_run_file::RunFileError;
use fwit_stats::design::PairOrder;
use fwit_stats::error::StatsError;
use fwit_stats::paired::paired_log_ratios;
use fwit_stats::randomization::{PairedComparison, RandomizationTest};
use fwit_stats::verdict::{BetterDirection, ComparedMetric, VariantNames, evaluate_metric_family};

/// Maximum number of metrics per period. Each additional one makes a difference harder to prove.
pub const MAX_BENCHMARK_METRICS: usize = 256;
/// Number of failed periods that ends an experiment. If all belong to variant B, B is worse.
pub const MAX_FAILED_PERIODS: u32 = 3;

/// Fills in the view of an experiment that has no runs. Returns the checks of its periods and
/// metrics.
pub(super) fn fill_benchmark_view(
    file: &ExperimentFile,
    benchmark: &BenchmarkResults,
    view: &mut ExperimentView,
) -> Result<Vec<Check>, RunFileError> {
    let invalid = |message: &str| RunFileError::Corrupt {
        location: "benchmark".into(),
        message: message.into(),
    };
    let [a, b] = file.variants.as_slice() else { return Err(invalid("it needs two variants")) };
    if benchmark.metrics.len() > MAX_BENCHMARK_METRICS
        || benchmark.periods.len() > 2 * file.design.pairs as usize
    {
        return Err(invalid("it has too many numbers or periods"));
    }
    if benchmark.periods.iter().any(|p| p.pair >= file.design.pairs || p.variant > 1) {
        return Err(invalid("a period is of an unknown pair or variant"));
    }
    let mut values = benchmark.periods.iter().flat_map(|p| p.values.iter().flatten());
    if values.any(|value| !(0.0..1e100).contains(value)) {
        return Err(invalid("a value is negative or too large"));
    }
    let pairs = benchmark.complete_pairs(file.design.pairs);
    let comparison =
        compare_benchmark_variants(file, benchmark, VariantNames { a: &a.name, b: &b.name });
    let (comparison, checks) = comparison.map_err(|error| stats_error_to_file_error(&error))?;
    view.comparisons = vec![comparison];
    view.notes = file.problem.iter().map(|reason| format!("It ended early: {reason}")).collect();
    view.pairs_used = pairs.len() as u32;
    view.metrics = benchmark.metrics.iter().map(|n| (n.name.clone(), n.unit)).collect();
    let period = |p: &BenchmarkPeriod| {
        let is_alone = pairs.iter().all(|[a, _]| a.pair != p.pair);
        PeriodView {
            pair: p.pair,
            attempt: 1,
            variant: p.variant,
            started_s: p.started_s,
            values: p.values.clone(),
            excluded: p
                .failure
                .clone()
                .or_else(|| is_alone.then(|| "its pair is incomplete".into())),
            ..PeriodView::default()
        }
    };
    view.periods = benchmark.periods.iter().map(period).collect();
    Ok(checks)
}

/// A metric that both variants have in every pair.
struct PairedBenchmarkMetric {
    metric: ComparedMetric,
    unit: MetricUnit,
    /// Of A and of B, one per pair.
    values: [Vec<f64>; 2],
    comparison: PairedComparison,
    /// If any value is zero, the test uses the differences divided by this scale instead of log
    /// ratios. It is the larger of the two means, so that the margin is still a fraction of the
    /// metric.
    scale: Option<f64>,
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len().max(1) as f64
}

impl PairedBenchmarkMetric {
    fn new(
        number: &BenchmarkMetric,
        values: [Vec<f64>; 2],
        permutations: &RandomizationTest,
    ) -> Result<Self, StatsError> {
        let [a, b] = &values;
        let has_zero = a.contains(&0.0) || b.contains(&0.0);
        let scale = has_zero.then(|| mean(a).max(mean(b)).max(f64::MIN_POSITIVE));
        let changes = match scale {
            Some(scale) => a.iter().zip(b).map(|(a, b)| (b - a) / scale).collect(),
            None => paired_log_ratios(a, b)?,
        };
        let better =
            if number.higher_is_better { BetterDirection::Higher } else { BetterDirection::Lower };
        let metric = ComparedMetric { name: number.name.clone(), better, margin: number.margin };
        let comparison = permutations.compare_variants(changes)?;
        Ok(PairedBenchmarkMetric { metric, unit: number.unit, values, comparison, scale })
    }

    fn is_constant(&self) -> bool {
        self.values.iter().flatten().all(|value| Some(value) == self.values[0].first())
    }

    /// A warning for each variant that has periods much worse than its others.
    fn outlier_warnings(&self, names: [&str; 2]) -> impl Iterator<Item = String> {
        let sign = if self.metric.better == BetterDirection::Higher { -1.0 } else { 1.0 };
        let variants = self.values.iter().zip(names).filter(|_| self.scale.is_none());
        variants.filter_map(move |(values, name)| {
            let badness: Vec<_> = values.iter().map(|v| sign * libm::log(*v)).enumerate().collect();
            let (count, all) = (median_and_outliers(&badness).1.len(), values.len());
            let number = &self.metric.name;
            (count > 0).then(|| {
                format!("In {count} of {all} periods of {name}, {number} was much worse than in its others.")
            })
        })
    }

    /// Converts a result of the test on scaled differences to the metric's unit.
    fn to_absolute_difference(
        &self,
        result: MetricComparison,
        scale: f64,
        names: [&str; 2],
    ) -> MetricComparison {
        let [a, b] = self.values.each_ref().map(|values| mean(values));
        let ci95 = result.ci95.map(|ends| ends.map(|end| libm::log(end) * scale));
        let difference = AbsoluteDifference { mean: b - a, ci95 };
        let text = format!(
            "{}: {} with {} instead of {} with {} (95 % confidence interval of the difference: {})",
            result.name,
            self.unit.format(b),
            names[1],
            self.unit.format(a),
            names[0],
            difference.format_interval(self.unit)
        );
        MetricComparison {
            a,
            b,
            ratio: if a == b { 1.0 } else { b / a },
            difference: Some(difference),
            ci95: None,
            ci90: None,
            planned_effect: None,
            text,
            ..result
        }
    }
}

/// Whether most periods of A have this time or throughput, and it is absent or zero in all of B's.
fn is_missing_only_in_b(metric: &BenchmarkMetric, [a, b]: &[Vec<Option<f64>>; 2]) -> bool {
    let is_present = |value: &&Option<f64>| match metric.kind {
        BenchmarkMetricKind::Standard if metric.unit != MetricUnit::Plain => {
            value.is_some_and(|v| v > 0.0)
        }
        _ => value.is_some(),
    };
    2 * a.iter().filter(is_present).count() > a.len() && !b.iter().any(|value| is_present(&value))
}

/// The check that the command does not fail with B alone.
fn only_b_fails_check(names: [&str; 2], [[a, _], [b, all]]: [[u32; 2]; 2]) -> Check {
    let status = match (a, b) {
        (0, MAX_FAILED_PERIODS..) => Failed,
        (_, 0) => Passed,
        _ => Inconclusive,
    };
    let detail = format!("{b} of {all} periods of {} failed, and {a} of {}", names[1], names[0]);
    new_comparison_check("failed periods", names[0], names[1]).with_result(status, detail)
}

/// Checks that the metrics could have revealed a difference between the builds.
fn metrics_vary_check(family: &[PairedBenchmarkMetric]) -> Check {
    let names: Vec<&str> = family.iter().map(|number| number.metric.name.as_str()).collect();
    let (check, names) = (check_with_default_name(CheckKind::BenchmarkNumbers), names.join(", "));
    let advice = "Choose the number that matters with --number";
    let mut rates = family.iter().filter(|n| n.metric.better == BetterDirection::Higher).peekable();
    let is_zero =
        |rate: &PairedBenchmarkMetric| rate.values.iter().flatten().all(|value| *value == 0.0);
    if family.is_empty() {
        check.with_result(NotChecked, format!("no number is in all periods. {advice}"))
    } else if family.iter().all(PairedBenchmarkMetric::is_constant) {
        check.with_result(NotChecked, format!("identical in all periods: {names}. {advice}"))
    } else if rates.peek().is_some() && rates.all(is_zero) {
        check
            .with_result(NotChecked, "every rate is zero with both builds, so no work was measured")
    } else {
        check.with_result(Passed, names)
    }
}

/// Begins the warning that belongs to every verdict on such numbers.
pub const ASSUMED_DIRECTION_WARNING: &str = "Assumed to be better:";

fn describe_assumed_directions(metrics: &[BenchmarkMetric]) -> Option<String> {
    const MAX_NAMED: usize = 3;
    let assumed = Vec::from_iter(metrics.iter().filter(|metric| metric.direction_assumed));
    let mut names = Vec::from_iter(assumed.iter().take(MAX_NAMED).map(|metric| {
        format!("a {} “{}”", if metric.higher_is_better { "higher" } else { "lower" }, metric.name)
    }));
    names
        .extend((assumed.len() > MAX_NAMED).then(|| format!("{} more", assumed.len() - MAX_NAMED)));
    (!names.is_empty()).then(|| {
        format!("{ASSUMED_DIRECTION_WARNING} {}. --better sets the direction.", names.join(", "))
    })
}

fn compare_benchmark_variants(
    file: &ExperimentFile,
    benchmark: &BenchmarkResults,
    variants: VariantNames,
) -> Result<(VariantComparison, Vec<Check>), StatsError> {
    let (pairs, names) = (benchmark.complete_pairs(file.design.pairs), [variants.a, variants.b]);
    let order = |[a, b]: &[&BenchmarkPeriod; 2]| {
        if a.started_s < b.started_s { PairOrder::Ab } else { PairOrder::Ba }
    };
    let permutations =
        RandomizationTest::new(&pairs.iter().map(order).collect::<Vec<_>>(), file.seed);
    let excluded = [0, 1].map(|variant| {
        let periods = || benchmark.periods.iter().filter(|p| p.variant == variant);
        [periods().filter(|p| p.failure.is_some()).count() as u32, periods().count() as u32]
    });
    let failed = excluded.iter().zip(names).filter(|([failed, _], _)| *failed > 0);
    let mut warnings: Vec<String> = failed
        .map(|([failed, all], name)| format!("The command failed in {failed} of {all} periods of {name}. Their pairs are excluded."))
        .collect();
    let mut checks = vec![only_b_fails_check(names, excluded)];
    let mut family = Vec::new();
    for (i, number) in benchmark.metrics.iter().enumerate().filter(|_| !pairs.is_empty()) {
        let values =
            [0, 1].map(|v| pairs.iter().map(|pair| pair[v].value_of_metric(i, number)).collect());
        let check = new_comparison_check(&number.name, variants.a, variants.b);
        if is_missing_only_in_b(number, &values) {
            let detail =
                format!("“{}” is absent or zero in every period of {}", number.name, variants.b);
            checks.push(check.with_result(Failed, detail));
            continue;
        }
        let is_usual = 2 * values[0].iter().flatten().count() > pairs.len();
        let [Some(a), Some(b)] = values.map(|values| values.into_iter().collect()) else {
            warnings
                .push(format!("“{}” is not compared, because some periods lack it.", number.name));
            checks.extend(is_usual.then(|| check.with_result(NotChecked, "some periods lack it")));
            continue;
        };
        let paired = PairedBenchmarkMetric::new(number, [a, b], &permutations)?;
        warnings.extend(paired.outlier_warnings(names));
        family.push(paired);
    }
    let each: Vec<_> = family.iter().map(|number| (&number.metric, &number.comparison)).collect();
    let results =
        evaluate_metric_family(&permutations, &each, inference_design_for(file), variants)?;
    let primaries = family.iter().zip(&results).map(|(number, result)| {
        let PairedBenchmarkMetric { metric, unit, values: [a, b], comparison, scale } = number;
        let result = build_metric_comparison(
            metric,
            *unit,
            [a, b],
            comparison,
            result,
            inference_design_for(file),
        );
        match scale {
            Some(scale) => number.to_absolute_difference(result, *scale, names),
            None => result,
        }
    });
    let mut primaries: Vec<_> = primaries.collect();
    let counts_errors = |m: &&MetricComparison| {
        benchmark
            .metrics
            .iter()
            .any(|known| known.name == m.name && known.kind == BenchmarkMetricKind::Failures)
    };
    if let Some(errors) =
        primaries.iter().filter(counts_errors).find(|m| m.verdict.is_difference() && !m.improves)
    {
        let reason = format!("“{}” is worse", errors.name);
        super::response_quality::withdraw_improvements(primaries.iter_mut(), variants, &reason);
    }
    let failure = checks.iter().find(|check| check.status == Failed).map(|c| c.detail.clone());
    let numbers = (!pairs.is_empty() && failure.is_none()).then(|| metrics_vary_check(&family));
    let counts = PairAndPeriodCounts {
        pairs: pairs.len(),
        excluded,
        min_pairs_for_claim: super::min_pairs_for_significance(2),
    };
    let summary = headline::format_headline(&primaries, variants, &counts);
    let finding = match (failure, &numbers) {
        (Some(failure), _) => format!("{} is worse: {failure}.", variants.b),
        (_, Some(numbers)) if numbers.is_failed_or_unchecked() => {
            format!("Not checked: {}.", numbers.detail)
        }
        (_, Some(numbers)) if primaries.iter().all(|m| !m.verdict.is_difference()) => {
            format!("{summary} Compared: {}.", numbers.detail)
        }
        _ => summary,
    };
    warnings.splice(..0, describe_assumed_directions(&benchmark.metrics));
    checks.extend(numbers);
    let comparison = VariantComparison {
        a: variants.a.into(),
        b: variants.b.into(),
        variant: 1,
        headline: [&[finding], &warnings[..]].concat().join(" "),
        warnings,
        orders: permutations.order_counts(),
        excluded,
        primaries,
        exploratory: Vec::new(),
        control: Vec::new(),
        shift: Vec::new(),
    };
    Ok((comparison, checks))
}
