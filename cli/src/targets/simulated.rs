//! `--sim`: moves a plan to a simulated cluster.

use anyhow::{Context as _, Result, bail};
use fwit_plan::plan::serialization::{self, PlanFile};
use fwit_plan::plan::{ClusterConfig, Plan, SIM_PRESETS, preset_sim_cluster};
use fwit_plan::protocol::{SIMULATED_PROTOCOL, built_in_protocol};

use crate::validation::validation_error;

/// Moves the plan's load to the simulated cluster of this name. A plan that already has a simulated
/// cluster keeps it.
pub fn ensure_simulated_cluster(plan: Plan, name: &str) -> Result<Plan> {
    if plan.cluster.sim.is_some() {
        return Ok(plan);
    }
    let Some(sim) = preset_sim_cluster(name) else {
        let names: Vec<&str> = SIM_PRESETS.iter().map(|preset| preset.name).collect();
        bail!("there is no simulated cluster “{name}”; there are: {}", names.join(", "));
    };
    let protocol =
        built_in_protocol(SIMULATED_PROTOCOL).context("this fwit has no simulated cluster")?;
    let is_simulated = |name: &str| protocol.operations().iter().any(|op| op.name == name);
    if let Some((name, _)) = plan.mix.iter().find(|(name, _)| !is_simulated(name)) {
        bail!(
            "the simulated cluster has no operation “{name}”. Leave out --sim, or simulate a \
             preset: fwit run quick --sim"
        );
    }
    let cluster = ClusterConfig {
        protocol,
        nodes: sim.to_plan_nodes(),
        trusted_origins: Vec::new(),
        traceparent: false,
        sim: Some(sim),
    };
    let file: PlanFile = serialization::to_plan_file(&Plan { cluster, ..plan });
    fwit_plan::plan::validate_plan(&file)
        .map_err(|problems| validation_error("on a simulated cluster, the plan", &problems))
}
