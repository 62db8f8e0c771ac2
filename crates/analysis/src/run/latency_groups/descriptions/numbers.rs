//! Formats the numbers in sentences about latency groups.

use fwit_quantities::units::format_three_significant_digits;

/// Milliseconds with three digits, without the unit.
pub(super) fn format_ms_without_unit(us: f64) -> String {
    format_three_significant_digits(us / 1_000.0)
}

pub(super) fn format_percent(share: f64) -> String {
    // Avoids rounding 99.96 % up to 100 %.
    let percent = (share * 100.0).clamp(0.0, 100.0);
    let rounded = if percent < 100.0 { percent.round().min(99.0) } else { 100.0 };
    format!("{rounded:.0} %")
}

pub(super) fn format_p_value(p: f64) -> String {
    if p < 0.001 { "p < 0.001".into() } else { format!("p = {p:.3}") }
}
