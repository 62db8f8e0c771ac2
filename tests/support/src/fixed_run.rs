//! A fixed run on the simulated cluster, whose file is the same natively and in a browser.

use fwit_plan::plan::{Plan, SimOutage, SimRateLimit, preset_plan};
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_runner::report::RunMetadata;

use crate::simulated::simulate_plan;

/// A plan that uses all features of the simulation: drift, jitter, a crash, a rate limit, lost
/// events, and all distributions of service times.
pub fn all_features_plan() -> Plan {
    let mut plan = preset_plan("three regions").unwrap();
    plan.load.warmup = Micros::from_secs(2.0);
    plan.load.duration = Micros::from_secs(40.0);
    plan.routing = fwit_plan::plan::Routing::HOME;
    plan.switches.verify = true;
    if let Some(sim) = &mut plan.cluster.sim {
        sim.outages = vec![SimOutage { node: "leader-far".into(), at_s: 15.0, back_s: Some(25.0) }];
        sim.rate_limit = Some(SimRateLimit { per_s: 150.0, burst: 50.0 });
        sim.drift.per_minute = 1.1;
        sim.drift.sigma = 0.02;
        sim.drift.persistence = 0.95;
        sim.events.loss = 0.02;
        sim.events.duplication = 0.01;
        sim.nodes[1].read.shape = fwit_plan::plan::DistributionShape::Bimodal;
        sim.nodes[2].read.shape = fwit_plan::plan::DistributionShape::Exponential;
    }
    plan
}

/// Executes the plan, and returns the run file with this id.
pub fn simulate_run_file(id: &str) -> RunFile {
    simulate_plan(all_features_plan(), id, None, &RunMetadata::default())
}
