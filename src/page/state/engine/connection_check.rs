//! Asks the engine to check the connections to the nodes.

use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_plan::plan::{Plan, serialization};
use leptos::prelude::*;

use super::EngineClient;

/// The state of the connection check.
#[derive(Clone, Debug, PartialEq)]
pub enum ConnectionCheckState {
    NotStarted,
    Running,
    /// The result for each node.
    Done(Vec<NodeConnectionCheck>),
    /// The check failed, for this reason.
    Failed(String),
}

impl EngineClient {
    /// Checks every address of the plan's nodes.
    pub fn check_connections(self, plan: &Plan, api_key: Option<String>) {
        if self.status.get_untracked().is_busy()
            || self.check.get_untracked() == ConnectionCheckState::Running
        {
            return;
        }
        self.check.set(ConnectionCheckState::Running);
        let request = fwit_worker_protocol::CheckConnections {
            plan_json: serialization::plan_to_json(plan),
            api_key,
        };
        self.inner.update_value(|inner| inner.latest_check_id += 1);
        let latest_check_id = move || self.inner.with_value(|inner| inner.latest_check_id);
        let check_id = latest_check_id();
        self.send_to_selected_engine(request, move |result| {
            // The form may have other nodes by now.
            if check_id == latest_check_id()
                && self.check.get_untracked() == ConnectionCheckState::Running
            {
                self.check.set(
                    result.map_or_else(ConnectionCheckState::Failed, ConnectionCheckState::Done),
                );
            }
        });
    }
}
