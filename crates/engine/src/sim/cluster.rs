//! The state of the simulated cluster.
//!
//! A node processes requests in the order of arrival. So when a request arrives, its whole
//! processing can be computed immediately: when it starts, how long it takes, and whether a crash
//! interrupts it (crashes are known in advance).

use fwit_plan::plan::{
    FollowerReadMode, FollowerWriteMode, SimCluster, SimRateLimit, SimRoundTrip, SimStall,
};
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

use super::event_streams::SimEventStreams;
use super::network_delay::sample_one_way_delay;
use super::operation::SimOperation;
use super::outage_timeline::OutageTimeline;
use super::request_parser::{ParsedRequest, SimRequest, SimWrite};
use super::service_time::{DriftProcess, ServiceTimeDistribution};
use super::store::{SimKeyValueStore, StoredValue};

const NOT_FOUND_BODY: SimResponseBody = SimResponseBody::Text("404 page not found");
const UNSUPPORTED_BODY: SimResponseBody =
    SimResponseBody::Text("a simulated cluster does not support this request");

/// The state of a simulated cluster.
#[derive(Debug)]
pub struct SimClusterState {
    sim: SimCluster,
    nodes: Vec<SimNodeState>,
    /// Round trips between nodes, at index `from * n + to`.
    links: Vec<SimRoundTrip>,
    link_random: RandomStream,
    factors: [f64; SimOperation::ALL.len()],
    fsync: ServiceTimeDistribution,
    drift: DriftProcess,
    /// Which nodes are up, and which one leads.
    pub timeline: OutageTimeline,
    store: SimKeyValueStore,
    /// The event streams.
    pub event_streams: SimEventStreams,
    /// Time of the last commit. Later entries can't be committed earlier.
    last_commit: Micros,
    /// When each node has the entry on its disk, µs. Kept to reuse the memory.
    acks: Vec<u64>,
}

#[derive(Debug)]
struct SimNodeState {
    name: String,
    client_rtt: SimRoundTrip,
    read: ServiceTimeDistribution,
    write: ServiceTimeDistribution,
    redirect: ServiceTimeDistribution,
    stall: Option<SimStall>,
    service_rng: RandomStream,
    network_rng: RandomStream,
    fsync_rng: RandomStream,
    /// When its server has finished all current requests.
    busy_until: Micros,
    tokens: f64,
    tokens_at: Micros,
}

impl SimNodeState {
    fn resume_time(&self, at: Micros) -> Micros {
        self.stall.map_or(at, |stall| stall.resume_time(at))
    }
}

/// What happens to a request at a node. `at` is the time at which it leaves the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestDisposition {
    Respond {
        at: Micros,
        status: u16,
        body: SimResponseBody,
    },
    /// A redirect to that node (307).
    Redirect {
        at: Micros,
        to: usize,
    },
    /// The node forwards the request to that node.
    Forward {
        at: Micros,
        to: usize,
    },
    /// The node crashes before it has responded.
    Crash {
        at: Micros,
    },
}

/// The body of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SimResponseBody {
    /// This number of bytes.
    Bytes(u32),
    /// A key's value.
    Value(StoredValue),
    /// A counter's value.
    Count(u64),
    Text(&'static str),
    /// Too many requests. The client can try again after this time.
    RateLimited(Micros),
    /// The node's role.
    Role,
}

impl SimClusterState {
    /// The cluster at its start.
    pub fn new(sim: &SimCluster, seed: u64) -> SimClusterState {
        let n = sim.nodes.len();
        let stream = |label, i: usize| RandomStream::new(seed, label, i as u64);
        let nodes = sim.nodes.iter().enumerate().map(|(i, node)| SimNodeState {
            name: sim.node_name(i),
            client_rtt: node.distance,
            read: ServiceTimeDistribution::new(&node.read),
            write: ServiceTimeDistribution::new(&node.write),
            redirect: ServiceTimeDistribution::new(&node.redirect),
            stall: node.stall,
            service_rng: stream("sim work", i),
            network_rng: stream("sim way", i),
            fsync_rng: stream("sim fsync", i),
            busy_until: Micros::ZERO,
            tokens: sim.rate_limit.map_or(0.0, |l| l.burst),
            tokens_at: Micros::ZERO,
        });
        let mut links = vec![sim.between; n * n];
        for link in &sim.links {
            if let (Some(a), Some(b)) = (sim.node_index(&link.from), sim.node_index(&link.to)) {
                (links[a * n + b], links[b * n + a]) = (link.delay, link.delay);
            }
        }
        SimClusterState {
            nodes: nodes.collect(),
            links,
            link_random: stream("sim link", 0),
            factors: SimOperation::ALL.map(|op| sim.factors.get(op.name()).copied().unwrap_or(1.0)),
            fsync: ServiceTimeDistribution::new(&sim.fsync),
            drift: DriftProcess::new(sim.drift, seed),
            timeline: OutageTimeline::new(sim, seed),
            store: SimKeyValueStore::default(),
            event_streams: SimEventStreams::new(sim.events, seed),
            last_commit: Micros::ZERO,
            acks: Vec::new(),
            sim: sim.clone(),
        }
    }

    pub fn node_name(&self, node: usize) -> &str {
        self.nodes.get(node).map_or("", |n| &n.name)
    }

    /// Maximum number of requests in flight per node, if the plan limits them.
    pub fn connection_limit(&self) -> Option<u32> {
        self.sim.connections
    }

    pub fn node_count(&self) -> usize {
        self.nodes.len()
    }

    /// A random one-way delay between the clients and a node.
    pub fn sample_client_network_delay(&mut self, node: usize) -> Micros {
        self.nodes
            .get_mut(node)
            .map_or(Micros::ZERO, |n| sample_one_way_delay(n.client_rtt, &mut n.network_rng))
    }

    /// A random one-way delay between two nodes.
    pub fn sample_link_delay(&mut self, from: usize, to: usize) -> Micros {
        if from == to {
            return Micros::ZERO;
        }
        let delay = self.links.get(from * self.nodes.len() + to).copied().unwrap_or_default();
        sample_one_way_delay(delay, &mut self.link_random)
    }

    /// Adds work to the queue of a node's server, and returns when it is done.
    fn enqueue_work(&mut self, node: usize, work: ServerWork, now: Micros) -> Micros {
        let drift = self.drift.slowdown_factor_at(now);
        let Some(n) = self.nodes.get_mut(node) else { return now };
        let service_time = match work {
            ServerWork::Read(factor) => n.read.sample(&mut n.service_rng, drift * factor),
            ServerWork::Write(factor) => n.write.sample(&mut n.service_rng, drift * factor),
            ServerWork::Redirect => n.redirect.sample(&mut n.service_rng, drift),
        };
        n.busy_until = n.resume_time(n.busy_until.max(now)) + service_time;
        n.busy_until
    }

    /// When a node crashes, if that is after `now` and not after `until`.
    fn crash_between(&self, node: usize, now: Micros, until: Micros) -> Option<Micros> {
        Some(self.timeline.next_outage_after(node, now)).filter(|at| *at <= until)
    }

    /// If the node crashes before its work is `done`, it loses its queue.
    fn crash_and_clear_queue(
        &mut self,
        node: usize,
        now: Micros,
        done: Micros,
    ) -> Option<RequestDisposition> {
        let at = self.crash_between(node, now, done)?;
        if let Some(state) = self.nodes.get_mut(node) {
            state.busy_until = at;
        }
        Some(RequestDisposition::Crash { at })
    }

    /// Sends a committed event to every subscriber, through the subscriber's node.
    fn publish_event(&mut self, leader: usize, text: &str, at: Micros) {
        for subscriber in self.event_streams.subscribers_of(text) {
            let node = subscriber.node;
            let delay =
                self.sample_link_delay(leader, node) + self.sample_client_network_delay(node);
            self.event_streams.schedule_event_delivery(subscriber, text, at + delay);
        }
    }

    /// How long a client has to wait, if the node's rate limit is reached.
    fn rate_limit_wait(&mut self, node: usize, now: Micros) -> Option<Micros> {
        let SimRateLimit { per_s, burst } = self.sim.rate_limit?;
        let n = self.nodes.get_mut(node)?;
        n.tokens = (n.tokens + now.since(n.tokens_at).as_secs() * per_s).min(burst);
        n.tokens_at = now;
        if n.tokens >= 1.0 {
            n.tokens -= 1.0;
            return None;
        }
        // `Retry-After` has whole seconds.
        Some(Micros::from_secs(((1.0 - n.tokens) / per_s).ceil()))
    }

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
            SimRequest::Ping => {
                let at = self.nodes.get(node).map_or(now, |state| state.resume_time(now));
                respond(at, 200, SimResponseBody::Role)
            }
            SimRequest::Unknown => respond(now, 404, UNSUPPORTED_BODY),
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

    /// When a write that the leader finished at `done` is durable at a majority. This depends on
    /// the leader's sync, and the round trips and syncs of the fastest other nodes. `None` if too
    /// few nodes are up.
    fn majority_commit_time(&mut self, leader: usize, done: Micros) -> Option<Micros> {
        let drift = self.drift.slowdown_factor_at(done);
        let mut acks = std::mem::take(&mut self.acks);
        acks.clear();
        for node in 0..self.nodes.len() {
            if node != leader && !self.timeline.is_up(node, done) {
                continue;
            }
            let round_trip =
                self.sample_link_delay(leader, node) + self.sample_link_delay(node, leader);
            let Some(n) = self.nodes.get_mut(node) else { continue };
            acks.push(
                (n.resume_time(done) + round_trip + self.fsync.sample(&mut n.fsync_rng, drift)).0,
            );
        }
        acks.sort_unstable();
        // The leader's own sync counts like that of any other node.
        let at = acks.get(self.nodes.len() / 2).copied().map(Micros);
        self.acks = acks;
        let at = at?.max(self.last_commit);
        self.last_commit = at;
        Some(at)
    }

    /// How much later than the leader a node has a committed value.
    fn replication_lag(&self, leader: usize, node: usize) -> Micros {
        if leader == node {
            return Micros::ZERO;
        }
        let link = self.links.get(leader * self.nodes.len() + node).copied().unwrap_or_default();
        Micros::from_millis(link.mean_ms / 2.0)
    }
}

/// The response of a node that knows no leader.
pub const NO_LEADER_MESSAGE: &str = "no current leader";

/// Work for a node's server. The number is the operation's factor.
#[derive(Clone, Copy)]
enum ServerWork {
    Read(f64),
    Write(f64),
    Redirect,
}

fn respond(at: Micros, status: u16, body: SimResponseBody) -> RequestDisposition {
    RequestDisposition::Respond { at, status, body }
}
