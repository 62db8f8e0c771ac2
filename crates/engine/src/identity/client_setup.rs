//! Sends each client's setup before the load.

use std::cell::RefCell;
use std::pin::pin;

use futures_util::{StreamExt, stream};
use fwit_plan::protocol::{CLIENT_KEY_NAME, Operation};
use fwit_plan::secret::invalid_api_key_message;

use super::setup_progress::SetupProgress;
use super::state::Identity;
use crate::cluster::home_node::home_node;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;
use crate::workload::progress::UnmeasuredTask;

/// Logins are expensive for a server, and often limited.
const MAX_CONCURRENT_CLIENTS: usize = 16;

#[derive(Clone, Copy, Debug)]
pub(crate) enum SetupStep<'a> {
    Login,
    Request(&'a Operation),
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// What each client sends before the load, in order.
    pub(crate) fn client_setup_steps(&self) -> Vec<SetupStep<'_>> {
        let client_steps = self.protocol.client_steps();
        let mut steps = Vec::from_iter(client_steps.setup.iter().map(SetupStep::Request));
        if self.login().is_some_and(|login| self.plan.logs_in_per_client(login)) {
            steps.insert(self.plan.steps_before_login(), SetupStep::Login);
        }
        steps
    }

    /// Sets up the clients that no earlier period has. After a failure or a stop, requests in
    /// flight end, so that the teardown knows what they have created. Only a client that has
    /// something to tear down continues, because its teardown may need the login or a capture.
    pub(crate) async fn set_up_clients(&self, is_stopped: &dyn Fn() -> bool) -> Result<(), String> {
        let pending = Vec::from_iter(
            self.identities.clients.iter().filter(|client| !client.setup.is_complete()),
        );
        if pending.is_empty() {
            return Ok(());
        }
        let steps = self.client_setup_steps();
        let nodes = self.find_step_nodes().await;
        let first_error = RefCell::new(None);
        let is_cancelled = || is_stopped() || first_error.borrow().is_some();
        let setups = stream::iter(&pending)
            .map(|client| self.set_up_client(client, &steps, &nodes, &is_cancelled));
        let mut setups = pin!(setups.buffer_unordered(self.client_step_concurrency()));
        let mut done = 0;
        while let Some(result) = setups.next().await {
            if let Err(error) = result {
                first_error.borrow_mut().get_or_insert(error);
            }
            done += 1;
            self.session.progress.report(UnmeasuredTask::ClientSetup, done, pending.len() as u64);
        }
        let all = Vec::from_iter(self.identities.clients.iter().map(|client| &client.setup));
        for step in 0..self.protocol.client_steps().setup.len() {
            SetupProgress::compare_effects(&all, step);
        }
        first_error.take().map_or(Ok(()), Err)
    }

    async fn set_up_client(
        &self,
        client: &Identity,
        steps: &[SetupStep<'_>],
        nodes: &[u16],
        is_cancelled: &dyn Fn() -> bool,
    ) -> Result<(), String> {
        let node = self.node_for_steps(client, nodes);
        for step in steps {
            if is_cancelled() && !self.may_need_teardown(client) {
                return Ok(());
            }
            match step {
                SetupStep::Login => self.auth_for(client).log_in().await?,
                SetupStep::Request(step) => {
                    if let Some(error) = self.send_step(step, client, node).await.error {
                        return Err(format!(
                            "The setup request {} of client {} failed: {error}.",
                            step.name,
                            self.session.inputs.client_in_whole_run(client.index())
                        ));
                    }
                }
            }
        }
        client.setup.mark_complete();
        Ok(())
    }

    pub(super) fn client_step_concurrency(&self) -> usize {
        self.unmeasured_concurrency().min(MAX_CONCURRENT_CLIENTS)
    }

    /// The leader, or else the nodes that respond.
    pub(super) async fn find_step_nodes(&self) -> Vec<u16> {
        if self.protocol.supports_leader_discovery() || self.plan.cluster.nodes.len() == 1 {
            return vec![self.find_node_for_writes().await];
        }
        self.find_reachable_nodes().await
    }

    /// A client's own node if possible, because a session may exist only there.
    pub(super) fn node_for_steps(&self, client: &Identity, nodes: &[u16]) -> u16 {
        let home = home_node(&self.plan, client.index());
        if nodes.contains(&home) { home } else { nodes.first().copied().unwrap_or(home) }
    }

    /// Keeps the values that a step of a client has captured.
    pub(crate) fn store_client_values(
        &self,
        client: &Identity,
        values: &[(String, String)],
    ) -> Result<(), String> {
        for (name, value) in values {
            self.session.add_secret(client, name, value);
        }
        if let Some((_, key)) = values.iter().find(|(name, _)| name == CLIENT_KEY_NAME) {
            // The teardown would delete it.
            if Some(key) == self.session.api_key.as_ref() {
                return Err(format!("“{CLIENT_KEY_NAME}” is the run's own key, and not a new one"));
            }
            if let Some(problem) = invalid_api_key_message(key) {
                return Err(format!("“{CLIENT_KEY_NAME}” {problem}"));
            }
            client.set_own_key(key.clone());
        }
        client.set_values(values);
        Ok(())
    }
}
