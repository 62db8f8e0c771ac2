//! Faults that a plan or the user causes in the cluster during a run, and undoing them.

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;

use super::environment::{Call, Clock, FAULT_MAX, Transport, within};
use super::shared::Shared;
use super::slots::Permit;
use fwit_model::plan::Plan;
use fwit_model::plan::chaos::{self, Action, Chaos, FaultId, Place, When};
use fwit_model::protocol::{Fault, Request};
use fwit_quantities::units::Micros;
use fwit_run::faults::FaultResult;
use fwit_run::timeline::EventKind;
use fwit_stats::random::Stream;

/// Time limit for the request of a fault.
const PATIENCE: Micros = Micros(10_000_000);
/// How long the end of a run waits until its faults are undone.
const UNDO_PATIENCE: Micros = Micros(3_000_000);
/// The same for faults that the protocol does not have: up to two of [`FAULT_MAX`], because a fault
/// may still be being caused.
const OUTSIDE_PATIENCE: Micros = Micros(2 * FAULT_MAX.0 + 1_000_000);
/// How many times undoing a fault is tried during the load, and the pause between the tries.
const UNDO_TRIES: u32 = 3;
const UNDO_PAUSE: Micros = Micros(1_000_000);
/// How long a fault waits for a leader during an election, and the pause between two looks.
const LEADER_PATIENCE: Micros = Micros(5_000_000);
const LEADER_PAUSE: Micros = Micros(50_000);
/// Most open requests to the user at a time.
const ASKED_MAX: usize = 20;
/// Most characters of a refusal that are shown.
const WORDS_MAX: usize = 80;

/// Most faults whose results are kept apart.
const MAX_RESULTS: usize = 200;

/// The results of the plan's faults before any of them is due.
pub(crate) fn planned_faults(plan: &Plan) -> Vec<FaultResult> {
    let mut results: Vec<FaultResult> = Vec::new();
    for line in plan.chaos.iter().filter(|line| matches!(line.action, Action::Fault { .. })) {
        if results.iter().all(|result| result.text != line.text) {
            let is_random = matches!(line.when, When::Every(_, probability) if probability < 1.0);
            results.push(FaultResult { text: line.text.clone(), is_random, ..Default::default() });
        }
    }
    results
}

/// A fault that lasts, and must be undone before the end of the run.
#[derive(Debug)]
pub struct OpenFault {
    /// Identifies the fault.
    pub number: u64,
    /// Its index in the timeline.
    pub place: usize,
    /// Which fault.
    pub fault: FaultId,
    pub node: u16,
    /// The line that it comes from, and when it began.
    pub line: String,
    pub began: Micros,
    /// The node has confirmed the fault, or probably has it.
    pub done: bool,
    /// A connection that is reserved for undoing the fault, because a paused node blocks all
    /// others.
    pub kept: Option<Permit>,
    /// Why it could not be undone, when that was last tried.
    pub stays: Option<String>,
}

/// Why causing or undoing a fault failed.
#[derive(Debug, thiserror::Error)]
enum Failed {
    /// The node is not in the plan.
    #[error("it is no node of the plan")]
    UntrustedLeader,
    /// There was no response, and why.
    #[error("no answer came ({0})")]
    Silent(String),
    /// A fault that the protocol does not have failed, and why.
    #[error("{0}")]
    Outside(String),
    /// The node refused: its status and text.
    #[error("refused with HTTP {0}{colon}{1}", colon = if _1.is_empty() { "" } else { ": " })]
    Refused(u16, String),
}

impl<T: Transport, C: Clock> Shared<T, C> {
    /// Causes the plan's faults, each at its time.
    pub async fn cause_faults(&self) {
        let mut lines: FuturesUnordered<_> =
            (0..).zip(&self.plan.chaos).map(|(i, line)| self.cause(i, line)).collect();
        while lines.next().await.is_some() {}
    }

    async fn cause(&self, number: u64, line: &Chaos) {
        let (start, _, _) = self.windows.get();
        let mut random = Stream::new(self.plan.seed, "chaos", number);
        match line.when {
            When::At(at) => {
                self.clock.sleep_until(start + at).await;
                self.carry_out(&line.text, &line.action, &mut random).await;
            }
            When::Every(every, probability) => {
                for turn in 1.. {
                    let due = start + Micros(every.0.saturating_mul(turn));
                    self.clock.sleep_until(due).await;
                    if random.unit() < probability {
                        self.carry_out(&line.text, &line.action, &mut random).await;
                    }
                }
            }
        }
    }

    /// The random stream for faults that the user causes.
    pub(crate) fn by_hand(&self) -> Stream {
        Stream::new(self.plan.seed, "by hand", self.clock.now().0)
    }

    /// Executes an action, and undoes it when its time is over. `line` is its text.
    pub(crate) async fn carry_out(&self, line: &str, action: &Action, random: &mut Stream) {
        // After the load, no more faults are caused.
        if self.slots.is_closed() {
            return;
        }
        match action {
            Action::Say(words) => self.ask_user(words),
            Action::RemoveClient(lasts) => {
                let words = format!("a client removed{}", for_words(*lasts));
                let now = self.clock.now();
                // No more clients can be removed than there are.
                let most = self.wanted().round() as u32;
                self.removed.set((self.removed.get() + 1).min(most));
                self.want_clients();
                let Some(lasts) = lasts else { return self.note(EventKind::Fault, &words) };
                let place = self.timeline.borrow_mut().begin(EventKind::Fault, &words, now);
                self.clock.sleep_until(now + *lasts).await;
                self.removed.set(self.removed.get().saturating_sub(1));
                self.want_clients();
                self.timeline.borrow_mut().end(place, self.clock.now(), None);
            }
            Action::Fault { fault, at, lasts } => {
                self.fault(line, fault, *at, *lasts, random).await;
            }
        }
    }

    /// Adds to the result of a fault's line.
    fn record_fault(&self, line: &str, more: &FaultResult) {
        let mut results = self.fault_results.borrow_mut();
        if results.len() < MAX_RESULTS && results.iter().all(|result| result.text != line) {
            results.push(FaultResult { text: line.into(), ..FaultResult::default() });
        }
        // Beyond the limit, the last entry takes all results.
        let index =
            results.iter().position(|result| result.text == line).unwrap_or(MAX_RESULTS - 1);
        results.get_mut(index).into_iter().for_each(|result| result.merge(more));
    }

    pub(crate) fn record_failed_fault(&self, line: &str, error: &str) {
        let failed = FaultResult { failed: 1, error: Some(error.into()), ..Default::default() };
        self.record_fault(line, &failed);
    }

    async fn fault(
        &self,
        line: &str,
        fault: &FaultId,
        at: Place,
        lasts: Option<Micros>,
        random: &mut Stream,
    ) {
        let of_protocol = match fault {
            FaultId::Protocol(place) => self.protocol.faults().get(*place),
            FaultId::Outside(_) => None,
        };
        let (name, has_undo) = match (fault, of_protocol) {
            (FaultId::Outside(name), _) => {
                (name, self.transport.faults().and_then(|faults| faults.has_undo(name)))
            }
            (_, Some(known)) => (&known.name, Some(known.has_undo())),
            (_, None) => return,
        };
        let Some(node) = self.node_after_election(at, random).await else {
            // If the load has ended in the meantime, the fault was not due any more.
            if !self.slots.is_closed() {
                self.record_failed_fault(line, "no leader is known");
            }
            return self.note(EventKind::Fault, &format!("{name}: no leader is known"));
        };
        let words = format!("{name} {}{}", self.name_of(node), for_words(lasts));
        let began = self.clock.now();
        let place = self.timeline.borrow_mut().begin(EventKind::Fault, &words, began);
        let end = |error: Option<&str>| {
            error.into_iter().for_each(|error| self.record_failed_fault(line, error));
            self.timeline.borrow_mut().end(place, self.clock.now(), error);
        };
        let Some(undone) = has_undo else {
            return end(Some(&chaos::unknown(name, &self.protocol)));
        };
        let target = match of_protocol.is_some_and(Fault::needs_target) {
            true => match self.id_of_another(node).await {
                Some(id) => id,
                None => return end(Some("no other node reports its id")),
            },
            false => String::new(),
        };
        // A paused node blocks all connections to an address. So keep one for the request that
        // undoes the fault.
        let own_address = match self.topology.borrow().first_address(node) {
            Some((address, base)) if self.own_url(node).as_deref() == Some(&*base) => Some(address),
            _ => None,
        };
        let kept = match own_address.filter(|_| undone && of_protocol.is_some()) {
            Some(address) => self.slots.acquire_first(address).await,
            None => None,
        };
        let number = self.next_fault.get();
        self.next_fault.set(number + 1);
        if undone {
            let (fault, line) = (fault.clone(), line.to_owned());
            let open = OpenFault {
                number,
                place,
                fault,
                node,
                line,
                began,
                done: false,
                kept,
                stays: None,
            };
            self.open_faults.borrow_mut().push(open);
        }
        let injected = FaultResult { injected: 1, ..FaultResult::default() };
        match self.cause_or_undo(fault, node, Some(&target)).await {
            Ok(()) => self.record_fault(line, &injected),
            Err(Failed::Silent(_)) if of_protocol.is_some_and(|f| f.unanswered) => {
                self.record_fault(line, &injected);
            }
            // Without a response, or if only a part of it failed, the fault may still have
            // happened. So it is undone too.
            Err(why @ (Failed::Silent(_) | Failed::Outside(_))) if undone => {
                self.record_failed_fault(line, &why.to_string());
                self.timeline.borrow_mut().remark(place, &why.to_string());
            }
            Err(why) => {
                self.open_faults.borrow_mut().retain(|open| open.number != number);
                return end(Some(&why.to_string()));
            }
        }
        let done = |open: &mut OpenFault| open.done |= open.number == number;
        self.open_faults.borrow_mut().iter_mut().for_each(done);
        let Some(lasts) = lasts else {
            // A fault that can be undone lasts until the load ends.
            if !undone {
                self.node_was_down(node, began);
                end(None);
            }
            return;
        };
        self.clock.sleep_until(self.clock.now() + lasts).await;
        for _ in 0..UNDO_TRIES {
            if self.undo(number).await {
                return;
            }
            self.clock.sleep_until(self.clock.now() + UNDO_PAUSE).await;
        }
    }

    /// Undoes a fault, and returns whether that succeeded. Until then, the fault stays open.
    async fn undo(&self, number: u64) -> bool {
        let found = |open: &&OpenFault| open.number == number;
        let details = |open: &OpenFault| (open.place, open.fault.clone(), open.node, open.began);
        let open = self.open_faults.borrow().iter().find(found).map(details);
        let Some((place, fault, node, began)) = open else { return true };
        self.node_was_down(node, began);
        // The node has the same fault from another action that still lasts. Undoing that one undoes
        // both.
        let same =
            |o: &OpenFault| o.done && o.number != number && (&o.fault, o.node) == (&fault, node);
        if self.open_faults.borrow().iter().any(same) {
            self.open_faults.borrow_mut().retain(|open| open.number != number);
            self.timeline.borrow_mut().end(place, self.clock.now(), None);
            return true;
        }
        if let Err(why) = self.cause_or_undo(&fault, node, None).await {
            let mut open = self.open_faults.borrow_mut();
            let open = open.iter_mut().find(|open| open.number == number);
            open.into_iter().for_each(|open| open.stays = Some(why.to_string()));
            return false;
        }
        self.open_faults.borrow_mut().retain(|open| open.number != number);
        self.timeline.borrow_mut().end(place, self.clock.now(), None);
        true
    }

    /// Undoes all open faults at the end of the load. With `last`, reports those that can't be
    /// undone.
    pub(crate) async fn undo_faults(&self, last: bool) {
        let open: Vec<u64> = self.open_faults.borrow().iter().map(|open| open.number).collect();
        let outside = |open: &OpenFault| matches!(open.fault, FaultId::Outside(_));
        let any_outside = self.open_faults.borrow().iter().any(outside);
        let patience = if any_outside { OUTSIDE_PATIENCE } else { UNDO_PATIENCE };
        let mut undoing: FuturesUnordered<_> = open.into_iter().map(|n| self.undo(n)).collect();
        let all = async { while undoing.next().await.is_some() {} };
        within(&self.clock, patience, all).await;
        if last {
            for open in self.open_faults.take() {
                self.excuse_subscribers(open.node, open.began, Micros::MAX);
                let error = open.stays.clone();
                self.record_fault(
                    &open.line,
                    &FaultResult { not_undone: 1, error, ..Default::default() },
                );
                let why = open.stays.map(|why| format!(": {why}")).unwrap_or_default();
                let more = format!("could not be undone{why}");
                self.timeline.borrow_mut().end(open.place, self.clock.now(), Some(&more));
            }
        }
    }

    /// Asks the user to do something, unless the same request is open already.
    fn ask_user(&self, words: &str) {
        let mut asked = self.asked.borrow_mut();
        let open = asked.iter().flatten();
        let (count, same) =
            open.fold((0, false), |(n, same), other| (n + 1, same || other == words));
        if !same && count < ASKED_MAX {
            asked.push(Some(words.to_string()));
        }
    }

    /// Causes a fault at a node, with the id of another node if the fault needs one. Without
    /// `target`, undoes the fault.
    ///
    /// # Errors
    /// When the node refused or did not answer, or a command failed.
    async fn cause_or_undo(
        &self,
        fault: &FaultId,
        node: u16,
        target: Option<&str>,
    ) -> Result<(), Failed> {
        match fault {
            FaultId::Protocol(fault) => {
                let request = match target {
                    Some(target) => self.protocol.fault_request(*fault, target),
                    None => self.protocol.undo_request(*fault),
                };
                match request {
                    Some(request) => self.send_fault(node, &request).await,
                    None => Ok(()),
                }
            }
            FaultId::Outside(name) => {
                // The name of a leader that was found elsewhere comes from the cluster.
                let node = self.plan.cluster.nodes.get(usize::from(node));
                let node = node.ok_or(Failed::UntrustedLeader)?;
                let Some(faults) = self.transport.faults() else { return Ok(()) };
                faults.carry_out(name, node, target.is_none()).await.map_err(Failed::Outside)
            }
        }
    }

    /// The problem of the first fault in the plan that can't be caused here.
    pub(crate) fn impossible_fault(&self) -> Option<String> {
        let outside = |name: &str| self.transport.faults()?.has_undo(name);
        self.plan.impossible_faults(outside).into_iter().next().map(|problem| problem.message)
    }

    /// Sends the request of a fault to a node's own address.
    async fn send_fault(&self, node: u16, request: &Request<'_>) -> Result<(), Failed> {
        let Some((address, _)) = self.topology.borrow().first_address(node) else {
            return Err(Failed::UntrustedLeader);
        };
        let Some(base) = self.own_url(node) else { return Err(Failed::UntrustedLeader) };
        let call = Call { address, base: &base, request, wants_text: &|_| true, follow: false };
        match within(&self.clock, PATIENCE, self.transport.send(&call)).await {
            None => Err(Failed::Silent("in time".into())),
            Some(Err(no)) => Err(Failed::Silent(no.0)),
            Some(Ok(reply)) if (200..300).contains(&reply.status) => Ok(()),
            Some(Ok(reply)) => {
                let text = reply.text.unwrap_or_default();
                let text: String = text.trim().chars().take(WORDS_MAX).collect();
                Err(Failed::Refused(reply.status, text))
            }
        }
    }

    /// A node's own URL, if the node is in the plan.
    fn own_url(&self, node: u16) -> Option<String> {
        Some(self.plan.cluster.nodes.get(usize::from(node))?.url.to_string())
    }

    /// The node that a fault applies to. If that depends on the leader, waits for one.
    async fn node_after_election(&self, at: Place, random: &mut Stream) -> Option<u16> {
        let end = self.clock.now() + LEADER_PATIENCE;
        // After the load, no more faults are caused.
        while !self.slots.is_closed() {
            let node = self.node_meant(at, random);
            if node.is_some() || self.clock.now() >= end {
                return node;
            }
            self.clock.sleep_until(self.clock.now() + LEADER_PAUSE).await;
        }
        None
    }

    /// The node that a fault applies to now. `None` if that depends on the leader, and no leader is
    /// known.
    fn node_meant(&self, at: Place, random: &mut Stream) -> Option<u16> {
        let nodes = self.plan.cluster.nodes.len() as u16;
        let leader = || self.roles.borrow().leader().or_else(|| self.leader.known());
        match at {
            Place::Node(node) => Some(node),
            Place::Any => (nodes > 0).then(|| random.below(u32::from(nodes)) as u16),
            Place::Leader => leader(),
            Place::Follower => {
                let leader = leader()?;
                let followers: Vec<u16> = (0..nodes).filter(|node| *node != leader).collect();
                let place = random.below(followers.len().max(1) as u32) as usize;
                followers.get(place).copied()
            }
        }
    }

    /// The id of any other node.
    async fn id_of_another(&self, node: u16) -> Option<String> {
        let others = (0..self.plan.cluster.nodes.len() as u16).filter(|other| *other != node);
        for other in others {
            let status = within(&self.clock, PATIENCE, self.ask(other)).await.flatten();
            if let Some(id) = status.and_then(|status| status.id) {
                return Some(id);
            }
        }
        None
    }

    /// Records that the user has done what they were asked.
    pub(crate) fn was_done(&self, place: usize) {
        let words = self.asked.borrow_mut().get_mut(place).and_then(Option::take);
        if let Some(words) = words {
            self.note(EventKind::Fault, &words);
        }
    }
}

fn for_words(lasts: Option<Micros>) -> String {
    lasts.map(|lasts| format!(" for {lasts}")).unwrap_or_default()
}
