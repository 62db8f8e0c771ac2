//! Deterministic runs on a simulated cluster.

use std::rc::Rc;

use fwit_engine::live_run::StopHandle;
use fwit_engine::load::request_log::RequestLog;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_plan::plan::{Plan, SimOutage, SimRateLimit, preset_plan};
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_runner::report::RunMetadata;

use crate::erased::AnyTransport;
use crate::test_run::TestRun;

/// The API key of the runs: no export may contain it.
pub const API_KEY: &str = "sk-live-4Kq9ZpR2vXw7";

/// A run of this length with a crash, a rate limit, lost events and verification, and without
/// leader stickiness.
pub fn sample_run_file(seconds: f64) -> RunFile {
    simulate_with_fixed_metadata(sample_plan(seconds))
}

/// A short run with two operations, whose exports are small.
pub fn small_run_file() -> RunFile {
    let mut plan = sample_plan(3.0);
    plan.load.clients = 12;
    plan.mix.iter_mut().for_each(|(op, weight)| *weight = u32::from(op == "get" || op == "set"));
    plan.subscribers = 0;
    simulate_with_fixed_metadata(plan)
}

fn sample_plan(seconds: f64) -> Plan {
    let mut plan = preset_plan("three regions").unwrap();
    plan.load.warmup = Micros::from_secs(2.0);
    plan.load.duration = Micros::from_secs(seconds);
    plan.routing = fwit_plan::plan::Routing::HOME;
    plan.switches.verify = true;
    if let Some(sim) = &mut plan.cluster.sim {
        sim.outages = vec![SimOutage { node: "leader-far".into(), at_s: 5.0, back_s: Some(8.0) }];
        sim.rate_limit = Some(SimRateLimit { per_s: 150.0, burst: 50.0 });
        sim.events.loss = 0.02;
        sim.events.duplication = 0.01;
    }
    plan
}

fn simulate_with_fixed_metadata(plan: Plan) -> RunFile {
    let about = RunMetadata {
        started_at: "2026-11-21T10:00:00.250Z".into(),
        finished_at: "2026-11-21T10:00:24.250Z".into(),
        environment: vec![("fwit".into(), "0.1.0".into()), ("cluster".into(), "simulated".into())],
        ..RunMetadata::default()
    };
    simulate_plan(plan, "fixed", Some(API_KEY), &about)
}

/// Runs a plan on its simulated cluster.
pub fn simulate_plan(
    plan: Plan,
    id: &str,
    api_key: Option<&str>,
    metadata: &RunMetadata,
) -> RunFile {
    let transport =
        SimTransport::new(plan.cluster.sim.as_ref().unwrap(), plan.seed, VirtualClock::default());
    let clock = transport.clock().clone();
    let api_key = api_key.map(Into::into);
    let run =
        TestRun::new(plan, transport.clone(), clock, id.into(), api_key, StopHandle::default());
    let ended = transport.clock().block_on(run.execute(|_| ())).unwrap().unwrap();
    run.to_run_file(ended, metadata)
}

/// Like [`simulate_plan`], and passes each request to `log`.
pub fn simulate_with_log(plan: Plan, id: &str, log: Rc<dyn RequestLog>) -> RunFile {
    let clock = VirtualClock::default();
    let transport = AnyTransport::new(SimTransport::new(
        plan.cluster.sim.as_ref().unwrap(),
        plan.seed,
        clock.clone(),
    ))
    .with_log(log);
    let run = TestRun::new(plan, transport, clock.clone(), id.into(), None, StopHandle::default());
    let ended = clock.block_on(run.execute(|_| ())).unwrap().unwrap();
    run.to_run_file(ended, &RunMetadata::default())
}
