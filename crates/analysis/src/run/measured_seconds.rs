//! Reads the whole seconds of a run's series.

use fwit_run_file::format::{PerSecondRecord, RunFile};

/// The first whole second of the measured window.
pub fn first_measured_second(file: &RunFile) -> u32 {
    file.window.warmup_s.ceil() as u32
}

/// The end of the time that the seconds cover. Another tool's history may end before its totals do.
pub(super) fn end_of_series_s(file: &RunFile) -> f64 {
    let end_s = file.window.warmup_s + file.window.measured_s;
    match file.series.seconds.last() {
        Some(last) if file.source.is_some() => end_s.min(f64::from(last.t_s) + 1.0),
        _ => end_s,
    }
}

/// The end of the last complete second. An incomplete one would look like a drop in throughput.
pub fn end_of_complete_seconds(file: &RunFile) -> u32 {
    /// A second that lacks no more than this counts as complete.
    const TOLERANCE_S: f64 = 0.05;
    (end_of_series_s(file) + TOLERANCE_S) as u32
}

pub(super) fn count_successes(second: &PerSecondRecord) -> u64 {
    second.ops.values().map(|op| u64::from(op.successes)).sum()
}

/// The records from `from_s` up to, but not including, `to_s`. Files may omit idle seconds.
pub(super) fn seconds_between(file: &RunFile, from_s: u32, to_s: u32) -> &[PerSecondRecord] {
    let seconds = &file.series.seconds;
    let index_of = |t_s: u32| seconds.partition_point(|second| second.t_s < t_s);
    seconds.get(index_of(from_s)..index_of(to_s)).unwrap_or_default()
}
