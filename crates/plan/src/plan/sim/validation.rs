//! Validates `cluster.sim`: returns parameters that can be simulated, or reports all problems.

use std::collections::BTreeSet;

use super::super::problem::ProblemCollector;
use super::{
    DistributionShape, SIM_PRESETS, ServiceTime, SimCluster, SimRoundTrip, preset_sim_cluster,
};

const MAX_SIM_NODES: usize = 64;
/// Upper limit of every duration parameter.
const MAX_DURATION_MS: f64 = 600_000.0;
const MAX_OUTAGES: usize = 1_000;

// The other limits only reject values that must be mistakes.
const MAX_OUTAGE_TIME_S: f64 = 1e6;
/// Of a rate per second, a burst, and the connections.
const MAX_REQUESTS: f64 = 1e6;
const MAX_OPERATION_FACTOR: f64 = 1_000.0;

/// The parameters of a plan's simulated cluster, or those of the first preset if the plan has none.
pub fn validate_sim_cluster(
    file: Option<&SimCluster>,
    operations: &[&str],
    problems: &mut ProblemCollector,
) -> Option<SimCluster> {
    let Some(sim) = file else { return preset_sim_cluster(SIM_PRESETS[0].name) };
    if sim.preset.is_empty() {
        validate_parameters(sim, operations, problems);
        return Some(sim.clone());
    }
    if *sim != (SimCluster { preset: sim.preset.clone(), ..SimCluster::default() }) {
        problems.add(
            "cluster.sim.preset",
            "can't be used with parameters: give the preset's name or parameters",
        );
    }
    let preset = preset_sim_cluster(&sim.preset);
    if preset.is_none() {
        let known: Vec<_> = SIM_PRESETS.iter().map(|p| p.name).collect();
        let text = format!("“{}” is not known; choose one of: {}", sim.preset, known.join(", "));
        problems.add("cluster.sim.preset", text);
    }
    preset
}

fn validate_parameters(sim: &SimCluster, operations: &[&str], problems: &mut ProblemCollector) {
    validate_nodes(sim, problems);
    if !sim.leader.trim().is_empty() {
        require_node(sim, "cluster.sim.leader", &sim.leader, problems);
    }
    validate_network(sim, problems);
    validate_service_time("cluster.sim.fsync", sim.fsync, problems);
    validate_round_trip("cluster.sim.election", sim.election, problems);
    validate_outages(sim, problems);

    if let Some(limit) = sim.rate_limit {
        problems.check_range("cluster.sim.rate_limit.per_s", limit.per_s, 0.01, MAX_REQUESTS);
        problems.check_range("cluster.sim.rate_limit.burst", limit.burst, 1.0, MAX_REQUESTS);
    }
    if let Some(connections) = sim.connections {
        problems.check_range("cluster.sim.connections", f64::from(connections), 1.0, MAX_REQUESTS);
    }

    validate_round_trip("cluster.sim.events.delay", sim.events.delay, problems);
    problems.check_range("cluster.sim.events.loss", sim.events.loss, 0.0, 1.0);
    problems.check_range("cluster.sim.events.duplication", sim.events.duplication, 0.0, 1.0);

    problems.check_range("cluster.sim.drift.per_minute", sim.drift.per_minute, 0.5, 2.0);
    problems.check_range("cluster.sim.drift.sigma", sim.drift.sigma, 0.0, 1.0);
    problems.check_range("cluster.sim.drift.persistence", sim.drift.persistence, 0.0, 1.0);

    validate_factors(sim, operations, problems);
}

fn validate_nodes(sim: &SimCluster, problems: &mut ProblemCollector) {
    if sim.nodes.is_empty() {
        problems.add("cluster.sim.nodes", "there is no node: describe at least one");
    }
    if sim.nodes.len() > MAX_SIM_NODES {
        let text = format!("{} nodes are too many: up to {MAX_SIM_NODES}", sim.nodes.len());
        problems.add("cluster.sim.nodes", text);
    }
    let mut names = BTreeSet::new();
    for (i, node) in sim.nodes.iter().enumerate() {
        let path = format!("cluster.sim.nodes.{i}");
        problems.check_node_name(&format!("{path}.name"), &sim.node_name(i), &mut names);
        validate_round_trip(&format!("{path}.distance"), node.distance, problems);
        validate_service_time(&format!("{path}.read"), node.read, problems);
        validate_service_time(&format!("{path}.write"), node.write, problems);
        validate_service_time(&format!("{path}.redirect"), node.redirect, problems);
    }
}

fn validate_network(sim: &SimCluster, problems: &mut ProblemCollector) {
    validate_round_trip("cluster.sim.between", sim.between, problems);
    for (i, link) in sim.links.iter().enumerate() {
        let path = format!("cluster.sim.links.{i}");
        require_node(sim, &format!("{path}.from"), &link.from, problems);
        require_node(sim, &format!("{path}.to"), &link.to, problems);
        validate_round_trip(&format!("{path}.delay"), link.delay, problems);
    }
}

fn validate_outages(sim: &SimCluster, problems: &mut ProblemCollector) {
    for (i, outage) in sim.outages.iter().enumerate() {
        let path = format!("cluster.sim.outages.{i}");
        require_node(sim, &format!("{path}.node"), &outage.node, problems);
        problems.check_range(&format!("{path}.at_s"), outage.at_s, 0.0, MAX_OUTAGE_TIME_S);
        if let Some(back_s) = outage.back_s {
            let earliest_s = outage.at_s.max(0.0);
            problems.check_range(&format!("{path}.back_s"), back_s, earliest_s, MAX_OUTAGE_TIME_S);
        }
    }
    if sim.outages.len() > MAX_OUTAGES {
        problems
            .add("cluster.sim.outages", format!("more than {MAX_OUTAGES} outages are too many"));
    }
}

fn validate_factors(sim: &SimCluster, operations: &[&str], problems: &mut ProblemCollector) {
    for (op, factor) in &sim.factors {
        let path = format!("cluster.sim.factors.{op}");
        if !operations.contains(&op.as_str()) {
            problems
                .add(&path, format!("is not an operation; there are: {}", operations.join(", ")));
        }
        problems.check_range(&path, *factor, 0.0, MAX_OPERATION_FACTOR);
    }
}

fn require_node(sim: &SimCluster, field_path: &str, name: &str, problems: &mut ProblemCollector) {
    if sim.node_index(name).is_none() {
        problems.add(field_path, format!("“{name}” is not a node of this cluster"));
    }
}

fn validate_round_trip(field_path: &str, delay: SimRoundTrip, problems: &mut ProblemCollector) {
    problems.check_range(&format!("{field_path}.mean_ms"), delay.mean_ms, 0.0, MAX_DURATION_MS);
    if !(0.0..=delay.mean_ms).contains(&delay.jitter_ms) {
        let text = format!("{} is out of range: from 0 to the mean", delay.jitter_ms);
        problems.add(&format!("{field_path}.jitter_ms"), text);
    }
}

fn validate_service_time(field_path: &str, service: ServiceTime, problems: &mut ProblemCollector) {
    problems.check_range(&format!("{field_path}.mean_ms"), service.mean_ms, 0.0, MAX_DURATION_MS);
    problems.check_range(&format!("{field_path}.sigma"), service.sigma, 0.0, 3.0);
    if service.shape == DistributionShape::Bimodal {
        problems.check_range(&format!("{field_path}.slow_share"), service.slow_share, 0.0, 1.0);
        problems.check_range(
            &format!("{field_path}.slow_factor"),
            service.slow_factor,
            1.0,
            10_000.0,
        );
    }
}

#[cfg(test)]
mod tests {
    use super::super::super::serialization::{self, PlanFile};
    use super::super::super::{Plan, ValidationProblem};
    use super::*;

    fn parse_sim_plan(extra_cluster_json: &str) -> Result<Plan, Vec<ValidationProblem>> {
        serialization::parse_plan(&format!(
            r#"{{"cluster":{{"dialect":"sim"{extra_cluster_json}}}}}"#
        ))
    }

    fn invalid_field_paths(extra_cluster_json: &str) -> Vec<String> {
        parse_sim_plan(extra_cluster_json).unwrap_err().into_iter().map(|p| p.field).collect()
    }

    #[test]
    fn preset_name_or_omitted_sim_expands_to_preset_nodes() {
        let plan = parse_sim_plan(r#","sim":{"preset":"busy leader"}"#).unwrap();
        assert_eq!(plan.cluster.sim, preset_sim_cluster("busy leader"));
        assert_eq!(plan.cluster.nodes, plan.cluster.sim.clone().unwrap().to_plan_nodes());
        assert_eq!(plan.cluster.nodes[1].url.to_string(), "http://n2.sim");
        assert_eq!(parse_sim_plan("").unwrap().cluster.sim, preset_sim_cluster("three regions"));
        assert_eq!(
            invalid_field_paths(r#","sim":{"preset":"four regions"}"#),
            ["cluster.sim.preset"]
        );
        assert_eq!(
            invalid_field_paths(r#","sim":{"preset":"drifting","reads":"forward"}"#),
            ["cluster.sim.preset"]
        );
        // A plan is saved with its parameters, not a preset's name, so that changed presets do not
        // affect it.
        assert!(serialization::plan_to_json(&plan).contains("\"mean_ms\""));
        assert_eq!(serialization::parse_plan(&serialization::plan_to_json(&plan)), Ok(plan));
    }

    #[test]
    fn plan_may_use_a_subset_of_simulated_nodes() {
        let plan = parse_sim_plan(
            r#","nodes":[{"name":"far","url":"http://n1.sim"}],"sim":{"nodes":[{"name":"far"},{}]}"#,
        );
        assert_eq!(plan.unwrap().cluster.nodes.len(), 1);
        assert_eq!(
            invalid_field_paths(r#","nodes":[{"url":"http://n9.sim"}],"sim":{"nodes":[{}]}"#),
            ["cluster.nodes.0.url"]
        );
        assert_eq!(
            invalid_field_paths(r#","nodes":[{"url":"http://127.0.0.1:1"}]"#),
            ["cluster.nodes.0.url"]
        );
        let other = r#"{"cluster":{"dialect":"insi","nodes":[{"url":"http://a"}],"sim":{"preset":"drifting"}}}"#;
        assert_eq!(serialization::parse_plan(other).unwrap_err()[0].field, "cluster.sim");
    }

    #[test]
    fn every_invalid_parameter_is_reported_with_its_path() {
        let bad = r#","sim":{"nodes":[{"name":"a","read":{"mean_ms":-1}},{"name":"a","distance":{"mean_ms":1,"jitter_ms":2}}],
            "leader":"b","links":[{"from":"a","to":"c","delay":{"mean_ms":1e9}}],"fsync":{"shape":"bimodal","slow_factor":0},
            "outages":[{"node":"z","at_s":5,"back_s":4}],"rate_limit":{"per_s":0,"burst":0},
            "events":{"loss":2},"drift":{"per_minute":9},"factors":{"fly":2}}"#;
        assert_eq!(
            invalid_field_paths(bad),
            [
                "cluster.sim.nodes.0.read.mean_ms",
                "cluster.sim.nodes.1.name",
                "cluster.sim.nodes.1.distance.jitter_ms",
                "cluster.sim.leader",
                "cluster.sim.links.0.to",
                "cluster.sim.links.0.delay.mean_ms",
                "cluster.sim.fsync.slow_factor",
                "cluster.sim.outages.0.node",
                "cluster.sim.outages.0.back_s",
                "cluster.sim.rate_limit.per_s",
                "cluster.sim.rate_limit.burst",
                "cluster.sim.events.loss",
                "cluster.sim.drift.per_minute",
                "cluster.sim.factors.fly",
            ]
        );
        assert!(
            serde_json::from_str::<PlanFile>(r#"{"cluster":{"dialect":"sim","sim":{"nodez":[]}}}"#)
                .is_err()
        );
    }
}
