//! Experiments whose load comes from the user's own command (`fwit ab --load`). Each period has a
//! few metrics instead of a run. They are evaluated with the same statistical tests.

mod caveats;
mod checks;
mod collect;
mod validate;

use fwit_quantities::sides::Sides;
use fwit_run_file::RunFileError;
use fwit_stats::design::PairOrder;
use fwit_stats::error::StatsError;
use fwit_stats::randomization::RandomizationTest;

use self::caveats::list_metric_caveats;
use self::checks::{metrics_vary_check, only_b_fails_check};
use self::collect::collect_metrics;
pub use self::validate::MAX_BENCHMARK_METRICS;
use self::validate::validate_benchmark;
use super::compare::{describe_comparison, inference_design_for, stats_error_to_file_error};
use super::format::{BenchmarkPeriod, BenchmarkResults, ExperimentFile};
use super::paired::PairTests;
use super::tested_evidence::{build_evidence, choose_all};
use super::view::{ExperimentView, PeriodView, VariantComparison};
use crate::checks::Check;
use crate::checks::CheckStatus::{Failed, NotChecked};
use crate::judgement::caveat::Cause;
use crate::judgement::sentence::Headline;
use crate::judgement::{EvidenceBuilder, Policy, judge};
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

/// Sets the view's comparison, headline and caveats, and returns the checks.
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
    let mut caveats = list_metric_caveats(&benchmark.metrics, &collected, names);
    if excluded.iter().any(|periods| periods.excluded > 0) {
        let line = format!("{}. Their pairs are excluded.", failed_periods.detail);
        caveats.add(Cause::ExcludedPeriods, line);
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

    let mut tested = tests.test_family(collected.family)?;
    let builder = EvidenceBuilder::new([], [], Measure::Cluster);
    let judgement =
        judge(build_evidence(&builder, &choose_all(&tested), &mut tested), Policy::Gate);
    let mut primaries = Vec::new();
    for (metric, judged) in tested.iter().zip(&judgement.metrics) {
        let reported = tests.report(metric, judged.verdict);
        let check = tests.check(&reported, judged.verdict, view.min_pairs);
        checks.push(if is_useless {
            check.with_result(NotChecked, "the numbers can't show a difference")
        } else {
            check
        });
        primaries.push(reported);
    }
    view.headline = Headline::new(match failure {
        Some(failure) => format!("{} is worse: {failure}.", names.candidate),
        None if is_useless => "Not checked: the numbers can't show a difference.".into(),
        None => describe_comparison(file, pairs.len(), &judgement, names),
    });
    view.comparisons = vec![VariantComparison {
        a: names.baseline.into(),
        b: names.candidate.into(),
        variant: 1,
        headline: view.headline.text.clone(),
        warnings: caveats.lines(),
        orders: tests.permutations.order_counts(),
        excluded,
        primaries,
        exploratory: Vec::new(),
        control: Vec::new(),
        shift: Vec::new(),
    }];
    view.caveats.extend(caveats);
    Ok(checks)
}
