//! Formats the cells of the table that shows each event's impact.

use fwit_analysis::run::view::{EventImpact, ThroughputRecovery, TimeRangeStats};
use fwit_quantities::units::{Micros, format_three_significant_digits};

use super::duration_format::format_approximate_duration;
use crate::number_format::{format_elapsed, format_integer};

/// A shorter event gets one time instead of two, because times are in whole seconds.
const MIN_EVENT_SPAN_S: f64 = 0.5;

/// The time of an episode: `0:08 to 0:11`.
pub fn format_event_time_range(e: &EventImpact) -> String {
    if e.until_s - e.at_s < MIN_EVENT_SPAN_S {
        format_elapsed(e.at_s)
    } else {
        format!("{} to {}", format_elapsed(e.at_s), format_elapsed(e.until_s))
    }
}

/// Formats the throughput, p50, p99 and error count of a time range for a table cell.
pub fn format_range_metrics(s: Option<&TimeRangeStats>) -> String {
    let Some(s) = s else { return "–".into() };
    let latency = s.cluster_us.map(|[p50, p99]| {
        format!(", p50 {}, p99 {}", Micros(u64::from(p50)), Micros(u64::from(p99)))
    });
    let errors = match s.errors {
        0 => String::new(),
        1 => ", 1 error".into(),
        n => format!(", {} errors", format_integer(n)),
    };
    format!(
        "{}/s{}{errors}",
        format_three_significant_digits(s.rate_per_s),
        latency.unwrap_or_default()
    )
}

/// How the throughput recovered, for a table.
pub fn recovery_label(e: &EventImpact) -> String {
    match e.recovery {
        ThroughputRecovery::Unknown => "–".into(),
        ThroughputRecovery::Undisturbed => "no dip below 90 %".into(),
        ThroughputRecovery::After(s) => format!("after {}", format_approximate_duration(s)),
        ThroughputRecovery::Never => "not by the end".into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_range_metrics_and_recovery_for_cells() {
        let s = TimeRangeStats {
            seconds: 10,
            rate_per_s: 123.4,
            errors: 2,
            cluster_us: Some([5_000, 12_000]),
        };
        assert_eq!(format_range_metrics(Some(&s)), "123/s, p50 5.00 ms, p99 12.0 ms, 2 errors");
        assert_eq!(format_range_metrics(None), "–");
        let mut e = EventImpact { at_s: 8.0, until_s: 11.0, ..EventImpact::default() };
        assert_eq!(
            (format_event_time_range(&e).as_str(), recovery_label(&e).as_str()),
            ("0:08 to 0:11", "–")
        );
        e.recovery = ThroughputRecovery::After(3.5);
        assert_eq!(recovery_label(&e), "after about 4 s");
    }
}
