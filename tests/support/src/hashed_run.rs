//! A fixed run on the simulated cluster, and the hash of its file, which is the same natively and
//! in a browser.

use fwit_engine::live_run::{LiveRun, Stop};
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_model::plan::{Outage, Plan, RateLimit, preset};
use fwit_quantities::units::Micros;
use fwit_run::wire::RunFile;
use fwit_runner::report::{About, RunReport};

/// The expected hash of the run's file.
pub const HASH: u64 = 4_605_869_616_719_991_769;

/// A plan with all features: drift, jitter, a crash, a limit, lost events, all shapes of service
/// times.
pub fn plan() -> Plan {
    let mut plan = preset("three regions").unwrap();
    plan.load.warmup = Micros::from_secs(2.0);
    plan.load.duration = Micros::from_secs(40.0);
    plan.disable_leader_stickiness = true;
    plan.verify = true;
    if let Some(sim) = &mut plan.cluster.sim {
        sim.outages = vec![Outage { node: "leader-far".into(), at_s: 15.0, back_s: Some(25.0) }];
        sim.rate_limit = Some(RateLimit { per_s: 150.0, burst: 50.0 });
        (sim.drift.per_minute, sim.drift.sigma, sim.drift.persistence) = (1.1, 0.02, 0.95);
        (sim.events.loss, sim.events.duplication) = (0.02, 0.01);
        sim.nodes[1].read.shape = fwit_model::plan::Shape::Bimodal;
        sim.nodes[2].read.shape = fwit_model::plan::Shape::Exponential;
    }
    plan
}

/// The file of the run with this id.
pub fn file(id: &str) -> RunFile {
    let plan = plan();
    let way =
        SimTransport::new(plan.cluster.sim.as_ref().unwrap(), plan.seed, VirtualClock::default());
    let run =
        LiveRun::new(plan, way.clone(), way.clock().clone(), id.into(), None, Stop::default());
    let ended = way.clock().run(run.carry_out(|_| ())).unwrap().unwrap();
    RunReport::of(&run).file(ended, &About::default())
}

/// The hash (64-bit FNV-1a) of the file's JSON.
pub fn hash() -> u64 {
    let json = serde_json::to_vec(&file("fixed")).unwrap();
    json.iter().fold(0xcbf2_9ce4_8422_2325, |hash: u64, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}
