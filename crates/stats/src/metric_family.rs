//! Tests the metrics of one comparison together, for a difference and for equivalence.
//!
//! A difference is shown if its p is at most 0.05, corrected for all primary metrics and all
//! comparisons with the first variant. Equivalence is shown if the p of equivalence, with the same
//! correction, is at most 0.05. A large p-value alone never leads to "no relevant difference",
//! because equivalence has to be shown (two one-sided tests; Schuirmann 1987). Margins are set
//! before the run.
//!
//! If pairs were added after an interim analysis, or the experiment stopped as soon as it was
//! decided, the e-process replaces both p-values: see [`super::e_process`].

use crate::e_process;
use crate::error::StatsError;
use crate::paired::LogRatioInterval;
use crate::power::{PLANNED_EFFECT_IN_MARGINS, RequiredPairs, pairs_needed};
use crate::randomization::{PairedComparison, RandomizationTest};

/// The results of one metric's tests.
#[derive(Debug, Clone, PartialEq)]
pub struct MetricTests {
    pub is_different: bool,
    pub is_equivalent: bool,
    /// Whether the whole confidence interval is outside the margin.
    pub is_beyond_margin: bool,
    /// p of the difference, corrected for the other metrics and comparisons.
    pub p: f64,
    /// p of equivalence, with the same correction.
    pub p_equivalence: f64,
    /// ln of the largest e-value so far, if all orders were random.
    pub log_e: Option<f64>,
    /// The 95 % confidence interval that matches the tests. After an interim analysis, it is the
    /// anytime-valid one.
    pub interval: Option<LogRatioInterval>,
    /// The number of additional pairs that would show a difference which this experiment is too
    /// small for, based on the spread of its pairs. `None` if there are too few pairs to calculate
    /// it.
    pub sample_size_advice: Option<SampleSizeAdvice>,
}

/// The significance level of all tests.
pub const SIGNIFICANCE_LEVEL: f64 = 0.05;

/// The design of an experiment, as far as its tests depend on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InferenceDesign {
    /// The number of comparisons with the first variant.
    pub comparisons: usize,
    /// Whether the order of each pair was random, as by a fair coin. Only then are there e-values.
    pub random_order: bool,
    /// Whether pairs were added after an interim analysis, or the experiment stopped as soon as it
    /// was decided. If so, only e-values are used.
    pub is_sequential: bool,
    /// The minimum number of pairs that can show a difference.
    pub min_pairs: u64,
}

impl InferenceDesign {
    /// One comparison with a fixed number of pairs, and no interim analysis.
    pub const FIXED_SAMPLE: InferenceDesign =
        InferenceDesign { comparisons: 1, random_order: false, is_sequential: false, min_pairs: 6 };
}

/// ln of the smallest e-value that shows a difference at any time, for this number of metrics and
/// comparisons.
pub fn log_e_threshold(metrics: usize, comparisons: usize) -> f64 {
    libm::log((metrics * comparisons).max(1) as f64 / SIGNIFICANCE_LEVEL)
}

/// Tests all metrics of one comparison. Each has its margin as a log ratio. A difference is
/// reported only if its p is significant. This p is corrected for the other metrics by testing them
/// with the same random orders, and multiplied by the number of comparisons. If only e-values are
/// used (see [`InferenceDesign::is_sequential`]), the e-value has to be large enough instead.
/// Without a correction, about every fifth experiment with five metrics would report a difference
/// where there is none.
pub fn evaluate_metric_family(
    test: &RandomizationTest,
    family: &[(f64, &PairedComparison)],
    design: InferenceDesign,
) -> Result<Vec<MetricTests>, StatsError> {
    let ratios: Vec<&[f64]> = family.iter().map(|(_, c)| c.log_ratios.as_slice()).collect();
    let with_margins: Vec<(&[f64], f64)> =
        family.iter().map(|(margin, c)| (c.log_ratios.as_slice(), *margin)).collect();
    let p_values = test.adjusted_p_values(&ratios)?;
    let equivalence_p_values = test.adjusted_equivalence_p_values(&with_margins)?;
    let comparisons = design.comparisons.max(1);
    let correct_for_comparisons = |p: f64| (p * comparisons as f64).min(1.0);
    let threshold = log_e_threshold(family.len(), design.comparisons);

    let mut results = Vec::with_capacity(family.len());
    for (index, &(margin, comparison)) in family.iter().enumerate() {
        // The corrected p is never smaller than the metric's own, so that the test can't
        // contradict the interval.
        let p = correct_for_comparisons(p_values[index]).max(comparison.p);
        let p_equivalence = correct_for_comparisons(equivalence_p_values[index]);
        let log_e = if design.random_order {
            let path = e_process::log_e_values_for_difference(&comparison.log_ratios, margin)?;
            Some(e_process::max_log_e_value(&path))
        } else {
            None
        };
        let Decision { is_different, is_equivalent, interval } = if design.is_sequential {
            decide_by_e_values(&comparison.log_ratios, margin, log_e, threshold)?
        } else {
            Decision {
                is_different: p <= SIGNIFICANCE_LEVEL,
                is_equivalent: p_equivalence <= SIGNIFICANCE_LEVEL,
                interval: comparison.ci95,
            }
        };
        let tests = family.len() * comparisons;
        results.push(MetricTests {
            is_different,
            is_equivalent,
            is_beyond_margin: interval.is_some_and(|ends| ends.low > margin || ends.high < -margin),
            p,
            p_equivalence,
            log_e,
            interval,
            sample_size_advice: advise_sample_size(margin, comparison, tests, design.min_pairs),
        });
    }
    Ok(results)
}

/// What one metric's data show, and the confidence interval of the same method.
#[derive(Default)]
struct Decision {
    is_different: bool,
    is_equivalent: bool,
    interval: Option<LogRatioInterval>,
}

/// `log_e` is the evidence for a difference. It is `None` if the orders were not random, and
/// nothing is shown then.
fn decide_by_e_values(
    log_ratios: &[f64],
    margin: f64,
    log_e: Option<f64>,
    threshold: f64,
) -> Result<Decision, StatsError> {
    let equivalence_path = e_process::log_e_values_for_equivalence(log_ratios, margin)?;
    let Some(log_e) = log_e else { return Ok(Decision::default()) };
    Ok(Decision {
        is_different: log_e >= threshold,
        is_equivalent: e_process::max_log_e_value(&equivalence_path) >= threshold,
        interval: e_process::anytime_valid_interval(log_ratios, margin, SIGNIFICANCE_LEVEL)?,
    })
}

/// Advice to add more pairs than this is not shown.
const MAX_ADVISED_PAIRS: u64 = 50;

/// The number of additional pairs needed to show a true difference of a given size.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct SampleSizeAdvice {
    /// The difference as a ratio, minus 1. Always above 0.
    pub effect: f64,
    /// Pairs needed in addition to the existing ones.
    pub additional: RequiredPairs,
}

/// The additional pairs needed to show a difference of 1.5 margins, or the observed difference if
/// that is larger. If there are enough pairs for this already, the advice is for 1 margin, then for
/// half a margin. `None` if more than [`MAX_ADVISED_PAIRS`] pairs are needed.
fn advise_sample_size(
    log_margin: f64,
    comparison: &PairedComparison,
    tests: usize,
    min_pairs: u64,
) -> Option<SampleSizeAdvice> {
    let existing_pairs = comparison.log_ratios.len() as u64;
    let plan_for = |margins: f64| {
        let effect = (margins * log_margin).max(comparison.estimate.abs());
        let needed = pairs_needed(
            comparison.sd,
            comparison.degrees_of_freedom,
            effect,
            SIGNIFICANCE_LEVEL / tests as f64,
            min_pairs,
        )
        .ok()?;
        let pairs = needed.pairs.checked_sub(existing_pairs).filter(|more| *more > 0)?;
        let more = RequiredPairs { pairs, upper_bound: needed.upper_bound - existing_pairs };
        Some(SampleSizeAdvice { effect: libm::expm1(effect), additional: more })
    };
    let advice = [PLANNED_EFFECT_IN_MARGINS, 1.0, 0.5].into_iter().find_map(plan_for);
    advice.filter(|advice| advice.additional.pairs <= MAX_ADVISED_PAIRS)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::design::PairOrder;

    /// ln(1.05).
    const MARGIN: f64 = 0.048_790_164_169_432;

    fn alternating_randomization_test(n: usize) -> RandomizationTest {
        let order = |i: usize| if i.is_multiple_of(2) { PairOrder::Ab } else { PairOrder::Ba };
        RandomizationTest::new(&(0..n).map(order).collect::<Vec<_>>(), 1)
    }

    /// Log ratios spread evenly around `centre`.
    fn evenly_spread_comparison(centre: f64, spread: f64, n: usize) -> PairedComparison {
        let at = |i: usize| centre + spread * (i as f64 / (n - 1) as f64 - 0.5);
        alternating_randomization_test(n).compare_variants((0..n).map(at).collect()).unwrap()
    }

    fn evaluate_single_metric(c: &PairedComparison, design: InferenceDesign) -> MetricTests {
        let test = alternating_randomization_test(c.log_ratios.len());
        evaluate_metric_family(&test, &[(MARGIN, c)], design).unwrap().remove(0)
    }

    fn is_inconclusive(tests: &MetricTests) -> bool {
        !tests.is_different && !tests.is_equivalent
    }

    #[test]
    fn difference_and_equivalence_are_tested_separately() {
        for (centre, spread, is_different, is_equivalent, is_beyond_margin) in [
            (0.10, 0.02, true, false, true),
            (-0.10, 0.02, true, false, true),
            (0.05, 0.03, true, false, false),
            (0.02, 0.01, true, true, false),
            (0.0, 0.02, false, true, false),
            (0.02, 0.40, false, false, false),
        ] {
            let comparison = evenly_spread_comparison(centre, spread, 10);
            let tests = evaluate_single_metric(&comparison, InferenceDesign::FIXED_SAMPLE);
            assert_eq!(
                (tests.is_different, tests.is_equivalent, tests.is_beyond_margin),
                (is_different, is_equivalent, is_beyond_margin),
                "{centre} ± {spread}"
            );
        }
    }

    /// Six pairs are enough to show a difference in five metrics. With three variants, it takes nine.
    #[test]
    fn multiple_comparisons_need_more_pairs() {
        let clear = |n: usize, comparisons| {
            let compared: Vec<PairedComparison> =
                (0..5).map(|_| evenly_spread_comparison(0.2, 0.02, n)).collect();
            let family: Vec<_> = compared.iter().map(|c| (MARGIN, c)).collect();
            let basis = InferenceDesign { comparisons, ..InferenceDesign::FIXED_SAMPLE };
            evaluate_metric_family(&alternating_randomization_test(n), &family, basis).unwrap()
        };
        for j in clear(6, 1) {
            assert_eq!((j.is_different && j.is_beyond_margin, j.p), (true, 2.0 / 64.0));
        }
        assert!(clear(8, 2).iter().all(|j| j.p == 4.0 / 70.0 && is_inconclusive(j)));
        assert!(clear(9, 2).iter().all(|j| j.is_different && j.is_beyond_margin));
        assert!(
            evaluate_metric_family(
                &alternating_randomization_test(6),
                &[],
                InferenceDesign::FIXED_SAMPLE
            )
            .unwrap()
            .is_empty()
        );
    }

    #[test]
    fn too_few_pairs_are_inconclusive() {
        let one_pair = evaluate_single_metric(
            &alternating_randomization_test(1).compare_variants(vec![0.7]).unwrap(),
            InferenceDesign::FIXED_SAMPLE,
        );
        assert!(is_inconclusive(&one_pair));
        assert_eq!((one_pair.interval, one_pair.sample_size_advice), (None, None));
        let five_pairs = evaluate_single_metric(
            &evenly_spread_comparison(0.3, 0.01, 5),
            InferenceDesign::FIXED_SAMPLE,
        );
        assert!(is_inconclusive(&five_pairs));
        assert_eq!(five_pairs.sample_size_advice.unwrap().additional.pairs, 1);
    }

    /// After an interim analysis, only e-values are used. Without random orders, there is neither an
    /// interval nor a difference.
    #[test]
    fn sequential_design_uses_only_e_values() {
        let sequential = InferenceDesign {
            is_sequential: true,
            random_order: true,
            ..InferenceDesign::FIXED_SAMPLE
        };
        let far = evenly_spread_comparison(0.3, 0.02, 12);
        let j = evaluate_single_metric(&far, sequential);
        assert!(j.is_different && j.is_beyond_margin);
        assert!(j.log_e.unwrap() > log_e_threshold(1, 1));
        let without =
            evaluate_single_metric(&far, InferenceDesign { random_order: false, ..sequential });
        assert!(is_inconclusive(&without) && without.log_e.is_none());
        assert!(without.interval.is_none());
        let few = evaluate_single_metric(&evenly_spread_comparison(0.3, 0.02, 6), sequential);
        assert!(is_inconclusive(&few));
        let same: Vec<f64> = (0..20).map(|i| 0.002 * f64::from(i * 7 % 5 - 2)).collect();
        let same = evaluate_single_metric(
            &alternating_randomization_test(20).compare_variants(same).unwrap(),
            sequential,
        );
        assert!(same.is_equivalent && !same.is_different);
        // With five metrics and two variants, e-values have to be at least 100.
        assert!((libm::exp(log_e_threshold(5, 1)) - 100.0).abs() < 1e-9);
    }

    #[test]
    fn borderline_significant_interval_excludes_zero() {
        let d = [
            0.173_731_897_8,
            -0.087_128_724_3,
            0.0,
            -0.145_900_121_4,
            0.0,
            0.268_604_335_7,
            -0.288_535_558_9,
            -0.165_608_553_5,
            0.178_100_646_5,
            -0.101_169_734,
            0.214_517_368_8,
            -0.130_020_643_9,
            0.221_767_659_3,
        ];
        for sign in [1.0, -1.0] {
            let c = alternating_randomization_test(d.len())
                .compare_variants(d.map(|v| sign * (v - 0.076_441_763)).into())
                .unwrap();
            assert!(c.p <= SIGNIFICANCE_LEVEL && c.ci95.unwrap().excludes_zero(), "{c:?}");
        }
    }

    proptest! {
        #[test]
        fn verdict_never_contradicts_its_interval(
            d in prop::collection::vec(-0.3_f64..0.3, 6..16), shift in -0.2_f64..0.2,
        ) {
            let n = d.len();
            let c = alternating_randomization_test(n).compare_variants(d.into_iter().map(|v| v + shift).collect()).unwrap();
            let j = evaluate_single_metric(&c, InferenceDesign::FIXED_SAMPLE);
    let margin = libm::log(1.05);
    let i = c.ci95.unwrap();
            if j.is_different {
                prop_assert!(i.excludes_zero() && j.p <= SIGNIFICANCE_LEVEL);
            }
            prop_assert_eq!(j.is_beyond_margin, i.low > margin || i.high < -margin);
            prop_assert_eq!(j.is_equivalent, j.p_equivalence <= SIGNIFICANCE_LEVEL);
        }

        #[test]
        fn swapping_the_variants_preserves_verdict_and_p(d in prop::collection::vec(-0.2_f64..0.3, 6..14)) {
            let n = d.len();
            let orders: Vec<PairOrder> =
                (0..n).map(|i| if i.is_multiple_of(2) { PairOrder::Ba } else { PairOrder::Ab }).collect();
            let turned = RandomizationTest::new(&orders, 1);
            let straight = evaluate_single_metric(&alternating_randomization_test(n).compare_variants(d.clone()).unwrap(), InferenceDesign::FIXED_SAMPLE);
            let c = turned.compare_variants(d.iter().map(|v| -v).collect()).unwrap();
            let back = evaluate_metric_family(&turned, &[(MARGIN, &c)], InferenceDesign::FIXED_SAMPLE).unwrap().remove(0);
            prop_assert_eq!((straight.is_different, straight.is_equivalent), (back.is_different, back.is_equivalent));
            prop_assert!((straight.p - back.p).abs() < 1e-9);
        }
    }
}
