//! Infers when a run of fwit-t took place, from its plan and the timestamps of its log.

use super::failures::FailureLog;
use crate::draft::RunDraft;
use crate::time_span::TimeSpan;

/// About a year. A longer planned duration is invalid.
const MAX_PLANNED_US: f64 = 3.2e13;

#[derive(Debug, Default)]
pub(super) struct RunTiming {
    pub planned_us: Option<f64>,
    /// Whether the run was stopped by hand.
    pub was_stopped: bool,
    /// The timestamps of the log before the start line, and after it.
    before_start: Option<TimeSpan>,
    after_start: Option<TimeSpan>,
}

impl RunTiming {
    pub(super) fn record_log_line(&mut self, at_us: i64, has_started: bool) {
        let span = if has_started { &mut self.after_start } else { &mut self.before_start };
        *span = Some(TimeSpan::instant(at_us).union(*span));
    }

    pub(super) fn forget_log_before_start(&mut self) {
        self.before_start = None;
    }

    fn valid_planned_us(&self) -> Option<f64> {
        self.planned_us.filter(|us| (1.0..MAX_PLANNED_US).contains(us))
    }

    /// The start according to the log.
    fn start_us(&self) -> Option<i64> {
        // Without subscribers, the first log line after the start may be from the end of the run.
        let spans_run = |before: TimeSpan, after: TimeSpan| {
            let gap_us = after.first_us.saturating_sub(before.last_us) as f64;
            self.valid_planned_us().is_some_and(|planned_us| gap_us >= planned_us - 1e6)
        };
        match (self.before_start, self.after_start) {
            (Some(before), Some(after)) if spans_run(before, after) => Some(before.last_us),
            (_, Some(after)) => Some(after.first_us),
            (before, None) => before.map(|before| before.first_us),
        }
    }

    fn duration_us(&self) -> Option<f64> {
        self.valid_planned_us().filter(|_| !self.was_stopped).or_else(|| {
            let last_us = self.after_start.or(self.before_start)?.last_us;
            Some(last_us.saturating_sub(self.start_us()?) as f64).filter(|us| *us > 0.0)
        })
    }

    /// If the log does not show the end, the last failure that it may have caused marks it.
    pub(super) fn end_us(&self, failures: &FailureLog) -> Option<i64> {
        match (self.start_us(), self.duration_us()) {
            (Some(start_us), Some(duration_us)) => {
                Some(start_us.saturating_add(duration_us as i64))
            }
            _ => failures.last_cancellation_us(),
        }
    }

    /// Sets the start and the duration.
    pub(super) fn write_to_draft(&self, draft: &mut RunDraft, failures: &FailureLog) {
        let duration_us = self.duration_us();
        if duration_us.is_none() {
            draft.warn("It does not say how long it ran: there are no rates.");
        } else if self.valid_planned_us().is_none() {
            draft.warn(
                "It does not say how long it was to run: its duration is from the first to the \
                 last line of its log.",
            );
        }
        if self.was_stopped {
            draft.warn("It was stopped by hand before its planned end.");
        }
        draft.duration_s = duration_us.map(|us| us / 1e6);
        let before_end = || Some(self.end_us(failures)?.saturating_sub(duration_us? as i64));
        let started_us = self.start_us().or_else(before_end).or(failures.first_us());
        draft.started_us = started_us.filter(|us| *us > 0);
    }
}
