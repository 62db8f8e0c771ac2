//! Tests of `metric_family`.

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
