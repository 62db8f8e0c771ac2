//! Checks after a run whether the warm-up was long enough, with MSER-5 over the seconds of the
//! measured window.

use fwit_stats::warmup::mser5_truncation;

use super::view::PerSecondView;

/// With fewer seconds, there are too few batches of five for the test.
const MIN_MEASURED_S: usize = 30;
/// With fewer seconds, it is not reported that a run never settled, because half of it has too few
/// batches.
const MIN_S_FOR_NEVER_SETTLED: usize = 60;
/// The start is reported only if its mean differs from the rest by more than this share.
const MIN_NOTABLE_DEVIATION: f64 = 0.05;

/// A hint if the start of the measured window still looks like warm-up. `seconds` are the run's
/// whole seconds; the measured window begins at `warmup_s`. Only for a constant load.
pub fn short_warmup_hint(seconds: &[PerSecondView], warmup_s: f64) -> Option<String> {
    Some(match find_short_warmup(seconds, warmup_s)? {
        ShortWarmup::NeverSettled => {
            "Rate or latency still changed at half of the measured window: it never \
             settled. Measure longer, or look what changed."
                .into()
        }
        ShortWarmup::SettledLate { late_s, suggested_s } => format!(
            "The first {late_s} s of the measured window still look like warm-up: set the \
             warm-up to {suggested_s} s."
        ),
    })
}

enum ShortWarmup {
    NeverSettled,
    SettledLate { late_s: usize, suggested_s: f64 },
}

fn find_short_warmup(seconds: &[PerSecondView], warmup_s: f64) -> Option<ShortWarmup> {
    let first = warmup_s.ceil();
    let window: Vec<&PerSecondView> =
        seconds.iter().filter(|s| f64::from(s.t_s) >= first).collect();
    if window.len() < MIN_MEASURED_S {
        return None;
    }
    let rate: Vec<f64> = window.iter().map(|s| f64::from(s.successes)).collect();
    // A second without a response has no latency, so the previous one is used.
    let latency: Vec<f64> = window
        .iter()
        .scan(0.0, |last, s| {
            *last = s.response_us.map_or(*last, |[p50, _]| f64::from(p50));
            Some(*last)
        })
        .collect();
    let mut late_s = 0;
    let mut settled = true;
    for series in [rate, latency] {
        let Ok(warmup) = mser5_truncation(&series) else { continue };
        let head = series.get(..warmup.drop_values).unwrap_or_default();
        let mean = head.iter().sum::<f64>() / head.len().max(1) as f64;
        if warmup.drop_values > 0
            && (mean - warmup.mean_after).abs() > MIN_NOTABLE_DEVIATION * warmup.mean_after.abs()
        {
            late_s = late_s.max(warmup.drop_values);
            settled &= warmup.is_steady;
        }
    }
    if !settled {
        return (window.len() >= MIN_S_FOR_NEVER_SETTLED).then_some(ShortWarmup::NeverSettled);
    }
    (late_s > 0).then_some(ShortWarmup::SettledLate { late_s, suggested_s: first + late_s as f64 })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds_with_rate(rate: impl Fn(u32) -> f64) -> Vec<PerSecondView> {
        let second = |t| PerSecondView {
            t_s: t,
            successes: rate(t) as u32,
            response_us: Some([5_000, 9_000]),
            ..PerSecondView::default()
        };
        (0..62).map(second).collect()
    }

    #[test]
    fn distinguishes_a_slow_start_from_steady_state() {
        let noise = |t: u32| f64::from(t * 7_919 % 13);
        assert_eq!(short_warmup_hint(&seconds_with_rate(|t| 500.0 + noise(t)), 2.0), None);
        let slow = short_warmup_hint(
            &seconds_with_rate(|t| if t < 12 { 200.0 } else { 500.0 } + noise(t)),
            2.0,
        )
        .unwrap();
        assert!(slow.contains("first 10 s") && slow.contains("to 12 s"), "{slow}");
        assert!(
            short_warmup_hint(&seconds_with_rate(|t| 100.0 + 20.0 * f64::from(t)), 2.0)
                .unwrap()
                .contains("never settled")
        );
        assert_eq!(
            short_warmup_hint(&seconds_with_rate(f64::from)[..30], 2.0),
            None,
            "too short to say"
        );
    }
}
