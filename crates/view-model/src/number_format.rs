//! Formats plain numbers with the precision that suits their unit.

use fwit_quantities::units::format_three_significant_digits;

pub use fwit_run_file::text_format::{
    format_count_with_noun, format_integer, format_percent, join_some_with_and, join_with_and,
};

/// A latency in milliseconds, with up to three significant digits. The unit is not included,
/// because headings have it.
pub fn format_ms(us: f64) -> String {
    let ms = us / 1_000.0;
    if us > 0.0 && us < 1.0 {
        "<0.001".into()
    } else if (1.0..99.5).contains(&us) {
        format!("{ms:.3}")
    } else {
        format_three_significant_digits(ms)
    }
}

/// A duration in the form `0:07`, `9:59`, `1:02:03`.
pub fn format_stopwatch_time(us: u64) -> String {
    let s = us.div_ceil(1_000_000);
    let h = s / 3_600;
    let m = s / 60 % 60;
    let s = s % 60;
    if h > 0 { format!("{h}:{m:02}:{s:02}") } else { format!("{m}:{s:02}") }
}

/// A size in B, kB, MB or GB.
pub fn format_bytes(n: u64) -> String {
    match n {
        0..1_000 => format!("{n} B"),
        1_000..1_000_000 => format!("{} kB", format_three_significant_digits(n as f64 / 1e3)),
        1_000_000..1_000_000_000 => {
            format!("{} MB", format_three_significant_digits(n as f64 / 1e6))
        }
        _ => format!("{} GB", format_three_significant_digits(n as f64 / 1e9)),
    }
}

/// A time since the start.
pub(crate) fn format_elapsed(s: f64) -> String {
    format_stopwatch_time(1_000_000 * (s.max(0.0) as u64))
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::view::Percentile;
    use fwit_quantities::statistic::percentile_name;

    use super::*;

    #[test]
    fn formats_numbers_with_units() {
        assert_eq!(format_ms(12_345.0), "12.3");
        assert_eq!([0.4, 3.0, 34.0, 99.6].map(format_ms), ["<0.001", "0.003", "0.034", "0.10"]);
        assert_eq!(format_ms(0.0), "0");
        assert_eq!(format_percent(0.000_01), "<0.01\u{202f}%");
        assert_eq!(format_percent(0.1234), "12.3\u{202f}%");
        assert_eq!(format_percent(f64::NAN), "–");
        assert_eq!(format_stopwatch_time(599_000_001), "10:00");
        assert_eq!(format_stopwatch_time(3_723_000_000), "1:02:03");
        assert_eq!(format_bytes(1_234), "1.23 kB");
        assert_eq!(
            Percentile::ALL.map(|p| percentile_name(p.quantile())),
            ["p50", "p90", "p95", "p99", "p99.9"]
        );
    }
}
