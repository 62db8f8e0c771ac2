//! Runs an experiment for a host.

use std::sync::Arc;

use fwit_analysis::experiment::format::{ExperimentFile, PeriodRecord};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{
    self, Experiment, ExperimentEvent, ExperimentMetadata, ExperimentOutcome,
};
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_plan::data::RunInputs;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_quantities::units::Micros;
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_view_model::experiment::stored_sentences::with_sentences;
use fwit_worker_protocol::{FromWorker, OpenedExperiment, RunFailure, StartRequest};

use crate::{RunHandle, TaskHost};

/// An experiment whose file and data files are valid.
#[derive(Debug)]
pub struct ExperimentTask {
    pub experiment: Experiment,
    pub start: StartRequest,
    /// Labels and values that describe the browser's speed.
    pub calibration_facts: Vec<(String, String)>,
    finished_periods: Vec<PeriodRecord>,
    inputs: Arc<RunInputs>,
}

impl ExperimentTask {
    pub fn from_request(start: StartRequest) -> Result<ExperimentTask, RunFailure> {
        let (file, experiment) =
            experiment::read_experiment(start.plan_json.as_bytes()).map_err(|e| e.to_string())?;
        ExperimentTask::new(experiment, file.periods, start)
    }

    /// Loads the data files of `start`, and ignores its plan.
    pub fn new(
        mut experiment: Experiment,
        finished_periods: Vec<PeriodRecord>,
        mut start: StartRequest,
    ) -> Result<ExperimentTask, RunFailure> {
        let inputs = Arc::new(experiment.load_inputs(std::mem::take(&mut start.inputs))?);
        Ok(ExperimentTask {
            experiment,
            start,
            calibration_facts: Vec::new(),
            finished_periods,
            inputs,
        })
    }

    /// Sends the load over the host's network.
    pub async fn execute(
        mut self,
        host: &impl TaskHost,
        handle: &RunHandle,
    ) -> Result<Box<OpenedExperiment>, RunFailure> {
        let outcome =
            self.run_periods(host, handle, &|task, event| task.report(host, event)).await?;
        self.to_result(host, outcome)
    }

    /// Runs the periods that have not finished yet.
    pub async fn run_periods(
        &mut self,
        host: &impl TaskHost,
        handle: &RunHandle,
        on_event: &dyn Fn(&ExperimentTask, &ExperimentEvent<'_>),
    ) -> Result<ExperimentOutcome, RunFailure> {
        let mut plans =
            Vec::from_iter(self.experiment.variants.iter_mut().map(|variant| &mut variant.plan));
        let transports = host.connect(&mut plans, &mut self.start.api_key)?;
        host.send_message(FromWorker::Started { run_id: self.start.run_id.clone() });
        let transport = |variant: usize| transports[variant].clone();
        let on_tick = |monitor: &mut _, now| host.report_disturbances(monitor, now);
        let environment = self.environment(&transport, host.clock(), &on_tick, handle);
        match host
            .execute_experiment(&self.experiment, environment, &|event| on_event(self, &event))
            .await
        {
            Ok(outcome) => Ok(outcome),
            Err(error) => Err(host
                .explain_start_error(error, &self.experiment.plans()[0].cluster, &transports[0])
                .await),
        }
    }

    pub(crate) fn environment<'a, T, C>(
        &self,
        transport: &'a dyn Fn(usize) -> T,
        clock: C,
        on_tick: &'a dyn Fn(&mut DisturbanceMonitor, Micros),
        handle: &RunHandle,
    ) -> ExperimentEnvironment<'a, T, C> {
        ExperimentEnvironment {
            transport,
            clock,
            api_key: self.start.api_key.clone(),
            inputs: self.inputs.clone(),
            stop: handle.stop.clone(),
            id: self.start.run_id.clone(),
            calibration: self.start.calibration.clone(),
            on_tick,
            finished_periods: self.finished_periods.clone(),
            since_start: Micros::from_secs(self.start.since_start_s.max(0.0)),
        }
    }

    /// After each pair, the page gets the results so far, from which the experiment can continue.
    pub fn report(&self, host: &impl TaskHost, event: &ExperimentEvent<'_>) {
        host.send_message(match event {
            ExperimentEvent::PeriodStarted(progress) => FromWorker::PeriodStarted(progress.clone()),
            ExperimentEvent::Snapshot(live) => FromWorker::Snapshot(Box::new(live())),
            ExperimentEvent::PairFinished(periods) => {
                let cause = match host.page_origin() {
                    Some(_) => "the page was closed or reloaded",
                    None => "fwit was killed, or the page lost its connection to it",
                };
                let outcome = ExperimentOutcome::interrupted(&self.experiment, periods, cause);
                let Ok(so_far) = self.to_result(host, outcome) else { return };
                FromWorker::ExperimentCheckpoint(so_far)
            }
        });
    }

    pub fn to_result(
        &self,
        host: &impl TaskHost,
        outcome: ExperimentOutcome,
    ) -> Result<Box<OpenedExperiment>, RunFailure> {
        let (file, view) = self.assemble_result(outcome, host.timestamp(Micros::ZERO))?;
        Ok(Box::new(OpenedExperiment { json: fwit_plan::json::to_compact_string(&file), view }))
    }

    pub fn assemble_result(
        &self,
        mut outcome: ExperimentOutcome,
        finished_at: String,
    ) -> Result<(ExperimentFile, ExperimentView), RunFailure> {
        let metadata = ExperimentMetadata {
            id: self.start.run_id.clone(),
            started_at: self.start.started_at.clone(),
            finished_at,
            environment: self.start.environment.clone(),
            calibration: self.calibration_facts.clone(),
        };
        let api_key = self.start.api_key.as_deref();
        for (index, variant) in (0..).zip(&self.experiment.variants) {
            let plan = self.inputs.mask_secrets_in(to_plan_file(&variant.plan), api_key);
            for period in outcome.periods.iter_mut().filter(|period| period.variant == index) {
                period.run.plan.cluster.custom.clone_from(&plan.cluster.custom);
            }
        }
        let masked = self.experiment.with_masked_file(&self.inputs, api_key);
        experiment::assemble_experiment_result(&masked, outcome, metadata)
            .map(with_sentences)
            .map_err(|error| error.to_string().into())
    }
}
