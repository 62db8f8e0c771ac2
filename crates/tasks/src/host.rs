//! What a task needs from the program that executes it.

use fwit_analysis::experiment::{Experiment, ExperimentEvent, ExperimentOutcome};
use fwit_analysis::run::view::{LiveRunPhase, RunEndReason, RunFile};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::{LiveRun, RunStartError};
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_plan::plan::{ClusterConfig, Plan};
use fwit_quantities::units::Micros;
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_worker_protocol::{FromWorker, RunFailure};

pub type HostRun<H> = LiveRun<<H as TaskHost>::Transport, <H as TaskHost>::Clock>;

/// Each task has its own.
#[allow(async_fn_in_trait, reason = "a task stays on one thread")]
pub trait TaskHost {
    type Transport: Transport + Clone;
    type Clock: Clock + Clone;

    fn send_message(&self, message: FromWorker);

    fn clock(&self) -> Self::Clock;

    /// The time `ago` before now, RFC 3339.
    fn timestamp(&self, ago: Micros) -> String;

    /// Returns a transport for each plan. The host may add credentials of its own, and the origins
    /// that they may go to.
    fn connect(
        &self,
        plans: &mut [&mut Plan],
        api_key: &mut Option<String>,
    ) -> Result<Vec<Self::Transport>, String>;

    /// Like [`TaskHost::connect`], for one plan.
    fn connect_plan(
        &self,
        plan: &mut Plan,
        api_key: &mut Option<String>,
    ) -> Result<Self::Transport, String> {
        self.connect(&mut [plan], api_key)?.pop().ok_or_else(|| "The plan has no cluster.".into())
    }

    /// The host calls the engine, so that it decides in which crate that code is compiled.
    async fn execute_run(
        &self,
        run: &HostRun<Self>,
        on_snapshot: &dyn Fn(&HostRun<Self>),
    ) -> Result<RunEndReason, RunStartError>;

    async fn execute_experiment(
        &self,
        experiment: &Experiment,
        environment: ExperimentEnvironment<'_, Self::Transport, Self::Clock>,
        on_event: &dyn Fn(ExperimentEvent<'_>),
    ) -> Result<ExperimentOutcome, RunStartError>;

    async fn explain_start_error(
        &self,
        error: RunStartError,
        cluster: &ClusterConfig,
        transport: &Self::Transport,
    ) -> RunFailure;

    /// Reports what has disturbed the load generator since the last call.
    fn report_disturbances(&self, monitor: &mut DisturbanceMonitor, now: Micros);

    /// Called once per second. The function returns the run so far, from the given second on.
    fn record_progress(&self, _phase: LiveRunPhase, _run_so_far: &dyn Fn(usize) -> RunFile) {}

    /// Whether a page receives the messages, and so needs checkpoints.
    fn has_page(&self) -> bool {
        true
    }

    /// The origin whose CORS rules apply to the requests. `None` without a browser.
    fn page_origin(&self) -> Option<String> {
        None
    }

    /// Whether a URL responds, although the transport may not read the response.
    async fn has_unreadable_response(&self, _url: &str) -> bool {
        false
    }
}
