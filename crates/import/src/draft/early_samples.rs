//! Holds the first samples back until the start of the run is known.
//!
//! Many files are sorted by the end of the requests, so the first line may not be the request that
//! began first.

use fwit_quantities::sample::RequestOutcome;

use super::RunDraft;

/// Number of samples that are buffered before the start time of the run is fixed.
const MAX_EARLY_SAMPLES: usize = 10_000;

/// The part of a sample that the per-second series needs.
#[derive(Clone, Debug)]
pub(super) struct TimeSeriesSample {
    pub began: i64,
    pub ended: i64,
    pub op: usize,
    pub outcome: RequestOutcome,
    pub latency_us: Option<u64>,
}

impl RunDraft {
    pub(super) fn add_or_buffer_series_sample(&mut self, timed: TimeSeriesSample) {
        if self.base_us.is_some() {
            self.add_to_series(&timed);
            return;
        }
        self.early_samples.push(timed);
        if self.early_samples.len() >= MAX_EARLY_SAMPLES {
            self.finalize_start_time();
        }
    }

    /// Sets the start of the run to the earliest sample so far.
    pub(super) fn finalize_start_time(&mut self) {
        let early = std::mem::take(&mut self.early_samples);
        if let Some(first) = early.iter().min_by_key(|timed| timed.began) {
            self.extend_time_range(first.began, first.ended);
        }
        early.iter().for_each(|timed| self.add_to_series(timed));
    }

    fn add_to_series(&mut self, timed: &TimeSeriesSample) {
        self.extend_time_range(timed.began, timed.ended);
        let second = self.second_index(timed.ended);
        if let Some(cell) = self.second_bucket_mut(second) {
            let op = cell.ops.entry(timed.op).or_default();
            op.count_outcome(timed.outcome);
            if let Some(us) = timed.latency_us.filter(|_| timed.outcome.is_success()) {
                op.cluster.record(us);
            }
        }
    }
}
