//! Runs a plan or an experiment on a simulated cluster, as fast as this thread can.

use std::cell::Cell;
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::Result;
use fwit_analysis::experiment::ExperimentEvent;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_engine::load::capacity::CapacitySearch;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_plan::data::RunInputs;
use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_runner::report::RunReporter;
use fwit_tasks::RunHandle;
use fwit_tasks::experiment::ExperimentTask;
use fwit_tasks::load::RunTask;
use fwit_tasks::simulation::{SimulatedRun, SimulationHost};

use crate::checkpoint::CheckpointFile;
use crate::interrupt::InterruptFlag;
use crate::periods::{PeriodObserver, new_experiment_task};
use crate::progress::{ProgressReporter, StatusLine};
use crate::run_metadata;
use crate::runtime::block_on_local;
use crate::start_error::start_error_with_trust_hint;

const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

/// Simulates on this thread, without pauses.
struct BlockingHost {
    created: Instant,
}

impl SimulationHost for BlockingHost {
    type Transport = SimTransport;
    type Clock = VirtualClock;

    fn real_time(&self) -> Micros {
        Micros::from_secs(self.created.elapsed().as_secs_f64())
    }

    fn now_rfc3339(&self) -> String {
        run_metadata::now_rfc3339()
    }

    async fn advance<F: Future>(&self, clock: &VirtualClock, work: F) -> Result<F::Output, String> {
        clock.block_on(work).map_err(|error| error.to_string())
    }
}

pub fn run_simulated_plan(
    plan: Plan,
    search: Option<CapacitySearch>,
    interrupt: &InterruptFlag,
    progress: &ProgressReporter,
) -> Result<RunFile> {
    let start = run_metadata::new_start_request(run_metadata::environment_facts())?;
    let task = RunTask { plan, search: search.map(Rc::new), start, inputs: RunInputs::default() };
    let host = BlockingHost { created: Instant::now() };
    let handle = RunHandle::default();
    let last_update = Cell::new(host.created);
    let on_second = |run: &SimulatedRun<BlockingHost>| {
        if interrupt.is_interrupted() {
            handle.stop.request_stop();
        }
        if last_update.get().elapsed() >= PROGRESS_INTERVAL {
            last_update.set(Instant::now());
            let line = StatusLine::from(&RunReporter::new(run).live_snapshot(usize::MAX));
            progress.update(line.progress_fraction(), &line.to_text());
        }
    };
    block_on_local(task.simulate(&host, &handle, &on_second))?.map_err(start_error_with_trust_hint)
}

pub fn run_simulated_experiment(
    file: &ExperimentFile,
    interrupt: &InterruptFlag,
    progress: &ProgressReporter,
) -> Result<(ExperimentFile, ExperimentView)> {
    let start = run_metadata::new_start_request(run_metadata::environment_facts())?;
    let mut task = new_experiment_task(file, start)?;
    let host = BlockingHost { created: Instant::now() };
    let observer = PeriodObserver::new(CheckpointFile::default(), &|_| Ok(()), interrupt, progress);
    let on_event =
        |task: &ExperimentTask, event: &ExperimentEvent<'_>| observer.handle_event(task, event);
    let outcome = block_on_local(task.simulate(&host, &observer.handle, &on_event))?;
    observer.finish(&task, outcome.map_err(start_error_with_trust_hint)?)
}
