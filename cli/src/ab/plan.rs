//! Checks that a plan can be run against builds.

use std::path::Path;

use anyhow::{Result, ensure};
use fwit_engine::environment::FaultInjector as _;
use fwit_plan::plan::Plan;

use super::output::BenchmarkOutputParser;
use super::ports::PORTS_PER_BUILD;
use super::process_faults::SignalFaultInjector;
use crate::flags::BenchmarkFlags;
use crate::validation::validation_error;

/// Appended to errors about a plan's faults.
const SUPPORTED_FAULTS_HINT: &str =
    "`fwit ab` pauses and kills nodes by itself, on Linux: “pause leader for 2s”, “kill any”";

/// Reads a plan, and checks that it can be run against builds.
pub fn read_ab_plan(path: Option<&Path>, load: &BenchmarkFlags) -> Result<Option<Plan>> {
    // Wrong flags are reported before anything is built.
    BenchmarkOutputParser::new(&load.number, &load.better)?;
    let Some(path) = path else { return Ok(None) };
    let plan = crate::targets::load_plan_or_preset(path)?;
    ensure!(plan.cluster.sim.is_none(), "a simulated cluster has no builds to compare");
    ensure!(
        plan.cluster.nodes.len() <= usize::from(PORTS_PER_BUILD),
        "a build has {PORTS_PER_BUILD} ports for its nodes"
    );
    // Check the faults here: the engine's own message for an unsupported fault names a flag of
    // another subcommand.
    let problems = plan.unsupported_fault_problems(|name| SignalFaultInjector.can_undo(name));
    ensure!(
        problems.is_empty(),
        "{}\n{SUPPORTED_FAULTS_HINT}",
        validation_error("the plan", &problems)
    );
    Ok(Some(plan))
}

/// Whether the plan relies on data that must stay on the nodes from one period to the next.
pub fn keeps_state_on_nodes(plan: &Plan) -> bool {
    plan.has_cleanup_or_teardown()
        || plan.keys.preload
        || !plan.cluster.protocol.setup_requests().is_empty()
}
