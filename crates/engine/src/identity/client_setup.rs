//! Sends each client's setup before the load, and its teardown afterwards.
//!
//! Invariant: a teardown request is sent only if the setup request that created its target has
//! succeeded.

use std::cell::{Cell, RefCell};
use std::pin::pin;

use futures_util::{StreamExt, stream};
use fwit_plan::plan::RowOrder;
use fwit_plan::protocol::{CLIENT_KEY_NAME, Operation};
use fwit_plan::secret::invalid_api_key_message;
use fwit_run_file::count_format::format_count_with_noun;
use fwit_run_file::workload::CleanupResult;

use super::state::Identity;
use crate::environment::{Clock, Transport};
use crate::load::client::home_node;
use crate::run_state::SharedRunState;
use crate::workload::session::Progress;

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
            steps.insert(client_steps.steps_before_login, SetupStep::Login);
        }
        steps
    }

    /// Sets up the clients that no earlier period has. After a failure or a stop, no further
    /// request is sent, but those in flight end, so that the teardown knows what they have created.
    pub(crate) async fn set_up_clients(&self, is_stopped: &dyn Fn() -> bool) -> Result<(), String> {
        let pending =
            Vec::from_iter(self.identities.clients.iter().filter(|client| !client.is_set_up.get()));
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
            self.session.progress.set(Some(Progress {
                task: "setting up",
                noun: "client",
                done,
                total: pending.len() as u64,
            }));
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
            if is_cancelled() {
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
        client.is_set_up.set(true);
        Ok(())
    }

    fn client_step_concurrency(&self) -> usize {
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
            client.key.replace(Some(key.clone()));
        }
        client.values.borrow_mut().extend_from_slice(values);
        Ok(())
    }

    /// The teardown requests that a client still has to send, with their indices.
    pub(crate) fn due_teardown_steps(&self, client: &Identity) -> Vec<(usize, &Operation)> {
        let steps = self.protocol.client_steps().teardown.iter().enumerate();
        let has_begun = client.is_set_up.get() || client.completed_steps.get() > 0;
        let due = steps
            .skip(client.finished_teardown_steps.get())
            .filter(|(_, step)| has_begun && step.required_steps <= client.completed_steps.get());
        due.map(|(index, step)| (index, &step.operation)).collect()
    }

    /// Adds each success to `succeeded`. Returns the first error.
    pub(super) async fn tear_down_client(
        &self,
        client: &Identity,
        node: u16,
        succeeded: &Cell<u32>,
    ) -> Result<(), String> {
        let mut first_error = None;
        for (index, step) in self.due_teardown_steps(client) {
            match self.send_step(step, client, node).await.error {
                Some(error) => drop(first_error.get_or_insert(format!("{}: {error}", step.name))),
                None => succeeded.update(|count| count + 1),
            }
            if first_error.is_none() {
                client.finished_teardown_steps.set(index + 1);
            }
        }
        first_error.map_or(Ok(()), Err)
    }

    /// Sends the teardown of all clients, unless the cleanup is skipped.
    pub(crate) async fn tear_down_clients(&self, result: &mut CleanupResult) {
        if self.protocol.client_steps().teardown.is_empty() {
            return;
        }
        let clients = &self.identities.clients;
        let count_clients = |count: usize| format_count_with_noun(count as u64, "client");
        let unconfirmed = clients.iter().filter(|client| client.has_unconfirmed_step.get()).count();
        if unconfirmed > 0 {
            result.errors.push(format!(
                "a setup request of {} had no usable response, so what it created may remain",
                count_clients(unconfirmed)
            ));
        }
        let due = Vec::from_iter(
            clients.iter().filter(|client| !self.due_teardown_steps(client).is_empty()),
        );
        if due.is_empty() {
            return;
        }
        if result.skipped.is_some() {
            return result
                .errors
                .push(format!("what the setup of {} created remains", count_clients(due.len())));
        }
        let nodes = self.find_step_nodes().await;
        let succeeded = Cell::new(0);
        let teardowns = stream::iter(&due).map(|client| {
            self.tear_down_client(client, self.node_for_steps(client, &nodes), &succeeded)
        });
        let mut teardowns = pin!(teardowns.buffer_unordered(self.client_step_concurrency()));
        let mut done = 0;
        let mut last_error = None;
        let mut last_success = self.clock.now();
        while let Some(ended) = teardowns.next().await {
            match ended {
                Ok(()) => {
                    done += 1;
                    last_success = self.clock.now();
                }
                Err(error) => last_error = Some(error),
            }
            self.session.progress.set(Some(Progress {
                task: "tearing down",
                noun: "client",
                done: done as u64,
                total: due.len() as u64,
            }));
            // The server is gone.
            if self.clock.now().since(last_success) >= self.plan.load.timeout {
                break;
            }
        }
        result.teardown_requests += succeeded.get();
        result.errors.extend(last_error.map(|error| {
            format!("the teardown of {} failed, last with {error}", count_clients(due.len() - done))
        }));
    }

    /// A note for each data file that has fewer rows than there are clients.
    pub fn describe_repeated_rows(&self) -> Vec<String> {
        let clients = u64::from(self.identities.owner_count());
        let mut notes = Vec::new();
        for (name, entry) in &self.plan.data {
            let table = self.session.inputs.file(name).and_then(|file| file.table.as_ref());
            let Some(rows) = table.map(|table| table.row_count() as u64) else { continue };
            if entry.order == RowOrder::PerClient && rows < clients {
                notes.push(format!(
                    "The data file “{name}” has {} for {}, so several clients share a row.",
                    format_count_with_noun(rows, "row"),
                    format_count_with_noun(clients, "client")
                ));
            }
        }
        notes
    }
}
