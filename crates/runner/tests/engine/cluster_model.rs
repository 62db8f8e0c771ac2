//! A queueing network as a model of the cluster. It predicts the effect of leader stickiness from
//! service times and round-trip times alone.
//!
//! Node 0 is the leader. A read is served by the node that receives it; a write at a follower is
//! redirected, served by the leader, and then replicated. All times have the same unit
//! (milliseconds in the reference values), and rates are per that unit.
//!
//! Queue lengths come from exact mean-value analysis ([`super::mva`]). The latency of each
//! operation then depends on the queueing discipline. In a node that serves in order of arrival
//! (which is closer to a Raft leader's apply loop), every operation waits equally long, W = R/v - S
//! of the station. With processor sharing, the delay of an operation is proportional to its own
//! service time.

use fwit_stats::error::StatsError;

use super::mva::{MvaClassSolution, solve_multi_class};

/// Parameters of the cluster and its load.
#[derive(Debug, Clone, PartialEq)]
pub struct ClusterQueueingModel {
    /// Round trip from client to each node; node 0 leads.
    pub rtt: Vec<f64>,
    /// Number of clients.
    pub clients: u32,
    /// Mean think time.
    pub think: f64,
    pub read_share: f64,
    /// Service time of a read.
    pub read: f64,
    /// Service time of a write at the leader.
    pub write: f64,
    /// Service time of a redirect at a follower.
    pub redirect: f64,
    /// Replication and sync of a write: a pure delay.
    pub replication: f64,
}

/// The queueing discipline of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QueueDiscipline {
    /// In order of arrival.
    Fcfs,
    ProcessorSharing,
}

/// Latencies at one node.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct NodeLatency {
    /// Latency of reads that are sent there.
    pub read: f64,
    /// Latency of writes that are first sent there.
    pub write: f64,
}

#[derive(Debug, Clone, PartialEq)]
pub struct ModelPrediction {
    /// Operations per unit of time.
    pub throughput: f64,
    /// Mean read latency.
    pub read: f64,
    /// Mean write latency.
    pub write: f64,
    /// Latencies by the node that first receives the request.
    pub nodes: Vec<NodeLatency>,
    /// Waiting time at the leader, for service in order of arrival. It is the same for all
    /// operations there.
    pub leader_wait: f64,
    pub leader_utilisation: f64,
}

impl ClusterQueueingModel {
    /// Predicts the case in which all clients send all requests to the leader.
    pub fn predict_sticky_leader_routing(
        &self,
        discipline: QueueDiscipline,
    ) -> Result<ModelPrediction, StatsError> {
        self.validate()?;
        let r = self.read_share;
        let w = 1.0 - self.read_share;
        let demand = r * self.read + w * self.write;
        let delay = self.rtt[0] + w * self.replication;
        let classes = solve_multi_class(&[vec![demand]], &[delay], &[self.think], &[self.clients])?;
        let leader = StationMetrics::from_classes(&classes, 0, &[1.0], demand);
        let node = NodeLatency {
            read: self.rtt[0] + leader.residence_time(self.read, discipline),
            write: self.rtt[0] + leader.residence_time(self.write, discipline) + self.replication,
        };
        Ok(self.build_prediction(&classes, vec![node], &[1.0], leader))
    }

    /// Predicts the case in which every request goes to a random node.
    pub fn predict_random_routing(
        &self,
        discipline: QueueDiscipline,
    ) -> Result<ModelPrediction, StatsError> {
        self.validate()?;
        let r = self.read_share;
        let w = 1.0 - self.read_share;
        let m = self.rtt.len() as f64;
        let leader = r * self.read / m + w * self.write;
        let follower = (r * self.read + w * self.redirect) / m;
        let mut demand = vec![follower; self.rtt.len()];
        demand[0] = leader;
        let sum: f64 = self.rtt.iter().sum();
        let delay = r * sum / m + w * (self.rtt[0] + self.replication + (sum - self.rtt[0]) / m);
        let classes = solve_multi_class(&[demand], &[delay], &[self.think], &[self.clients])?;
        let leader_visits = r / m + w;
        let stations: Vec<StationMetrics> = (0..self.rtt.len())
            .map(|k| match k {
                0 => StationMetrics::from_classes(
                    &classes,
                    0,
                    &[leader_visits],
                    leader / leader_visits,
                ),
                _ => StationMetrics::from_classes(&classes, k, &[1.0 / m], follower * m),
            })
            .collect();
        let nodes = self.node_latencies(&stations, discipline);
        Ok(self.build_prediction(&classes, nodes, &vec![1.0 / m; self.rtt.len()], stations[0]))
    }

    /// Predicts the case in which every client always uses the same node; `population[i]` clients
    /// use node i.
    ///
    /// # Errors
    /// As [`Self::predict_sticky_leader_routing`], and if `population` does not have one entry per
    /// node.
    pub fn predict_pinned_routing(
        &self,
        population: &[u32],
        discipline: QueueDiscipline,
    ) -> Result<ModelPrediction, StatsError> {
        self.validate()?;
        let n = self.rtt.len();
        if population.len() != n {
            return Err(StatsError::LengthMismatch {
                subject: "clients per node",
                left: population.len(),
                right: n,
            });
        }
        let r = self.read_share;
        let w = 1.0 - self.read_share;
        let own_leader = r * self.read + w * self.write;
        let own_follower = r * self.read + w * self.redirect;
        let mut demand = vec![vec![0.0; n]; n];
        let mut delay = Vec::with_capacity(n);
        for (i, row) in demand.iter_mut().enumerate() {
            row[0] = w * self.write;
            row[i] = if i == 0 { own_leader } else { own_follower };
            let hop = if i == 0 { 0.0 } else { w * self.rtt[0] };
            delay.push(self.rtt[i] + hop + w * self.replication);
        }
        let classes = solve_multi_class(&demand, &delay, &vec![self.think; n], population)?;
        let total: f64 = classes.iter().map(|c| c.throughput).sum();
        let shares: Vec<f64> =
            classes.iter().map(|c| if total > 0.0 { c.throughput / total } else { 0.0 }).collect();
        let mut leader_visits = vec![w; n];
        leader_visits[0] = 1.0;
        let at_leader: f64 = shares.iter().zip(&leader_visits).map(|(s, v)| s * v).sum();
        let work: f64 = shares.iter().zip(&demand).map(|(s, d)| s * d[0]).sum();
        let stations: Vec<StationMetrics> = (0..n)
            .map(|k| {
                let mut visits = vec![0.0; n];
                visits[k] = 1.0;
                match k {
                    0 => StationMetrics::from_classes(
                        &classes,
                        0,
                        &leader_visits,
                        work / at_leader.max(f64::MIN_POSITIVE),
                    ),
                    _ => StationMetrics::from_classes(&classes, k, &visits, own_follower),
                }
            })
            .collect();
        let nodes = self.node_latencies(&stations, discipline);
        Ok(self.build_prediction(&classes, nodes, &shares, stations[0]))
    }

    fn validate(&self) -> Result<(), StatsError> {
        fwit_stats::error::require_in_range("the share of reads", self.read_share, 0.0, 1.0)?;
        if self.rtt.is_empty() {
            return Err(StatsError::TooFewValues { subject: "cluster model", needed: 1, found: 0 });
        }
        Ok(())
    }

    fn node_latencies(
        &self,
        stations: &[StationMetrics],
        discipline: QueueDiscipline,
    ) -> Vec<NodeLatency> {
        let to_leader =
            self.rtt[0] + stations[0].residence_time(self.write, discipline) + self.replication;
        let node = |(k, s): (usize, &StationMetrics)| {
            let first_hop = if k == 0 {
                0.0
            } else {
                self.rtt[k] + s.residence_time(self.redirect, discipline)
            };
            NodeLatency {
                read: self.rtt[k] + s.residence_time(self.read, discipline),
                write: first_hop + to_leader,
            }
        };
        stations.iter().enumerate().map(node).collect()
    }

    fn build_prediction(
        &self,
        classes: &[MvaClassSolution],
        nodes: Vec<NodeLatency>,
        shares: &[f64],
        leader: StationMetrics,
    ) -> ModelPrediction {
        let mean =
            |f: fn(&NodeLatency) -> f64| nodes.iter().zip(shares).map(|(n, s)| f(n) * s).sum();
        ModelPrediction {
            throughput: classes.iter().map(|c| c.throughput).sum(),
            read: mean(|n| n.read),
            write: mean(|n| n.write),
            leader_wait: leader.wait,
            leader_utilisation: leader.utilisation,
            nodes,
        }
    }
}

/// Times of one visit to a station.
#[derive(Debug, Clone, Copy)]
struct StationMetrics {
    wait: f64,
    queue_on_arrival: f64,
    utilisation: f64,
}

impl StationMetrics {
    /// Station `k`, which a cycle of class c visits `visits[c]` times, with this mean service time
    /// per visit.
    fn from_classes(classes: &[MvaClassSolution], k: usize, visits: &[f64], service: f64) -> Self {
        let rate: f64 = classes.iter().zip(visits).map(|(c, v)| c.throughput * v).sum();
        let queue: f64 = classes.iter().map(|c| c.queue[k]).sum();
        let seen: f64 =
            classes.iter().zip(visits).map(|(c, v)| c.throughput * v * c.queue_on_arrival[k]).sum();
        if rate <= 0.0 {
            return Self { wait: 0.0, queue_on_arrival: 0.0, utilisation: 0.0 };
        }
        Self {
            wait: (queue / rate - service).max(0.0),
            queue_on_arrival: seen / rate,
            utilisation: rate * service,
        }
    }

    fn residence_time(self, service: f64, discipline: QueueDiscipline) -> f64 {
        match discipline {
            QueueDiscipline::Fcfs => service + self.wait,
            QueueDiscipline::ProcessorSharing => service * (1.0 + self.queue_on_arrival),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vectors::{as_f64, as_f64_list, load_reference_values};

    fn model_from_params(p: &serde_json::Value) -> ClusterQueueingModel {
        ClusterQueueingModel {
            rtt: as_f64_list(&p["d"]),
            clients: as_f64(&p["N"]) as u32,
            think: as_f64(&p["Z"]),
            read_share: as_f64(&p["pr"]),
            read: as_f64(&p["sr"]),
            write: as_f64(&p["sw"]),
            redirect: as_f64(&p["sx"]),
            replication: as_f64(&p["repl"]),
        }
    }

    #[track_caller]
    fn assert_relative_eq(actual: f64, expected: f64, tolerance: f64) {
        assert!((actual / expected - 1.0).abs() <= tolerance, "{actual} is not {expected}");
    }

    #[test]
    fn matches_reference_values() {
        for (name, v) in load_reference_values()["cluster_model"].as_object().unwrap() {
            let m = model_from_params(&v["params"]);
            let check = |p: &ModelPrediction, w: &serde_json::Value, tolerance: f64| {
                // The reference has rates per second, the model per millisecond.
                assert_relative_eq(p.throughput * 1000.0, as_f64(&w["X"]), 1e-9);
                assert_relative_eq(p.read, as_f64(&w["read"]), tolerance);
                assert_relative_eq(p.write, as_f64(&w["write"]), tolerance);
                if let Some(wait) = w.get("W") {
                    assert_relative_eq(p.leader_wait, as_f64(wait), 1e-9);
                }
                if let Some(u) = w.get("Uleader") {
                    assert_relative_eq(p.leader_utilisation, as_f64(u), 1e-9);
                }
                if let Some(nodes) = w.get("read_nodes") {
                    as_f64_list(nodes)
                        .iter()
                        .zip(&p.nodes)
                        .for_each(|(w, n)| assert_relative_eq(n.read, *w, 1e-9));
                }
                if let Some(leader) = w.get("read_leader") {
                    assert_relative_eq(p.nodes[0].read, as_f64(leader), 1e-9);
                    assert_relative_eq(p.nodes[1].read, as_f64(&w["read_follower"]), 0.01);
                    assert_relative_eq(p.nodes[0].write, as_f64(&w["write_leader"]), 1e-9);
                    assert_relative_eq(p.nodes[1].write, as_f64(&w["write_follower"]), 1e-3);
                }
            };
            check(
                &m.predict_sticky_leader_routing(QueueDiscipline::ProcessorSharing).unwrap(),
                &v["mva_ps_sticky"],
                1e-9,
            );
            check(
                &m.predict_random_routing(QueueDiscipline::ProcessorSharing).unwrap(),
                &v["mva_ps_random"],
                1e-9,
            );
            check(
                &m.predict_sticky_leader_routing(QueueDiscipline::Fcfs).unwrap(),
                &v["mva_fcfs_sticky"],
                1e-9,
            );
            // The reference uses processor sharing at the followers even here; our model serves
            // them in order of arrival too. The difference is below 1 %.
            let tolerance = if name == "N10" { 0.005 } else { 0.002 };
            check(
                &m.predict_random_routing(QueueDiscipline::Fcfs).unwrap(),
                &v["mva_fcfs_random"],
                tolerance,
            );
        }
    }

    #[test]
    fn pinned_clients_far_from_the_leader_read_fast_and_write_slowly() {
        let m = model_from_params(&load_reference_values()["cluster_model"]["geo"]["params"]);
        let sharing =
            m.predict_pinned_routing(&[16, 17, 17], QueueDiscipline::ProcessorSharing).unwrap();
        assert_relative_eq(sharing.throughput * 1000.0, 257.8, 0.002);
        for (actual, expected) in [
            (sharing.nodes[0].read, 82.4),
            (sharing.nodes[1].read, 41.0),
            (sharing.nodes[0].write, 187.3),
            (sharing.nodes[1].write, 227.5),
        ] {
            assert_relative_eq(actual, expected, 0.003);
        }
        // A discrete-event simulation in order of arrival gave 257.2, 85.5, 41.0, 187.4 and 227.6.
        let fcfs = m.predict_pinned_routing(&[16, 17, 17], QueueDiscipline::Fcfs).unwrap();
        assert_relative_eq(fcfs.nodes[0].read, 85.5, 0.03);
        assert_relative_eq(fcfs.nodes[2].write, 227.6, 0.03);
    }

    #[test]
    fn rejects_invalid_models() {
        let mut m = model_from_params(&load_reference_values()["cluster_model"]["base"]["params"]);
        assert!(m.predict_pinned_routing(&[50], QueueDiscipline::Fcfs).is_err());
        assert!(
            m.predict_pinned_routing(&[0, 0, 0], QueueDiscipline::Fcfs).unwrap().throughput == 0.0
        );
        m.read_share = 1.5;
        assert!(m.predict_sticky_leader_routing(QueueDiscipline::Fcfs).is_err());
        m.read_share = 0.5;
        m.rtt = vec![];
        assert!(m.predict_random_routing(QueueDiscipline::Fcfs).is_err());
    }
}
