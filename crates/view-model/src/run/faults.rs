//! Describes a run's faults and disturbances, and their effects.

use fwit_analysis::run::fault_phases::MAX_FAULT_EFFECT_DELAY_S;
use fwit_analysis::run::view::{
    DisturbanceKind, DisturbanceSpan, EventImpact, RunView, ThroughputRecovery, TimeRangeStats,
    TimelineEventKind,
};
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::faults::RollingStep;
use fwit_run_file::leadership::WriteGap;

use super::duration_format::format_approximate_duration;
use crate::number_format::{format_elapsed, format_integer};

/// The faults in the measured window. If the run injected none, elections count as faults.
pub(super) fn list_faults(run: &RunView) -> Vec<&EventImpact> {
    let of_kind = |kind| {
        let measured = run.event_impacts.iter().filter(|e| e.until_s >= run.file.window.warmup_s);
        Vec::from_iter(measured.filter(|e| e.kind == kind))
    };
    let injected = of_kind(Some(TimelineEventKind::Fault));
    if injected.is_empty() { of_kind(None) } else { injected }
}

pub(super) fn longest_write_gap(run: &RunView, fault: &EventImpact) -> Option<WriteGap> {
    let gaps = run.file.leadership.iter().flat_map(|leadership| &leadership.gaps);
    let near = gaps.filter(|gap| {
        gap.until_s >= fault.at_s && gap.from_s <= fault.until_s + MAX_FAULT_EFFECT_DELAY_S
    });
    near.copied().max_by(|a, b| a.length_s().total_cmp(&b.length_s()))
}

/// The one whose effect lasted longest.
pub(crate) fn find_worst_fault(run: &RunView) -> Option<&EventImpact> {
    let effect_s = |fault: &EventImpact| {
        let gap_s = longest_write_gap(run, fault).unwrap_or_default().length_s();
        match fault.recovery {
            ThroughputRecovery::Never => f64::INFINITY,
            ThroughputRecovery::After(s) => s.max(gap_s),
            ThroughputRecovery::Undisturbed | ThroughputRecovery::Unknown => gap_s,
        }
    };
    list_faults(run).into_iter().max_by(|a, b| effect_s(a).total_cmp(&effect_s(b)))
}

pub(crate) fn rolling_steps(run: &RunView) -> impl Iterator<Item = &RollingStep> {
    run.file
        .faults
        .iter()
        .filter_map(|fault| fault.rolling.as_ref())
        .flat_map(|rolling| &rolling.steps)
}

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

const MAX_LISTED_DISTURBANCES: usize = 8;
/// A shorter disturbance gets one time instead of two, because times have one decimal.
const MIN_DISTURBANCE_SPAN_S: f64 = 0.05;

/// Whether charts mark a disturbance. CPU pressure is not marked, because it usually lasts for most
/// of a run.
pub fn is_marked_in_charts(annotation: &DisturbanceSpan) -> bool {
    annotation.kind != DisturbanceKind::Pressure
}

/// The disturbances that charts over time mark, in a sentence. `None` if there are none.
pub fn describe_marked_disturbances(
    annotations: &[DisturbanceSpan],
    origin_s: u32,
) -> Option<String> {
    let marked = Vec::from_iter(annotations.iter().filter(|span| is_marked_in_charts(span)));
    if marked.is_empty() {
        return None;
    }
    let listed = marked.iter().take(MAX_LISTED_DISTURBANCES);
    let mut phrases = Vec::from_iter(listed.map(|span| describe_disturbance(span, origin_s)));
    if marked.len() > MAX_LISTED_DISTURBANCES {
        phrases.push(format!("{} more", marked.len() - MAX_LISTED_DISTURBANCES));
    }
    Some(format!("Marked in the charts: {}.", phrases.join("; ")))
}

fn describe_disturbance(span: &DisturbanceSpan, origin_s: u32) -> String {
    let from_s = span.at_s - f64::from(origin_s);
    let to_s = span.until_s - f64::from(origin_s);
    if span.until_s - span.at_s < MIN_DISTURBANCE_SPAN_S {
        format!("{} at {from_s:.1} s", span.description)
    } else {
        format!("{} {from_s:.1} to {to_s:.1} s", span.description)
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
