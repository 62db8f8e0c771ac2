//! Asks the engine for a trial, which sends one request of each operation.

use fwit_engine::diagnostics::trial::TrialReport;
use fwit_plan::plan::{Plan, serialization};
use fwit_worker_protocol::TryProtocol;
use leptos::prelude::*;

use super::EngineClient;

/// The state of the trial, which sends one request of each operation.
#[derive(Clone, Debug, PartialEq)]
pub enum TrialState {
    NotStarted,
    Running,
    /// The requests and their responses.
    Done(TrialReport),
    /// No request could be sent, for this reason.
    Failed(String),
}

impl EngineClient {
    /// Sends one request of each operation of the plan.
    pub fn run_protocol_trial(self, plan: &Plan, api_key: Option<String>) {
        if self.status.get_untracked().is_busy()
            || self.trial.get_untracked() == TrialState::Running
        {
            return;
        }
        self.trial.set(TrialState::Running);
        self.send_to_selected_engine(
            TryProtocol {
                plan_json: serialization::plan_to_json(plan),
                api_key,
                inputs: self.take_inputs_for(plan),
            },
            move |result| {
                self.trial.set(result.map_or_else(TrialState::Failed, TrialState::Done));
            },
        );
    }
}
