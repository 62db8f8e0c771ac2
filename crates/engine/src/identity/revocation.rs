//! The fault “revoke a client”: sends a client's teardown under load, and observes whether its
//! credentials stop working.

use std::cell::Cell;

use futures_util::future::join_all;
use fwit_plan::protocol::OperationKind;
use fwit_run_file::faults::FaultResult;
use fwit_run_file::timeline::TimelineEventKind;
use fwit_stats::random::RandomStream;

use super::client_steps::ClientLifecycle;
use super::state::Identity;
use crate::environment::{Clock, Transport};
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::SharedRunState;
use crate::run_state::load_level::LoadLevel;
use crate::run_state::observer::RunObserver;

#[derive(Debug)]
pub(crate) struct ClientRevoker<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    observer: RunObserver<'a, T, C>,
    clients: ClientLifecycle<'a, T, C>,
    level: LoadLevel<'a, C>,
}

impl<'a, T: Transport, C: Clock> ClientRevoker<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        ClientRevoker {
            run,
            observer: RunObserver::new(run),
            clients: ClientLifecycle::new(run),
            level: LoadLevel::new(run),
        }
    }

    pub async fn revoke_client(&self, rule_text: &str, random: &mut RandomStream) {
        let record_failure = |error: String| {
            self.observer
                .add_timeline_event(TimelineEventKind::Fault, &format!("revoke a client: {error}"));
            self.run.faults.results.record(
                rule_text,
                &FaultResult { failed: 1, error: Some(error), ..FaultResult::default() },
            );
        };
        let Some(client) = self.choose_client_to_revoke(random) else {
            // A repeated fault has simply run out of clients.
            if !self.run.identities.clients.iter().any(|client| client.is_revoked()) {
                record_failure("the first client is never revoked, and no other has created all that its teardown deletes".into());
            }
            return;
        };
        client.begin_revocation(rule_text);
        // A node may keep accepting only the credentials that it has seen.
        self.read_at_every_node(client).await;
        let node = self.clients.node_for_steps(client, &self.clients.find_step_nodes().await);
        if let Err(error) = self.clients.tear_down_client(client, node, &Cell::default()).await {
            client.cancel_revocation();
            return record_failure(error);
        }
        client.confirm_revocation(self.run.clock.now());
        self.run
            .faults
            .results
            .record(rule_text, &FaultResult { injected: 1, ..FaultResult::default() });
        self.observer.add_timeline_event(
            TimelineEventKind::Fault,
            &format!("client {} revoked", client.index()),
        );
    }

    /// One of the active clients. The first stays, because subscribers and the run use it. So does a
    /// client with a withheld teardown request, because its credentials may rightly stay valid.
    fn choose_client_to_revoke(&self, random: &mut RandomStream) -> Option<&Identity> {
        let active = self.level.planned_active_clients() as usize;
        let teardown_steps = self.run.protocol.client_steps().teardown.len();
        let candidates = self.run.identities.clients.iter().take(active).skip(1).filter(|client| {
            client.is_usable() && self.clients.due_teardown_steps(client).len() == teardown_steps
        });
        let candidates = Vec::from_iter(candidates);
        let index = random.uniform_below(candidates.len().max(1) as u32) as usize;
        candidates.get(index).map(|client| &***client)
    }

    /// After the load and the grace period, sends a read of each revoked client to every node. The
    /// load alone may not have shown whether all nodes refuse it.
    pub async fn probe_revoked_clients(&self) {
        let grace_end = |client: &Identity| client.revocation()?.end_of_grace_period();
        let revoked = self
            .run
            .identities
            .clients
            .iter()
            .filter_map(|client| Some((client, grace_end(client)?)));
        for (client, at) in revoked.filter(|_| self.find_probe().is_some()) {
            self.run.clock.sleep_until(at).await;
            self.read_at_every_node(client).await;
        }
    }

    /// A read of the mix that needs nothing from other requests.
    fn find_probe(&self) -> Option<usize> {
        let operations = self.run.protocol.operations();
        let is_probe = |op: &usize| {
            let operation = &operations[*op];
            operation.kind == OperationKind::Read
                && (self.run.plan.has_weight(*op)
                    || self.run.plan.steps_in_mix().any(|step| step.op == *op))
                && operation.pass_names.is_empty()
                && (operation.named_pool().is_none() || operation.fills_pool)
        };
        (0..operations.len()).find(is_probe)
    }

    async fn read_at_every_node(&self, client: &Identity) {
        let Some(op) = self.find_probe() else { return };
        let chosen = self.run.generate_for_client(op, client.index());
        let request = self.run.build_unmeasured(
            &self.run.protocol.operations()[op],
            &chosen.as_operation_args(),
            None,
        );
        let nodes = 0..self.run.plan.cluster.nodes.len() as u16;
        join_all(nodes.map(|node| self.run.send_unmeasured(&request, node, RetryPolicy::SameNode)))
            .await;
    }
}
