//! Removes the data that no view shows.

use fwit_run_file::format::{LatencyBreakdownRecord, RunFile};
use fwit_run_file::latencies::EncodedHistogram;

/// Removes data that no view shows, so that links never include it: separate sums for redirected
/// requests, and insignificant digits.
pub(super) fn strip_undisplayed_data(run: &mut RunFile) {
    let mut parts: Vec<LatencyBreakdownRecord> = Vec::new();
    for entry in std::mem::take(&mut run.parts) {
        match parts.iter_mut().find(|p| (&p.op, &p.node) == (&entry.op, &entry.node)) {
            Some(sum) => sum.sums.merge(&entry.sums),
            None => parts.push(LatencyBreakdownRecord { redirected: false, ..entry }),
        }
    }
    run.parts = parts;
    run.series.seconds.iter_mut().for_each(|second| second.flows.clear());
    // These results are computed again when the link is opened.
    run.checks.iter_mut().for_each(|check| check.detail.clear());
    // Only merging needs these histograms.
    run.deliveries = None;
    run.latency.iter_mut().for_each(|entry| entry.first_byte = EncodedHistogram::default());
    remove_insignificant_digits(run);
}

fn remove_insignificant_digits(run: &mut RunFile) {
    for (_, estimates) in run.shared_view.iter_mut().flat_map(|shared| &mut shared.estimates) {
        for estimate in estimates.percentiles.iter_mut().chain([&mut estimates.rate]).flatten() {
            estimate.value = round_to_significant_digits(estimate.value, 7);
            estimate.log_standard_error =
                round_to_significant_digits(estimate.log_standard_error, 5);
        }
        // The standard errors already include the factors.
        for correction in [&mut estimates.rate_correction, &mut estimates.median_correction] {
            correction.correlation = (correction.correlation * 100.0).round() / 100.0;
            correction.factor = correction.factor.map(f64::round);
        }
    }
    for op in run.clients.iter_mut().flat_map(|client| client.ops.values_mut()) {
        op.mean_us = round_to_significant_digits(op.mean_us, 3);
        op.sd_us = round_to_significant_digits(op.sd_us, 2);
    }
    let shorten = |value: f32| round_to_significant_digits(f64::from(value), 3) as f32;
    for second in &mut run.series.seconds {
        second.in_flight = shorten(second.in_flight);
        second.waiting = shorten(second.waiting);
        second.littles_law_ratio = second.littles_law_ratio.map(shorten);
    }
}

/// Rounds a number to `count` significant digits.
fn round_to_significant_digits(value: f64, count: i32) -> f64 {
    if value == 0.0 || !value.is_finite() {
        return value;
    }
    let places = count - 1 - value.abs().log10().floor() as i32;
    // Rounds via text, because multiplying by a power of ten would add digits again.
    if places <= 0 {
        let unit = 10_f64.powi(-places);
        return (value / unit).round() * unit;
    }
    format!("{value:.*}", places as usize).parse().unwrap_or(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_to_significant_digits() {
        for (value, count, short) in [
            (12_345.678, 4, 12_350.0),
            (0.012_345, 3, 0.0123),
            (999.96, 4, 1_000.0),
            (0.0, 3, 0.0),
            (7.0, 3, 7.0),
        ] {
            assert!(
                (round_to_significant_digits(value, count) - short).abs() < 1e-12,
                "{value}: {}",
                round_to_significant_digits(value, count)
            );
        }
    }
}
