//! Starts the load of a plan or an experiment in the worker.

use std::cell::Cell;

use fwit_analysis::experiment::ExperimentEvent;
use fwit_analysis::run::view::RunFile;
use fwit_engine::environment::Clock as _;
use fwit_engine::live_run::TICK_INTERVAL;
use fwit_tasks::experiment::ExperimentTask;
use fwit_tasks::load::{RunTask, take_snapshot};
use fwit_tasks::simulation::SimulatedRun;
use fwit_tasks::{RunHandle, TaskHost as _, to_opened_run};
use fwit_worker_protocol::{FromWorker, OpenedExperiment, RunFailure, StartRequest};

use super::calibrate::{calibrate_browser, describe_calibration};
use super::host::BrowserHost;
use crate::browser::clock::BrowserClock;

/// Returns the run's last message.
pub(super) async fn run_plan(
    host: &BrowserHost,
    start: StartRequest,
    handle: &RunHandle,
) -> Result<FromWorker, RunFailure> {
    let mut task = RunTask::from_request(start)?;
    let file = if task.plan.cluster.sim.is_some() {
        simulate_plan(host, task, handle).await?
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

async fn simulate_plan(
    host: &BrowserHost,
    task: RunTask,
    handle: &RunHandle,
) -> Result<RunFile, RunFailure> {
    host.send_message(FromWorker::Started { run_id: task.start.run_id.clone() });
    let is_due = throttle(&host.real_clock);
    let send_snapshot = |run: &SimulatedRun<BrowserHost>| {
        if is_due() {
            host.send_message(FromWorker::Snapshot(Box::new(take_snapshot(run, handle))));
        }
    };
    task.simulate(host, handle, &send_snapshot).await
}

async fn simulate_experiment(
    host: &BrowserHost,
    mut task: ExperimentTask,
    handle: &RunHandle,
) -> Result<Box<OpenedExperiment>, RunFailure> {
    host.send_message(FromWorker::Started { run_id: task.start.run_id.clone() });
    let is_due = throttle(&host.real_clock);
    let report = |task: &ExperimentTask, event: &ExperimentEvent<'_>| {
        if is_due() || matches!(event, ExperimentEvent::PeriodStarted(_)) {
            task.report(host, event);
        }
    };
    let outcome = task.simulate(host, handle, &report).await?;
    task.to_result(host, outcome)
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
