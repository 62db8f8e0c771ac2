//! Runs the plan or the experiment of the command line without a browser.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use anyhow::Result;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{Experiment, ExperimentEvent, ExperimentOutcome};
use fwit_analysis::run::view::{LiveRunPhase, RunEndReason};
use fwit_engine::environment::TransportError;
use fwit_engine::live_run::RunStartError;
use fwit_engine::load::capacity::CapacitySearch;
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_export::openmetrics::CurrentLoad;
use fwit_native_transport::clock::NativeClock;
use fwit_native_transport::cpu_usage::CpuUsageSampler;
use fwit_native_transport::runs::{NativeRun, execute_native_experiment, execute_native_run};
use fwit_native_transport::transport::NativeTransport;
use fwit_plan::plan::{ClusterConfig, Plan};
use fwit_plan::secret::Redactor;
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_run_file::health::DisturbanceKind;
use fwit_run_file::parts::PartOfRun;
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_tasks::load::RunTask;
use fwit_tasks::{RunHandle, TaskHost};
use fwit_view_model::run::messages::SendScope;
use fwit_worker_protocol::{FromWorker, RunFailure, StartRequest};

use crate::checkpoint::{CheckpointFile, RunCheckpointWriter};
use crate::inputs::add_trusted_origins;
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::node_probe::probe_first_node;
use crate::periods::{PeriodObserver, new_experiment_task};
use crate::progress::{ProgressReporter, StatusLine};
use crate::run_metadata::{self, new_start_request};
use crate::runtime::block_on_local;
use crate::start_error::start_error_with_trust_hint;
use crate::terminal;

struct TerminalFrontend<'a> {
    config: &'a NativeClientConfig,
    interrupt: &'a InterruptFlag,
    progress: &'a ProgressReporter,
    handle: &'a RunHandle,
    has_warned: Cell<bool>,
    /// From the last snapshot.
    load: Cell<CurrentLoad>,
}

impl<'a> TerminalFrontend<'a> {
    fn new(
        config: &'a NativeClientConfig,
        interrupt: &'a InterruptFlag,
        progress: &'a ProgressReporter,
        handle: &'a RunHandle,
    ) -> Self {
        let (has_warned, load) = Default::default();
        TerminalFrontend { config, interrupt, progress, handle, has_warned, load }
    }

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
        let (in_flight, waiting, target_load) = (live.in_flight, live.waiting, live.target_load);
        self.load.set(CurrentLoad { in_flight, waiting, target_load });
        let line = StatusLine::from(&*live);
        // There is no rate before the end of the first second.
        if !line.is_in_first_second() {
            self.progress.update(line.progress_fraction(), &line.to_text());
        }
    }

    fn publish_metrics(&self, run_so_far: &dyn Fn() -> RunFile) {
        self.progress.metrics.publish_run(self.load.get(), || {
            Some(RunFile { finished_at: String::new(), ..run_so_far() })
        });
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
    let inputs = config.prepare(&mut plan, SendScope::Load, progress)?;
    let mut task = RunTask { plan, search: search.map(Rc::new), start, inputs };
    let mut part_of = None;
    if let Some(part) = &config.part {
        part_of = Some(Box::new(part.apply_to(&mut task, config.api_key.as_deref())?));
        progress.print_line(&part.describe_start());
    }
    let handle = &RunHandle::default();
    let host =
        TerminalFrontend::new(config, interrupt, progress, handle).into_host(part_of.clone());
    let file = block_on_local(task.execute(&host, handle))?.map_err(start_error_with_trust_hint)?;
    Ok(match part_of {
        Some(part_of) => crate::part::into_part_file(file, part_of),
        None => file,
    })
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
    config.announce(&task.experiment.plans(), SendScope::Load, progress)?;
    let observer =
        PeriodObserver::new(config.checkpoint.clone(), before_period, interrupt, progress);
    let handle = &observer.handle;
    let host = TerminalFrontend::new(config, interrupt, progress, handle).into_host(None);
    let outcome = block_on_local(
        task.run_periods(&host, handle, &|task, event| observer.handle_event(task, event)),
    )?;
    observer.finish(&task, outcome.map_err(start_error_with_trust_hint)?)
}

/// Starts a task, and shows its progress.
pub trait Frontend {
    fn is_page(&self) -> bool;

    /// See [`TaskHost::connect`].
    fn connect(
        &self,
        plans: &mut [&mut Plan],
        api_key: &mut Option<String>,
    ) -> anyhow::Result<Vec<NativeTransport>>;

    fn receive(&self, message: FromWorker);

    fn publish_metrics(&self, _run_so_far: &dyn Fn() -> RunFile) {}
}

/// This process as the host of tasks, which come from the command line or from a page.
pub struct NativeHost<'a> {
    clock: NativeClock,
    frontend: Box<dyn Frontend + 'a>,
    checkpoints: RefCell<RunCheckpointWriter>,
    cpu: CpuMonitor,
    redactor: RefCell<Redactor>,
}

impl<'a> NativeHost<'a> {
    pub fn new(
        clock: NativeClock,
        checkpoint: CheckpointFile,
        frontend: impl Frontend + 'a,
    ) -> Self {
        NativeHost {
            clock,
            frontend: Box::new(frontend),
            checkpoints: RunCheckpointWriter::new(checkpoint).into(),
            cpu: CpuMonitor::default(),
            redactor: Redactor::for_api_key(None).into(),
        }
    }
}

impl TaskHost for NativeHost<'_> {
    type Transport = NativeTransport;
    type Clock = NativeClock;

    fn send_message(&self, message: FromWorker) {
        self.frontend.receive(message);
    }

    fn clock(&self) -> NativeClock {
        self.clock
    }

    fn timestamp(&self, ago: Micros) -> String {
        run_metadata::rfc3339_ago(Duration::from_micros(ago.0))
    }

    fn connect(
        &self,
        plans: &mut [&mut Plan],
        api_key: &mut Option<String>,
    ) -> Result<Vec<NativeTransport>, String> {
        let transports = self.frontend.connect(plans, api_key);
        self.redactor.replace(Redactor::for_api_key(api_key.as_deref()));
        transports.map_err(|error| format!("{error:#}"))
    }

    async fn execute_run(
        &self,
        run: &NativeRun,
        on_snapshot: &dyn Fn(&NativeRun),
    ) -> Result<RunEndReason, RunStartError> {
        execute_native_run(run, on_snapshot).await
    }

    async fn execute_experiment(
        &self,
        experiment: &Experiment,
        environment: ExperimentEnvironment<'_, NativeTransport, NativeClock>,
        on_event: &dyn Fn(ExperimentEvent<'_>),
    ) -> Result<ExperimentOutcome, RunStartError> {
        execute_native_experiment(experiment, environment, on_event).await
    }

    async fn explain_start_error(
        &self,
        error: RunStartError,
        cluster: &ClusterConfig,
        transport: &NativeTransport,
    ) -> RunFailure {
        if error != RunStartError::NoNodeResponds {
            return error.into();
        }
        let Some((node, failure)) = probe_first_node(transport, cluster, self.clock()).await else {
            return error.to_string().into();
        };
        let cause = self.redactor.borrow().redact(&failure.message());
        let text = match failure {
            TransportError::Network(_) => format!("{node}: {cause}. {error}"),
            TransportError::Tls(_) => format!("{node}: {cause}."),
            _ => format!("{cause}."),
        };
        text.into()
    }

    fn report_disturbances(&self, monitor: &mut DisturbanceMonitor, now: Micros) {
        self.cpu.sample_utilization(monitor, now);
    }

    fn record_progress(&self, phase: LiveRunPhase, run_so_far: &dyn Fn(usize) -> RunFile) {
        self.frontend.publish_metrics(&|| run_so_far(usize::MAX));
        if phase != LiveRunPhase::Starting {
            self.checkpoints.borrow_mut().write_if_due(run_so_far);
        }
    }

    fn has_page(&self) -> bool {
        self.frontend.is_page()
    }
}

/// If the CPU utilization exceeds this fraction, latencies may include delays in the load
/// generator.
const MAX_CPU_UTILIZATION: f64 = 0.95;
/// Just under a second, so that a snapshot that comes slightly early is not skipped.
const UPDATE_INTERVAL: Micros = Micros(990_000);

/// Checks how busy the machine's cores are, once per second.
#[derive(Default)]
struct CpuMonitor {
    machine: RefCell<CpuUsageSampler>,
    last_sample: Cell<Micros>,
}

impl CpuMonitor {
    fn sample_utilization(&self, disturbances: &mut DisturbanceMonitor, now: Micros) {
        if now.since(self.last_sample.get()) < UPDATE_INTERVAL {
            return;
        }
        self.last_sample.set(now);
        if let Some(busy) = self.machine.borrow_mut().sample_cpu_usage() {
            disturbances.set_disturbance_active(
                DisturbanceKind::Pressure,
                busy > MAX_CPU_UTILIZATION,
                now,
            );
        }
    }
}
