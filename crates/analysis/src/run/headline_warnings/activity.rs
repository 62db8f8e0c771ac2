//! Lists what happened in each measured second, to find the silent ones.

use fwit_run_file::format::RunFile;
use fwit_run_file::timeline::TimelineEventKind;

use crate::run::outages::was_frozen_in_second;

/// Longest run, in seconds: a day.
const MAX_RUN_S: usize = 86_400;
/// A window of whole seconds may be shorter by a rounding error, s.
const ROUNDING_TOLERANCE_S: f64 = 1e-6;

/// A second of the measured window.
#[derive(Clone, Copy, Debug)]
pub struct SecondActivity {
    /// Seconds since the start of the run.
    pub t_s: u32,
    /// Requests that succeeded in this second.
    pub successes: u32,
    /// Requests in flight or waiting, on average.
    pub pending_requests: f32,
}

impl SecondActivity {
    /// Whether no request succeeded, although some were pending.
    pub(super) fn is_silent(&self) -> bool {
        self.successes == 0 && self.pending_requests > 0.0
    }

    pub(super) fn begins_between(&self, from_s: f64, until_s: f64) -> bool {
        (from_s..until_s).contains(&f64::from(self.t_s))
    }
}

/// The complete seconds of the measured window.
pub(super) fn list_second_activity(file: &RunFile) -> Vec<SecondActivity> {
    let first_s = file.window.warmup_s.floor();
    let end_s = file.window.warmup_s + file.window.measured_s;
    let is_complete = |t_s: u32| f64::from(t_s) + 1.0 <= end_s + ROUNDING_TOLERANCE_S;
    let mut seconds = Vec::new();
    for second in &file.series.seconds {
        if f64::from(second.t_s) >= first_s && is_complete(second.t_s) {
            seconds.push(SecondActivity {
                t_s: second.t_s,
                successes: second.ops.values().map(|op| op.successes).fold(0, u32::saturating_add),
                pending_requests: second.in_flight + second.waiting,
            });
        }
    }
    if has_continuous_demand(file) {
        // The file has no seconds after the last request.
        let next = seconds.last().map_or(first_s as u32, |last| last.t_s + 1);
        let more = (next..).take_while(|t_s| is_complete(*t_s)).take(MAX_RUN_S);
        seconds.extend(more.map(|t_s| SecondActivity { t_s, successes: 0, pending_requests: 1.0 }));
        for second in &mut seconds {
            second.pending_requests = second.pending_requests.max(1.0);
        }
    }
    // While fwit itself does not run, nobody waits for the cluster.
    for second in &mut seconds {
        if second.successes == 0 && was_frozen_in_second(file, second.t_s) {
            second.pending_requests = 0.0;
        }
    }
    seconds
}

/// Whether clients want to send requests all the time, also while they pause.
fn has_continuous_demand(file: &RunFile) -> bool {
    let load = &file.plan.load;
    let changed = file.timeline.iter().any(|event| event.kind == TimelineEventKind::Level);
    file.source.is_none() && !load.is_open() && load.stages.is_empty() && !changed
}
