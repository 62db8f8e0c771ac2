//! Finds out whether the clocks that timed a run can be trusted.

use fwit_quantities::units::Micros;
use fwit_run_file::health::{DisturbanceKind, DisturbanceSpan};

use super::HealthInput;
use super::finding::Finding;

/// Warn if a larger fraction of the service times comes from the page's clock.
const MAX_PAGE_CLOCK_FRACTION: f64 = 0.01;
/// Tolerance for Little's law over the whole window, because clocks are rounded.
const LITTLES_LAW_TOLERANCE: f64 = 0.02;

/// Browsers occasionally lose a timing entry. For a node without `Timing-Allow-Origin`, all of them
/// are missing.
pub(super) fn find_page_clock(input: &HealthInput) -> Option<Finding<'static>> {
    let sources = input.recorder.measurements().time_sources;
    let all = sources.page_clock + sources.wire;
    let mut nodes = input.recorder.node_tallies().iter();
    let lacks_timing_header = nodes.any(|node| node.sources.page_clock > 0 && !node.timing_header);
    let is_frequent = sources.page_clock as f64 > MAX_PAGE_CLOCK_FRACTION * all as f64;
    is_frequent.then_some(Finding::PageClock {
        from_page_clock: sources.page_clock,
        all,
        lacks_timing_header,
    })
}

pub(super) fn find_suspension(input: &HealthInput) -> Option<Finding<'static>> {
    let window = input.measured_window();
    let frozen = input.instrument.disturbance_duration(DisturbanceKind::Frozen, window, input.now);
    let suspended = input
        .instrument
        .disturbance_duration(DisturbanceKind::StoodStill, window, input.now)
        .max(frozen);
    let has_clock_step = input.instrument.disturbance_spans(input.now).into_iter().any(|s| {
        s.kind == DisturbanceKind::ClockStep && (window.from..=window.to).contains(&s.from)
    });
    if suspended > Micros::ZERO {
        Some(Finding::Frozen(suspended))
    } else {
        has_clock_step.then_some(Finding::ClockStep)
    }
}

pub(super) fn find_unaccounted_time(
    input: &HealthInput,
    annotations: &[DisturbanceSpan],
) -> Option<Finding<'static>> {
    let failing = annotations.iter().filter(|a| a.kind == DisturbanceKind::NotClosed).count();
    let ratio = input
        .recorder
        .littles_law_ratio(input.now)
        .filter(|_| input.is_finished && !input.is_too_short_to_evaluate());
    let whole = ratio.filter(|ratio| (ratio - 1.0).abs() > LITTLES_LAW_TOLERANCE);
    match (whole, failing) {
        (Some(ratio), _) => Some(Finding::UnaccountedTime(ratio)),
        (None, 1..) => Some(Finding::UnaccountedIntervals(failing)),
        _ => None,
    }
}
