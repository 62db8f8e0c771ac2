//! What a simulated node does with a request.

use fwit_plan::plan::{FollowerReadMode, FollowerWriteMode};
use fwit_quantities::units::Micros;

use super::{NO_LEADER_MESSAGE, RequestDisposition, ServerWork, SimClusterState, SimResponseBody};
use crate::sim::request_parser::{ParsedRequest, SimRequest, SimWrite};

const NOT_FOUND_BODY: SimResponseBody = SimResponseBody::Text("404 page not found");

impl SimClusterState {
    /// Processes a request that arrives now at a node that is up. `is_forwarded` means that another
    /// node has forwarded it.
    pub fn handle_request(
        &mut self,
        node: usize,
        ParsedRequest { request, operation }: ParsedRequest,
        text: &str,
        now: Micros,
        is_forwarded: bool,
    ) -> RequestDisposition {
        if operation.is_some()
            && !is_forwarded
            && let Some(wait) = self.rate_limit_wait(node, now)
        {
            return respond(now, 429, SimResponseBody::RateLimited(wait));
        }

        let is_leader = self.timeline.leader_at(now) == Some(node);
        let factor = operation.map_or(1.0, |operation| self.factors[operation.index()]);
        match request {
            SimRequest::Ping => respond(now, 200, SimResponseBody::Role),
            SimRequest::Unknown => respond(now, 404, NOT_FOUND_BODY),
            SimRequest::Read(name) if is_leader || self.sim.reads == FollowerReadMode::Local => {
                self.handle_read(node, name, factor, now)
            }
            SimRequest::Read(_) => {
                let may_forward = self.sim.reads == FollowerReadMode::Forward && !is_forwarded;
                self.pass_on_to_leader(node, may_forward, now)
            }
            SimRequest::Write(change) if is_leader => {
                self.handle_write(node, change, factor, text, now)
            }
            SimRequest::Write(_) => {
                let may_forward = self.sim.writes == FollowerWriteMode::Forward && !is_forwarded;
                self.pass_on_to_leader(node, may_forward, now)
            }
        }
    }

    /// A follower forwards or redirects a request that only the leader can serve.
    fn pass_on_to_leader(
        &mut self,
        node: usize,
        may_forward: bool,
        now: Micros,
    ) -> RequestDisposition {
        let at = self.enqueue_work(node, ServerWork::Redirect, now);
        if let Some(crash) = self.crash_and_clear_queue(node, now, at) {
            return crash;
        }
        match self.timeline.leader_at(now) {
            None => respond(at, 503, SimResponseBody::Text(NO_LEADER_MESSAGE)),
            Some(to) if may_forward => RequestDisposition::Forward { at, to },
            Some(to) => RequestDisposition::Redirect { at, to },
        }
    }

    fn handle_read(
        &mut self,
        node: usize,
        name: u64,
        factor: f64,
        now: Micros,
    ) -> RequestDisposition {
        let at = self.enqueue_work(node, ServerWork::Read(factor), now);
        if let Some(crash) = self.crash_and_clear_queue(node, now, at) {
            return crash;
        }
        if let Some(count) = self.store.counter_value(name) {
            return respond(at, 200, SimResponseBody::Count(count));
        }

        let leader = self.timeline.leader_at(now);
        let found = if self.sim.uncommitted_reads && leader == Some(node) {
            self.store.read_uncommitted(name, at)
        } else {
            let lag = leader.map_or(Micros::ZERO, |leader| self.replication_lag(leader, node));
            self.store.read_committed(name, at - lag)
        };
        match found {
            Some(value) => respond(at, 200, SimResponseBody::Value(value)),
            None => respond(at, 404, NOT_FOUND_BODY),
        }
    }

    fn handle_write(
        &mut self,
        leader: usize,
        change: SimWrite,
        factor: f64,
        text: &str,
        now: Micros,
    ) -> RequestDisposition {
        let done = self.enqueue_work(leader, ServerWork::Write(factor), now);
        if let Some(crash) = self.crash_and_clear_queue(leader, now, done) {
            return crash;
        }
        // The key is looked up when the request is processed, like everything that the leader
        // decides.
        if let SimWrite::Set { name, fresh: true, .. } = change
            && self.store.read_committed(name, Micros::MAX).is_some()
        {
            return respond(done, 400, SimResponseBody::Text("Blob already exists"));
        }
        let Some(committed) = self.majority_commit_time(leader, done) else {
            return respond(done, 503, SimResponseBody::Text("lost the majority"));
        };

        // The server continues with other requests during the commit.
        let crash = self.crash_between(leader, now, committed);
        if self.sim.uncommitted_reads
            && let SimWrite::Set { name, value, .. } = change
        {
            self.store.expose_uncommitted(name, value, done, crash.unwrap_or(committed));
        }
        if let Some(at) = crash {
            return RequestDisposition::Crash { at };
        }

        match change {
            SimWrite::Set { name, value, .. } => {
                self.store.commit_write(name, Some(value), committed);
            }
            SimWrite::Delete(name) => self.store.commit_write(name, None, committed),
            SimWrite::Count(name) => self.store.increment_counter(name),
            SimWrite::Publish => self.publish_event(leader, text, committed),
            SimWrite::Nothing => {}
        }
        respond(committed, 200, SimResponseBody::Bytes(0))
    }
}

fn respond(at: Micros, status: u16, body: SimResponseBody) -> RequestDisposition {
    RequestDisposition::Respond { at, status, body }
}
