//! The A-A control: compares neighbouring periods of the same variant. There is no true difference
//! to find.

use fwit_quantities::sides::Sides;
use fwit_stats::design::{PairOrder, aa_control_pairs};
use fwit_stats::error::StatsError;
use fwit_stats::metric_family::InferenceDesign;
use fwit_stats::randomization::RandomizationTest;

use super::{VariantComparisons, compared_measure};
use crate::experiment::evidence::paired_values;
use crate::experiment::format::{ExperimentFile, MetricComparison};
use crate::experiment::metric_text::VariantNames;
use crate::experiment::metrics::primary_metrics;
use crate::experiment::paired::PairTests;
use crate::experiment::tested_evidence::report_without_gate;
use crate::judgement::EvidenceBuilder;

/// The primary metrics, over the periods of the first variant and those of `variant`.
pub(super) fn compare_with_itself(
    compared: &VariantComparisons,
    file: &ExperimentFile,
    variant: usize,
) -> Result<Vec<MetricComparison>, StatsError> {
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

    let selectors = primary_metrics();
    let family = selectors.iter().filter_map(|selector| paired_values(file, selector, halves));
    let builder = EvidenceBuilder::new([], [], compared_measure(compared.has_different_clocks));
    Ok(report_without_gate(&tests, &builder, tests.test_family(family.collect())?))
}

/// Pairs of a variant's included periods, as their indexes in the file.
fn neighbouring_periods(compared: &VariantComparisons, variant: usize) -> Vec<Sides<usize>> {
    let periods =
        Vec::from_iter(compared.pairs.iter().filter_map(|pair| pair.get(variant).copied()));
    let pairs = aa_control_pairs(periods.len()).into_iter();
    pairs.filter_map(|pair| pair.map(|index| periods.get(index).copied()).transpose()).collect()
}
