//! Runs and experiments for tests, with any transport and clock.
//!
//! The engine is generic, so a test that calls it directly compiles it again, unoptimized, for each
//! transport and clock. Here it is compiled once, with optimizations. The functions that call it
//! must therefore be neither generic nor `async`.

use std::ops::Deref;
use std::rc::Rc;
use std::sync::Arc;

use fwit_analysis::experiment::format::PeriodRecord;
use fwit_analysis::experiment::{Experiment, ExperimentEvent, ExperimentOutcome, PeriodId};
use fwit_analysis::run::view::{LiveSnapshot, RunEndReason};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::{LiveRun, RunStartError, StopHandle};
use fwit_engine::workload::session::WorkloadSession;
use fwit_plan::plan::Plan;
use fwit_run_file::format::RunFile;
use fwit_runner::early_stop::ThresholdCheckHistory;
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_runner::period::PeriodEnvironment;
use fwit_runner::report::{RunMetadata, RunReporter};

use crate::erased::{AnyClock, AnyTransport, BoxFuture};

/// A [`LiveRun`] with the methods of its [`RunReporter`].
#[allow(missing_debug_implementations, reason = "transports and clocks need not implement it")]
pub struct TestRun(LiveRun<AnyTransport, AnyClock>);

impl Deref for TestRun {
    type Target = LiveRun<AnyTransport, AnyClock>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl TestRun {
    pub fn new(
        plan: Plan,
        transport: impl Transport + 'static,
        clock: impl Clock + 'static,
        run_id: String,
        api_key: Option<String>,
        stop: StopHandle,
    ) -> Self {
        let session = WorkloadSession::new(&run_id, api_key, Arc::default());
        let transport = AnyTransport::new(transport);
        let clock = AnyClock::new(clock);
        Self::in_session(session, plan, transport, clock, run_id, stop)
    }

    pub fn in_session(
        session: Rc<WorkloadSession>,
        plan: Plan,
        transport: AnyTransport,
        clock: AnyClock,
        run_id: String,
        stop: StopHandle,
    ) -> Self {
        Self(LiveRun::in_session(session, plan, transport, clock, run_id, stop))
    }

    pub async fn execute(
        &self,
        on_snapshot: impl Fn(&Self),
    ) -> Result<RunEndReason, RunStartError> {
        self.execute_boxed(&on_snapshot).await
    }

    fn execute_boxed<'a>(
        &'a self,
        on_snapshot: &'a dyn Fn(&Self),
    ) -> BoxFuture<'a, Result<RunEndReason, RunStartError>> {
        Box::pin(self.0.execute(|_| on_snapshot(self)))
    }

    pub fn to_run_file(&self, ended: RunEndReason, metadata: &RunMetadata) -> RunFile {
        RunReporter::new(self).to_run_file(ended, metadata)
    }

    pub fn to_recovery_file(&self, metadata: &RunMetadata, from_second: usize) -> RunFile {
        RunReporter::new(self).to_recovery_file(metadata, from_second)
    }

    pub fn live_snapshot(&self, from_second: usize) -> LiveSnapshot {
        RunReporter::new(self).live_snapshot(from_second)
    }

    pub fn enforce_abort_thresholds(&self, live: &LiveSnapshot, state: &mut ThresholdCheckHistory) {
        state.enforce_abort_thresholds(self, live);
    }
}

/// See [`fwit_runner::experiment::run_experiment`].
pub fn run_experiment<'a>(
    experiment: &'a Experiment,
    environment: ExperimentEnvironment<'a, AnyTransport, AnyClock>,
    on_event: &'a dyn Fn(ExperimentEvent<'_>),
) -> BoxFuture<'a, Result<ExperimentOutcome, RunStartError>> {
    Box::pin(fwit_runner::experiment::run_experiment(experiment, environment, on_event))
}

/// See [`fwit_runner::period::run_period`].
pub fn run_period<'a>(
    experiment: &'a Experiment,
    period_id: PeriodId,
    environment: PeriodEnvironment<'a, AnyTransport, AnyClock>,
) -> BoxFuture<'a, Result<Option<PeriodRecord>, RunStartError>> {
    Box::pin(fwit_runner::period::run_period(experiment, period_id, environment, &|_| ()))
}
