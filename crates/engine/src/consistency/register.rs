//! The writes of a run to one key, and which values a read may find.
//!
//! A key is a register (Herlihy and Wing, 1990): a read may find the value of any write that was
//! not certainly replaced before the read began. A write is certainly replaced when a later write,
//! which began after the first one was acknowledged, was acknowledged too. A write with an unknown
//! outcome (a timeout, a broken connection) may take effect at any later time.

use std::collections::VecDeque;
use std::collections::hash_map::DefaultHasher;
use std::hash::{Hash as _, Hasher as _};

use fwit_quantities::units::Micros;

/// Maximum number of tracked writes per key. Beyond it, the oldest replaced writes are forgotten.
const MAX_WRITES_PER_KEY: usize = 1_024;
/// Maximum number of tracked rejected values per key.
const MAX_REJECTED_VALUES: usize = 16;

/// What a read found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ObservedValue {
    /// Nothing.
    Absent,
    /// A value, by its hash.
    Value(u64),
    /// A value, but the protocol does not return it.
    Present,
}

/// Whether the result of a read is allowed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReadVerdict {
    Allowed,
    /// The value was certainly replaced, at least this long before the read began.
    Stale(Micros),
    /// This run did not write it. If it is from before the run, it was replaced at least this long
    /// before the read began.
    Foreign(Micros),
    /// The cluster had rejected the write of this value.
    Rejected,
    /// Unknown, because writes were forgotten.
    Forgotten,
}

/// The writes of one key, in the order in which they began.
#[derive(Clone, Debug, Default)]
pub(super) struct KeyWriteHistory {
    writes: Vec<TrackedWrite>,
    has_forgotten_writes: bool,
    /// Whether a write of a value was acknowledged, and not only deletes.
    was_stored: bool,
    /// Writes with an unknown outcome were forgotten, so any value is possible.
    lost_track: bool,
    /// Values of rejected writes.
    rejected_values: VecDeque<u64>,
}

#[derive(Clone, Copy, Debug)]
struct TrackedWrite {
    number: u32,
    /// Index of its operation, and the node that acknowledged it.
    op: u8,
    node: u16,
    /// The value's hash. `None` for a delete.
    value: Option<u64>,
    begun: Micros,
    /// When it was acknowledged, or [`NEVER_ACKNOWLEDGED`].
    ended: Micros,
}

/// An acknowledged write or delete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WriteAcknowledgement {
    /// Index of its operation.
    pub op: u8,
    pub node: u16,
    pub at: Micros,
}

const NEVER_ACKNOWLEDGED: Micros = Micros(u64::MAX);

impl KeyWriteHistory {
    /// Records the start of a write. `None` as the value is a delete. Returns the change in the
    /// number of tracked writes.
    pub fn record_write_start(
        &mut self,
        number: u32,
        op: u8,
        value: Option<u64>,
        at: Micros,
    ) -> isize {
        let before = self.writes.len();
        if before >= MAX_WRITES_PER_KEY {
            self.forget_replaced_writes(at, MAX_WRITES_PER_KEY / 2);
            if self.writes.len() >= MAX_WRITES_PER_KEY {
                self.writes.drain(..MAX_WRITES_PER_KEY / 2);
                self.lost_track = true;
            }
        }
        self.writes.push(TrackedWrite {
            number,
            op,
            node: 0,
            value,
            begun: at,
            ended: NEVER_ACKNOWLEDGED,
        });
        self.writes.len() as isize - before as isize
    }

    /// Records that a write was acknowledged.
    pub fn record_acknowledged(&mut self, write_number: u32, node: u16, at: Micros) {
        // Search from the end, because a write that ends has usually begun recently.
        if let Some(write) = self.writes.iter_mut().rev().find(|w| w.number == write_number) {
            write.node = node;
            write.ended = at;
            self.was_stored |= write.value.is_some();
        }
    }

    /// Removes a write that certainly did not happen. Returns how many writes were removed.
    pub fn remove_rejected_write(&mut self, write_number: u32) -> usize {
        let index = self.writes.iter().rposition(|w| w.number == write_number);
        let Some(write) = index.map(|index| self.writes.remove(index)) else { return 0 };
        if let Some(value) = write.value {
            self.rejected_values.push_back(value);
            if self.rejected_values.len() > MAX_REJECTED_VALUES {
                self.rejected_values.pop_front();
            }
        }
        1
    }

    /// Whether any write was acknowledged. Before that, any value is possible, except rejected
    /// ones.
    pub fn has_acknowledged_write(&self) -> bool {
        self.has_forgotten_writes || self.writes.iter().any(|w| w.ended != NEVER_ACKNOWLEDGED)
    }

    /// Whether a value was stored. If not, finding nothing is no evidence that writes are durable.
    pub fn has_ever_stored_value(&self) -> bool {
        self.was_stored
    }

    /// The write that began last among those that were acknowledged before `before`.
    pub fn last_acknowledged_write(&self, before: Micros) -> Option<WriteAcknowledgement> {
        let write = self.writes.iter().filter(|w| w.ended < before).max_by_key(|w| w.begun)?;
        Some(WriteAcknowledgement { op: write.op, node: write.node, at: write.ended })
    }

    /// The values of the writes that began at `since` or later, and whose outcome is unknown.
    /// `None` is a delete.
    pub fn unacknowledged_values(&self, since: Micros) -> impl Iterator<Item = Option<u64>> {
        self.writes
            .iter()
            .filter(move |w| w.ended == NEVER_ACKNOWLEDGED && w.begun >= since)
            .map(|w| w.value)
    }

    pub fn has_rejected_write(&self) -> bool {
        !self.rejected_values.is_empty()
    }

    /// Checks the result of a read that began at `began`.
    pub fn classify_read(&self, found: ObservedValue, began: Micros) -> ReadVerdict {
        if let ObservedValue::Value(hash) = found
            && self.rejected_values.contains(&hash)
            && !self.writes.iter().any(|w| w.value == Some(hash))
        {
            return ReadVerdict::Rejected;
        }
        let Some(latest) = self.latest_acknowledged_start(began) else {
            return ReadVerdict::Allowed;
        };
        if self.lost_track {
            return ReadVerdict::Forgotten;
        }
        let fits = |w: &&TrackedWrite| match found {
            ObservedValue::Absent => w.value.is_none(),
            ObservedValue::Value(hash) => w.value == Some(hash),
            ObservedValue::Present => w.value.is_some(),
        };
        let last = self.writes.iter().filter(fits).map(|w| w.ended).max();
        // A value from before the run is replaced by the first acknowledged write.
        let after = last.unwrap_or(Micros::ZERO);
        let replacing = self.writes.iter().filter(|w| w.begun > after || last.is_none());
        let replaced = || began.since(replacing.map(|w| w.ended).min().unwrap_or(began));
        match (last, found) {
            (Some(ended), _) if ended >= latest => ReadVerdict::Allowed,
            (None, ObservedValue::Value(_)) if self.has_forgotten_writes => ReadVerdict::Forgotten,
            (None, ObservedValue::Value(_)) => ReadVerdict::Foreign(replaced()),
            _ => ReadVerdict::Stale(replaced()),
        }
    }

    /// The latest start among the writes that were acknowledged before `before`.
    fn latest_acknowledged_start(&self, before: Micros) -> Option<Micros> {
        self.writes.iter().filter(|w| w.ended < before).map(|w| w.begun).max()
    }

    /// Forgets up to `limit` writes that are certainly replaced. Returns how many.
    pub fn forget_replaced_writes(&mut self, now: Micros, limit: usize) -> usize {
        let Some(latest) = self.latest_acknowledged_start(now) else { return 0 };
        let before = self.writes.len();
        let mut remaining = limit;
        self.writes.retain(|w| {
            let is_removed = remaining > 0 && w.ended < latest;
            remaining -= usize::from(is_removed);
            !is_removed
        });
        let removed = before - self.writes.len();
        self.has_forgotten_writes |= removed > 0;
        removed
    }
}

pub(crate) fn hash_value(value: &str) -> u64 {
    // This hasher has fixed keys, so the hashes are the same in each run.
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    const VALUE_A: ObservedValue = ObservedValue::Value(1);
    const VALUE_B: ObservedValue = ObservedValue::Value(2);

    /// A register with writes of a value, a start and an end. `None` as the end means that it is
    /// unknown.
    fn history_with_writes(writes: &[(Option<u64>, u64, Option<u64>)]) -> KeyWriteHistory {
        let mut register = KeyWriteHistory::default();
        for (number, (value, begun, ended)) in (0..).zip(writes) {
            register.record_write_start(number, 0, *value, Micros(*begun));
            if let Some(ended) = ended {
                register.record_acknowledged(number, 0, Micros(*ended));
            }
        }
        register
    }

    #[test]
    fn a_value_is_stale_once_a_later_one_was_acknowledged() {
        let r = history_with_writes(&[(Some(1), 10, Some(20)), (Some(2), 30, Some(40))]);
        assert_eq!(r.classify_read(VALUE_B, Micros(50)), ReadVerdict::Allowed);
        assert_eq!(r.classify_read(VALUE_A, Micros(50)), ReadVerdict::Stale(Micros(10)));
        // The read began before the second one was acknowledged: either may be there.
        assert_eq!(r.classify_read(VALUE_A, Micros(40)), ReadVerdict::Allowed);
        assert_eq!(r.classify_read(VALUE_B, Micros(35)), ReadVerdict::Allowed);
        assert_eq!(
            r.classify_read(ObservedValue::Absent, Micros(50)),
            ReadVerdict::Stale(Micros(30))
        );
        assert_eq!(r.classify_read(ObservedValue::Present, Micros(50)), ReadVerdict::Allowed);
        assert_eq!(
            r.classify_read(ObservedValue::Value(3), Micros(50)),
            ReadVerdict::Foreign(Micros(30))
        );
    }

    #[test]
    fn concurrent_writes_may_take_effect_in_either_order() {
        let r = history_with_writes(&[(Some(1), 10, Some(40)), (Some(2), 30, Some(50))]);
        for found in [VALUE_A, VALUE_B] {
            assert_eq!(r.classify_read(found, Micros(60)), ReadVerdict::Allowed);
        }
        // The same with a delete.
        let r = history_with_writes(&[(Some(1), 10, Some(40)), (None, 30, Some(50))]);
        for found in [VALUE_A, ObservedValue::Absent, ObservedValue::Present] {
            assert_eq!(r.classify_read(found, Micros(60)), ReadVerdict::Allowed);
        }
    }

    #[test]
    fn unacknowledged_write_may_take_effect_at_any_time() {
        let r = history_with_writes(&[(Some(1), 10, None), (Some(2), 30, Some(40))]);
        assert_eq!(r.classify_read(VALUE_A, Micros(900)), ReadVerdict::Allowed);
        assert_eq!(r.classify_read(VALUE_B, Micros(900)), ReadVerdict::Allowed);
        let r = history_with_writes(&[(Some(1), 10, Some(20)), (None, 30, None)]);
        assert_eq!(r.classify_read(ObservedValue::Absent, Micros(900)), ReadVerdict::Allowed);
        assert_eq!(r.classify_read(VALUE_A, Micros(900)), ReadVerdict::Allowed);
    }

    #[test]
    fn classifies_reads_after_delete_and_rewrite() {
        let r = history_with_writes(&[
            (Some(1), 1, Some(2)),
            (None, 3, Some(4)),
            (Some(2), 5, Some(6)),
        ]);
        assert_eq!(
            r.classify_read(ObservedValue::Absent, Micros(9)),
            ReadVerdict::Stale(Micros(3))
        );
        assert_eq!(r.classify_read(VALUE_A, Micros(9)), ReadVerdict::Stale(Micros(5)));
        assert_eq!(r.classify_read(VALUE_B, Micros(9)), ReadVerdict::Allowed);
        // A deleted value that came back.
        let r = history_with_writes(&[(Some(1), 1, Some(2)), (None, 3, Some(4))]);
        assert_eq!(r.classify_read(VALUE_A, Micros(9)), ReadVerdict::Stale(Micros(5)));
        assert_eq!(
            r.classify_read(ObservedValue::Present, Micros(9)),
            ReadVerdict::Stale(Micros(5))
        );
    }

    #[test]
    fn any_value_is_allowed_before_first_acknowledgement() {
        let mut r = history_with_writes(&[(Some(1), 10, None)]);
        assert!(!r.has_acknowledged_write());
        assert_eq!(r.classify_read(ObservedValue::Value(9), Micros(50)), ReadVerdict::Allowed);
        assert_eq!((r.remove_rejected_write(0), r.remove_rejected_write(0)), (1, 0));
        let deleted = history_with_writes(&[(None, 1, Some(2))]);
        assert_eq!(deleted.classify_read(VALUE_B, Micros(9)), ReadVerdict::Foreign(Micros(7)));
    }

    #[test]
    fn bounds_unacknowledged_writes_and_detects_rejected_values() {
        let mut r = history_with_writes(&[(Some(1), 1, Some(2))]);
        r.record_write_start(9, 0, Some(2), Micros(3));
        r.remove_rejected_write(9);
        assert_eq!(r.classify_read(VALUE_B, Micros(50)), ReadVerdict::Rejected);
        for i in 10..5_000 {
            r.record_write_start(i, 0, Some(i.into()), Micros(i.into()));
        }
        assert!(r.writes.len() <= MAX_WRITES_PER_KEY);
        r.record_write_start(9_000, 0, Some(3), Micros(9_000));
        r.record_acknowledged(9_000, 0, Micros(9_001));
        assert_eq!(r.classify_read(VALUE_A, Micros(9_500)), ReadVerdict::Forgotten);
    }

    #[test]
    fn read_of_forgotten_write_is_reported_as_forgotten() {
        let mut r = KeyWriteHistory::default();
        let mut tracked = 0;
        for i in 0..3_000_u64 {
            tracked += r.record_write_start(i as u32, 0, Some(i), Micros(10 * i));
            r.record_acknowledged(i as u32, 0, Micros(10 * i + 5));
        }
        assert!(r.writes.len() <= MAX_WRITES_PER_KEY && tracked == r.writes.len() as isize);
        let end = Micros(100_000);
        assert_eq!(r.classify_read(ObservedValue::Value(2_999), end), ReadVerdict::Allowed);
        assert_eq!(
            r.classify_read(ObservedValue::Value(2_998), end),
            ReadVerdict::Stale(Micros(70_005))
        );
        assert_eq!(r.classify_read(ObservedValue::Value(7), end), ReadVerdict::Forgotten);
        assert!(
            r.forget_replaced_writes(end, usize::MAX) > 0
                && r.writes.len() == 1
                && r.has_acknowledged_write()
        );
    }
}
