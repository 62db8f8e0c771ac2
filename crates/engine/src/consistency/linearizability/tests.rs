//! Compares the linearizability check with a search through all orders, and tests typical
//! histories.

use fwit_stats::random::RandomStream;
use fwit_test_support::linearizability;

use super::*;

/// An operation for the search: a write or a read of a value.
#[derive(Clone, Copy, Debug, PartialEq)]
struct HistoryOp {
    writes: bool,
    value: u64,
    began: u64,
    /// `u64::MAX` without a response.
    ended: u64,
}

/// Tries all orders, and returns whether one explains all operations. Optional writes may happen or
/// not, until their end.
fn has_valid_order(rest: &[HistoryOp], optional: &[HistoryOp], value: u64) -> bool {
    let Some(first_end) = rest.iter().map(|op| op.ended).min() else { return true };
    let without = |list: &[HistoryOp], i: usize| -> Vec<HistoryOp> {
        let others = list.iter().enumerate().filter(|(j, _)| *j != i);
        others.map(|(_, op)| *op).collect()
    };
    let in_time = |list: Vec<HistoryOp>, by: &HistoryOp| -> Vec<HistoryOp> {
        list.into_iter().filter(|op| op.ended >= by.began).collect()
    };
    let can_be_next = |op: &HistoryOp| op.began <= first_end && (op.writes || op.value == value);
    let done = |i: usize, op: &HistoryOp| {
        can_be_next(op)
            && has_valid_order(&without(rest, i), &in_time(optional.to_vec(), op), op.value)
    };
    let extra = |i: usize, op: &HistoryOp| {
        can_be_next(op) && has_valid_order(rest, &in_time(without(optional, i), op), op.value)
    };
    rest.iter().enumerate().any(|(i, op)| done(i, op))
        || optional.iter().enumerate().any(|(i, op)| extra(i, op))
}

/// With `allow_resends`, each write may happen a second time before its end.
fn is_linearizable_by_brute_force(ops: &[HistoryOp], allow_resends: bool) -> bool {
    let (mut rest, mut optional): (Vec<HistoryOp>, Vec<HistoryOp>) =
        ops.iter().partition(|op| op.ended != u64::MAX || !op.writes);
    if allow_resends {
        optional.extend(ops.iter().filter(|op| op.writes));
    }
    rest.sort_by_key(|op| op.began);
    has_valid_order(&rest, &optional, 0)
}

fn checker_with_history(ops: &[HistoryOp]) -> LinearizabilityChecker {
    let mut checker = LinearizabilityChecker::default();
    let event = |op: &HistoryOp| {
        TimedOperation::new(op.writes, 0, 0, 0, Micros(op.began)).with_end(Micros(op.ended))
    };
    for op in ops.iter().filter(|op| op.writes) {
        checker.record_write_start("k", op.value, TimedOperation::write(0, 0, 0, Micros(op.began)));
    }
    for op in ops.iter().filter(|op| op.ended != u64::MAX) {
        if op.writes {
            checker.record_write_acknowledged("k", op.value, Micros(op.ended));
        } else {
            checker.record_read("k", op.value, event(op), ReadGuarantee::Linearizable);
        }
    }
    checker
}

/// The result of the check, without and with writes that a browser sends twice.
fn linearizable_without_and_with_resends(ops: &[HistoryOp]) -> [bool; 2] {
    let checker = checker_with_history(ops);
    let Some(zones) = checker.keys.get("k") else { return [true; 2] };
    [false, true].map(|resent| find_conflicting_zones(zones.values(), resent).is_none())
}

/// A random history of clients that write, and read from replicas, some of which lag. Some writes
/// get no response.
fn random_history(
    random: &mut RandomStream,
    count: u64,
    clients: usize,
    lag: u64,
) -> Vec<HistoryOp> {
    let mut free: Vec<u64> = (0..clients).map(|_| u64::from(random.uniform_below(10))).collect();
    let mut ops = Vec::new();
    let mut effects = Vec::new();
    for number in 1..=count {
        let client = (0..clients).min_by_key(|i| free[*i]).unwrap();
        let began = free[client];
        let ended = began + 1 + u64::from(random.uniform_below(30));
        let at = began + u64::from(random.uniform_below((ended - began) as u32 + 1));
        let writes = random.uniform_below(2) == 0;
        let has_no_response = writes && random.uniform_below(8) == 0;
        if writes {
            effects.push((at, number));
        }
        ops.push((HistoryOp { writes, value: number, began, ended }, at, has_no_response));
        free[client] = ended + 1 + u64::from(random.uniform_below(10));
    }
    effects.sort_unstable();
    let mut history = Vec::new();
    for (mut op, at, has_no_response) in ops {
        if !op.writes {
            let seen = at.saturating_sub(u64::from(random.uniform_below(lag as u32 + 1)));
            let last = effects.iter().rev().find(|(effect, _)| *effect <= seen);
            // The check ignores reads that found nothing.
            let Some((_, value)) = last else { continue };
            op.value = *value;
        }
        if has_no_response {
            op.ended = u64::MAX;
        }
        history.push(op);
    }
    history
}

/// `FWIT_HISTORIES` sets the number of histories.
#[test]
fn zone_check_agrees_with_brute_force() {
    let requested = std::env::var("FWIT_HISTORIES").ok().and_then(|n| n.parse().ok());
    let (mut wrong, mut resent) = (0, 0);
    let all = requested.unwrap_or(5_000_u64);
    for seed in 0..all {
        let mut random = RandomStream::new(seed, "order", 0);
        let count = 3 + u64::from(random.uniform_below(6));
        let clients = 2 + random.uniform_below(3) as usize;
        let lag = [0, 10, 40][random.uniform_below(3) as usize];
        let ops = random_history(&mut random, count, clients, lag);
        let [plain, with_resent] = linearizable_without_and_with_resends(&ops);
        assert_eq!(plain, is_linearizable_by_brute_force(&ops, false), "seed {seed}: {ops:?}");
        // With writes that happened twice, the check can miss contradictions, but never reports a
        // false one.
        if !with_resent {
            assert!(!is_linearizable_by_brute_force(&ops, true), "seed {seed}: {ops:?}");
        }
        wrong += u64::from(!plain);
        resent += u64::from(!with_resent);
    }
    println!("{all} histories, {wrong} not linearizable, {resent} of them reported");
    assert!(wrong > all / 50 && wrong < all / 2 && resent > wrong / 2, "{wrong}, {resent}");
}

#[test]
fn agrees_with_independent_checker() {
    let mut wrong = 0;
    for seed in 0..600 {
        let mut random = RandomStream::new(seed, "another", 0);
        let ops = random_history(&mut random, 12, 4, [0, 10, 40][seed as usize % 3]);
        let each = ops.iter().enumerate();
        let each = each.map(|(who, op)| (who, op.writes, op.value, op.began, op.ended));
        let theirs = linearizability::is_linearizable(each);
        assert_eq!(linearizable_without_and_with_resends(&ops)[0], theirs, "seed {seed}: {ops:?}");
        wrong += u32::from(!theirs);
    }
    assert!((60..540).contains(&wrong), "{wrong}");
}

fn history_op(writes: bool, value: u64, began: u64, ended: u64) -> HistoryOp {
    HistoryOp { writes, value, began, ended }
}

const NO_RESPONSE: u64 = u64::MAX;

#[test]
fn detects_value_that_was_read_and_then_lost() {
    // The typical case: the second write was not acknowledged, but its value was read, and then
    // lost.
    let lost = [
        history_op(true, 1, 0, 10),
        history_op(true, 2, 20, NO_RESPONSE),
        history_op(false, 2, 30, 40),
        history_op(false, 1, 50, 60),
    ];
    let mut found = checker_with_history(&lost);
    found.check_all_keys(None);
    assert_eq!((found.violating_key_count(), found.checked, found.linearizable_reads), (1, 3, 2));
    let events = &found.violations()[0].events;
    let reported: Vec<_> = events.iter().map(|(v, e)| (*v, e.is_write, e.began.0)).collect();
    assert_eq!(reported, [(0, true, 0), (1, true, 20), (1, false, 30), (0, false, 50)]);
    // Without the last read, there is no contradiction.
    assert_eq!(linearizable_without_and_with_resends(&lost[..3]), [true; 2]);
}

#[test]
fn write_resent_by_browser_is_not_a_violation() {
    let twice = [
        history_op(true, 1, 0, 100),
        history_op(false, 1, 10, 20),
        history_op(true, 2, 30, 40),
        history_op(false, 2, 50, 60),
        history_op(false, 1, 110, 120),
    ];
    assert_eq!(linearizable_without_and_with_resends(&twice), [false, true]);
    assert!(
        !is_linearizable_by_brute_force(&twice, false)
            && is_linearizable_by_brute_force(&twice, true)
    );
}

#[test]
fn possibly_stale_read_only_proves_that_write_happened() {
    let at = |writes, began, ended| {
        TimedOperation::new(writes, 0, 1, 0, Micros(began)).with_end(Micros(ended))
    };
    let count_violations = |promise, leader| {
        let mut orders = LinearizabilityChecker::default();
        for (value, began) in [(1, 0), (2, 20)] {
            orders.record_write_start("k", value, TimedOperation::write(0, 0, 0, Micros(began)));
            orders.record_write_acknowledged("k", value, Micros(began + 10));
        }
        orders.record_read("k", 1, at(false, 50, 60), promise);
        orders.check_all_keys(leader);
        orders.violating_key_count()
    };
    assert_eq!(count_violations(ReadGuarantee::None, None), 0);
    assert_eq!(count_violations(ReadGuarantee::Linearizable, None), 1);
    assert_eq!(count_violations(ReadGuarantee::LinearizableIfLeader, Some((1, Micros(40)))), 1);
    // The node was elected later, or another one leads.
    assert_eq!(count_violations(ReadGuarantee::LinearizableIfLeader, Some((1, Micros(55)))), 0);
    assert_eq!(count_violations(ReadGuarantee::LinearizableIfLeader, Some((2, Micros(0)))), 0);
    // The possibly old read proves that the unacknowledged write happened before the read at the
    // leader.
    let mut orders = LinearizabilityChecker::default();
    orders.record_write_start("k", 1, TimedOperation::write(0, 0, 0, Micros(0)));
    orders.record_write_acknowledged("k", 1, Micros(10));
    orders.record_write_start("k", 2, TimedOperation::write(0, 0, 0, Micros(20)));
    orders.record_read("k", 2, at(false, 30, 40), ReadGuarantee::None);
    orders.record_read("k", 1, at(false, 50, 60), ReadGuarantee::Linearizable);
    orders.check_all_keys(None);
    assert_eq!(orders.violating_key_count(), 1);
}

#[test]
fn memory_is_bounded_and_stale_reads_are_still_detected() {
    let mut orders = LinearizabilityChecker::default();
    let write = |orders: &mut LinearizabilityChecker, key: &str, value: u64| {
        let began = Micros(100 * value);
        orders.record_write_start(key, value, TimedOperation::write(0, 0, 0, began));
        orders.record_write_acknowledged(key, value, began + Micros(10));
        let read = TimedOperation::read(0, 0, 0, began + Micros(20)).with_end(began + Micros(30));
        orders.record_read(key, value, read, ReadGuarantee::Linearizable);
    };
    (1..5_000).for_each(|value| write(&mut orders, "k", value));
    assert!(
        orders.value_count <= MAX_VALUES_PER_KEY && orders.keys["k"].len() == orders.value_count
    );
    // A read of a remembered old value is a contradiction. A read of a forgotten one is only
    // counted.
    let late = TimedOperation::read(0, 0, 0, Micros(600_000)).with_end(Micros(600_010));
    orders.record_read("k", 7, late, ReadGuarantee::Linearizable);
    assert_eq!((orders.forgotten, orders.violating_key_count()), (1, 0));
    orders.record_read("k", 4_990, late, ReadGuarantee::Linearizable);
    orders.check_all_keys(None);
    assert_eq!(orders.violating_key_count(), 1);
    let mut many = LinearizabilityChecker::default();
    for value in 0..MAX_TOTAL_VALUES as u64 + 50_000 {
        write(&mut many, &format!("k{}", value % 500), value);
    }
    assert!(many.value_count <= MAX_TOTAL_VALUES + 500, "{}", many.value_count);
    many.check_all_keys(None);
    assert_eq!(many.violating_key_count(), 0);
}
