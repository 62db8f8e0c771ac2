//! Tests of `randomization`. The reference values come from a separate numpy program, which follows
//! the definitions: it tries all 70 orders, and true differences in steps of 0.0005.

use PairOrder::{Ab, Ba};

use super::*;
use crate::random::RandomStream;

const ORDERS: [PairOrder; 8] = [Ab, Ba, Ab, Ba, Ba, Ab, Ab, Ba];
const FAMILY: [[f64; 8]; 3] = [
    [0.021, 0.034, -0.004, 0.018, 0.027, 0.009, 0.041, 0.013],
    [0.05, 0.012, 0.03, -0.02, 0.06, 0.01, 0.02, 0.044],
    [-0.01, 0.02, 0.005, 0.0, -0.015, 0.03, 0.012, -0.006],
];

fn assert_near(found: f64, expected: f64, tolerance: f64) {
    assert!((found - expected).abs() <= tolerance, "{found} is not {expected}");
}

#[test]
fn order_permutations_match_brute_force() {
    let test = RandomizationTest::new(&ORDERS, 1);
    assert!(test.permutes_orders);
    let expected = [
        (0.0192, 0.028_571_43, [0.0045, 0.0375], [0.009, 0.0305]),
        (0.02785, 0.085_714_29, [-0.005, 0.055], [0.005, 0.046]),
        (0.00395, 0.628_571_43, [-0.0125, 0.025], [-0.0065, 0.0155]),
    ];
    for (d, (estimate, p, ci95, ci90)) in FAMILY.iter().zip(expected) {
        let c = test.compare_variants(d.to_vec()).unwrap();
        assert_near(c.estimate, estimate, 1.1e-4);
        assert_near(c.p, p, 1e-8);
        for (found, [low, high]) in [(c.ci95.unwrap(), ci95), (c.ci90.unwrap(), ci90)] {
            assert_near(found.low, low, 6e-4);
            assert_near(found.high, high, 6e-4);
        }
    }
    let lists: Vec<&[f64]> = FAMILY.iter().map(<[f64; 8]>::as_slice).collect();
    let p = test.adjusted_p_values(&lists).unwrap();
    for (found, expected) in p.into_iter().zip([0.028_571_43, 0.142_857_14, 0.628_571_43]) {
        assert_near(found, expected, 1e-8);
    }
    let margins = [1.05_f64, 1.05, 1.2].map(libm::log);
    let with: Vec<(&[f64], f64)> = lists.into_iter().zip(margins).collect();
    let p = test.adjusted_equivalence_p_values(&with).unwrap();
    for (found, expected) in p.into_iter().zip([0.014_285_71, 0.028_571_43, 0.014_285_71]) {
        assert_near(found, expected, 1e-8);
    }
}

#[test]
fn sign_flips_match_brute_force() {
    let test = RandomizationTest::new(&ORDERS[..6], 1);
    assert!(!test.permutes_orders);
    let lists: Vec<&[f64]> = FAMILY.iter().map(|d| &d[..6]).collect();
    for (d, p) in lists.iter().zip([0.0625, 0.125, 0.625]) {
        assert_near(test.compare_variants(d.to_vec()).unwrap().p, p, 1e-9);
    }
    let p = test.adjusted_p_values(&lists).unwrap();
    assert_eq!(p, [0.15625, 0.25, 0.625]);
    // Six pairs with differences in the same direction: the smallest possible p, for all metrics.
    let far: Vec<Vec<f64>> =
        FAMILY.iter().map(|d| d[..6].iter().map(|v| v + 1.0).collect()).collect();
    let lists: Vec<&[f64]> = far.iter().map(Vec::as_slice).collect();
    assert_eq!(test.adjusted_p_values(&lists).unwrap(), [2.0 / 64.0; 3]);
    assert_eq!(smallest_attainable_p(6, 3), 2.0 / 64.0);
    // `smallest_attainable_p` matches the number of orders. With fewer than two pairs in either
    // order, p is 1.
    for (pairs, ab) in [(6, 2), (7, 3), (8, 4), (8, 2), (10, 5), (6, 1), (9, 9)] {
        let drawn = [vec![Ab; ab], vec![Ba; pairs - ab]].concat();
        let all = RandomizationTest::new(&drawn, 1).weight_rows.len() as f64;
        assert_near(smallest_attainable_p(pairs, ab), (2.0 / all).min(1.0), 1e-9);
    }
    let ci = test.compare_variants(far[0].clone()).unwrap().ci95.unwrap();
    assert_near(ci.low, 0.996, 1e-9);
    assert_near(ci.high, 1.034, 1e-9);
    assert_eq!(ci.coverage, 1.0 - 2.0 / 64.0);
}

#[test]
fn needs_two_pairs_of_each_order_to_find_a_difference() {
    for orders in [vec![Ab; 6], vec![Ab; 12], [vec![Ba], vec![Ab; 9]].concat()] {
        let test = RandomizationTest::new(&orders, 1);
        let c = test.compare_variants(vec![0.5; orders.len()]).unwrap();
        assert_eq!((c.p, c.ci95, c.ci90), (1.0, None, None), "{orders:?}");
        assert_eq!(test.adjusted_p_values(&[&c.log_ratios]).unwrap(), [1.0]);
    }
    assert!(RandomizationTest::new(&[Ab, Ba], 1).compare_variants(vec![0.1]).is_err());
    assert!(RandomizationTest::new(&[], 1).compare_variants(Vec::new()).is_err());
    // Two pairs are enough for an estimate and a spread.
    let two = RandomizationTest::new(&[Ab, Ba], 1).compare_variants(vec![0.1, 0.3]).unwrap();
    assert_near(two.estimate, 0.2, 1e-9);
    assert_near(two.sd, 0.02_f64.sqrt(), 1e-9);
    assert_eq!((two.degrees_of_freedom, two.ci95), (1, None));
}

/// A drift of 2 % per period has the same size in every pair, and its sign depends on the order.
#[test]
fn steady_drift_does_not_affect_estimate_or_interval() {
    let test = RandomizationTest::new(&ORDERS, 1);
    let drifting: Vec<f64> =
        FAMILY[0].iter().zip(ORDERS).map(|(d, o)| d + if o == Ab { 0.02 } else { -0.02 }).collect();
    let steady = test.compare_variants(FAMILY[0].to_vec()).unwrap();
    let with = test.compare_variants(drifting).unwrap();
    assert_near(with.estimate, steady.estimate, 1e-9);
    assert_near(with.sd, steady.sd, 1e-9);
    assert_eq!(with.p, steady.p);
    assert_near(with.ci95.unwrap().low, steady.ci95.unwrap().low, 1e-9);
}

#[test]
fn p_and_interval_never_disagree_and_equal_values_are_no_evidence() {
    let mut s = RandomStream::new(5, "disagree", 0);
    for n in 6..18 {
        for _ in 0..20 {
            let orders: Vec<PairOrder> = (0..n)
                .map(|i| if (i + s.uniform_below(2) as usize).is_multiple_of(2) { Ab } else { Ba })
                .collect();
            let test = RandomizationTest::new(&orders, 1);
            let c = test
                .compare_variants((0..n).map(|_| 0.03 + 0.05 * s.standard_normal()).collect())
                .unwrap();
            let apart = c.ci95.is_some_and(|i| i.excludes_zero());
            assert_eq!(apart, c.p <= 0.05 + 1e-12, "{n}: {c:?}");
            // With one metric, the corrected p is the two-sided p if there are as many AB as BA
            // pairs.
            let family = test.adjusted_p_values(&[&c.log_ratios]).unwrap()[0];
            if orders.iter().filter(|o| **o == Ab).count() * 2 == n && n < 14 {
                assert!((family - c.p).abs() < 1e-9, "{n}: {family} {}", c.p);
            }
        }
        let test = RandomizationTest::new(&[Ab, Ba].repeat(n), 1);
        let none = test.compare_variants(vec![0.0; 2 * n]).unwrap();
        assert_eq!((none.p, none.estimate), (1.0, 0.0));
        assert_eq!(test.adjusted_p_values(&[&none.log_ratios]).unwrap(), [1.0]);
        assert!(!none.ci95.unwrap().excludes_zero());
    }
}

/// Counts how often a difference is reported for any of five correlated metrics without a true one,
/// and how often the interval includes the true value. With 20 pairs, the test uses random orders.
#[test]
fn random_orders_keep_the_significance_level() {
    let (mut any, mut covered) = (0, 0);
    for seed in 0..200 {
        let mut s = RandomStream::new(seed, "level", 0);
        let mut orders = [vec![Ab; 10], vec![Ba; 10]].concat();
        s.shuffle(&mut orders);
        let test = RandomizationTest::new(&orders, seed);
        let common: Vec<f64> = (0..20).map(|_| s.standard_normal()).collect();
        let family: Vec<Vec<f64>> = (0..5)
            .map(|_| common.iter().map(|c| 0.02 * (c + s.standard_normal())).collect())
            .collect();
        let lists: Vec<&[f64]> = family.iter().map(Vec::as_slice).collect();
        any += usize::from(test.adjusted_p_values(&lists).unwrap().iter().any(|p| *p <= 0.05));
        let i = test.compare_variants(family[0].clone()).unwrap().ci95.unwrap();
        covered += usize::from(i.low <= 0.0 && 0.0 <= i.high);
    }
    // 10 of 200 are expected; the probability of 20 or more is 0.3 %.
    assert!((2..20).contains(&any), "{any}");
    assert!(covered > 180, "{covered}");
}

#[test]
fn estimate_is_robust_to_one_outlier_pair() {
    let test = RandomizationTest::new(&[ORDERS, ORDERS].concat(), 1);
    let mut ratios = [0.30, 0.31, 0.29, 0.32, 0.28, 0.30, 0.33, 0.27].repeat(2);
    let usual = test.compare_variants(ratios.clone()).unwrap();
    // In one pair, another program ran during the period of A.
    ratios[4] = -5.0;
    let disturbed = test.compare_variants(ratios.clone()).unwrap();
    assert_near(disturbed.estimate, usual.estimate, 0.02);
    assert!(disturbed.p <= 0.05 && disturbed.ci95.unwrap().low > 0.0, "{disturbed:?}");
    assert!(disturbed.sd < 5.0 * usual.sd, "{disturbed:?}");
}

#[test]
fn intervals_and_p_agree_with_outliers_too() {
    let mut random = RandomStream::new(7, "outliers", 0);
    for _ in 0..200 {
        let orders: Vec<PairOrder> =
            (0..9).map(|_| if random.uniform_unit() < 0.5 { Ab } else { Ba }).collect();
        let ratios: Vec<f64> = (0..9)
            .map(|_| {
                let noise = 0.1 * (random.uniform_unit() - 0.3);
                if random.uniform_unit() < 0.1 { 30.0 * noise } else { noise }
            })
            .collect();
        let c = RandomizationTest::new(&orders, 1).compare_variants(ratios).unwrap();
        if let Some(ci) = c.ci95 {
            let excludes = ci.low > 1e-6 || ci.high < -1e-6;
            assert!(excludes == (c.p <= 0.05 + 1e-9), "{c:?}");
            assert!(ci.low <= c.estimate && c.estimate <= ci.high, "{c:?}");
        }
    }
}
