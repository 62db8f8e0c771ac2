//! Correlation between the seconds of one run: autocorrelation and effective sample size.
//!
//! A series has one value per second, in time order, in any unit.

use crate::descriptive::arithmetic_mean;
use crate::error::{StatsError, require_enough_finite_values};

/// Autocovariances at lags 0..=`max_lag`, each divided by n. This form is biased, but consistent.
fn autocovariance(x: &[f64], max_lag: usize) -> Vec<f64> {
    let n = x.len();
    let mean = arithmetic_mean(x);
    let e: Vec<f64> = x.iter().map(|v| v - mean).collect();
    (0..=max_lag.min(n - 1))
        .map(|k| (k..n).map(|i| e[i] * e[i - k]).sum::<f64>() / n as f64)
        .collect()
}

/// Autocorrelations at lags 1..=`max_lag` (at most n - 1 of them), biased form.
///
/// # Errors
/// If there are fewer than 2 values, one is not finite, or all are equal.
pub(crate) fn autocorrelation(x: &[f64], max_lag: usize) -> Result<Vec<f64>, StatsError> {
    let subject = "autocorrelation";
    require_enough_finite_values(subject, x, 2)?;
    let acv = autocovariance(x, max_lag);
    if acv[0] <= 0.0 {
        return Err(StatsError::NoVariance { subject });
    }
    Ok(acv[1..].iter().map(|c| c / acv[0]).collect())
}

/// The effective sample size, at most n: n / (1 + 2 × the sum of the autocorrelations). The sum is
/// over pairs of lags (1 and 2, 3 and 4, ...), up to the first pair whose sum is not positive.
///
/// Source: Geyer, "Practical Markov Chain Monte Carlo", Statistical Science 7, 1992 (initial
/// positive sequence).
pub(crate) fn effective_sample_size(x: &[f64]) -> Result<f64, StatsError> {
    let rho = autocorrelation(x, x.len().saturating_sub(1))?;
    let pairs = rho.chunks(2).map(|pair| pair.iter().sum::<f64>());
    let sum: f64 = pairs.take_while(|pair| *pair > 0.0).sum();
    let n = x.len() as f64;
    Ok(n / (1.0 + 2.0 * sum))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::descriptive::sample_variance;
    use crate::reference_values::{as_f64, as_f64_list, assert_close, load_reference_values};

    /// The series of the reference file: AR(1) with coefficient 0.7, from Marsaglia's xorshift32.
    fn reference_ar1_series() -> Vec<f64> {
        let (mut state, mut z) = (2_463_534_242_u32, 0.0);
        let mut x = Vec::new();
        for i in 0..1000 {
            state ^= state << 13;
            state ^= state >> 17;
            state ^= state << 5;
            let u = f64::from(state) / 4_294_967_296.0;
            if i == 0 {
                assert_close(&[u], &[0.168_446_385_068_818_93], 1e-15);
            }
            z = 0.7 * z + (u - 0.5);
            x.push(z);
        }
        x
    }

    #[test]
    fn matches_reference_values() {
        let v = &load_reference_values()["autocorrelation calc"];
        let x = reference_ar1_series();
        let mean = arithmetic_mean(&x);
        let variance = sample_variance(&x);
        assert_close(&[mean, variance], &[as_f64(&v["mean"]), as_f64(&v["var"])], 1e-8);
        assert_close(&autocorrelation(&x, 5).unwrap(), &as_f64_list(&v["acf_biased_1_5"]), 1e-8);
        assert_close(&[effective_sample_size(&x).unwrap()], &[as_f64(&v["geyer_ess"])], 1e-6);
        assert_close(&[(variance / 1000.0).sqrt()], &[as_f64(&v["naive_se"])], 1e-8);
    }

    #[test]
    fn rejects_empty_and_non_finite_series() {
        assert!(
            effective_sample_size(&[]).is_err() && effective_sample_size(&[f64::NAN, 1.0]).is_err()
        );
    }

    proptest! {
        #[test]
        fn effective_sample_size_stays_in_range(x in prop::collection::vec(-1e3_f64..1e3, 9..200)) {
            if let Ok(ess) = effective_sample_size(&x) {
                prop_assert!(ess > 0.0 && ess <= x.len() as f64);
            }
        }
    }
}
