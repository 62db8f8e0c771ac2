//! Whole experiments against a fake cluster on a virtual clock, which take milliseconds instead of
//! minutes.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]
#![allow(dead_code, reason = "the pretend cluster is shared with the engine's tests")]

mod error_rates;
mod period_edges;

use std::cell::{Cell, RefCell};

use fwit_analysis::experiment::caveat::ExperimentCaveat;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::{ExperimentProgress, ReportedVerdict};
use fwit_analysis::experiment::{
    Experiment, ExperimentEvent, ExperimentMetadata, ExperimentOutcome, analyze_experiment,
    assemble_experiment_result, extend_experiment, read_and_analyze_experiment,
    stickiness_experiment,
};
use fwit_analysis::run::view::{LiveRunPhase, RunEndReason};
use fwit_engine::live_run::StopHandle;
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_plan::plan::preset_plan;
use fwit_quantities::units::Micros;
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_test_support::erased::{AnyClock, AnyTransport};
use fwit_test_support::test_run::run_experiment;
use fwit_view_model::experiment::stored_sentences::{list_warnings, with_sentences};

use crate::cluster::FakeCluster;

fn sample_experiment_file() -> ExperimentFile {
    let mut plan = preset_plan("quick").unwrap();
    plan.mix.iter_mut().for_each(|(_, weight)| *weight = 1);
    plan.load.clients = 12;
    plan.subscribers = 0;
    let mut file = stickiness_experiment(&plan);
    file.design.pairs = 8;
    file.design.period_s = 4.0;
    file.design.settle_s = 1.0;
    file.design.extendable = false;
    file
}

fn run_on_fake_cluster(
    file: &ExperimentFile,
    cluster: &FakeCluster,
    on_event: &dyn Fn(&StopHandle, ExperimentEvent<'_>),
) -> ExperimentOutcome {
    run_with_tick_hook(file, cluster, &|_, _| {}, on_event)
}

/// Like `run_on_fake_cluster`, but calls `on_tick` to feed browser data to the instrument.
/// Continues from the file's periods.
fn run_with_tick_hook(
    file: &ExperimentFile,
    cluster: &FakeCluster,
    on_tick: &dyn Fn(&mut DisturbanceMonitor, Micros),
    on_event: &dyn Fn(&StopHandle, ExperimentEvent<'_>),
) -> ExperimentOutcome {
    let experiment = Experiment::from_file(file).unwrap();
    let stop = StopHandle::default();
    let env = ExperimentEnvironment {
        inputs: Default::default(),
        transport: &|_| AnyTransport::new(cluster.clone()),
        clock: AnyClock::new(cluster.clock.clone()),
        api_key: None,
        stop: stop.clone(),
        id: "x1".into(),
        calibration: None,
        on_tick,
        finished_periods: file.periods.clone(),
        since_start: Micros::ZERO,
    };
    cluster
        .clock
        .block_on(run_experiment(&experiment, env, &|event| on_event(&stop, event)))
        .unwrap()
        .unwrap()
}

fn file_with_outcome(mut file: ExperimentFile, outcome: &ExperimentOutcome) -> ExperimentFile {
    file.periods.clone_from(&outcome.periods);
    file.ended = Some(outcome.ended);
    file.problem = outcome.error.clone();
    file.id = "x1".into();
    file
}

#[test]
fn an_experiment_runs_its_pairs_in_order_and_the_difference_is_found() {
    let cluster = FakeCluster::new(1.0);
    let seen = RefCell::new(Vec::<ExperimentProgress>::new());
    let phases = RefCell::new(Vec::new());
    let outcome =
        run_on_fake_cluster(&sample_experiment_file(), &cluster, &|_, event| match event {
            ExperimentEvent::PeriodStarted(progress) => seen.borrow_mut().push(progress),
            ExperimentEvent::Snapshot(live) => {
                let live = live();
                if phases.borrow().last() != Some(&live.phase) {
                    phases.borrow_mut().push(live.phase);
                }
            }
            ExperimentEvent::PairFinished(_) => {}
        });
    assert_eq!(
        (outcome.ended, outcome.periods.len(), outcome.error.as_deref()),
        (RunEndReason::Completed, 16, None)
    );
    let order = Experiment::from_file(&sample_experiment_file()).unwrap().order;
    for (pair, variants) in outcome.periods.chunks(2).enumerate() {
        assert_eq!(variants.iter().map(|p| p.variant as usize).collect::<Vec<_>>(), order[pair]);
        assert!(
            variants
                .iter()
                .all(|p| p.pair as usize == pair && p.attempt == 1 && p.invalid.is_none())
        );
        // Common random numbers: both variants use the pair's seed.
        assert_eq!(variants[0].run.plan.seed, variants[1].run.plan.seed);
        assert_ne!(variants[0].run.plan.sticky, variants[1].run.plan.sticky);
        assert_eq!(variants[0].leader, [Some("n1".to_string()), Some("n1".to_string())]);
        assert!((variants[0].run.window.measured_s - 3.0).abs() < 1e-6);
    }
    assert_eq!(seen.borrow().len(), 16);
    let last = seen.borrow()[15].clone();
    assert_eq!((last.done, last.planned, last.pairs, last.finished_pairs), (15, 16, 8, 7));
    assert_eq!(phases.borrow().iter().filter(|p| **p == LiveRunPhase::Measuring).count(), 16);

    // Redirects take a millisecond each, so writes take 2 ms instead of 1 without stickiness.
    let view = analyze_experiment(&file_with_outcome(sample_experiment_file(), &outcome)).unwrap();
    let primaries = &view.judged.variants[0].primaries;
    let write = primaries.iter().find(|m| m.metric().name == "write p99").unwrap();
    assert_eq!(
        (write.tests.verdict, write.tests.pairs, write.judged.estimate.looks_better()),
        (ReportedVerdict::Different, 8, true)
    );
    let headline = stored_headline(&view);
    assert_eq!(headline, "Sticky: writes are 2.0× faster for 7 of 12 clients.");
    let read = primaries.iter().find(|m| m.metric().name == "read p50").unwrap();
    assert_eq!(read.tests.verdict, ReportedVerdict::NoRelevantDifference);

    // A saved experiment is the same after reading it again, and its file is identical the second
    // time.
    let experiment = Experiment::from_file(&sample_experiment_file()).unwrap();
    let about = ExperimentMetadata {
        id: "x1".into(),
        started_at: "2026-01-01T00:00:00Z".into(),
        ..ExperimentMetadata::default()
    };
    let (written, view) = assemble_experiment_result(&experiment, outcome, about).unwrap();
    let json = serde_json::to_vec(&written).unwrap();
    let (again, seen) = read_and_analyze_experiment(&json).unwrap();
    assert!(again == written && serde_json::to_vec(&again).unwrap() == json);
    assert!(seen.comparisons == view.comparisons && again.comparisons == view.comparisons);
    assert_eq!((view.periods.len(), view.pairs_used), (16, 8));
}

#[test]
fn period_with_leader_change_is_included_and_noted() {
    let cluster = FakeCluster::new(5.0);
    // Another node leads from the middle of the fifth period on.
    let periods = Cell::new(0);
    let outcome =
        run_on_fake_cluster(&sample_experiment_file(), &cluster, &|_, event| match event {
            ExperimentEvent::PeriodStarted(_) => periods.set(periods.get() + 1),
            ExperimentEvent::Snapshot(live)
                if periods.get() == 5 && live().phase == LiveRunPhase::Measuring =>
            {
                cluster.state.leader.set(2);
            }
            ExperimentEvent::Snapshot(_) | ExperimentEvent::PairFinished(_) => {}
        });
    assert_eq!(outcome.periods.len(), 16);
    assert!(outcome.periods.iter().all(|p| p.invalid.is_none()));
    let view = analyze_experiment(&file_with_outcome(sample_experiment_file(), &outcome)).unwrap();
    assert_eq!(view.pairs_used, 8);
    let warnings = list_warnings(&view).concat();
    assert!(warnings.contains("the leader changed in 1 period"), "{warnings}");
}

#[test]
fn busy_machine_periods_count_and_verdict_warns() {
    let cluster = FakeCluster::new(5.0);
    // fwit's timers are 60 ms late in every second heartbeat.
    let late = Cell::new(false);
    let on_tick = |instrument: &mut DisturbanceMonitor, now: Micros| {
        late.set(!late.get());
        let due = if late.get() { now - Micros(60_000) } else { now };
        (0..8).for_each(|_| instrument.record_heartbeat(due, now));
    };
    let outcome = run_with_tick_hook(&sample_experiment_file(), &cluster, &on_tick, &|_, _| {});
    assert_eq!((outcome.ended, outcome.periods.len()), (RunEndReason::Completed, 16));
    assert!(outcome.periods.iter().all(|p| p.invalid.is_none()));
    let view = analyze_experiment(&file_with_outcome(sample_experiment_file(), &outcome)).unwrap();
    assert_eq!(view.pairs_used, 8);
    let warning = &list_warnings(&view)[0];
    assert!(warning.contains("The load generator was busy: times are up to 60"), "{warning}");
    // Reads take 5 ms with both variants, but the delay could hide a difference.
    let read =
        view.judged.variants[0].primaries.iter().find(|m| m.metric().name == "read p99").unwrap();
    assert_eq!(read.tests.verdict, ReportedVerdict::Inconclusive, "{read:?}");
    assert!(
        read.tests
            .text
            .contains("can't tell, because the difference is within the browser's delay"),
        "{read:?}"
    );
    let check = view.checks.iter().find(|check| check.detail == read.tests.text).unwrap();
    assert_eq!(check.status, fwit_analysis::checks::CheckStatus::Inconclusive);
}

#[test]
fn periods_with_only_refusals_are_worse_by_their_errors_and_have_no_latency() {
    let cluster = FakeCluster::new(5.0);
    let plan = sample_experiment_file();
    let periods = Cell::new(0);
    let second = Experiment::from_file(&plan).unwrap();
    let outcome = run_on_fake_cluster(&plan, &cluster, &|_, event| {
        if let ExperimentEvent::PeriodStarted(progress) = event {
            periods.set(periods.get() + 1);
            // All requests of the second variant fail, except in one pair.
            let fails = progress.variant == 1 && progress.pair != 3;
            cluster.state.fixed_response.set(fails.then_some((500, 10)));
        }
    });
    assert_eq!((periods.get(), second.pair_count()), (16, 8));
    let view = analyze_experiment(&file_with_outcome(plan, &outcome)).unwrap();
    assert_eq!(view.pairs_used, 8);
    let is_failed = |check: &fwit_analysis::checks::Check| {
        check.kind == fwit_analysis::checks::CheckKind::Comparison
            && check.status == fwit_analysis::checks::CheckStatus::Failed
    };
    assert!(view.checks.iter().any(is_failed), "{:#?}", view.checks);
    let mut metrics = view.judged.variants[0].primaries.iter();
    assert!(!metrics.any(|it| it.tests.id == "read.p50" && it.tests.verdict.is_difference()));
}

/// An extension continues the experiment, with a new random order and later times.
#[test]
fn experiment_can_be_extended_and_resumed() {
    let cluster = FakeCluster::new(1.0);
    let mut file = sample_experiment_file();
    file.design.extendable = true;
    let file = Experiment::from_file(&file).unwrap().file;
    let whole = run_on_fake_cluster(&file, &cluster, &|_, _| {});
    let first = file_with_outcome(file, &whole);
    let mut longer = extend_experiment(&first, 3).unwrap();
    longer.design.order = Experiment::from_file(&longer).unwrap().file.design.order;
    let claims = RefCell::new(Vec::new());
    let outcome = run_on_fake_cluster(&longer, &cluster, &|_, event| {
        if let ExperimentEvent::PeriodStarted(progress) = event {
            claims.replace(progress.claims);
        }
    });
    assert_eq!((outcome.periods.len(), outcome.ended), (22, RunEndReason::Completed));
    assert_eq!(outcome.periods[..16], whole.periods[..]);
    assert!(outcome.periods.windows(2).all(|w| w[0].started_s < w[1].started_s));
    assert!(outcome.periods[16..].iter().all(|p| p.pair >= 8 && p.attempt == 1));
    let view = analyze_experiment(&file_with_outcome(longer, &outcome)).unwrap();
    assert_eq!(view.pairs_used, 11);
    let m = &view.judged.variants[0].primaries[4];
    assert!(
        !m.tests.are_p_values_valid
            && m.tests.e.unwrap() > 100.0
            && m.tests.verdict.is_difference(),
        "{m:?}"
    );
    assert!(view.judged.caveats.contains(&ExperimentCaveat::AddedPairs));
    // This verdict was already reported during the experiment.
    assert!(
        claims.borrow().iter().any(|c| c.metric == m.metric().name && c.verdict.is_difference())
    );

    // The experiment is interrupted in its fourth pair. Only that pair is run again.
    let mut cut = first;
    cut.periods.truncate(7);
    let rest = run_on_fake_cluster(&cut, &cluster, &|_, _| {});
    assert_eq!(rest.periods.len(), 7 + 2 * 5);
    assert_eq!((rest.periods[7].pair, rest.periods[7].attempt), (3, 2));
}

#[test]
fn stops_early_when_metric_is_decided() {
    let cluster = FakeCluster::new(1.0);
    let mut file = sample_experiment_file();
    file.design.pairs = 40;
    file.design.extendable = true;
    file.design.stop_when_decided = Some("write p99".into());
    let outcome = run_on_fake_cluster(&file, &cluster, &|_, _| {});
    let pairs = outcome.periods.len() / 2;
    assert!((8..20).contains(&pairs) && outcome.ended == RunEndReason::Completed, "{pairs}");
    let view = analyze_experiment(&file_with_outcome(file, &outcome)).unwrap();
    let write = &view.judged.variants[0].primaries[4];
    assert!(write.tests.verdict.is_difference() && !write.tests.are_p_values_valid, "{write:?}");
}

#[test]
fn stop_keeps_the_pairs_that_are_finished() {
    let cluster = FakeCluster::new(5.0);
    let periods = Cell::new(0);
    let outcome =
        run_on_fake_cluster(&sample_experiment_file(), &cluster, &|stop, event| match event {
            ExperimentEvent::PeriodStarted(_) => periods.set(periods.get() + 1),
            ExperimentEvent::Snapshot(_) if periods.get() == 6 => stop.request_stop(),
            ExperimentEvent::Snapshot(_) | ExperimentEvent::PairFinished(_) => {}
        });
    assert_eq!((outcome.ended, outcome.periods.len()), (RunEndReason::Stopped, 5));
    let view = analyze_experiment(&file_with_outcome(sample_experiment_file(), &outcome)).unwrap();
    assert_eq!(view.pairs_used, 2);
    assert!(stored_headline(&view).contains("Not enough pairs for a verdict: 2 of 6"));
    assert_eq!(view.periods[4].excluded.as_deref(), Some("its pair was not finished"));
}

#[test]
fn unreachable_cluster_fails_immediately() {
    let experiment = Experiment::from_file(&sample_experiment_file()).unwrap();
    let dead = FakeCluster::new(5.0);
    dead.state.dies_at.set(Some(Micros::ZERO));
    let mut single_node = sample_experiment_file();
    single_node.base.cluster.nodes.truncate(1);
    let single_node = Experiment::from_file(&single_node).unwrap();
    assert_eq!(experiment.pair_count(), single_node.pair_count());
    let env = ExperimentEnvironment {
        inputs: Default::default(),
        transport: &|_| AnyTransport::new(dead.clone()),
        clock: AnyClock::new(dead.clock.clone()),
        api_key: None,
        stop: StopHandle::default(),
        id: "x1".into(),
        calibration: None,
        on_tick: &|_, _| {},
        finished_periods: Vec::new(),
        since_start: Micros::ZERO,
    };
    let error =
        dead.clock.block_on(run_experiment(&single_node, env, &|_| {})).unwrap().unwrap_err();
    assert!(error.to_string().contains("None of the plan's nodes responds"));
}

/// The sentence that the file stores.
pub fn stored_headline(view: &fwit_analysis::experiment::view::ExperimentView) -> String {
    let (file, _) = with_sentences((sample_experiment_file(), view.clone()));
    serde_json::to_value(&file.comparisons).unwrap()[0]["headline"].as_str().unwrap().into()
}
