//! The writes of a run to one key, and which values a read may find.
//!
//! A key is a register (Herlihy and Wing, 1990): a read may find the value of any write that was
//! not certainly replaced before the read began. A write is certainly replaced when a later write,
//! which began after the first one was acknowledged, was acknowledged too. A write with an unknown
//! outcome (a timeout, a broken connection) may take effect at any later time.

use std::collections::VecDeque;

use fwit_quantities::units::Micros;

/// Most writes of a key that are remembered. If there are more, the oldest replaced ones are
/// forgotten.
const WRITES_MAX: usize = 1_024;
/// Most refused values of a key that are remembered.
const REFUSED_MAX: usize = 16;

/// What a read found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Found {
    /// Nothing.
    Absent,
    /// A value, by its hash.
    Value(u64),
    /// A value, but the protocol does not return it.
    Present,
}

/// Whether the result of a read is allowed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Judgement {
    /// It is allowed.
    Fine,
    /// The value was certainly replaced, at least this long before the read began.
    Stale(Micros),
    /// This run did not write it. If it is from before the run, it was replaced at least this long
    /// before the read began.
    Foreign(Micros),
    /// The cluster had refused its write.
    Refused,
    /// Unknown, because writes were forgotten.
    Forgotten,
}

/// The writes of one key, in the order in which they began.
#[derive(Clone, Debug, Default)]
pub struct Register {
    writes: Vec<Write>,
    forgot: bool,
    /// Whether a write of a value was acknowledged, and not only deletes.
    was_stored: bool,
    /// Writes with an unknown outcome were forgotten, so any value is possible.
    lost_track: bool,
    /// Values of refused writes.
    refused: VecDeque<u64>,
}

#[derive(Clone, Copy, Debug)]
struct Write {
    number: u32,
    /// Index of its operation, and the node that acknowledged it.
    op: u8,
    node: u16,
    /// The value's hash. `None` for a delete.
    value: Option<u64>,
    begun: Micros,
    /// When it was acknowledged, or [`NEVER`] if it was not.
    ended: Micros,
}

/// An acknowledged write or delete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Acknowledgement {
    /// Index of its operation.
    pub op: u8,
    pub node: u16,
    pub at: Micros,
}

const NEVER: Micros = Micros(u64::MAX);

impl Register {
    /// Records the start of a write. `None` as the value is a delete. Returns the change of the
    /// number of remembered writes.
    pub fn begin(&mut self, number: u32, op: u8, value: Option<u64>, at: Micros) -> isize {
        let before = self.writes.len();
        if before >= WRITES_MAX {
            self.forget(at, WRITES_MAX / 2);
            if self.writes.len() >= WRITES_MAX {
                self.writes.drain(..WRITES_MAX / 2);
                self.lost_track = true;
            }
        }
        self.writes.push(Write { number, op, node: 0, value, begun: at, ended: NEVER });
        self.writes.len() as isize - before as isize
    }

    /// Records that a write was acknowledged.
    pub fn acknowledged(&mut self, number: u32, node: u16, at: Micros) {
        // Search from the end, because a write that ends has usually begun recently.
        if let Some(write) = self.writes.iter_mut().rev().find(|w| w.number == number) {
            (write.node, write.ended) = (node, at);
            self.was_stored |= write.value.is_some();
        }
    }

    /// Removes a write that certainly did not happen. Returns how many writes were removed.
    pub fn refused(&mut self, number: u32) -> usize {
        let place = self.writes.iter().rposition(|w| w.number == number);
        let Some(write) = place.map(|place| self.writes.remove(place)) else { return 0 };
        if let Some(value) = write.value {
            self.refused.push_back(value);
            if self.refused.len() > REFUSED_MAX {
                self.refused.pop_front();
            }
        }
        1
    }

    /// Whether any write was acknowledged. Before that, any value is possible, except refused ones.
    pub fn is_known(&self) -> bool {
        self.forgot || self.writes.iter().any(|w| w.ended != NEVER)
    }

    /// Whether a value was stored. If not, finding nothing is no evidence that writes are kept.
    pub fn was_stored(&self) -> bool {
        self.was_stored
    }

    /// The write that began last among those that were acknowledged before `before`.
    pub fn last_acknowledged(&self, before: Micros) -> Option<Acknowledgement> {
        let write = self.writes.iter().filter(|w| w.ended < before).max_by_key(|w| w.begun)?;
        Some(Acknowledgement { op: write.op, node: write.node, at: write.ended })
    }

    /// The values of the writes that began at `since` or later, and whose outcome is unknown.
    /// `None` is a delete.
    pub fn unacknowledged(&self, since: Micros) -> impl Iterator<Item = Option<u64>> {
        self.writes.iter().filter(move |w| w.ended == NEVER && w.begun >= since).map(|w| w.value)
    }

    /// Whether a write was refused.
    pub fn has_refused(&self) -> bool {
        !self.refused.is_empty()
    }

    /// Checks the result of a read that began at `began`.
    pub fn judge(&self, found: Found, began: Micros) -> Judgement {
        if let Found::Value(hash) = found
            && self.refused.contains(&hash)
            && !self.writes.iter().any(|w| w.value == Some(hash))
        {
            return Judgement::Refused;
        }
        let Some(latest) = self.latest(began) else { return Judgement::Fine };
        if self.lost_track {
            return Judgement::Forgotten;
        }
        let fits = |w: &&Write| match found {
            Found::Absent => w.value.is_none(),
            Found::Value(hash) => w.value == Some(hash),
            Found::Present => w.value.is_some(),
        };
        let last = self.writes.iter().filter(fits).map(|w| w.ended).max();
        // A value from before the run is replaced by the first acknowledged write.
        let after = last.unwrap_or(Micros::ZERO);
        let replacing = self.writes.iter().filter(|w| w.begun > after || last.is_none());
        let replaced = || began.since(replacing.map(|w| w.ended).min().unwrap_or(began));
        match (last, found) {
            (Some(ended), _) if ended >= latest => Judgement::Fine,
            (None, Found::Value(_)) if self.forgot => Judgement::Forgotten,
            (None, Found::Value(_)) => Judgement::Foreign(replaced()),
            _ => Judgement::Stale(replaced()),
        }
    }

    /// The latest start among the writes that were acknowledged before `before`.
    fn latest(&self, before: Micros) -> Option<Micros> {
        self.writes.iter().filter(|w| w.ended < before).map(|w| w.begun).max()
    }

    /// Forgets up to `most` writes that are certainly replaced. Returns how many.
    pub fn forget(&mut self, now: Micros, most: usize) -> usize {
        let Some(latest) = self.latest(now) else { return 0 };
        let before = self.writes.len();
        let mut left = most;
        self.writes.retain(|w| {
            let goes = left > 0 && w.ended < latest;
            left -= usize::from(goes);
            !goes
        });
        let gone = before - self.writes.len();
        self.forgot |= gone > 0;
        gone
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const A: Found = Found::Value(1);
    const B: Found = Found::Value(2);

    /// A register with writes of a value, a start and an end. `None` as the end means that it is
    /// unknown.
    fn register(writes: &[(Option<u64>, u64, Option<u64>)]) -> Register {
        let mut register = Register::default();
        for (number, (value, begun, ended)) in (0..).zip(writes) {
            register.begin(number, 0, *value, Micros(*begun));
            if let Some(ended) = ended {
                register.acknowledged(number, 0, Micros(*ended));
            }
        }
        register
    }

    #[test]
    fn a_value_is_stale_once_a_later_one_was_acknowledged() {
        let r = register(&[(Some(1), 10, Some(20)), (Some(2), 30, Some(40))]);
        assert_eq!(r.judge(B, Micros(50)), Judgement::Fine);
        assert_eq!(r.judge(A, Micros(50)), Judgement::Stale(Micros(10)));
        // The read began before the second one was acknowledged: either may be there.
        assert_eq!(r.judge(A, Micros(40)), Judgement::Fine);
        assert_eq!(r.judge(B, Micros(35)), Judgement::Fine);
        assert_eq!(r.judge(Found::Absent, Micros(50)), Judgement::Stale(Micros(30)));
        assert_eq!(r.judge(Found::Present, Micros(50)), Judgement::Fine);
        assert_eq!(r.judge(Found::Value(3), Micros(50)), Judgement::Foreign(Micros(30)));
    }

    #[test]
    fn writes_at_the_same_time_may_take_effect_in_either_order() {
        let r = register(&[(Some(1), 10, Some(40)), (Some(2), 30, Some(50))]);
        for found in [A, B] {
            assert_eq!(r.judge(found, Micros(60)), Judgement::Fine);
        }
        // The same with a delete.
        let r = register(&[(Some(1), 10, Some(40)), (None, 30, Some(50))]);
        for found in [A, Found::Absent, Found::Present] {
            assert_eq!(r.judge(found, Micros(60)), Judgement::Fine);
        }
    }

    #[test]
    fn a_write_whose_end_is_not_known_may_take_effect_at_any_time() {
        let r = register(&[(Some(1), 10, None), (Some(2), 30, Some(40))]);
        assert_eq!(r.judge(A, Micros(900)), Judgement::Fine);
        assert_eq!(r.judge(B, Micros(900)), Judgement::Fine);
        let r = register(&[(Some(1), 10, Some(20)), (None, 30, None)]);
        assert_eq!(r.judge(Found::Absent, Micros(900)), Judgement::Fine);
        assert_eq!(r.judge(A, Micros(900)), Judgement::Fine);
    }

    #[test]
    fn a_key_that_was_deleted_and_written_again_counts_again() {
        let r = register(&[(Some(1), 1, Some(2)), (None, 3, Some(4)), (Some(2), 5, Some(6))]);
        assert_eq!(r.judge(Found::Absent, Micros(9)), Judgement::Stale(Micros(3)));
        assert_eq!(r.judge(A, Micros(9)), Judgement::Stale(Micros(5)));
        assert_eq!(r.judge(B, Micros(9)), Judgement::Fine);
        // A deleted value that came back.
        let r = register(&[(Some(1), 1, Some(2)), (None, 3, Some(4))]);
        assert_eq!(r.judge(A, Micros(9)), Judgement::Stale(Micros(5)));
        assert_eq!(r.judge(Found::Present, Micros(9)), Judgement::Stale(Micros(5)));
    }

    #[test]
    fn before_the_first_acknowledgement_nothing_is_known() {
        let mut r = register(&[(Some(1), 10, None)]);
        assert!(!r.is_known());
        assert_eq!(r.judge(Found::Value(9), Micros(50)), Judgement::Fine);
        assert_eq!((r.refused(0), r.refused(0)), (1, 0));
        let deleted = register(&[(None, 1, Some(2))]);
        assert_eq!(deleted.judge(B, Micros(9)), Judgement::Foreign(Micros(7)));
    }

    #[test]
    fn writes_without_an_answer_have_a_bound_and_refused_values_are_known() {
        let mut r = register(&[(Some(1), 1, Some(2))]);
        r.begin(9, 0, Some(2), Micros(3));
        r.refused(9);
        assert_eq!(r.judge(B, Micros(50)), Judgement::Refused);
        for i in 10..5_000 {
            r.begin(i, 0, Some(i.into()), Micros(i.into()));
        }
        assert!(r.writes.len() <= WRITES_MAX);
        r.begin(9_000, 0, Some(3), Micros(9_000));
        r.acknowledged(9_000, 0, Micros(9_001));
        assert_eq!(r.judge(A, Micros(9_500)), Judgement::Forgotten);
    }

    #[test]
    fn what_is_forgotten_is_said() {
        let mut r = Register::default();
        let mut kept = 0;
        for i in 0..3_000_u64 {
            kept += r.begin(i as u32, 0, Some(i), Micros(10 * i));
            r.acknowledged(i as u32, 0, Micros(10 * i + 5));
        }
        assert!(r.writes.len() <= WRITES_MAX && kept == r.writes.len() as isize);
        let end = Micros(100_000);
        assert_eq!(r.judge(Found::Value(2_999), end), Judgement::Fine);
        assert_eq!(r.judge(Found::Value(2_998), end), Judgement::Stale(Micros(70_005)));
        assert_eq!(r.judge(Found::Value(7), end), Judgement::Forgotten);
        assert!(r.forget(end, usize::MAX) > 0 && r.writes.len() == 1 && r.is_known());
    }
}
