//! Reports a simulated load to the page, at the pace of a real one.

use std::cell::Cell;

use fwit_analysis::experiment::ExperimentEvent;
use fwit_analysis::run::view::RunFile;
use fwit_engine::environment::Clock as _;
use fwit_engine::live_run::TICK_INTERVAL;
use fwit_tasks::experiment::ExperimentTask;
use fwit_tasks::load::{RunTask, take_snapshot};
use fwit_tasks::simulation::SimulatedRun;
use fwit_tasks::{RunHandle, TaskHost as _};
use fwit_worker_protocol::{FromWorker, OpenedExperiment, RunFailure};

use crate::browser::clock::BrowserClock;
use crate::tasks::host::BrowserHost;

pub(super) async fn simulate_plan(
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

pub(super) async fn simulate_experiment(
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
