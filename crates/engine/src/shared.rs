//! The state that the clients of a run share.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use super::environment::{Clock, Transport};
use super::events::Ledger;
use super::failover::Absent;
use super::faults::{OpenFault, planned_faults};
use super::history::History;
use super::instrument::Instrument;
use super::leader::LeaderFinder;
use super::parking::Parking;
use super::roles::Roles;
use super::slots::Slots;
use super::timeline::Timeline;
use super::topology::Topology;
use super::trust::Trust;
use super::vitals::Vitals;
use crate::recorder::Recorder;
use fwit_model::plan::{BaseUrl, Model, Plan};
use fwit_model::protocol::Protocol;
use fwit_quantities::sample::HttpVersion;
use fwit_quantities::units::Micros;
use fwit_run::faults::FaultResult;
use fwit_stats::errors::ErrorKey;

/// Slots of an address with HTTP/2 or HTTP/3. Browsers assume a limit of 100 streams until the
/// server sends another one.
pub const SLOTS_MULTIPLEXED: u32 = 100;

/// The state that the clients of a run share. Borrows are never held across an `await`.
#[derive(Debug)]
pub struct Shared<T, C> {
    pub plan: Plan,
    pub protocol: Arc<Protocol>,
    /// The transport to the nodes.
    pub transport: T,
    pub clock: C,
    /// The run's id.
    pub run_id: String,
    /// The topic that this run publishes to.
    pub topic: String,
    /// Nodes and addresses.
    pub topology: RefCell<Topology>,
    /// Where requests may go, and the leaders that were named elsewhere.
    pub trust: RefCell<Trust>,
    /// The limits on requests in flight.
    pub slots: Slots,
    /// The recorded measurements.
    pub recorder: RefCell<Recorder>,
    /// Events published and received.
    pub ledger: RefCell<Ledger>,
    /// Writes and reads, for the checks.
    pub history: RefCell<History>,
    /// Nodes that clients have left, if the protocol has no leader.
    pub absent: Absent,
    /// The search for the leader, and its last result.
    pub leader: LeaderFinder,
    /// Who led when, and when no write was acknowledged.
    pub roles: RefCell<Roles>,
    /// Whether any node has answered.
    pub answered: Cell<bool>,
    /// The longest response time of a status so far: about the round trip to the most distant node.
    pub round_trip: Cell<Micros>,
    /// Nodes of status requests whose wire timing is expected, by ticket.
    pub status_tickets: RefCell<HashMap<u64, u16>>,
    /// Whether each node reported that it leads, in its last status.
    pub leads: RefCell<Vec<Option<bool>>>,
    /// Heartbeats and disturbances of this browser and machine.
    pub instrument: RefCell<Instrument>,
    /// Pauses the clients that the load does not need at the moment.
    pub parking: Parking,
    /// Faults, notes and changes of the load.
    pub timeline: RefCell<Timeline>,
    /// Faults that must be undone.
    pub open_faults: RefCell<Vec<OpenFault>>,
    /// Whether each fault was injected and undone.
    pub fault_results: RefCell<Vec<FaultResult>>,
    /// The number of the next fault.
    pub next_fault: Cell<u64>,
    /// What the user is asked to do. `None` if it is done.
    pub asked: RefCell<Vec<Option<String>>>,
    /// The number of clients, or the rate, that the user has set.
    pub level: Cell<Option<f64>>,
    /// How many clients faults have removed.
    pub removed: Cell<u32>,
    /// The nodes' own metrics.
    pub vitals: RefCell<Vitals>,
    /// What this machine lacked for requests of the measured window, and for how many.
    pub lacks: RefCell<BTreeMap<String, u64>>,
    /// Start of the warm-up, start and end of the measured window.
    pub windows: Cell<(Micros, Micros, Micros)>,
}

impl<T: Transport, C: Clock> Shared<T, C> {
    /// The state for a run of this plan. With an API key, requests only go to origins that the plan
    /// names or trusts.
    pub fn new(plan: Plan, transport: T, clock: C, run_id: String, has_key: bool) -> Shared<T, C> {
        let topology = Topology::new(&plan.cluster);
        let protocol = plan.cluster.protocol.clone();
        let room = transport.room();
        let (stays, resends) = (has_key || transport.stays(), transport.resends());
        let slots = Slots::new(&topology.slots(room.address), room.total);
        let nodes = topology.nodes.len();
        let shared = Shared {
            protocol,
            transport,
            clock,
            topic: format!("fwit-{run_id}"),
            run_id,
            recorder: RefCell::new(Recorder::new(
                Vec::new(),
                Vec::new(),
                0,
                Micros::ZERO,
                (Micros::ZERO, Micros::ZERO),
            )),
            topology: RefCell::new(topology),
            trust: RefCell::new(Trust::new(&plan.cluster, stays)),
            slots,
            ledger: RefCell::new(Ledger::new(0, plan.subscribers, plan.load.timeout)),
            history: RefCell::new(History::new(plan.verify, resends, plan.keys.value_bytes)),
            absent: Absent::default(),
            leader: LeaderFinder::default(),
            roles: RefCell::default(),
            answered: Cell::default(),
            round_trip: Cell::default(),
            status_tickets: RefCell::default(),
            leads: RefCell::new(vec![None; nodes]),
            instrument: RefCell::default(),
            parking: Parking::default(),
            timeline: RefCell::default(),
            open_faults: RefCell::default(),
            fault_results: RefCell::new(planned_faults(&plan)),
            next_fault: Cell::default(),
            asked: RefCell::default(),
            level: Cell::default(),
            removed: Cell::default(),
            vitals: RefCell::default(),
            lacks: RefCell::default(),
            windows: Cell::default(),
            plan,
        };
        let Plan { subscribers, load, .. } = &shared.plan;
        shared.ledger.replace(Ledger::new(shared.capacity(), *subscribers, load.timeout));
        shared.begin();
        shared
    }

    /// Starts the load now. Earlier records are removed.
    pub fn begin(&self) {
        let start = self.clock.now();
        let from = start + self.plan.load.warmup;
        let to = from + self.plan.load.duration;
        self.windows.set((start, from, to));
        self.roles.borrow_mut().begin(start);
        self.timeline.borrow_mut().clear();
        self.vitals.borrow_mut().begin();
        self.instrument.borrow_mut().begin(start, (from, to));
        self.lacks.borrow_mut().clear();
        self.want_clients();
        let nodes = self.topology.borrow().nodes.iter().map(|node| node.name.clone()).collect();
        let ops = self.protocol.operations().iter().map(|op| op.name.clone()).collect();
        let clients = self.capacity() as usize;
        let mut recorder = Recorder::new(ops, nodes, clients, start, (from, to));
        recorder.keep_connections(&self.recorder.borrow());
        self.recorder.replace(recorder);
    }

    /// Activates as many clients as the plan or the user wants now.
    pub fn want_clients(&self) {
        if matches!(self.plan.load.model, Model::Closed { .. }) {
            let wanted = self.wanted().round() as u32;
            self.parking.set(wanted.saturating_sub(self.removed.get()));
        }
    }

    /// The leader that the status of the node `from` names by its base URL. If the plan does not
    /// have it, it is added, provided that requests may go there.
    pub fn node_named(&self, url: &str, from: u16) -> Option<u16> {
        self.node(&BaseUrl::parse(url).ok()?, None, from)
    }

    /// The node at the URL to which the node `from` redirected a request. If the plan does not have
    /// it, it is added, provided that requests may go there.
    pub fn node_at(
        &self,
        url: &str,
        path: &str,
        served_by: Option<&str>,
        from: u16,
    ) -> Option<u16> {
        let base = self.topology.borrow().base_of(url, path).ok()?;
        self.node(&base, served_by, from)
    }

    /// The name of a node.
    pub fn name_of(&self, node: u16) -> String {
        let topology = self.topology.borrow();
        topology.nodes.get(usize::from(node)).map_or_else(String::new, |n| n.name.clone())
    }

    fn node(&self, base: &BaseUrl, served_by: Option<&str>, from: u16) -> Option<u16> {
        // Requests to a known node use the node's own address, and not the one that was found.
        if let Some(known) = self.topology.borrow().find(base, served_by) {
            return self.topology.borrow().may_lead(known).then_some(known);
        }
        if !self.trust.borrow().allows(base) {
            self.trust.borrow_mut().refuse(base, &self.name_of(from));
            return None;
        }
        let (node, new) = self.topology.borrow_mut().find_or_add(base, served_by)?;
        if new {
            self.slots.add_address(self.transport.room().address);
            self.recorder.borrow_mut().add_node(self.name_of(node));
            self.leads.borrow_mut().push(None);
        }
        Some(node)
    }

    /// Regular tasks, a few times per second: records wire timings, and adapts the slots to the
    /// protocol.
    pub fn tick(&self) {
        self.want_clients();
        let now = self.clock.now();
        self.history.borrow_mut().orders.confirm(now, self.roles.borrow().leads_since());
        self.take_wire();
        let mut recorder = self.recorder.borrow_mut();
        // If a wire timing has not arrived two seconds after the response, the browser has dropped
        // it.
        recorder.settle(now - Micros(2_000_000));
        recorder.advance(now);
        let topology = self.topology.borrow();
        for (node, entry) in recorder.nodes().iter().zip(&topology.nodes) {
            if matches!(node.http_version, HttpVersion::Http2 | HttpVersion::Http3) {
                for address in &entry.addresses {
                    if self.slots.limit(*address) < SLOTS_MULTIPLEXED {
                        self.slots.set_limit(*address, SLOTS_MULTIPLEXED);
                    }
                }
            }
        }
    }

    /// Records the wire timings that have arrived.
    pub fn take_wire(&self) {
        let mut recorder = self.recorder.borrow_mut();
        for (ticket, timing) in self.transport.take_wire() {
            match (self.status_tickets.borrow_mut().remove(&ticket), &timing) {
                (Some(node), Some(timing)) => recorder.connection(node, timing),
                _ => recorder.wire(ticket, timing.as_ref()),
            }
        }
    }

    /// If the last search only found a leader that is not trusted, counts a request that fails for
    /// this reason, and returns the reason.
    pub fn stranger_leads(&self, issued: Micros) -> Option<String> {
        let mut trust = self.trust.borrow_mut();
        // Only the program `fwit` has this flag.
        let remedy = if self.transport.stays() { " (--trust)" } else { "" };
        let why = format!("{}{remedy}", trust.named()?);
        trust.failed += u64::from(issued >= self.windows.get().1);
        Some(why)
    }

    /// Counts a request that failed because this machine lacks something.
    pub(crate) fn note_lack(&self, why: String, issued: Micros) {
        if issued >= self.windows.get().1 {
            *self.lacks.borrow_mut().entry(why).or_default() += 1;
        }
    }

    /// Counts a failed request among the errors.
    pub fn note_error(&self, key: ErrorKey, client: u32, status: u16, issued: Micros) {
        let now = self.clock.now();
        let (start, measured_from, _) = self.windows.get();
        if issued < measured_from {
            return;
        }
        let sample = fwit_stats::errors::ErrorSample {
            at_us: now.since(start).0,
            client,
            status,
            took_us: now.since(issued).0,
        };
        self.recorder.borrow_mut().errors.add(key, sample);
    }
}
