//! Tests of changing load, thresholds that end a run, and open load on a clock with coarse timers.

use std::cell::Cell;
use std::future::Future;

use fwit_analysis::run::view::HealthVerdict;
use fwit_analysis::run::view::Percentile;
use fwit_engine::environment::Clock;
use fwit_engine::live_run::StopHandle;
use fwit_engine::sim::clock::VirtualClock;
use fwit_plan::plan::stages;
use fwit_run_file::health::DisturbanceKind;
use fwit_runner::report::RunMetadata;
use fwit_test_support::test_run::TestRun;

use super::*;

/// A clock whose timers fire only at multiples of `step`, and not during `stall`.
#[derive(Clone, Debug)]
pub struct CoarseClock {
    pub inner: VirtualClock,
    pub step: u64,
    pub stall: (u64, u64),
}

impl Clock for CoarseClock {
    fn now(&self) -> Micros {
        self.inner.now()
    }

    fn sleep_until(&self, at: Micros) -> impl Future<Output = ()> {
        let at = if at > self.now() { at.0.div_ceil(self.step) * self.step } else { at.0 };
        let at = if (self.stall.0..self.stall.1).contains(&at) { self.stall.1 } else { at };
        self.inner.sleep_until(Micros(at))
    }
}

/// Runs a plan on a [`CoarseClock`].
pub fn run_with_coarse_clock(
    plan: Plan,
    cluster: &FakeCluster,
    timer_step_us: u64,
    stall_range_us: (u64, u64),
) -> (RunFile, RunView) {
    let clock =
        CoarseClock { inner: cluster.clock.clone(), step: timer_step_us, stall: stall_range_us };
    let run = TestRun::new(plan, cluster.clone(), clock, "r1".into(), None, StopHandle::default());
    let sent = Cell::new(0);
    let ended = cluster
        .clock
        .block_on(run.execute(|run| {
            let live = run.live_snapshot(sent.get());
            sent.set(sent.get() + live.view.seconds.len());
        }))
        .unwrap()
        .unwrap();
    let file = run.to_run_file(ended, &RunMetadata::default());
    let (_, view) = run::read_run_with_view(&serde_json::to_vec(&file).unwrap()).unwrap();
    (file, view)
}

fn open_model_plan(rate_per_s: f64) -> Plan {
    let mut open = quick_plan();
    open.load.model = LoadModel::Open { rate_per_s, arrivals: ArrivalDistribution::Poisson };
    open.load.warmup = Micros(1_000_000);
    open.load.duration = Micros(10_000_000);
    open.load.clients = 200;
    for (i, node) in open.cluster.nodes.iter_mut().enumerate() {
        let address = |l: usize| format!("http://l{l}.localhost:{}", 7_101 + i);
        node.extra_addresses =
            (0..9).map(|l| fwit_plan::plan::BaseUrl::parse(&address(l)).unwrap()).collect();
    }
    open
}

#[test]
fn stages_add_and_remove_clients_between_requests() {
    let mut staged = quick_plan();
    staged.load.stages = stages::parse_stages("0→40 in 10s, 40 for 10s, 5 for 10s").unwrap();
    staged.load.clients = 40;
    staged.load.warmup = Micros(4_000_000);
    staged.load.duration = Micros(26_000_000);
    for node in 0..staged.cluster.nodes.len() {
        let port = 7_101 + node;
        let address = |l: usize| {
            fwit_plan::plan::BaseUrl::parse(&format!("http://l{l}.localhost:{port}")).unwrap()
        };
        staged.cluster.nodes[node].extra_addresses = (0..9).map(address).collect();
    }
    let (file, view) = run_on_fake_cluster(staged, &FakeCluster::new(20.0), None);
    let rate = |s: usize| f64::from(view.seconds[s].successes);
    // With 20 ms latency and 15 ms think time, a client sends about 28 requests per second.
    for (second, expected) in [(5, 22.0), (15, 40.0), (25, 5.0)] {
        assert!((rate(second) / expected - 28.5).abs() < 3.0, "{second}: {}", rate(second));
        assert_eq!(view.seconds[second].target, Some(expected as f32));
    }
    assert_eq!(
        view.total.errors() + view.total.outcome_count(RequestOutcome::Aborted),
        view.total.outcome_count(RequestOutcome::Aborted)
    );
    assert!(
        view.total.outcome_count(RequestOutcome::Aborted) <= 5,
        "no request is cut when the load falls"
    );
    assert!(
        (view.file.concurrency.littles_law_ratio.unwrap() - 1.0).abs() < 0.02,
        "{:?}",
        view.file.concurrency
    );
    assert!(view.seconds.iter().skip(6).all(|s| (s.littles_law_ratio.unwrap() - 1.0).abs() < 0.1));
    assert_eq!((file.window.warmup_s, file.window.measured_s), (4.0, 26.0));
    assert!(view.file.health.hints().is_empty(), "a load that changes is no warm-up");
}

#[test]
fn an_open_ramp_keeps_its_schedule() {
    let mut staged = open_model_plan(1.0);
    staged.load.stages = stages::parse_stages("0→200 in 5s, 200 for 6s").unwrap();
    let (file, view) = run_on_fake_cluster(staged, &FakeCluster::new(5.0), None);
    assert!((f64::from(view.seconds[9].successes) - 200.0).abs() < 60.0);
    let due = file.concurrency.due.unwrap() as f64;
    assert!((due - 1_700.0).abs() < 130.0, "{due}");
    assert_eq!(
        view.file.health.verdict,
        HealthVerdict::Healthy,
        "{:?}",
        view.file.health.timing_warnings()
    );
}

#[test]
fn only_aborting_thresholds_stop_the_run() {
    let run_with = |texts: &[&str]| {
        let mut plan = open_model_plan(100.0);
        let parse =
            |t: &&str| fwit_plan::plan::threshold::parse_threshold(t, &["get", "set"]).unwrap();
        plan.thresholds = texts.iter().map(parse).collect();
        run_on_fake_cluster(plan, &FakeCluster::new(30.0), None)
    };
    let (file, view) =
        run_with(&["service.p50 < 50ms", "get.service.p50 < 10ms", "errors < 1%", "rate > 80/s"]);
    assert_eq!(file.ended, RunEndReason::Completed);
    let passed: Vec<_> = view.file.thresholds.iter().map(|t| (t.pass, t.stopped)).collect();
    assert_eq!(
        passed,
        [(Some(true), false), (Some(false), false), (Some(true), false), (Some(true), false)]
    );
    assert!((view.file.thresholds[0].value.unwrap() - 30.0).abs() < 0.1);

    let (file, view) = run_with(&["service.p50 < 50ms", "abort: service.p50 < 10ms"]);
    assert_eq!((file.ended, view.file.thresholds[1].stopped), (RunEndReason::Stopped, true));
    assert!(file.window.measured_s < 6.0, "{:?}", file.window);
    let message = &view.file.thresholds[1].value_text;
    assert!(
        message.contains("p50 at least 30.") && message.ends_with("the limit 10.0 ms"),
        "{message}"
    );

    // A threshold that is not certainly exceeded does not end the run, whatever its final value is.
    let (file, view) = run_with(&["abort: rate > 99/s", "abort: errors < 1%"]);
    assert_eq!(file.ended, RunEndReason::Completed, "{:?}", view.file.thresholds);
    let (file, view) = run_with(&["abort: rate > 200/s"]);
    assert_eq!((file.ended, view.file.thresholds[0].stopped), (RunEndReason::Stopped, true));
    assert!(
        view.file.thresholds[0].value_text.contains("rate at most 1"),
        "{:?}",
        view.file.thresholds
    );
}

#[test]
fn high_open_rate_keeps_schedule_with_4_ms_timers() {
    let cluster = FakeCluster::new(5.0);
    let (file, view) = run_with_coarse_clock(open_model_plan(1_000.0), &cluster, 4_000, (0, 0));
    assert!((view.file.concurrency.offered_per_s.unwrap() - 1_000.0).abs() < 40.0);
    assert_eq!(
        view.total.issued + file.warmup_totals.values().map(|c| c.issued).sum::<u64>(),
        file.concurrency.due.unwrap()
    );
    // A request is issued at the next tick after its due time: 2 ms later on average, never more
    // than 4.
    let wait = view.total.wait;
    assert!(wait.max_us <= 4_010 && (wait.mean_us - 2_000.0).abs() < 200.0, "{wait:?}");
    assert!(
        view.file.health.timing_warnings().is_empty(),
        "{:?}",
        view.file.health.timing_warnings()
    );
}

#[test]
fn warns_when_offered_rate_is_not_reached() {
    let mut plan = open_model_plan(500.0);
    plan.cluster.nodes.iter_mut().for_each(|n| n.extra_addresses.clear());
    let (_, view) = run_on_fake_cluster(plan, &FakeCluster::new(50.0), None);
    let warning = view.file.health.timing_warnings()[0];
    assert!(warning.starts_with("Offered 49") || warning.starts_with("Offered 50"), "{warning}");
    assert!(
        warning.contains("reached 1") && warning.contains("browser's connection limit"),
        "{warning}"
    );
    assert_ne!(view.file.health.verdict, HealthVerdict::Healthy);
}

#[test]
fn arrivals_at_full_queue_are_dropped_and_counted() {
    let mut plan = open_model_plan(500.0);
    plan.load.queue_max = 40;
    plan.cluster.nodes.iter_mut().for_each(|n| n.extra_addresses.clear());
    let (file, view) = run_on_fake_cluster(plan.clone(), &FakeCluster::new(50.0), None);
    let issued: u64 =
        file.totals.values().chain(file.warmup_totals.values()).map(|c| c.issued).sum();
    let due = file.concurrency.due.unwrap();
    let dropped = file.concurrency.dropped;
    // Requests that were neither issued nor dropped were still waiting when the load ended.
    assert_eq!(due - dropped - issued, 40);
    assert!(dropped > 2_000, "{dropped}");
    assert!(view.file.concurrency.waiting < 41.0, "{:?}", view.file.concurrency);
    // With six at a time and 50 ms each, a queue of 40 takes a third of a second.
    assert!(view.total.wait.max_us < 450_000, "{:?}", view.total.wait);
    let warning = view.file.health.timing_warnings()[0];
    assert!(
        warning.contains("were dropped when they were due: 40 were already waiting"),
        "{warning}"
    );
    // With a queue that is long enough, nothing is dropped, and the file omits the field.
    plan.load.queue_max = 100_000;
    let (file, _) = run_on_fake_cluster(plan, &FakeCluster::new(50.0), None);
    assert_eq!(file.concurrency.dropped, 0);
    assert!(!serde_json::to_string(&file).unwrap().contains("dropped"));
}

#[test]
fn open_load_catches_up_after_engine_stall() {
    let cluster = FakeCluster::new(5.0);
    let (file, view) =
        run_with_coarse_clock(open_model_plan(200.0), &cluster, 1_000, (4_000_000, 6_000_000));
    let issued: u64 =
        file.totals.values().chain(file.warmup_totals.values()).map(|c| c.issued).sum();
    assert_eq!(Some(issued), file.concurrency.due, "what was due in the stall is sent after it");
    assert!(view.total.response.at_us[Percentile::P99] > 1_700_000, "{:?}", view.total.response);
    let stalls: Vec<_> = view
        .file
        .health
        .annotations
        .iter()
        .filter(|a| a.kind == DisturbanceKind::StoodStill)
        .collect();
    assert!(
        stalls.len() == 1 && (stalls[0].until_s - stalls[0].at_s - 2.0).abs() < 0.05,
        "{stalls:?}"
    );
    assert!(
        view.file.health.timing_warnings().iter().any(|s| s.contains("was frozen")),
        "{:?}",
        view.file.health.timing_warnings()
    );
}
