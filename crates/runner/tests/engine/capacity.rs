//! Capacity searches on simulated clusters with a known capacity.

use std::rc::Rc;

use fwit_engine::live_run::StopHandle;
use fwit_engine::load::capacity::CapacityOptions;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_plan::plan::{
    DistributionShape, LoadModel, Plan, ServiceTime, SimCluster, SimNode, SimRateLimit,
    SimRoundTrip,
};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::capacity::{Bottleneck, CapacityFinding, CapacityResult};
use fwit_runner::report::RunMetadata;
use fwit_test_support::test_run::TestRun;

use super::sim::simulated_plan;

/// One node that is a single server. With Poisson arrivals and exponential service times, the time
/// in the system is exponential too, so the capacity is `1 / service - ln(100) / limit`.
fn single_server_cluster(read_service_time: ServiceTime) -> SimCluster {
    let none = SimRoundTrip { mean_ms: 0.0, jitter_ms: 0.0 };
    let node = SimNode { distance: none, read: read_service_time, ..SimNode::default() };
    SimCluster { nodes: vec![node], ..SimCluster::default() }
}

fn read_only_plan(sim: SimCluster, seed: u64) -> Plan {
    let mut plan = simulated_plan(sim, true, 60.0);
    plan.seed = seed;
    plan.subscribers = 0;
    plan.mix.iter_mut().for_each(|(op, weight)| *weight = u32::from(op == "get"));
    plan
}

fn run_capacity_search(plan: Plan, options: &CapacityOptions) -> CapacityResult {
    let (plan, search) = options.prepare_search(plan).unwrap();
    let sim = plan.cluster.sim.as_ref().unwrap();
    let transport = SimTransport::new(sim, plan.seed, VirtualClock::default());
    let clock = transport.clock().clone();
    let run =
        TestRun::new(plan, transport, clock.clone(), "r1".into(), None, StopHandle::default());
    run.set_capacity_search(Some(Rc::new(search)));
    let ended = clock.block_on(run.execute(|_| ())).unwrap().unwrap();
    let file = run.to_run_file(ended, &RunMetadata::default());
    let (again, view) =
        fwit_analysis::run::read_run_with_view(&serde_json::to_vec(&file).unwrap()).unwrap();
    assert_eq!(again.capacity, file.capacity);
    view.file.capacity.unwrap()
}

fn capacity_options(limit: &str, seconds: f64) -> CapacityOptions {
    CapacityOptions { limit: limit.into(), at_most: None, length: Micros::from_secs(seconds) }
}

#[test]
fn a_short_search_from_a_low_rate_finishes_steps() {
    let mut plan = read_only_plan(single_server_cluster(ServiceTime::exponential(1.0)), 1);
    plan.load.clients = 10;
    assert!(run_capacity_search(plan, &capacity_options("p95 < 200ms", 20.0)).steps.len() > 1);
}

/// Set `FWIT_SEARCHES` for more searches, on a faster queue.
#[test]
fn confidence_interval_covers_true_capacity() {
    let requested = std::env::var("FWIT_SEARCHES").ok().and_then(|n| n.parse().ok());
    let all = requested.unwrap_or(2_u64);
    let queues = [(10.0, 200.0), (2.0, 50.0)];
    for (service_ms, limit_ms) in queues.into_iter().take(if requested.is_some() { 2 } else { 1 }) {
        let capacity = 1_000.0 / service_ms - 1_000.0 * f64::ln(100.0) / limit_ms;
        let (mut covered, mut width) = (0, 0.0);
        for seed in 0..all {
            let plan =
                read_only_plan(single_server_cluster(ServiceTime::exponential(service_ms)), seed);
            let found = run_capacity_search(
                plan,
                &capacity_options(&format!("cluster.p99 < {limit_ms}ms"), 298.0),
            );
            assert_eq!(found.found, CapacityFinding::Between, "{found:?}");
            let [low, high] = found.interval_per_s.unwrap();
            covered += u64::from((low..=high).contains(&capacity));
            width += (high - low) / capacity / all as f64;
        }
        println!("{service_ms} ms, limit {limit_ms} ms: {covered} of {all}, width {width:.3}");
        assert!(covered as f64 + 1.0 >= 0.93 * all as f64, "{covered} of {all}");
    }
}

#[test]
fn rate_limit_is_found_as_capacity() {
    let limit = SimRateLimit { per_s: 300.0, burst: 30.0 };
    let sim = SimCluster {
        rate_limit: Some(limit),
        ..single_server_cluster(ServiceTime::exponential(0.1))
    };
    let found =
        run_capacity_search(read_only_plan(sim, 1), &capacity_options("errors < 1%", 120.0));
    let [low, high] = found.interval_per_s.unwrap();
    assert!(low < 303.0 && high > 300.0 && high - low < 50.0, "{found:?}");
    assert_eq!(found.bottleneck, Some(Bottleneck::Errors(RequestOutcome::RateLimited)));
}

#[test]
fn reports_when_capacity_cannot_be_bracketed() {
    let constant =
        |ms| ServiceTime { shape: DistributionShape::Constant, ..ServiceTime::exponential(ms) };
    // The network delay alone exceeds the limit, far below the highest rate.
    let mut sim = single_server_cluster(constant(0.1));
    sim.nodes[0].distance = SimRoundTrip { mean_ms: 100.0, jitter_ms: 0.0 };
    let found = run_capacity_search(
        read_only_plan(sim.clone(), 1),
        &capacity_options("cluster.p50 < 80ms", 120.0),
    );
    assert_eq!((found.found, found.interval_per_s), (CapacityFinding::Missed, None));
    // With this delay, two connections allow 20 requests per second, however fast the node is.
    sim.connections = Some(2);
    let found = run_capacity_search(
        read_only_plan(sim, 1),
        &capacity_options("cluster.p99 < 200ms", 120.0),
    );
    assert_eq!(found.bottleneck, Some(Bottleneck::Client), "{found:?}");
    assert!(
        found.found == CapacityFinding::AtLeast && (15.0..=20.0).contains(&found.per_s),
        "{found:?}"
    );
    // The cluster can handle the highest rate that is allowed.
    let mut plan = read_only_plan(single_server_cluster(constant(0.1)), 1);
    plan.load.model = LoadModel::Open {
        rate_per_s: 20.0,
        arrivals: fwit_plan::plan::ArrivalDistribution::Poisson,
    };
    let found = run_capacity_search(plan, &capacity_options("cluster.p99 < 200ms", 120.0));
    assert_eq!(
        (found.found, found.per_s, found.at_most_per_s),
        (CapacityFinding::AtLeast, 200.0, 200.0)
    );
    assert!(found.steps.last().unwrap().to_s < 60, "{found:?}");
}

#[test]
fn rejects_unusable_capacity_limits() {
    let plan = || read_only_plan(single_server_cluster(ServiceTime::exponential(1.0)), 1);
    for (limit, expected_error) in [
        ("cluster.max < 1s", "can't limit a capacity"),
        ("rate > 5/s", "is not an upper limit"),
        ("errors <= 0", "allows none"),
        ("cluster.p99", "there is no comparison"),
    ] {
        let error = capacity_options(limit, 60.0).prepare_search(plan()).map(|_| ()).unwrap_err();
        assert!(error.contains(expected_error), "{error}");
    }
    let nan_max_rate =
        CapacityOptions { at_most: Some(f64::NAN), ..capacity_options("errors < 1%", 60.0) };
    assert!(nan_max_rate.prepare_search(plan()).is_err());
}
