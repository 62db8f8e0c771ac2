//! Whole experiments against a fake cluster on a virtual clock, which take milliseconds instead of
//! minutes.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]
#![allow(dead_code, reason = "the pretend cluster is shared with the engine's tests")]

mod ends;
mod proof;

use std::cell::{Cell, RefCell};

use crate::cluster::Pretend;
use fwit_engine::instrument::Instrument;
use fwit_engine::live_run::Stop;
use fwit_model::plan::preset;
use fwit_quantities::units::Micros;
use fwit_report::experiment::view::{Progress, VerdictName};
use fwit_report::experiment::wire::ExperimentFile;
use fwit_report::experiment::{
    About, Carried, Event, Experiment, analyze, extend, finish, open, sticky_or_not,
};
use fwit_report::run::view::{Ended, Phase};
use fwit_runner::experiment::{ExperimentEnvironment, carry_out};

fn file() -> ExperimentFile {
    let mut plan = preset("quick").unwrap();
    plan.load.clients = 12;
    plan.subscribers = 0;
    let mut file = sticky_or_not(&plan);
    (file.design.pairs, file.design.period_s, file.design.settle_s) = (8, 4.0, 1.0);
    file.design.extendable = false;
    file
}

fn run(file: &ExperimentFile, cluster: &Pretend, on: &dyn Fn(&Stop, Event<'_>)) -> Carried {
    watched(file, cluster, &|_, _| {}, on)
}

/// As `run`, but with data from the browser for the instrument, and with the file's periods.
fn watched(
    file: &ExperimentFile,
    cluster: &Pretend,
    watch: &dyn Fn(&mut Instrument, Micros),
    on: &dyn Fn(&Stop, Event<'_>),
) -> Carried {
    let experiment = Experiment::from_file(file).unwrap();
    let stop = Stop::default();
    let world = ExperimentEnvironment {
        transport: &|_| cluster.clone(),
        clock: cluster.clock.clone(),
        api_key: None,
        stop: stop.clone(),
        id: "x1".into(),
        calibration: None,
        watch,
        before: file.periods.clone(),
        since_start: Micros::ZERO,
    };
    cluster.clock.run(carry_out(&experiment, world, &|event| on(&stop, event))).unwrap().unwrap()
}

fn with(mut file: ExperimentFile, carried: &Carried) -> ExperimentFile {
    file.periods.clone_from(&carried.periods);
    (file.ended, file.trouble) = (Some(carried.ended), carried.trouble.clone());
    file.id = "x1".into();
    file
}

#[test]
fn an_experiment_runs_its_pairs_in_order_and_the_difference_is_found() {
    let cluster = Pretend::new(1.0);
    let seen = RefCell::new(Vec::<Progress>::new());
    let phases = RefCell::new(Vec::new());
    let carried = run(&file(), &cluster, &|_, event| match event {
        Event::Period(progress) => seen.borrow_mut().push(progress),
        Event::Snapshot(live) => {
            let live = live();
            if phases.borrow().last() != Some(&live.phase) {
                phases.borrow_mut().push(live.phase);
            }
        }
        Event::Kept(_) => {}
    });
    assert_eq!(
        (carried.ended, carried.periods.len(), carried.trouble.as_deref()),
        (Ended::Completed, 16, None)
    );
    let order = Experiment::from_file(&file()).unwrap().order;
    for (pair, variants) in carried.periods.chunks(2).enumerate() {
        assert_eq!(variants.iter().map(|p| p.variant as usize).collect::<Vec<_>>(), order[pair]);
        assert!(
            variants
                .iter()
                .all(|p| p.pair as usize == pair && p.attempt == 1 && p.invalid.is_none())
        );
        // Common random numbers: both variants use the pair's seed.
        assert_eq!(variants[0].run.plan.seed, variants[1].run.plan.seed);
        assert_ne!(
            variants[0].run.plan.disable_leader_stickiness,
            variants[1].run.plan.disable_leader_stickiness
        );
        assert_eq!(variants[0].leader, [Some("n1".to_string()), Some("n1".to_string())]);
        assert!((variants[0].run.window.measured_s - 3.0).abs() < 1e-6);
    }
    assert_eq!(seen.borrow().len(), 16);
    let last = seen.borrow()[15].clone();
    assert_eq!((last.done, last.planned, last.pairs, last.good), (15, 16, 8, 7));
    assert_eq!(phases.borrow().iter().filter(|p| **p == Phase::Measuring).count(), 16);

    // Redirects take a millisecond each, so writes take 2 ms instead of 1 without stickiness.
    let view = analyze(&with(file(), &carried)).unwrap();
    let primaries = &view.comparisons[0].primaries;
    let write = primaries.iter().find(|m| m.name == "write p99").unwrap();
    assert_eq!((write.verdict, write.pairs, write.improves), (VerdictName::Different, 8, true));
    let headline = &view.comparisons[0].headline;
    assert!(
        headline.starts_with("Sticky is better: ")
            && headline.contains("writes (p99) are 2.00 times as fast"),
        "{headline}"
    );
    let read = primaries.iter().find(|m| m.name == "read p50").unwrap();
    assert_eq!(read.verdict, VerdictName::NoRelevantDifference);

    // A saved experiment is the same after reading it again, and its file is identical the second
    // time.
    let experiment = Experiment::from_file(&file()).unwrap();
    let about =
        About { id: "x1".into(), started_at: "2026-01-01T00:00:00Z".into(), ..About::default() };
    let (written, view) = finish(&experiment, carried, about).unwrap();
    let json = serde_json::to_vec(&written).unwrap();
    let (again, seen) = open(&json).unwrap();
    assert!(again == written && serde_json::to_vec(&again).unwrap() == json);
    assert!(seen.comparisons == view.comparisons && again.comparisons == view.comparisons);
    assert_eq!((view.periods.len(), view.pairs_used), (16, 8));
}

#[test]
fn a_leader_change_stays_in_and_is_told() {
    let cluster = Pretend::new(5.0);
    // Another node leads from the middle of the fifth period on.
    let periods = Cell::new(0);
    let carried = run(&file(), &cluster, &|_, event| match event {
        Event::Period(_) => periods.set(periods.get() + 1),
        Event::Snapshot(live) if periods.get() == 5 && live().phase == Phase::Measuring => {
            cluster.state.leader.set(2);
        }
        Event::Snapshot(_) | Event::Kept(_) => {}
    });
    assert_eq!(carried.periods.len(), 16);
    assert!(carried.periods.iter().all(|p| p.invalid.is_none()));
    let view = analyze(&with(file(), &carried)).unwrap();
    assert_eq!(view.pairs_used, 8);
    let reported = view.notes.iter().any(|n| n.contains("the leader changed in 1 period"));
    assert!(reported, "{:?}", view.notes);
}

#[test]
fn a_period_on_a_busy_machine_counts_and_the_answer_says_it() {
    let cluster = Pretend::new(5.0);
    // fwit's timers are 60 ms late in every second heartbeat.
    let late = Cell::new(false);
    let watch = |instrument: &mut Instrument, now: Micros| {
        late.set(!late.get());
        let due = if late.get() { now - Micros(60_000) } else { now };
        (0..8).for_each(|_| instrument.heartbeat(due, now));
    };
    let carried = watched(&file(), &cluster, &watch, &|_, _| {});
    assert_eq!((carried.ended, carried.periods.len()), (Ended::Completed, 16));
    assert!(carried.periods.iter().all(|p| p.invalid.is_none()));
    let view = analyze(&with(file(), &carried)).unwrap();
    assert_eq!(view.pairs_used, 8);
    let headline = &view.comparisons[0].headline;
    assert!(headline.contains("This machine was busy: times are up to 60"), "{headline}");
    // Reads take 5 ms with both variants, but the delay could hide a difference.
    let read = view.comparisons[0].primaries.iter().find(|m| m.name == "read p99").unwrap();
    assert_eq!(read.verdict, VerdictName::Inconclusive, "{read:?}");
    assert!(read.text.contains("undecided, because this machine delayed requests"), "{read:?}");
    let check = view.checks.iter().find(|check| check.detail == read.text).unwrap();
    assert_eq!(check.status, fwit_report::checks::CheckStatus::Inconclusive);
}

#[test]
fn periods_without_answers_count_as_the_worst() {
    let cluster = Pretend::new(5.0);
    let plan = file();
    let periods = Cell::new(0);
    let second = Experiment::from_file(&plan).unwrap();
    let carried = run(&plan, &cluster, &|_, event| {
        if let Event::Period(progress) = event {
            periods.set(periods.get() + 1);
            // All requests of the second variant fail, except in one pair.
            let fails = progress.variant == 1 && progress.pair != 3;
            cluster.state.always.set(fails.then_some((500, 10)));
        }
    });
    assert_eq!((periods.get(), second.pairs()), (16, 8));
    let view = analyze(&with(plan, &carried)).unwrap();
    assert_eq!(view.pairs_used, 8);
    let read = &view.comparisons[0].primaries[1];
    assert!(read.verdict.is_difference() && !read.improves, "{read:?}");
    assert!(view.notes.iter().any(|n| n.contains("requests that were given up")));
}

/// An extension continues the experiment, with a new random order and later times.
#[test]
fn pairs_can_be_added_and_an_experiment_that_was_cut_off_goes_on() {
    let cluster = Pretend::new(1.0);
    let mut file = file();
    file.design.extendable = true;
    let file = Experiment::from_file(&file).unwrap().file;
    let whole = run(&file, &cluster, &|_, _| {});
    let first = with(file, &whole);
    let mut longer = extend(&first, 3).unwrap();
    longer.design.order = Experiment::from_file(&longer).unwrap().file.design.order;
    let claims = RefCell::new(Vec::new());
    let carried = run(&longer, &cluster, &|_, event| {
        if let Event::Period(progress) = event {
            claims.replace(progress.claims);
        }
    });
    assert_eq!((carried.periods.len(), carried.ended), (22, Ended::Completed));
    assert_eq!(carried.periods[..16], whole.periods[..]);
    assert!(carried.periods.windows(2).all(|w| w[0].started_s < w[1].started_s));
    assert!(carried.periods[16..].iter().all(|p| p.pair >= 8 && p.attempt == 1));
    let view = analyze(&with(longer, &carried)).unwrap();
    assert_eq!(view.pairs_used, 11);
    let m = &view.comparisons[0].primaries[4];
    assert!(!m.p_valid && m.e.unwrap() > 100.0 && m.verdict.is_difference(), "{m:?}");
    assert!(view.notes.iter().any(|n| n.starts_with("Pairs were added after a look at 8")));
    // This verdict was already reported during the experiment.
    assert!(claims.borrow().iter().any(|c| c.metric == m.name && c.verdict.is_difference()));

    // The experiment is interrupted in its fourth pair. Only that pair is run again.
    let mut cut = first;
    cut.periods.truncate(7);
    let rest = run(&cut, &cluster, &|_, _| {});
    assert_eq!(rest.periods.len(), 7 + 2 * 5);
    assert_eq!((rest.periods[7].pair, rest.periods[7].attempt), (3, 2));
}

#[test]
fn it_can_stop_when_a_metric_is_decided() {
    let cluster = Pretend::new(1.0);
    let mut file = file();
    (file.design.pairs, file.design.extendable) = (40, true);
    file.design.stop_when_decided = Some("write p99".into());
    let carried = run(&file, &cluster, &|_, _| {});
    let pairs = carried.periods.len() / 2;
    assert!((8..20).contains(&pairs) && carried.ended == Ended::Completed, "{pairs}");
    let view = analyze(&with(file, &carried)).unwrap();
    let write = &view.comparisons[0].primaries[4];
    assert!(write.verdict.is_difference() && !write.p_valid, "{write:?}");
}

#[test]
fn stop_keeps_the_pairs_that_are_finished() {
    let cluster = Pretend::new(5.0);
    let periods = Cell::new(0);
    let carried = run(&file(), &cluster, &|stop, event| match event {
        Event::Period(_) => periods.set(periods.get() + 1),
        Event::Snapshot(_) if periods.get() == 6 => stop.stop(),
        Event::Snapshot(_) | Event::Kept(_) => {}
    });
    assert_eq!((carried.ended, carried.periods.len()), (Ended::Stopped, 5));
    let view = analyze(&with(file(), &carried)).unwrap();
    assert_eq!(view.pairs_used, 2);
    assert!(view.comparisons[0].headline.contains("Not enough pairs for an answer: 2 count"));
    assert_eq!(view.periods[4].excluded.as_deref(), Some("its pair was not finished"));
}

#[test]
fn a_cluster_that_does_not_answer_is_told_at_once() {
    let experiment = Experiment::from_file(&file()).unwrap();
    let dead = Pretend::new(5.0);
    dead.state.dies_at.set(Some(Micros::ZERO));
    let mut single_node = file();
    single_node.base.cluster.nodes.truncate(1);
    let single_node = Experiment::from_file(&single_node).unwrap();
    assert_eq!(experiment.pairs(), single_node.pairs());
    let world = ExperimentEnvironment {
        transport: &|_| dead.clone(),
        clock: dead.clock.clone(),
        api_key: None,
        stop: Stop::default(),
        id: "x1".into(),
        calibration: None,
        watch: &|_, _| {},
        before: Vec::new(),
        since_start: Micros::ZERO,
    };
    let error = dead.clock.run(carry_out(&single_node, world, &|_| {})).unwrap().unwrap_err();
    assert!(error.to_string().contains("None of the plan's nodes answers"));
}
