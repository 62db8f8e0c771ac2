//! Compares the simulated cluster with mean-value analysis, that is, a simulation of single
//! requests with formulas. Tolerances: 1.5 % for throughput; for latencies with service in order of
//! arrival, 3 % if the leader is more than 80 % busy, otherwise 8 %. The formulas ignore that reads
//! and writes have different service times; with ten clients, an independent simulation differs by
//! 6.7 % as well.

use super::cluster_model::{ClusterModel, Discipline, Prediction};
use fwit_model::plan::{Delay, Model, Plan, Reads, Service, Shape, SimCluster, SimNode, Writes};
use fwit_quantities::units::Micros;
use fwit_report::run::view::RunView;

use super::sim::{carry_out, plan};

/// The simulated cluster that corresponds to a model, with times in milliseconds.
fn twin(model: &ClusterModel, sticky: bool) -> Plan {
    let node = |distance: &f64| SimNode {
        distance: Delay { mean_ms: *distance, jitter_ms: 0.0 },
        read: Service::exponential(model.read),
        write: Service::exponential(model.write),
        redirect: Service::exponential(model.redirect),
        ..SimNode::default()
    };
    let sim = SimCluster {
        nodes: model.distance.iter().map(node).collect(),
        between: Delay { mean_ms: model.replication / 2.0, jitter_ms: 0.0 },
        fsync: Service { shape: Shape::Constant, ..Service::exponential(model.replication / 2.0) },
        reads: Reads::Local,
        writes: Writes::Redirect,
        ..SimCluster::default()
    };
    let mut plan = plan(sim, sticky, 300.0);
    plan.load.warmup = Micros::from_secs(10.0);
    plan.load.clients = model.clients;
    // The formulas depend only on the mean think time, so it varies as much as possible.
    plan.load.model =
        Model::Closed { think: Micros::ZERO, jitter: Micros::from_millis(model.think * 2.0) };
    plan.subscribers = 0;
    plan
}

fn base(clients: u32) -> ClusterModel {
    ClusterModel {
        distance: vec![1.0; 3],
        clients,
        think: 15.5,
        read_share: 2.0 / 9.0,
        read: 0.4,
        write: 2.0,
        redirect: 0.15,
        replication: 4.0,
    }
}

fn geo() -> ClusterModel {
    ClusterModel {
        distance: vec![80.0, 40.0, 40.0],
        clients: 50,
        read: 1.0,
        write: 3.0,
        replication: 100.0,
        ..base(50)
    }
}

/// Mean service time of reads or writes, ms, for all nodes asked or for one.
fn mean(view: &RunView, reads: bool, node: Option<&str>) -> f64 {
    let wanted = |op: &Option<String>| op.as_deref().is_some_and(|op| op.ends_with("get")) == reads;
    let rows = view
        .by_op_node
        .iter()
        .filter(|r| wanted(&r.op) && (node.is_none() || r.node.as_deref() == node));
    let (sum, count) = rows.fold((0.0, 0), |(sum, count), r| {
        (sum + r.cluster.mean_us * r.cluster.count as f64, count + r.cluster.count)
    });
    sum / count as f64 / 1_000.0
}

#[track_caller]
fn near(what: &str, found: f64, wanted: f64, share: f64) {
    assert!((found / wanted - 1.0).abs() <= share, "{what}: {found} simulated, {wanted} predicted");
}

#[track_caller]
fn agree(view: &RunView, predicted: &Prediction) {
    near("throughput", view.total.rate_per_s, predicted.throughput * 1_000.0, 0.015);
    let share = if predicted.leader_utilisation > 0.8 { 0.03 } else { 0.08 };
    near("reads", mean(view, true, None), predicted.read, share);
    near("writes", mean(view, false, None), predicted.write, share);
}

#[test]
fn sticky_clients_queue_as_the_formulas_say() {
    for model in [base(50), base(10), geo()] {
        let (_, view) = carry_out(twin(&model, true));
        agree(&view, &model.sticky(Discipline::Fcfs).unwrap());
    }
}

#[test]
fn pinned_clients_queue_as_the_formulas_say() {
    for model in [base(50), base(10), geo()] {
        let (file, view) = carry_out(twin(&model, false));
        let homes = ["n1", "n2", "n3"]
            .map(|name| file.clients.iter().filter(|e| e.home == name).count() as u32);
        let predicted = model.pinned(&homes, Discipline::Fcfs).unwrap();
        near("throughput", view.total.rate_per_s, predicted.throughput * 1_000.0, 0.015);
        let share = if predicted.leader_utilisation > 0.8 { 0.03 } else { 0.08 };
        // Compares latencies for each node. The number of reads per node is not compared: service
        // in order of arrival slows down the leader's own clients more than the processor sharing
        // in the formulas.
        for (node, name) in predicted.nodes.iter().zip(["n1", "n2", "n3"]) {
            near(name, mean(&view, true, Some(name)), node.read, share);
            near(name, mean(&view, false, Some(name)), node.write, share);
        }
    }
}

/// If all operations at a station have the same service time, the formulas are exact at any load.
#[test]
fn with_one_mean_service_time_the_formulas_are_exact() {
    for clients in [5, 10, 50] {
        let model = ClusterModel { read: 1.6, write: 1.6, ..base(clients) };
        let (_, view) = carry_out(twin(&model, true));
        let predicted = model.sticky(Discipline::Fcfs).unwrap();
        near("throughput", view.total.rate_per_s, predicted.throughput * 1_000.0, 0.01);
        near("reads", mean(&view, true, None), predicted.read, 0.02);
        near("writes", mean(&view, false, None), predicted.write, 0.02);
    }
}
