//! The diagnostic values behind a verdict, with their labels.

use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::health::{
    BROWSER_STALL_FACT, BrowserCalibration, CALIBRATION_FACT, DisturbanceKind, HEARTBEAT_LAG_FACT,
};
use fwit_run_file::measurements::RequestCounts;

use super::HealthInput;
use super::finding::DelayPercentiles;
use super::wording::labeled_pauses;

/// Diagnostic values for display, as label-value pairs.
pub(super) fn labeled_diagnostics(input: &HealthInput) -> Vec<(String, String)> {
    let recorder = input.recorder;
    let stall_label =
        if input.in_browser { BROWSER_STALL_FACT } else { "wait for new connections" };
    let mut list = Vec::new();
    for (label, histogram) in [
        (stall_label, recorder.browser_stall_histogram()),
        ("time by the nodes' own word (Server-Timing)", recorder.server_time_histogram()),
        ("cost of redirects", recorder.redirect_time_histogram()),
        (HEARTBEAT_LAG_FACT, input.instrument.heartbeat_lag()),
    ] {
        if !histogram.is_empty() {
            let DelayPercentiles { p50, p99 } = DelayPercentiles::of(histogram);
            list.push((label.into(), format!("p50 {p50}, p99 {p99}")));
        }
    }
    list.extend(
        labeled_pauses(input.paused)
            .map(|(time, reason)| (format!("pauses of a client {reason}"), time.to_string())),
    );
    let connections: u64 = input.recorder.node_tallies().iter().map(|n| n.new_connections).sum();
    list.push(("new connections in the measured window".into(), connections.to_string()));
    let RequestCounts { redirected, preflights, .. } = input.measured_counts();
    list.push(("redirected requests".into(), redirected.to_string()));
    if preflights > 0 {
        let text = format!("{preflights}, which the nodes served too");
        list.push(("CORS preflights in the measured window".into(), text));
    }
    if input.instrument.reports_cpu_pressure {
        let share = format!(
            "{}% of the time",
            format_three_significant_digits(
                100.0 * input.disturbed_fraction(DisturbanceKind::Pressure)
            )
        );
        list.push(("CPU under critical pressure".into(), share));
    }
    if let Some(calibration) = input.calibration {
        list.push((CALIBRATION_FACT.into(), describe_calibration(calibration)));
    }
    list
}

fn describe_calibration(calibration: &BrowserCalibration) -> String {
    let service = calibration.service_p50_us.map(|us| format!(" (service p50 {})", Micros(us)));
    format!(
        "{}/s with {} in flight{}; single request p50 {}, p99 {}",
        format_three_significant_digits(calibration.requests_per_s),
        calibration.in_flight,
        service.unwrap_or_default(),
        Micros(calibration.overhead_p50_us),
        Micros(calibration.overhead_p99_us)
    )
}
