//! Requests the status of one node, and records what it shows.

use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{NodeStatus, OperationKind};

use super::TOO_MANY_REQUESTS;
use crate::environment::{Clock, RedirectMode, TimingAvailability, Transport, TransportRequest};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Requests one node's status. If that names the leader by an unknown Raft address, the node's
    /// redirect reveals whose it is.
    pub async fn fetch_node_status(&self, node: u16) -> Option<NodeStatus> {
        let status = self.request_status(node).await?;
        let is_unknown = status.is_leader.is_none()
            && self.routing.topology.borrow().leader_named_in_status(&status).is_none();
        if let Some(host) = status.leader_host.as_ref().filter(|_| is_unknown)
            && let Some(leader) = Box::pin(self.probe_redirect_target(node, host)).await
        {
            // An election in between would link the address to the wrong node.
            let again = self.request_status(node).await?;
            if again.leader_host == status.leader_host {
                self.routing.topology.borrow_mut().set_raft_address(leader, host);
                self.record_status(node, Some(&again));
            }
            return Some(again);
        }
        Some(status)
    }

    /// The probe is a write without effect, so a plan that only reads does not send it.
    async fn probe_redirect_target(&self, node: u16, named: &str) -> Option<u16> {
        let reports = &self.routing.node_reports;
        let is_needed = self.plan.operations_in_mix().any(|op| op.kind != OperationKind::Read)
            && reports.may_redirect(node, named);
        let request = self.protocol.leader_probe_request().filter(|_| is_needed)?;
        let (address, base) = self.routing.topology.borrow().first_address(node)?;
        let _permit = self.routing.permits.acquire_with_priority(address).await;
        self.recording.recorder.borrow_mut().record_status_request(node);
        let call =
            TransportRequest::new(address, &base, &request).with_redirects(RedirectMode::Manual);
        let reply = self.auth().send(&call).await.ok()?;
        let target = reply.leader.and_then(|url| {
            self.routing.topology.borrow().find_node(&BaseUrl::parse(&url).ok()?, None)
        });
        if target.is_none() && reply.status < TOO_MANY_REQUESTS {
            reports.record_no_redirect(node, named);
        }
        target
    }

    /// The request gets the next free permit, ahead of all waiting requests, because they may
    /// depend on the result.
    async fn request_status(&self, node: u16) -> Option<NodeStatus> {
        let (address, base) = self.routing.topology.borrow().first_address(node)?;
        let permit = self.routing.permits.acquire_with_priority(address).await;
        self.recording.recorder.borrow_mut().record_status_request(node);
        let request = self.protocol.status_request();
        let call = TransportRequest::with_text(address, &base, &request);
        let sent = self.clock.now();
        let Ok(reply) = self.auth().send(&call).await else {
            self.record_node_downtime(node, sent);
            self.record_missing_status(node);
            return None;
        };
        drop(permit);
        let elapsed = self.clock.now().since(sent);
        self.routing.status_responses.record_round_trip(elapsed);
        self.recording.recorder.borrow_mut().record_status_response(node, elapsed);

        match reply.network_timing {
            TimingAvailability::Pending(ticket) => {
                self.recording.expect_status_timing(ticket, node);
            }
            TimingAvailability::Known(timing) => {
                self.recording.recorder.borrow_mut().record_connection_info(node, &timing);
            }
            TimingAvailability::Absent => {}
        }
        let status = reply.text.as_deref().and_then(|text| self.protocol.parse_node_status(text));
        if status.as_ref().is_some_and(|status| status.is_leader == Some(true)) {
            self.routing.node_reports.record_leader_report();
        }
        self.routing.topology.borrow_mut().mark_responded(node);
        // The node is alive, and its last status still applies.
        if reply.status == TOO_MANY_REQUESTS {
            self.routing.node_reports.record_rate_limit(node, self.clock.now());
            return None;
        }
        self.record_status(node, status.as_ref());
        status
    }

    pub(super) fn record_missing_status(&self, node: u16) {
        self.recording.leadership.borrow_mut().record_leader_report(
            node,
            None,
            None,
            self.clock.now(),
        );
    }

    fn record_status(&self, node: u16, status: Option<&NodeStatus>) {
        let Some(status) = status else { return self.record_missing_status(node) };
        let topology = self.routing.topology.borrow();
        let mut leadership = self.recording.leadership.borrow_mut();
        let leader = status
            .is_leader
            .map_or_else(|| topology.leader_named_in_status(status), |leads| leads.then_some(node));
        if status.is_leader.is_none()
            && status.term.is_none()
            && (leader.is_some() || status.leader_host.is_some())
        {
            leadership.require_votes(topology.nodes.len());
            self.routing.node_reports.record_named_leader(leader);
        }
        self.routing.node_reports.record_membership(node, !status.is_non_member);
        self.faults.set_unsupported(status.lacks_faults);
        leadership.record_leader_report(node, leader, status.term, self.clock.now());
    }
}
