//! Reports to a run's monitor what disturbs the page or the machine.

use std::cell::RefCell;
use std::rc::Rc;

use fwit_analysis::run::view::DisturbanceKind;
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_quantities::units::Micros;

use crate::browser::pressure::CpuPressureObserver;

/// Watches until it is dropped. Disturbances that last longer than a run, such as a hidden tab, are
/// reported to the next run too.
pub(super) struct DisturbanceWatcher {
    queue: DisturbanceQueue,
    ongoing: RefCell<Vec<DisturbanceKind>>,
    pressure: Option<CpuPressureObserver>,
}

impl DisturbanceWatcher {
    /// Watches the machine, and the disturbances that the page reports.
    pub(super) fn new(queue: &DisturbanceQueue) -> DisturbanceWatcher {
        let pending = queue.clone();
        let pressure = CpuPressureObserver::observe(move |is_active, at_ms| {
            let kind = DisturbanceKind::Pressure;
            pending.push(DisturbanceChange { kind, is_active, at_ms });
        });
        DisturbanceWatcher { queue: queue.clone(), ongoing: RefCell::default(), pressure }
    }

    /// Reports to a monitor what has happened since the last call.
    pub(super) fn flush_to_monitor(&self, monitor: &mut DisturbanceMonitor, now: Micros) {
        monitor.reports_cpu_pressure = self.pressure.is_some();
        let mut ongoing = self.ongoing.borrow_mut();
        for kind in ongoing.iter() {
            monitor.set_disturbance_active(*kind, true, now);
        }
        for DisturbanceChange { kind, is_active, at_ms } in self.queue.take_all() {
            monitor.set_disturbance_active(kind, is_active, Micros::from_millis(at_ms));
            ongoing.retain(|t| *t != kind);
            if is_active {
                ongoing.push(kind);
            }
        }
        monitor.detect_clock_step((js_sys::Date::now() * 1e3) as i64, now);
    }
}

/// The beginning or the end of a disturbance.
pub(super) struct DisturbanceChange {
    pub(super) kind: DisturbanceKind,
    pub(super) is_active: bool,
    /// By the worker's clock.
    pub(super) at_ms: f64,
}

/// The changes since the last snapshot, in order. Clones share them.
#[derive(Clone, Default)]
pub(super) struct DisturbanceQueue(Rc<RefCell<Vec<DisturbanceChange>>>);

impl DisturbanceQueue {
    pub(super) fn push(&self, change: DisturbanceChange) {
        self.0.borrow_mut().push(change);
    }

    fn take_all(&self) -> Vec<DisturbanceChange> {
        self.0.take()
    }
}
