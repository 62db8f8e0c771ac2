//! Unit tests of `history`.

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
        let refused =
            s.history.reads_by_operation_and_node().map(|(_, reads)| reads.rejected).sum::<u64>();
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
    for outcome in
        [RequestOutcome::Ok, RequestOutcome::Ok, RequestOutcome::Network, RequestOutcome::Rejected]
    {
        s.record_write("bump", "c", "", outcome);
    }
    let counter =
        CounterHistory { before: Some(7), acknowledged: 2, unacknowledged: 1, inherited: 0 };
    assert_eq!(s.history.incremented_counters(), [("c".to_string(), counter)]);
}

#[test]
fn unchecked_writes_are_not_tracked() {
    let mut s =
        HistoryFixture { history: OperationHistory::new(false, true, 18), ..HistoryFixture::new() };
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
