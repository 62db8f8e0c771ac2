//! Verification after the load: reads back every key that the run wrote, and every counter. It
//! reads from the leader, because other nodes may not have the last writes yet. Without a known
//! leader, it reads from every reachable node. It uses the same connections as the load.
//! Counters are also read before the load.

pub(crate) mod initial_counters;
mod replicas;
mod verdicts;

use std::collections::BTreeSet;
use std::future::Future;
use std::pin::pin;

use futures_util::future::{Either, select};
use futures_util::stream::{self, StreamExt};
use fwit_plan::plan::Plan;
use fwit_plan::protocol::{KeyPool, Protocol};
use fwit_quantities::units::Micros;
use fwit_run_file::verification::{UncheckedCount, UncheckedReason};

use self::replicas::ReplicaCheck;
use self::verdicts::{ItemVerdict, ItemVerifier};
use super::history::CounterHistory;
use super::key_reader::KeyReader;
use super::register::ObservedValue;
use super::results::ReadBackResult;
use crate::cluster::leader_search::LeaderSearch;
use crate::cluster::node_probe::NodeProbe;
use crate::environment::{Clock, Transport};
use crate::run_state::{RecordingState, RoutingState, SharedRunState};

/// Bounds for the reads in flight. Between them, the read-back has as many as the load had.
const MIN_CONCURRENCY: usize = 2;
const MAX_CONCURRENCY: usize = 64;
/// After failed reads, the concurrency is divided by this.
const BACKOFF_FACTOR: usize = 4;
/// An item is unreadable after this many failed reads, and all are after as many rounds without a
/// response.
const MAX_ATTEMPTS: u32 = 4;
/// A wrong item is read again at least this often before it is a finding.
const MIN_REREADS: u32 = 2;
/// How many times the leader is searched for, and the pause between the searches.
const MAX_LEADER_SEARCHES: u32 = 20;
const LEADER_SEARCH_INTERVAL: Micros = Micros(250_000);
/// How long after the load a wrong result may still become right. A leader may get the last writes
/// a moment late, and replicas without a leader much later.
const SETTLE_TIME: Micros = Micros(2_000_000);
pub(super) const SETTLE_TIME_WITHOUT_LEADER: Micros = Micros(30_000_000);
/// The pause between two rounds.
pub(super) const ROUND_INTERVAL: Micros = Micros(1_000_000);
const READ_BACK_TIMEOUT: Micros = Micros(120_000_000);

enum ReadBackItem {
    Key(KeyPool, String),
    /// A key in which no value was stored. Only a violation is reported.
    Unstored(KeyPool, String),
    Counter(String, CounterHistory),
}

impl ReadBackItem {
    fn pool_and_key(&self) -> (KeyPool, &str) {
        match self {
            ReadBackItem::Key(pool, key) | ReadBackItem::Unstored(pool, key) => (*pool, key),
            ReadBackItem::Counter(key, _) => (KeyPool::Values, key),
        }
    }
}

/// The progress of an item's check.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ReadBackItemState {
    Unread,
    /// This many reads have failed.
    Failed(u32),
    /// This many reads were wrong, but it may still become right.
    Unsettled(u32),
    Done,
}

impl ReadBackItemState {
    fn needs_read(self) -> bool {
        !matches!(self, ReadBackItemState::Done | ReadBackItemState::Failed(MAX_ATTEMPTS..))
    }
}

/// The read-back in progress. It stays valid if the check is cancelled.
#[derive(Default)]
struct ReadBackProgress {
    result: ReadBackResult,
    /// One per item.
    states: Vec<ReadBackItemState>,
    last_error: Option<String>,
}

#[derive(Debug)]
pub(crate) struct ReadBack<'a, T, C> {
    plan: &'a Plan,
    protocol: &'a Protocol,
    clock: &'a C,
    routing: &'a RoutingState,
    recording: &'a RecordingState,
    reader: KeyReader<'a, T, C>,
    replicas: ReplicaCheck<'a, T, C>,
    verifier: ItemVerifier<'a, T, C>,
    probe: NodeProbe<'a, T, C>,
    leader_search: LeaderSearch<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> ReadBack<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        ReadBack {
            plan: &run.plan,
            protocol: &run.protocol,
            clock: &run.clock,
            routing: &run.routing,
            recording: &run.recording,
            reader: KeyReader::new(run),
            replicas: ReplicaCheck::new(run),
            verifier: ItemVerifier::new(run),
            probe: NodeProbe::new(run),
            leader_search: LeaderSearch::new(run),
        }
    }

    /// Reads back what the run wrote, at most until `stop` resolves. `None` if the plan does not
    /// request the check.
    pub async fn verify_writes(&self, stop: impl Future<Output = ()>) -> Option<ReadBackResult> {
        if !self.recording.history.borrow().is_enabled() {
            return None;
        }
        let limit = async {
            let time_limit = self.clock.sleep_until(self.clock.now() + READ_BACK_TIMEOUT);
            match select(pin!(time_limit), pin!(stop)).await {
                Either::Left(_) => UncheckedReason::TimeLimit,
                Either::Right(_) => UncheckedReason::Stopped,
            }
        };
        let mut limit = pin!(limit);
        let prepare = async {
            let nodes = self.find_read_back_nodes().await;
            if let Some(node) = nodes.first() {
                self.reader.probe_reads(*node).await;
            }
            nodes
        };
        let nodes = match select(pin!(prepare), limit.as_mut()).await {
            Either::Left((nodes, _)) => Ok(nodes),
            Either::Right((reason, _)) => Err(reason),
        };
        let mut progress = ReadBackProgress::default();
        let items = self.collect_read_back_items(&mut progress.result);
        progress.states = vec![ReadBackItemState::Unread; items.len()];
        self.recording
            .history
            .borrow_mut()
            .linearizability
            .check_all_keys(self.recording.leadership.borrow().leader_and_start_time());
        let end = match nodes {
            Ok(nodes) => {
                let rounds = async {
                    let end = self.read_in_rounds(nodes, &items, &mut progress).await;
                    let keys = keys_with_counters_first(&items);
                    Box::pin(self.replicas.compare_replicas(keys, &mut progress.result.replicas))
                        .await;
                    end
                };
                select(pin!(rounds), limit).await.factor_first().0
            }
            Err(reason) => reason,
        };
        Some(progress.into_result(&items, end))
    }

    /// Reads all items, and then again those that were wrong or unreadable. Returns why any items
    /// were never read.
    async fn read_in_rounds(
        &self,
        mut nodes: Vec<u16>,
        items: &[ReadBackItem],
        progress: &mut ReadBackProgress,
    ) -> UncheckedReason {
        let settle_time = if nodes.len() > 1 { SETTLE_TIME_WITHOUT_LEADER } else { SETTLE_TIME };
        let settled_at = self.clock.now() + settle_time;
        let load_end = self.recording.recorder.borrow().window_bounds().measured_to;
        let in_flight = self.recording.recorder.borrow().mean_in_flight(load_end);
        let mut concurrency = (in_flight.ceil() as usize).clamp(MIN_CONCURRENCY, MAX_CONCURRENCY);
        let mut silent_rounds = 0;
        while !nodes.is_empty() {
            let round = self.read_round(&nodes, items, progress, concurrency, settled_at).await;
            silent_rounds = if round.responses == 0 { silent_rounds + 1 } else { 0 };
            if silent_rounds >= MAX_ATTEMPTS || !progress.states.iter().any(|s| s.needs_read()) {
                return UncheckedReason::Unreadable;
            }
            self.clock.sleep_until(self.clock.now() + ROUND_INTERVAL).await;
            if round.failures > 0 {
                // The nodes may be overloaded, or the leader may have changed.
                concurrency = concurrency.div_ceil(BACKOFF_FACTOR);
                nodes = self.find_read_back_nodes().await;
            }
        }
        match self.protocol.supports_leader_discovery() {
            true => UncheckedReason::NoLeader,
            false => UncheckedReason::Unreadable,
        }
    }

    /// Reads each item that has no result yet. Ends early if the nodes stop responding.
    async fn read_round(
        &self,
        nodes: &[u16],
        items: &[ReadBackItem],
        progress: &mut ReadBackProgress,
        concurrency: usize,
        settled_at: Micros,
    ) -> ReadRoundCounts {
        let remaining = (0..items.len()).filter(|i| progress.states[*i].needs_read());
        let reads = stream::iter(remaining.collect::<Vec<_>>()).map(|i| async move {
            (i, self.clock.now(), self.verifier.verify_item(nodes, &items[i]).await)
        });
        let mut reads = pin!(reads.buffer_unordered(concurrency));
        let mut round = ReadRoundCounts::default();
        let mut last_response = self.clock.now();
        while let Some((i, began, read)) = reads.next().await {
            let state = &mut progress.states[i];
            let (verdict, node_count) = match read {
                Ok(read) => read,
                Err(error) => {
                    let before =
                        if let ReadBackItemState::Failed(count) = *state { count } else { 0 };
                    *state = ReadBackItemState::Failed(before + 1);
                    round.failures += 1;
                    progress.last_error = Some(error);
                    if self.clock.now().since(last_response) >= self.plan.load.timeout {
                        break;
                    }
                    continue;
                }
            };
            round.responses += 1;
            last_response = self.clock.now();
            let wrong_reads =
                if let ReadBackItemState::Unsettled(count) = *state { count } else { 0 };
            if verdict.is_wrong() && (began < settled_at || wrong_reads < MIN_REREADS) {
                *state = ReadBackItemState::Unsettled(wrong_reads + 1);
                continue;
            }
            *state = ReadBackItemState::Done;
            let result = &mut progress.result;
            if let (ReadBackItem::Key(..), ItemVerdict::Correct(_)) = (&items[i], &verdict) {
                result.late += u64::from(wrong_reads > 0);
                result.compared_across_nodes += u64::from(node_count > 1);
            }
            self.verifier.record_item_verdict(result, &items[i], verdict);
        }
        round
    }

    /// The leader, or every reachable node if the protocol has none or it can't be identified.
    async fn find_read_back_nodes(&self) -> Vec<u16> {
        if !self.protocol.supports_leader_discovery() {
            return self.find_responding_nodes().await;
        }
        for _ in 0..MAX_LEADER_SEARCHES {
            if let Some(leader) = self.leader_search.find_leader(self.clock.now()).await {
                return vec![leader];
            }
            if self.routing.node_reports.is_leader_hidden() {
                return self.find_responding_nodes().await;
            }
            self.clock.sleep_until(self.clock.now() + LEADER_SEARCH_INTERVAL).await;
        }
        Vec::new()
    }

    /// One failed status request does not show that a node is down, so it gets a second one. While no
    /// node responds, they get as many as a read has attempts.
    async fn find_responding_nodes(&self) -> Vec<u16> {
        let mut nodes = BTreeSet::from_iter(self.probe.find_reachable_nodes().await);
        for attempt in 1..MAX_ATTEMPTS {
            if nodes.len() == self.probe.cluster_size() || attempt > 1 && !nodes.is_empty() {
                break;
            }
            self.clock.sleep_until(self.clock.now() + LEADER_SEARCH_INTERVAL).await;
            nodes.extend(self.probe.find_reachable_nodes().await);
        }
        Vec::from_iter(nodes)
    }

    /// The items to read back. Adds those that can't be checked to the result.
    fn collect_read_back_items(&self, result: &mut ReadBackResult) -> Vec<ReadBackItem> {
        let history = self.recording.history.borrow();
        UncheckedCount::new(UncheckedReason::KeyLimit, history.untracked_writes)
            .merge_into(&mut result.unchecked);
        UncheckedCount::new(UncheckedReason::DuplicateId, history.duplicate_keys)
            .merge_into(&mut result.unchecked);
        let keys =
            history.ever_stored_keys().into_iter().map(|(pool, key)| ReadBackItem::Key(pool, key));
        let counters = history
            .incremented_counters()
            .into_iter()
            .map(|(key, c)| ReadBackItem::Counter(key, c));
        let unstored = history
            .deleted_or_rejected_keys()
            .into_iter()
            .map(|(p, key)| ReadBackItem::Unstored(p, key));
        let mut items: Vec<ReadBackItem> = keys.chain(counters).chain(unstored).collect();
        items.retain(|item| self.reader.has_usable_owner(item.pool_and_key()));
        items.retain(|item| {
            let reason = match item {
                _ if self.reader.read_back_operation(item.pool_and_key().0).is_none() => {
                    UncheckedReason::NoReadOperation
                }
                ReadBackItem::Counter(_, CounterHistory { before: None, .. }) => {
                    UncheckedReason::NotReadBefore
                }
                _ => return true,
            };
            result.add_unchecked(item, UncheckedCount::new(reason, 1));
            false
        });
        items
    }
}

/// The reads of one round.
#[derive(Default)]
struct ReadRoundCounts {
    responses: u64,
    failures: u64,
}

impl ReadBackProgress {
    /// The final result, in which unfinished items are unchecked. `end_reason` is why the check has
    /// ended.
    fn into_result(
        mut self,
        items: &[ReadBackItem],
        end_reason: UncheckedReason,
    ) -> ReadBackResult {
        for (item, state) in items.iter().zip(&self.states) {
            let reason = match state {
                ReadBackItemState::Done => continue,
                ReadBackItemState::Failed(_) => UncheckedReason::Unreadable,
                ReadBackItemState::Unsettled(_) => UncheckedReason::Unconfirmed,
                ReadBackItemState::Unread => end_reason,
            };
            let mut unchecked = UncheckedCount::new(reason, 1);
            if let (UncheckedReason::Unreadable, Some(error)) = (reason, &self.last_error) {
                unchecked.description = format!("{}, last with “{error}”", unchecked.description);
            }
            self.result.add_unchecked(item, unchecked);
        }
        self.result
    }
}

impl ReadBackResult {
    fn add_unchecked(&mut self, item: &ReadBackItem, unchecked: UncheckedCount) {
        match item {
            ReadBackItem::Key(..) => unchecked.merge_into(&mut self.unchecked),
            ReadBackItem::Counter(..) => unchecked.merge_into(&mut self.counters_unchecked),
            ReadBackItem::Unstored(..) => {}
        }
    }
}

/// The order in which replicas are compared, in case the time does not suffice for all items.
fn keys_with_counters_first(items: &[ReadBackItem]) -> Vec<(KeyPool, &str)> {
    let (counters, keys): (Vec<_>, Vec<_>) =
        items.iter().partition(|item| matches!(item, ReadBackItem::Counter(..)));
    counters.into_iter().chain(keys).map(ReadBackItem::pool_and_key).collect()
}

/// Whether two nodes have different values.
pub(super) fn values_differ(a: ObservedValue, b: ObservedValue) -> bool {
    match (a, b) {
        (ObservedValue::Value(a), ObservedValue::Value(b)) => a != b,
        (a, b) => (a == ObservedValue::Absent) != (b == ObservedValue::Absent),
    }
}

/// The value of a counter, or 0 if it does not exist yet.
fn parse_counter_value(found: ObservedValue, text: Option<&str>) -> Option<i64> {
    if found == ObservedValue::Absent { Some(0) } else { text?.trim().parse().ok() }
}
