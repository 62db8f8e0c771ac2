//! Runs plans and experiments on simulated clusters, in virtual time.

use std::cell::RefCell;

use fwit_analysis::experiment::{ExperimentEvent, ExperimentOutcome};
use fwit_analysis::run::view::RunFile;
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_engine::sim::variants::transports_for_variants;
use fwit_quantities::units::Micros;
use fwit_runner::early_stop::ThresholdCheckHistory;
use fwit_runner::experiment::run_experiment;
use fwit_runner::report::{RunMetadata, RunReporter};
use fwit_worker_protocol::RunFailure;

use crate::RunHandle;
use crate::experiment::ExperimentTask;
use crate::load::RunTask;

pub type SimulatedRun<H> = LiveRun<<H as SimulationHost>::Transport, <H as SimulationHost>::Clock>;

/// What a simulation needs from the program that executes it.
#[allow(async_fn_in_trait, reason = "a task stays on one thread")]
pub trait SimulationHost {
    /// A host may reuse the types of its real runs, so that the engine is compiled only once.
    type Transport: Transport + From<SimTransport>;
    type Clock: Clock + Clone + From<VirtualClock>;

    /// Since any fixed moment.
    fn real_time(&self) -> Micros;

    fn now_rfc3339(&self) -> String;

    /// Advances the clock until the work is done. Fails if it waits for something that never happens.
    async fn advance<F: Future>(&self, clock: &VirtualClock, work: F) -> Result<F::Output, String>;
}

impl RunTask {
    /// `on_second` is called for each simulated second, which is far too often to draw.
    pub async fn simulate<H: SimulationHost>(
        mut self,
        host: &H,
        handle: &RunHandle,
        on_second: &dyn Fn(&SimulatedRun<H>),
    ) -> Result<RunFile, RunFailure> {
        let cluster = self.plan.cluster.sim.as_ref().ok_or("The plan has no simulated cluster.")?;
        let clock = VirtualClock::default();
        let began = host.real_time();
        let transport = SimTransport::new(cluster, self.plan.seed, clock.clone());
        let may_abort = self.plan.thresholds.iter().any(|threshold| threshold.abort);
        self.start.api_key = None;
        let (run, start) = self.into_live_run(transport.into(), clock.clone().into(), handle);
        let thresholds = RefCell::new(ThresholdCheckHistory::default());
        let work = run.execute(|run| {
            if may_abort {
                let reporter = RunReporter::new(run);
                let live = reporter.live_snapshot(usize::MAX);
                thresholds.borrow_mut().enforce_abort_thresholds(run, &live);
            }
            on_second(run);
        });
        let ended = host.advance(&clock, work).await??;
        let mut environment = start.environment;
        environment.extend([cluster_fact(), time_fact(&clock, host.real_time().since(began))]);
        let metadata = RunMetadata {
            started_at: start.started_at,
            finished_at: host.now_rfc3339(),
            environment,
            test_id: start.test_id,
            sweep: start.sweep_membership,
            plan_source: run.shared.plan.source_for_result(&[]),
        };
        Ok(RunReporter::new(&run).to_run_file(ended, &metadata))
    }
}

impl ExperimentTask {
    /// Simulates the periods that have not finished yet.
    pub async fn simulate<H: SimulationHost>(
        &mut self,
        host: &H,
        handle: &RunHandle,
        on_event: &dyn Fn(&ExperimentTask, &ExperimentEvent<'_>),
    ) -> Result<ExperimentOutcome, RunFailure> {
        self.start.api_key = None;
        self.start.calibration = None;
        self.start.environment.push(cluster_fact());
        let clock = VirtualClock::default();
        let began = host.real_time();
        let plans = self.experiment.plans();
        let clusters = Vec::from_iter(plans.iter().filter_map(|plan| plan.cluster.sim.as_ref()));
        let transports = transports_for_variants(&clusters, self.experiment.file.seed, &clock);
        let first = transports.first().ok_or("The experiment has no simulated cluster.")?;
        // Variants with the same cluster share one transport.
        let transport =
            |variant: usize| H::Transport::from(transports.get(variant).unwrap_or(first).clone());
        let environment =
            self.environment(&transport, H::Clock::from(clock.clone()), &|_, _| {}, handle);
        let on_event = |event: ExperimentEvent<'_>| on_event(self, &event);
        let outcome = host
            .advance(&clock, run_experiment(&self.experiment, environment, &on_event))
            .await??;
        self.start.environment.push(time_fact(&clock, host.real_time().since(began)));
        Ok(outcome)
    }
}

fn cluster_fact() -> (String, String) {
    ("cluster".into(), "simulated".into())
}

fn time_fact(clock: &VirtualClock, real_duration: Micros) -> (String, String) {
    ("simulated time".into(), format!("{} in {real_duration}", clock.now()))
}
