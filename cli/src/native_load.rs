//! Runs the plan or the experiment of the command line without a browser.

use std::cell::Cell;
use std::rc::Rc;

use anyhow::Result;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_engine::load::capacity::CapacitySearch;
use fwit_native_transport::transport::NativeTransport;
use fwit_plan::plan::Plan;
use fwit_run_file::format::RunFile;
use fwit_run_file::parts::PartOfRun;
use fwit_tasks::RunHandle;
use fwit_tasks::load::RunTask;
use fwit_worker_protocol::{FromWorker, StartRequest};

use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::native_host::{Frontend, NativeHost};
use crate::periods::{PeriodObserver, new_experiment_task};
use crate::progress::ProgressReporter;
use crate::run_metadata::new_start_request;
use crate::runtime::block_on_local;
use crate::start_error::start_error_with_trust_hint;
use crate::status_line::StatusLine;
use crate::terminal;
use crate::trust::add_trusted_origins;

struct TerminalFrontend<'a> {
    config: &'a NativeClientConfig,
    interrupt: &'a InterruptFlag,
    progress: &'a ProgressReporter,
    handle: &'a RunHandle,
    has_warned: Cell<bool>,
}

impl<'a> TerminalFrontend<'a> {
    fn into_host(self, part_of: Option<Box<PartOfRun>>) -> NativeHost<'a> {
        let checkpoint = self.config.checkpoint.clone().for_part(part_of);
        NativeHost::new(self.config.network.clock, checkpoint, self)
    }
}

impl Frontend for TerminalFrontend<'_> {
    fn is_page(&self) -> bool {
        false
    }

    fn connect(
        &self,
        plans: &mut [&mut Plan],
        api_key: &mut Option<String>,
    ) -> Result<Vec<NativeTransport>> {
        api_key.clone_from(&self.config.api_key);
        plans.iter().map(|plan| self.config.transport_for(&plan.cluster)).collect()
    }

    fn receive(&self, message: FromWorker) {
        let FromWorker::Snapshot(live) = message else { return };
        if self.interrupt.is_interrupted() {
            self.handle.stop.request_stop();
        }
        if let Some(warning) = &live.start_warning
            && !self.has_warned.replace(true)
        {
            let warning = terminal::replace_control_chars_with_spaces(warning);
            self.progress.print_line(&format!("Warning: {warning}"));
        }
        let line = StatusLine::from(&*live);
        // There is no rate before the end of the first second.
        if !line.is_in_first_second() {
            self.progress.update(line.progress_fraction(), &line.to_text());
        }
    }

    fn publish_metrics(&self, run_so_far: &dyn Fn() -> RunFile) {
        self.progress
            .metrics
            .publish_run(|| Some(RunFile { finished_at: String::new(), ..run_so_far() }));
    }
}

/// # Errors
/// When no node responds, the nodes reject the API key, or the leader's address is not trusted.
pub fn run_plan_natively(
    mut plan: Plan,
    search: Option<CapacitySearch>,
    config: &NativeClientConfig,
    interrupt: &InterruptFlag,
    progress: &ProgressReporter,
) -> Result<RunFile> {
    let start = new_start_request(config.describe_environment())?;
    let inputs = config.prepare(&mut plan, progress)?;
    let mut task = RunTask { plan, search: search.map(Rc::new), start, inputs };
    let mut part_of = None;
    if let Some(part) = &config.part {
        part_of = Some(Box::new(part.apply_to(&mut task)?));
        progress.print_line(&part.describe_start());
    }
    let handle = &RunHandle::default();
    let host =
        TerminalFrontend { config, interrupt, progress, handle, has_warned: Cell::default() }
            .into_host(part_of.clone());
    let file = block_on_local(task.execute(&host, handle))?.map_err(start_error_with_trust_hint)?;
    Ok(RunFile { part_of, ..file })
}

/// `before_period` is called before each period with its variant's index.
pub fn run_experiment_natively(
    file: &ExperimentFile,
    config: &NativeClientConfig,
    before_period: &dyn Fn(usize) -> Result<()>,
    interrupt: &InterruptFlag,
    progress: &ProgressReporter,
) -> Result<(ExperimentFile, ExperimentView)> {
    let start = StartRequest {
        inputs: config.inputs.clone(),
        ..new_start_request(config.describe_environment())?
    };
    let mut task = new_experiment_task(file, start)?;
    for variant in &mut task.experiment.variants {
        add_trusted_origins(&mut variant.plan.cluster, &config.trusted_origins)?;
    }
    config.announce(&task.experiment.plans(), progress);
    let observer =
        PeriodObserver::new(config.checkpoint.clone(), before_period, interrupt, progress);
    let handle = &observer.handle;
    let host =
        TerminalFrontend { config, interrupt, progress, handle, has_warned: Cell::default() }
            .into_host(None);
    let outcome = block_on_local(
        task.run_periods(&host, handle, &|task, event| observer.handle_event(task, event)),
    )?;
    observer.finish(&task, outcome.map_err(start_error_with_trust_hint)?)
}
