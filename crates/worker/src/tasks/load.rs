//! Starts the load of a plan or an experiment in the worker.

mod simulated;

use fwit_tasks::experiment::ExperimentTask;
use fwit_tasks::load::RunTask;
use fwit_tasks::{RunHandle, to_opened_run};
use fwit_worker_protocol::{FromWorker, RunFailure, StartRequest};

use self::simulated::{simulate_experiment, simulate_plan};
use super::calibrate::calibrate_browser;
use super::calibration_facts::describe_calibration;
use super::host::BrowserHost;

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
