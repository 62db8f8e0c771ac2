//! This process as the host of tasks, which come from the command line or from a page.

use std::cell::RefCell;
use std::time::Duration;

use fwit_analysis::experiment::{Experiment, ExperimentEvent, ExperimentOutcome};
use fwit_analysis::run::view::{LiveRunPhase, RunEndReason, RunFile};
use fwit_engine::environment::TransportError;
use fwit_engine::live_run::RunStartError;
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_native_transport::clock::NativeClock;
use fwit_native_transport::runs::{NativeRun, execute_native_experiment, execute_native_run};
use fwit_native_transport::transport::NativeTransport;
use fwit_plan::plan::{ClusterConfig, Plan};
use fwit_plan::secret::SecretMask;
use fwit_quantities::units::Micros;
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_tasks::TaskHost;
use fwit_worker_protocol::{FromWorker, RunFailure};

use crate::checkpoint::{CheckpointFile, RunCheckpointWriter};
use crate::cpu_monitor::CpuMonitor;
use crate::node_probe::probe_first_node;
use crate::run_metadata;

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

pub struct NativeHost<'a> {
    clock: NativeClock,
    frontend: Box<dyn Frontend + 'a>,
    checkpoints: RefCell<RunCheckpointWriter>,
    cpu: CpuMonitor,
    key_mask: RefCell<SecretMask>,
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
            key_mask: SecretMask::for_api_key(None).into(),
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
        self.key_mask.replace(SecretMask::for_api_key(api_key.as_deref()));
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
        let text = match probe_first_node(transport, cluster, self.clock()).await {
            None => return error.to_string().into(),
            Some((node, TransportError::Network(cause))) => format!("{node}: {cause}. {error}"),
            Some((node, TransportError::Tls(cause))) => format!("{node}: {cause}."),
            Some((_, cause)) => format!("{cause}."),
        };
        self.key_mask.borrow().apply(&text).into()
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
