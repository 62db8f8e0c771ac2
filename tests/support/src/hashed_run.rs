//! A fixed run on the simulated cluster, and the hash of its file, which is the same natively and
//! in a browser.

use fwit_plan::plan::{Plan, SimOutage, SimRateLimit, preset_plan};
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_runner::report::RunMetadata;

use crate::simulated::simulate_plan;

/// The expected hash of the run's file.
pub const EXPECTED_RUN_HASH: u64 = 5_667_835_117_661_334_320;

/// A plan that uses all features of the simulation: drift, jitter, a crash, a rate limit, lost
/// events, and all distributions of service times.
pub fn all_features_plan() -> Plan {
    let mut plan = preset_plan("three regions").unwrap();
    plan.load.warmup = Micros::from_secs(2.0);
    plan.load.duration = Micros::from_secs(40.0);
    plan.disable_leader_stickiness = true;
    plan.verify = true;
    if let Some(sim) = &mut plan.cluster.sim {
        sim.outages = vec![SimOutage { node: "leader-far".into(), at_s: 15.0, back_s: Some(25.0) }];
        sim.rate_limit = Some(SimRateLimit { per_s: 150.0, burst: 50.0 });
        (sim.drift.per_minute, sim.drift.sigma, sim.drift.persistence) = (1.1, 0.02, 0.95);
        (sim.events.loss, sim.events.duplication) = (0.02, 0.01);
        sim.nodes[1].read.shape = fwit_plan::plan::DistributionShape::Bimodal;
        sim.nodes[2].read.shape = fwit_plan::plan::DistributionShape::Exponential;
    }
    plan
}

/// Executes the plan, and returns the run file with this id.
pub fn simulate_run_file(id: &str) -> RunFile {
    simulate_plan(all_features_plan(), id, None, &RunMetadata::default())
}

/// The hash (64-bit FNV-1a) of the file's JSON.
pub fn run_file_hash() -> u64 {
    let json = serde_json::to_vec(&simulate_run_file("fixed")).unwrap();
    json.iter().fold(0xcbf2_9ce4_8422_2325, |hash: u64, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}
