//! Compares each variant with the first, pair by pair.

use std::collections::BTreeMap;

use fwit_quantities::sample::{Measure, TimeSourceCounts};
use fwit_quantities::sides::Sides;
use fwit_quantities::statistic::BetterDirection;
use fwit_run_file::RunFileError;
use fwit_run_file::format::RunFile;
use fwit_run_file::traffic_notes::find_unusual_redirects;
use fwit_stats::descriptive::upper_median;
use fwit_stats::design::{PairOrder, aa_control_pairs};
use fwit_stats::error::StatsError;
use fwit_stats::metric_family::InferenceDesign;
use fwit_stats::randomization::RandomizationTest;
use fwit_stats::shift::log_ratios_by_percentile;

use super::caveat::ExperimentCaveat;
use super::client_groups::{GroupsOfVariants, JudgedGroups};
use super::comparisons_json::{ComparisonsJson, JsonExtras};
use super::evidence::{
    ComparedPairs, PairEstimator, VariantPeriods, paired_values, report_without_gate,
};
use super::format::{ExperimentFile, PeriodRecord};
use super::judged::{JudgedVariant, ReportedMetric};
use super::metrics::{
    ClientDelay, OperationGroup, PeriodMetrics, VariantNames, exploratory_metrics,
    extract_period_metrics, primary_metrics,
};
use super::model::{min_pairs_for_period_order, min_pairs_for_significance};
use super::paired::{PairTests, PairedValues, TestedMetric, to_ratios};
use super::test_results::{MetricUnit, PeriodCounts, VariantPercentileRatio};
use crate::checks::Check;
use crate::judgement::standings::Standings;
use crate::judgement::work::{OutcomeShift, ResponseCounts, RunResponses};
use crate::judgement::{
    Basis, Conclusion, JudgedMetric, Judgement, Metric, Outcome, Policy, ResponseClass, Role,
    Samples, Scope, Statistic,
};

/// The comparisons of an experiment, with the metrics of its periods and the included pairs.
#[derive(Clone, Debug, Default)]
pub struct VariantComparisons {
    pub(super) json: ComparisonsJson,
    /// Each variant compared with the first.
    pub judged: Vec<JudgedVariant>,
    /// Empty for two variants, and while the experiment is in progress.
    pub(super) standings: Standings,
    pub(super) checks: Vec<Check>,
    /// The metrics of every period, in file order.
    pub(super) period_metrics: Vec<PeriodMetrics>,
    /// For each included pair, the index of each variant's period in the file.
    pub(super) pairs: Vec<Vec<usize>>,
    /// If so, response times are compared, because one clock measures them for all variants.
    pub(super) has_different_clocks: bool,
}

/// Whether the variants differ in the fraction of responses that the page's clock has timed.
fn have_different_clocks(file: &ExperimentFile) -> bool {
    let share = |variant: usize| {
        let periods =
            file.periods.iter().filter(|p| p.variant as usize == variant && p.invalid.is_none());
        let mut sources = TimeSourceCounts::default();
        periods.for_each(|p| sources.merge(p.run.time_sources));
        sources.page_clock_fraction().unwrap_or_default()
    };
    TimeSourceCounts::have_different_clocks((0..file.variants.len()).map(share))
}

fn compared_measure(has_different_clocks: bool) -> Measure {
    if has_different_clocks { Measure::Response } else { Measure::Cluster }
}

/// Compares each variant with the first.
pub fn compare_variants_with_first(
    file: &ExperimentFile,
) -> Result<VariantComparisons, RunFileError> {
    compare_variants(file, Analysis::Final { p_among_experiments: 0.0 })
}

/// The primary metrics of each comparison for an experiment in progress.
pub fn interim_primary_comparisons(
    file: &ExperimentFile,
) -> Result<Vec<JudgedVariant>, RunFileError> {
    Ok(compare_variants(file, Analysis::Interim)?.judged)
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Analysis {
    /// Only the primary metrics, judged by e-values, which are valid at any time.
    Interim,
    /// See [`crate::judgement::Basis::Pairs`].
    Final { p_among_experiments: f64 },
}

pub(super) fn compare_variants(
    file: &ExperimentFile,
    analysis: Analysis,
) -> Result<VariantComparisons, RunFileError> {
    let has_different_clocks = have_different_clocks(file);
    let measure = compared_measure(has_different_clocks);
    let mut out = VariantComparisons {
        period_metrics: file
            .periods
            .iter()
            .map(|p| extract_period_metrics(&p.run, measure))
            .collect(),
        pairs: period_indexes_of_included_pairs(file),
        has_different_clocks,
        ..VariantComparisons::default()
    };
    for variant in 1..file.variants.len() {
        out.add_comparison(file, variant, analysis).map_err(|e| stats_error_to_file_error(&e))?;
    }
    if file.variants.len() > 2 && analysis != Analysis::Interim {
        out.standings = out.rank(file, analysis).map_err(|e| stats_error_to_file_error(&e))?;
    }
    Ok(out)
}

impl VariantComparisons {
    fn rank(&self, file: &ExperimentFile, analysis: Analysis) -> Result<Standings, StatsError> {
        let mut variants = Vec::from_iter(0..file.variants.len());
        variants.sort_by_key(|variant| &file.variants[*variant].name);
        let mut judgements = BTreeMap::new();
        for &baseline in &variants {
            for &candidate in variants.iter().filter(|other| **other != baseline) {
                let judgement = self.judge_pair(file, Sides::new(baseline, candidate), analysis)?;
                judgements.insert((baseline, candidate), judgement);
            }
        }
        let judged = |pair: Sides<usize>| &judgements[&(pair.baseline, pair.candidate)];
        let has_more_failures = |pair| judged(pair).work.has_rise();
        Ok(Standings::new(&variants, &variants, |pair| judged(pair).clone(), has_more_failures))
    }

    /// Without medians across groups of clients.
    fn judge_pair(
        &self,
        file: &ExperimentFile,
        indexes: Sides<usize>,
        analysis: Analysis,
    ) -> Result<Judgement, StatsError> {
        let records = indexes.map(|index| self.included_periods(file, index));
        let runs =
            records.as_ref().map(|side| Vec::from_iter(side.iter().map(|record| &record.run)));
        let measured = indexes.map(|index| self.included_period_metrics(index));
        let variants = records
            .as_ref()
            .zip(measured.as_ref())
            .map(|(records, metrics)| VariantPeriods { records, metrics });
        let estimator =
            PairEstimator::new(file, variants, compared_measure(self.has_different_clocks));
        let tests = self.pair_tests(file, indexes, analysis);
        let of_all = estimator.compare_all(&tests, Policy::Report)?.judgement;
        let runs = runs.as_ref().map(Vec::as_slice);
        let groups =
            self.judge_client_groups(file, indexes, analysis, runs, &estimator, &of_all)?;
        Ok(groups.map_or(of_all, |groups| groups.judgement))
    }

    fn add_comparison(
        &mut self,
        file: &ExperimentFile,
        variant: usize,
        analysis: Analysis,
    ) -> Result<(), StatsError> {
        let indexes = Sides::new(0, variant);
        let names = indexes.map(|index| file.variants[index].name.as_str());
        let records = indexes.map(|index| self.included_periods(file, index));
        let runs =
            records.as_ref().map(|side| Vec::from_iter(side.iter().map(|record| &record.run)));
        let runs = runs.as_ref().map(Vec::as_slice);
        let measured = indexes.map(|index| self.included_period_metrics(index));
        let periods = measured.as_ref().map(Vec::as_slice);
        let variants = records
            .as_ref()
            .zip(periods)
            .map(|(records, metrics)| VariantPeriods { records, metrics });

        let tests = self.pair_tests(file, indexes, analysis);
        let estimator =
            PairEstimator::new(file, variants, compared_measure(self.has_different_clocks));
        let ComparedPairs { mut judgement, tested } = match analysis {
            Analysis::Interim => estimator.compare_primaries(&tests)?,
            Analysis::Final { .. } => estimator.compare_all(&tests, Policy::Gate)?,
        };

        let MetricReports { mut listed, mut unlisted_tails } =
            report_metrics(&tests, &tested, &judgement);
        listed.extend(report_main_shift(&tests, &judgement, runs)?);
        let min_pairs = min_pairs_for_significance(file.variants.len());
        let checks = Vec::from_iter(listed.iter().map(|metric| tests.check(metric, min_pairs)));
        let mut extras = JsonExtras::default();
        let mut judged = JudgedVariant {
            primaries: listed,
            orders: tests.permutations.order_counts(),
            excluded: indexes.map(|index| count_periods(file, index)),
            caveats: list_caveats(indexes, runs, periods),
            ..JudgedVariant::default()
        };
        if let Some(groups) =
            self.judge_client_groups(file, indexes, analysis, runs, &estimator, &judgement)?
        {
            judgement = groups.judgement;
            extras.changed_clients = Some(groups.changed_clients);
            judged.by_clients = groups.metrics;
        }
        if analysis != Analysis::Interim {
            let tests = PairTests { p_among_experiments: 0.0, ..tests };
            let metrics = exploratory_metrics(&self.period_metrics, &file.margins);
            judged.exploratory = estimator.report_each(&tests, &metrics)?;
            unlisted_tails
                .retain(|tail| judged.exploratory.iter().all(|it| it.metric() != tail.metric()));
            judged.exploratory.extend(unlisted_tails);
            judged.control = compare_with_itself(self, file, variant)?;
            extras.shift = ratios_by_group(periods, file.seed)?;
        }
        self.checks.extend(checks);
        self.json.push(names, &judged, extras);
        self.judged.push(JudgedVariant { shown: judgement, ..judged });
        Ok(())
    }

    fn judge_client_groups(
        &self,
        file: &ExperimentFile,
        indexes: Sides<usize>,
        analysis: Analysis,
        runs: Sides<&[&RunFile]>,
        estimator: &PairEstimator,
        of_all: &Judgement,
    ) -> Result<Option<JudgedGroups>, StatsError> {
        if analysis == Analysis::Interim || self.has_different_clocks {
            return Ok(None);
        }
        let Some(groups) = GroupsOfVariants::find(runs, of_all) else { return Ok(None) };
        let pairs = groups.complete_pairs();
        if pairs.is_empty() {
            return Ok(None);
        }
        let orders = self.pair_orders(file, indexes);
        let orders = Vec::from_iter(pairs.iter().map(|pair| orders[*pair]));
        let tests = PairTests {
            permutations: RandomizationTest::new(&orders, file.seed),
            ..self.pair_tests(file, indexes, analysis)
        };
        groups.judge(&pairs, &tests, &estimator.samples(), of_all).map(Some)
    }

    fn pair_tests<'a>(
        &self,
        file: &'a ExperimentFile,
        indexes: Sides<usize>,
        analysis: Analysis,
    ) -> PairTests<'a> {
        let design = inference_design_for(file);
        PairTests {
            permutations: RandomizationTest::new(&self.pair_orders(file, indexes), file.seed),
            design: InferenceDesign {
                is_sequential: design.is_sequential || analysis == Analysis::Interim,
                ..design
            },
            variants: VariantNames {
                a: &file.variants[indexes.baseline].name,
                b: &file.variants[indexes.candidate].name,
            },
            p_among_experiments: match analysis {
                Analysis::Interim => 0.0,
                Analysis::Final { p_among_experiments } => p_among_experiments,
            },
        }
    }

    fn included_periods<'a>(
        &self,
        file: &'a ExperimentFile,
        variant: usize,
    ) -> Vec<&'a PeriodRecord> {
        self.pairs.iter().map(|pair| &file.periods[pair[variant]]).collect()
    }

    /// Which variant ran first in each included pair.
    fn pair_orders(&self, file: &ExperimentFile, indexes: Sides<usize>) -> Vec<PairOrder> {
        let start_time =
            |pair: &[usize], variant: usize| Some(file.periods.get(*pair.get(variant)?)?.started_s);
        let order = |pair: &Vec<usize>| {
            if start_time(pair, indexes.baseline) < start_time(pair, indexes.candidate) {
                PairOrder::Ab
            } else {
                PairOrder::Ba
            }
        };
        self.pairs.iter().map(order).collect()
    }

    /// The metrics of a variant's included periods.
    fn included_period_metrics(&self, variant: usize) -> Vec<&PeriodMetrics> {
        self.pairs.iter().filter_map(|pair| self.period_metrics.get(*pair.get(variant)?)).collect()
    }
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

pub(super) fn stats_error_to_file_error(error: &StatsError) -> RunFileError {
    RunFileError::Corrupt { location: "the comparison".into(), message: error.to_string() }
}

fn count_periods(file: &ExperimentFile, variant: usize) -> PeriodCounts {
    let periods = || file.periods.iter().filter(|p| p.variant as usize == variant);
    PeriodCounts {
        excluded: periods().filter(|p| p.invalid.is_some()).count() as u32,
        total: periods().count() as u32,
    }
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

#[derive(Default)]
struct MetricReports {
    /// See [`is_listed`].
    listed: Vec<ReportedMetric>,
    /// The other tails of all periods together. They are shown among the exploratory metrics.
    unlisted_tails: Vec<ReportedMetric>,
}

fn report_metrics(
    tests: &PairTests,
    tested: &[TestedMetric],
    judgement: &Judgement,
) -> MetricReports {
    let conclusion = Conclusion::new(&[judgement]);
    let mut reports = MetricReports::default();
    for (tested, judged) in tested.iter().zip(&judgement.metrics) {
        if is_listed(judged, conclusion) {
            reports.listed.push(tests.report(tested, judged.verdict));
        } else if matches!(judged.estimate.basis, Basis::PooledPairs { .. }) {
            reports.unlisted_tails.push(tests.report(tested, judged.verdict));
        }
    }
    reports
}

/// Whether a metric is among the primary ones, and so has a check. A supplementary one is not,
/// unless it has changed or may be a regression.
fn is_listed(judged: &JudgedMetric, conclusion: Conclusion) -> bool {
    judged.estimate.role == Role::Main
        || matches!(judged.verdict.outcome(), Outcome::Better | Outcome::Worse)
        || judged.looks_like_regression()
        || conclusion.findings().any(|finding| finding == judged)
}

/// The metrics of the shift that the headline names, or else of the first. Their verdict is that
/// of the shift, and does not rest on their own tests.
fn report_main_shift(
    tests: &PairTests,
    judgement: &Judgement,
    periods: Sides<&[&RunFile]>,
) -> Result<Vec<ReportedMetric>, StatsError> {
    let named = Conclusion::new(&[judgement]).findings().next();
    let index = judgement.responses.iter().position(|judged| Some(judged) == named).unwrap_or(0);
    let Some((shift, judged)) = judgement.work.all_shifts().zip(&judgement.responses).nth(index)
    else {
        return Ok(Vec::new());
    };
    let mut tested = tests.test_family(percentages(shift, periods))?;
    // The headline has the shares of all periods together.
    if let Some(of_shift) = tested.first_mut() {
        of_shift.means = shift.shares.map(|share| 100.0 * share);
        of_shift.estimate.values = of_shift.means;
        of_shift.estimate.ratio = judged.estimate.ratio;
    }
    let text = format!("with {}, {}", tests.variants.b, judged.describe(""));
    let mut reported = Vec::from_iter(tested.iter().map(|it| tests.report(it, judged.verdict)));
    reported.iter_mut().for_each(|metric| metric.tests.text.clone_from(&text));
    Ok(reported)
}

/// The percentage of a shift's responses in each period, followed by that of the useful responses
/// if most of them are lost.
fn percentages(shift: &OutcomeShift, periods: Sides<&[&RunFile]>) -> Vec<PairedValues> {
    let paired = |id: &str, name: String, statistic, share: &dyn Fn(ResponseCounts) -> f64| {
        let percent = |run: &&RunFile| {
            let responses = RunResponses::of_period(run);
            100.0 * share(responses.of(shift.op.as_deref()).copied().unwrap_or_default())
        };
        PairedValues {
            id: id.into(),
            metric: Metric { name, ..Metric::new(statistic, Scope::All) },
            unit: MetricUnit::Plain,
            values: periods.map(|runs| runs.iter().map(percent).collect()),
        }
    };
    let id = match shift.class {
        ResponseClass::Errors => "errors",
        ResponseClass::NotFound => "not_found",
        ResponseClass::Conflicts => "conflicts",
    };
    let op = shift.op.as_ref().map(|op| format!("{op} ")).unwrap_or_default();
    let name = format!("{op}{} (%)", shift.class.label());
    let mut list = vec![paired(id, name, Statistic::Failures, &|counts| counts.share(shift.class))];
    if shift.has_lost_most {
        // Half a response stands for none, because 0 has no ratio.
        let useful =
            |counts: ResponseCounts| (counts.ok as f64).max(0.5) / counts.issued.max(1) as f64;
        let statistic = Statistic::Other(BetterDirection::Higher);
        list.push(paired("useful_responses", "useful responses (%)".into(), statistic, &useful));
    }
    list
}

/// The caveats on the periods of two compared variants, which have these `indexes`.
fn list_caveats(
    indexes: Sides<usize>,
    runs: Sides<&[&RunFile]>,
    periods: Sides<&[&PeriodMetrics]>,
) -> Vec<ExperimentCaveat> {
    let sides = || indexes.into_iter().zip(runs);
    let unsent = sides().find_map(|(variant, runs)| {
        Some(ExperimentCaveat::UnsentLoad(variant, runs.iter().find_map(|run| run.unsent_load())?))
    });
    let redirects = sides().find_map(|(variant, runs)| {
        Some(ExperimentCaveat::Redirects(variant, find_unusual_redirects(runs)?))
    });
    let delays = periods.map(median_delay);
    let is_large =
        |it: &ClientDelay| it.mean_us > MIN_REPORTED_MEAN_US || it.p99_us > MIN_REPORTED_P99_US;
    let busy = delays.iter().any(is_large).then(|| ExperimentCaveat::BusyGenerator {
        variant: indexes.candidate,
        delay_us: delays.map(|delay| delay.p99_us),
    });
    [unsent, redirects, busy].into_iter().flatten().collect()
}

/// A delay is reported if its mean or its p99 exceeds this, µs.
const MIN_REPORTED_MEAN_US: f64 = 5_000.0;
const MIN_REPORTED_P99_US: f64 = 10_000.0;

fn median_delay(periods: &[&PeriodMetrics]) -> ClientDelay {
    ClientDelay {
        mean_us: upper_median(periods.iter().map(|period| period.client_delay.mean_us))
            .unwrap_or_default(),
        p99_us: upper_median(periods.iter().map(|period| period.client_delay.p99_us))
            .unwrap_or_default(),
    }
}

/// The A-A control: compares neighbouring periods of the same variant. There is no true difference
/// to find.
///
/// The primary metrics, over the periods of the first variant and those of `variant`.
fn compare_with_itself(
    compared: &VariantComparisons,
    file: &ExperimentFile,
    variant: usize,
) -> Result<Vec<ReportedMetric>, StatsError> {
    let mut pairs = neighbouring_periods(compared, 0);
    pairs.extend(neighbouring_periods(compared, variant));

    let orders =
        Vec::from_iter(pairs.iter().map(|pair| {
            if pair.baseline < pair.candidate { PairOrder::Ab } else { PairOrder::Ba }
        }));
    let tests = PairTests {
        permutations: RandomizationTest::new(&orders, file.seed),
        design: InferenceDesign::FIXED_SAMPLE,
        variants: VariantNames { a: "one half", b: "the other half" },
        p_among_experiments: 0.0,
    };
    let baseline = Vec::from_iter(pairs.iter().map(|pair| &compared.period_metrics[pair.baseline]));
    let candidate =
        Vec::from_iter(pairs.iter().map(|pair| &compared.period_metrics[pair.candidate]));
    let halves = Sides::new(baseline.as_slice(), candidate.as_slice());

    let metrics = primary_metrics(&file.margins);
    let family = metrics.iter().filter_map(|metric| paired_values(metric, halves));
    let samples = Samples::new([], [], compared_measure(compared.has_different_clocks));
    Ok(report_without_gate(&tests, &samples, tests.test_family(family.collect())?))
}

/// Pairs of a variant's included periods, as their indexes in the file.
fn neighbouring_periods(compared: &VariantComparisons, variant: usize) -> Vec<Sides<usize>> {
    let periods =
        Vec::from_iter(compared.pairs.iter().filter_map(|pair| pair.get(variant).copied()));
    let pairs = aa_control_pairs(periods.len()).into_iter();
    pairs.filter_map(|pair| pair.map(|index| periods.get(index).copied()).transpose()).collect()
}

/// The label and the ratios of each group of operations that has any. Both sides of `periods` are
/// in the order of their pairs.
fn ratios_by_group(
    periods: Sides<&[&PeriodMetrics]>,
    seed: u64,
) -> Result<Vec<(String, Vec<VariantPercentileRatio>)>, StatsError> {
    let mut by_group = Vec::new();
    for group in OperationGroup::IN_ORDER {
        let latencies = |period: &PeriodMetrics| period.group_latencies(group).successes.clone();
        let pairs = periods.baseline.iter().zip(periods.candidate);
        let samples = Vec::from_iter(pairs.map(|(a, b)| (latencies(a), latencies(b))));

        let mut ratios = Vec::new();
        for point in log_ratios_by_percentile(&samples, seed)? {
            ratios.push(VariantPercentileRatio {
                p: point.p,
                pairs: point.pairs as u32,
                ratio: point.estimate.map(libm::exp),
                ci95: point.ci95.map(to_ratios),
                band: point.simultaneous.map(to_ratios),
                p_corrected: Some(point.p_adjusted).filter(|p| p.is_finite()),
            });
        }
        if ratios.iter().any(|point| point.ratio.is_some()) {
            by_group.push((group.label().to_string(), ratios));
        }
    }
    Ok(by_group)
}

#[cfg(test)]
pub(super) mod tests {
    use fwit_plan::plan::preset_plan;

    use super::super::merge::tests::sample_period;
    use super::super::model::stickiness_experiment;
    use super::super::view::ReportedVerdict;
    use super::*;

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

    fn conclusion_of(compared: &VariantComparisons) -> Conclusion<'_> {
        Conclusion::new(&[&compared.judged[0].shown])
    }

    #[test]
    fn the_levels_are_the_means_of_the_periods_and_the_change_is_theirs() {
        let mut file = experiment_with_slowdown(1.5);
        // With more pairs in one order, the adjusted ratio is not that of the means.
        file.periods.truncate(18);
        let compared = compare_variants_with_first(&file).unwrap();
        let ReportedMetric { judged, tests, values } = &compared.judged[0].primaries[1];
        let means = values.as_ref().map(|it| it.iter().product::<f64>().powf(1.0 / 9.0));
        for (shown, mean) in judged.estimate.values.into_iter().zip(means) {
            assert!((shown / mean - 1.0).abs() < 1e-9, "{shown} against {mean}");
        }
        assert!((judged.estimate.ratio - means.candidate / means.baseline).abs() < 1e-9);
        assert!((judged.estimate.ratio - tests.adjusted_ratio).abs() > 1e-6);
        let json = serde_json::to_value(compared.json.primary_metrics()).unwrap();
        assert_eq!(json[1]["ratio"], judged.estimate.ratio);
    }

    #[test]
    fn detects_latency_difference_and_equivalent_throughput() {
        let compared = compare_variants_with_first(&experiment_with_slowdown(1.5)).unwrap();
        let c = &compared.judged[0];
        let names: Vec<&str> = c.primaries.iter().map(|m| m.metric().name.as_str()).collect();
        assert_eq!(names, crate::experiment::PRIMARY_METRIC_NAMES);
        let read = &c.primaries[1];
        assert_eq!(
            (read.tests.verdict, read.tests.pairs, read.judged.estimate.looks_better()),
            (ReportedVerdict::Different, 10, false)
        );
        let [low, high] = read.interval_of_ratio().unwrap();
        assert!(
            low < 1.5 && 1.5 < high && (read.tests.adjusted_ratio - 1.5).abs() < 0.05,
            "{read:?}"
        );
        assert!(read.tests.p <= read.tests.p_corrected && read.tests.p_corrected < 0.05);
        assert_eq!(c.primaries[0].tests.verdict, ReportedVerdict::NoRelevantDifference);
        assert_eq!(conclusion_of(&compared).cost(), Some(&read.judged));
        assert!(read.tests.text.contains("sticky is 5"), "{}", read.tests.text);
        assert!(
            read.tests.text.contains("% slower than not sticky (95 % confidence interval +"),
            "{}",
            read.tests.text
        );
        // Comparing a variant with itself shows no difference.
        assert_eq!(c.control.len(), 5);
        assert!(
            c.control.iter().all(|m| m.tests.verdict != ReportedVerdict::Different),
            "{:?}",
            c.control
        );
        assert_eq!(c.control[1].tests.pairs, 10);
        // The shift is the same at all percentiles.
        let shift = serde_json::to_value(&compared.json).unwrap()[0]["shift"].take();
        let shift: Vec<(String, Vec<VariantPercentileRatio>)> =
            serde_json::from_value(shift).unwrap();
        assert_eq!(
            shift.iter().map(|s| s.0.as_str()).collect::<Vec<_>>(),
            ["reads", "writes", "all operations"]
        );
        let median = shift[0].1.iter().find(|p| p.p == 0.5).unwrap();
        assert!((median.ratio.unwrap() - 1.5).abs() < 0.05 && median.band.is_some());
    }

    #[test]
    fn reports_no_difference_for_equal_variants() {
        let compared = compare_variants_with_first(&experiment_with_slowdown(1.0)).unwrap();
        let c = &compared.judged[0];
        assert!(
            c.primaries.iter().all(|m| m.tests.verdict != ReportedVerdict::Different),
            "{:?}",
            conclusion_of(&compared)
        );
    }

    #[test]
    fn compares_only_complete_valid_pairs() {
        let mut file = experiment_with_slowdown(1.5);
        file.periods[4].invalid = Some("the leader changed".into());
        let compared = compare_variants_with_first(&file).unwrap();
        assert_eq!((compared.pairs.len(), compared.judged[0].primaries[0].tests.pairs), (9, 9));
        for period in &mut file.periods[4..] {
            period.invalid = Some("no".into());
        }
        let few = compare_variants_with_first(&file).unwrap();
        let certainty = conclusion_of(&few).cost().map(|it| it.verdict.certainty());
        assert_eq!(certainty, Some(crate::judgement::Certainty::Unconfirmed));
        file.periods.clear();
        assert_eq!(
            conclusion_of(&compare_variants_with_first(&file).unwrap()),
            Conclusion::NoValues
        );
    }

    #[test]
    fn swapping_variants_inverts_every_ratio() {
        let mut file = experiment_with_slowdown(1.3);
        let straight = compare_variants_with_first(&file).unwrap().judged.remove(0);
        file.variants.reverse();
        for period in &mut file.periods {
            period.variant = 1 - period.variant;
        }
        let swapped = compare_variants_with_first(&file).unwrap().judged.remove(0);
        for (s, t) in straight.primaries.iter().zip(&swapped.primaries) {
            assert!((s.judged.estimate.ratio * t.judged.estimate.ratio - 1.0).abs() < 1e-9);
            let (s, t) = (&s.tests, &t.tests);
            assert!((s.adjusted_ratio * t.adjusted_ratio - 1.0).abs() < 1e-9);
            assert_eq!((s.p, s.verdict), (t.p, t.verdict));
        }
    }
}
