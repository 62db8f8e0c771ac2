//! Relates each sample of JMeter to the previous one of its thread, which sends one request at a
//! time.

use std::collections::HashMap;

use super::jmeter_sample::JtlSample;
use crate::draft::MAX_CLIENTS;
use crate::time_span::TimeSpan;

/// The last sample of a thread.
struct PreviousSample {
    label: String,
    span: TimeSpan,
}

/// How far the end of a sample may be off: both its start and its latency are rounded.
fn rounding_error_us(resolution_us: i64) -> i64 {
    2 * resolution_us
}

impl PreviousSample {
    fn is_running_at(&self, at_us: i64, resolution_us: i64) -> bool {
        at_us < self.span.last_us.saturating_sub(rounding_error_us(resolution_us))
    }
}

/// Follows at most [`MAX_CLIENTS`] threads.
#[derive(Default)]
pub(super) struct ThreadTracker {
    last_by_thread: HashMap<String, PreviousSample>,
    overlaps: u64,
}

impl ThreadTracker {
    pub(super) fn record_sample(&mut self, row: &JtlSample, span: TimeSpan, resolution_us: i64) {
        if let Some(previous) = self.last_by_thread.get_mut(&row.thread) {
            self.overlaps += u64::from(previous.is_running_at(span.first_us, resolution_us));
            previous.label.clone_from(&row.label);
            previous.span = span;
        } else if self.last_by_thread.len() < MAX_CLIENTS {
            let sample = PreviousSample { label: row.label.clone(), span };
            self.last_by_thread.insert(row.thread.clone(), sample);
        }
    }

    /// Number of samples that began before the last one of their thread had ended.
    pub(super) fn overlap_count(&self) -> u64 {
        self.overlaps
    }

    /// Whether a transaction that began at `began_us` includes its thread's previous sample. That
    /// is assumed for the threads beyond the limit.
    pub(super) fn includes_previous_sample(
        &self,
        row: &JtlSample,
        began_us: i64,
        resolution_us: i64,
    ) -> bool {
        let is_included = |previous: &PreviousSample| {
            began_us <= previous.span.first_us || previous.is_running_at(began_us, resolution_us)
        };
        self.last_by_thread
            .get(&row.thread)
            .map_or(self.last_by_thread.len() >= MAX_CLIENTS, is_included)
    }

    /// Whether a sample lies within its thread's previous sample, and its label extends that
    /// sample's label.
    pub(super) fn is_within_previous_sample(
        &self,
        row: &JtlSample,
        span: TimeSpan,
        resolution_us: i64,
    ) -> bool {
        self.last_by_thread.get(&row.thread).is_some_and(|previous| {
            let extends_label =
                row.label.len() > previous.label.len() && row.label.starts_with(&previous.label);
            let latest_end_us =
                previous.span.last_us.saturating_add(rounding_error_us(resolution_us));
            extends_label
                && span.first_us >= previous.span.first_us
                && span.last_us <= latest_end_us
        })
    }
}
