//! Turns an experiment's periods into its file and its view.

use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{self, ExperimentMetadata, ExperimentOutcome};
use fwit_quantities::units::Micros;
use fwit_worker_protocol::{OpenedExperiment, RunFailure};

use super::ExperimentTask;
use crate::TaskHost;

impl ExperimentTask {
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
        outcome: ExperimentOutcome,
        finished_at: String,
    ) -> Result<(ExperimentFile, ExperimentView), RunFailure> {
        let metadata = ExperimentMetadata {
            id: self.start.run_id.clone(),
            started_at: self.start.started_at.clone(),
            finished_at,
            environment: self.start.environment.clone(),
            calibration: self.calibration_facts.clone(),
        };
        experiment::assemble_experiment_result(&self.experiment, outcome, metadata)
            .map_err(|error| error.to_string().into())
    }
}
