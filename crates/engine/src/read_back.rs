//! The check after the load: reads every key that the run wrote, and every counter. It asks the
//! leader, because other nodes may not have the last writes yet. Without a leader, it asks every
//! node that answers. It uses the same slots as the load. Counters are also read before the load.

use std::future::Future;
use std::pin::pin;

use futures_util::future::{Either, join_all, select};
use futures_util::stream::{self, StreamExt};

use super::choice::{COUNTERS, counter_name};
use super::environment::{Call, Clock, Transport, within};
use super::error_message::failure_message;
use super::history::{Counter, found};
use super::register::{Found, Judgement};
use super::shared::Shared;
use super::verify::{Finding, ReadBack};
use fwit_model::protocol::{Choice, KeyUse, Kind, Pool};
use fwit_quantities::sample::Outcome;
use fwit_quantities::units::Micros;
use fwit_run::verification::{Unchecked, UncheckedReason, Violation};

/// Bounds for the reads in flight. Between them, the read-back has as many as the load had.
const MIN_CONCURRENCY: usize = 2;
const MAX_CONCURRENCY: usize = 64;
/// After failed reads, the concurrency is divided by this.
const BACKOFF_FACTOR: usize = 4;
/// An item is unreadable after this many failed reads, and all are after as many rounds without a
/// response.
const MAX_ATTEMPTS: u32 = 4;
/// A wrong item is read again at least this often before it is a finding.
const REREADS: u32 = 2;
/// How many times the leader is searched for, and the pause between the searches.
const LEADER_TRIES: u32 = 20;
const LEADER_PAUSE: Micros = Micros(250_000);
/// How long after the load a wrong result may still become right. A leader may get the last writes
/// a moment late, and replicas without a leader much later.
const SETTLES: Micros = Micros(2_000_000);
const SETTLES_WITHOUT_LEADER: Micros = Micros(30_000_000);
/// The pause between two rounds.
const PAUSE: Micros = Micros(1_000_000);
/// Time limit for the whole check.
const TIME_LIMIT: Micros = Micros(120_000_000);
/// How many responses are read to find out where they have the value.
const EXAMPLES: usize = 8;

/// An item to read back.
enum Item {
    Key(Pool, String),
    /// A key in which no value was stored. Only a violation is reported.
    Unstored(Pool, String),
    Counter(String, Counter),
}

impl Item {
    fn key(&self) -> (Pool, &str) {
        match self {
            Item::Key(pool, key) | Item::Unstored(pool, key) => (*pool, key),
            Item::Counter(key, _) => (Pool::Values, key),
        }
    }
}

/// How far the check of an item has come.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ItemState {
    Unread,
    /// This many reads have failed.
    Failed(u32),
    /// This many reads were wrong, but it may still become right.
    Unsettled(u32),
    Done,
}

impl ItemState {
    fn needs_read(self) -> bool {
        !matches!(self, ItemState::Done | ItemState::Failed(MAX_ATTEMPTS..))
    }
}

/// The read-back in progress. It stays valid if the check is cancelled.
#[derive(Default)]
struct ReadBackProgress {
    result: ReadBack,
    /// One per item.
    states: Vec<ItemState>,
    last_error: Option<String>,
}

/// What a node returned, and the value's text if the response has it.
type ReadResult = (Found, Option<String>);

/// The result for an item.
enum Checked {
    /// It is as the acknowledged writes leave it.
    Right(Found),
    Unknown(UncheckedReason),
    /// This node has something else.
    Wrong(u16, Violation, String),
    /// A counter is wrong by this many increments: missing if negative.
    Counts(u16, i64, String),
}

impl<T: Transport, C: Clock> Shared<T, C> {
    /// Reads the counters before the load, if they will be checked.
    pub async fn read_counters(&self) {
        let mut mix = self.plan.operations_in_mix();
        let increments = mix.any(|op| op.kind == Kind::Write && op.key == KeyUse::Counter);
        if !increments || !self.history.borrow().is_on() {
            return;
        }
        let node = if self.protocol.finds_leader() {
            self.leader.known()
        } else {
            self.answering().await.first().copied()
        };
        let Some(node) = node else { return };
        let numbers = 0..self.plan.keys.space.min(COUNTERS);
        let mut keys: Vec<_> = numbers.map(|n| counter_name(self.plan.keys.first + n)).collect();
        let mut concurrency = (self.plan.load.clients as usize).clamp(1, MAX_CONCURRENCY);
        for _ in 0..MAX_ATTEMPTS {
            let count = keys.len();
            let reads = stream::iter(std::mem::take(&mut keys))
                .map(|key| async move { (self.read_key(node, Pool::Values, &key).await, key) });
            let mut reads = pin!(reads.buffer_unordered(concurrency));
            while let Some((read, key)) = reads.next().await {
                match read.map(|(found, text)| count_in(found, text.as_deref())) {
                    Ok(Some(value)) => self.history.borrow_mut().counter_before(&key, value),
                    Ok(None) => {}
                    Err(_) => keys.push(key),
                }
            }
            if keys.len() == count {
                return;
            }
            concurrency = concurrency.div_ceil(BACKOFF_FACTOR);
        }
    }

    /// Reads back what the run wrote, at most until `stop` resolves. `None` if the plan does not
    /// request the check.
    pub async fn verify(&self, stop: impl Future<Output = ()>) -> Option<ReadBack> {
        if !self.history.borrow().is_on() {
            return None;
        }
        let mut progress = ReadBackProgress::default();
        let items = self.to_check(&mut progress.result);
        progress.states = vec![ItemState::Unread; items.len()];
        let limit = async {
            let time_limit = self.clock.sleep_until(self.clock.now() + TIME_LIMIT);
            match select(pin!(time_limit), pin!(stop)).await {
                Either::Left(_) => UncheckedReason::TimeLimit,
                Either::Right(_) => UncheckedReason::Stopped,
            }
        };
        let mut limit = pin!(limit);
        let nodes = match select(pin!(self.nodes_to_ask()), limit.as_mut()).await {
            Either::Left((nodes, _)) => Ok(nodes),
            Either::Right((reason, _)) => Err(reason),
        };
        self.history.borrow_mut().orders.finish(self.roles.borrow().leads_since());
        let end = match nodes {
            Ok(nodes) => {
                let rounds = pin!(self.read_in_rounds(nodes, &items, &mut progress));
                select(rounds, limit).await.factor_first().0
            }
            Err(reason) => reason,
        };
        Some(progress.finish(&items, end))
    }

    /// Reads all items, and then again those that were wrong or unreadable. Returns why any items
    /// were never read.
    async fn read_in_rounds(
        &self,
        mut nodes: Vec<u16>,
        items: &[Item],
        progress: &mut ReadBackProgress,
    ) -> UncheckedReason {
        let settles = if nodes.len() > 1 { SETTLES_WITHOUT_LEADER } else { SETTLES };
        let settled_at = self.clock.now() + settles;
        let (_, _, load_end) = self.recorder.borrow().windows();
        let (in_flight, _) = self.recorder.borrow().concurrency(load_end);
        let mut concurrency = (in_flight.ceil() as usize).clamp(MIN_CONCURRENCY, MAX_CONCURRENCY);
        let mut silent_rounds = 0;
        if let Some(node) = nodes.first() {
            self.find_value(*node).await;
        }
        while !nodes.is_empty() {
            let round = self.read_round(&nodes, items, progress, concurrency, settled_at).await;
            silent_rounds = if round.responses == 0 { silent_rounds + 1 } else { 0 };
            if silent_rounds >= MAX_ATTEMPTS || !progress.states.iter().any(|s| s.needs_read()) {
                return UncheckedReason::Unreadable;
            }
            self.clock.sleep_until(self.clock.now() + PAUSE).await;
            if round.failures > 0 {
                // The nodes may be overloaded, or the leader may have changed.
                concurrency = concurrency.div_ceil(BACKOFF_FACTOR);
                nodes = self.nodes_to_ask().await;
            }
        }
        match self.protocol.finds_leader() {
            true => UncheckedReason::NoLeader,
            false => UncheckedReason::Unreadable,
        }
    }

    /// Reads each item that has no result yet. Ends early if the nodes stop responding.
    async fn read_round(
        &self,
        nodes: &[u16],
        items: &[Item],
        progress: &mut ReadBackProgress,
        concurrency: usize,
        settled_at: Micros,
    ) -> RoundCounts {
        let open = (0..items.len()).filter(|i| progress.states[*i].needs_read());
        let reads = stream::iter(open.collect::<Vec<_>>())
            .map(|i| async move { (i, self.clock.now(), self.check(nodes, &items[i]).await) });
        let mut reads = pin!(reads.buffer_unordered(concurrency));
        let (mut round, mut last_response) = (RoundCounts::default(), self.clock.now());
        while let Some((i, began, read)) = reads.next().await {
            let state = &mut progress.states[i];
            let (checked, node_count) = match read {
                Ok(read) => read,
                Err(error) => {
                    let before = if let ItemState::Failed(count) = *state { count } else { 0 };
                    *state = ItemState::Failed(before + 1);
                    (round.failures, progress.last_error) = (round.failures + 1, Some(error));
                    if self.clock.now().since(last_response) >= self.plan.load.timeout {
                        break;
                    }
                    continue;
                }
            };
            (round.responses, last_response) = (round.responses + 1, self.clock.now());
            let wrong_reads = if let ItemState::Unsettled(count) = *state { count } else { 0 };
            if checked.is_wrong() && (began < settled_at || wrong_reads < REREADS) {
                *state = ItemState::Unsettled(wrong_reads + 1);
                continue;
            }
            *state = ItemState::Done;
            let result = &mut progress.result;
            if let (Item::Key(..), Checked::Right(_)) = (&items[i], &checked) {
                result.late += u64::from(wrong_reads > 0);
                result.compared_across_nodes += u64::from(node_count > 1);
            }
            self.add(result, &items[i], checked);
        }
        round
    }

    /// The items to read back. Adds those that can't be checked to the result.
    fn to_check(&self, result: &mut ReadBack) -> Vec<Item> {
        let history = self.history.borrow();
        Unchecked::new(UncheckedReason::KeyLimit, history.beyond).add_to(&mut result.unchecked);
        let keys = history.keys().into_iter().map(|(pool, key)| Item::Key(pool, key));
        let counters = history.counters().into_iter().map(|(key, c)| Item::Counter(key, c));
        let unstored = history.unstored_keys().into_iter().map(|(p, key)| Item::Unstored(p, key));
        let mut items: Vec<Item> = keys.chain(counters).chain(unstored).collect();
        items.retain(|item| {
            let reason = match item {
                _ if self.protocol.read_back_op(item.key().0).is_none() => {
                    UncheckedReason::NoReadOperation
                }
                Item::Counter(_, Counter { before: None, .. }) => UncheckedReason::NotReadBefore,
                _ => return true,
            };
            result.add_unchecked(item, Unchecked::new(reason, 1));
            false
        });
        items
    }

    /// The leader, or every node that answers if the protocol has no leader.
    async fn nodes_to_ask(&self) -> Vec<u16> {
        if !self.protocol.finds_leader() {
            return self.answering().await;
        }
        for _ in 0..LEADER_TRIES {
            if let Some(leader) = self.find_leader(self.clock.now()).await {
                return vec![leader];
            }
            self.clock.sleep_until(self.clock.now() + LEADER_PAUSE).await;
        }
        Vec::new()
    }

    /// The nodes that answer any request.
    pub(crate) async fn answering(&self) -> Vec<u16> {
        let nodes = 0..self.topology.borrow().nodes.len() as u16;
        let answers = join_all(nodes.map(|node| async move { (node, self.reaches(node).await) }));
        answers.await.into_iter().filter(|(_, answers)| *answers).map(|(node, _)| node).collect()
    }

    /// Reads some keys one by one, if it is not known yet where responses have the value.
    async fn find_value(&self, node: u16) {
        let op = self.protocol.read_back_op(Pool::Values);
        let Some(op) = op.filter(|op| self.learns(*op)) else { return };
        let keys: Vec<String> =
            self.history.borrow().places.keys().take(EXAMPLES).cloned().collect();
        for key in keys {
            let is_known = self.history.borrow().places.knows(op);
            if is_known || self.read_key(node, Pool::Values, &key).await.is_err() {
                return;
            }
        }
    }

    /// Compares an item with the acknowledged writes, at all these nodes. Also returns how many of
    /// them responded.
    ///
    /// # Errors
    /// When none of them returned a valid response.
    async fn check(&self, nodes: &[u16], item: &Item) -> Result<(Checked, usize), String> {
        let (pool, key) = item.key();
        let reads = join_all(nodes.iter().map(|node| self.read_key(*node, pool, key))).await;
        let (mut responses, mut error) = (Vec::new(), String::new());
        for (node, read) in nodes.iter().zip(reads) {
            match read {
                Ok((found, text)) => responses.push((*node, found, text)),
                Err(message) => error = message,
            }
        }
        let results = responses.iter().map(|(node, found, text)| match item {
            Item::Key(..) | Item::Unstored(..) => self.judge_key(*node, pool, key, *found),
            Item::Counter(_, counter) => judge_counter(*node, *counter, *found, text.as_deref()),
        });
        // The most serious result counts: a wrong one, then one that can't be evaluated.
        let worst = results.max_by_key(|checked| match checked {
            Checked::Right(_) => 0,
            Checked::Unknown(_) => 1,
            Checked::Wrong(..) | Checked::Counts(..) => 2,
        });
        let (Some(worst), Some((node, first, _))) = (worst, responses.first()) else {
            return Err(error);
        };
        let checked = match (&worst, responses.iter().find(|(_, found, _)| differ(*found, *first)))
        {
            (Checked::Right(_), Some((other, ..))) => {
                let (a, b) = (self.name_of(*node), self.name_of(*other));
                let message = format!("{a} and {b} still have different values");
                Checked::Wrong(*other, Violation::Differs, message)
            }
            _ => worst,
        };
        Ok((checked, responses.len()))
    }

    fn judge_key(&self, node: u16, pool: Pool, key: &str, found: Found) -> Checked {
        let (violation, words) = match (self.history.borrow().judge(pool, key, found), found) {
            (Judgement::Fine, _) => return Checked::Right(found),
            (Judgement::Forgotten, _) => return Checked::Unknown(UncheckedReason::HistoryLimit),
            (Judgement::Stale(_), Found::Absent) => (Violation::Missing, "the key is absent"),
            (Judgement::Stale(_), _) => (Violation::Outdated, "the key has an older value"),
            (Judgement::Foreign(_), _) => {
                (Violation::Foreign, "the key has a value that this run did not write")
            }
            (Judgement::Refused, _) => {
                (Violation::Refused, "the key has a value whose write was refused")
            }
        };
        Checked::Wrong(node, violation, words.to_string())
    }

    /// Adds the final result of an item.
    fn add(&self, result: &mut ReadBack, item: &Item, checked: Checked) {
        let (node, violation, words) = match checked {
            Checked::Right(found) => {
                match item {
                    Item::Key(..) => {
                        result.present += 1;
                        result.not_compared += u64::from(found == Found::Present);
                        result.values_compared += u64::from(matches!(found, Found::Value(_)));
                    }
                    Item::Counter(..) => result.counters_right += 1,
                    Item::Unstored(..) => {}
                }
                return;
            }
            Checked::Unknown(reason) => {
                return result.add_unchecked(item, Unchecked::new(reason, 1));
            }
            Checked::Wrong(node, violation, words) => {
                *match violation {
                    Violation::Missing => &mut result.missing,
                    Violation::Outdated => &mut result.outdated,
                    Violation::Refused => &mut result.refused,
                    Violation::Differs => &mut result.differs,
                    _ => &mut result.foreign,
                } += 1;
                (node, violation, words)
            }
            Checked::Counts(node, by, words) if by < 0 => {
                result.counters_low += 1;
                result.increments_lost += by.unsigned_abs();
                (node, Violation::CounterLow, words)
            }
            Checked::Counts(node, by, words) => {
                result.counters_high += 1;
                result.increments_extra += by.unsigned_abs();
                (node, Violation::CounterHigh, words)
            }
        };
        let (start, _, _) = self.windows.get();
        let (pool, key) = item.key();
        let mut history = self.history.borrow_mut();
        let acknowledged = match violation {
            Violation::Refused => None,
            _ => history.last_acknowledged(pool, key),
        };
        history.findings.add(Finding {
            violation,
            key: key.to_string(),
            op: self.protocol.read_back_op(pool).unwrap_or_default() as u8,
            node,
            client: None,
            at_us: self.clock.now().since(start).0,
            stale_us: None,
            words,
            acknowledged,
            is_allowed: false,
        });
    }

    /// Reads a key at a node.
    ///
    /// # Errors
    /// When there is no valid response.
    async fn read_key(&self, node: u16, pool: Pool, key: &str) -> Result<ReadResult, String> {
        let address = self.topology.borrow().first_address(node);
        let (Some(op), Some((address, base))) = (self.protocol.read_back_op(pool), address) else {
            return Err(UncheckedReason::NoReadOperation.description().into());
        };
        let request = self.protocol.request(op, &Choice { key, ..Choice::default() });
        let _permit = self.slots.acquire_onward(address).await;
        let wants_text = |status| self.protocol.wants_text(op, status) || self.reads_value(op);
        let call = Call {
            address,
            base: &base,
            request: &request,
            wants_text: &wants_text,
            follow: false,
        };
        let sent = within(&self.clock, self.plan.load.timeout, self.transport.send(&call));
        let response = sent.await.transpose();
        if let Ok(Some(reply)) = &response {
            let outcome = reply.outcome(&self.protocol, op);
            let text = reply.text.as_deref().filter(|_| outcome == Outcome::Ok);
            let value = text.and_then(|text| self.value_of(op, key, text));
            if let Some(found) = found(outcome, value.as_deref()) {
                return Ok((found, value));
            }
        }
        Err(failure_message(&response))
    }
}

/// The reads of one round.
#[derive(Default)]
struct RoundCounts {
    responses: u64,
    failures: u64,
}

impl ReadBackProgress {
    /// The result, with the items that have none. `end` is why the check has ended.
    fn finish(mut self, items: &[Item], end: UncheckedReason) -> ReadBack {
        for (item, state) in items.iter().zip(&self.states) {
            let reason = match state {
                ItemState::Done => continue,
                ItemState::Failed(_) => UncheckedReason::Unreadable,
                ItemState::Unsettled(_) => UncheckedReason::Unconfirmed,
                ItemState::Unread => end,
            };
            let mut unchecked = Unchecked::new(reason, 1);
            if let (UncheckedReason::Unreadable, Some(error)) = (reason, &self.last_error) {
                unchecked.why = format!("{}, last with “{error}”", unchecked.why);
            }
            self.result.add_unchecked(item, unchecked);
        }
        self.result
    }
}

impl ReadBack {
    fn add_unchecked(&mut self, item: &Item, unchecked: Unchecked) {
        match item {
            Item::Key(..) => unchecked.add_to(&mut self.unchecked),
            Item::Counter(..) => unchecked.add_to(&mut self.counters_unchecked),
            Item::Unstored(..) => {}
        }
    }
}

impl Checked {
    fn is_wrong(&self) -> bool {
        matches!(self, Checked::Wrong(..) | Checked::Counts(..))
    }
}

/// Whether two nodes have different values.
fn differ(a: Found, b: Found) -> bool {
    match (a, b) {
        (Found::Value(a), Found::Value(b)) => a != b,
        (a, b) => (a == Found::Absent) != (b == Found::Absent),
    }
}

/// Compares a counter with the increments of the run.
fn judge_counter(node: u16, counter: Counter, found: Found, text: Option<&str>) -> Checked {
    let (Some(before), Some(now)) = (counter.before, count_in(found, text)) else {
        return Checked::Unknown(UncheckedReason::NotANumber);
    };
    let rose = now.saturating_sub(before);
    let least = i64::try_from(counter.acknowledged).unwrap_or(i64::MAX);
    let uncertain = counter.open.saturating_add(counter.inherited);
    let most = least.saturating_add(i64::try_from(uncertain).unwrap_or(i64::MAX));
    let by = rose - rose.clamp(least, most);
    if by == 0 {
        return Checked::Right(found);
    }
    let open = if counter.open > 0 {
        format!(", {} more were sent without an answer", counter.open)
    } else {
        String::new()
    };
    let words =
        format!("rose by {rose}; {} increments were acknowledged{open}", counter.acknowledged);
    Checked::Counts(node, by, words)
}

/// The value of a counter, or 0 if it does not exist yet.
fn count_in(found: Found, text: Option<&str>) -> Option<i64> {
    if found == Found::Absent { Some(0) } else { text?.trim().parse().ok() }
}
