//! Rejects numbers that no run can have. Otherwise they would show up later as nonsense, far from
//! their cause.

use crate::format::{OutcomeCounts, RunFile};
use crate::import_source::ReportedSummary;

/// An impossible number: where it is, and what is wrong with it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImplausibleValueError {
    pub location: String,
    pub message: String,
}

/// Longest warm-up and longest measured window, s: a day, with some tolerance for late timers.
const MAX_WINDOW_S: f64 = 87_000.0;
/// Longest run of another tool, s.
const MAX_IMPORTED_WINDOW_S: f64 = 367.0 * 86_400.0;
/// Longest time that a request may end after the window, s: the longest timeout, for several hops.
const MAX_OVERRUN_S: f64 = 3_700.0;
/// Largest count: JavaScript can't represent all integers above it.
const MAX_COUNT: u64 = 1 << 53;

/// Checks a run's times and counts.
pub fn validate_run(file: &RunFile) -> Result<(), ImplausibleValueError> {
    if let Some(problem) = file.labels.exceeded_limit_message() {
        return implausible_error("labels", problem.trim_end_matches('.'));
    }
    let window = file.window;
    // Other tools' runs may be longer.
    let longest = if file.source.is_some() { MAX_IMPORTED_WINDOW_S } else { MAX_WINDOW_S };
    validate_seconds("window.warmup_s", window.warmup_s, MAX_WINDOW_S)?;
    validate_seconds("window.measured_s", window.measured_s, longest)?;
    if file.series.interval_s != 1 {
        return implausible_error("series.interval_s", "it is not 1");
    }
    let resolution = file.series.resolution();
    if !(1..=3_600).contains(&resolution.histogram_s)
        || !(1..=128).contains(&resolution.bucket_step)
    {
        return implausible_error(
            "series.coarse",
            "histogram_s is not 1 to 3600, or bucket_step not 1 to 128",
        );
    }
    let end = window.warmup_s + window.measured_s + MAX_OVERRUN_S;
    let mut last = None;
    for (i, second) in file.series.seconds.iter().enumerate() {
        let location = |field: &str| format!("series.seconds[{i}].{field}");
        if last.is_some_and(|last| second.t_s <= last) {
            return implausible_error(&location("t_s"), "it does not come after the previous one");
        }
        if f64::from(second.t_s) > end {
            return implausible_error(&location("t_s"), "it is beyond the end of the run");
        }
        last = Some(second.t_s);
        for (field, value) in [("in_flight", second.in_flight), ("waiting", second.waiting)] {
            validate_non_negative(&location(field), f64::from(value))?;
        }
    }
    for (name, list) in [("totals", &file.totals), ("warmup_totals", &file.warmup_totals)] {
        for (op, counts) in list {
            validate_counts(&format!("{name}.{op}"), counts)?;
        }
    }
    for (i, entry) in file.counts.iter().enumerate() {
        validate_counts(&format!("counts[{i}]"), &entry.counts)?;
    }
    for (i, entry) in file.latency.iter().enumerate() {
        validate_non_negative(&format!("latency[{i}].mean_us"), entry.mean_us)?;
    }
    validate_histogram_counts(file)?;
    for (i, summary) in file.reported.iter().enumerate() {
        validate_reported_summary(&format!("given[{i}]"), summary)?;
    }
    for (i, node) in file.nodes.iter().enumerate() {
        validate_non_negative(&format!("nodes[{i}].in_flight"), node.in_flight)?;
    }
    for (i, client) in file.clients.iter().enumerate() {
        for (op, m) in &client.ops {
            let location = |field: &str| format!("entities[{i}].ops.{op}.{field}");
            validate_non_negative(&location("mean_us"), m.mean_us)?;
            validate_non_negative(&location("sd_us"), m.sd_us)?;
        }
    }
    for (i, group) in file.errors.iter().enumerate() {
        if group.first_us > group.last_us {
            return implausible_error(&format!("errors[{i}]"), "it ends before it begins");
        }
    }
    if let Some(leadership) = &file.leadership {
        if leadership.spans.len() > 5_000 || leadership.gaps.len() > 1_000 {
            return implausible_error("leadership", "has more spans or gaps than a run keeps");
        }
        for (i, span) in leadership.spans.iter().enumerate() {
            validate_time_range(&format!("leadership.spans[{i}]"), span.from_s, span.until_s, end)?;
        }
        for (i, gap) in leadership.gaps.iter().enumerate() {
            validate_time_range(&format!("leadership.gaps[{i}]"), gap.from_s, gap.until_s, end)?;
        }
    }
    if file.timeline.len() > 2_000 {
        return implausible_error("timeline", "has more events than a run keeps");
    }
    for (i, event) in file.timeline.iter().enumerate() {
        validate_time_range(&format!("timeline[{i}]"), event.at_s, event.until_s, end)?;
    }
    let long =
        |v: &crate::server_metrics::ServerMetrics| v.t_s.len() > 5_000 || v.nodes.len() > 200;
    if file.vitals.as_ref().is_some_and(long) {
        return implausible_error("vitals", "has more readings than a run keeps");
    }
    if file.vitals.as_ref().is_some_and(|vitals| !vitals.is_well_formed()) {
        return implausible_error(
            "vitals",
            "its lists are not of one length, or its times do not rise",
        );
    }
    validate_non_negative("concurrency.effective", file.concurrency.effective)?;
    validate_non_negative("concurrency.waiting", file.concurrency.waiting)
}

/// Checks that each histogram has as many values as its entry's count.
pub fn validate_histogram_counts(file: &RunFile) -> Result<(), ImplausibleValueError> {
    let latency = file.latency.iter().map(|e| (&e.op, &e.node, e.count, &e.hist)).enumerate();
    let censored = file.censored.iter().map(|e| (&e.op, &e.node, e.count, &e.hist)).enumerate();
    let all = latency.map(|entry| ("latency", entry)).chain(censored.map(|e| ("censored", e)));
    for (list, (i, (op, node, count, hist))) in all {
        let histogram_count = hist.count();
        if histogram_count != count {
            let message = format!("it counts {count} but its histogram contains {histogram_count}");
            return implausible_error(&format!("{list}[{i}] ({op}, {node})"), message);
        }
    }
    Ok(())
}

/// Checks that percentiles are between 0 and 1 and rise, and that counts are within their limits.
fn validate_reported_summary(
    location: &str,
    summary: &ReportedSummary,
) -> Result<(), ImplausibleValueError> {
    validate_non_negative(&format!("{location}.mean_us"), summary.mean_us.unwrap_or_default())?;
    let between = |p: &f64| (0.0..=1.0).contains(p);
    let rises = summary.percentiles.windows(2).all(|w| w[0].0 < w[1].0 && w[0].1 <= w[1].1);
    if !rises || !summary.percentiles.iter().all(|(p, _)| between(p)) {
        return implausible_error(location, "its percentiles do not rise from 0 to 1");
    }
    if summary.percentiles.len() > 10_000 || summary.count > MAX_COUNT {
        return implausible_error(location, "it has more than a run has");
    }
    Ok(())
}

/// Checks that a time range lies within a run and does not end before it begins.
fn validate_time_range(
    location: &str,
    from_s: f64,
    until_s: f64,
    end: f64,
) -> Result<(), ImplausibleValueError> {
    validate_seconds(location, from_s, end)?;
    validate_seconds(location, until_s, end)?;
    if from_s > until_s {
        return implausible_error(location, "it ends before it begins");
    }
    Ok(())
}

fn implausible_error(
    location: &str,
    message: impl Into<String>,
) -> Result<(), ImplausibleValueError> {
    Err(ImplausibleValueError { location: location.into(), message: message.into() })
}

fn validate_seconds(location: &str, s: f64, max: f64) -> Result<(), ImplausibleValueError> {
    if (0.0..=max).contains(&s) {
        return Ok(());
    }
    implausible_error(location, format!("{s} s is not a valid run length (0 to {max})"))
}

fn validate_non_negative(location: &str, value: f64) -> Result<(), ImplausibleValueError> {
    if value.is_finite() && value >= 0.0 {
        return Ok(());
    }
    implausible_error(location, format!("{value} is negative, or not a number"))
}

fn validate_counts(location: &str, counts: &OutcomeCounts) -> Result<(), ImplausibleValueError> {
    let mut all = counts.counts_by_outcome().into_iter().chain([counts.issued]);
    match all.find(|n| *n > MAX_COUNT) {
        Some(n) => implausible_error(location, format!("{n} is an implausibly large count")),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::sample_run;
    use crate::format::PerSecondRecord;

    /// The error for a run with this change.
    fn validation_error_after_change(change: impl FnOnce(&mut RunFile)) -> Option<String> {
        let mut file = sample_run();
        change(&mut file);
        validate_run(&file).err().map(|error| format!("{}: {}", error.location, error.message))
    }

    fn series_entry_at(t_s: u32) -> PerSecondRecord {
        PerSecondRecord { t_s, in_flight: 1.0, ..PerSecondRecord::default() }
    }

    #[test]
    fn rejects_implausible_values_with_their_location() {
        assert_eq!(validation_error_after_change(|_| ()), None);
        for (change, location) in [
            (
                (|f: &mut RunFile| f.window.measured_s = -5.0) as fn(&mut RunFile),
                "window.measured_s",
            ),
            (|f| f.window.measured_s = 1e300, "window.measured_s"),
            (|f| f.window.warmup_s = f64::NAN, "window.warmup_s"),
            (|f| f.series.interval_s = 5, "series.interval_s"),
            (
                |f| f.series.seconds = vec![series_entry_at(4), series_entry_at(4)],
                "series.seconds[1].t_s",
            ),
            (
                |f| f.series.seconds = vec![series_entry_at(4), series_entry_at(3)],
                "series.seconds[1].t_s",
            ),
            (|f| f.series.seconds = vec![series_entry_at(4_294_967_295)], "series.seconds[0].t_s"),
            (|f| f.totals.values_mut().for_each(|c| c.ok = u64::MAX), "totals."),
            (|f| f.counts[0].counts.issued = 1 << 60, "counts[0]"),
            (|f| f.latency[0].mean_us = -1.0, "latency[0].mean_us"),
            (|f| f.concurrency.waiting = f64::INFINITY, "concurrency.waiting"),
        ] {
            let message = validation_error_after_change(change).unwrap();
            assert!(message.contains(location), "{message} does not name {location}");
        }
    }
}
