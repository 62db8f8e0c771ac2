//! Whole runs of the engine against a fake cluster on a virtual clock, which take milliseconds
//! instead of minutes.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

mod capacity;
mod chaos;
mod cluster_model;
mod correctness;
mod health;
mod load;
mod mva;
mod queueing;
mod recovery;
mod redirects;
mod replicas;
mod rolling;
mod routing;
mod select;
mod sim;
mod slowest;
mod statuses;
mod termination;
mod trust;

use std::cell::{Cell, RefCell};
use std::pin::pin;

use futures_util::future::{Either, select};
use fwit_analysis::run;
use fwit_analysis::run::view::{Measure, Percentile, RunEndReason, RunView};
use fwit_engine::environment::Clock;
use fwit_engine::live_run::{RunStartError, StopHandle};
use fwit_plan::plan::{ArrivalDistribution, BaseUrl, LoadModel, Plan, Routing, preset_plan};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::RunFileError;
use fwit_run_file::format::RunFile;
use fwit_runner::early_stop::ThresholdCheckHistory;
use fwit_runner::report::RunMetadata;
use fwit_test_support::test_run::TestRun;

use crate::cluster::{self, FakeCluster};

/// With all operations. Without a cleanup, so that the cluster sees only the requests of the load.
fn quick_plan() -> Plan {
    let mut plan = preset_plan("quick").unwrap();
    plan.switches.cleanup = Some(false);
    plan.mix.iter_mut().for_each(|(_, weight)| *weight = 1);
    plan
}

fn run_on_fake_cluster(
    plan: Plan,
    cluster: &FakeCluster,
    stop_at: Option<Micros>,
) -> (RunFile, RunView) {
    try_run_with_api_key(None, plan, cluster, stop_at).unwrap()
}

/// Runs a plan, with or without an API key, and asserts the invariants of the resulting file.
fn try_run_with_api_key(
    key: Option<&str>,
    plan: Plan,
    cluster: &FakeCluster,
    stop_at: Option<Micros>,
) -> Result<(RunFile, RunView), RunStartError> {
    let stop = StopHandle::default();
    let clock = cluster.clock.clone();
    let key = key.map(ToString::to_string);
    let run = TestRun::new(plan, cluster.clone(), clock, "r1".into(), key, stop.clone());
    let sent = Cell::new(0);
    let early_stop = RefCell::new(ThresholdCheckHistory::default());
    let work = run.execute(|run| {
        let live = run.live_snapshot(sent.get());
        sent.set(sent.get() + live.view.seconds.len());
        run.enforce_abort_thresholds(&live, &mut early_stop.borrow_mut());
    });
    let stopper = async {
        if let Some(at) = stop_at {
            cluster.clock.sleep_until(at).await;
            stop.request_stop();
        }
        std::future::pending::<()>().await;
    };
    let both = async {
        match select(pin!(work), pin!(stopper)).await {
            Either::Left((ended, _)) => ended,
            Either::Right(_) => unreachable!("the hand never leaves"),
        }
    };
    let ended = cluster.clock.block_on(both).unwrap()?;
    let file = run.to_run_file(ended, &RunMetadata::default());
    // A saved run is the same after reading it again.
    let json = serde_json::to_vec(&file).unwrap();
    let (again, view) = run::read_run_with_view(&json).unwrap();
    assert_eq!(again, file);
    for (op, counts) in file.totals.iter().chain(&file.warmup_totals) {
        assert!(counts.outcomes_sum_to_issued(), "{op}: {counts:?}");
    }
    for measure in [Measure::Service, Measure::Cluster] {
        let count: u64 =
            file.latency.iter().filter(|l| l.measure == measure).map(|l| l.count).sum();
        assert_eq!(count, view.total.successes(), "{measure:?}");
    }
    // Every request that was due in the window has a response time, a bound, or failed.
    let littles_law = view.file.concurrency.littles_law_ratio;
    assert!(littles_law.is_none_or(|ratio| (ratio - 1.0).abs() < 0.02), "{littles_law:?}");
    Ok((file, view))
}

fn total_issued(file: &RunFile) -> u64 {
    file.totals.values().chain(file.warmup_totals.values()).map(|c| c.issued).sum()
}

#[test]
fn sticky_clients_stay_on_leader_after_first_redirect() {
    let cluster = FakeCluster::new(5.0);
    let (file, view) = run_on_fake_cluster(quick_plan(), &cluster, None);
    let arrived: u64 = cluster.state.arrived.borrow().values().sum();
    assert!(file.clients.iter().all(|e| e.sticky_node.as_deref().unwrap_or(&e.home) == "n1"));
    // Only the first write of a client whose node is not the leader is redirected.
    let elsewhere = file.clients.iter().filter(|e| e.home != "n1").count() as u64;
    assert_eq!(cluster.state.redirects.get(), elsewhere);
    assert_eq!(
        arrived,
        total_issued(&file) + elsewhere,
        "every hop that the cluster saw is counted"
    );
    assert_eq!((file.ended, view.total.errors()), (RunEndReason::Completed, 0));
    // The leader has one address, and thus six connections, for which the plan's fifty clients
    // wait.
    assert!((5.9..6.01).contains(&view.file.concurrency.effective), "{:?}", view.file.concurrency);
    assert!(view.file.concurrency.waiting > 25.0 && !view.file.health.limits().is_empty());
    assert_eq!(cluster.state.max_in_flight.get(), 6);
    // The service time is the cluster's 5 ms, independent of the queue. The response time includes
    // the wait.
    let service = view.total.service;
    let response = view.total.response;
    assert!(service.at_us.iter().all(|v| v.abs_diff(5_000) <= 5), "{service:?}");
    assert!(response.at_us[Percentile::P50] > 25_000, "{response:?}");
    assert!((view.file.concurrency.littles_law_ratio.unwrap() - 1.0).abs() < 0.02);
}

#[test]
fn a_leader_found_by_a_redirect_keeps_its_base_path() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.base_path.set("/insi");
    let mut plan = quick_plan();
    plan.cluster.nodes.truncate(1);
    plan.cluster.nodes[0].name = "n2".into();
    plan.cluster.nodes[0].url = BaseUrl::parse("http://127.0.0.1:7102/insi").unwrap();
    let (file, view) = run_on_fake_cluster(plan, &cluster, None);
    let nodes: Vec<_> = file.nodes.iter().map(|n| (n.url.as_str(), n.discovered)).collect();
    let leader = ("http://127.0.0.1:7101/insi", true);
    assert_eq!(nodes, [("http://127.0.0.1:7102/insi", false), leader]);
    assert!(file.clients.iter().any(|e| e.sticky_node.as_deref() == Some(leader.0)));
    assert_eq!(view.total.outcome_count(RequestOutcome::NotFound), 0);
}

#[test]
fn finds_latency_groups_and_names_them_by_role() {
    // A write at a follower is redirected, which costs a millisecond; reads cost the same
    // everywhere.
    let plan = || Plan { routing: Routing::HOME, ..quick_plan() };
    let (file, view) = run_on_fake_cluster(plan(), &FakeCluster::new(3.0), None);
    let at_leader = file.clients.iter().filter(|e| e.home == "n1").count();
    let latency_groups = &view.latency_groups;
    assert_eq!(latency_groups.by.as_deref(), Some("writes"));
    let others = file.clients.len() - at_leader;
    assert_eq!(
        latency_groups.headline,
        format!(
            "Two groups of clients: {at_leader} on n1 (leader) and {others} on n2, n3 (followers)."
        )
    );
    assert!(
        latency_groups.details[0].contains("writes 1.3 times faster (3.00 ms instead of 4.00)"),
        "{latency_groups:?}"
    );
    for (client, group) in view.clients.iter().zip(&latency_groups.of_client) {
        assert_eq!(*group, Some(u32::from(client.home != "n1")), "{}", client.name);
    }
    let set = latency_groups.requests.iter().find(|r| r.op == "set").unwrap();
    assert!(set.labels[0].explains_latency_groups() && set.labels[0].eta_squared > 0.99, "{set:?}");
    let sticky = run_on_fake_cluster(
        Plan { routing: Routing::STICKY_NODE, ..plan() },
        &FakeCluster::new(3.0),
        None,
    )
    .1;
    assert!(
        !sticky.latency_groups.has_multiple_groups()
            && sticky.latency_groups.headline.starts_with("All clients"),
        "{}",
        sticky.latency_groups.headline
    );
}

#[test]
fn same_seed_reproduces_the_run() {
    let runs: Vec<_> =
        (0..2).map(|_| run_on_fake_cluster(quick_plan(), &FakeCluster::new(3.0), None).0).collect();
    assert_eq!(runs[0], runs[1]);
    let other =
        run_on_fake_cluster(Plan { seed: 2, ..quick_plan() }, &FakeCluster::new(3.0), None).0;
    assert_ne!(runs[0].totals, other.totals);
}

#[test]
fn clients_fail_over_to_new_leader_and_errors_are_classified() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.dies_at.set(Some(Micros(10_000_000)));
    let (file, view) = run_on_fake_cluster(quick_plan(), &cluster, None);
    assert!(
        file.clients.iter().all(|e| e.sticky_node.as_deref().unwrap_or(&e.home) == "n3"),
        "all end on the new leader"
    );
    assert!(view.total.outcome_count(RequestOutcome::Network) > 0);
    assert!(
        view.file
            .errors
            .iter()
            .all(|e| matches!(e.outcome, RequestOutcome::Network | RequestOutcome::Unavailable)),
        "{:?}",
        view.file.errors
    );
    assert!(view.file.errors.iter().any(|e| e.text == "Failed to fetch" && !e.samples.is_empty()));
    let after = view.seconds.iter().filter(|s| s.t_s >= 13 && s.t_s < 20);
    assert!(
        after.clone().count() == 7 && after.clone().all(|s| s.errors == 0 && s.successes > 500)
    );
}

#[test]
fn stopping_at_any_moment_gives_a_valid_run() {
    for at_ms in [0.0, 700.0, 2_600.0, 7_777.0] {
        let (file, view) = run_on_fake_cluster(
            quick_plan(),
            &FakeCluster::new(40.0),
            Some(Micros::from_millis(at_ms)),
        );
        assert_eq!(file.ended, RunEndReason::Stopped);
        assert!(file.window.measured_s < 8.5 && view.seconds.len() < 12);
        if at_ms > 2_500.0 {
            assert!(
                view.total.outcome_count(RequestOutcome::Aborted) > 0,
                "what was in flight is aborted"
            );
            assert!(
                (file.window.measured_s - (at_ms / 1e3 - 2.0)).abs() < 0.1,
                "{:?}",
                file.window
            );
        }
    }
}

#[test]
fn slow_responses_time_out_and_late_timings_are_matched() {
    let cluster = FakeCluster::new(500.0);
    let mut slow = quick_plan();
    slow.load.timeout = Micros(100_000);
    let (_, view) = run_on_fake_cluster(slow, &cluster, None);
    assert_eq!(view.total.successes(), 0);
    assert!(view.total.outcome_count(RequestOutcome::Timeout) > 500);
    let limit = fwit_quantities::units::Micros::from_millis(view.file.plan.load.timeout_ms);
    assert_eq!(
        view.file.errors[0].text,
        format!("no response within the timeout of {limit} (--timeout)")
    );

    let (_, view) = run_on_fake_cluster(quick_plan(), &FakeCluster::new(20.0), None);
    assert_eq!(view.file.time_sources.page_clock, 0, "late wire times are not lost");
    let cluster = FakeCluster::new(20.0);
    cluster.state.no_timing.set(true);
    let (_, view) = run_on_fake_cluster(quick_plan(), &cluster, None);
    assert_eq!(
        (view.file.time_sources.wire, view.file.time_sources.label().as_str()),
        (0, "page clock")
    );
    assert!(view.file.health.timing_warnings().iter().any(|s| s.contains("JavaScript timing")));
}

#[test]
fn published_events_are_accounted_for() {
    let cluster = FakeCluster::new(5.0);
    let (file, view) = run_on_fake_cluster(quick_plan(), &cluster, None);
    assert_eq!(file.subscribers.list.len(), 2);
    for s in &file.subscribers.list {
        assert_eq!(
            (s.received, s.lost, s.duplicates, s.reordered),
            (file.subscribers.published, 0, 0, 0)
        );
    }
    assert!(
        file.subscribers.published > 1_000
            && view.file.subscribers.delivery.at_us[Percentile::P50] > 5_000
    );

    let cluster = FakeCluster::new(5.0);
    cluster.state.lose_every.set(10);
    let (file, _) = run_on_fake_cluster(quick_plan(), &cluster, None);
    let s = &file.subscribers.list[0];
    assert_eq!(s.received + s.lost, file.subscribers.published);
    assert!(s.lost.abs_diff(file.subscribers.published / 10) <= 1, "{s:?}");
}

#[test]
fn counts_rate_limit_and_honors_retry_after() {
    let mut one_client = quick_plan();
    one_client.load.clients = 1;
    one_client.load.warmup = Micros::ZERO;
    one_client.mix.iter_mut().for_each(|(op, weight)| *weight = u32::from(op == "publish"));
    let (_, view) = run_on_fake_cluster(one_client, &FakeCluster::new(5.0), None);
    assert_eq!(view.total.outcome_count(RequestOutcome::RateLimited), 1);
    assert!(
        view.seconds[1].successes == 0 && view.seconds[3].successes > 20,
        "silent for the two seconds asked for"
    );
}

#[test]
fn open_load_keeps_schedule_and_stall_raises_response_time() {
    let mut open = quick_plan();
    open.load.model =
        LoadModel::Open { rate_per_s: 200.0, arrivals: ArrivalDistribution::Constant };
    open.load.warmup = Micros::ZERO;
    open.load.duration = Micros(10_000_000);
    let cluster = FakeCluster::new(5.0);
    cluster.state.stall_window.set((Micros(4_000_000), Micros(6_000_000)));
    let (file, view) = run_on_fake_cluster(open, &cluster, None);
    assert_eq!(file.concurrency.due, Some(200 * 10));
    assert!(view.total.issued >= 1_998, "nothing is dropped: {}", view.total.issued);
    assert!(view.total.response.at_us[Percentile::P99] > 1_800_000, "{:?}", view.total.response);
    assert!(view.total.service.at_us[Percentile::P99] < 6_010, "{:?}", view.total.service);
}

#[test]
fn unreachable_cluster_fails_to_start() {
    let cluster = FakeCluster::new(5.0);
    let mut plan = quick_plan();
    plan.cluster.nodes.truncate(1);
    cluster.state.dies_at.set(Some(Micros::ZERO));
    let run = TestRun::new(
        plan,
        cluster.clone(),
        cluster.clock.clone(),
        "r".into(),
        None,
        StopHandle::default(),
    );
    let error = cluster.clock.block_on(run.execute(|_| {})).unwrap().unwrap_err();
    assert_eq!(error, RunStartError::NoNodeResponds);
}

#[test]
fn damaged_and_foreign_files_give_typed_errors() {
    let mut small = quick_plan();
    small.load.clients = 4;
    small.load.warmup = Micros::ZERO;
    let (file, _) = run_on_fake_cluster(small, &FakeCluster::new(40.0), Some(Micros(1_500_000)));
    let json = serde_json::to_vec(&file).unwrap();
    for cut in (0..json.len() - 1).step_by(json.len() / 50) {
        assert!(run::read_run_with_view(&json[..cut]).is_err(), "cut at {cut}");
    }
    for at in (0..json.len()).step_by(json.len() / 50) {
        for bit in [0, 3, 6] {
            let mut flipped = json.clone();
            flipped[at] ^= 1 << bit;
            // The result may be an error or a run, but never a panic.
            let _ = run::read_run_with_view(&flipped);
        }
    }
    assert!(matches!(run::read_run_with_view(b"not json"), Err(RunFileError::NotARun(_))));
    assert!(matches!(run::read_run_with_view(b"{}"), Err(RunFileError::NotARun(_))));
    assert!(matches!(
        run::read_run_with_view(br#"{"format":"fwit-plan","version":1}"#),
        Err(RunFileError::NotARun(_))
    ));
    assert!(matches!(
        run::read_run_with_view(br#"{"format":"fwit-run","version":99}"#),
        Err(RunFileError::TooNew { found: 99, known: fwit_run_file::format::RUN_FORMAT_VERSION })
    ));
    assert!(matches!(
        run::read_run_with_view(br#"{"format":"fwit-run"}"#),
        Err(RunFileError::Corrupt { .. })
    ));
    assert!(matches!(
        run::read_run_with_view(&json[..json.len() / 2]),
        Err(RunFileError::Corrupt { .. })
    ));
    let mut lying = file.clone();
    lying.latency[0].count += 1;
    assert!(matches!(
        run::read_run_with_view(&serde_json::to_vec(&lying).unwrap()),
        Err(RunFileError::Corrupt { .. })
    ));
    // Gzipped files can be read too.
    let mut gz = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    std::io::Write::write_all(&mut gz, &json).unwrap();
    assert_eq!(run::read_run_with_view(&gz.finish().unwrap()).unwrap().0, file);
}

#[test]
fn read_back_does_not_count_keys_found_on_retry_as_lost() {
    let mut sets = quick_plan();
    sets.switches.verify = true;
    sets.mix
        .iter_mut()
        .for_each(|(op, weight)| *weight = u32::from(op == "set" || op == "blob_set"));
    let (file, view) = run_on_fake_cluster(sets.clone(), &FakeCluster::new(5.0), None);
    let whole = view.file.verification.unwrap();
    let blobs = file.totals["blob_set"].ok + file.warmup_totals["blob_set"].ok;
    assert_eq!((whole.missing, whole.unchecked, whole.present), (0, 0, blobs + 1_000));

    let cluster = FakeCluster::new(5.0);
    cluster.state.not_found_every.set(100);
    let lossy = run_on_fake_cluster(sets, &cluster, None).1.file.verification.unwrap();
    assert!(lossy.late >= whole.present / 100 && lossy.missing == 0, "{lossy:?}");
    assert!(
        run_on_fake_cluster(quick_plan(), &FakeCluster::new(5.0), None)
            .1
            .file
            .verification
            .is_none()
    );
}

#[test]
fn stop_interrupts_read_back_and_keeps_partial_results() {
    let mut sets = quick_plan();
    sets.switches.verify = true;
    sets.mix.iter_mut().for_each(|(op, weight)| *weight = u32::from(op == "set"));
    let cluster = FakeCluster::new(100.0);
    // The load ends at 22 s; reading back some 700 keys six at a time would take twelve seconds
    // more.
    let (file, view) = run_on_fake_cluster(sets, &cluster, Some(Micros(23_000_000)));
    let read = view.file.verification.unwrap();
    assert_eq!(file.ended, RunEndReason::Completed);
    assert!(read.present > 60 && read.unchecked > 100 && read.missing == 0, "{read:?}");
    assert!(cluster.clock.now() < Micros(27_000_000), "{}", cluster.clock.now());
}
