//! Compares each variant with the first, pair by pair.

mod control;
mod listing;
mod periods;
mod shift;
mod warnings;

use fwit_quantities::sample::{Measure, TimeSourceCounts};
use fwit_quantities::sides::Sides;
use fwit_run_file::RunFileError;
use fwit_stats::design::PairOrder;
use fwit_stats::error::StatsError;
use fwit_stats::metric_family::InferenceDesign;
use fwit_stats::randomization::RandomizationTest;

use self::listing::{MetricReports, report_metrics};
use self::periods::{count_periods, period_indexes_of_included_pairs};
use self::warnings::list_warnings;
use super::evidence::{PairEstimator, TestedEvidence};
use super::format::{ExperimentFile, PeriodRecord};
use super::metric_text::VariantNames;
use super::metrics::{PeriodMetrics, exploratory_metrics, extract_period_metrics};
use super::model::{min_pairs_for_period_order, min_pairs_for_significance};
use super::paired::PairTests;
use super::pooled_tails::VariantPeriods;
use super::responses;
use super::view::VariantComparison;
use crate::checks::Check;
use crate::judgement::caveat::Caveats;
use crate::judgement::sentence::describe_conclusion;
use crate::judgement::{Conclusion, Judgement, Policy, judge};

/// The comparisons of an experiment, with the metrics of its periods and the included pairs.
#[derive(Clone, Debug, Default)]
pub struct VariantComparisons {
    /// Each variant compared with the first.
    pub comparisons: Vec<VariantComparison>,
    /// One for each comparison.
    pub(super) judgements: Vec<Judgement>,
    pub(super) checks: Vec<Check>,
    /// The warnings of all comparisons.
    pub(super) caveats: Caveats,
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
) -> Result<Vec<VariantComparison>, RunFileError> {
    Ok(compare_variants(file, Analysis::Interim)?.comparisons)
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
    Ok(out)
}

impl VariantComparisons {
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

        let tests = self.pair_tests(file, variant, analysis);
        let estimator =
            PairEstimator::new(file, variants, compared_measure(self.has_different_clocks));
        let TestedEvidence { evidence, tested } = match analysis {
            Analysis::Interim => estimator.primary_evidence(&tests)?,
            Analysis::Final { .. } => estimator.complete_evidence(&tests)?,
        };
        let judgement = judge(evidence, Policy::Gate);

        let MetricReports { mut listed, mut unlisted_tails } =
            report_metrics(&tests, &tested, &judgement);
        listed.extend(responses::report_main_shift(&tests, &judgement, runs)?);
        let min_pairs = min_pairs_for_significance(file.variants.len());
        let checks = Vec::from_iter(
            listed.iter().map(|(metric, verdict)| tests.check(metric, *verdict, min_pairs)),
        );
        let warnings = list_warnings(names, runs, periods);
        let mut comparison = VariantComparison {
            a: names.baseline.into(),
            b: names.candidate.into(),
            variant: variant as u32,
            headline: describe_comparison(file, self.pairs.len(), &judgement, names),
            warnings: warnings.lines(),
            orders: tests.permutations.order_counts(),
            excluded: indexes.map(|index| count_periods(file, index)),
            primaries: listed.into_iter().map(|(metric, _)| metric).collect(),
            exploratory: Vec::new(),
            control: Vec::new(),
            shift: Vec::new(),
        };
        if analysis != Analysis::Interim {
            let tests = PairTests { p_among_experiments: 0.0, ..tests };
            comparison.exploratory =
                estimator.report_each(&tests, &exploratory_metrics(&self.period_metrics))?;
            unlisted_tails
                .retain(|tail| comparison.exploratory.iter().all(|known| known.id != tail.id));
            comparison.exploratory.extend(unlisted_tails);
            comparison.control = control::compare_with_itself(self, file, variant)?;
            comparison.shift = shift::ratios_by_group(periods, file.seed)?;
        }
        self.checks.extend(checks);
        self.caveats.extend(warnings);
        self.comparisons.push(comparison);
        self.judgements.push(judgement);
        Ok(())
    }

    fn pair_tests<'a>(
        &self,
        file: &'a ExperimentFile,
        variant: usize,
        analysis: Analysis,
    ) -> PairTests<'a> {
        let design = inference_design_for(file);
        PairTests {
            permutations: RandomizationTest::new(&self.pair_orders(file, variant), file.seed),
            design: InferenceDesign {
                is_sequential: design.is_sequential || analysis == Analysis::Interim,
                ..design
            },
            variants: VariantNames { a: &file.variants[0].name, b: &file.variants[variant].name },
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

    /// The metrics of a variant's included periods.
    fn included_period_metrics(&self, variant: usize) -> Vec<&PeriodMetrics> {
        self.pairs.iter().filter_map(|pair| self.period_metrics.get(*pair.get(variant)?)).collect()
    }
}

/// The sentence that the file stores.
pub(super) fn describe_comparison(
    file: &ExperimentFile,
    pairs: usize,
    judgement: &Judgement,
    names: Sides<&str>,
) -> String {
    let needed = min_pairs_for_significance(file.variants.len());
    match Conclusion::new(&[judgement]) {
        _ if pairs == 0 => "No pair of periods was finished, so there is no result.".into(),
        Conclusion::Undecided if pairs < needed as usize => {
            format!("Not enough pairs for a verdict: {pairs} of {needed}.")
        }
        conclusion => describe_conclusion(conclusion, names, ""),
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
        assert!(c.headline.starts_with("Sticky: reads 5"), "{}", c.headline);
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
        assert!(headline.ends_with(" % slower (unconfirmed)."), "{headline}");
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
