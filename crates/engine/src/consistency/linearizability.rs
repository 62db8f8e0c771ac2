//! Checks whether a key is linearizable (Herlihy and Wing, 1990): whether a single order of its
//! writes and reads explains all results.
//!
//! Values are unique, so this needs a sort and no search (Gibbons and Korach, "Testing shared
//! memories", 1997). The write of a value and its reads have an earliest end and a latest start. If
//! the end is earlier, the key had the value from that end to that start, so it can't have had
//! another value in between. If the start is earlier, the key had the value at some time between
//! the two.
//!
//! A read that may return old values only proves that its value had been written by then.
//!
//! Deletes, and reads that found nothing, are ignored. This can hide contradictions, but never adds
//! any. Invariant: forgetting values to save memory adds no contradiction.

use std::collections::{BTreeSet, HashMap, VecDeque};

use fwit_quantities::units::Micros;

/// Maximum number of tracked values per key.
const MAX_VALUES_PER_KEY: usize = 1_024;
/// Maximum number of tracked values for all keys: about 25 MB.
const MAX_TOTAL_VALUES: usize = 200_000;
/// When that number is reached, a key that is written keeps only this many.
const VALUES_KEPT_WHEN_FULL: usize = 16;
/// Maximum number of stored contradictions. There is at most one per key.
const MAX_CONTRADICTIONS: usize = 20;
/// A read only counts as served by the leader after this time without a change of leader, because
/// the node may have lost its leadership unnoticed.
const LEADER_CONFIRMATION_DELAY: Micros = Micros(4_000_000);

/// The end of a write without a response.
const NEVER_ENDED: Micros = Micros(u64::MAX);

/// A write, or a read that found a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimedOperation {
    pub is_write: bool,
    /// Index of its operation.
    pub op: u8,
    /// The node that responded, or else the one that the request was sent to.
    pub node: u16,
    /// The client that sent it.
    pub client: u32,
    /// When it was sent.
    pub began: Micros,
    /// When its response arrived.
    ended: Micros,
}

impl TimedOperation {
    /// An operation in progress.
    pub fn new(writes: bool, op: u8, node: u16, client: u32, began: Micros) -> TimedOperation {
        TimedOperation { is_write: writes, op, node, client, began, ended: NEVER_ENDED }
    }

    pub(crate) fn write(op: u8, node: u16, client: u32, began: Micros) -> TimedOperation {
        TimedOperation::new(true, op, node, client, began)
    }

    pub(super) fn read(op: u8, node: u16, client: u32, began: Micros) -> TimedOperation {
        TimedOperation::new(false, op, node, client, began)
    }

    /// When its response arrived. `None` without a response.
    pub fn ended_at(&self) -> Option<Micros> {
        (self.ended != NEVER_ENDED).then_some(self.ended)
    }

    /// The same operation with its end.
    pub fn with_end(self, ended: Micros) -> TimedOperation {
        TimedOperation { ended, ..self }
    }
}

/// What the result of a read proves about the time at which it was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadGuarantee {
    /// The key had the value then.
    Linearizable,
    /// The same, if the node was the leader.
    LinearizableIfLeader,
    /// Nothing.
    None,
}

/// The time range in which a key had a value: a zone in the terms of Gibbons and Korach.
#[derive(Clone, Copy, Debug)]
struct ValueZone {
    write: TimedOperation,
    /// The operation on this value that ended first.
    ended_first: TimedOperation,
    /// The operation on this value that began last.
    began_last: TimedOperation,
}

impl ValueZone {
    /// Records a read that proves that the key had the value when the read began.
    fn record_linearizable_read(&mut self, read: TimedOperation) {
        if read.began > self.latest_start() {
            self.began_last = read;
        }
    }

    fn earliest_end(&self) -> Micros {
        self.ended_first.ended
    }

    fn latest_start(&self) -> Micros {
        self.began_last.began
    }

    /// Whether the key certainly had the value from its earliest end to its latest start.
    fn is_forward_zone(&self) -> bool {
        self.earliest_end() < self.latest_start()
    }

    fn lower_bound(&self) -> Micros {
        self.earliest_end().min(self.latest_start())
    }

    /// Whether no order allows both values: each has an operation that ended before one of the
    /// other began.
    fn conflicts_with(&self, other: &ValueZone) -> bool {
        self.earliest_end() < other.latest_start() && other.earliest_end() < self.latest_start()
    }

    /// Whether this value may have been written twice, before and after the other one. A browser
    /// repeats a write without notice when the connection breaks off.
    fn may_be_resent_around(&self, other: &ValueZone) -> bool {
        self.write.began <= other.earliest_end() && self.write.ended >= other.latest_start()
    }
}

/// Two values of a key that no order allows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinearizabilityViolation {
    pub key: String,
    /// The contradicting operations, in the order in which they began. The number is that of their
    /// value: 0 for the one that was written first, else 1.
    pub events: Vec<(usize, TimedOperation)>,
}

/// Finds two values that no order allows. With `allow_resends`, ignores those that are explained if
/// a browser sent a write twice.
fn find_conflicting_zones<'z>(
    zones: impl Iterator<Item = &'z ValueZone>,
    allow_resends: bool,
) -> Option<[&'z ValueZone; 2]> {
    // A write without a response may never have happened, unless its value was read.
    let mut all: Vec<&ValueZone> =
        zones.filter(|zone| zone.earliest_end() != NEVER_ENDED).collect();
    all.sort_unstable_by_key(|zone| zone.lower_bound());
    let mut forward_zones: Vec<&ValueZone> = Vec::new();
    for zone in all {
        forward_zones.retain(|before| before.latest_start() > zone.lower_bound());
        let conflicting = forward_zones.iter().find(|before| {
            let twice = before.may_be_resent_around(zone) || zone.may_be_resent_around(before);
            before.conflicts_with(zone) && !(allow_resends && twice)
        });
        if let Some(before) = conflicting {
            return Some([before, zone]);
        }
        if zone.is_forward_zone() {
            forward_zones.push(zone);
        }
    }
    None
}

/// A read at the leader, pending until it is known whether the node was still the leader.
#[derive(Debug)]
struct UnconfirmedLeaderRead {
    key: String,
    value: u64,
    read: TimedOperation,
}

/// The values of each key.
type ZonesByKey = HashMap<String, HashMap<u64, ValueZone>>;

fn find_zone_mut<'k>(keys: &'k mut ZonesByKey, key: &str, value: u64) -> Option<&'k mut ValueZone> {
    keys.get_mut(key)?.get_mut(&value)
}

/// The writes and reads of a run, by key.
#[derive(Debug, Default)]
pub struct LinearizabilityChecker {
    keys: ZonesByKey,
    value_count: usize,
    unconfirmed_reads: VecDeque<UnconfirmedLeaderRead>,
    /// Operations that were checked.
    pub checked: u64,
    /// Checked reads that found a value of this run.
    pub reads_of_own_values: u64,
    /// Of these, the reads that are guaranteed to return the newest value.
    pub linearizable_reads: u64,
    /// Operations on values that were no longer remembered.
    pub forgotten: u64,
    contradictions: Vec<LinearizabilityViolation>,
    violating_keys: BTreeSet<String>,
    /// Whether a write may have been sent twice, as browsers do.
    resends: bool,
}

impl LinearizabilityChecker {
    /// Creates an empty checker. `resends` means that a write may be sent twice, as browsers do.
    pub(super) fn new(resends: bool) -> LinearizabilityChecker {
        LinearizabilityChecker { resends, ..LinearizabilityChecker::default() }
    }

    /// Records the start of a write.
    pub fn record_write_start(&mut self, key: &str, value: u64, write: TimedOperation) {
        if self.value_count >= MAX_TOTAL_VALUES {
            self.forget_old_values(key, VALUES_KEPT_WHEN_FULL);
        }
        if self.value_count >= MAX_TOTAL_VALUES {
            self.forgotten += 1;
            return;
        }
        if !self.keys.contains_key(key) {
            self.keys.insert(key.to_string(), HashMap::new());
        }
        let Some(zones) = self.keys.get_mut(key) else { return };
        let zone = ValueZone { write, ended_first: write, began_last: write };
        self.value_count += usize::from(zones.insert(value, zone).is_none());
        if zones.len() > MAX_VALUES_PER_KEY {
            self.forget_old_values(key, MAX_VALUES_PER_KEY / 2);
        }
    }

    /// Records that a write was acknowledged.
    pub fn record_write_acknowledged(&mut self, key: &str, value: u64, ended: Micros) {
        let Some(zone) = find_zone_mut(&mut self.keys, key, value) else {
            return;
        };
        zone.write.ended = ended;
        if ended < zone.earliest_end() {
            zone.ended_first = zone.write;
        }
        if zone.began_last.is_write {
            zone.began_last = zone.write;
        }
        self.checked += 1;
    }

    /// Records a read that found a value.
    pub fn record_read(
        &mut self,
        key: &str,
        value: u64,
        read: TimedOperation,
        guarantee: ReadGuarantee,
    ) {
        let Some(zone) = find_zone_mut(&mut self.keys, key, value) else {
            // Nothing is known about a key that this run did not write.
            self.forgotten += u64::from(self.keys.contains_key(key));
            return;
        };
        self.checked += 1;
        self.reads_of_own_values += 1;
        if read.ended < zone.earliest_end() {
            zone.ended_first = read;
        }
        match guarantee {
            ReadGuarantee::Linearizable => {
                self.linearizable_reads += 1;
                zone.record_linearizable_read(read);
            }
            ReadGuarantee::LinearizableIfLeader => {
                self.unconfirmed_reads.push_back(UnconfirmedLeaderRead {
                    key: key.to_string(),
                    value,
                    read,
                });
            }
            ReadGuarantee::None => {}
        }
    }

    /// Resolves the reads at the leader that have waited long enough. `leader` is the current
    /// leader, and since when it has been the leader.
    pub(crate) fn resolve_due_leader_reads(&mut self, now: Micros, leader: Option<(u16, Micros)>) {
        while let Some(first) = self.unconfirmed_reads.front() {
            if now.since(first.read.ended) < LEADER_CONFIRMATION_DELAY {
                return;
            }
            self.resolve_oldest_leader_read(leader);
        }
    }

    fn resolve_oldest_leader_read(&mut self, leader: Option<(u16, Micros)>) {
        let Some(UnconfirmedLeaderRead { key, value, read }) = self.unconfirmed_reads.pop_front()
        else {
            return;
        };
        let led = leader.is_some_and(|(node, since)| node == read.node && since <= read.began);
        if let Some(zone) = find_zone_mut(&mut self.keys, &key, value).filter(|_| led) {
            self.linearizable_reads += 1;
            zone.record_linearizable_read(read);
        }
    }

    /// Checks all keys after the load. `leader` comes from a fresh status request to the nodes.
    pub fn check_all_keys(&mut self, leader: Option<(u16, Micros)>) {
        while !self.unconfirmed_reads.is_empty() {
            self.resolve_oldest_leader_read(leader);
        }
        let keys: Vec<String> = self.keys.keys().cloned().collect();
        keys.iter().for_each(|key| self.check_key(key));
        self.contradictions.sort_by(|a, b| a.key.cmp(&b.key));
    }

    /// How many keys were written.
    pub fn key_count(&self) -> u64 {
        self.keys.len() as u64
    }

    /// How many keys have a contradiction.
    pub fn violating_key_count(&self) -> u64 {
        self.violating_keys.len() as u64
    }

    /// The stored contradictions, at most one per key.
    pub fn violations(&self) -> &[LinearizabilityViolation] {
        &self.contradictions
    }

    fn check_key(&mut self, key: &str) {
        let known = self.violating_keys.contains(key);
        let Some(zones) = self.keys.get(key).filter(|_| !known) else { return };
        let Some([a, b]) = find_conflicting_zones(zones.values(), self.resends) else { return };
        self.violating_keys.insert(key.to_string());
        let (older, newer) = if a.write.began <= b.write.began { (a, b) } else { (b, a) };
        let mut events: Vec<(usize, TimedOperation)> = Vec::new();
        for (value, zone) in [older, newer].into_iter().enumerate() {
            for event in [zone.write, zone.ended_first, zone.began_last] {
                if !events.contains(&(value, event)) {
                    events.push((value, event));
                }
            }
        }
        events.sort_by_key(|(_, event)| event.began);
        if self.contradictions.len() < MAX_CONTRADICTIONS {
            self.contradictions.push(LinearizabilityViolation { key: key.to_string(), events });
        }
    }

    /// Checks a key, and then forgets all but its `keep` newest values. Of the older ones, it keeps
    /// the two that a later operation would contradict first.
    fn forget_old_values(&mut self, key: &str, keep: usize) {
        self.check_key(key);
        let Some(zones) = self.keys.get_mut(key) else { return };
        let before = zones.len();
        let mut all: Vec<(u64, ValueZone)> =
            zones.iter().map(|(value, zone)| (*value, *zone)).collect();
        all.sort_unstable_by_key(|(_, zone)| std::cmp::Reverse(zone.write.began));
        let old = all.split_off(keep.min(all.len()));
        let last = |lasted: bool| {
            let seen = old
                .iter()
                .filter(|(_, z)| z.earliest_end() != NEVER_ENDED && z.is_forward_zone() == lasted);
            seen.max_by_key(|(_, zone)| zone.latest_start()).copied()
        };
        all.extend(last(true).into_iter().chain(last(false)));
        *zones = all.into_iter().collect();
        self.value_count = self.value_count + zones.len() - before;
    }
}

#[cfg(test)]
mod tests;
