//! The writes of a run to each key, and the results of its reads, for the checks during and after
//! the load.
//!
//! Values are stored as 64-bit hashes. All stored data is limited.

use std::collections::BTreeMap;
use std::collections::hash_map::DefaultHasher;
use std::hash::{Hash, Hasher};

use fwit_model::plan::MIN_UNIQUE_VALUE_BYTES;
use fwit_model::protocol::{KeyUse, Kind, Operation, Pool};
use fwit_quantities::sample::Outcome;
use fwit_quantities::units::Micros;

use super::choice::pool_of;
use super::order::{Event, Orders, Promise};
use super::register::{Acknowledgement, Found, Judgement, Register};
use super::value_places::ValuePlaces;
use super::verify::{Finding, Findings, Reads};
use fwit_run::verification::Violation;

/// Most keys that are remembered and read back.
const KEYS_MAX: usize = 100_000;
/// Most writes that are remembered, for all keys together: about 32 MB.
const WRITES_MAX: usize = 1_000_000;
/// Most keys that are read back although no value was stored in them.
const MAX_UNSTORED_KEYS: usize = 1_000;

/// Inherited writes have the start time zero, and all others a later one.
const AFTER_INHERITED: Micros = Micros(1);

/// The hash of a value.
pub fn hash(value: &str) -> u64 {
    // This hasher has fixed keys, so the hashes are the same in each run.
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// The result of a read, or `None` without a valid response.
pub fn found(outcome: Outcome, value: Option<&str>) -> Option<Found> {
    match (outcome, value) {
        (Outcome::Ok, Some(value)) => Some(Found::Value(hash(value))),
        (Outcome::Ok, None) => Some(Found::Present),
        (Outcome::NotFound, _) => Some(Found::Absent),
        _ => None,
    }
}

/// What a run wrote and read.
#[derive(Debug, Default)]
pub struct History {
    pub(crate) on: bool,
    values: BTreeMap<String, Register>,
    blobs: BTreeMap<String, Register>,
    counters: BTreeMap<String, Counter>,
    /// The number of remembered writes, and the number of the next write.
    remembered: usize,
    next: u32,
    /// Reads under load whose value was compared with the writes.
    pub values_compared: u64,
    /// Acknowledged writes to keys beyond [`KEYS_MAX`].
    pub(crate) beyond: u64,
    reads: BTreeMap<(u8, u16), Reads>,
    /// The check whether each key is linearizable.
    pub orders: Orders,
    /// Where responses have the value.
    pub places: ValuePlaces,
    /// Whether a refused value that is read is an error: values are unique, and no browser may have
    /// sent the write twice.
    refusals_hold: bool,
    /// The violations that were found.
    pub findings: Findings,
}

/// A counter's value before the load, and this run's increments.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counter {
    /// Its value before the load, if it could be read.
    pub before: Option<i64>,
    /// Acknowledged increments.
    pub acknowledged: u64,
    /// Increments whose outcome is unknown.
    pub open: u64,
    /// The same, of the previous period of an experiment.
    pub inherited: u64,
}

/// Writes without a clear result. The cluster may apply them at any later time.
#[derive(Clone, Debug, Default)]
pub struct PendingWrites {
    /// The key, and the hash of the value; `None` for a delete.
    writes: Vec<(Pool, String, Option<u64>)>,
    increments: Vec<(String, u64)>,
}

/// A write in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Begun {
    number: u32,
    /// The hash of its value. `None` for deletes and counters.
    value: Option<u64>,
}

/// A read, for a finding.
#[derive(Clone, Copy, Debug)]
pub struct Read<'a> {
    /// Index of its operation.
    pub op: u8,
    /// The node that answered.
    pub node: u16,
    /// Whether that node was the leader.
    pub leads: bool,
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

impl History {
    /// A history that only stores data if `on`. `resends`: writes may be sent twice, as browsers
    /// do. `value_bytes`: the length of the values.
    pub fn new(on: bool, resends: bool, value_bytes: u32) -> History {
        History {
            on,
            orders: Orders::new(resends),
            refusals_hold: !resends && value_bytes >= MIN_UNIQUE_VALUE_BYTES,
            ..History::default()
        }
    }

    /// Whether reads are checked.
    pub fn is_on(&self) -> bool {
        self.on
    }

    fn pool(&mut self, pool: Pool) -> Option<&mut BTreeMap<String, Register>> {
        match pool {
            Pool::None => None,
            Pool::Values => Some(&mut self.values),
            Pool::Blobs => Some(&mut self.blobs),
        }
    }

    /// Records that a write is being sent. `None` if it is not remembered.
    pub fn begin(
        &mut self,
        operation: &Operation,
        key: &str,
        value: &str,
        write: Event,
    ) -> Option<Begun> {
        if !self.on || operation.kind != Kind::Write {
            return None;
        }
        let (number, at) = (self.next, write.began);
        if operation.key == KeyUse::Counter {
            self.counters.entry(key.to_string()).or_default().open += 1;
            return Some(Begun { number, value: None });
        }
        let pool = pool_of(operation.key)?;
        let deletes = matches!(operation.key, KeyUse::Forget(_));
        let value = (!deletes).then(|| hash(value));
        self.next = self.next.wrapping_add(1);
        if let (Pool::Values, Some(value)) = (pool, value) {
            self.orders.write(key, value, write);
        }
        let room = self.values.len() + self.blobs.len() < KEYS_MAX;
        let full = self.remembered >= WRITES_MAX;
        let registers = self.pool(pool)?;
        let register = match registers.get_mut(key) {
            Some(register) => register,
            None if room => registers.entry(key.to_string()).or_default(),
            None => return None,
        };
        let forgotten = if full { register.forget(at, usize::MAX) } else { 0 };
        let more = register.begin(number, write.op, value, at);
        self.remembered = (self.remembered - forgotten).saturating_add_signed(more);
        Some(Begun { number, value })
    }

    /// Records that a write has ended. A write without a response may take effect later.
    pub fn ended(
        &mut self,
        operation: &Operation,
        key: &str,
        begun: Option<Begun>,
        outcome: Outcome,
        node: u16,
        at: Micros,
    ) {
        if !self.on || operation.kind != Kind::Write {
            return;
        }
        // After a delete that found nothing, the key does not exist either. This also happens when
        // a browser sends a delete twice.
        let gone = outcome == Outcome::NotFound && matches!(operation.key, KeyUse::Forget(_));
        let done = outcome == Outcome::Ok || gone;
        let open = matches!(
            outcome,
            Outcome::Unavailable
                | Outcome::Network
                | Outcome::Timeout
                | Outcome::Aborted
                | Outcome::WrongAnswer
        );
        if operation.key == KeyUse::Counter {
            if let Some(counter) = self.counters.get_mut(key).filter(|_| !open) {
                counter.open = counter.open.saturating_sub(1);
                counter.acknowledged += u64::from(done);
            }
            return;
        }
        let pool = pool_of(operation.key).unwrap_or(Pool::None);
        if let (Pool::Values, true, Some(value)) = (pool, done, begun.and_then(|b| b.value)) {
            self.orders.written(key, value, at);
        }
        let Some(Begun { number, .. }) = begun else {
            self.beyond += u64::from(done && pool != Pool::None);
            return;
        };
        let Some(register) = self.pool(pool).and_then(|registers| registers.get_mut(key)) else {
            return;
        };
        if done {
            register.acknowledged(number, node, at);
        } else if !open {
            self.remembered -= register.refused(number);
        }
    }

    /// Checks the response to a read during the load.
    pub fn read(&mut self, operation: &Operation, read: Read<'_>, found: Found) {
        let (KeyUse::Any(pool) | KeyUse::Known(pool)) = operation.key else { return };
        if !self.on || operation.kind != Kind::Read {
            return;
        }
        let register = self.pool(pool).and_then(|registers| registers.get(read.key));
        let judgement = register.map(|register| register.judge(found, read.began));
        let is_allowed_stale = read.is_new_leader && matches!(judgement, Some(Judgement::Stale(_)));
        if let (Pool::Values, Found::Value(value)) = (pool, found) {
            let promise = match (operation.linearizable, read.leads && !is_allowed_stale) {
                (true, _) => Promise::Newest,
                (false, true) => Promise::IfItLeads,
                (false, false) => Promise::None,
            };
            let event = Event::new(false, read.op, read.node, read.client, read.began);
            self.orders.read(read.key, value, event.until(read.ended), promise);
        }
        let refusals_hold = self.refusals_hold;
        let register = self.pool(pool).and_then(|registers| registers.get(read.key));
        // Nothing is known about a key that this run has not written.
        let (Some(register), Some(judgement)) = (register, judgement) else { return };
        let promised = operation.linearizable || read.leads && !read.is_new_leader;
        let is_foreign = matches!(judgement, Judgement::Foreign(_));
        let judgement = match judgement {
            Judgement::Refused if !refusals_hold => Judgement::Fine,
            // Such a read may return what was there before the run.
            Judgement::Foreign(by) if !promised => Judgement::Stale(by),
            judgement => judgement,
        };
        let is_comparison = match judgement {
            Judgement::Fine => found != Found::Present && register.was_stored(),
            Judgement::Refused => true,
            _ => register.is_known(),
        };
        if !is_comparison {
            return;
        }
        let acknowledged = match judgement {
            Judgement::Stale(_) | Judgement::Foreign(_) => register.last_acknowledged(read.began),
            _ => None,
        };
        let tally = self.reads.entry((read.op, read.node)).or_default();
        if judgement != Judgement::Forgotten {
            tally.checked += 1;
            self.values_compared += u64::from(matches!(found, Found::Value(_)));
        }
        let (violation, stale_us, words) = match judgement {
            Judgement::Fine => return,
            Judgement::Forgotten => {
                tally.unjudged += 1;
                return;
            }
            Judgement::Stale(by) => {
                tally.stale += 1;
                tally.broken += u64::from(promised);
                tally.stale_foreign += u64::from(is_foreign);
                tally.stale_sum_us += by.0;
                tally.stale_max_us = tally.stale_max_us.max(by.0);
                let found = if found == Found::Absent { "nothing" } else { "an older value" };
                let words = format!("found {found}, replaced at least {by} before the read began");
                (Violation::StaleRead, Some(by.0), words)
            }
            Judgement::Foreign(_) => {
                tally.foreign += 1;
                (Violation::ForeignRead, None, "found a value that this run did not write".into())
            }
            Judgement::Refused => {
                tally.refused += 1;
                (Violation::RefusedRead, None, "found a value whose write was refused".into())
            }
        };
        self.findings.add(Finding {
            violation,
            key: read.key.to_string(),
            op: read.op,
            node: read.node,
            client: Some(read.client),
            at_us: read.at_us,
            stale_us,
            words,
            acknowledged,
            is_allowed: violation == Violation::StaleRead && !promised,
        });
    }

    /// Reads during the load, by operation and node.
    pub fn reads(&self) -> impl Iterator<Item = ((u8, u16), Reads)> {
        self.reads.iter().map(|(key, reads)| (*key, *reads))
    }

    /// How many keys and counters will be read back.
    pub fn to_read_back(&self) -> (u64, u64) {
        let known = self.registers().filter(|(.., register)| register.was_stored());
        (known.count() as u64, self.incremented().count() as u64)
    }

    fn registers(&self) -> impl Iterator<Item = (Pool, &String, &Register)> {
        let values = self.values.iter().map(|(key, register)| (Pool::Values, key, register));
        values.chain(self.blobs.iter().map(|(key, register)| (Pool::Blobs, key, register)))
    }

    /// The keys in which a value was stored. It may have been deleted later.
    pub(crate) fn keys(&self) -> Vec<(Pool, String)> {
        let stored = self.registers().filter(|(.., register)| register.was_stored());
        stored.map(|(pool, key, _)| (pool, key.clone())).collect()
    }

    /// Some keys that were only deleted, or whose writes were all refused. They can show a
    /// violation, but are no evidence that writes are kept.
    pub(crate) fn unstored_keys(&self) -> Vec<(Pool, String)> {
        let can_be_wrong = |r: &Register| r.is_known() || self.refusals_hold && r.has_refused();
        let unstored = self.registers().filter(|(.., r)| !r.was_stored() && can_be_wrong(r));
        unstored.take(MAX_UNSTORED_KEYS).map(|(pool, key, _)| (pool, key.clone())).collect()
    }

    /// The last acknowledged write or delete of a key.
    pub(crate) fn last_acknowledged(&self, pool: Pool, key: &str) -> Option<Acknowledgement> {
        let registers = if pool == Pool::Blobs { &self.blobs } else { &self.values };
        registers.get(key)?.last_acknowledged(Micros::MAX)
    }

    /// The writes of this run whose outcome is unknown, without those that it inherited.
    pub fn pending_writes(&self) -> PendingWrites {
        let of_key = |(pool, key, register): (Pool, &String, &Register)| {
            let values = register.unacknowledged(AFTER_INHERITED);
            values.map(|value| (pool, key.clone(), value)).collect::<Vec<_>>()
        };
        let open = self.counters.iter().filter(|(_, counter)| counter.open > 0);
        PendingWrites {
            writes: self.registers().flat_map(of_key).collect(),
            increments: open.map(|(key, counter)| (key.clone(), counter.open)).collect(),
        }
    }

    /// Takes over writes of an earlier period, which may still take effect in this one.
    pub fn inherit(&mut self, pending: PendingWrites) {
        for (pool, key, value) in pending.writes {
            let number = self.next;
            self.next = self.next.wrapping_add(1);
            if let Some(registers) = self.pool(pool) {
                let more = registers.entry(key).or_default().begin(number, 0, value, Micros::ZERO);
                self.remembered = self.remembered.saturating_add_signed(more);
            }
        }
        for (key, count) in pending.increments {
            self.counters.entry(key).or_default().inherited = count;
        }
    }

    /// Whether a value that was found after the load is allowed.
    pub(crate) fn judge(&self, pool: Pool, key: &str, found: Found) -> Judgement {
        let registers = if pool == Pool::Blobs { &self.blobs } else { &self.values };
        match registers.get(key).map(|register| register.judge(found, Micros(u64::MAX))) {
            Some(Judgement::Refused) if !self.refusals_hold => Judgement::Fine,
            judgement => judgement.unwrap_or(Judgement::Fine),
        }
    }

    /// Stores a counter's value before the load.
    pub(crate) fn counter_before(&mut self, key: &str, value: i64) {
        self.counters.entry(key.to_string()).or_default().before = Some(value);
    }

    /// The counters that this run incremented.
    pub(crate) fn counters(&self) -> Vec<(String, Counter)> {
        self.incremented().map(|(key, counter)| (key.clone(), *counter)).collect()
    }

    fn incremented(&self) -> impl Iterator<Item = (&String, &Counter)> {
        self.counters.iter().filter(|(_, c)| c.acknowledged + c.open > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_model::protocol::built_in;

    struct Story {
        history: History,
        insi: std::sync::Arc<fwit_model::protocol::Protocol>,
        at: u64,
    }

    impl Story {
        fn new() -> Story {
            Story { history: History::new(true, true, 18), insi: built_in("insi").unwrap(), at: 0 }
        }

        fn op(&self, name: &str) -> Operation {
            self.insi.operations().iter().find(|o| o.name == name).unwrap().clone()
        }

        fn write(&mut self, name: &str, key: &str, value: &str, outcome: Outcome) {
            let op = self.op(name);
            let write = Event::new(true, 0, 0, 3, Micros(self.at));
            let begun = self.history.begin(&op, key, value, write);
            self.history.ended(&op, key, begun, outcome, 0, Micros(self.at + 5));
            self.at += 10;
        }

        fn read(&mut self, key: &str, found: Found) {
            self.read_at(true, key, found);
        }

        fn read_at(&mut self, leads: bool, key: &str, found: Found) {
            let op = self.op("get");
            let (began, at_us) = (Micros(self.at), self.at);
            let ended = Micros(self.at + 1);
            let read = Read {
                op: 1,
                node: 2,
                leads,
                is_new_leader: false,
                client: 3,
                key,
                began,
                ended,
                at_us,
            };
            self.history.read(&op, read, found);
            self.at += 10;
        }

        fn judged(&self, key: &str, found: Found) -> Judgement {
            self.history.judge(Pool::Values, key, found)
        }
    }

    #[test]
    fn reads_are_counted_by_what_they_found() {
        let mut s = Story::new();
        s.read("k", Found::Absent);
        s.write("set", "k", "one", Outcome::Ok);
        s.write("set", "k", "two", Outcome::Ok);
        s.read("k", Found::Value(hash("two")));
        s.read("k", Found::Value(hash("one")));
        s.read("k", Found::Value(hash("another's")));
        s.read("other", Found::Absent);
        let reads = Reads {
            checked: 3,
            stale: 1,
            broken: 1,
            stale_foreign: 0,
            foreign: 1,
            refused: 0,
            stale_sum_us: 15,
            stale_max_us: 15,
            unjudged: 0,
        };
        assert_eq!(s.history.reads().collect::<Vec<_>>(), [((1, 2), reads)]);
        let found: Vec<_> =
            s.history.findings.list().iter().map(|f| (f.violation, f.at_us)).collect();
        assert_eq!(found, [(Violation::StaleRead, 40), (Violation::ForeignRead, 50)]);
    }

    #[test]
    fn a_follower_may_return_a_value_from_before_the_run() {
        let mut s = Story::new();
        s.write("set", "k", "one", Outcome::Ok);
        s.read_at(false, "k", Found::Value(hash("from an earlier run")));
        let (_, reads) = s.history.reads().next().unwrap();
        assert_eq!((reads.stale, reads.broken, reads.foreign), (1, 0, 0));
        s.read_at(true, "k", Found::Value(hash("from an earlier run")));
        let (_, reads) = s.history.reads().next().unwrap();
        assert_eq!((reads.stale, reads.broken, reads.foreign), (1, 0, 1));
        let after = s.judged("k", Found::Value(hash("from an earlier run")));
        assert!(matches!(after, Judgement::Foreign(_)), "{after:?}");
    }

    #[test]
    fn a_refused_value_that_is_read_is_an_error_without_a_browser() {
        let story = |resends, bytes| {
            let mut s = Story { history: History::new(true, resends, bytes), ..Story::new() };
            s.write("set", "k", "one", Outcome::Rejected);
            s.read_at(false, "k", Found::Value(hash("one")));
            let refused = s.history.reads().map(|(_, reads)| reads.refused).sum::<u64>();
            (refused, s.judged("k", Found::Value(hash("one"))), s.history.unstored_keys().len())
        };
        assert_eq!(story(false, 18), (1, Judgement::Refused, 1));
        assert_eq!(story(true, 18), (0, Judgement::Fine, 0), "a browser may have sent it twice");
        assert_eq!(story(false, 2), (0, Judgement::Fine, 0), "such short values repeat");
    }

    #[test]
    fn the_existence_of_a_key_is_no_check_of_its_value() {
        let mut s = Story::new();
        s.write("set", "k", "one", Outcome::Ok);
        s.read("k", Found::Present);
        assert!(s.history.reads().next().is_none());
        s.write("delete", "k", "", Outcome::Ok);
        s.read("k", Found::Present);
        assert_eq!(s.history.reads().map(|(_, reads)| reads.stale).sum::<u64>(), 1);
    }

    #[test]
    fn what_was_refused_was_not_written_and_what_broke_off_may_have_been() {
        let mut s = Story::new();
        s.write("set", "k", "one", Outcome::Ok);
        s.write("set", "k", "two", Outcome::RateLimited);
        assert_eq!(s.judged("k", Found::Value(hash("one"))), Judgement::Fine);
        // A browser may have sent it twice, and only the second one was refused.
        assert_eq!(s.judged("k", Found::Value(hash("two"))), Judgement::Fine);
        s.write("delete", "k", "", Outcome::Timeout);
        assert_eq!(s.judged("k", Found::Absent), Judgement::Fine);
        assert_eq!(s.history.remembered, 2);
        assert_eq!(s.history.keys(), [(Pool::Values, "k".to_string())]);
    }

    #[test]
    fn counters_add_up() {
        let mut s = Story::new();
        s.history.counter_before("c", 7);
        for outcome in [Outcome::Ok, Outcome::Ok, Outcome::Network, Outcome::Rejected] {
            s.write("bump", "c", "", outcome);
        }
        let counter = Counter { before: Some(7), acknowledged: 2, open: 1, inherited: 0 };
        assert_eq!(s.history.counters(), [("c".to_string(), counter)]);
    }

    #[test]
    fn what_is_not_checked_is_not_remembered() {
        let mut s = Story { history: History::new(false, true, 18), ..Story::new() };
        s.write("set", "k", "one", Outcome::Ok);
        s.read("k", Found::Absent);
        assert!(s.history.keys().is_empty() && s.history.reads().next().is_none());
        let mut s = Story::new();
        s.write("cache_set", "k", "one", Outcome::Ok);
        assert!(s.history.keys().is_empty() && s.history.beyond == 0);
    }

    #[test]
    fn finding_nothing_where_nothing_was_stored_is_no_comparison() {
        let mut s = Story::new();
        s.write("delete", "k", "", Outcome::NotFound);
        s.read("k", Found::Absent);
        assert!(s.history.reads().next().is_none() && s.history.keys().is_empty());
        assert_eq!((s.history.values_compared, s.history.unstored_keys().len()), (0, 1));
    }

    #[test]
    fn a_write_of_the_previous_period_may_take_effect_in_this_one() {
        let mut first = Story { at: 10, ..Story::new() };
        first.write("set", "k", "late", Outcome::Timeout);
        let mut second = Story { at: 100, ..Story::new() };
        second.write("set", "k", "new", Outcome::Ok);
        let late = Found::Value(hash("late"));
        assert!(matches!(second.judged("k", late), Judgement::Foreign(_)));
        second.history.inherit(first.history.pending_writes());
        assert_eq!(second.judged("k", late), Judgement::Fine);
        assert!(second.history.pending_writes().writes.is_empty());
    }
}
