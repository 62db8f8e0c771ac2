//! The faults that must still be undone.

use std::cell::{Cell, Ref, RefCell};

use fwit_plan::plan::chaos::FaultId;
use fwit_quantities::units::Micros;

use crate::load::permits::ConnectionPermit;

/// A fault that is in effect, and must be undone before the end of the run.
#[derive(Debug)]
pub struct ActiveFault {
    pub id: u64,
    pub timeline_index: usize,
    pub fault: FaultId,
    pub node: u16,
    /// The line that it comes from, and when it began.
    pub line: String,
    pub began: Micros,
    /// The node has confirmed the fault, or probably has it.
    pub is_injected: bool,
    /// A connection that is reserved for undoing the fault, because a paused node blocks all
    /// others.
    pub reserved_permit: Option<ConnectionPermit>,
    /// The error of the last attempt to undo the fault.
    pub undo_error: Option<String>,
}

/// In the order in which they were added.
#[derive(Debug, Default)]
pub(crate) struct ActiveFaults {
    faults: RefCell<Vec<ActiveFault>>,
    next_id: Cell<u64>,
}

impl ActiveFaults {
    /// An ID that no other fault of the run has.
    pub fn take_next_id(&self) -> u64 {
        self.next_id.replace(self.next_id.get() + 1)
    }

    pub fn add(&self, fault: ActiveFault) {
        self.faults.borrow_mut().push(fault);
    }

    pub fn all(&self) -> Ref<'_, Vec<ActiveFault>> {
        self.faults.borrow()
    }

    /// Changes a fault, unless it has been undone in the meantime.
    pub fn update(&self, id: u64, change: impl FnOnce(&mut ActiveFault)) {
        if let Some(active) = self.faults.borrow_mut().iter_mut().find(|active| active.id == id) {
            change(active);
        }
    }

    /// Forgets a fault that needs no undo any more, and releases its reserved connection.
    pub fn remove(&self, id: u64) {
        self.faults.borrow_mut().retain(|active| active.id != id);
    }

    pub fn take_all(&self) -> Vec<ActiveFault> {
        self.faults.take()
    }
}
