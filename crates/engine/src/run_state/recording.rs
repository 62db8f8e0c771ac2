//! What a run measures and observes.

use std::cell::{Cell, Ref, RefCell};
use std::collections::{BTreeMap, HashMap};

use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;

use crate::cluster::leadership::LeadershipTracker;
use crate::cluster::responsiveness::NodeResponsiveness;
use crate::cluster::write_gaps::WriteGapTracker;
use crate::cluster::write_outage::WriteOutageTracker;
use crate::consistency::history::OperationHistory;
use crate::events::ledger::EventDeliveryLedger;
use crate::monitoring::disturbance_monitor::DisturbanceMonitor;
use crate::monitoring::server_metrics::ServerMetricsLog;
use crate::monitoring::timeline::RunTimeline;
use crate::recorder::Recorder;
use crate::run_windows::RunWindows;

/// Each tracker keeps its own invariants. They are in separate cells so that one can be updated
/// while another is read.
#[derive(Debug)]
pub struct RecordingState {
    /// The recorded measurements.
    pub recorder: RefCell<Recorder>,
    /// Events published and received.
    pub ledger: RefCell<EventDeliveryLedger>,
    /// Writes and reads, for the checks.
    pub history: RefCell<OperationHistory>,
    pub leadership: RefCell<LeadershipTracker>,
    pub write_gaps: RefCell<WriteGapTracker>,
    /// It is kept when the load starts.
    pub(crate) responsiveness: RefCell<NodeResponsiveness>,
    /// Nodes of status requests whose network timing is expected, by ticket.
    status_tickets: RefCell<HashMap<u64, u16>>,
    /// Heartbeats and disturbances of this browser and machine.
    pub disturbances: RefCell<DisturbanceMonitor>,
    /// Faults, notes and changes of the load.
    pub timeline: RefCell<RunTimeline>,
    /// Of the measured window.
    pub(crate) write_outages: RefCell<WriteOutageTracker>,
    /// The nodes' own metrics.
    pub server_metrics: RefCell<ServerMetricsLog>,
    resource_errors: RefCell<BTreeMap<String, u64>>,
    /// Replaced when the load starts, together with the trackers that depend on it.
    pub windows: Cell<RunWindows>,
}

impl RecordingState {
    /// The recorder and the ledger have no clients yet.
    pub(super) fn new(plan: &Plan, may_resend_writes: bool) -> RecordingState {
        RecordingState {
            recorder: RefCell::new(Recorder::new(Vec::new(), Vec::new(), 0, RunWindows::default())),
            ledger: RefCell::new(EventDeliveryLedger::new(0, plan.subscribers, plan.load.timeout)),
            history: RefCell::new(OperationHistory::new(
                plan.verify,
                may_resend_writes,
                plan.keys.value_bytes,
            )),
            leadership: RefCell::default(),
            write_gaps: RefCell::default(),
            responsiveness: RefCell::default(),
            status_tickets: RefCell::default(),
            disturbances: RefCell::default(),
            timeline: RefCell::default(),
            write_outages: RefCell::default(),
            server_metrics: RefCell::default(),
            resource_errors: RefCell::default(),
            windows: Cell::default(),
        }
    }

    /// Removes what was observed before the load. The caller replaces the recorder, which needs the
    /// run's nodes.
    pub(super) fn reset_observations(&self, windows: RunWindows) {
        let RunWindows { start, measured_from, measured_to } = windows;
        self.windows.set(windows);
        self.write_outages.replace(WriteOutageTracker::new(measured_from, measured_to));
        self.leadership.borrow_mut().reset_at_load_start(start);
        self.write_gaps.borrow_mut().reset_at_load_start(start);
        self.timeline.borrow_mut().clear();
        self.server_metrics.borrow_mut().clear();
        self.disturbances.borrow_mut().reset_for_load_start(start, windows.measured());
        self.resource_errors.borrow_mut().clear();
    }

    /// Whether a request that was issued at this time counts for the results.
    pub(crate) fn is_measured(&self, issued: Micros) -> bool {
        issued >= self.windows.get().measured_from
    }

    /// Announces that the network timing with this ticket belongs to a status request to a node.
    pub(crate) fn expect_status_timing(&self, ticket: u64, node: u16) {
        self.status_tickets.borrow_mut().insert(ticket, node);
    }

    /// The node of a status request. `None` for other tickets, and from the second call on.
    pub(super) fn take_status_node(&self, ticket: u64) -> Option<u16> {
        self.status_tickets.borrow_mut().remove(&ticket)
    }

    pub(super) fn record_resource_error(&self, message: String, issued: Micros) {
        if self.is_measured(issued) {
            *self.resource_errors.borrow_mut().entry(message).or_default() += 1;
        }
    }

    /// Requests of the measured window that failed because this machine ran out of a resource, by
    /// error message.
    pub fn resource_errors(&self) -> Ref<'_, BTreeMap<String, u64>> {
        self.resource_errors.borrow()
    }
}
