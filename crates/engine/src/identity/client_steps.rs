//! Sends each client's own setup before the load, and its teardown after it.

use std::cell::{Cell, RefCell};
use std::pin::pin;

use futures_util::{StreamExt, stream};
use fwit_plan::protocol::{Operation, TeardownStep};
use fwit_run_file::text_format::format_count_with_noun;
use fwit_run_file::workload::CleanupResult;

use super::state::Identity;
use crate::cluster::leader_search::LeaderSearch;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;
use crate::workload::session::UnmeasuredTask;
use crate::workload::setup_records::{DueStep, SetupRecords};
use crate::workload::steps::StepSender;

/// Logins are expensive for a server, and often limited.
const MAX_CONCURRENT_CLIENTS: usize = 16;

#[derive(Clone, Copy, Debug)]
pub(crate) enum SetupStep<'a> {
    Login,
    Request(&'a Operation),
}

#[derive(Debug)]
pub(crate) struct ClientLifecycle<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    setup_records: SetupRecords<'a>,
    steps: StepSender<'a, T, C>,
    leader_search: LeaderSearch<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> ClientLifecycle<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        ClientLifecycle {
            run,
            setup_records: SetupRecords::new(run),
            steps: StepSender::new(run),
            leader_search: LeaderSearch::new(run),
        }
    }

    /// What a client sends before the load, in order.
    pub fn client_setup_steps(&self, client: &Identity) -> Vec<SetupStep<'a>> {
        let setup =
            self.run.protocol.client_setup_of(self.run.plan.population_of(client.index()).flow);
        let mut steps = Vec::from_iter(setup.iter().map(SetupStep::Request));
        if self.run.login().is_some_and(|login| self.run.plan.logs_in_per_client(login)) {
            steps.insert(self.run.plan.steps_before_login(), SetupStep::Login);
        }
        steps
    }

    /// Sets up the clients that no earlier period has. After a failure or a stop, requests in
    /// flight end, so that the teardown knows what they have created. Only a client that has
    /// something to tear down continues, because its teardown may need the login or a capture.
    pub async fn set_up_clients(&self, is_stopped: &dyn Fn() -> bool) -> Result<(), String> {
        let pending = Vec::from_iter(
            self.run.identities.clients.iter().filter(|client| !client.setup.is_complete()),
        );
        if pending.is_empty() {
            return Ok(());
        }
        let nodes = self.find_step_nodes().await;
        let first_error = RefCell::new(None);
        let is_cancelled = || is_stopped() || first_error.borrow().is_some();
        let setups =
            stream::iter(&pending).map(|client| self.set_up_client(client, &nodes, &is_cancelled));
        let mut setups = pin!(setups.buffer_unordered(self.client_step_concurrency()));
        let mut done = 0;
        while let Some(result) = setups.next().await {
            if let Err(error) = result {
                first_error.borrow_mut().get_or_insert(error);
            }
            done += 1;
            self.run.session.progress.report(
                UnmeasuredTask::ClientSetup,
                done,
                pending.len() as u64,
            );
        }
        first_error.take().map_or(Ok(()), Err)
    }

    pub async fn set_up_client(
        &self,
        client: &Identity,
        nodes: &[u16],
        is_cancelled: &dyn Fn() -> bool,
    ) -> Result<(), String> {
        let node = self.node_for_steps(client, nodes);
        for step in self.client_setup_steps(client) {
            if is_cancelled() && !self.may_need_teardown(client) {
                return Ok(());
            }
            match step {
                SetupStep::Login => self.run.auth_for(client).log_in().await?,
                SetupStep::Request(step) => {
                    if let Some(error) = self.steps.send_step(step, client, node).await.error {
                        return Err(format!(
                            "The setup request {} of client {} failed: {error}.",
                            step.name,
                            self.run.session.inputs.client_in_whole_run(client.index())
                        ));
                    }
                }
            }
        }
        client.complete_setup();
        Ok(())
    }

    fn client_step_concurrency(&self) -> usize {
        self.run.unmeasured_concurrency().min(MAX_CONCURRENT_CLIENTS)
    }

    /// The leader, or else the nodes that take writes.
    pub async fn find_step_nodes(&self) -> Vec<u16> {
        if self.run.protocol.supports_leader_discovery() {
            return vec![self.leader_search.find_node_for_writes().await];
        }
        self.leader_search.find_writable_nodes().await
    }

    /// A client's own node if possible, because a session may exist only there.
    pub fn node_for_steps(&self, client: &Identity, nodes: &[u16]) -> u16 {
        let home = self.run.routing.homes.node_of(client.index());
        if nodes.contains(&home) { home } else { nodes.first().copied().unwrap_or(home) }
    }

    /// The teardown requests that a client still has to send.
    pub fn due_teardown_steps(&self, client: &Identity) -> Vec<DueStep<'a>> {
        self.setup_records.due_steps(&self.run.protocol.client_steps().teardown, client)
    }

    pub fn may_need_teardown(&self, client: &Identity) -> bool {
        self.run.protocol.client_steps().teardown.iter().any(TeardownStep::may_change_record)
            && client.setup.receipts.borrow().may_have_created_any_record()
    }

    /// Adds each success to `succeeded`. Returns the first error.
    pub async fn tear_down_client(
        &self,
        client: &Identity,
        node: u16,
        succeeded: &Cell<u32>,
    ) -> Result<(), String> {
        let mut first_error = None;
        for DueStep { index, operation: step, .. } in self.due_teardown_steps(client) {
            match self.steps.send_step(step, client, node).await.error {
                Some(error) => drop(first_error.get_or_insert(format!("{}: {error}", step.name))),
                None => succeeded.update(|count| count + 1),
            }
            if first_error.is_none() {
                client.setup.finish_teardown_step(index);
            }
        }
        first_error.map_or(Ok(()), Err)
    }

    /// Sends the teardown of all clients, unless the cleanup is skipped.
    pub async fn tear_down_clients(&self, result: &mut CleanupResult) {
        let clients = &self.run.identities.clients;
        result.errors.extend(self.setup_records.describe_remains_of_clients());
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
        let mut last_success = self.run.clock.now();
        while let Some(ended) = teardowns.next().await {
            match ended {
                Ok(()) => {
                    done += 1;
                    last_success = self.run.clock.now();
                }
                Err(error) => last_error = Some(error),
            }
            self.run.session.progress.report(
                UnmeasuredTask::ClientTeardown,
                done as u64,
                due.len() as u64,
            );
            // The server is gone.
            if self.run.clock.now().since(last_success) >= self.run.plan.load.timeout {
                break;
            }
        }
        result.teardown_requests += succeeded.get();
        result.errors.extend(last_error.map(|error| {
            format!("the teardown of {} failed, last with {error}", count_clients(due.len() - done))
        }));
    }
}

fn count_clients(count: usize) -> String {
    format_count_with_noun(count as u64, "client")
}
