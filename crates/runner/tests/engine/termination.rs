//! How runs end, and how requests without a response are reported.

use fwit_analysis::run::problem::RunProblem;
use fwit_analysis::run::view::{HealthVerdict, Percentile};

use super::*;

/// A plan in which `clients` clients only read, for 24 measured seconds.
fn read_only_plan(clients: u32) -> Plan {
    let mut plan = quick_plan();
    plan.mix.iter_mut().for_each(|(op, weight)| *weight = u32::from(op == "get"));
    plan.load.clients = clients;
    plan.load.warmup = Micros::from_secs(2.0);
    plan.load.duration = Micros::from_secs(24.0);
    plan
}

#[test]
fn planned_end_drains_requests_and_stop_aborts_them() {
    let cluster = FakeCluster::new(900.0);
    let (file, view) = run_on_fake_cluster(read_only_plan(12), &cluster, None);
    assert_eq!(
        (file.ended, view.total.outcome_count(RequestOutcome::Aborted)),
        (RunEndReason::Completed, 0)
    );
    assert!(file.censored.iter().all(|c| c.measure != Measure::Service), "{:?}", file.censored);
    // The rate is the number of responses within the window, whenever their requests were issued,
    // divided by its length.
    let rate = view.total.completed as f64 / 24.0;
    assert!((view.total.rate_per_s - rate).abs() < 1e-6);
    assert!(view.total.successes().abs_diff(view.total.completed) <= 12);
    let cluster = FakeCluster::new(900.0);
    let (file, view) =
        run_on_fake_cluster(read_only_plan(12), &cluster, Some(Micros::from_secs(20.0)));
    assert_eq!(file.ended, RunEndReason::Stopped);
    let cut = view.total.outcome_count(RequestOutcome::Aborted);
    let bounds = file.censored.iter().filter(|entry| entry.measure == Measure::Service);
    assert!(cut > 0 && bounds.map(|entry| entry.count).sum::<u64>() == cut, "{:?}", view.total);
}

/// The cluster hangs for the last 8 of 24 s, with 20 clients.
#[test]
fn final_hang_appears_in_headline_and_percentiles() {
    let cluster = FakeCluster::new(20.0);
    cluster.state.stall_window.set((Micros::from_secs(18.0), Micros::from_secs(100.0)));
    let mut plan = read_only_plan(20);
    // All nodes are used, so there are more connections than clients.
    plan.routing = fwit_plan::plan::Routing::HOME;
    let (_, view) = run_on_fake_cluster(plan, &cluster, None);
    let [problem] = &view.problems[..] else { panic!("{:?}", view.problems) };
    assert_eq!(problem.to_string(), "No request succeeded in the last 8 s of the measured time.");
    let service = view.total.service;
    let response = view.total.response;
    for summary in [service, response] {
        assert!(
            summary.is_max_lower_bound() && summary.is_percentile_lower_bound(Percentile::P999),
            "{summary:?}"
        );
        assert!(
            summary.max_us >= 10_000_000 && summary.at_us[Percentile::P999] >= 10_000_000,
            "{summary:?}"
        );
        assert!(
            !summary.is_percentile_lower_bound(Percentile::P50)
                && summary.censored.unwrap().successes_at_us[Percentile::P999] < 200_000
        );
    }
    assert_eq!(
        view.file.health.timing_warnings(),
        Vec::<String>::new(),
        "the instrument is healthy"
    );
    assert!((view.file.concurrency.littles_law_ratio.unwrap() - 1.0).abs() < 0.01);
}

#[test]
fn two_percent_timeouts_determine_the_p99() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.hang_every.set(40);
    let (_, view) = run_on_fake_cluster(read_only_plan(12), &cluster, None);
    let service = view.total.service;
    assert!(view.total.error_share() > 0.02, "{}", view.total.error_share());
    assert!(
        service.is_percentile_lower_bound(Percentile::P99)
            && service.at_us[Percentile::P99] >= 10_000_000,
        "{service:?}"
    );
    assert!(service.censored.unwrap().successes_at_us[Percentile::P99] < 6_000);
}

#[test]
fn a_tab_that_is_suspended_breaks_littles_law() {
    let cluster = FakeCluster::new(20.0);
    cluster.state.suspend_window.set((Micros::from_secs(10.0), Micros::from_secs(16.0)));
    let stop = StopHandle::default();
    let mut plan = read_only_plan(12);
    plan.load.model = LoadModel::Closed { think: Micros::ZERO, jitter: Micros::ZERO };
    let run = TestRun::new(plan, cluster.clone(), cluster.clock.clone(), "r1".into(), None, stop);
    let ended = cluster.clock.block_on(run.execute(|_| ())).unwrap().unwrap();
    let view = fwit_analysis::run::summary::build_run_view(
        &run.to_run_file(ended, &RunMetadata::default()),
    );
    let ratio = view.file.concurrency.littles_law_ratio.unwrap();
    assert!((ratio - 18.0 / 24.0).abs() < 0.03, "{ratio}");
    assert!(
        view.file
            .health
            .timing_warnings()
            .iter()
            .any(|s| s.contains("request time was not recorded"))
    );
}

/// Browsers that share a plan start at the same time.
#[test]
fn load_waits_for_scheduled_start() {
    let cluster = FakeCluster::new(5.0);
    let clock = cluster.clock.clone();
    let stop = StopHandle::default();
    let run = TestRun::new(read_only_plan(3), cluster.clone(), clock, "r1".into(), None, stop);
    let at = Micros::from_secs(7.0);
    run.set_earliest_start(Some(at));
    let ended = cluster.clock.block_on(run.execute(|_| ())).unwrap().unwrap();
    assert_eq!((ended, run.shared.recording.windows.get().start), (RunEndReason::Completed, at));
}

/// Runs in which every response is a 500, a 429, a reset or an empty 200.
#[test]
fn headline_reports_that_every_request_failed() {
    for (always, cause) in [
        ((500, 10), "“HTTP 500” at n1"),
        ((429, 10), "“HTTP 429” at n1"),
        ((0, 0), "“Failed to fetch” at n1"),
        ((200, 0), "“HTTP 200” at n1"),
    ] {
        let cluster = FakeCluster::new(5.0);
        cluster.state.fixed_response.set(Some(always));
        let mut plan = read_only_plan(1);
        plan.cluster.nodes.truncate(1);
        let (_, view) = run_on_fake_cluster(plan, &cluster, None);
        assert_eq!(view.total.successes(), 0);
        let first = view.problems[0].to_string();
        assert!(first.starts_with("Every request failed: ") && first.contains(cause), "{first}");
    }
}

#[test]
fn a_run_without_a_measured_request_has_no_verdict() {
    let cluster = FakeCluster::new(5.0);
    let (_, view) = run_on_fake_cluster(read_only_plan(12), &cluster, Some(Micros::from_secs(1.0)));
    assert_eq!(view.file.health.verdict, HealthVerdict::NotJudged);
    assert_eq!(view.problems, [RunProblem::NothingMeasured]);
}

#[test]
fn expired_token_is_reported_before_any_load() {
    let cluster = FakeCluster::new(2.0);
    cluster.state.fixed_response.set(Some((401, 20)));
    let error = try_run_with_api_key(Some("token"), quick_plan(), &cluster, None).unwrap_err();
    assert!(matches!(error, RunStartError::KeyRejected(_)), "{error}");
    assert!(error.to_string().contains("it may have expired"));
    assert_eq!(cluster.state.request_count.get(), 1, "one read and no load");
    // Without a key, the run is allowed.
    assert!(try_run_with_api_key(None, quick_plan(), &cluster, None).is_ok());
}
