//! The writes of a run to each key, and the results of its reads, for the checks during and after
//! the load.
//!
//! Values are stored as 64-bit hashes. All stored data is limited.

mod read_back_items;
mod read_check;
mod unresolved_writes;

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::plan::MIN_UNIQUE_VALUE_BYTES;
use fwit_plan::protocol::{KeyPool, KeySelection, Operation, OperationKind};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

pub use self::read_check::ReadContext;
pub use self::unresolved_writes::UnresolvedWrites;
use super::linearizability::{LinearizabilityChecker, TimedOperation};
use super::register::{KeyWriteHistory, ObservedValue, ReadVerdict, hash_value};
use super::results::{ConsistencyFindings, ReadCheckCounts};
use super::value_locator::ResponseValueLocator;
use crate::request::write_effect::may_have_taken_effect;

/// Maximum number of keys that are tracked and read back.
pub(crate) const MAX_TRACKED_KEYS: usize = 100_000;
/// Maximum number of tracked writes, for all keys together: about 32 MB.
const MAX_TRACKED_WRITES: usize = 1_000_000;

/// The result of a read, or `None` without a valid response.
pub fn observed_value_from_outcome(
    outcome: RequestOutcome,
    value: Option<&str>,
) -> Option<ObservedValue> {
    match (outcome, value) {
        (RequestOutcome::Ok, Some(value)) => Some(ObservedValue::Value(hash_value(value))),
        (RequestOutcome::Ok, None) => Some(ObservedValue::Present),
        (RequestOutcome::NotFound, _) => Some(ObservedValue::Absent),
        _ => None,
    }
}

/// What a run wrote and read.
#[derive(Debug, Default)]
pub struct OperationHistory {
    pub(crate) is_enabled: bool,
    pools: BTreeMap<KeyPool, BTreeMap<String, KeyWriteHistory>>,
    counters: BTreeMap<String, CounterHistory>,
    /// The number of tracked writes, and the number of the next write.
    tracked_writes: usize,
    next_write_number: u32,
    /// Reads under load whose value was compared with the writes.
    pub values_compared: u64,
    /// The read operations that have returned a value which this run wrote to their key.
    pub proven_reads: BTreeSet<usize>,
    /// Acknowledged writes to keys beyond [`MAX_TRACKED_KEYS`].
    pub(crate) untracked_writes: u64,
    /// Items whose ID the server had already returned for an item that still existed.
    pub(crate) duplicate_keys: u64,
    reads: BTreeMap<(u8, u16), ReadCheckCounts>,
    /// Checks whether each key is linearizable.
    pub linearizability: LinearizabilityChecker,
    /// Where in a response the value is located.
    pub value_locations: ResponseValueLocator,
    /// Whether reading the value of a rejected write is a violation. It is if values are unique,
    /// and no browser may have sent the write twice.
    rejections_are_final: bool,
    has_connection_failed: bool,
    /// The violations that were found.
    pub findings: ConsistencyFindings,
}

/// A counter's value before the load, and this run's increments.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CounterHistory {
    /// Its value before the load, if it could be read.
    pub before: Option<i64>,
    /// Acknowledged increments.
    pub acknowledged: u64,
    /// Increments whose outcome is unknown.
    pub unacknowledged: u64,
    /// Increments with an unknown outcome from the previous period of an experiment.
    pub inherited: u64,
}

/// A write in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WriteInProgress {
    number: u32,
    /// The hash of its value. `None` for deletes and counters.
    value: Option<u64>,
}

impl OperationHistory {
    /// Creates a history, which only stores data if `is_enabled`. `resends` means that writes may
    /// be sent twice, as browsers do. `value_bytes` is the length of the values.
    pub fn new(is_enabled: bool, resends: bool, value_bytes: u32) -> OperationHistory {
        OperationHistory {
            is_enabled,
            linearizability: LinearizabilityChecker::new(resends),
            rejections_are_final: !resends && value_bytes >= MIN_UNIQUE_VALUE_BYTES,
            ..OperationHistory::default()
        }
    }

    pub(crate) fn record_failed_connection(&mut self) {
        self.has_connection_failed = true;
    }

    /// If one has during the load, a browser may have sent a request twice.
    pub(crate) fn has_connection_failed(&self) -> bool {
        self.has_connection_failed
    }

    /// Whether reads are checked.
    pub fn is_enabled(&self) -> bool {
        self.is_enabled
    }

    fn key_histories_mut(
        &mut self,
        pool: KeyPool,
    ) -> Option<&mut BTreeMap<String, KeyWriteHistory>> {
        (pool != KeyPool::None).then(|| self.pools.entry(pool).or_default())
    }

    fn key_history(&self, pool: KeyPool, key: &str) -> Option<&KeyWriteHistory> {
        self.pools.get(&pool)?.get(key)
    }

    /// Records an acknowledged write whose key came with the response, at `done`.
    pub(crate) fn record_created_key(
        &mut self,
        operation: &Operation,
        (key, value): (&str, &str),
        write: TimedOperation,
        done: Micros,
    ) {
        let Some(pool) = operation
            .key
            .pool()
            .filter(|_| self.is_enabled && operation.kind == OperationKind::Write)
        else {
            return;
        };
        let must_exist = |register: &KeyWriteHistory| {
            matches!(register.classify_read(ObservedValue::Absent, done), ReadVerdict::Stale(_))
        };
        self.duplicate_keys += u64::from(self.key_history(pool, key).is_some_and(must_exist));
        let started = self.record_write_start(operation, key, value, write);
        self.record_write_end(operation, key, started, RequestOutcome::Ok, write.node, done);
        self.value_locations.record_write(key, value);
    }

    /// Records that a write is being sent. `None` if it is not tracked.
    pub fn record_write_start(
        &mut self,
        operation: &Operation,
        key: &str,
        value: &str,
        write: TimedOperation,
    ) -> Option<WriteInProgress> {
        if !self.is_enabled || operation.kind != OperationKind::Write {
            return None;
        }
        let number = self.next_write_number;
        let at = write.began;
        if operation.key == KeySelection::Counter {
            self.counters.entry(key.to_string()).or_default().unacknowledged += 1;
            return Some(WriteInProgress { number, value: None });
        }
        let pool = operation.key.pool()?;
        let deletes = matches!(operation.key, KeySelection::Forget(_));
        let value = (!deletes).then(|| hash_value(value));
        self.next_write_number = self.next_write_number.wrapping_add(1);
        if let (KeyPool::Values, Some(value)) = (pool, value) {
            self.linearizability.record_write_start(key, value, write);
        }
        let has_capacity = self.pools.values().map(BTreeMap::len).sum::<usize>() < MAX_TRACKED_KEYS;
        let full = self.tracked_writes >= MAX_TRACKED_WRITES;
        let registers = self.key_histories_mut(pool)?;
        let register = match registers.get_mut(key) {
            Some(register) => register,
            None if has_capacity => registers.entry(key.to_string()).or_default(),
            None => return None,
        };
        let forgotten = if full { register.forget_replaced_writes(at, usize::MAX) } else { 0 };
        let delta = register.record_write_start(number, write.op, value, at);
        self.tracked_writes = (self.tracked_writes - forgotten).saturating_add_signed(delta);
        Some(WriteInProgress { number, value })
    }

    /// Records that a write has ended. A write without a response may take effect later.
    pub fn record_write_end(
        &mut self,
        operation: &Operation,
        key: &str,
        started_write: Option<WriteInProgress>,
        outcome: RequestOutcome,
        node: u16,
        at: Micros,
    ) {
        if !self.is_enabled || operation.kind != OperationKind::Write {
            return;
        }
        // After a delete that found nothing, the key does not exist either. This also happens when
        // a browser sends a delete twice.
        let gone =
            outcome == RequestOutcome::NotFound && matches!(operation.key, KeySelection::Forget(_));
        let is_acknowledged = outcome == RequestOutcome::Ok || gone;
        let is_outcome_unknown = may_have_taken_effect(outcome);
        if operation.key == KeySelection::Counter {
            if let Some(counter) = self.counters.get_mut(key).filter(|_| !is_outcome_unknown) {
                counter.unacknowledged = counter.unacknowledged.saturating_sub(1);
                counter.acknowledged += u64::from(is_acknowledged);
            }
            return;
        }
        let pool = operation.key.pool().unwrap_or(KeyPool::None);
        if pool == KeyPool::Values
            && is_acknowledged
            && let Some(value) = started_write.and_then(|write| write.value)
        {
            self.linearizability.record_write_acknowledged(key, value, at);
        }
        let Some(WriteInProgress { number, .. }) = started_write else {
            self.untracked_writes += u64::from(is_acknowledged && pool != KeyPool::None);
            return;
        };
        let Some(register) =
            self.key_histories_mut(pool).and_then(|registers| registers.get_mut(key))
        else {
            return;
        };
        if is_acknowledged {
            register.record_acknowledged(number, node, at);
        } else if !is_outcome_unknown {
            self.tracked_writes -= register.remove_rejected_write(number);
        }
    }

    /// Reads during the load, by operation and node.
    pub fn reads_by_operation_and_node(
        &self,
    ) -> impl Iterator<Item = ((u8, u16), ReadCheckCounts)> {
        self.reads.iter().map(|(key, reads)| (*key, *reads))
    }

    fn iter_key_histories(&self) -> impl Iterator<Item = (KeyPool, &String, &KeyWriteHistory)> {
        self.pools
            .iter()
            .flat_map(|(pool, keys)| keys.iter().map(|(key, register)| (*pool, key, register)))
    }

    /// Stores a counter's value before the load.
    pub(crate) fn set_initial_counter_value(&mut self, key: &str, value: i64) {
        self.counters.entry(key.to_string()).or_default().before = Some(value);
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::protocol::built_in_protocol;
    use fwit_run_file::verification::ViolationKind;

    use super::*;

    struct HistoryFixture {
        history: OperationHistory,
        insi: std::sync::Arc<fwit_plan::protocol::Protocol>,
        at: u64,
    }

    impl HistoryFixture {
        fn new() -> HistoryFixture {
            HistoryFixture {
                history: OperationHistory::new(true, true, 18),
                insi: built_in_protocol("insi").unwrap(),
                at: 0,
            }
        }

        fn operation_named(&self, name: &str) -> Operation {
            self.insi.operations().iter().find(|o| o.name == name).unwrap().clone()
        }

        fn record_write(&mut self, name: &str, key: &str, value: &str, outcome: RequestOutcome) {
            let op = self.operation_named(name);
            let write = TimedOperation::write(0, 0, 3, Micros(self.at));
            let started_write = self.history.record_write_start(&op, key, value, write);
            self.history.record_write_end(&op, key, started_write, outcome, 0, Micros(self.at + 5));
            self.at += 10;
        }

        fn read_from_leader(&mut self, key: &str, found: ObservedValue) {
            self.read_from_node(true, key, found);
        }

        fn read_from_node(&mut self, is_leader: bool, key: &str, found: ObservedValue) {
            let op = self.operation_named("get");
            let began = Micros(self.at);
            let at_us = self.at;
            let ended = Micros(self.at + 1);
            let read = ReadContext {
                op: 1,
                node: 2,
                is_leader,
                is_new_leader: false,
                client: 3,
                key,
                began,
                ended,
                at_us,
            };
            self.history.check_read(&op, read, found);
            self.at += 10;
        }

        fn classify_final_value(&self, key: &str, found: ObservedValue) -> ReadVerdict {
            self.history.classify_final_value(KeyPool::Values, key, found)
        }
    }

    #[test]
    fn counts_fresh_stale_and_foreign_reads() {
        let mut s = HistoryFixture::new();
        s.read_from_leader("k", ObservedValue::Absent);
        s.record_write("set", "k", "one", RequestOutcome::Ok);
        s.record_write("set", "k", "two", RequestOutcome::Ok);
        s.read_from_leader("k", ObservedValue::Value(hash_value("two")));
        s.read_from_leader("k", ObservedValue::Value(hash_value("one")));
        s.read_from_leader("k", ObservedValue::Value(hash_value("another's")));
        s.read_from_leader("other", ObservedValue::Absent);
        let reads = ReadCheckCounts {
            checked: 3,
            stale: 1,
            stale_violations: 1,
            stale_foreign: 0,
            foreign: 1,
            rejected: 0,
            stale_sum_us: 15,
            stale_max_us: 15,
            not_checked: 0,
        };
        assert_eq!(s.history.reads_by_operation_and_node().collect::<Vec<_>>(), [((1, 2), reads)]);
        let found: Vec<_> =
            s.history.findings.as_slice().iter().map(|f| (f.violation, f.at_us)).collect();
        assert_eq!(found, [(ViolationKind::StaleRead, 40), (ViolationKind::ForeignRead, 50)]);
    }

    #[test]
    fn a_follower_may_return_a_value_from_before_the_run() {
        let mut s = HistoryFixture::new();
        s.record_write("set", "k", "one", RequestOutcome::Ok);
        s.read_from_node(false, "k", ObservedValue::Value(hash_value("from an earlier run")));
        let (_, reads) = s.history.reads_by_operation_and_node().next().unwrap();
        assert_eq!((reads.stale, reads.stale_violations, reads.foreign), (1, 0, 0));
        s.read_from_node(true, "k", ObservedValue::Value(hash_value("from an earlier run")));
        let (_, reads) = s.history.reads_by_operation_and_node().next().unwrap();
        assert_eq!((reads.stale, reads.stale_violations, reads.foreign), (1, 0, 1));
        let after =
            s.classify_final_value("k", ObservedValue::Value(hash_value("from an earlier run")));
        assert!(matches!(after, ReadVerdict::Foreign(_)), "{after:?}");
    }

    #[test]
    fn reading_a_rejected_value_is_a_violation_without_resends() {
        let scenario = |resends, bytes| {
            let mut s = HistoryFixture {
                history: OperationHistory::new(true, resends, bytes),
                ..HistoryFixture::new()
            };
            s.record_write("set", "k", "one", RequestOutcome::Rejected);
            s.read_from_node(false, "k", ObservedValue::Value(hash_value("one")));
            let refused = s
                .history
                .reads_by_operation_and_node()
                .map(|(_, reads)| reads.rejected)
                .sum::<u64>();
            (
                refused,
                s.classify_final_value("k", ObservedValue::Value(hash_value("one"))),
                s.history.deleted_or_rejected_keys().len(),
            )
        };
        assert_eq!(scenario(false, 18), (1, ReadVerdict::Rejected, 1));
        assert_eq!(
            scenario(true, 18),
            (0, ReadVerdict::Allowed, 0),
            "a browser may have sent it twice"
        );
        assert_eq!(scenario(false, 2), (0, ReadVerdict::Allowed, 0), "such short values repeat");
    }

    #[test]
    fn presence_only_read_is_not_a_value_comparison() {
        let mut s = HistoryFixture::new();
        s.record_write("set", "k", "one", RequestOutcome::Ok);
        s.read_from_leader("k", ObservedValue::Present);
        assert!(s.history.reads_by_operation_and_node().next().is_none());
        s.record_write("delete", "k", "", RequestOutcome::Ok);
        s.read_from_leader("k", ObservedValue::Present);
        assert_eq!(
            s.history.reads_by_operation_and_node().map(|(_, reads)| reads.stale).sum::<u64>(),
            1
        );
    }

    #[test]
    fn rejected_and_timed_out_writes_may_have_taken_effect() {
        let mut s = HistoryFixture::new();
        s.record_write("set", "k", "one", RequestOutcome::Ok);
        s.record_write("set", "k", "two", RequestOutcome::RateLimited);
        assert_eq!(
            s.classify_final_value("k", ObservedValue::Value(hash_value("one"))),
            ReadVerdict::Allowed
        );
        // A browser may have sent it twice, and only the second attempt was rejected.
        assert_eq!(
            s.classify_final_value("k", ObservedValue::Value(hash_value("two"))),
            ReadVerdict::Allowed
        );
        s.record_write("delete", "k", "", RequestOutcome::Timeout);
        assert_eq!(s.classify_final_value("k", ObservedValue::Absent), ReadVerdict::Allowed);
        assert_eq!(s.history.tracked_writes, 2);
        assert_eq!(s.history.ever_stored_keys(), [(KeyPool::Values, "k".to_string())]);
    }

    #[test]
    fn counts_acknowledged_and_unknown_increments() {
        let mut s = HistoryFixture::new();
        s.history.set_initial_counter_value("c", 7);
        for outcome in [
            RequestOutcome::Ok,
            RequestOutcome::Ok,
            RequestOutcome::Network,
            RequestOutcome::Rejected,
        ] {
            s.record_write("bump", "c", "", outcome);
        }
        let counter =
            CounterHistory { before: Some(7), acknowledged: 2, unacknowledged: 1, inherited: 0 };
        assert_eq!(s.history.incremented_counters(), [("c".to_string(), counter)]);
    }

    #[test]
    fn unchecked_writes_are_not_tracked() {
        let mut s = HistoryFixture {
            history: OperationHistory::new(false, true, 18),
            ..HistoryFixture::new()
        };
        s.record_write("set", "k", "one", RequestOutcome::Ok);
        s.read_from_leader("k", ObservedValue::Absent);
        assert!(
            s.history.ever_stored_keys().is_empty()
                && s.history.reads_by_operation_and_node().next().is_none()
        );
        let mut s = HistoryFixture::new();
        s.record_write("cache_set", "k", "one", RequestOutcome::Ok);
        assert!(s.history.ever_stored_keys().is_empty() && s.history.untracked_writes == 0);
    }

    #[test]
    fn absent_read_of_never_stored_key_is_not_counted() {
        let mut s = HistoryFixture::new();
        s.record_write("delete", "k", "", RequestOutcome::NotFound);
        s.read_from_leader("k", ObservedValue::Absent);
        assert!(
            s.history.reads_by_operation_and_node().next().is_none()
                && s.history.ever_stored_keys().is_empty()
        );
        assert_eq!((s.history.values_compared, s.history.deleted_or_rejected_keys().len()), (0, 1));
    }

    #[test]
    fn a_write_of_the_previous_period_may_take_effect_in_this_one() {
        let mut first = HistoryFixture { at: 10, ..HistoryFixture::new() };
        first.record_write("set", "k", "late", RequestOutcome::Timeout);
        let mut second = HistoryFixture { at: 100, ..HistoryFixture::new() };
        second.record_write("set", "k", "new", RequestOutcome::Ok);
        let late = ObservedValue::Value(hash_value("late"));
        assert!(matches!(second.classify_final_value("k", late), ReadVerdict::Foreign(_)));
        second.history.inherit_unresolved_writes(first.history.unresolved_writes());
        assert_eq!(second.classify_final_value("k", late), ReadVerdict::Allowed);
        assert!(second.history.unresolved_writes().writes.is_empty());
    }
}
