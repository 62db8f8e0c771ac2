//! Capacity searches on simulated clusters with a known capacity.

use std::rc::Rc;

use fwit_engine::capacity::Question;
use fwit_engine::live_run::{LiveRun, Stop};
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_model::plan::{Delay, Model, Plan, RateLimit, Service, Shape, SimCluster, SimNode};
use fwit_quantities::sample::Outcome;
use fwit_quantities::units::Micros;
use fwit_run::capacity::{Capacity, Found, GaveWay};
use fwit_runner::report::{About, RunReport};

use super::sim::plan;

/// One node that is a single server. With Poisson arrivals and exponential service times, the time
/// in the system is exponential too, so the capacity is `1 / service - ln(100) / limit`.
fn queue(read: Service) -> SimCluster {
    let none = Delay { mean_ms: 0.0, jitter_ms: 0.0 };
    let node = SimNode { distance: none, read, ..SimNode::default() };
    SimCluster { nodes: vec![node], ..SimCluster::default() }
}

fn reads(sim: SimCluster, seed: u64) -> Plan {
    let mut plan = plan(sim, true, 60.0);
    plan.seed = seed;
    plan.subscribers = 0;
    plan.mix.iter_mut().for_each(|(op, weight)| *weight = u32::from(op == "get"));
    plan
}

fn search(plan: Plan, question: &Question) -> Capacity {
    let (plan, search) = question.set_up(plan).unwrap();
    let sim = plan.cluster.sim.as_ref().unwrap();
    let way = SimTransport::new(sim, plan.seed, VirtualClock::default());
    let clock = way.clock().clone();
    let run = LiveRun::new(plan, way, clock.clone(), "r1".into(), None, Stop::default());
    run.capacity.replace(Some(Rc::new(search)));
    let ended = clock.run(run.carry_out(|_| ())).unwrap().unwrap();
    let file = RunReport::of(&run).file(ended, &About::default());
    let (again, view) = fwit_report::run::open(&serde_json::to_vec(&file).unwrap()).unwrap();
    assert_eq!(again.capacity, file.capacity);
    view.run.capacity.unwrap()
}

fn question(limit: &str, seconds: f64) -> Question {
    Question { limit: limit.into(), at_most: None, length: Micros::from_secs(seconds) }
}

/// Set `FWIT_SEARCHES` for more searches, on a faster queue.
#[test]
fn the_interval_holds_the_capacity() {
    let wanted = std::env::var("FWIT_SEARCHES").ok().and_then(|n| n.parse().ok());
    let all = wanted.unwrap_or(4_u64);
    let queues = [(10.0, 200.0), (2.0, 50.0)];
    for (service_ms, limit_ms) in queues.into_iter().take(if wanted.is_some() { 2 } else { 1 }) {
        let capacity = 1_000.0 / service_ms - 1_000.0 * f64::ln(100.0) / limit_ms;
        let (mut right, mut width) = (0, 0.0);
        for seed in 0..all {
            let plan = reads(queue(Service::exponential(service_ms)), seed);
            let found = search(plan, &question(&format!("cluster.p99 < {limit_ms}ms"), 298.0));
            assert_eq!(found.found, Found::Between, "{found:?}");
            let [low, high] = found.interval_per_s.unwrap();
            right += u64::from((low..=high).contains(&capacity));
            width += (high - low) / capacity / all as f64;
        }
        println!("{service_ms} ms, limit {limit_ms} ms: {right} of {all}, width {width:.3}");
        assert!(right as f64 + 1.0 >= 0.93 * all as f64, "{right} of {all}");
    }
}

#[test]
fn a_cluster_that_refuses_requests_has_its_limit_as_capacity() {
    let limit = RateLimit { per_s: 300.0, burst: 30.0 };
    let sim = SimCluster { rate_limit: Some(limit), ..queue(Service::exponential(0.1)) };
    let found = search(reads(sim, 1), &question("errors < 1%", 120.0));
    let [low, high] = found.interval_per_s.unwrap();
    assert!(low < 303.0 && high > 300.0 && high - low < 50.0, "{found:?}");
    assert_eq!(found.gave_way, Some(GaveWay::Errors(Outcome::RateLimited)));
}

#[test]
fn a_search_says_what_it_can_not_tell() {
    let constant = |ms| Service { shape: Shape::Constant, ..Service::exponential(ms) };
    // The network delay alone exceeds the limit, far below the highest rate.
    let mut sim = queue(constant(0.1));
    sim.nodes[0].distance = Delay { mean_ms: 100.0, jitter_ms: 0.0 };
    let found = search(reads(sim.clone(), 1), &question("cluster.p50 < 80ms", 120.0));
    assert_eq!((found.found, found.interval_per_s), (Found::Missed, None));
    // With this delay, two connections allow 20 requests per second, however fast the node is.
    sim.connections = Some(2);
    let found = search(reads(sim, 1), &question("cluster.p99 < 200ms", 120.0));
    assert_eq!(found.gave_way, Some(GaveWay::Client), "{found:?}");
    assert!(found.found == Found::AtLeast && (15.0..=20.0).contains(&found.per_s), "{found:?}");
    // The cluster can handle the highest rate that is allowed.
    let mut plan = reads(queue(constant(0.1)), 1);
    plan.load.model =
        Model::Open { rate_per_s: 20.0, arrivals: fwit_model::plan::Arrivals::Poisson };
    let found = search(plan, &question("cluster.p99 < 200ms", 120.0));
    assert_eq!((found.found, found.per_s, found.at_most_per_s), (Found::AtLeast, 200.0, 200.0));
    assert!(found.steps.last().unwrap().to_s < 60, "{found:?}");
}

#[test]
fn limits_that_no_search_can_use_are_refused() {
    let plan = || reads(queue(Service::exponential(1.0)), 1);
    for (limit, wrong) in [
        ("cluster.max < 1s", "can't limit a capacity"),
        ("rate > 5/s", "is no upper limit"),
        ("errors <= 0", "allows none"),
        ("cluster.p99", "there is no comparison"),
    ] {
        let error = question(limit, 60.0).set_up(plan()).map(|_| ()).unwrap_err();
        assert!(error.contains(wrong), "{error}");
    }
    let most = Question { at_most: Some(f64::NAN), ..question("errors < 1%", 60.0) };
    assert!(most.set_up(plan()).is_err());
}
