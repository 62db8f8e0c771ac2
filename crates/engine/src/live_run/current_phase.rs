//! The phase that a run has reached.

use std::cell::Cell;

use fwit_run_file::timeline::LiveRunPhase;

/// A run goes from starting through the warmup, if it has one, and the measurement to draining.
#[derive(Debug)]
pub struct CurrentPhase(Cell<LiveRunPhase>);

impl CurrentPhase {
    pub(super) fn starting() -> CurrentPhase {
        CurrentPhase(Cell::new(LiveRunPhase::Starting))
    }

    pub fn get(&self) -> LiveRunPhase {
        self.0.get()
    }

    pub(super) fn begin_run(&self) {
        self.0.set(LiveRunPhase::Starting);
    }

    pub(super) fn begin_load(&self, has_warmup: bool) {
        self.0.set(if has_warmup { LiveRunPhase::Warmup } else { LiveRunPhase::Measuring });
    }

    pub(super) fn end_warmup(&self) {
        self.0.set(LiveRunPhase::Measuring);
    }

    pub fn end_measurement(&self) {
        self.0.set(LiveRunPhase::Draining);
    }
}
