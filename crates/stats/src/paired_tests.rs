//! Tests of `paired`, and of the one-sample methods on its log ratios.

use proptest::prelude::*;

use super::hodges_lehmann::walsh_averages;
use super::*;
use crate::descriptive::sample_variance;
use crate::random::RandomStream;
use crate::reference_values::{as_f64, as_f64_list, assert_close, load_reference_values};

#[test]
fn matches_reference_values() {
    let v = &load_reference_values()["paired calc"];
    let d = as_f64_list(&v["log_ratios"]);
    let sd = sample_variance(&d).sqrt();
    assert_close(
        &[hodges_lehmann_estimate(&d).unwrap(), sd],
        &[as_f64(&v["HL"]), as_f64(&v["sd"])],
        1e-8,
    );
    let ci = hodges_lehmann_interval(&d, 0.95).unwrap().unwrap();
    // The 9th and the 47th of the 55 Walsh averages cover 95.12 %, as in R's wilcox.test. The
    // reference file has the 10th and the 46th, which cover only 93.55 %, so its label is wrong.
    assert_close(&[ci.low, ci.high, ci.coverage], &[-0.008, 0.019, 0.951_171_875], 1e-12);
    let walsh = walsh_averages(&d);
    assert_close(&[walsh[9], walsh[45]], &as_f64_list(&v["HL_ci_exact_95.12%"]), 1e-12);
    assert_eq!(sign_flip_p_value(&d, 1), Ok(as_f64(&v["sign_flip_exact_p"])));
}

#[test]
fn handles_too_few_and_invalid_pairs() {
    let five = paired_log_ratios(&[1.0; 5], &[2.0; 5]).unwrap();
    assert_eq!(hodges_lehmann_interval(&five, 0.95), Ok(None));
    assert!(hodges_lehmann_interval(&five, 0.9).unwrap().is_some());
    assert_eq!(sign_flip_p_value(&five, 0), Ok(2.0 / 32.0));
    assert!(sign_flip_p_value(&[], 0).is_err() && paired_log_ratios(&[1.0], &[]).is_err());
    let e = paired_log_ratios(&[1.0, 0.0], &[1.0, 1.0]).unwrap_err().to_string();
    assert!(e.contains("value 0 at position 1 is not positive"), "{e}");
    assert_eq!(sign_flip_p_value(&[0.0; 4], 0), Ok(1.0));
}

#[test]
fn random_flips_agree_with_all_flips() {
    let mut s = RandomStream::new(4, "test", 0);
    let d: Vec<f64> = (0..16).map(|_| s.standard_normal() * 0.03 + 0.012).collect();
    let all = (0..1_u32 << 16)
        .filter(|f| {
            let sum: f64 =
                d.iter().enumerate().map(|(i, v)| if f >> i & 1 == 1 { -v } else { *v }).sum();
            sum.abs() >= d.iter().sum::<f64>().abs() - 1e-12
        })
        .count();
    let p = sign_flip_p_value(&d, 9).unwrap();
    let exact = all as f64 / 65_536.0;
    assert!((p - exact).abs() < 5.0 * (exact * (1.0 - exact) / 10_000.0).sqrt(), "{p} {exact}");
    assert_eq!(p, sign_flip_p_value(&d, 9).unwrap());
}

#[test]
fn interval_has_its_stated_coverage() {
    let mut s = RandomStream::new(11, "coverage", 0);
    let covered = (0..6000)
        .filter(|_| {
            let d: Vec<f64> = (0..10).map(|_| 0.05 + 0.02 * s.standard_normal()).collect();
            let ci = hodges_lehmann_interval(&d, 0.95).unwrap().unwrap();
            ci.low <= 0.05 && 0.05 <= ci.high
        })
        .count();
    // 95.12 % of 6000 is 5707, and four standard deviations are 67. With an interval one rank
    // narrower, the expected value would be 5613.
    assert!((5640..5774).contains(&covered), "{covered}");
}

proptest! {
    #[test]
    fn swapping_the_variants_swaps_the_sign(d in prop::collection::vec(-1.0_f64..1.0, 1..14), shift in -1.0_f64..1.0) {
        let swapped: Vec<f64> = d.iter().map(|v| -v).collect();
        let estimate = hodges_lehmann_estimate(&d).unwrap();
        prop_assert!((estimate + hodges_lehmann_estimate(&swapped).unwrap()).abs() < 1e-12);
        prop_assert_eq!(sign_flip_p_value(&d, 3), sign_flip_p_value(&swapped, 3));
        let interval = |d: &[f64]| hodges_lehmann_interval(d, 0.95).unwrap();
        if let (Some(a), Some(b)) = (interval(&d), interval(&swapped)) {
            prop_assert!((a.low + b.high).abs() < 1e-12 && a.low <= estimate && estimate <= a.high);
        }
        let moved = hodges_lehmann_estimate(&d.iter().map(|v| v + shift).collect::<Vec<_>>()).unwrap();
        prop_assert!((moved - estimate - shift).abs() < 1e-12);
    }
}
