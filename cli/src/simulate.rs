//! Runs plans and experiments on simulated clusters in virtual time, without a browser or network
//! requests.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_engine::environment::Clock as _;
use fwit_engine::live_run::{LiveRun, StopHandle};
use fwit_engine::load::capacity::CapacitySearch;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_engine::sim::variants::transports_for_variants;
use fwit_plan::plan::serialization::{self, PlanFile};
use fwit_plan::plan::{ClusterConfig, Plan, SIM_PRESETS, preset_sim_cluster};
use fwit_plan::protocol::{SIMULATED_PROTOCOL, built_in_protocol};
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_runner::early_stop::ThresholdCheckHistory;
use fwit_runner::experiment::run_experiment;
use fwit_runner::report::{RunMetadata, RunReporter};

use crate::checkpoint::CheckpointFile;
use crate::interrupt::InterruptFlag;
use crate::periods::{PeriodObserver, new_experiment_task};
use crate::progress::ProgressReporter;
use crate::status_line::StatusLine;
use crate::{files, run_metadata};

const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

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
        .map_err(|problems| files::validation_error("on a simulated cluster, the plan", &problems))
}

/// Runs a plan.
///
/// # Errors
/// When it has no simulated cluster, or the simulation is stuck.
pub fn run_simulated_plan(
    plan: Plan,
    search: Option<CapacitySearch>,
    interrupt: &InterruptFlag,
    progress: &ProgressReporter,
) -> Result<RunFile> {
    let sim = plan.cluster.sim.as_ref().context("the plan has no simulated cluster")?;
    let (started, started_at) = (Instant::now(), run_metadata::now_rfc3339());
    let transport = SimTransport::new(sim, plan.seed, VirtualClock::default());
    let (clock, stop) = (transport.clock().clone(), StopHandle::default());
    let may_abort = plan.thresholds.iter().any(|threshold| threshold.abort);
    let id = run_metadata::new_run_id()?;
    let run = LiveRun::new(plan, transport, clock.clone(), id, None, stop.clone());
    run.capacity.replace(search.map(Rc::new));
    let (interim_analyses, last_update) =
        (RefCell::new(ThresholdCheckHistory::default()), Cell::new(started));
    let work = run.execute(|run| {
        if interrupt.is_interrupted() {
            stop.request_stop();
        }
        let due = last_update.get().elapsed() >= PROGRESS_INTERVAL;
        if may_abort || due {
            let report = RunReporter::new(run);
            let snapshot = report.live_snapshot(usize::MAX);
            if may_abort {
                report.enforce_abort_thresholds(&snapshot, &mut interim_analyses.borrow_mut());
            }
            if due {
                last_update.set(Instant::now());
                let status_line = StatusLine::from(&snapshot);
                progress.update(status_line.progress_fraction(), &status_line.to_text());
            }
        }
    });
    let ended = clock.block_on(work)??;
    let mut environment = describe_simulated_environment();
    environment.push(("simulated time".into(), describe_simulation_time(&clock, started)));
    let about = RunMetadata { started_at, finished_at: run_metadata::now_rfc3339(), environment };
    Ok(RunReporter::new(&run).to_run_file(ended, &about))
}

pub fn run_simulated_experiment(
    file: &ExperimentFile,
    interrupt: &InterruptFlag,
    progress: &ProgressReporter,
) -> Result<(ExperimentFile, ExperimentView)> {
    let start = run_metadata::new_start_request(describe_simulated_environment())?;
    let mut task = new_experiment_task(file, start)?;
    let experiment = &task.experiment;
    let sims: Vec<_> =
        experiment.variants.iter().filter_map(|a| a.plan.cluster.sim.as_ref()).collect();
    let (started, time) = (Instant::now(), VirtualClock::default());
    let transports = transports_for_variants(&sims, experiment.file.seed, &time);
    let first = transports.first().context("the experiment has no cluster")?;
    let transport = |variant| transports.get(variant).unwrap_or(first).clone();
    let observer = PeriodObserver::new(CheckpointFile::default(), &|_| Ok(()), interrupt, progress);
    let environment = task.environment(&transport, time.clone(), &|_, _| {}, &observer.handle);
    let outcome = time.block_on(run_experiment(experiment, environment, &|event| {
        observer.handle_event(&task, &event);
    }))??;
    task.start
        .environment
        .push(("simulated time".into(), describe_simulation_time(&time, started)));
    observer.finish(&task, outcome)
}

fn describe_simulated_environment() -> Vec<(String, String)> {
    let mut environment = run_metadata::environment_facts();
    environment.push(("cluster".into(), "simulated".into()));
    environment
}

fn describe_simulation_time(clock: &VirtualClock, started: Instant) -> String {
    format!("{} in {}", clock.now(), Micros::from_secs(started.elapsed().as_secs_f64()))
}
