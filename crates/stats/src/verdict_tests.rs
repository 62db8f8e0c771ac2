//! Tests of `verdict`.

use super::*;
use crate::design::PairOrder;
use proptest::prelude::*;

const VARIANTS: VariantNames<'static> = VariantNames { a: "random", b: "sticky" };

fn alternating_randomization_test(n: usize) -> RandomizationTest {
    let order = |i: usize| if i.is_multiple_of(2) { PairOrder::Ab } else { PairOrder::Ba };
    RandomizationTest::new(&(0..n).map(order).collect::<Vec<_>>(), 1)
}

/// Log ratios spread evenly around `centre`.
fn evenly_spread_comparison(centre: f64, spread: f64, n: usize) -> PairedComparison {
    let at = |i: usize| centre + spread * (i as f64 / (n - 1) as f64 - 0.5);
    alternating_randomization_test(n).compare_variants((0..n).map(at).collect()).unwrap()
}

fn evaluate_single_metric(
    metric: &ComparedMetric,
    c: &PairedComparison,
    design: InferenceDesign,
) -> MetricVerdict {
    evaluate_metric_family(
        &alternating_randomization_test(c.log_ratios.len()),
        &[(metric, c)],
        design,
        VARIANTS,
    )
    .unwrap()
    .remove(0)
}

#[test]
fn produces_each_verdict_and_its_text() {
    let m = ComparedMetric::latency("read", 0.5);
    let evaluate = |centre, spread| {
        evaluate_single_metric(
            &m,
            &evenly_spread_comparison(centre, spread, 10),
            InferenceDesign::FIXED_SAMPLE,
        )
    };
    let j = evaluate(0.10, 0.02);
    assert_eq!(j.verdict, MarginVerdict::LargerThanMargin);
    assert!(
        j.text
            .starts_with("read p50: sticky is 11 % slower than random (95 % confidence interval +"),
        "{}",
        j.text
    );
    let j = evaluate(-0.10, 0.02);
    assert!(j.text.starts_with("read p50: sticky is 9.5"), "{}", j.text);
    assert!(j.text.contains("faster than random (95 % confidence interval −"), "{}", j.text);
    let j = evaluate(0.05, 0.03);
    assert_eq!(j.verdict, MarginVerdict::MarginUndecided);
    assert!(
        j.text.ends_with("; whether by more than your margin of 5 % is inconclusive"),
        "{}",
        j.text
    );
    let j = evaluate(0.02, 0.01);
    assert_eq!(j.verdict, MarginVerdict::SmallerThanMargin);
    assert!(j.text.ends_with("; that is less than your margin of 5 %"), "{}", j.text);
    let j = evaluate(0.0, 0.02);
    assert_eq!(j.verdict, MarginVerdict::Equivalent);
    assert!(
        j.text.starts_with(
            "read p50: no relevant difference (within \u{b1}5 %; 95 % confidence interval"
        ),
        "{}",
        j.text
    );
    let j = evaluate(0.02, 0.40);
    assert_eq!(j.verdict, MarginVerdict::Inconclusive);
    assert!(j.text.contains("; about ") && j.text.contains("would show a difference of 7.6 %"));
    // Differences of more than 50 % are described as factors, in both directions.
    let twice = evaluate(std::f64::consts::LN_2, 0.02);
    assert!(twice.text.contains("sticky is 2.0× slower than random"), "{}", twice.text);
    let half = evaluate(-std::f64::consts::LN_2, 0.02);
    assert!(half.text.contains("sticky is 2.0× faster than random"), "{}", half.text);
    let rate = evaluate_single_metric(
        &ComparedMetric::throughput(),
        &evenly_spread_comparison(-3.0, 0.02, 10),
        InferenceDesign::FIXED_SAMPLE,
    );
    assert!(rate.text.contains("sticky is 95 % lower than random"));
}

#[test]
fn metrics_have_default_margins_and_names() {
    let margin = |p| ComparedMetric::latency("write", p).margin;
    assert_eq!(
        (margin(0.5), margin(0.9), margin(0.99), ComparedMetric::throughput().margin),
        (0.05, 0.10, 0.20, 0.05)
    );
    assert_eq!(ComparedMetric::latency("write", 0.999).name, "write p99.9");
    assert_eq!(ComparedMetric::latency("write", 0.99).name, "write p99");
}

/// Six pairs are enough to show a difference in five metrics. With three variants, it takes nine.
#[test]
fn multiple_comparisons_need_more_pairs() {
    let m = ComparedMetric::throughput();
    let clear = |n: usize, comparisons| {
        let compared: Vec<PairedComparison> =
            (0..5).map(|_| evenly_spread_comparison(0.2, 0.02, n)).collect();
        let family: Vec<_> = compared.iter().map(|c| (&m, c)).collect();
        let basis = InferenceDesign { comparisons, ..InferenceDesign::FIXED_SAMPLE };
        evaluate_metric_family(&alternating_randomization_test(n), &family, basis, VARIANTS)
            .unwrap()
    };
    for j in clear(6, 1) {
        assert_eq!((j.verdict, j.p), (MarginVerdict::LargerThanMargin, 2.0 / 64.0));
    }
    assert!(
        clear(8, 2).iter().all(|j| j.p == 4.0 / 70.0 && j.verdict == MarginVerdict::Inconclusive)
    );
    assert!(clear(9, 2).iter().all(|j| j.verdict == MarginVerdict::LargerThanMargin));
    assert!(
        evaluate_metric_family(
            &alternating_randomization_test(6),
            &[],
            InferenceDesign::FIXED_SAMPLE,
            VARIANTS
        )
        .unwrap()
        .is_empty()
    );
}

#[test]
fn too_few_pairs_are_inconclusive() {
    let m = ComparedMetric::throughput();
    let one_pair = evaluate_single_metric(
        &m,
        &alternating_randomization_test(1).compare_variants(vec![0.7]).unwrap(),
        InferenceDesign::FIXED_SAMPLE,
    );
    assert_eq!(
        (one_pair.verdict, one_pair.sample_size_advice),
        (MarginVerdict::Inconclusive, None)
    );
    assert!(
        one_pair.text.contains("no 95 % confidence interval yet")
            && one_pair.text.ends_with("more pairs are needed")
    );
    let five_pairs = evaluate_single_metric(
        &m,
        &evenly_spread_comparison(0.3, 0.01, 5),
        InferenceDesign::FIXED_SAMPLE,
    );
    assert_eq!(five_pairs.verdict, MarginVerdict::Inconclusive);
    assert!(five_pairs.text.contains("about 1 more pair would show"), "{}", five_pairs.text);
}

/// After an interim analysis, only e-values are used. Without random orders, there is neither an
/// interval nor a difference.
#[test]
fn sequential_design_uses_only_e_values() {
    let m = ComparedMetric::throughput();
    let sequential = InferenceDesign {
        is_sequential: true,
        random_order: true,
        ..InferenceDesign::FIXED_SAMPLE
    };
    let far = evenly_spread_comparison(0.3, 0.02, 12);
    let j = evaluate_single_metric(&m, &far, sequential);
    assert_eq!(j.verdict, MarginVerdict::LargerThanMargin);
    assert!(j.log_e.unwrap() > log_e_threshold(1, 1));
    let without =
        evaluate_single_metric(&m, &far, InferenceDesign { random_order: false, ..sequential });
    assert_eq!((without.verdict, without.log_e), (MarginVerdict::Inconclusive, None));
    assert!(without.text.contains("no 95 % confidence interval yet"));
    let few = evaluate_single_metric(&m, &evenly_spread_comparison(0.3, 0.02, 6), sequential);
    assert_eq!(few.verdict, MarginVerdict::Inconclusive);
    let same: Vec<f64> = (0..20).map(|i| 0.002 * f64::from(i * 7 % 5 - 2)).collect();
    let same = evaluate_single_metric(
        &m,
        &alternating_randomization_test(20).compare_variants(same).unwrap(),
        sequential,
    );
    assert_eq!(same.verdict, MarginVerdict::Equivalent);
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
        let j = evaluate_single_metric(&ComparedMetric::throughput(), &c, InferenceDesign::FIXED_SAMPLE);
        let (margin, i) = (libm::log(1.05), c.ci95.unwrap());
        if j.verdict.is_difference() {
            prop_assert!(i.excludes_zero() && j.p <= SIGNIFICANCE_LEVEL);
        }
        match j.verdict {
            MarginVerdict::LargerThanMargin => prop_assert!(i.low > margin || i.high < -margin),
            MarginVerdict::SmallerThanMargin | MarginVerdict::Equivalent => prop_assert!(j.p_equivalence <= SIGNIFICANCE_LEVEL),
            MarginVerdict::MarginUndecided | MarginVerdict::Inconclusive => prop_assert!(j.p_equivalence > SIGNIFICANCE_LEVEL),
        }
        prop_assert!(!j.text.contains("no difference"));
    }

    #[test]
    fn swapping_the_variants_preserves_verdict_and_p(d in prop::collection::vec(-0.2_f64..0.3, 6..14)) {
        let n = d.len();
        let orders: Vec<PairOrder> =
            (0..n).map(|i| if i.is_multiple_of(2) { PairOrder::Ba } else { PairOrder::Ab }).collect();
        let turned = RandomizationTest::new(&orders, 1);
        let m = ComparedMetric::throughput();
        let straight = evaluate_single_metric(&m, &alternating_randomization_test(n).compare_variants(d.clone()).unwrap(), InferenceDesign::FIXED_SAMPLE);
        let c = turned.compare_variants(d.iter().map(|v| -v).collect()).unwrap();
        let back = evaluate_metric_family(&turned, &[(&m, &c)], InferenceDesign::FIXED_SAMPLE, VARIANTS).unwrap().remove(0);
        prop_assert_eq!(straight.verdict, back.verdict);
        prop_assert!((straight.p - back.p).abs() < 1e-9);
    }
}
