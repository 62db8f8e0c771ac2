//! Keeps one tally for each second of the run, within a limit on their memory.

use fwit_quantities::units::Micros;
use fwit_run_file::format::{MAX_SERIES_BUCKETS, OperationSecondStats};
use fwit_stats::sparse::SparseHistogram;

use super::{Recorder, SecondTally};

/// 25 hours, which is longer than any plan. This limits the memory if the clock is wrong.
const MAX_SECONDS: usize = 90_000;

impl Recorder {
    /// Counts a latency in its second, unless the limit [`MAX_SERIES_BUCKETS`] is reached.
    pub(super) fn record_latency_in_second(
        &mut self,
        at: Micros,
        op: u8,
        histogram: impl Fn(&mut OperationSecondStats) -> &mut SparseHistogram,
        value: u64,
    ) {
        if self.cells >= MAX_SERIES_BUCKETS {
            let second = (at.since(self.start).0 / 1_000_000) as u32;
            self.full_from_s.get_or_insert(second);
            return;
        }
        if let Some(op) = self.op_second_stats_mut(at, op) {
            let histogram = histogram(op);
            let before = histogram.bucket_counts().len();
            histogram.record(value);
            let added = histogram.bucket_counts().len() - before;
            self.cells += added;
        }
    }

    pub(super) fn op_second_stats_mut(
        &mut self,
        at: Micros,
        op: u8,
    ) -> Option<&mut OperationSecondStats> {
        self.second_tally_mut(at)?.ops.get_mut(usize::from(op))
    }

    pub(super) fn second_tally_mut(&mut self, at: Micros) -> Option<&mut SecondTally> {
        let second = (at.since(self.start).0 / 1_000_000) as usize;
        if self.seconds.len() <= second {
            self.add_seconds_up_to(second);
        }
        self.seconds.get_mut(second)
    }

    #[cold]
    fn add_seconds_up_to(&mut self, second: usize) {
        if second > MAX_SECONDS {
            return;
        }
        let ops = vec![OperationSecondStats::default(); self.measurements.operations.len()];
        let empty = SecondTally { ops, ..SecondTally::default() };
        self.seconds.resize(second + 1, empty);
    }

    /// All seconds of the run, including the warm-up.
    pub fn second_tallies(&self) -> &[SecondTally] {
        &self.seconds
    }

    /// The first second with latencies that were not recorded because of the limit
    /// [`MAX_SERIES_BUCKETS`]; `None` if all were recorded.
    pub fn first_second_with_dropped_latencies(&self) -> Option<u32> {
        self.full_from_s
    }
}
