//! Executes the user's actions during a run.

use futures_channel::mpsc::Receiver;
use futures_util::StreamExt;
use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::{Plan, chaos};
use fwit_plan::protocol::Protocol;
use fwit_run_file::timeline::TimelineEventKind;
use serde::{Deserialize, Serialize};

use crate::cluster::faults::FaultController;
use crate::environment::{Clock, Transport};
use crate::future_list::next_or_never;
use crate::run_state::SharedRunState;
use crate::run_state::load_level::LoadLevel;
use crate::run_state::observer::RunObserver;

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

pub(crate) struct UserActions<'a, T, C> {
    plan: &'a Plan,
    protocol: &'a Protocol,
    level: LoadLevel<'a, C>,
    observer: RunObserver<'a, T, C>,
    fault_controller: FaultController<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> UserActions<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        UserActions {
            plan: &run.plan,
            protocol: &run.protocol,
            level: LoadLevel::new(run),
            observer: RunObserver::new(run),
            fault_controller: FaultController::new(run),
        }
    }

    /// Executes the user's actions as they arrive. Returns when the channel is closed and all
    /// actions are done.
    pub async fn execute_user_actions(&self, mut controls: Receiver<RunControl>) {
        let faults = &self.fault_controller;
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
                Some(RunControl::SetLoad(level)) => self.level.set_load_level(level),
                Some(RunControl::Note(message)) => {
                    self.observer.add_timeline_event(TimelineEventKind::Note, &message);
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
        match chaos::parse_chaos_action(text, self.protocol, &names) {
            Ok(action) => Some(action),
            Err(error) => {
                self.observer
                    .add_timeline_event(TimelineEventKind::Fault, &format!("{text}: {error}"));
                None
            }
        }
    }
}
