//! The load generator's health report: healthy runs have no warnings, and disturbances are reported
//! with their times.

use std::cell::Cell;

use fwit_analysis::run::view::{BrowserCalibration, HealthVerdict};
use fwit_engine::live_run::StopHandle;
use fwit_run_file::health::DisturbanceKind;
use fwit_runner::report::RunMetadata;
use fwit_test_support::test_run::TestRun;

use super::load::run_with_coarse_clock;
use super::*;

fn five_client_plan() -> Plan {
    let mut plan = quick_plan();
    plan.load.clients = 5;
    plan
}

#[test]
fn reports_healthy_run_and_connection_limited_run() {
    let (_, view) = run_on_fake_cluster(five_client_plan(), &FakeCluster::new(20.0), None);
    assert_eq!(
        (view.file.health.verdict, view.file.health.timing_warnings().len()),
        (HealthVerdict::Healthy, 0),
        "{:?}",
        view.file.health
    );
    assert!(view.file.health.annotations.is_empty() && view.file.health.hints().is_empty());
    let (_, view) = run_on_fake_cluster(quick_plan(), &FakeCluster::new(20.0), None);
    assert_eq!(view.file.health.verdict, HealthVerdict::ClientLimited);
    assert_eq!(
        (view.file.health.limits().len(), view.file.health.timing_warnings().len()),
        (1, 0),
        "{:?}",
        view.file.health
    );
}

#[test]
fn warns_about_late_timers_but_not_one_late_heartbeat() {
    // Timers have a resolution of 40 ms, so heartbeats are late again and again.
    let (_, view) =
        run_with_coarse_clock(five_client_plan(), &FakeCluster::new(20.0), 40_000, (0, 0));
    assert!(
        view.file
            .health
            .timing_warnings()
            .iter()
            .any(|s| s.contains("load generator was overloaded")),
        "{:?}",
        view.file.health.timing_warnings()
    );
    let (_, view) = run_with_coarse_clock(
        five_client_plan(),
        &FakeCluster::new(20.0),
        1_000,
        (9_000_000, 9_150_000),
    );
    assert_eq!(view.file.health.timing_warnings(), Vec::<String>::new());
    let late = &view.file.health.annotations;
    assert!(
        late.len() == 1
            && late[0].kind == DisturbanceKind::Late
            && (late[0].at_s - 9.0).abs() < 0.1,
        "{late:?}"
    );
}

#[test]
fn hidden_tab_is_annotated_and_clock_step_is_a_warning() {
    let cluster = FakeCluster::new(20.0);
    let clock = cluster.clock.clone();
    let run = TestRun::new(
        five_client_plan(),
        cluster,
        clock.clone(),
        "r1".into(),
        None,
        StopHandle::default(),
    );
    run.set_calibration(Some(BrowserCalibration {
        requests_per_s: 900.0,
        overhead_p50_us: 900,
        ..BrowserCalibration::default()
    }));
    let ticks = Cell::new(0);
    let ended = clock
        .block_on(run.execute(|run| {
            ticks.set(ticks.get() + 1);
            let mut instrument = run.shared.recording.disturbances.borrow_mut();
            let s = clock.now().0 / 1_000_000;
            instrument.set_disturbance_active(
                DisturbanceKind::Hidden,
                (5..12).contains(&s),
                clock.now(),
            );
            instrument.detect_clock_step(
                clock.now().0 as i64 + if s < 15 { 0 } else { 5_000_000 },
                clock.now(),
            );
        }))
        .unwrap()
        .unwrap();
    let health = run.to_run_file(ended, &RunMetadata::default()).health;
    let hidden = health.annotations.iter().find(|a| a.kind == DisturbanceKind::Hidden).unwrap();
    assert!((hidden.at_s - 5.0).abs() < 0.3 && (hidden.until_s - 12.0).abs() < 0.3, "{hidden:?}");
    // The clock step is the only warning.
    assert_eq!(
        (health.verdict, health.timing_warnings().len()),
        (HealthVerdict::Doubtful, 1),
        "{:?}",
        health.timing_warnings()
    );
    assert!(health.timing_warnings()[0].contains("clock"));
}

#[test]
fn warns_when_near_calibrated_browser_limit() {
    let warnings = |requests_per_s: f64, overhead_p50_us: u64| {
        let cluster = FakeCluster::new(20.0);
        let run = TestRun::new(
            five_client_plan(),
            cluster.clone(),
            cluster.clock.clone(),
            "r1".into(),
            None,
            StopHandle::default(),
        );
        run.set_calibration(Some(BrowserCalibration {
            requests_per_s,
            overhead_p50_us,
            ..BrowserCalibration::default()
        }));
        let ended = cluster.clock.block_on(run.execute(|_| {})).unwrap().unwrap();
        let health = run.to_run_file(ended, &RunMetadata::default()).health;
        Vec::from_iter(health.timing_warnings().into_iter().map(String::from))
    };
    // Five clients with 20 ms latency and 15 ms think time send about 143 requests per second.
    assert_eq!(warnings(400.0, 500), Vec::<String>::new());
    assert!(warnings(200.0, 500)[0].contains("more than half"));
    assert!(warnings(400.0, 2_500)[0].contains("browser overhead"));
}

#[test]
fn hints_that_warm_up_was_too_short() {
    let mut long = five_client_plan();
    long.load.warmup = Micros::ZERO;
    long.load.duration = Micros(60_000_000);
    let cluster = FakeCluster::new(5.0);
    // For the first ten seconds, all requests wait for the end of the stall.
    cluster.state.stall_window.set((Micros(500_000), Micros(10_000_000)));
    let (_, view) = run_on_fake_cluster(long, &cluster, None);
    let hint = view.file.health.hints()[0];
    let first =
        hint.strip_prefix("The first ").and_then(|h| h.split(' ').next()?.parse::<u32>().ok());
    assert!(first.is_some_and(|s| (10..=25).contains(&s)), "{hint}");
}
