//! Formats durations with the precision that they were measured or estimated with.

use fwit_quantities::units::Micros;
use fwit_run_file::leadership::WriteGap;

use super::messages::format_planned_duration;

pub(super) fn format_duration(s: f64) -> String {
    Micros::from_secs(s.max(0.0)).to_string()
}

/// A duration that was measured in whole seconds.
pub(crate) fn format_approximate_duration(s: f64) -> String {
    format!("about {:.0} s", s.max(1.0))
}

/// `about 1 s`: in whole seconds, or in minutes.
pub(super) fn format_rough_duration(seconds: f64) -> String {
    let seconds = seconds.ceil().max(1.0);
    let coarse = if seconds < 120.0 { seconds } else { (seconds / 60.0).round() * 60.0 };
    format!("about {}", format_planned_duration(Micros::from_secs(coarse)))
}

/// A duration, rounded down to whole seconds.
pub(crate) fn format_whole_seconds(t: Micros) -> String {
    format_planned_duration(Micros(t.0 / 1_000_000 * 1_000_000))
}

pub(crate) fn format_gap_length(gap: &WriteGap) -> String {
    let bound = if gap.is_lower_bound { "at least " } else { "" };
    format!("{bound}{}", format_duration(gap.length_s()))
}
