//! The user's actions during a run: notes, changes of the load, and faults.

use futures_channel::mpsc::Receiver;
use futures_util::StreamExt;
use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::{LoadModel, chaos};
use fwit_run_file::timeline::TimelineEventKind;
use serde::{Deserialize, Serialize};

use crate::cluster::faults::FaultController;
use crate::environment::{Clock, Transport, next_or_never};
use crate::run_state::SharedRunState;

/// One action of the user during a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RunControl {
    /// Sets the number of clients of a closed load, or the requests per second of an open one.
    #[serde(rename = "Level")]
    SetLoad(f64),
    /// Adds a note.
    Note(String),
    /// Injects a fault. The text has the form of a plan's line: `pause leader for 5s`.
    #[serde(rename = "Act")]
    InjectFault(String),
    /// The user has performed the manual action with this index.
    #[serde(rename = "Done")]
    ConfirmManualAction(u32),
}

/// Highest rate that the user can set, requests per second.
const MAX_RATE_PER_S: f64 = 100_000.0;
/// A rate of 0 would have no next arrival.
const MIN_RATE_PER_S: f64 = 0.01;
/// Clients are created in advance. The user can raise their number to this multiple of the plan's,
/// within the two bounds.
const CLIENT_LIMIT_FACTOR: u32 = 4;
const MIN_CLIENT_LIMIT: u32 = 100;
const MAX_CLIENT_LIMIT: u32 = 10_000;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Maximum number of clients in a run, including those that the user may add to a closed load.
    pub fn max_clients(&self) -> u32 {
        let clients = self.plan.load.clients;
        let may_grow = matches!(self.plan.load.model, LoadModel::Closed { .. })
            && self.plan.cluster.sim.is_none();
        if !may_grow {
            return clients;
        }
        let limit = clients.saturating_mul(CLIENT_LIMIT_FACTOR);
        limit.clamp(MIN_CLIENT_LIMIT, MAX_CLIENT_LIMIT).max(clients)
    }

    /// Executes the user's actions as they arrive. Returns when the channel is closed and all
    /// actions are done.
    pub async fn execute_user_actions(&self, mut controls: Receiver<RunControl>) {
        let faults = &FaultController::new(self);
        let mut actions = FuturesUnordered::new();
        let mut open = true;
        while open || !actions.is_empty() {
            let next_action = next_or_never(&mut actions);
            let control = async {
                if !open {
                    std::future::pending::<()>().await;
                }
                controls.next().await
            };
            let control = match select(std::pin::pin!(control), std::pin::pin!(next_action)).await {
                Either::Left((control, _)) => control,
                Either::Right(_) => continue,
            };
            match control {
                None => open = false,
                Some(RunControl::SetLoad(level)) => self.set_load_level(level),
                Some(RunControl::Note(message)) => {
                    self.add_timeline_event(TimelineEventKind::Note, &message);
                }
                Some(RunControl::ConfirmManualAction(index)) => {
                    faults.confirm_manual_action(index as usize);
                }
                Some(RunControl::InjectFault(text)) => {
                    let Some(action) = self.parse_manual_fault(&text) else { continue };
                    actions.push(async move {
                        let mut random = faults.manual_fault_rng();
                        faults.execute_chaos_action(&text, &action, &mut random).await;
                    });
                }
            }
        }
    }

    /// If the text is invalid, the timeline says why.
    fn parse_manual_fault(&self, text: &str) -> Option<chaos::ChaosAction> {
        let names: Vec<String> =
            self.plan.cluster.nodes.iter().map(|node| node.name.clone()).collect();
        match chaos::parse_chaos_action(text, &self.protocol, &names) {
            Ok(action) => Some(action),
            Err(error) => {
                self.add_timeline_event(TimelineEventKind::Fault, &format!("{text}: {error}"));
                None
            }
        }
    }

    /// Adds an event to the timeline.
    pub fn add_timeline_event(&self, kind: TimelineEventKind, message: &str) {
        if !message.trim().is_empty() {
            self.recording.timeline.borrow_mut().add_instant_entry(kind, message, self.clock.now());
        }
    }

    fn set_load_level(&self, level: f64) {
        if !level.is_finite() || level < 0.0 {
            return;
        }
        let (level, message) = match self.plan.load.model {
            LoadModel::Closed { .. } => {
                let level = level.round().min(f64::from(self.max_clients()));
                (level, format!("{level} clients"))
            }
            LoadModel::Open { .. } => {
                let level = level.clamp(MIN_RATE_PER_S, MAX_RATE_PER_S);
                (level, format!("{level} requests/s"))
            }
        };
        self.workload.load_override.set(Some(level));
        self.faults.removed_clients.set(0);
        self.update_active_clients();
        self.add_timeline_event(TimelineEventKind::Level, &message);
    }

    /// The current target load, from the plan or the user: clients, or requests per second.
    pub fn target_load(&self) -> f64 {
        let start = self.recording.windows.get().start;
        let planned = || self.plan.load.target_load_at(self.clock.now().since(start));
        self.workload.load_override.get().unwrap_or_else(planned)
    }
}
