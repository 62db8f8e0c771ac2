//! Runs a plan or an experiment in the worker: on the browser's network, or on simulated clusters.

use std::cell::{Cell, RefCell};

use fwit_analysis::experiment::ExperimentEvent;
use fwit_analysis::run::view::RunFile;
use fwit_engine::environment::Clock;
use fwit_engine::live_run::{LiveRun, TICK_INTERVAL};
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_engine::sim::variants::transports_for_variants;
use fwit_runner::report::{RunMetadata, RunReporter};
use fwit_tasks::experiment::ExperimentTask;
use fwit_tasks::load::{RunTask, send_snapshot_and_enforce_thresholds};
use fwit_tasks::{RunHandle, TaskHost as _, to_opened_run};
use fwit_worker_protocol::{FromWorker, OpenedExperiment, RunFailure, StartRequest};

use super::calibrate::{calibrate_browser, describe_calibration};
use super::environment::{WorkerClock, WorkerTransport, run_simulation_in_slices};
use super::host::BrowserHost;
use crate::browser::clock::{BrowserClock, now_rfc3339};

/// Returns the run's last message.
pub(super) async fn run_plan(
    host: &BrowserHost,
    start: StartRequest,
    handle: &RunHandle,
) -> Result<FromWorker, RunFailure> {
    let mut task = RunTask::from_request(start)?;
    let file = if let Some(sim) = &task.plan.cluster.sim {
        let cluster = SimTransport::new(sim, task.plan.seed, VirtualClock::default());
        simulate_plan(host, task, cluster, handle).await?
    } else {
        task.start.environment.push(describe_clock(host));
        task.execute(host, handle).await?
    };
    Ok(FromWorker::Finished(Box::new(to_opened_run(&file))))
}

/// Returns the experiment's last message.
pub(super) async fn run_experiment(
    host: &BrowserHost,
    start: StartRequest,
    handle: &RunHandle,
) -> Result<FromWorker, RunFailure> {
    let mut task = ExperimentTask::from_request(start)?;
    let first = &task.experiment.variants.first().ok_or("It has no variants.")?.plan;
    if first.cluster.sim.is_some() {
        return simulate_experiment(host, task, handle).await.map(FromWorker::ExperimentFinished);
    }
    let calibration = match task.start.calibration.take() {
        Some(known) => Ok(known),
        None => calibrate_browser(&host.port, first).await,
    };
    task.calibration_facts = describe_calibration(&calibration);
    task.start.calibration = calibration.ok();
    task.start.environment.push(describe_clock(host));
    task.execute(host, handle).await.map(FromWorker::ExperimentFinished)
}

fn describe_clock(host: &BrowserHost) -> (String, String) {
    ("clock step".into(), host.real_clock.measure_resolution().to_string())
}

/// Returns true once per tick of the page's clock. A simulation's clock is much faster.
fn throttle(clock: &BrowserClock) -> impl Fn() -> bool {
    let last = Cell::new(clock.now());
    move || {
        let is_due = clock.now().since(last.get()) >= TICK_INTERVAL;
        if is_due {
            last.set(clock.now());
        }
        is_due
    }
}

async fn simulate_plan(
    host: &BrowserHost,
    task: RunTask,
    cluster: SimTransport,
    handle: &RunHandle,
) -> Result<RunFile, RunFailure> {
    let RunTask { plan, search, start, .. } = task;
    let (clock, virtual_clock) = (&host.real_clock, cluster.clock().clone());
    let (began, is_due, thresholds) = (clock.now(), throttle(clock), RefCell::default());
    let may_abort = plan.thresholds.iter().any(|threshold| threshold.abort);
    let run = LiveRun::new(
        plan,
        WorkerTransport::Simulated(cluster),
        WorkerClock::Virtual(virtual_clock.clone()),
        start.run_id.clone(),
        None,
        handle.stop.clone(),
    );
    run.capacity.replace(search);
    host.send_message(FromWorker::Started { run_id: start.run_id });
    let work = run.execute(|run| {
        if may_abort {
            let live = RunReporter::new(run).live_snapshot(usize::MAX);
            RunReporter::new(run).enforce_abort_thresholds(&live, &mut thresholds.borrow_mut());
        }
        if is_due() {
            send_snapshot_and_enforce_thresholds(host, run, handle, &mut thresholds.borrow_mut());
        }
    });
    let ended = run_simulation_in_slices(&virtual_clock, clock, work).await??;
    let mut environment = start.environment;
    environment.extend([
        ("cluster".into(), "simulated".into()),
        (
            "simulated time".into(),
            format!("{} in {}", virtual_clock.now(), clock.now().since(began)),
        ),
    ]);
    let metadata =
        RunMetadata { started_at: start.started_at, finished_at: now_rfc3339(), environment };
    Ok(RunReporter::new(&run).to_run_file(ended, &metadata))
}

async fn simulate_experiment(
    host: &BrowserHost,
    mut task: ExperimentTask,
    handle: &RunHandle,
) -> Result<Box<OpenedExperiment>, RunFailure> {
    (task.start.api_key, task.start.calibration) = (None, None);
    task.start.environment.push(("cluster".into(), "simulated".into()));
    host.send_message(FromWorker::Started { run_id: task.start.run_id.clone() });
    let (experiment, virtual_clock) = (&task.experiment, VirtualClock::default());
    let sims = Vec::from_iter(
        experiment.variants.iter().filter_map(|variant| variant.plan.cluster.sim.as_ref()),
    );
    let clusters = transports_for_variants(&sims, experiment.file.seed, &virtual_clock);
    let first = clusters.first().ok_or("It has no variants.")?;
    let transport =
        |variant: usize| WorkerTransport::Simulated(clusters.get(variant).unwrap_or(first).clone());
    let environment = task.environment(
        &transport,
        WorkerClock::Virtual(virtual_clock.clone()),
        &|_, _| {},
        handle,
    );
    let is_due = throttle(&host.real_clock);
    let report = |event: ExperimentEvent<'_>| {
        if is_due() || matches!(event, ExperimentEvent::PeriodStarted(_)) {
            task.report(host, &event);
        }
    };
    let work = host.execute_experiment(experiment, environment, &report);
    task.to_result(host, run_simulation_in_slices(&virtual_clock, &host.real_clock, work).await??)
}
