//! The fault “revoke a client”: sends a client's teardown under load, and observes whether its
//! credentials stop working.

use std::cell::Cell;

use futures_util::future::join_all;
use fwit_plan::plan::LoadModel;
use fwit_plan::protocol::{Operation, OperationKind};
use fwit_quantities::units::Micros;
use fwit_run_file::faults::{FaultResult, RevocationResult};
use fwit_run_file::timeline::TimelineEventKind;
use fwit_stats::random::RandomStream;

use super::revocation_state::Revocation;
use super::state::Identity;
use crate::environment::{Clock, Transport};
use crate::request::exchange::Exchange;
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::SharedRunState;

/// How long credentials may still work, for example from a cache.
const GRACE_PERIOD: Micros = Micros(5_000_000);

impl Revocation {
    /// Returns whether the response refuses the credentials.
    pub fn record(&mut self, operation: &Operation, exchange: &Exchange) -> bool {
        let is_late = self.confirmed_at.is_some_and(|at| exchange.sent >= at + GRACE_PERIOD);
        // A web application redirects to its login page.
        let is_refusal = matches!(exchange.status(), 401 | 403)
            || exchange.is_token_rejected
            || exchange.is_unproven
            || matches!(exchange.status(), 301..=303) && exchange.outcome.is_error();
        if is_refusal {
            self.refusals += 1;
            self.refused.insert(operation.name.clone());
            self.is_refused_late |= is_late;
        } else if is_late && exchange.outcome.is_success() {
            self.accepted_late.insert(operation.name.clone(), operation.kind);
        }
        is_refusal
    }

    /// `None` unless the teardown has succeeded.
    fn to_result(&self, client: u32) -> Option<RevocationResult> {
        self.confirmed_at?;
        // A read that was never refused, while other operations were, may need no credentials.
        let needs_credentials = |name: &String| {
            self.accepted_late[name] != OperationKind::Read
                || self.refused.is_empty()
                || self.refused.contains(name)
        };
        let (accepted, maybe_public) =
            self.accepted_late.keys().cloned().partition(needs_credentials);
        Some(RevocationResult {
            client,
            refusals: self.refusals,
            is_refused_late: self.is_refused_late,
            accepted,
            maybe_public,
        })
    }
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The results of the faults if the run ended now.
    pub fn fault_results(&self) -> Vec<FaultResult> {
        let mut results = self.faults.results_so_far();
        for client in &self.identities.clients {
            let Some(revocation) = &*client.revocation.borrow() else { continue };
            if let Some(result) =
                results.iter_mut().find(|result| result.text == revocation.rule_text)
            {
                result.revocations.extend(revocation.to_result(client.index()));
            }
        }
        results
    }

    pub(crate) async fn revoke_client(&self, rule_text: &str, random: &mut RandomStream) {
        let record_failure = |error: String| {
            self.add_timeline_event(TimelineEventKind::Fault, &format!("revoke a client: {error}"));
            self.faults.record_result(
                rule_text,
                &FaultResult { failed: 1, error: Some(error), ..FaultResult::default() },
            );
        };
        let Some(client) = self.choose_client_to_revoke(random) else {
            // A repeated fault has simply run out of clients.
            if !self.identities.clients.iter().any(|client| client.is_revoked()) {
                record_failure("the first client is never revoked, and there is no other".into());
            }
            return;
        };
        client
            .revocation
            .replace(Some(Revocation { rule_text: rule_text.into(), ..Revocation::default() }));
        let node = self.node_for_steps(client, &self.find_step_nodes().await);
        if let Err(error) = self.tear_down_client(client, node, &Cell::default()).await {
            client.revocation.take();
            return record_failure(error);
        }
        let now = self.clock.now();
        if let Some(revocation) = client.revocation.borrow_mut().as_mut() {
            revocation.confirmed_at = Some(now);
        }
        self.faults
            .record_result(rule_text, &FaultResult { injected: 1, ..FaultResult::default() });
        self.add_timeline_event(
            TimelineEventKind::Fault,
            &format!("client {} revoked", client.index()),
        );
    }

    /// One of the active clients. The first stays, because subscribers and the run use it.
    fn choose_client_to_revoke(&self, random: &mut RandomStream) -> Option<&Identity> {
        let active = match self.plan.load.model {
            LoadModel::Closed { .. } => self.target_load().round() as usize,
            LoadModel::Open { .. } => usize::MAX,
        };
        let candidates =
            self.identities.clients.iter().take(active).skip(1).filter(|client| client.is_usable());
        let candidates = Vec::from_iter(candidates);
        let index = random.uniform_below(candidates.len().max(1) as u32) as usize;
        candidates.get(index).map(|client| &***client)
    }

    /// After the load and the grace period, sends a read of each revoked client to every node. The
    /// load alone may not have shown whether all nodes refuse it.
    pub(crate) async fn probe_revoked_clients(&self) {
        let confirmed_at = |client: &Identity| client.revocation.borrow().as_ref()?.confirmed_at;
        let revoked = self
            .identities
            .clients
            .iter()
            .filter_map(|client| Some((client, confirmed_at(client)?)));
        let operations = self.protocol.operations();
        let is_probe = |op: &usize| {
            let operation = &operations[*op];
            operation.kind == OperationKind::Read
                && (self.plan.has_weight(*op)
                    || self.plan.steps_in_mix().any(|step| step.op == *op))
                && operation.pass_names.is_empty()
                && (operation.named_pool().is_none() || operation.fills_pool)
        };
        let Some(op) = (0..operations.len()).find(is_probe) else { return };
        for (client, at) in revoked {
            self.clock.sleep_until(at + GRACE_PERIOD).await;
            let chosen = self.generate_for_client(op, client.index());
            let request = self.build_unmeasured(&operations[op], &chosen.as_operation_args(), None);
            let nodes = 0..self.plan.cluster.nodes.len() as u16;
            join_all(nodes.map(|node| self.send_unmeasured(&request, node, RetryPolicy::SameNode)))
                .await;
        }
    }
}
