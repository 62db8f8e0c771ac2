//! Runs the periods of an experiment inside the CLI, either simulated or with native load.

use std::cell::RefCell;

use anyhow::{Context as _, Result};
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::{
    Experiment, ExperimentEvent, ExperimentMetadata, ExperimentOutcome, assemble_experiment_result,
};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::{RunStartError, StopHandle};
use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_quantities::units::Micros;
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_view_model::experiment::experiment_progress_message;

use crate::checkpoint::{CheckpointFile, INTERRUPTION_CAUSE};
use crate::interrupt::InterruptFlag;
use crate::progress::ProgressReporter;
use crate::run_metadata;
use crate::start_error;

/// What is needed to run the periods of an experiment.
pub struct PeriodRunnerSetup<'a, T, C> {
    /// A transport for each variant.
    pub transports: Vec<T>,
    pub clock: C,
    /// It is written after each pair.
    pub checkpoint: CheckpointFile,
    /// For the login and for subscribers.
    pub api_key: Option<String>,
    pub inputs: std::sync::Arc<fwit_plan::data::RunInputs>,
    /// Reports the load generator's state. Called on each tick.
    pub on_tick: &'a dyn Fn(&mut DisturbanceMonitor, Micros),
    /// Called before each period with the variant's index. An error ends the experiment.
    pub before_period: &'a dyn Fn(usize) -> Result<()>,
    /// Labels and values that describe the environment in the result file.
    pub environment: Vec<(String, String)>,
}

/// Runs the periods that are not yet in the file. `run` is the runner for this kind of transport.
///
/// # Errors
/// When no node responds, the nodes reject the API key, or the leader's address is not trusted.
pub async fn run_remaining_periods<T: Transport + Clone, C: Clock + Clone>(
    file: &ExperimentFile,
    experiment: &Experiment,
    setup: PeriodRunnerSetup<'_, T, C>,
    interrupt: &InterruptFlag,
    progress: &ProgressReporter,
    run: impl AsyncFnOnce(
        &Experiment,
        ExperimentEnvironment<'_, T, C>,
        &dyn Fn(ExperimentEvent<'_>),
    ) -> Result<ExperimentOutcome, RunStartError>,
) -> Result<(ExperimentOutcome, ExperimentMetadata)> {
    let PeriodRunnerSetup {
        transports,
        clock,
        checkpoint,
        api_key,
        inputs,
        on_tick: watch,
        before_period,
        environment,
    } = setup;
    let fallback_transport = transports.first().context("the experiment has no cluster")?;
    let (id, stop) = (run_metadata::new_run_id()?, StopHandle::default());
    let mut about = ExperimentMetadata {
        id: id.clone(),
        started_at: run_metadata::now_rfc3339(),
        environment,
        ..ExperimentMetadata::default()
    };
    let runner_environment = ExperimentEnvironment {
        transport: &|variant| transports.get(variant).unwrap_or(fallback_transport).clone(),
        clock,
        api_key,
        inputs,
        stop: stop.clone(),
        id,
        calibration: None,
        on_tick: watch,
        finished_periods: file.periods.clone(),
        since_start: Micros::ZERO,
    };
    let variants: Vec<String> =
        experiment.variants.iter().map(|variant| variant.name.clone()).collect();
    let hook_error = RefCell::new(None);
    let on_event = |event: ExperimentEvent<'_>| {
        if interrupt.is_interrupted() {
            stop.request_stop();
        }
        if let ExperimentEvent::PairFinished(periods) = event {
            progress.metrics.publish_variant_totals(&file.variants, periods);
            if checkpoint.is_enabled() {
                let outcome =
                    ExperimentOutcome::interrupted(experiment, periods, INTERRUPTION_CAUSE);
                let metadata = ExperimentMetadata {
                    finished_at: run_metadata::now_rfc3339(),
                    ..about.clone()
                };
                if let Ok((file, _)) = assemble_experiment_result(experiment, outcome, metadata) {
                    checkpoint.write(&file.id, &fwit_plan::json::to_compact_string(&file));
                }
            }
        }
        if let ExperimentEvent::PeriodStarted(period) = event {
            let done = f64::from(period.done) / f64::from(period.planned.max(1));
            progress.update(done, &experiment_progress_message(&period, &variants));
            if let Err(error) = before_period(period.variant as usize) {
                hook_error.replace(Some(error));
                stop.request_stop();
            }
        }
    };
    let outcome = run(experiment, runner_environment, &on_event).await;
    let mut outcome = outcome.map_err(start_error::start_error_with_trust_hint)?;
    if let Some(error) = hook_error.take() {
        if outcome.periods.is_empty() {
            return Err(error);
        }
        outcome.error = Some(format!("{error:#}"));
    }
    about.finished_at = run_metadata::now_rfc3339();
    Ok((outcome, about))
}
