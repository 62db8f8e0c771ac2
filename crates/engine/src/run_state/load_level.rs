//! The current level of the load: its number of clients, or its rate.

use fwit_plan::plan::split::MAX_RATE_PER_PART;
use fwit_plan::plan::{LoadModel, Plan};
use fwit_run_file::timeline::TimelineEventKind;

use super::{RecordingState, SharedRunState, WorkloadState};
use crate::cluster::fault_state::FaultState;
use crate::environment::{Clock, Transport};

/// A rate of 0 would have no next arrival.
const MIN_RATE_PER_S: f64 = 0.01;

/// Clients are created in advance. The user can raise their number to this multiple of the plan's,
/// within the two bounds.
const CLIENT_LIMIT_FACTOR: u32 = 4;

const MIN_CLIENT_LIMIT: u32 = 100;

const MAX_CLIENT_LIMIT: u32 = 10_000;

#[derive(Debug)]
pub struct LoadLevel<'a, C> {
    plan: &'a Plan,
    clock: &'a C,
    workload: &'a WorkloadState,
    recording: &'a RecordingState,
    faults: &'a FaultState,
}

impl<'a, C: Clock> LoadLevel<'a, C> {
    pub fn new<T: Transport>(run: &'a SharedRunState<T, C>) -> Self {
        LoadLevel {
            plan: &run.plan,
            clock: &run.clock,
            workload: &run.workload,
            recording: &run.recording,
            faults: &run.faults,
        }
    }

    /// Maximum number of clients in a run, including those that the user may add to a closed load.
    pub(crate) fn max_clients(&self) -> u32 {
        let (clients, of_flows) = (self.plan.load.clients, self.plan.load.clients_of_flows());
        // Without identities, the clients of a fixed rate only divide it among the nodes.
        if self.plan.load.model.is_open() && clients > 0 && !self.plan.has_identity_per_client() {
            return of_flows + clients.max(self.plan.cluster.nodes.len() as u32);
        }
        let may_grow = matches!(self.plan.load.model, LoadModel::Closed { .. })
            && self.plan.cluster.sim.is_none()
            // Added clients share the identities of the first ones, which would be a flow's.
            && (of_flows == 0 || clients > 0 && !self.plan.has_identity_per_client());
        if !may_grow {
            return of_flows + clients;
        }
        let limit = clients.saturating_mul(CLIENT_LIMIT_FACTOR);
        of_flows + limit.clamp(MIN_CLIENT_LIMIT, MAX_CLIENT_LIMIT).max(clients)
    }

    /// The current target of the shared load, from the plan or the user: clients, or requests per second.
    pub fn target_load(&self) -> f64 {
        let start = self.recording.windows.get().start;
        let planned = || self.plan.load.target_load_at(self.clock.now().since(start));
        self.workload.load_override.get().unwrap_or_else(planned)
    }

    pub(crate) fn set_load_level(&self, level: f64) {
        if !level.is_finite() || level < 0.0 || self.plan.load.clients == 0 {
            return;
        }
        let (level, message) = match self.plan.load.model {
            LoadModel::Closed { .. } => {
                let level = level
                    .round()
                    .min(f64::from(self.max_clients() - self.plan.load.clients_of_flows()));
                (level, format!("{level} clients"))
            }
            LoadModel::Open { .. } => {
                let level = level.clamp(MIN_RATE_PER_S, MAX_RATE_PER_PART);
                (level, format!("{level} requests/s"))
            }
        };
        self.workload.load_override.set(Some(level));
        self.faults.restore_all_clients();
        self.update_active_clients();
        self.recording.timeline.borrow_mut().add_instant_entry(
            TimelineEventKind::Level,
            &message,
            self.clock.now(),
        );
    }

    /// Activates as many clients as the current target load requires.
    pub(crate) fn update_active_clients(&self) {
        if matches!(self.plan.load.model, LoadModel::Closed { .. }) {
            let count = self.planned_active_clients().saturating_sub(self.faults.removed_clients());
            self.workload.parking.set_active_count(count);
        }
    }

    /// The clients with lower numbers send the current target load. The others are in reserve.
    pub fn planned_active_clients(&self) -> u32 {
        match self.plan.load.model {
            LoadModel::Closed { .. } => {
                self.plan.load.clients_of_flows() + self.target_load().round() as u32
            }
            LoadModel::Open { .. } => self.plan.load.total_clients(),
        }
    }
}
