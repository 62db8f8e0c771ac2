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
        name: THREE_REGIONS_PRESET,
        description: "Two followers near the clients, the leader far away: local reads are fast, \
             writes need a round trip to the leader.",
    },
    SimPreset {
        name: BUSY_LEADER_PRESET,
        description: "Three nodes side by side whose leader is nearly saturated: sticky reads queue \
                behind writes.",
    },
    SimPreset {
        name: DRIFTING_PRESET,
        description: "Three nodes whose latency fluctuates and rises over time, which makes \
             consecutive runs misleading to compare.",
    },
    SimPreset {
        name: NO_DIFFERENCE_PRESET,
        description: "One node without followers: stickiness changes nothing, and nothing should be \
                found.",
    },
    SimPreset {
        name: LOSES_VALUES_PRESET,
        description: "The leader shows writes too early and a node crashes every 20 seconds: values that \
                clients have read are gone. See what “Check correctness” finds.",
    },
];

const THREE_REGIONS_PRESET: &str = "three regions";
const BUSY_LEADER_PRESET: &str = "busy leader";
const DRIFTING_PRESET: &str = "drifting";
const NO_DIFFERENCE_PRESET: &str = "no difference";
/// The cluster that is not linearizable.
pub(in crate::plan) const LOSES_VALUES_PRESET: &str = "loses values";

/// The simulated cluster with this name.
pub fn preset_sim_cluster(name: &str) -> Option<SimCluster> {
    let cluster = match name {
        THREE_REGIONS_PRESET => three_regions(),
        BUSY_LEADER_PRESET => busy_leader(),
        DRIFTING_PRESET => SimCluster {
            drift: ServiceTimeDrift { per_minute: 1.02, sigma: 0.01, persistence: 0.98 },
            ..busy_leader()
        },
        NO_DIFFERENCE_PRESET => SimCluster {
            nodes: vec![node("n1", round_trip(5.0, 1.0))],
            fsync: lognormal(2.0, 0.5),
            ..shared_parameters()
        },
        LOSES_VALUES_PRESET => loses_values(),
        _ => return None,
    };
    Some(cluster)
}

fn three_regions() -> SimCluster {
    let regional_node = |name: &str, distance| SimNode {
        read: lognormal(1.0, 0.4),
        write: lognormal(3.0, 0.4),
        ..node(name, distance)
    };
    SimCluster {
        nodes: vec![
            regional_node("leader-far", round_trip(80.0, 4.0)),
            regional_node("near-1", round_trip(40.0, 2.0)),
            regional_node("near-2", round_trip(40.0, 2.0)),
        ],
        between: round_trip(95.0, 5.0),
        fsync: lognormal(5.0, 0.3),
        ..shared_parameters()
    }
}

fn busy_leader() -> SimCluster {
    SimCluster {
        nodes: three_nearby_nodes(),
        between: round_trip(2.0, 0.5),
        fsync: lognormal(2.0, 0.5),
        ..shared_parameters()
    }
}

fn loses_values() -> SimCluster {
    const CRASH_INTERVAL_S: f64 = 20.0;
    const DOWNTIME_S: f64 = 10.0;
    /// Enough for the ten minutes of the preset's plan.
    const CRASHES: i32 = 30;

    // The nodes crash in turn.
    let outage = |number: i32| {
        let at_s = CRASH_INTERVAL_S * f64::from(number);
        let node = format!("n{}", (number - 1) % 3 + 1);
        SimOutage { node, at_s, back_s: Some(at_s + DOWNTIME_S) }
    };
    SimCluster {
        nodes: three_nearby_nodes(),
        between: round_trip(60.0, 10.0),
        fsync: lognormal(5.0, 0.5),
        uncommitted_reads: true,
        outages: (1..=CRASHES).map(outage).collect(),
        ..shared_parameters()
    }
}

fn shared_parameters() -> SimCluster {
    // Blobs take longer than values, the cache is faster.
    let factors = [("blob_set", 1.5), ("blob_get", 1.5), ("cache_set", 0.8)];
    SimCluster {
        factors: BTreeMap::from(factors.map(|(op, factor)| (op.to_string(), factor))),
        events: SimEventDelivery { delay: round_trip(2.0, 1.0), ..SimEventDelivery::default() },
        ..SimCluster::default()
    }
}

fn three_nearby_nodes() -> Vec<SimNode> {
    (1..=3).map(|i| node(&format!("n{i}"), round_trip(1.0, 0.3))).collect()
}

fn node(name: &str, distance: SimRoundTrip) -> SimNode {
    SimNode { name: name.into(), distance, ..SimNode::default() }
}

fn round_trip(mean_ms: f64, jitter_ms: f64) -> SimRoundTrip {
    SimRoundTrip { mean_ms, jitter_ms }
}

fn lognormal(mean_ms: f64, sigma: f64) -> ServiceTime {
    ServiceTime { shape: DistributionShape::Lognormal, sigma, ..ServiceTime::exponential(mean_ms) }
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
