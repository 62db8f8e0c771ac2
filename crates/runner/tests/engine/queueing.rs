//! Compares the simulated cluster with mean-value analysis, that is, a simulation of single
//! requests with formulas. Tolerances: 1.5 % for throughput; for latencies with service in order of
//! arrival, 3 % if the leader is more than 80 % busy, otherwise 8 %. The formulas ignore that reads
//! and writes have different service times; with ten clients, an independent simulation differs by
//! 6.7 % as well.

use fwit_analysis::run::view::RunView;
use fwit_plan::plan::{
    DistributionShape, FollowerReadMode, FollowerWriteMode, LoadModel, Plan, ServiceTime,
    SimCluster, SimNode, SimRoundTrip,
};
use fwit_quantities::units::Micros;

use super::cluster_model::{ClusterQueueingModel, ModelPrediction, QueueDiscipline};
use super::sim::{run_simulation, simulated_plan};

/// The simulated cluster that corresponds to a model, with times in milliseconds.
fn simulated_plan_for_model(model: &ClusterQueueingModel, sticky: bool) -> Plan {
    let node = |rtt: &f64| SimNode {
        distance: SimRoundTrip { mean_ms: *rtt, jitter_ms: 0.0 },
        read: ServiceTime::exponential(model.read),
        write: ServiceTime::exponential(model.write),
        redirect: ServiceTime::exponential(model.redirect),
        ..SimNode::default()
    };
    let sim = SimCluster {
        nodes: model.rtt.iter().map(node).collect(),
        between: SimRoundTrip { mean_ms: model.replication / 2.0, jitter_ms: 0.0 },
        fsync: ServiceTime {
            shape: DistributionShape::Constant,
            ..ServiceTime::exponential(model.replication / 2.0)
        },
        reads: FollowerReadMode::Local,
        writes: FollowerWriteMode::Redirect,
        ..SimCluster::default()
    };
    let mut plan = simulated_plan(sim, sticky, 300.0);
    plan.load.warmup = Micros::from_secs(10.0);
    plan.load.clients = model.clients;
    // The formulas depend only on the mean think time, so it varies as much as possible.
    plan.load.model =
        LoadModel::Closed { think: Micros::ZERO, jitter: Micros::from_millis(model.think * 2.0) };
    plan.subscribers = 0;
    plan
}

fn local_cluster_model(clients: u32) -> ClusterQueueingModel {
    ClusterQueueingModel {
        rtt: vec![1.0; 3],
        clients,
        think: 15.5,
        read_share: 2.0 / 9.0,
        read: 0.4,
        write: 2.0,
        redirect: 0.15,
        replication: 4.0,
    }
}

fn geo_distributed_model() -> ClusterQueueingModel {
    ClusterQueueingModel {
        rtt: vec![80.0, 40.0, 40.0],
        clients: 50,
        read: 1.0,
        write: 3.0,
        replication: 100.0,
        ..local_cluster_model(50)
    }
}

/// Mean cluster latency of reads or writes, for all nodes or for one.
fn mean_latency_ms(view: &RunView, reads: bool, node: Option<&str>) -> f64 {
    let is_requested_kind =
        |op: &Option<String>| op.as_deref().is_some_and(|op| op.ends_with("get")) == reads;
    let rows = view
        .by_op_node
        .iter()
        .filter(|r| is_requested_kind(&r.op) && (node.is_none() || r.node.as_deref() == node));
    let (sum, count) = rows.fold((0.0, 0), |(sum, count), r| {
        (sum + r.cluster.mean_us * r.cluster.count as f64, count + r.cluster.count)
    });
    sum / count as f64 / 1_000.0
}

#[track_caller]
fn assert_near_prediction(label: &str, simulated: f64, predicted: f64, tolerance: f64) {
    assert!(
        (simulated / predicted - 1.0).abs() <= tolerance,
        "{label}: {simulated} simulated, {predicted} predicted"
    );
}

#[track_caller]
fn assert_matches_prediction(view: &RunView, predicted: &ModelPrediction) {
    assert_near_prediction(
        "throughput",
        view.total.rate_per_s,
        predicted.throughput * 1_000.0,
        0.015,
    );
    let tolerance = if predicted.leader_utilisation > 0.8 { 0.03 } else { 0.08 };
    assert_near_prediction("reads", mean_latency_ms(view, true, None), predicted.read, tolerance);
    assert_near_prediction(
        "writes",
        mean_latency_ms(view, false, None),
        predicted.write,
        tolerance,
    );
}

#[test]
fn sticky_clients_match_queueing_model() {
    for model in [local_cluster_model(50), local_cluster_model(10), geo_distributed_model()] {
        let (_, view) = run_simulation(simulated_plan_for_model(&model, true));
        assert_matches_prediction(
            &view,
            &model.predict_sticky_leader_routing(QueueDiscipline::Fcfs).unwrap(),
        );
    }
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_pinned_clients_match_queueing_model() {
    for model in [local_cluster_model(50), local_cluster_model(10), geo_distributed_model()] {
        let (file, view) = run_simulation(simulated_plan_for_model(&model, false));
        let homes = ["n1", "n2", "n3"]
            .map(|name| file.clients.iter().filter(|e| e.home == name).count() as u32);
        let predicted = model.predict_pinned_routing(&homes, QueueDiscipline::Fcfs).unwrap();
        assert_near_prediction(
            "throughput",
            view.total.rate_per_s,
            predicted.throughput * 1_000.0,
            0.015,
        );
        let tolerance = if predicted.leader_utilisation > 0.8 { 0.03 } else { 0.08 };
        // Compares latencies for each node. The number of reads per node is not compared: service
        // in order of arrival slows down the leader's own clients more than the processor sharing
        // in the formulas.
        for (node, name) in predicted.nodes.iter().zip(["n1", "n2", "n3"]) {
            assert_near_prediction(
                name,
                mean_latency_ms(&view, true, Some(name)),
                node.read,
                tolerance,
            );
            assert_near_prediction(
                name,
                mean_latency_ms(&view, false, Some(name)),
                node.write,
                tolerance,
            );
        }
    }
}

/// If all operations at a station have the same service time, the formulas are exact at any load.
#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_with_one_mean_service_time_the_formulas_are_exact() {
    for clients in [5, 10, 50] {
        let model = ClusterQueueingModel { read: 1.6, write: 1.6, ..local_cluster_model(clients) };
        let (_, view) = run_simulation(simulated_plan_for_model(&model, true));
        let predicted = model.predict_sticky_leader_routing(QueueDiscipline::Fcfs).unwrap();
        assert_near_prediction(
            "throughput",
            view.total.rate_per_s,
            predicted.throughput * 1_000.0,
            0.01,
        );
        assert_near_prediction("reads", mean_latency_ms(&view, true, None), predicted.read, 0.02);
        assert_near_prediction(
            "writes",
            mean_latency_ms(&view, false, None),
            predicted.write,
            0.02,
        );
    }
}
