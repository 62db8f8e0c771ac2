//! Compares the linearizability check with a search through all orders, and tests typical
//! histories.

use super::*;
use fwit_stats::random::Stream;

use fwit_test_support::checker;

/// An operation for the search: a write or a read of a value.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Op {
    writes: bool,
    value: u64,
    began: u64,
    /// `u64::MAX` without a response.
    ended: u64,
}

/// Tries all orders, and returns whether one explains all operations. Optional writes may happen or
/// not, until their end.
fn some_order(rest: &[Op], optional: &[Op], value: u64) -> bool {
    let Some(first_end) = rest.iter().map(|op| op.ended).min() else { return true };
    let next = |list: &[Op], i: usize| -> Vec<Op> {
        let others = list.iter().enumerate().filter(|(j, _)| *j != i);
        others.map(|(_, op)| *op).collect()
    };
    let in_time = |list: Vec<Op>, by: &Op| -> Vec<Op> {
        list.into_iter().filter(|op| op.ended >= by.began).collect()
    };
    let may = |op: &Op| op.began <= first_end && (op.writes || op.value == value);
    let done = |i: usize, op: &Op| {
        may(op) && some_order(&next(rest, i), &in_time(optional.to_vec(), op), op.value)
    };
    let extra =
        |i: usize, op: &Op| may(op) && some_order(rest, &in_time(next(optional, i), op), op.value);
    rest.iter().enumerate().any(|(i, op)| done(i, op))
        || optional.iter().enumerate().any(|(i, op)| extra(i, op))
}

/// With `twice`, each write may happen a second time before its end.
fn is_linearizable(ops: &[Op], twice: bool) -> bool {
    let (mut rest, mut optional): (Vec<Op>, Vec<Op>) =
        ops.iter().partition(|op| op.ended != u64::MAX || !op.writes);
    if twice {
        optional.extend(ops.iter().filter(|op| op.writes));
    }
    rest.sort_by_key(|op| op.began);
    some_order(&rest, &optional, 0)
}

fn orders(ops: &[Op]) -> Orders {
    let mut orders = Orders::default();
    let event = |op: &Op| Event::new(op.writes, 0, 0, 0, Micros(op.began)).until(Micros(op.ended));
    for op in ops.iter().filter(|op| op.writes) {
        orders.write("k", op.value, Event::new(true, 0, 0, 0, Micros(op.began)));
    }
    for op in ops.iter().filter(|op| op.ended != u64::MAX) {
        if op.writes {
            orders.written("k", op.value, Micros(op.ended));
        } else {
            orders.read("k", op.value, event(op), Promise::Newest);
        }
    }
    orders
}

/// The result of the check, without and with writes that a browser sends twice.
fn judged(ops: &[Op]) -> [bool; 2] {
    let orders = orders(ops);
    let Some(zones) = orders.keys.get("k") else { return [true; 2] };
    [false, true].map(|resent| contradiction(zones.values(), resent).is_none())
}

/// A random history of clients that write, and read from replicas, some of which lag. Some writes
/// get no response.
fn story(random: &mut Stream, count: u64, clients: usize, lag: u64) -> Vec<Op> {
    let mut free: Vec<u64> = (0..clients).map(|_| u64::from(random.below(10))).collect();
    let (mut ops, mut effects) = (Vec::new(), Vec::new());
    for number in 1..=count {
        let client = (0..clients).min_by_key(|i| free[*i]).unwrap();
        let began = free[client];
        let ended = began + 1 + u64::from(random.below(30));
        let at = began + u64::from(random.below((ended - began) as u32 + 1));
        let writes = random.below(2) == 0;
        let silent = writes && random.below(8) == 0;
        if writes {
            effects.push((at, number));
        }
        ops.push((Op { writes, value: number, began, ended }, at, silent));
        free[client] = ended + 1 + u64::from(random.below(10));
    }
    effects.sort_unstable();
    let mut story = Vec::new();
    for (mut op, at, silent) in ops {
        if !op.writes {
            let seen = at.saturating_sub(u64::from(random.below(lag as u32 + 1)));
            let last = effects.iter().rev().find(|(effect, _)| *effect <= seen);
            // The check ignores reads that found nothing.
            let Some((_, value)) = last else { continue };
            op.value = *value;
        }
        if silent {
            op.ended = u64::MAX;
        }
        story.push(op);
    }
    story
}

/// `FWIT_HISTORIES` sets the number of histories.
#[test]
fn the_rule_agrees_with_trying_all_orders() {
    let wanted = std::env::var("FWIT_HISTORIES").ok().and_then(|n| n.parse().ok());
    let (mut wrong, mut resent) = (0, 0);
    let all = wanted.unwrap_or(5_000_u64);
    for seed in 0..all {
        let mut random = Stream::new(seed, "order", 0);
        let (count, clients) = (3 + u64::from(random.below(6)), 2 + random.below(3) as usize);
        let lag = [0, 10, 40][random.below(3) as usize];
        let ops = story(&mut random, count, clients, lag);
        let [plain, with_resent] = judged(&ops);
        assert_eq!(plain, is_linearizable(&ops, false), "seed {seed}: {ops:?}");
        // With writes that happened twice, the check can miss contradictions, but never reports a
        // false one.
        if !with_resent {
            assert!(!is_linearizable(&ops, true), "seed {seed}: {ops:?}");
        }
        wrong += u64::from(!plain);
        resent += u64::from(!with_resent);
    }
    println!("{all} histories, {wrong} not linearizable, {resent} of them reported");
    assert!(wrong > all / 50 && wrong < all / 2 && resent > wrong / 2, "{wrong}, {resent}");
}

#[test]
fn another_checker_agrees() {
    let mut wrong = 0;
    for seed in 0..600 {
        let mut random = Stream::new(seed, "another", 0);
        let ops = story(&mut random, 12, 4, [0, 10, 40][seed as usize % 3]);
        let each = ops.iter().enumerate();
        let each = each.map(|(who, op)| (who, op.writes, op.value, op.began, op.ended));
        let theirs = checker::is_linearizable(each);
        assert_eq!(judged(&ops)[0], theirs, "seed {seed}: {ops:?}");
        wrong += u32::from(!theirs);
    }
    assert!((60..540).contains(&wrong), "{wrong}");
}

fn op(writes: bool, value: u64, began: u64, ended: u64) -> Op {
    Op { writes, value, began, ended }
}

const SILENT: u64 = u64::MAX;

#[test]
fn a_value_that_was_seen_and_is_gone_is_found() {
    // The typical case: the second write was not acknowledged, but its value was read, and then
    // lost.
    let lost =
        [op(true, 1, 0, 10), op(true, 2, 20, SILENT), op(false, 2, 30, 40), op(false, 1, 50, 60)];
    let mut found = orders(&lost);
    found.finish(None);
    assert_eq!((found.wrong(), found.checked, found.newest), (1, 3, 2));
    let events = &found.contradictions()[0].events;
    let reported: Vec<_> = events.iter().map(|(v, e)| (*v, e.writes, e.began.0)).collect();
    assert_eq!(reported, [(0, true, 0), (1, true, 20), (1, false, 30), (0, false, 50)]);
    // Without the last read, there is no contradiction.
    assert_eq!(judged(&lost[..3]), [true; 2]);
}

#[test]
fn a_write_that_the_browser_sent_twice_is_not_the_clusters_fault() {
    let twice = [
        op(true, 1, 0, 100),
        op(false, 1, 10, 20),
        op(true, 2, 30, 40),
        op(false, 2, 50, 60),
        op(false, 1, 110, 120),
    ];
    assert_eq!(judged(&twice), [false, true]);
    assert!(!is_linearizable(&twice, false) && is_linearizable(&twice, true));
}

#[test]
fn a_read_that_may_be_old_says_only_that_the_value_was_there() {
    let at = |writes, began, ended| Event::new(writes, 0, 1, 0, Micros(began)).until(Micros(ended));
    let story = |promise, leader| {
        let mut orders = Orders::default();
        for (value, began) in [(1, 0), (2, 20)] {
            orders.write("k", value, Event::new(true, 0, 0, 0, Micros(began)));
            orders.written("k", value, Micros(began + 10));
        }
        orders.read("k", 1, at(false, 50, 60), promise);
        orders.finish(leader);
        orders.wrong()
    };
    assert_eq!(story(Promise::None, None), 0);
    assert_eq!(story(Promise::Newest, None), 1);
    assert_eq!(story(Promise::IfItLeads, Some((1, Micros(40)))), 1);
    // The node was elected later, or another one leads.
    assert_eq!(story(Promise::IfItLeads, Some((1, Micros(55)))), 0);
    assert_eq!(story(Promise::IfItLeads, Some((2, Micros(0)))), 0);
    // The possibly old read proves that the unacknowledged write happened before the read at the
    // leader.
    let mut orders = Orders::default();
    orders.write("k", 1, Event::new(true, 0, 0, 0, Micros(0)));
    orders.written("k", 1, Micros(10));
    orders.write("k", 2, Event::new(true, 0, 0, 0, Micros(20)));
    orders.read("k", 2, at(false, 30, 40), Promise::None);
    orders.read("k", 1, at(false, 50, 60), Promise::Newest);
    orders.finish(None);
    assert_eq!(orders.wrong(), 1);
}

#[test]
fn memory_has_a_bound_and_old_values_are_still_caught() {
    let mut orders = Orders::default();
    let write = |orders: &mut Orders, key: &str, value: u64| {
        let began = Micros(100 * value);
        orders.write(key, value, Event::new(true, 0, 0, 0, began));
        orders.written(key, value, began + Micros(10));
        let read = Event::new(false, 0, 0, 0, began + Micros(20)).until(began + Micros(30));
        orders.read(key, value, read, Promise::Newest);
    };
    (1..5_000).for_each(|value| write(&mut orders, "k", value));
    assert!(orders.values <= VALUES_MAX && orders.keys["k"].len() == orders.values);
    // A read of a remembered old value is a contradiction. A read of a forgotten one is only
    // counted.
    let late = Event::new(false, 0, 0, 0, Micros(600_000)).until(Micros(600_010));
    orders.read("k", 7, late, Promise::Newest);
    assert_eq!((orders.forgotten, orders.wrong()), (1, 0));
    orders.read("k", 4_990, late, Promise::Newest);
    orders.finish(None);
    assert_eq!(orders.wrong(), 1);
    let mut many = Orders::default();
    for value in 0..ALL_MAX as u64 + 50_000 {
        write(&mut many, &format!("k{}", value % 500), value);
    }
    assert!(many.values <= ALL_MAX + 500, "{}", many.values);
    many.finish(None);
    assert_eq!(many.wrong(), 0);
}
