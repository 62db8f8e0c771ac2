//! Follows the periods of an experiment inside the CLI, either simulated or with native load.

use std::cell::Cell;

use anyhow::Result;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{Experiment, ExperimentEvent, ExperimentOutcome};
use fwit_tasks::RunHandle;
use fwit_tasks::experiment::ExperimentTask;
use fwit_view_model::experiment::experiment_progress_message;
use fwit_worker_protocol::StartRequest;

use crate::checkpoint::{CheckpointFile, INTERRUPTION_CAUSE};
use crate::interrupt::InterruptFlag;
use crate::progress::ProgressReporter;
use crate::run_metadata::now_rfc3339;
use crate::start_error::start_error_with_trust_hint;
use crate::validation::validation_error;

/// The task runs the periods that are not yet in the file.
pub fn new_experiment_task(file: &ExperimentFile, start: StartRequest) -> Result<ExperimentTask> {
    let experiment = Experiment::from_file(file)
        .map_err(|problems| validation_error("the experiment", &problems))?;
    ExperimentTask::new(experiment, file.periods.clone(), start)
        .map_err(start_error_with_trust_hint)
}

pub struct PeriodObserver<'a> {
    pub handle: RunHandle,
    /// It is written after each pair.
    checkpoint: CheckpointFile,
    /// Called with the variant's index. An error ends the experiment.
    before_period: &'a dyn Fn(usize) -> Result<()>,
    error: Cell<Option<anyhow::Error>>,
    interrupt: &'a InterruptFlag,
    progress: &'a ProgressReporter,
}

impl<'a> PeriodObserver<'a> {
    pub fn new(
        checkpoint: CheckpointFile,
        before_period: &'a dyn Fn(usize) -> Result<()>,
        interrupt: &'a InterruptFlag,
        progress: &'a ProgressReporter,
    ) -> Self {
        let (handle, error) = Default::default();
        PeriodObserver { handle, checkpoint, before_period, error, interrupt, progress }
    }

    pub fn handle_event(&self, task: &ExperimentTask, event: &ExperimentEvent<'_>) {
        if self.interrupt.is_interrupted() {
            self.handle.stop.request_stop();
        }
        let experiment = &task.experiment;
        match event {
            ExperimentEvent::PairFinished(periods) => {
                self.progress.metrics.publish_variant_totals(&experiment.file.variants, periods);
                let outcome =
                    || ExperimentOutcome::interrupted(experiment, periods, INTERRUPTION_CAUSE);
                if self.checkpoint.is_enabled()
                    && let Ok((file, _)) = task.assemble_result(outcome(), now_rfc3339())
                {
                    self.checkpoint.write(&file.id, &fwit_plan::json::to_compact_string(&file));
                }
            }
            ExperimentEvent::PeriodStarted(period) => {
                let names =
                    Vec::from_iter(experiment.variants.iter().map(|variant| variant.name.clone()));
                let done = f64::from(period.done) / f64::from(period.planned.max(1));
                self.progress.update(done, &experiment_progress_message(period, &names));
                if let Err(error) = (self.before_period)(period.variant as usize) {
                    self.error.set(Some(error));
                    self.handle.stop.request_stop();
                }
            }
            ExperimentEvent::Snapshot(_) => {}
        }
    }

    pub fn finish(
        &self,
        task: &ExperimentTask,
        mut outcome: ExperimentOutcome,
    ) -> Result<(ExperimentFile, ExperimentView)> {
        if let Some(error) = self.error.take() {
            if outcome.periods.is_empty() {
                return Err(error);
            }
            outcome.error = Some(format!("{error:#}"));
        }
        task.assemble_result(outcome, now_rfc3339()).map_err(start_error_with_trust_hint)
    }
}
