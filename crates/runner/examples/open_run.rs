//! Measures the time to open a run of ten minutes, step by step.
//!
//! `cargo run --release -p fwit-runner --example open_run`
#![allow(clippy::unwrap_used, reason = "a measurement that fails may panic")]
#![allow(clippy::disallowed_methods, reason = "it measures time, natively")]

use std::time::Instant;

use fwit_engine::live_run::{LiveRun, Stop};
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_model::plan::preset;
use fwit_report::run::intervals::Seconds;
use fwit_report::run::view::Measure;
use fwit_report::run::{latency_groups, summary};
use fwit_run::read;
use fwit_run::wire::RunFile;
use fwit_runner::report::{About, RunReport};

fn main() {
    let plan = preset("busy leader").unwrap();
    let text = simulated(&plan);
    println!("{} kB", text.len() / 1_000);
    for _ in 0..2 {
        let file = time("read", || read(text.as_bytes()).unwrap());
        time("  plain JSON", || serde_json::from_str::<serde_json::Value>(&text).unwrap());
        time("  without paths", || serde_json::from_str::<RunFile>(&text).unwrap());
        let view = time("view", || summary::view(&file));
        time("  groups", || latency_groups::of_file(&file));
        time("write", || fwit_model::json::write(&file));
        time("seconds, cluster", || Seconds::of(&file, Measure::Cluster));
        time("seconds, response", || Seconds::of(&file, Measure::Response));
        println!("{}", view.total.completed);
    }
}

/// The file of a simulated run.
fn simulated(plan: &fwit_model::plan::Plan) -> String {
    let sim = plan.cluster.sim.as_ref().unwrap();
    let way = SimTransport::new(sim, plan.seed, VirtualClock::default());
    let clock = way.clock().clone();
    let run = LiveRun::new(plan.clone(), way.clone(), clock, "run".into(), None, Stop::default());
    let ended = way.clock().run(run.carry_out(|_| ())).unwrap().unwrap();
    let about = About { started_at: "2026-11-21T10:00:00.000Z".into(), ..About::default() };
    fwit_model::json::write(&RunReport::of(&run).file(ended, &about))
}

fn time<T>(what: &str, work: impl FnOnce() -> T) -> T {
    let began = Instant::now();
    let result = work();
    println!("{what}: {:.1} ms", began.elapsed().as_secs_f64() * 1e3);
    result
}
