//! One simulated client. It repeats: choose an operation, wait for a slot, send, record, think.

use std::cell::{Cell, RefCell};
use std::pin::pin;
use std::rc::Rc;

use futures_util::future::{Either, select};

use super::choice::{Chooser, Chosen};
use super::environment::{Call, Clock, NoAnswer, Reply, Transport, Wire};
use super::error_message::{failure_message, without_key, wrong_response_message};
use super::failover::{Cause, Left, Pauses, node_in_use, pause_after};
use super::guards::{ActiveGuard, WaitGuard};
use super::order::Event;
use super::shared::Shared;
use super::slots::Permit;
use fwit_model::plan::BaseUrl;
use fwit_model::protocol::{Kind, Operation, Request};
use fwit_quantities::sample::{Bytes, Outcome, Sample};
use fwit_quantities::units::Micros;
use fwit_stats::errors::ErrorKey;
use fwit_stats::random::Stream;

/// Most hops of a request after the first one, each after a redirect or a refusal.
const REDIRECTS_MAX: u32 = 5;
/// Longest pause that a node's `Retry-After` can cause.
const RETRY_AFTER_MAX: Micros = Micros(60_000_000);
/// Pause after a search that found no leader, because an election is probably in progress.
const NO_LEADER_PAUSE: Micros = Micros(250_000);

/// A simulated client.
#[derive(Debug)]
pub struct Client<T, C> {
    shared: Rc<Shared<T, C>>,
    pub number: u32,
    /// The node that it chose at random when it was created. It never changes.
    pub home: u16,
    /// The leader that it sticks to. Without a leader, the node that it uses instead of its home.
    pub latch: Cell<Option<u16>>,
    /// When its leader or home node failed, if no leader has been found since.
    lost: Cell<Option<Micros>>,
    /// It sends no request before this time, and why.
    not_before: Cell<(Micros, Cause)>,
    /// How long it paused for that reason.
    pub pauses: Pauses,
    /// Failed connections since the last response.
    failures: Cell<u32>,
    /// Nodes that it has left, if the protocol has no leader.
    left: RefCell<Left>,
    /// The random lengths of its pauses.
    random: RefCell<Stream>,
    chooser: RefCell<Chooser>,
    /// The last request's choice. Its strings are reused.
    spare: RefCell<Chosen>,
    /// The address that it uses at each node.
    addresses: RefCell<Vec<Option<usize>>>,
}

/// A request, from the time at which it is due. If it is dropped before it ended, because the run
/// was stopped, it is counted as aborted. So every issued request is counted exactly once. A
/// request without a slot was never issued, and only its waiting time is recorded.
struct OpenRequest<'a, T: Transport, C: Clock> {
    client: &'a Client<T, C>,
    sample: Sample,
    /// The node where its last hop is in flight, if one is.
    at: Option<u16>,
    issued: bool,
    open: bool,
}

impl<T: Transport, C: Clock> OpenRequest<'_, T, C> {
    /// Records that its current hop has ended at the node.
    fn leave(&mut self) {
        if let Some(node) = self.at.take() {
            let shared = &self.client.shared;
            shared.recorder.borrow_mut().left(node, shared.clock.now());
        }
    }

    /// Records that it got its slot and is being sent.
    fn issue(&mut self) {
        let shared = &self.client.shared;
        let now = shared.clock.now();
        (self.sample.issued, self.sample.sent, self.at) = (now, now, Some(self.sample.asked));
        self.issued = true;
        shared.recorder.borrow_mut().issued(self.sample.op, self.sample.asked, now);
    }

    /// Records that its next hop is being sent. `redirect` is the time of the previous hop and of
    /// finding the next node.
    fn send_on(&mut self, node: u16, redirect: Micros) {
        let shared = &self.client.shared;
        let now = shared.clock.now();
        self.at = Some(node);
        self.sample.redirected = true;
        self.sample.redirect += redirect;
        self.sample.sent = now;
        shared.recorder.borrow_mut().sent_on(node, now);
    }

    fn end(&mut self, outcome: Outcome, wire: Wire) {
        self.open = false;
        self.sample.outcome = outcome;
        self.sample.done = self.client.shared.clock.now();
        let (known, late) = match wire {
            Wire::Known(timing) => (Some(timing), None),
            Wire::Later(ticket) => (None, Some(ticket)),
            Wire::Absent => (None, None),
        };
        let mut recorder = self.client.shared.recorder.borrow_mut();
        recorder.leaves_system(self.sample.done);
        recorder.ended(self.sample, self.at, known, late);
    }

    /// Records that it never got a slot.
    fn give_up(&mut self) {
        self.open = false;
        self.sample.done = self.client.shared.clock.now();
        let mut recorder = self.client.shared.recorder.borrow_mut();
        recorder.leaves_system(self.sample.done);
        recorder.never_issued(&self.sample);
    }
}

impl<T: Transport, C: Clock> Drop for OpenRequest<'_, T, C> {
    fn drop(&mut self) {
        match (self.open, self.issued) {
            (false, _) => {}
            (true, true) => self.end(Outcome::Aborted, Wire::Absent),
            (true, false) => self.give_up(),
        }
    }
}

/// The result of a hop, as far as the client needs it.
struct Ended {
    outcome: Outcome,
    /// The node that the hop was sent to.
    at: u16,
    /// The reason for an error, if the reply does not have it.
    why: Option<String>,
}

impl<T: Transport, C: Clock> Client<T, C> {
    /// A client. The plan's seed determines its home node.
    pub fn new(shared: Rc<Shared<T, C>>, number: u32) -> Client<T, C> {
        let nodes = shared.plan.cluster.nodes.len() as u32;
        let home =
            Stream::new(shared.plan.seed, "home", u64::from(number)).below(nodes.max(1)) as u16;
        Client {
            number,
            home,
            latch: Cell::new(None),
            lost: Cell::new(None),
            not_before: Cell::default(),
            pauses: Pauses::default(),
            failures: Cell::default(),
            left: RefCell::default(),
            random: RefCell::new(Stream::new(shared.plan.seed, "pause", u64::from(number))),
            chooser: RefCell::new(Chooser::new(&shared.plan, number, &shared.run_id)),
            spare: RefCell::default(),
            addresses: RefCell::new(Vec::new()),
            shared,
        }
    }

    /// Runs the closed loop of requests and think times, until the slots are closed or it is
    /// dropped.
    pub async fn live(&self) {
        let shared = &*self.shared;
        shared.parking.wanted(self.number).await;
        let mut part = ActiveGuard::new(shared);
        let round_trip = shared.round_trip.get().min(shared.plan.load.warmup);
        let first = self.chooser.borrow_mut().first(round_trip);
        shared.clock.sleep_until(shared.clock.now() + first).await;
        loop {
            self.perform(shared.clock.now()).await;
            if shared.slots.is_closed() {
                return;
            }
            let mut freed = shared.clock.now();
            if !shared.parking.wants(self.number) {
                drop(part);
                shared.parking.wanted(self.number).await;
                part = ActiveGuard::new(shared);
                freed = shared.clock.now();
            }
            let next = freed + self.chooser.borrow_mut().think();
            let (until, cause) = self.not_before.get();
            if until > next {
                let (_, from, to) = shared.windows.get();
                self.pauses.add(next, until, cause, (from, to));
            }
            shared.clock.sleep_until(next.max(until)).await;
        }
    }

    /// Before a request: returns to its node if that answers again, or goes to the current leader
    /// if the plan says so.
    fn choose_node(&self) {
        let shared = &*self.shared;
        if !self.left.borrow().is_empty() {
            let mut left = self.left.borrow_mut();
            left.retain(|node, since| !shared.absent.is_back(*node, *since));
            let nodes = shared.plan.cluster.nodes.len() as u16;
            let node = node_in_use(self.home, self.number, nodes, &left);
            self.latch.set(Some(node).filter(|node| *node != self.home));
        }
        let sticks = !shared.plan.disable_leader_stickiness;
        if shared.plan.send_to_leader && sticks && self.lost.get().is_none() {
            let leader = shared.roles.borrow().leader();
            self.latch.set(leader.or(self.latch.get()));
        }
    }

    /// After a failed connection, pauses. If the protocol has no leader, leaves a node that can't
    /// be reached. Also pauses if this machine lacks something, because it is needed elsewhere.
    fn give_way(&self, node: u16, outcome: Outcome) {
        let shared = &*self.shared;
        let lacks = outcome == Outcome::Aborted;
        if !lacks && !matches!(outcome, Outcome::Network | Outcome::Timeout) {
            self.failures.set(0);
            return;
        }
        if !lacks && !shared.plan.load.failover {
            return;
        }
        let now = shared.clock.now();
        if outcome != Outcome::Timeout {
            self.failures.set(self.failures.get().saturating_add(1));
            let pause = pause_after(self.failures.get(), self.random.borrow_mut().unit());
            self.not_before.set((now + pause, Cause::Failure));
        }
        if !lacks && !shared.protocol.finds_leader() {
            self.left.borrow_mut().insert(node, now);
            shared.absent.leave(node);
        }
    }

    /// The node for the next request.
    fn target(&self) -> u16 {
        self.latch.get().unwrap_or(self.home)
    }

    /// Sends one request that is due at `due`.
    pub async fn perform(&self, due: Micros) {
        let shared = &*self.shared;
        self.choose_node();
        let operations = shared.protocol.operations();
        let op = self.chooser.borrow_mut().pick(operations);
        shared.recorder.borrow_mut().enters_system(due, shared.clock.now());
        let mut flight = OpenRequest {
            client: self,
            sample: Sample {
                client: self.number,
                op: op as u8,
                asked: self.target(),
                answered: None,
                redirected: false,
                due,
                issued: due,
                sent: due,
                redirect: Micros::ZERO,
                done: due,
                outcome: Outcome::Aborted,
                bytes: Bytes::default(),
            },
            at: None,
            issued: false,
            open: true,
        };
        // The search for a lost leader counts as latency, because a user of the cluster would wait
        // for it too.
        if let Some(lost) = self.lost.get() {
            let looking = shared.clock.now();
            self.find_lost_leader(lost).await;
            flight.sample.redirect = shared.clock.now().since(looking);
        }
        let mut node = self.target();
        flight.sample.asked = node;
        let Some(mut permit) = self.slot(node, false).await else { return };

        let mut chosen = self.spare.take();
        chosen.op = op;
        self.chooser.borrow_mut().choose(
            operations,
            &shared.topic,
            shared.clock.now(),
            &mut chosen,
        );
        let request = shared.protocol.request(chosen.op, &chosen.choice());
        flight.issue();
        let issued = flight.sample.issued;
        let (operation, key) = (&operations[chosen.op], &chosen.key);
        if operation.kind != Kind::Read && issued >= shared.windows.get().1 {
            shared.roles.borrow_mut().write_issued(flight.sample.asked);
        }
        let write = Event::new(true, op as u8, flight.sample.asked, self.number, issued);
        let begun = shared.history.borrow_mut().begin(operation, key, &chosen.value, write);
        if let Some(seq) = chosen.event {
            shared.ledger.borrow_mut().published(self.number, seq);
        }
        let mut deadline = issued + shared.plan.load.timeout;
        let mut hop = 0;
        let (reply, ended, permit) = loop {
            let reply = self.send(&permit, chosen.op, &request, deadline).await;
            flight.sample.bytes.sent += request.body.len() as u64;
            if let Ok(Some(reply)) = &reply {
                flight.sample.bytes.received += reply.bytes;
                if reply.preflight {
                    let op = chosen.op as u8;
                    shared.recorder.borrow_mut().preflight(op, flight.sample.asked, issued);
                }
            }
            let mut ended = self.judge(chosen.op, node, &reply);
            if ended.outcome != Outcome::NotLeader {
                break (reply, ended, Some(permit));
            }
            // The node has answered, so another request can use the slot while this one looks for
            // the next node.
            flight.leave();
            drop(permit);
            match self.next_hop(node, hop, &flight.sample, &reply).await {
                Ok(leader) if shared.clock.now() < deadline => node = leader,
                Ok(_) => {
                    ended.outcome = Outcome::Timeout;
                    ended.why = Some("the leader was not found within the timeout".into());
                    break (reply, ended, None);
                }
                Err(why) => {
                    ended.why = why;
                    break (reply, ended, None);
                }
            }
            let queued = shared.clock.now();
            let redirect = queued.since(flight.sample.sent);
            let Some(next) = self.slot(node, true).await else { return };
            permit = next;
            // The plan's timeout applies to the cluster, not to the wait for a slot.
            deadline += shared.clock.now().since(queued);
            flight.send_on(node, redirect);
            hop += 1;
        };
        self.settle(&mut flight, &chosen, &reply, &ended);
        let answer = reply.as_ref().ok().and_then(Option::as_ref);
        shared.remember(&flight.sample, &chosen, begun, answer, (ended.outcome, ended.at));
        self.spare.replace(chosen);
        drop(permit);
    }

    /// The next node for a request that a node redirected, or refused because it does not lead.
    ///
    /// # Errors
    /// When there is no next node. Contains the reason, if the node's response does not have it.
    async fn next_hop(
        &self,
        node: u16,
        hop: u32,
        sample: &Sample,
        reply: &Result<Option<Reply>, NoAnswer>,
    ) -> Result<u16, Option<String>> {
        let shared = &*self.shared;
        let redirected = matches!(reply, Ok(Some(reply)) if reply.redirect);
        let name = shared.name_of(node);
        if hop >= REDIRECTS_MAX {
            return Err(Some(format!("sent on {REDIRECTS_MAX} times, and then again by {name}")));
        }
        if let Some(leader) = self.hinted(node, reply) {
            return Ok(leader);
        }
        if !shared.protocol.finds_leader() {
            let but = ", and its protocol names no leader";
            return Err(redirected.then(|| self.stray(&name, reply, but)));
        }
        match shared.leader_beside(node, hop == 0, sample.sent).await {
            Some(leader) if leader != node => Ok(leader),
            Some(_) if redirected => {
                let leads = shared.leads.borrow().get(usize::from(node)).copied().flatten();
                Err(Some(if leads == Some(false) {
                    self.stray(&name, reply, "")
                } else {
                    format!("{name} redirects, although it says that it leads")
                }))
            }
            None => Err(shared.stranger_leads(sample.issued).or_else(|| {
                let but = ", and no node of the plan says that it leads";
                redirected.then(|| self.stray(&name, reply, but))
            })),
            Some(_) => Err(None),
        }
    }

    /// Where a node redirects to, if that is no node of the plan. `but`: why it can't be found.
    fn stray(&self, name: &str, reply: &Result<Option<Reply>, NoAnswer>, but: &str) -> String {
        let Ok(Some(Reply { leader: Some(to), .. })) = reply else {
            return format!("{name} redirects to where this browser can't see{but}");
        };
        let base = BaseUrl::parse(to);
        if base.is_ok_and(|base| self.shared.trust.borrow().allows(&base)) {
            return format!("{name} redirects to {to}{but}");
        }
        format!(
            "{name} redirects to {to}, which the plan does not name: add the node, or trust its \
             origin (--trust)"
        )
    }

    /// The leader that a node names in its refusal.
    fn hinted(&self, node: u16, reply: &Result<Option<Reply>, NoAnswer>) -> Option<u16> {
        let Ok(Some(reply)) = reply else { return None };
        let shared = &*self.shared;
        let named = reply.leader.clone().or_else(|| reply.hint.clone());
        let hint = named.or_else(|| shared.protocol.hint(reply.text.as_deref()))?;
        shared.node_named(&hint, node).filter(|leader| *leader != node)
    }

    /// Waits for a slot of the client's address at a node. `onward` means a further hop of a
    /// request. `None` if no new requests may be issued.
    async fn slot(&self, node: u16, onward: bool) -> Option<Permit> {
        let address = self.address(node)?;
        let slots = &self.shared.slots;
        let place = if onward { slots.acquire_onward(address) } else { slots.acquire(address) };
        // Without a wait, there is nothing to record.
        let mark = (!place.is_granted()).then(|| WaitGuard::new(&self.shared));
        let permit = place.await;
        drop(mark);
        permit
    }

    fn address(&self, node: u16) -> Option<usize> {
        let mut addresses = self.addresses.borrow_mut();
        let place = usize::from(node);
        if addresses.len() <= place {
            addresses.resize(place + 1, None);
        }
        if addresses[place].is_none() {
            addresses[place] = self.shared.topology.borrow_mut().take_address(node);
        }
        addresses[place]
    }

    /// Sends a request, and waits for the response until the deadline. `Ok(None)` is a timeout.
    async fn send(
        &self,
        permit: &Permit,
        op: usize,
        request: &Request<'_>,
        deadline: Micros,
    ) -> Result<Option<Reply>, NoAnswer> {
        let shared = &*self.shared;
        let base = shared.topology.borrow().addresses[permit.address()].base.clone();
        let checks = shared.reads_value(op);
        let wants_text = |status| checks || shared.protocol.wants_text(op, status);
        let call = Call {
            address: permit.address(),
            base: &base,
            request,
            wants_text: &wants_text,
            follow: false,
        };
        match select(pin!(shared.transport.send(&call)), pin!(shared.clock.sleep_until(deadline)))
            .await
        {
            Either::Left((reply, _)) => reply.map(Some),
            Either::Right(_) => Ok(None),
        }
    }

    /// Determines the outcome of a hop.
    fn judge(&self, op: usize, at: u16, reply: &Result<Option<Reply>, NoAnswer>) -> Ended {
        let outcome = match reply {
            Ok(Some(reply)) => reply.outcome(&self.shared.protocol, op),
            Ok(None) => Outcome::Timeout,
            Err(why) if self.shared.transport.is_own(why) => Outcome::Aborted,
            Err(_) => Outcome::Network,
        };
        let why = match reply {
            Ok(Some(reply)) if outcome == Outcome::WrongAnswer => {
                Some(wrong_response_message(reply))
            }
            _ => None,
        };
        Ended { outcome, at, why }
    }

    /// Records the outcome of a request, and updates the client's leader and back-off.
    fn settle(
        &self,
        flight: &mut OpenRequest<T, C>,
        chosen: &Chosen,
        reply: &Result<Option<Reply>, NoAnswer>,
        ended: &Ended,
    ) {
        let shared = &*self.shared;
        let outcome = ended.outcome;
        let answer = reply.as_ref().ok().and_then(Option::as_ref);
        flight.sample.answered = answer.map(|_| ended.at);
        if answer.is_some() {
            let now = shared.clock.now();
            let took = now.since(flight.sample.issued);
            shared.roles.borrow_mut().heard(ended.at, took, now);
            shared.topology.borrow_mut().answered(ended.at);
        } else if matches!(outcome, Outcome::Network | Outcome::Timeout) {
            shared.topology.borrow_mut().unanswered(ended.at);
            shared.node_was_down(ended.at, flight.sample.sent);
        }
        flight.end(outcome, answer.map_or(Wire::Absent, |reply| reply.wire));
        if flight.sample.issued >= shared.windows.get().1 {
            let slowest = &mut shared.recorder.borrow_mut().slowest;
            if slowest.wants(&flight.sample) {
                let id = answer.and_then(|reply| reply.id.as_deref());
                slowest.add(flight.sample, &chosen.key, id);
            }
        }
        if outcome.is_error() {
            let status = answer.map_or(0, |reply| reply.status);
            let message = ended.why.clone().unwrap_or_else(|| failure_message(reply));
            let key = ErrorKey {
                outcome,
                op: chosen.op as u8,
                node: flight.sample.asked,
                text: without_key(message, &chosen.key),
            };
            shared.note_error(key, self.number, status, flight.sample.issued);
        }
        if outcome == Outcome::Aborted {
            shared.note_lack(failure_message(reply), flight.sample.issued);
        }
        if outcome == Outcome::Ok {
            let operations = shared.protocol.operations();
            if operations[chosen.op].kind != Kind::Read {
                let sample = &flight.sample;
                let took = sample.done.since(sample.issued);
                shared.roles.borrow_mut().write_acknowledged(sample.done, took);
            }
            let version =
                shared.protocol.version(chosen.op, answer.and_then(|reply| reply.text.as_deref()));
            self.chooser.borrow_mut().succeeded(operations, chosen, version);
            if let Some(seq) = chosen.event {
                shared.ledger.borrow_mut().acknowledged(self.number, seq, flight.sample.issued);
            }
        }
        if outcome == Outcome::Conflict {
            self.chooser.borrow_mut().lost(shared.protocol.operations(), chosen);
        }
        if let Ok(Some(Reply { retry_after: Some(pause), .. })) = reply {
            let now = shared.clock.now();
            self.not_before.set((now + (*pause).min(RETRY_AFTER_MAX), Cause::Asked));
        }
        self.give_way(ended.at, outcome);
        // The remembered leader may have changed. The next redirected request asks for it again.
        if flight.sample.redirected
            && matches!(outcome, Outcome::Unavailable | Outcome::Network | Outcome::Timeout)
        {
            shared.leader.doubt(ended.at);
        }
        // A node that accepts writes is as good as the leader. If no node has ever reported that it
        // leads, any node that answers is.
        let writes = |o: &Operation| o.kind != Kind::Read;
        let writes = shared.protocol.operations().get(chosen.op).is_some_and(writes);
        if outcome.is_answer() && (writes || !shared.leader.declared.get()) {
            self.lost.set(None);
        }
        if shared.plan.disable_leader_stickiness || !shared.protocol.finds_leader() {
            return;
        }
        match outcome {
            Outcome::NotLeader | Outcome::Unavailable | Outcome::Network | Outcome::Timeout
                // Many requests can fail at the same node. A client that has switched to another
                // node in the meantime stays there.
                if self.target() == ended.at => {
                    self.latch.set(None);
                    self.lost.set(Some(shared.clock.now()));
                }
            _ if flight.sample.redirected && answer.is_some() && ended.at != self.target() => {
                self.latch.set(Some(ended.at));
            }
            _ => {}
        }
    }

    /// After a failure, a leader-sticky client looks for the leader before it continues.
    async fn find_lost_leader(&self, since: Micros) {
        let shared = &*self.shared;
        if let Some(leader) = shared.find_leader(since).await {
            self.latch.set(Some(leader));
            self.lost.set(None);
        } else {
            self.lost.set(Some(shared.clock.now()));
            shared.clock.sleep_until(shared.clock.now() + NO_LEADER_PAUSE).await;
        }
    }
}
