//! Decides whether a sample is large enough to show a percentile.

/// The least numbers of samples above a percentile.
const MIN_SAMPLES_ABOVE_FULL: f64 = 10.0;
const MIN_SAMPLES_ABOVE_GREYED: f64 = 3.0;

/// How a percentile is shown, depending on the sample's size.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PercentileVisibility {
    /// At least ten samples are above it: shown normally.
    Full,
    /// Between three and ten: shown in grey, with its sample size.
    Greyed,
    /// Fewer than three: not shown.
    Hidden,
}

/// How the p-quantile of `n` samples may be shown: full from `n >= 10 / (1 - p)`, hidden below `3 /
/// (1 - p)`, greyed between. p = 1 (the maximum) is full for any sample; a `p` outside [0, 1] is
/// hidden.
pub fn percentile_visibility(p: f64, n: u64) -> PercentileVisibility {
    if !(0.0..=1.0).contains(&p) || n == 0 {
        return PercentileVisibility::Hidden;
    }
    if p == 1.0 {
        return PercentileVisibility::Full;
    }
    // `1.0 - 0.999` is not exactly 0.001. The factor corrects this, so that 10,000 samples are
    // enough for p99.9.
    let beyond = n as f64 * (1.0 - p) * (1.0 + 1e-9);
    if beyond >= MIN_SAMPLES_ABOVE_FULL {
        PercentileVisibility::Full
    } else if beyond >= MIN_SAMPLES_ABOVE_GREYED {
        PercentileVisibility::Greyed
    } else {
        PercentileVisibility::Hidden
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentile_visibility_changes_at_its_thresholds() {
        assert_eq!(percentile_visibility(0.99, 1000), PercentileVisibility::Full);
        assert_eq!(percentile_visibility(0.99, 999), PercentileVisibility::Greyed);
        assert_eq!(percentile_visibility(0.99, 300), PercentileVisibility::Greyed);
        assert_eq!(percentile_visibility(0.99, 299), PercentileVisibility::Hidden);
        assert_eq!(
            (percentile_visibility(0.999, 10_000), percentile_visibility(0.999, 9_999)),
            (PercentileVisibility::Full, PercentileVisibility::Greyed)
        );
        assert_eq!(
            (percentile_visibility(1.0, 1), percentile_visibility(1.0, 0)),
            (PercentileVisibility::Full, PercentileVisibility::Hidden)
        );
        assert_eq!(percentile_visibility(f64::NAN, 1000), PercentileVisibility::Hidden);
    }
}
