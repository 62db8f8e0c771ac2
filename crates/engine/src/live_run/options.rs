//! What the caller may set before a run is executed.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use futures_channel::mpsc::Receiver;
use fwit_quantities::units::Micros;
use fwit_run_file::health::BrowserCalibration;

use super::LiveRun;
use crate::load::capacity::CapacitySearch;
use crate::load::controls::RunControl;

#[derive(Debug, Default)]
pub(super) struct RunOptions {
    calibration: RefCell<Option<BrowserCalibration>>,
    begin_at: Cell<Option<Micros>>,
    controls: RefCell<Option<Receiver<RunControl>>>,
    capacity: RefCell<Option<Rc<CapacitySearch>>>,
    is_cleanup_deferred: Cell<bool>,
}

impl<T, C> LiveRun<T, C> {
    /// The speed of this browser, if it was measured before.
    pub fn set_calibration(&self, calibration: Option<BrowserCalibration>) {
        self.options.calibration.replace(calibration);
    }

    pub fn calibration(&self) -> Option<BrowserCalibration> {
        self.options.calibration.borrow().clone()
    }

    /// Lets all browsers that share a plan begin their load at the same time.
    pub fn set_earliest_start(&self, at: Option<Micros>) {
        self.options.begin_at.set(at);
    }

    pub(super) fn earliest_start(&self) -> Option<Micros> {
        self.options.begin_at.get()
    }

    /// The channel of the user's actions.
    pub fn set_controls(&self, controls: Option<Receiver<RunControl>>) {
        self.options.controls.replace(controls);
    }

    pub(super) fn take_controls(&self) -> Option<Receiver<RunControl>> {
        self.options.controls.take()
    }

    /// A search varies the rate of an open load, and ends it when the capacity is known.
    pub fn set_capacity_search(&self, search: Option<Rc<CapacitySearch>>) {
        self.options.capacity.replace(search);
    }

    pub(crate) fn capacity_search(&self) -> Option<Rc<CapacitySearch>> {
        self.options.capacity.borrow().clone()
    }

    /// Leaves the cleanup to the caller. An experiment cleans up after its last period.
    pub fn defer_cleanup(&self) {
        self.options.is_cleanup_deferred.set(true);
    }

    pub fn cleans_up(&self) -> bool {
        !self.options.is_cleanup_deferred.get()
    }
}
