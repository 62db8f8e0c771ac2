//! The details behind a verdict: when the load generator was disturbed, and diagnostic values.

use fwit_engine::run_windows::RunWindows;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::health::{
    BROWSER_STALL_FACT, BrowserCalibration, CALIBRATION_FACT, DisturbanceKind, DisturbanceSpan,
    HEARTBEAT_LAG_FACT,
};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::measurements::RequestCounts;
use hdrhistogram::Histogram;

use super::HealthInput;
use super::unsent_load::mean_pauses_by_reason;
use crate::littles_law;

/// The disturbances, with their times in seconds since the start.
pub(super) fn disturbance_annotations(input: &HealthInput) -> Vec<DisturbanceSpan> {
    let RunWindows { start, measured_to: to, .. } = input.recorder.window_bounds();
    let end = input.now.min(to);
    let mut list: Vec<DisturbanceSpan> = Vec::new();
    for span in input.instrument.disturbance_spans(input.now) {
        let from = span.from.max(start);
        let until = span.until.min(end);
        if from <= until && span.until >= start {
            list.push(DisturbanceSpan {
                at_s: round_to_three_decimals(from.since(start).as_secs()),
                until_s: round_to_three_decimals(until.since(start).as_secs()),
                kind: span.kind,
                description: span.kind.label().into(),
            });
        }
    }
    let failing = if input.is_finished {
        littles_law::violating_intervals(input.recorder, input.now)
    } else {
        Vec::new()
    };
    for (second, littles_law_ratio) in failing {
        list.push(DisturbanceSpan {
            at_s: second as f64,
            until_s: (second + littles_law::INTERVAL_S) as f64,
            kind: DisturbanceKind::NotClosed,
            description: format!("{}: {littles_law_ratio:.2}", DisturbanceKind::NotClosed.label()),
        });
    }
    list
}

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
            list.push((label.into(), format_p50_p99(histogram)));
        }
    }
    list.extend(
        mean_pauses_by_reason(input)
            .into_iter()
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

fn format_p50_p99(histogram: &Histogram<u64>) -> String {
    let p50 = Micros(histogram.value_at_quantile(0.5));
    let p99 = Micros(histogram.value_at_quantile(0.99));
    format!("p50 {p50}, p99 {p99}")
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
