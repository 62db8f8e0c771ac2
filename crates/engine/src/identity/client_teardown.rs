//! Sends each client's teardown after the load.
//!
//! Invariant: a teardown request is sent only if the setup request that created its target has
//! succeeded.

use std::cell::Cell;
use std::pin::pin;

use futures_util::{StreamExt, stream};
use fwit_plan::protocol::Operation;
use fwit_run_file::text_format::format_count_with_noun;
use fwit_run_file::workload::CleanupResult;

use super::state::Identity;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;
use crate::workload::progress::UnmeasuredTask;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The teardown requests that a client still has to send, with their indices.
    pub(crate) fn due_teardown_steps(&self, client: &Identity) -> Vec<(usize, &Operation)> {
        let steps = self.protocol.client_steps().teardown.iter().enumerate();
        let due = steps.filter(|(index, step)| client.setup.is_teardown_step_due(*index, step));
        due.map(|(index, step)| (index, &step.operation)).collect()
    }

    pub(crate) fn may_need_teardown(&self, client: &Identity) -> bool {
        let mut steps = self.protocol.client_steps().teardown.iter();
        steps.any(|step| client.setup.may_have_created_target_of(step))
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
                client.setup.finish_teardown_step(index);
            }
        }
        first_error.map_or(Ok(()), Err)
    }

    /// What the setups may have created, but no teardown can safely delete.
    pub(crate) fn describe_possible_remains(&self) -> Vec<String> {
        if self.protocol.client_steps().teardown.is_empty() {
            return Vec::new();
        }
        let setups = || self.identities.clients.iter().map(|client| &client.setup);
        let mut remains = Vec::new();
        let unconfirmed = setups().filter(|setup| setup.has_unconfirmed_step()).count();
        if unconfirmed > 0 {
            remains.push(format!(
                "a setup request of {} had no usable response, so what it created may remain",
                count_clients(unconfirmed)
            ));
        }
        for step in &self.protocol.client_steps().teardown {
            let withheld = setups().filter(|setup| setup.may_leave_target_of(step)).count();
            if withheld > 0 {
                remains.push(format!(
                    "{} was not sent for {}, because its record may have existed before. What the setup created may remain",
                    step.operation.name, count_clients(withheld)
                ));
            }
        }
        remains
    }

    /// Sends the teardown of all clients, unless the cleanup is skipped.
    pub(crate) async fn tear_down_clients(&self, result: &mut CleanupResult) {
        let clients = &self.identities.clients;
        result.errors.extend(self.describe_possible_remains());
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
            self.session.progress.report(
                UnmeasuredTask::ClientTeardown,
                done as u64,
                due.len() as u64,
            );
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
}

fn count_clients(count: usize) -> String {
    format_count_with_noun(count as u64, "client")
}
