//! The browser as the host of the engine's tasks.

use std::cell::{Cell, OnceCell};
use std::future::Future;

use fwit_analysis::experiment::{Experiment, ExperimentEvent, ExperimentOutcome};
use fwit_analysis::run::view::RunEndReason;
use fwit_engine::environment::Clock as _;
use fwit_engine::live_run::RunStartError;
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_engine::sim::clock::VirtualClock;
use fwit_plan::plan::{ClusterConfig, Plan};
use fwit_quantities::units::Micros;
use fwit_runner::experiment::{ExperimentEnvironment, run_experiment};
use fwit_tasks::simulation::SimulationHost;
use fwit_tasks::{HostRun, TaskHost};
use fwit_worker_protocol::{FromWorker, RunFailure};
use gloo_net::http::Request;
use gloo_timers::future::TimeoutFuture;
use web_sys::{RequestCache, RequestMode, ResponseType};

use super::PagePort;
use super::disturbances::{DisturbanceQueue, DisturbanceWatcher};
use super::environment::{WorkerClock, WorkerTransport};
use crate::browser::clock::{BrowserClock, now_rfc3339, rfc3339_ago};
use crate::browser::transport::FetchTransport;

pub(super) struct BrowserHost {
    pub(super) port: PagePort,
    pub(super) real_clock: BrowserClock,
    pub(super) disturbances: DisturbanceQueue,
    /// Only a load needs it.
    watcher: OnceCell<DisturbanceWatcher>,
}

impl BrowserHost {
    pub(super) fn new(port: &PagePort) -> BrowserHost {
        BrowserHost {
            port: port.clone(),
            real_clock: BrowserClock::new(port.performance.clone()),
            disturbances: DisturbanceQueue::default(),
            watcher: OnceCell::new(),
        }
    }
}

impl TaskHost for BrowserHost {
    type Transport = WorkerTransport;
    type Clock = WorkerClock;

    fn send_message(&self, message: FromWorker) {
        self.port.send_message(&message);
    }

    fn clock(&self) -> WorkerClock {
        WorkerClock::Real(self.real_clock.clone())
    }

    fn timestamp(&self, ago: Micros) -> String {
        rfc3339_ago(ago)
    }

    /// All variants share one transport. So its connections stay open, and each variant has the
    /// same number of them.
    fn connect(
        &self,
        plans: &mut [&mut Plan],
        _api_key: &mut Option<String>,
    ) -> Result<Vec<WorkerTransport>, String> {
        let problems = plans.iter().flat_map(|plan| plan.browser_problems());
        let problems = Vec::from_iter(problems.map(|problem| problem.to_string()));
        let first =
            plans.first().filter(|_| problems.is_empty()).ok_or_else(|| problems.join("\n"))?;
        let fetch = FetchTransport::new(self.port.performance.clone(), &first.cluster);
        Ok(vec![WorkerTransport::Fetch(fetch); plans.len()])
    }

    async fn execute_run(
        &self,
        run: &HostRun<Self>,
        on_snapshot: &dyn Fn(&HostRun<Self>),
    ) -> Result<RunEndReason, RunStartError> {
        run.execute(on_snapshot).await
    }

    async fn execute_experiment(
        &self,
        experiment: &Experiment,
        environment: ExperimentEnvironment<'_, WorkerTransport, WorkerClock>,
        on_event: &dyn Fn(ExperimentEvent<'_>),
    ) -> Result<ExperimentOutcome, RunStartError> {
        run_experiment(experiment, environment, on_event).await
    }

    async fn explain_start_error(
        &self,
        error: RunStartError,
        _: &ClusterConfig,
        _: &WorkerTransport,
    ) -> RunFailure {
        let hint = (error == RunStartError::NoNodeResponds).then_some(
            "If they are running, this page may not read their responses (CORS): “Check \
             connections” shows the cause. With --native, fwit needs no CORS.",
        );
        let mut failure = RunFailure::from(error);
        failure.messages.extend(hint.map(String::from));
        failure
    }

    fn report_disturbances(&self, monitor: &mut DisturbanceMonitor, now: Micros) {
        self.watcher
            .get_or_init(|| DisturbanceWatcher::new(&self.disturbances))
            .flush_to_monitor(monitor, now);
    }

    fn page_origin(&self) -> Option<String> {
        Some(self.port.scope.location().origin())
    }

    async fn has_unreadable_response(&self, url: &str) -> bool {
        let request = Request::get(url).mode(RequestMode::NoCors).cache(RequestCache::NoStore);
        request.send().await.is_ok_and(|response| response.type_() == ResponseType::Opaque)
    }
}

impl SimulationHost for BrowserHost {
    type Transport = WorkerTransport;
    type Clock = WorkerClock;

    fn real_time(&self) -> Micros {
        self.real_clock.now()
    }

    fn now_rfc3339(&self) -> String {
        now_rfc3339()
    }

    async fn advance<F: Future>(&self, clock: &VirtualClock, work: F) -> Result<F::Output, String> {
        run_simulation_in_slices(clock, &self.real_clock, work).await
    }
}

/// Maximum time of simulation before the worker reads messages again.
const MAX_SLICE_DURATION: Micros = Micros(50_000);

/// Runs simulated work in slices of the browser's time, so that the worker can read a Stop between
/// them.
///
/// # Errors
/// When the work waits for something that never happens.
async fn run_simulation_in_slices<F: Future>(
    virtual_clock: &VirtualClock,
    clock: &BrowserClock,
    work: F,
) -> Result<F::Output, String> {
    let slice = Cell::new(clock.now());
    let is_slice_over = || clock.now().since(slice.get()) >= MAX_SLICE_DURATION;
    let yield_now = async || {
        TimeoutFuture::new(0).await;
        slice.set(clock.now());
    };
    virtual_clock.run_in_slices(work, is_slice_over, yield_now).await.map_err(|e| e.to_string())
}
