//! Plans to start from.

use std::collections::BTreeMap;

use fwit_quantities::units::Micros;

use super::sim::{LOSES_VALUES_PRESET, SATURATED_LEADER_PRESET, STALLING_FOLLOWER_PRESET};
use super::{
    BaseUrl, ClusterConfig, KeyDistribution, KeyValueConfig, LoadConfig, LoadModel, NodeConfig,
    Plan, SimCluster, preset_sim_cluster,
};
use crate::plan::{ArrivalDistribution, PlanSwitches, Routing, Target};
use crate::protocol::{
    KeyPool, KeySelection, Operation, OperationKind, Protocol, SIMULATED_PROTOCOL,
    built_in_protocol,
};

/// The name of every unchanged preset's plan.
pub(super) const PRESET_PLAN_NAME: &str = "50 clients, sticky";

const KEY_PER_CLIENT_PRESET: &str = "fwit-t-keys";

/// A named plan to start from.
#[derive(Clone, Copy, Debug)]
pub struct PlanPreset {
    /// Its name in [`preset_plan`] and in the form.
    pub name: &'static str,
    /// Its purpose, in one sentence.
    pub description: &'static str,
    warmup_s: f64,
    duration_s: f64,
    /// For a YCSB workload, the percentage of reads.
    read_percent: Option<u32>,
}

pub const PLAN_PRESETS: [PlanPreset; 6] = [
    PlanPreset {
        name: "quick",
        description: "50 clients, the default mix, 20 seconds: a first look.",
        warmup_s: 2.0,
        duration_s: 20.0,
        read_percent: None,
    },
    PlanPreset {
        name: "fwit-t",
        description: "50 clients, the default mix, 10 minutes: the length of fwit-t's runs.",
        warmup_s: 10.0,
        duration_s: 600.0,
        read_percent: None,
    },
    PlanPreset {
        name: KEY_PER_CLIENT_PRESET,
        description: "Like fwit-t, and each client has its own API key and 1,000 keys. For insi.",
        warmup_s: 10.0,
        duration_s: 600.0,
        read_percent: None,
    },
    ycsb_preset("ycsb-a", "YCSB workload A: 50 % reads and 50 % updates of hot keys.", 50),
    ycsb_preset("ycsb-b", "YCSB workload B: 95 % reads and 5 % updates of hot keys.", 95),
    ycsb_preset("ycsb-c", "YCSB workload C: only reads of hot keys.", 100),
];

const fn ycsb_preset(
    name: &'static str,
    description: &'static str,
    read_percent: u32,
) -> PlanPreset {
    PlanPreset {
        name,
        description,
        warmup_s: 5.0,
        duration_s: 60.0,
        read_percent: Some(read_percent),
    }
}

/// The weights of a preset for the operations of a protocol. `None` if the preset is a YCSB
/// workload, and the protocol can't write and read by key.
pub fn preset_mix_for_protocol(name: &str, protocol: &Protocol) -> Option<Vec<(String, u32)>> {
    let operations = protocol.operations();
    let mut mix: Vec<(String, u32)> = protocol.source_file().default_mix();
    let Some(reads) = find_preset(name).and_then(|preset| preset.read_percent) else {
        return Some(mix);
    };
    let (preload, pool) = protocol.preload_operation()?;
    let updates_blob =
        |op: &Operation| op.kind == OperationKind::Write && op.key == KeySelection::Known(pool);
    let update =
        if pool == KeyPool::Values { preload } else { operations.iter().position(updates_blob)? };
    let read = protocol.read_back_operation_index(pool)?;

    for (op, (_, weight)) in mix.iter_mut().enumerate() {
        *weight = if op == update {
            100 - reads
        } else if op == read {
            reads
        } else {
            0
        };
    }
    Some(mix)
}

/// The nodes of the local cluster that `cargo xtask demo` starts.
pub fn default_nodes() -> Vec<NodeConfig> {
    (0..3)
        .filter_map(|i| {
            let url = BaseUrl::parse(&format!("http://127.0.0.1:{}", 7101 + i)).ok()?;
            Some(NodeConfig {
                raft: None,
                admin: None,
                name: format!("n{}", i + 1),
                url,
                extra_addresses: Vec::new(),
            })
        })
        .collect()
}

/// The preset with this name, with the local cluster's default nodes. For the name of a simulated
/// cluster, the preset `fwit-t` with that cluster.
pub fn preset_plan(name: &str) -> Option<Plan> {
    let sim = preset_sim_cluster(name);
    let preset = find_preset(if sim.is_some() { "fwit-t" } else { name })?;
    let mut plan = base_plan(preset, preset_cluster(sim)?);

    if name == LOSES_VALUES_PRESET {
        demonstrate_verification(&mut plan);
    }
    if name == SATURATED_LEADER_PRESET {
        demonstrate_stickiness(&mut plan);
        plan = plan.with_generated_name_if_unnamed();
    }
    if name == STALLING_FOLLOWER_PRESET {
        demonstrate_stalls(&mut plan);
        plan = plan.with_generated_name_if_unnamed();
    }
    if name == KEY_PER_CLIENT_PRESET {
        plan.cluster.protocol = crate::protocol::with_key_per_client(&plan.cluster.protocol)?;
        plan.keys.space *= plan.load.clients;
    }
    if preset.read_percent.is_some() {
        // As in YCSB: 1,000 records of 1,000 bytes, and no think time.
        plan.name = preset.name.to_uppercase();
        plan.mix = preset_mix_for_protocol(name, &plan.cluster.protocol)?;
        plan.keys = KeyValueConfig {
            value_bytes: 1_000,
            distribution: KeyDistribution::ScrambledZipfian,
            preload: true,
            ..plan.keys
        };
        plan.load.model = LoadModel::Closed { think: Micros::ZERO, jitter: Micros::ZERO };
        plan.subscribers = 0;
    }
    Some(plan)
}

fn find_preset(name: &str) -> Option<PlanPreset> {
    PLAN_PRESETS.into_iter().find(|preset| preset.name == name)
}

/// The simulated cluster, or else the local one.
fn preset_cluster(sim: Option<SimCluster>) -> Option<ClusterConfig> {
    let (protocol, nodes) = match &sim {
        Some(sim) => (built_in_protocol(SIMULATED_PROTOCOL)?, sim.to_plan_nodes()),
        None => (built_in_protocol("insi")?, default_nodes()),
    };
    Some(ClusterConfig { protocol, nodes, trusted_origins: Vec::new(), traceparent: false, sim })
}

/// The workload of fwit-t, with the preset's durations.
fn base_plan(preset: PlanPreset, cluster: ClusterConfig) -> Plan {
    Plan {
        name: PRESET_PLAN_NAME.into(),
        seed: 1,
        value_seed: None,
        mix: cluster.protocol.source_file().default_mix(),
        cluster,
        load: LoadConfig {
            model: LoadModel::Closed { think: Micros(10_000), jitter: Micros(10_000) },
            clients: 50,
            warmup: Micros::from_secs(preset.warmup_s),
            duration: Micros::from_secs(preset.duration_s),
            limit: None,
            timeout: Micros(10_000_000),
            queue_max: super::DEFAULT_QUEUE_CAPACITY,
            failover: true,
            stages: Vec::new(),
            flows: BTreeMap::new(),
        },
        keys: KeyValueConfig {
            space: 1_000,
            first: 0,
            known: 100,
            value_bytes: 18,
            ..KeyValueConfig::default()
        },
        routing: Routing::STICKY_NODE,
        switches: PlanSwitches::default(),
        subscribers: 2,
        data: BTreeMap::new(),
        thresholds: Vec::new(),
        chaos: Vec::new(),
        source: Default::default(),
    }
}

/// 200 reads and 20 writes per second. The rate is fixed, because a closed load hides stalls.
fn demonstrate_stalls(plan: &mut Plan) {
    plan.load.model =
        LoadModel::Open { rate_per_s: 220.0, arrivals: ArrivalDistribution::Constant };
    plan.routing = Routing::from_reads(Target::Followers);
    plan.keys = KeyValueConfig { space: 100, preload: true, ..plan.keys };
    plan.subscribers = 0;
    weigh_get_and_set(plan, [10, 1]);
}

fn weigh_get_and_set(plan: &mut Plan, [get, set]: [u32; 2]) {
    for (op, weight) in &mut plan.mix {
        *weight = match op.as_str() {
            "get" => get,
            "set" => set,
            _ => 0,
        };
    }
}

/// Few clients, so that each has its dot, and enough reads for followers to relieve the leader. Slow
/// nodes can read back and delete its few keys in seconds.
pub fn demonstrate_stickiness(plan: &mut Plan) {
    plan.load.clients = 12;
    plan.keys.space = 40;
    plan.subscribers = 0;
    weigh_get_and_set(plan, [2, 3]);
}

/// Lost writes show best when many clients share a few keys.
fn demonstrate_verification(plan: &mut Plan) {
    plan.switches.verify = true;
    plan.keys.space = 100;
    for (op, weight) in &mut plan.mix {
        *weight = match op.as_str() {
            "set" => 1,
            "get" => 9,
            _ => 0,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::{serialization, validate_plan};

    #[test]
    fn every_preset_is_a_valid_plan() {
        let names = PLAN_PRESETS.iter().map(|p| p.name);
        for name in names.chain(crate::plan::SIM_PRESETS.iter().map(|p| p.name)) {
            let plan = preset_plan(name).unwrap();
            assert_eq!(validate_plan(&serialization::to_plan_file(&plan)), Ok(plan));
        }
        assert!(preset_plan("none").is_none());
    }
}
