//! The course of a sweep: which run is next, which runs count, and when it ends.
//!
//! The page, the native engine and the CLI only execute the run that [`SweepProgress`] names.

use crate::full_store::describe_full_store;
use crate::run::view::{RunEndReason, RunFile};

/// Why a sweep sends no more load.
#[derive(Clone, Debug, PartialEq, Eq)]
enum EarlyEnd {
    /// The user has stopped it, or a run failed or was cut off.
    Stopped,
    /// With the store's report, and what to do about it.
    StoreFull(String),
}

/// Invariant: the finished runs are the first of the planned ones, since a sweep skips no run.
#[derive(Clone, Debug)]
pub struct SweepProgress {
    planned: usize,
    finished: usize,
    early_end: Option<EarlyEnd>,
    counts_recovered_runs: bool,
}

impl SweepProgress {
    pub fn new(planned: usize) -> SweepProgress {
        SweepProgress { planned, finished: 0, early_end: None, counts_recovered_runs: false }
    }

    /// For a host that starts new browsers for each run, and reports a crashed one in a check.
    pub fn counting_recovered_runs(self) -> SweepProgress {
        SweepProgress { counts_recovered_runs: true, ..self }
    }

    /// The index of the run to execute, or `None` if the sweep is over.
    pub fn next_run(&self) -> Option<usize> {
        (self.early_end.is_none() && !self.is_complete()).then_some(self.finished)
    }

    /// Takes the result of [`SweepProgress::next_run`], and returns whether it is compared with the
    /// others. A run that is not ends the sweep.
    pub fn record_run(&mut self, run: &RunFile) -> bool {
        if let Some(report) = describe_full_store(run) {
            self.early_end = Some(EarlyEnd::StoreFull(report));
            return false;
        }
        let counts = match run.ended {
            RunEndReason::Completed => true,
            // That a threshold was exceeded is a result.
            RunEndReason::Stopped => run.thresholds.iter().any(|threshold| threshold.stopped),
            RunEndReason::Recovered => self.counts_recovered_runs,
        };
        if counts {
            self.finished += 1;
        } else {
            self.stop();
        }
        counts
    }

    /// Ends the sweep after the runs so far. An earlier reason stays.
    pub fn stop(&mut self) {
        self.early_end.get_or_insert(EarlyEnd::Stopped);
    }

    pub fn is_complete(&self) -> bool {
        self.finished >= self.planned
    }

    /// The store's report, if a full store has ended the sweep.
    pub fn full_store_report(&self) -> Option<&str> {
        match &self.early_end {
            Some(EarlyEnd::StoreFull(report)) => Some(report),
            Some(EarlyEnd::Stopped) | None => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use fwit_run_file::fixtures::sample_run;

    use super::*;

    fn run_that_ended(ended: RunEndReason) -> RunFile {
        RunFile { ended, ..sample_run() }
    }

    #[test]
    fn completed_runs_follow_each_other_to_the_end() {
        let mut sweep = SweepProgress::new(3);
        let mut executed = Vec::new();
        while let Some(index) = sweep.next_run() {
            executed.push(index);
            assert!(sweep.record_run(&run_that_ended(RunEndReason::Completed)));
        }
        assert_eq!(executed, [0, 1, 2]);
        assert!(sweep.is_complete());
    }

    #[test]
    fn a_run_that_was_cut_off_ends_the_sweep() {
        for ended in [RunEndReason::Stopped, RunEndReason::Recovered] {
            let mut sweep = SweepProgress::new(2);
            assert!(!sweep.record_run(&run_that_ended(ended)));
            assert_eq!(sweep.next_run(), None);
            assert!(!sweep.is_complete());
        }
        let mut sweep = SweepProgress::new(2).counting_recovered_runs();
        assert!(sweep.record_run(&run_that_ended(RunEndReason::Recovered)));
        assert_eq!(sweep.next_run(), Some(1));
    }

    #[test]
    fn a_full_store_stays_the_reason_after_a_stop() {
        let mut run = run_that_ended(RunEndReason::Completed);
        run.statuses.insert(507, 1);
        let mut sweep = SweepProgress::new(2);
        assert!(!sweep.record_run(&run));
        sweep.stop();
        assert_eq!(sweep.next_run(), None);
        assert!(sweep.full_store_report().unwrap().contains("HTTP 507"));
    }
}
