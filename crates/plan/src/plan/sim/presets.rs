//! Simulated clusters to start from.

use std::collections::BTreeMap;

use super::{
    DistributionShape, ServiceTime, ServiceTimeDrift, SimCluster, SimEventDelivery, SimNode,
    SimOutage, SimRoundTrip,
};

/// A named simulated cluster.
#[derive(Clone, Copy, Debug)]
pub struct SimPreset {
    /// Its name in plans and in the form.
    pub name: &'static str,
    /// What it demonstrates, in one sentence.
    pub description: &'static str,
}

/// All presets. New visitors get the first one.
pub const SIM_PRESETS: [SimPreset; 5] = [
    SimPreset {
        name: "three regions",
        description: "Two followers near the clients, the leader far away: local reads are fast, \
             writes need a round trip to the leader.",
    },
    SimPreset {
        name: "busy leader",
        description: "Three nodes side by side whose leader is nearly saturated: sticky reads queue \
                behind writes.",
    },
    SimPreset {
        name: "drifting",
        description: "Three nodes whose latency fluctuates and rises over time, which makes \
             consecutive runs misleading to compare.",
    },
    SimPreset {
        name: "no difference",
        description: "One node without followers: stickiness changes nothing, and nothing should be \
                found.",
    },
    SimPreset {
        name: LOSES_VALUES_PRESET,
        description: "The leader shows writes too early and a node crashes every 20 seconds: values that \
                clients have read are gone. See what “Check correctness” finds.",
    },
];

/// The cluster that is not linearizable.
pub(in crate::plan) const LOSES_VALUES_PRESET: &str = "loses values";

/// The simulated cluster with this name.
pub fn preset_sim_cluster(name: &str) -> Option<SimCluster> {
    let delay = |mean_ms, jitter_ms| SimRoundTrip { mean_ms, jitter_ms };
    let lognormal = |mean_ms, sigma| ServiceTime {
        shape: DistributionShape::Lognormal,
        sigma,
        ..ServiceTime::exponential(mean_ms)
    };
    let node = |name: &str, distance, read, write| SimNode {
        name: name.into(),
        distance,
        read,
        write,
        redirect: ServiceTime::exponential(0.15),
    };
    // Blobs take longer than values, the cache is faster.
    let factors: BTreeMap<String, f64> = [("blob_set", 1.5), ("blob_get", 1.5), ("cache_set", 0.8)]
        .map(|(op, f)| (op.to_string(), f))
        .into();
    let events = SimEventDelivery { delay: delay(2.0, 1.0), ..SimEventDelivery::default() };
    let base = SimCluster { factors, events, ..SimCluster::default() };
    let side_by_side = || {
        (1..=3)
            .map(|i| {
                node(
                    &format!("n{i}"),
                    delay(1.0, 0.3),
                    ServiceTime::exponential(0.4),
                    ServiceTime::exponential(2.0),
                )
            })
            .collect()
    };
    match name {
        "three regions" => {
            let read = lognormal(1.0, 0.4);
            let write = lognormal(3.0, 0.4);
            Some(SimCluster {
                nodes: vec![
                    node("leader-far", delay(80.0, 4.0), read, write),
                    node("near-1", delay(40.0, 2.0), read, write),
                    node("near-2", delay(40.0, 2.0), read, write),
                ],
                between: delay(95.0, 5.0),
                fsync: lognormal(5.0, 0.3),
                ..base
            })
        }
        "busy leader" => Some(SimCluster {
            nodes: side_by_side(),
            between: delay(2.0, 0.5),
            fsync: lognormal(2.0, 0.5),
            ..base
        }),
        "drifting" => Some(SimCluster {
            nodes: side_by_side(),
            between: delay(2.0, 0.5),
            fsync: lognormal(2.0, 0.5),
            drift: ServiceTimeDrift { per_minute: 1.02, sigma: 0.01, persistence: 0.98 },
            ..base
        }),
        "no difference" => Some(SimCluster {
            nodes: vec![node(
                "n1",
                delay(5.0, 1.0),
                ServiceTime::exponential(0.4),
                ServiceTime::exponential(2.0),
            )],
            fsync: lognormal(2.0, 0.5),
            ..base
        }),
        LOSES_VALUES_PRESET => Some(SimCluster {
            nodes: side_by_side(),
            between: delay(60.0, 10.0),
            fsync: lognormal(5.0, 0.5),
            uncommitted_reads: true,
            outages: (1..=30)
                .map(|i| SimOutage {
                    node: format!("n{}", (i - 1) % 3 + 1),
                    at_s: 20.0 * f64::from(i),
                    back_s: Some(20.0 * f64::from(i) + 10.0),
                })
                .collect(),
            ..base
        }),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::super::super::{preset_plan, serialization, validate_plan};
    use super::*;

    #[test]
    fn every_preset_is_valid_when_spelled_out() {
        for p in SIM_PRESETS {
            let mut file = serialization::to_plan_file(&preset_plan("quick").unwrap());
            file.cluster.protocol = "sim".into();
            file.cluster.nodes.clear();
            let sim = preset_sim_cluster(p.name).unwrap();
            file.cluster.sim = Some(sim.clone());
            assert_eq!(
                validate_plan(&file).map(|plan| plan.cluster.sim),
                Ok(Some(sim)),
                "{}",
                p.name
            );
        }
        assert_eq!(preset_sim_cluster("none"), None);
    }
}
