//! The writes of a run to each key, and the results of its reads, for the checks during and after
//! the load.
//!
//! Values are stored as 64-bit hashes. All stored data is limited.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::plan::MIN_UNIQUE_VALUE_BYTES;
use fwit_plan::protocol::{KeyPool, KeySelection, Operation, OperationKind};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::verification::ViolationKind;

use super::linearizability::{LinearizabilityChecker, ReadGuarantee, TimedOperation};
use super::register::{
    KeyWriteHistory, ObservedValue, ReadVerdict, WriteAcknowledgement, hash_value,
};
use super::results::{ConsistencyFinding, ConsistencyFindings, ReadCheckCounts};
use super::value_locator::ResponseValueLocator;
use crate::request::write_effect::may_have_taken_effect;

/// Maximum number of keys that are tracked and read back.
pub(crate) const MAX_TRACKED_KEYS: usize = 100_000;
/// Maximum number of tracked writes, for all keys together: about 32 MB.
const MAX_TRACKED_WRITES: usize = 1_000_000;

/// Maximum number of keys that are read back although no value was stored in them.
const MAX_UNSTORED_KEYS: usize = 1_000;

/// Inherited writes have the start time zero, and all others a later one.
const MIN_OWN_WRITE_START: Micros = Micros(1);

/// The result of a read, or `None` without a valid response.
pub(super) fn observed_value_from_outcome(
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
    is_enabled: bool,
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
    /// Whether reads were checked as the leader's at a node that turned out to have no role.
    pub has_withdrawn_role: bool,
    /// The violations that were found.
    pub findings: ConsistencyFindings,
}

/// A counter's value before the load, and this run's increments.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct CounterHistory {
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
pub(crate) struct WriteInProgress {
    number: u32,
    /// The hash of its value. `None` for deletes and counters.
    value: Option<u64>,
}

impl OperationHistory {
    /// Creates a history, which only stores data if `is_enabled`. `resends` means that writes may
    /// be sent twice, as browsers do. `value_bytes` is the length of the values.
    pub(crate) fn new(is_enabled: bool, resends: bool, value_bytes: u32) -> OperationHistory {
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
    pub(super) fn has_connection_failed(&self) -> bool {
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

    /// Every request is given a key, but one that does not address it says nothing about it.
    pub(super) fn tracks(&self, operation: &Operation, kind: OperationKind) -> bool {
        self.is_enabled
            && operation.kind == kind
            && (operation.sends_key()
                || operation.named_pool().is_some()
                || operation.key_source().is_some())
    }

    /// Records that a write is being sent. `None` if it is not tracked.
    pub(crate) fn record_write_start(
        &mut self,
        operation: &Operation,
        key: &str,
        value: &str,
        write: TimedOperation,
    ) -> Option<WriteInProgress> {
        if !self.tracks(operation, OperationKind::Write) {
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
    pub(crate) fn record_write_end(
        &mut self,
        operation: &Operation,
        key: &str,
        started_write: Option<WriteInProgress>,
        outcome: RequestOutcome,
        node: u16,
        at: Micros,
    ) {
        if !self.tracks(operation, OperationKind::Write) {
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
    pub(super) fn set_initial_counter_value(&mut self, key: &str, value: i64) {
        self.counters.entry(key.to_string()).or_default().before = Some(value);
    }

    /// Checks the response to a read during the load.
    pub(super) fn check_read(
        &mut self,
        operation: &Operation,
        read: ReadContext<'_>,
        found: ObservedValue,
    ) {
        let (KeySelection::Any(pool) | KeySelection::Known(pool)) = operation.key else { return };
        if !self.tracks(operation, OperationKind::Read) {
            return;
        }

        let verdict = self
            .key_history(pool, read.key)
            .map(|register| register.classify_read(found, read.began));
        if let (KeyPool::Values, ObservedValue::Value(value)) = (pool, found) {
            let guarantee = read_guarantee(operation, &read, verdict);
            let event = TimedOperation::read(read.op, read.node, read.client, read.began);
            self.linearizability.record_read(
                read.key,
                value,
                event.with_end(read.ended),
                guarantee,
            );
        }

        // Nothing is known about a key that this run has not written.
        let (Some(register), Some(verdict)) = (self.key_history(pool, read.key), verdict) else {
            return;
        };
        let must_be_fresh = operation.linearizable || read.is_leader && !read.is_new_leader;
        let is_foreign = matches!(verdict, ReadVerdict::Foreign(_));
        let verdict = match verdict {
            ReadVerdict::Rejected if !self.rejections_are_final => ReadVerdict::Allowed,
            // Such a read may return what was there before the run.
            ReadVerdict::Foreign(by) if !must_be_fresh => ReadVerdict::Stale(by),
            verdict => verdict,
        };
        if !is_evidence(register, verdict, found) {
            return;
        }

        let acknowledged = match verdict {
            ReadVerdict::Stale(_) | ReadVerdict::Foreign(_) => {
                register.last_acknowledged_write(read.began)
            }
            _ => None,
        };
        self.record_checked_read(&CheckedRead {
            context: read,
            found,
            verdict,
            must_be_fresh,
            is_foreign,
            acknowledged,
        });
    }

    /// Allows the stale reads at a node that were violations only because it seemed to lead.
    pub(crate) fn withdraw_role(&mut self, node: u16, operations: &[Operation]) {
        for (&(op, at), counts) in &mut self.reads {
            if at == node && !operations[usize::from(op)].linearizable {
                let foreign = std::mem::take(&mut counts.foreign);
                counts.stale += foreign;
                counts.stale_foreign += foreign;
                counts.stale_violations = 0;
                self.findings.allow_stale_reads(op, node);
                self.has_withdrawn_role = true;
            }
        }
    }

    fn record_checked_read(&mut self, read: &CheckedRead<'_>) {
        let ReadContext { op, node, .. } = read.context;
        let has_value = matches!(read.found, ObservedValue::Value(_));
        if has_value && read.verdict == ReadVerdict::Allowed {
            self.proven_reads.insert(op.into());
        }
        if has_value && read.verdict != ReadVerdict::Forgotten {
            self.values_compared += 1;
        }
        read.add_to(self.reads.entry((op, node)).or_default());
        if let Some(finding) = read.to_finding() {
            self.findings.add_finding(finding);
        }
    }

    /// The keys in which a value was stored. It may have been deleted later.
    pub(super) fn ever_stored_keys(&self) -> Vec<(KeyPool, String)> {
        let stored =
            self.iter_key_histories().filter(|(.., register)| register.has_ever_stored_value());
        stored.map(|(pool, key, _)| (pool, key.clone())).collect()
    }

    /// Some keys that were only deleted, or whose writes were all rejected. They can reveal a
    /// violation, but are no evidence that writes are durable.
    pub(super) fn deleted_or_rejected_keys(&self) -> Vec<(KeyPool, String)> {
        let can_be_wrong = |r: &KeyWriteHistory| {
            r.has_acknowledged_write() || self.rejections_are_final && r.has_rejected_write()
        };
        let unstored = self
            .iter_key_histories()
            .filter(|(.., r)| !r.has_ever_stored_value() && can_be_wrong(r));
        unstored.take(MAX_UNSTORED_KEYS).map(|(pool, key, _)| (pool, key.clone())).collect()
    }

    /// The last acknowledged write or delete of a key.
    pub(super) fn last_acknowledged_write(
        &self,
        pool: KeyPool,
        key: &str,
    ) -> Option<WriteAcknowledgement> {
        self.key_history(pool, key)?.last_acknowledged_write(Micros::MAX)
    }

    /// Whether a value that was found after the load is allowed.
    pub(super) fn classify_final_value(
        &self,
        pool: KeyPool,
        key: &str,
        found: ObservedValue,
    ) -> ReadVerdict {
        match self
            .key_history(pool, key)
            .map(|register| register.classify_read(found, Micros(u64::MAX)))
        {
            Some(ReadVerdict::Rejected) if !self.rejections_are_final => ReadVerdict::Allowed,
            verdict => verdict.unwrap_or(ReadVerdict::Allowed),
        }
    }

    /// The counters that this run incremented.
    pub(super) fn incremented_counters(&self) -> Vec<(String, CounterHistory)> {
        self.iter_incremented_counters().map(|(key, counter)| (key.clone(), *counter)).collect()
    }

    fn iter_incremented_counters(&self) -> impl Iterator<Item = (&String, &CounterHistory)> {
        self.counters.iter().filter(|(_, c)| c.acknowledged + c.unacknowledged > 0)
    }

    /// How many keys will be read back.
    pub fn stored_key_count(&self) -> u64 {
        let stored =
            self.iter_key_histories().filter(|(.., register)| register.has_ever_stored_value());
        stored.count() as u64
    }

    /// How many counters will be read back.
    pub fn incremented_counter_count(&self) -> u64 {
        self.iter_incremented_counters().count() as u64
    }

    /// The writes of this run whose outcome is unknown, without those that it inherited.
    pub fn unresolved_writes(&self) -> UnresolvedWrites {
        let of_key = |(pool, key, register): (KeyPool, &String, &KeyWriteHistory)| {
            let values = register.unacknowledged_values(MIN_OWN_WRITE_START);
            values
                .map(|value| UnresolvedWrite { pool, key: key.clone(), value })
                .collect::<Vec<_>>()
        };
        let open = self.counters.iter().filter(|(_, counter)| counter.unacknowledged > 0);
        UnresolvedWrites {
            writes: self.iter_key_histories().flat_map(of_key).collect(),
            increments: open.map(|(key, counter)| (key.clone(), counter.unacknowledged)).collect(),
        }
    }

    /// Takes over writes of an earlier period, which may still take effect in this one.
    pub fn inherit_unresolved_writes(&mut self, pending: UnresolvedWrites) {
        for UnresolvedWrite { pool, key, value } in pending.writes {
            let number = self.next_write_number;
            self.next_write_number = self.next_write_number.wrapping_add(1);
            if let Some(registers) = self.key_histories_mut(pool) {
                let delta = registers.entry(key).or_default().record_write_start(
                    number,
                    0,
                    value,
                    Micros::ZERO,
                );
                self.tracked_writes = self.tracked_writes.saturating_add_signed(delta);
            }
        }
        for (key, count) in pending.increments {
            self.counters.entry(key).or_default().inherited = count;
        }
    }
}

/// The details of a read that a finding reports.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReadContext<'a> {
    /// Index of its operation.
    pub op: u8,
    /// The node that responded.
    pub node: u16,
    /// Whether that node was the leader.
    pub is_leader: bool,
    /// Whether the leader may still be applying the writes of the previous one.
    pub is_new_leader: bool,
    pub client: u32,
    pub key: &'a str,
    /// When it began.
    pub began: Micros,
    /// When its response arrived.
    pub ended: Micros,
    /// When it began, µs since the start of the load.
    pub at_us: u64,
}

/// A read that was compared with the writes of its key.
struct CheckedRead<'a> {
    context: ReadContext<'a>,
    found: ObservedValue,
    verdict: ReadVerdict,
    /// Whether the protocol promises the newest value.
    must_be_fresh: bool,
    /// Whether this run did not write the value. It may still count as stale.
    is_foreign: bool,
    /// The write or delete that it contradicts.
    acknowledged: Option<WriteAcknowledgement>,
}

fn read_guarantee(
    operation: &Operation,
    read: &ReadContext<'_>,
    verdict: Option<ReadVerdict>,
) -> ReadGuarantee {
    let is_allowed_stale = read.is_new_leader && matches!(verdict, Some(ReadVerdict::Stale(_)));
    if operation.linearizable {
        ReadGuarantee::Linearizable
    } else if read.is_leader && !is_allowed_stale {
        ReadGuarantee::LinearizableIfLeader
    } else {
        ReadGuarantee::None
    }
}

/// Whether a read says anything about this run's writes. Other reads are not counted.
fn is_evidence(register: &KeyWriteHistory, verdict: ReadVerdict, found: ObservedValue) -> bool {
    match verdict {
        ReadVerdict::Allowed => found != ObservedValue::Present && register.has_ever_stored_value(),
        ReadVerdict::Rejected => true,
        _ => register.has_acknowledged_write(),
    }
}

impl CheckedRead<'_> {
    fn add_to(&self, counts: &mut ReadCheckCounts) {
        if self.verdict != ReadVerdict::Forgotten {
            counts.checked += 1;
        }
        match self.verdict {
            ReadVerdict::Allowed => {}
            ReadVerdict::Forgotten => counts.not_checked += 1,
            ReadVerdict::Foreign(_) => counts.foreign += 1,
            ReadVerdict::Rejected => counts.rejected += 1,
            ReadVerdict::Stale(by) => {
                counts.stale += 1;
                counts.stale_violations += u64::from(self.must_be_fresh);
                counts.stale_foreign += u64::from(self.is_foreign);
                counts.stale_sum_us += by.0;
                counts.stale_max_us = counts.stale_max_us.max(by.0);
            }
        }
    }

    /// `None` if the read was right, or can't be checked.
    fn to_finding(&self) -> Option<ConsistencyFinding> {
        let finding = |violation, description: String| ConsistencyFinding {
            violation,
            key: self.context.key.to_string(),
            op: self.context.op,
            node: self.context.node,
            client: Some(self.context.client),
            at_us: self.context.at_us,
            stale_us: None,
            description,
            acknowledged: self.acknowledged,
            is_allowed: false,
        };
        match self.verdict {
            ReadVerdict::Allowed | ReadVerdict::Forgotten => None,
            ReadVerdict::Stale(by) => {
                let found =
                    if self.found == ObservedValue::Absent { "nothing" } else { "an older value" };
                let description =
                    format!("found {found}, replaced at least {by} before the read began");
                Some(ConsistencyFinding {
                    stale_us: Some(by.0),
                    is_allowed: !self.must_be_fresh,
                    ..finding(ViolationKind::StaleRead, description)
                })
            }
            ReadVerdict::Foreign(_) => Some(finding(
                ViolationKind::ForeignRead,
                "found a value that this run did not write".into(),
            )),
            ReadVerdict::Rejected => Some(finding(
                ViolationKind::RefusedRead,
                "found a value whose write was refused".into(),
            )),
        }
    }
}

/// Writes without a clear result. The cluster may apply them at any later time.
#[derive(Clone, Debug, Default)]
pub struct UnresolvedWrites {
    writes: Vec<UnresolvedWrite>,
    /// The number of increments of each counter.
    increments: Vec<(String, u64)>,
}

#[derive(Clone, Debug)]
struct UnresolvedWrite {
    pool: KeyPool,
    key: String,
    /// The hash of its value. `None` for a delete.
    value: Option<u64>,
}

#[cfg(test)]
mod tests;
