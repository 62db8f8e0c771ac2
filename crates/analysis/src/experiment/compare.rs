//! Compares the variants pair by pair: estimates, intervals, tests, verdicts, the A-A control and
//! the shift function.

use super::client_delay;
use super::format::ExperimentFile;
use super::headline::{self, PairAndPeriodCounts};
use super::metrics::{
    OperationGroup, PeriodMetricSelector, PeriodMetrics, exploratory_metrics,
    extract_period_metrics, primary_metrics,
};
use super::model::{min_pairs_for_period_order, min_pairs_for_significance};
use super::response_quality::ResponseRegression;
use super::response_quality::{operations_if_mixes_differ, withdraw_improvements};
use super::view::{
    MetricComparison, MetricUnit, ReportedVerdict, VariantComparison, VariantPercentileRatio,
};
use fwit_quantities::sample::{Measure, TimeSourceCounts};
use fwit_run_file::RunFileError;
use fwit_run_file::format::RunFile;
use fwit_run_file::traffic::describe_redirects;
use fwit_stats::design::{PairOrder, aa_control_pairs};
use fwit_stats::error::StatsError;
use fwit_stats::paired::{LogRatioInterval, paired_log_ratios};
use fwit_stats::randomization::{PairedComparison, RandomizationTest};
use fwit_stats::shift::log_ratios_by_percentile;
use fwit_stats::verdict::{
    BetterDirection, ComparedMetric, InferenceDesign, MarginVerdict, MetricVerdict, VariantNames,
    evaluate_metric_family,
};

/// The comparisons of an experiment, with the metrics of its periods and the included pairs.
#[derive(Clone, Debug)]
pub struct VariantComparisons {
    /// Each variant compared with the first.
    pub comparisons: Vec<VariantComparison>,
    /// The metrics of every period, in file order.
    pub(super) period_metrics: Vec<PeriodMetrics>,
    /// For each included pair, the index of each variant's period in the file.
    pub(super) pairs: Vec<Vec<usize>>,
    /// Names of the primary metrics that could not be compared.
    pub(super) missing_metrics: Vec<String>,
    /// For each variant, the fraction of responses timed by the page's clock, if these fractions
    /// differ. In that case response times are compared, because one clock measures them for all
    /// variants.
    pub(super) page_clock_shares: Option<Vec<f64>>,
    /// Whether the load generator was so overloaded that the headline warns about it.
    pub(super) is_generator_overloaded: bool,
}

/// For each variant, the fraction of responses timed by the page's clock; `None` if the fractions
/// do not differ between the variants.
fn differing_page_clock_shares(file: &ExperimentFile) -> Option<Vec<f64>> {
    let share = |variant: usize| {
        let periods =
            file.periods.iter().filter(|p| p.variant as usize == variant && p.invalid.is_none());
        let mut sources = TimeSourceCounts::default();
        periods.for_each(|p| sources.merge(p.run.time_sources));
        sources.page_clock_fraction().unwrap_or_default()
    };
    let shares: Vec<f64> = (0..file.variants.len()).map(share).collect();
    TimeSourceCounts::have_different_clocks(shares.iter().copied()).then_some(shares)
}

/// Compares each variant with the first.
pub fn compare_variants_with_first(
    file: &ExperimentFile,
) -> Result<VariantComparisons, RunFileError> {
    compare_with_inference_design(file, inference_design_for(file), false)
}

/// The primary metrics of each comparison for an experiment in progress. Verdicts are based only on
/// e-values, which are valid at any time.
pub fn interim_primary_comparisons(
    file: &ExperimentFile,
) -> Result<Vec<VariantComparison>, RunFileError> {
    Ok(compare_with_inference_design(
        file,
        InferenceDesign { is_sequential: true, ..inference_design_for(file) },
        true,
    )?
    .comparisons)
}

/// If `primaries_only` is set, skips the control, the shift function and the exploratory metrics.
fn compare_with_inference_design(
    file: &ExperimentFile,
    inference_design: InferenceDesign,
    primaries_only: bool,
) -> Result<VariantComparisons, RunFileError> {
    let clocks = differing_page_clock_shares(file);
    let measure = if clocks.is_some() { Measure::Response } else { Measure::Cluster };
    let measured: Vec<PeriodMetrics> =
        file.periods.iter().map(|p| extract_period_metrics(&p.run, measure)).collect();
    let pairs = period_indexes_of_included_pairs(file);
    let mut out = VariantComparisons {
        comparisons: Vec::new(),
        period_metrics: measured,
        pairs,
        missing_metrics: Vec::new(),
        page_clock_shares: clocks,
        is_generator_overloaded: false,
    };
    let Some(first) = file.variants.first() else { return Ok(out) };
    for variant in 1..file.variants.len() {
        let variants =
            VariantNames { a: &first.name, b: file.variants.get(variant).map_or("", |a| &a.name) };
        let permutations = RandomizationTest::new(&out.pair_orders(file, variant), file.seed);
        // The primary metrics of this comparison are one family for the correction.
        let mut family: Vec<PairedPeriodMetric> = Vec::new();
        for selector in primary_metrics() {
            match out.paired_metric(file, &selector, variant, &permutations) {
                Some(paired) => family.push(paired),
                None if out.pairs.is_empty() => {}
                None if !out.period_metrics.iter().any(|period| selector.applies_to(period)) => {}
                None => {
                    let name = selector.to_compared_metric(&file.margins).name;
                    if !out.missing_metrics.contains(&name) {
                        out.missing_metrics.push(name);
                    }
                }
            }
        }
        let mut primaries =
            compare_metric_family(&permutations, &family, inference_design, variants)
                .map_err(|e| stats_error_to_file_error(&e))?;
        let both = [out.included_period_metrics(0), out.included_period_metrics(variant)];
        let both = both.each_ref().map(Vec::as_slice);
        recheck_without_client_delay(
            &mut primaries,
            &family,
            &permutations,
            (inference_design, variants, both),
        )
        .map_err(|e| stats_error_to_file_error(&e))?;
        let busy = client_delay::generator_overload_warning([variants.a, variants.b], both);
        let mut more = Vec::new();
        let further =
            if primaries_only { Vec::new() } else { exploratory_metrics(&out.period_metrics) };
        for selector in further {
            // Exploratory metrics are evaluated one by one, without a correction.
            let paired: Vec<PairedPeriodMetric> =
                out.paired_metric(file, &selector, variant, &permutations).into_iter().collect();
            more.extend(
                compare_metric_family(&permutations, &paired, inference_design, variants)
                    .map_err(|e| stats_error_to_file_error(&e))?,
            );
        }
        let periods = [0, variant].map(|variant| {
            Vec::from_iter(out.pairs.iter().map(|pair| &file.periods[pair[variant]].run))
        });
        let periods = periods.each_ref().map(Vec::as_slice);
        let regression = ResponseRegression::find(periods);
        let is_native = file.environment.get("client").is_some_and(|client| client == "native");
        let metrics = primaries.iter_mut().chain(&mut more);
        let browser_limit = if is_native || regression.is_some() {
            None
        } else {
            super::response_quality::withdraw_if_browser_limited(metrics, periods)
        };
        if let Some(regression) = &regression {
            withdraw_improvements(
                primaries.iter_mut().chain(&mut more),
                variants,
                &regression.describe(),
            );
            if regression.has_lost_most {
                primaries.extend(
                    compare_useful_responses(
                        regression,
                        periods,
                        &permutations,
                        inference_design,
                        variants,
                    )
                    .map_err(|e| stats_error_to_file_error(&e))?,
                );
            }
        }
        let by_operation = operations_if_mixes_differ(periods).map(|ops| {
            withdraw_improvements(primaries.iter_mut(), variants, "the mix of operations differs");
            headline::describe_other_mix(&ops, &more, variants)
        });
        let counts = count_pairs_and_exclusions(file, &out.pairs, variant);
        let (mut control, mut shift) = (Vec::new(), Vec::new());
        if !primaries_only {
            control =
                out.aa_control_metrics(file, variant).map_err(|e| stats_error_to_file_error(&e))?;
            shift = out
                .percentile_ratios_by_group(file, variant)
                .map_err(|e| stats_error_to_file_error(&e))?;
        }
        out.is_generator_overloaded |= busy.is_some();
        let warnings: Vec<String> = busy
            .into_iter()
            .chain(
                [variants.a, variants.b]
                    .into_iter()
                    .zip(periods)
                    .filter_map(|(name, runs)| describe_redirects(name, runs)),
            )
            .chain(headline::describe_excluded_periods(variants, &counts))
            .collect();
        let finding = [match (&regression, by_operation.or(browser_limit)) {
            (Some(regression), _) => {
                headline::describe_response_regression(regression, &primaries, variants)
            }
            (None, Some(text)) => text,
            (None, None) => {
                headline::format_headline(&primaries, variants, &counts)
                    + headline::explain_added_pairs(&primaries, !file.extended.is_empty())
            }
        }];
        let comparison = VariantComparison {
            a: variants.a.to_string(),
            b: variants.b.to_string(),
            variant: variant as u32,
            headline: [&finding[..], &warnings].concat().join(" "),
            warnings,
            exploratory: more,
            control,
            shift,
            orders: permutations.order_counts(),
            excluded: counts.excluded,
            primaries,
        };
        out.comparisons.push(comparison);
    }
    Ok(out)
}

/// The additional primary metric of a variant that has lost most of its useful responses. The
/// verdict comes from the counts of requests, so it does not depend on the number of pairs.
fn compare_useful_responses(
    regression: &ResponseRegression,
    periods: [&[&RunFile]; 2],
    permutations: &RandomizationTest,
    design: InferenceDesign,
    variants: VariantNames<'_>,
) -> Result<Option<MetricComparison>, StatsError> {
    let percent = |run: &&RunFile| {
        let counts = run
            .totals
            .iter()
            .filter(|(op, _)| regression.shift.op.as_ref().is_none_or(|name| name == *op));
        let (ok, all) = counts.fold((0.0, 0.0), |(ok, all), (_, counts)| {
            (ok + counts.ok as f64, all + counts.issued as f64)
        });
        // Half a response stands for none, because 0 has no ratio.
        100.0 * f64::max(ok, 0.5) / f64::max(all, 1.0)
    };
    let [a, b] = periods.map(|runs| Vec::from_iter(runs.iter().map(percent)));
    let metric =
        ComparedMetric { name: "useful responses (%)".into(), ..ComparedMetric::throughput() };
    let comparison = permutations.compare_variants(paired_log_ratios(&a, &b)?)?;
    Ok(evaluate_metric_family(permutations, &[(&metric, &comparison)], design, variants)?
        .first()
        .map(|evaluated| MetricComparison {
            id: headline::USEFUL_RESPONSES_ID.into(),
            verdict: ReportedVerdict::Different,
            improves: false,
            more_pairs: None,
            more_pairs_at_most: None,
            text: format!("{} is worse: {}", variants.b, regression.describe()),
            ..build_metric_comparison(
                &metric,
                MetricUnit::Plain,
                [&a, &b],
                &comparison,
                evaluated,
                design,
            )
        }))
}

/// Repeats the test with the client-side delay subtracted, if that delay could matter, and
/// withdraws the verdicts that the repeated test does not confirm.
fn recheck_without_client_delay(
    primaries: &mut [MetricComparison],
    family: &[PairedPeriodMetric],
    permutations: &RandomizationTest,
    (inference_design, variants, [a, b]): (
        InferenceDesign,
        VariantNames<'_>,
        [&[&PeriodMetrics]; 2],
    ),
) -> Result<(), StatsError> {
    let undelayed = |p: &PairedPeriodMetric| {
        [a, b]
            .into_iter()
            .all(|periods| p.selector.is_client_delay_negligible(p.metric.margin, periods))
    };
    if family.iter().all(undelayed) {
        return Ok(());
    }
    let mut without = Vec::with_capacity(family.len());
    for paired in family {
        let values = |periods: &[&PeriodMetrics]| -> Vec<f64> {
            periods
                .iter()
                .filter_map(|period| paired.selector.value_without_client_delay(period))
                .collect()
        };
        let (a, b) = (values(a), values(b));
        let comparison = permutations.compare_variants(paired_log_ratios(&a, &b)?)?;
        let (selector, metric) = (paired.selector.clone(), paired.metric.clone());
        without.push(PairedPeriodMetric { selector, metric, a, b, comparison });
    }
    let without = compare_metric_family(permutations, &without, inference_design, variants)?;
    for ((metric, without), paired) in primaries.iter_mut().zip(&without).zip(family) {
        client_delay::withdraw_unconfirmed_verdict(
            metric,
            without,
            client_delay::median_client_delays_and_share(&paired.selector, [a, b]),
        );
    }
    Ok(())
}

/// The basis of this experiment's verdicts.
pub(super) fn inference_design_for(file: &ExperimentFile) -> InferenceDesign {
    InferenceDesign {
        comparisons: file.variants.len().saturating_sub(1),
        random_order: file.design.extendable,
        is_sequential: !file.extended.is_empty() || file.design.stop_when_decided.is_some(),
        min_pairs: u64::from(min_pairs_for_period_order(
            file.variants.len(),
            file.design.extendable,
        )),
    }
}

/// Evaluates the metrics of one comparison together, as one family.
fn compare_metric_family(
    permutations: &RandomizationTest,
    family: &[PairedPeriodMetric],
    inference_design: InferenceDesign,
    variants: VariantNames<'_>,
) -> Result<Vec<MetricComparison>, StatsError> {
    let each: Vec<_> = family.iter().map(|p| (&p.metric, &p.comparison)).collect();
    let evaluated = evaluate_metric_family(permutations, &each, inference_design, variants)?;
    Ok(family
        .iter()
        .zip(&evaluated)
        .map(|(p, j)| MetricComparison {
            id: p.selector.id(),
            ..build_metric_comparison(
                &p.metric,
                p.selector.unit(),
                [&p.a, &p.b],
                &p.comparison,
                j,
                inference_design,
            )
        })
        .collect())
}

/// The number of included pairs, and of excluded periods of the first variant and of this one.
fn count_pairs_and_exclusions(
    file: &ExperimentFile,
    pairs: &[Vec<usize>],
    variant: usize,
) -> PairAndPeriodCounts {
    let counts_of = |variant: usize| {
        let periods = || file.periods.iter().filter(|p| p.variant as usize == variant);
        [periods().filter(|p| p.invalid.is_some()).count() as u32, periods().count() as u32]
    };
    PairAndPeriodCounts {
        pairs: pairs.len(),
        excluded: [counts_of(0), counts_of(variant)],
        min_pairs_for_claim: min_pairs_for_significance(file.variants.len()),
    }
}

pub(super) fn stats_error_to_file_error(error: &StatsError) -> RunFileError {
    RunFileError::Corrupt { location: "the comparison".into(), message: error.to_string() }
}

/// The pairs without an excluded period, in time order.
fn period_indexes_of_included_pairs(file: &ExperimentFile) -> Vec<Vec<usize>> {
    let mut attempts: Vec<(u32, u32)> = Vec::new();
    for period in &file.periods {
        if !attempts.contains(&(period.pair, period.attempt)) {
            attempts.push((period.pair, period.attempt));
        }
    }
    let period_index = |attempt: (u32, u32), variant: usize| {
        file.periods.iter().position(|p| {
            (p.pair, p.attempt) == attempt && p.variant as usize == variant && p.invalid.is_none()
        })
    };
    attempts
        .into_iter()
        .filter_map(|attempt| {
            (0..file.variants.len()).map(|variant| period_index(attempt, variant)).collect()
        })
        .collect()
}

/// One metric of two variants.
struct PairedPeriodMetric {
    selector: PeriodMetricSelector,
    metric: ComparedMetric,
    a: Vec<f64>,
    b: Vec<f64>,
    comparison: PairedComparison,
}

impl PairedPeriodMetric {
    /// `None` if a pair lacks the metric.
    fn new(
        file: &ExperimentFile,
        selector: &PeriodMetricSelector,
        values: impl Iterator<Item = (Option<f64>, Option<f64>)>,
        permutations: &RandomizationTest,
    ) -> Option<PairedPeriodMetric> {
        let (a, b): (Vec<f64>, Vec<f64>) =
            values.map(|(a, b)| Some((a?, b?))).collect::<Option<_>>()?;
        let comparison = permutations.compare_variants(paired_log_ratios(&a, &b).ok()?).ok()?;
        Some(PairedPeriodMetric {
            selector: selector.clone(),
            metric: selector.to_compared_metric(&file.margins),
            a,
            b,
            comparison,
        })
    }
}

pub(super) fn build_metric_comparison(
    metric: &ComparedMetric,
    unit: MetricUnit,
    [a, b]: [&[f64]; 2],
    c: &PairedComparison,
    evaluated: &MetricVerdict,
    inference_design: InferenceDesign,
) -> MetricComparison {
    MetricComparison {
        id: metric.name.clone(),
        name: metric.name.clone(),
        unit,
        a: geometric_mean(a),
        b: geometric_mean(b),
        ratio: c.ratio(),
        difference: None,
        masked_by_delay: false,
        ci95: evaluated.interval.map(log_interval_to_ratios),
        ci90: c.ci90.filter(|_| !inference_design.is_sequential).map(log_interval_to_ratios),
        p: c.p,
        p_corrected: evaluated.p,
        p_valid: !inference_design.is_sequential,
        p_equivalence: Some(evaluated.p_equivalence),
        e: evaluated.log_e.map(libm::exp),
        margin: metric.margin,
        verdict: match evaluated.verdict {
            MarginVerdict::LargerThanMargin => ReportedVerdict::Different,
            MarginVerdict::MarginUndecided => ReportedVerdict::DifferentMarginOpen,
            MarginVerdict::SmallerThanMargin => ReportedVerdict::SmallerThanMargin,
            MarginVerdict::Equivalent => ReportedVerdict::NoRelevantDifference,
            MarginVerdict::Inconclusive => ReportedVerdict::Inconclusive,
        },
        more_pairs: evaluated.sample_size_advice.map(|p| p.additional.pairs),
        more_pairs_at_most: evaluated.sample_size_advice.map(|p| p.additional.upper_bound),
        planned_effect: evaluated.sample_size_advice.map(|p| p.effect),
        text: evaluated.text.clone(),
        pairs: c.log_ratios.len() as u32,
        // The spread of a single pair is undefined.
        sd: if c.sd.is_finite() { c.sd } else { 0.0 },
        all_periods: None,
        improves: (c.estimate > 0.0) == (metric.better == BetterDirection::Higher),
        latency: metric.better == BetterDirection::Lower,
    }
}

/// Geometric mean of positive values. The ratio of two such means corresponds to the mean log
/// ratio.
fn geometric_mean(values: &[f64]) -> f64 {
    let logs: f64 = values.iter().map(|v| libm::log(*v)).sum();
    libm::exp(logs / values.len().max(1) as f64)
}

/// Converts an interval of log ratios to ratios.
fn log_interval_to_ratios(i: LogRatioInterval) -> [f64; 2] {
    [libm::exp(i.low), libm::exp(i.high)]
}

impl VariantComparisons {
    fn period_metric_value(
        &self,
        selector: &PeriodMetricSelector,
        period: Option<&usize>,
    ) -> Option<f64> {
        selector.value_in_period(self.period_metrics.get(*period?)?)
    }

    /// Which variant ran first in each included pair.
    fn pair_orders(&self, file: &ExperimentFile, variant: usize) -> Vec<PairOrder> {
        let start_time =
            |pair: &[usize], variant: usize| Some(file.periods.get(*pair.get(variant)?)?.started_s);
        let order = |pair: &Vec<usize>| {
            if start_time(pair, 0) < start_time(pair, variant) {
                PairOrder::Ab
            } else {
                PairOrder::Ba
            }
        };
        self.pairs.iter().map(order).collect()
    }

    fn paired_metric(
        &self,
        file: &ExperimentFile,
        selector: &PeriodMetricSelector,
        variant: usize,
        permutations: &RandomizationTest,
    ) -> Option<PairedPeriodMetric> {
        let both = |pair: &Vec<usize>| {
            (
                self.period_metric_value(selector, pair.first()),
                self.period_metric_value(selector, pair.get(variant)),
            )
        };
        PairedPeriodMetric::new(file, selector, self.pairs.iter().map(both), permutations)
    }

    /// The metrics of a variant's included periods.
    fn included_period_metrics(&self, variant: usize) -> Vec<&PeriodMetrics> {
        self.pairs.iter().filter_map(|pair| self.period_metrics.get(*pair.get(variant)?)).collect()
    }

    /// The A-A control: compares neighbouring periods of the same variant, for both variants. There
    /// is no true difference to find.
    fn aa_control_metrics(
        &self,
        file: &ExperimentFile,
        variant: usize,
    ) -> Result<Vec<MetricComparison>, StatsError> {
        let mut index_pairs: Vec<(usize, usize)> = Vec::new();
        for variant in [0, variant] {
            let periods: Vec<usize> =
                self.pairs.iter().filter_map(|p| p.get(variant).copied()).collect();
            let pairs = aa_control_pairs(periods.len()).into_iter();
            index_pairs
                .extend(pairs.filter_map(|(i, j)| Some((*periods.get(i)?, *periods.get(j)?))));
        }
        let order = |(i, j): &(usize, usize)| if i < j { PairOrder::Ab } else { PairOrder::Ba };
        let permutations =
            RandomizationTest::new(&index_pairs.iter().map(order).collect::<Vec<_>>(), file.seed);
        let mut list = Vec::new();
        for selector in primary_metrics() {
            let both = |(i, j): &(usize, usize)| {
                (
                    self.period_metric_value(&selector, Some(i)),
                    self.period_metric_value(&selector, Some(j)),
                )
            };
            list.extend(PairedPeriodMetric::new(
                file,
                &selector,
                index_pairs.iter().map(both),
                &permutations,
            ));
        }
        compare_metric_family(
            &permutations,
            &list,
            InferenceDesign::FIXED_SAMPLE,
            VariantNames { a: "one half", b: "the other half" },
        )
    }

    fn percentile_ratios_by_group(
        &self,
        file: &ExperimentFile,
        variant: usize,
    ) -> Result<Vec<(String, Vec<VariantPercentileRatio>)>, StatsError> {
        let mut out = Vec::new();
        for group in OperationGroup::IN_ORDER {
            let latencies_of = |period_index: Option<&usize>| {
                Some(
                    self.period_metrics
                        .get(*period_index?)?
                        .group_latencies(group)
                        .successes
                        .clone(),
                )
            };
            let pairs: Vec<_> = self
                .pairs
                .iter()
                .filter_map(|p| Some((latencies_of(p.first())?, latencies_of(p.get(variant))?)))
                .collect();
            let points = log_ratios_by_percentile(&pairs, file.seed)?;
            let views: Vec<VariantPercentileRatio> = points
                .into_iter()
                .map(|p| VariantPercentileRatio {
                    p: p.p,
                    pairs: p.pairs as u32,
                    ratio: p.estimate.map(libm::exp),
                    ci95: p.ci95.map(log_interval_to_ratios),
                    band: p.simultaneous.map(log_interval_to_ratios),
                    p_corrected: Some(p.p_adjusted).filter(|p| p.is_finite()),
                })
                .collect();
            if views.iter().any(|v| v.ratio.is_some()) {
                out.push((group.label().to_string(), views));
            }
        }
        Ok(out)
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::super::merge::tests::sample_period;
    use super::super::model::stickiness_experiment;
    use super::*;
    use fwit_plan::plan::preset_plan;

    /// Ten pairs, the second variant `factor` times slower, with random noise in each period.
    pub(in crate::experiment) fn experiment_with_slowdown(factor: f64) -> ExperimentFile {
        let mut file = stickiness_experiment(&preset_plan("quick").unwrap());
        for pair in 0..10 {
            let order = if pair % 2 == 0 { [0, 1] } else { [1, 0] };
            for (position, variant) in order.into_iter().enumerate() {
                let slower = if variant == 1 { factor } else { 1.0 };
                file.periods.push(sample_period(pair, variant, 2 * pair + position as u32, slower));
            }
        }
        file
    }

    #[test]
    fn detects_latency_difference_and_equivalent_throughput() {
        let compared = compare_variants_with_first(&experiment_with_slowdown(1.5)).unwrap();
        let c = &compared.comparisons[0];
        let names: Vec<&str> = c.primaries.iter().map(|m| m.name.as_str()).collect();
        assert_eq!(names, crate::experiment::PRIMARY_METRIC_NAMES);
        let read = &c.primaries[1];
        assert_eq!(
            (read.verdict, read.pairs, read.improves),
            (ReportedVerdict::Different, 10, false)
        );
        let [low, high] = read.ci95.unwrap();
        assert!(low < 1.5 && 1.5 < high && (read.ratio - 1.5).abs() < 0.05, "{read:?}");
        assert!(read.p <= read.p_corrected && read.p_corrected < 0.05);
        assert_eq!(c.primaries[0].verdict, ReportedVerdict::NoRelevantDifference);
        assert!(c.headline.starts_with("Sticky is worse: reads are 5"), "{}", c.headline);
        assert!(read.text.contains("sticky is 5"), "{}", read.text);
        assert!(
            read.text.contains("% slower than not sticky (95 % confidence interval +"),
            "{}",
            read.text
        );
        // Comparing a variant with itself shows no difference.
        assert_eq!(c.control.len(), 5);
        assert!(
            c.control.iter().all(|m| m.verdict != ReportedVerdict::Different),
            "{:?}",
            c.control
        );
        assert_eq!(c.control[1].pairs, 10);
        // The shift is the same at all percentiles.
        assert_eq!(
            c.shift.iter().map(|s| s.0.as_str()).collect::<Vec<_>>(),
            ["reads", "writes", "all operations"]
        );
        let median = c.shift[0].1.iter().find(|p| p.p == 0.5).unwrap();
        assert!((median.ratio.unwrap() - 1.5).abs() < 0.05 && median.band.is_some());
    }

    #[test]
    fn reports_no_difference_for_equal_variants() {
        let compared = compare_variants_with_first(&experiment_with_slowdown(1.0)).unwrap();
        let c = &compared.comparisons[0];
        assert!(
            c.primaries.iter().all(|m| m.verdict != ReportedVerdict::Different),
            "{}",
            c.headline
        );
    }

    #[test]
    fn compares_only_complete_valid_pairs() {
        let mut file = experiment_with_slowdown(1.5);
        file.periods[4].invalid = Some("the leader changed".into());
        let compared = compare_variants_with_first(&file).unwrap();
        assert_eq!((compared.pairs.len(), compared.comparisons[0].primaries[0].pairs), (9, 9));
        for period in &mut file.periods[4..] {
            period.invalid = Some("no".into());
        }
        let few = compare_variants_with_first(&file).unwrap();
        let headline = &few.comparisons[0].headline;
        let begin = "Not enough pairs for a verdict: 2 count, and 6 are needed. Unconfirmed: \
                     the";
        assert!(headline.starts_with(begin) && headline.contains(". Excluded"), "{headline}");
        file.periods.clear();
        assert!(
            compare_variants_with_first(&file).unwrap().comparisons[0]
                .headline
                .contains("No pair of periods")
        );
    }

    #[test]
    fn swapping_variants_inverts_every_ratio() {
        let mut file = experiment_with_slowdown(1.3);
        let straight = compare_variants_with_first(&file).unwrap().comparisons.remove(0);
        file.variants.reverse();
        for period in &mut file.periods {
            period.variant = 1 - period.variant;
        }
        let swapped = compare_variants_with_first(&file).unwrap().comparisons.remove(0);
        for (s, t) in straight.primaries.iter().zip(&swapped.primaries) {
            assert!((s.ratio * t.ratio - 1.0).abs() < 1e-9);
            assert_eq!((s.p, s.verdict), (t.p, t.verdict));
        }
    }
}
