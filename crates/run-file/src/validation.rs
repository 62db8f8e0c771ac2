//! Rejects numbers that no run can have. Otherwise they would show up later as nonsense, far from
//! their cause.

use crate::format::{HomeRecord, OutcomeCounts, RunFile};
use crate::import_source::ReportedSummary;
use crate::latencies::EncodedHistogram;
use crate::leadership::LeadershipHistory;
use crate::server_metrics::ServerMetrics;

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

// Each of these is above what a run keeps, and bounds the work of showing a file.
const MAX_LEADER_SPANS: usize = 5_000;
const MAX_WRITE_GAPS: usize = 1_000;
const MAX_TIMELINE_EVENTS: usize = 2_000;
const MAX_METRIC_READINGS: usize = 5_000;
const MAX_METRIC_NODES: usize = 200;
const MAX_REPORTED_PERCENTILES: usize = 10_000;

// The coarsest resolution of the seconds' histograms.
const MAX_HISTOGRAM_S: u32 = 3_600;
const MAX_BUCKET_STEP: u16 = 128;
/// Each edge adds a bucket to the charts. A link adds two, and only if it makes the run coarser.
const MAX_SERIES_EDGES: usize = 32;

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

    // The latest time that anything in the run can have.
    let end = window.warmup_s + window.measured_s + MAX_OVERRUN_S;
    validate_series(file, end)?;
    validate_totals(file)?;
    validate_latencies(file)?;
    validate_nodes_and_clients(file)?;
    for (i, group) in file.errors.iter().enumerate() {
        if group.first_us > group.last_us {
            return implausible_error(&format!("errors[{i}]"), "it ends before it begins");
        }
    }
    if let Some(leadership) = &file.leadership {
        validate_leadership(leadership, end)?;
    }
    validate_timeline(file, end)?;
    if let Some(metrics) = &file.vitals {
        validate_server_metrics(metrics)?;
    }
    validate_non_negative("concurrency.effective", file.concurrency.effective)?;
    validate_non_negative("concurrency.waiting", file.concurrency.waiting)
}

fn validate_series(file: &RunFile, end: f64) -> Result<(), ImplausibleValueError> {
    if file.series.interval_s != 1 {
        return implausible_error("series.interval_s", "it is not 1");
    }
    let resolution = file.series.resolution();
    if !(1..=MAX_HISTOGRAM_S).contains(&resolution.histogram_s)
        || !(1..=MAX_BUCKET_STEP).contains(&resolution.bucket_step)
    {
        return implausible_error(
            "series.coarse",
            format!(
                "histogram_s is not 1 to {MAX_HISTOGRAM_S}, or bucket_step not 1 to {MAX_BUCKET_STEP}"
            ),
        );
    }
    if resolution.edges_s.len() > MAX_SERIES_EDGES {
        return implausible_error(
            "series.coarse.edges_s",
            format!("it has more than {MAX_SERIES_EDGES} entries"),
        );
    }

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
    Ok(())
}

fn validate_totals(file: &RunFile) -> Result<(), ImplausibleValueError> {
    for (name, list) in [("totals", &file.totals), ("warmup_totals", &file.warmup_totals)] {
        for (op, counts) in list {
            validate_counts(&format!("{name}.{op}"), counts)?;
        }
    }
    for (i, entry) in file.counts.iter().enumerate() {
        validate_counts(&format!("counts[{i}]"), &entry.counts)?;
    }
    Ok(())
}

fn validate_latencies(file: &RunFile) -> Result<(), ImplausibleValueError> {
    for (i, entry) in file.latency.iter().enumerate() {
        validate_non_negative(&format!("latency[{i}].mean_us"), entry.mean_us)?;
    }
    validate_histogram_counts(file)?;
    for (i, summary) in file.reported.iter().enumerate() {
        validate_reported_summary(&format!("given[{i}]"), summary)?;
    }
    Ok(())
}

fn validate_nodes_and_clients(file: &RunFile) -> Result<(), ImplausibleValueError> {
    if file.homes.len() > HomeRecord::MAX_PER_RUN {
        return implausible_error("homes", "has more nodes than a run can have");
    }
    for (i, home) in file.homes.iter().enumerate() {
        if file.homes[..i].iter().any(|other| other.node == home.node) {
            return implausible_error(
                &format!("homes[{i}].node"),
                "an earlier entry has the same node",
            );
        }
        if home.latency.len() > file.operations.len() {
            return implausible_error(
                &format!("homes[{i}].latency"),
                "it has more entries than the run has operations",
            );
        }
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
    Ok(())
}

fn validate_leadership(
    leadership: &LeadershipHistory,
    end: f64,
) -> Result<(), ImplausibleValueError> {
    if leadership.spans.len() > MAX_LEADER_SPANS || leadership.gaps.len() > MAX_WRITE_GAPS {
        return implausible_error("leadership", "has more spans or gaps than a run keeps");
    }
    for (i, span) in leadership.spans.iter().enumerate() {
        validate_time_range(&format!("leadership.spans[{i}]"), span.from_s, span.until_s, end)?;
    }
    for (i, gap) in leadership.gaps.iter().enumerate() {
        validate_time_range(&format!("leadership.gaps[{i}]"), gap.from_s, gap.until_s, end)?;
    }
    Ok(())
}

fn validate_timeline(file: &RunFile, end: f64) -> Result<(), ImplausibleValueError> {
    if file.timeline.len() > MAX_TIMELINE_EVENTS {
        return implausible_error("timeline", "has more events than a run keeps");
    }
    for (i, event) in file.timeline.iter().enumerate() {
        validate_time_range(&format!("timeline[{i}]"), event.at_s, event.until_s, end)?;
    }
    Ok(())
}

fn validate_server_metrics(metrics: &ServerMetrics) -> Result<(), ImplausibleValueError> {
    if metrics.t_s.len() > MAX_METRIC_READINGS || metrics.nodes.len() > MAX_METRIC_NODES {
        return implausible_error("vitals", "has more readings than a run keeps");
    }
    if !metrics.is_well_formed() {
        return implausible_error(
            "vitals",
            "its lists are not of one length, or its times do not rise",
        );
    }
    Ok(())
}

/// Checks that each histogram has as many values as its entry's count.
pub fn validate_histogram_counts(file: &RunFile) -> Result<(), ImplausibleValueError> {
    for (i, entry) in file.latency.iter().enumerate() {
        let location = || format!("latency[{i}] ({}, {})", entry.op, entry.node);
        validate_histogram_count(location, entry.count, &entry.hist)?;
    }
    for (i, entry) in file.censored.iter().enumerate() {
        let location = || format!("censored[{i}] ({}, {})", entry.op, entry.node);
        validate_histogram_count(location, entry.count, &entry.hist)?;
    }
    Ok(())
}

fn validate_histogram_count(
    location: impl FnOnce() -> String,
    count: u64,
    histogram: &EncodedHistogram,
) -> Result<(), ImplausibleValueError> {
    let histogram_count = histogram.count();
    if histogram_count == count {
        return Ok(());
    }
    let message = format!("it counts {count} but its histogram contains {histogram_count}");
    implausible_error(&location(), message)
}

/// Checks that percentiles are between 0 and 1 and rise, and that counts are within their limits.
fn validate_reported_summary(
    location: &str,
    summary: &ReportedSummary,
) -> Result<(), ImplausibleValueError> {
    validate_non_negative(&format!("{location}.mean_us"), summary.mean_us.unwrap_or_default())?;
    let between = |p: &f64| (0.0..=1.0).contains(p);
    let rises =
        summary.percentiles.is_sorted_by(|(p, us), (next_p, next_us)| p < next_p && us <= next_us);
    if !rises || !summary.percentiles.iter().all(|(p, _)| between(p)) {
        return implausible_error(location, "its percentiles do not rise from 0 to 1");
    }
    if summary.percentiles.len() > MAX_REPORTED_PERCENTILES || summary.count > MAX_COUNT {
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
    use crate::format::{PerSecondRecord, SeriesResolution};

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

    #[test]
    fn a_file_cannot_force_a_time_bucket_for_each_second() {
        let error_with_edges = |count| {
            let resolution =
                SeriesResolution { edges_s: (0..count).collect(), ..SeriesResolution::FULL };
            validation_error_after_change(|file| file.series.coarse = Some(resolution.clone()))
        };
        assert_eq!(error_with_edges(32), None);
        assert!(error_with_edges(33).unwrap().contains("series.coarse.edges_s"));
    }
}
