//! Finds out whether runs differ in their duration.

use fwit_quantities::units::{Micros, format_planned_duration};

use super::setting::{DifferingSetting, RunSetting};
use crate::run::view::{RunEndReason, RunView};

/// Runs of one plan differ in their measured time by less than this factor.
const MAX_SAME_DURATION_RATIO: f64 = 1.1;

pub(super) fn differing_duration(runs: &[&RunView]) -> Option<DifferingSetting> {
    let lengths_s = || runs.iter().map(|run| run.file.window.measured_s);
    // The duration of a number of requests is a result.
    let has_timed_run = runs.iter().any(|run| run.file.plan.load.requests == 0);
    let differs =
        lengths_s().any(|long| lengths_s().any(|short| long > MAX_SAME_DURATION_RATIO * short));
    if !has_timed_run || !differs {
        return None;
    }

    let is_planned = runs.iter().all(|RunView { file, .. }| {
        file.source.is_none()
            && file.plan.load.requests == 0
            && file.ended == RunEndReason::Completed
            && file.capacity.is_none()
    });
    let entries = lengths_s().map(|s| {
        let text = format_planned_duration(Micros::from_secs(if s < 1.0 { s } else { s.round() }));
        // A measured value names no run.
        RunSetting { phrase: is_planned.then(|| text.clone()), value: text }
    });
    DifferingSetting::if_different("Duration", entries.collect())
}
