//! `fwit ab --vary`: runs one experiment for each value.

mod headline;
mod report;
mod rows;
mod table;

use std::path::PathBuf;

use anyhow::{Result, anyhow, ensure};
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::full_store::describe_full_store;
use fwit_plan::plan::Plan;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::Micros;
use fwit_view_model::run::messages::format_planned_duration;

use self::rows::{SweepRow, is_reserved, plan_rows};
use super::context::{AbContext, Comparison};
use super::variant_build::VariantBuild;
use crate::checkpoint::CheckpointFile;
use crate::exit::ExitOutcome;
use crate::flags::AbFlags;
use crate::result_folder::ResultFolder;
use crate::sweep_end::FullStoreError;

const MAX_EXPERIMENT_NAME_CHARS: usize = 100;

pub struct AbSweep {
    rows: Vec<SweepRow>,
    folder: ResultFolder,
}

/// The experiment of a row, and its file unless `--no-save` is given.
struct FinishedRow {
    experiment: ExperimentFile,
    path: Option<PathBuf>,
}

impl AbSweep {
    pub fn new(flags: &AbFlags, plan: Option<&Plan>) -> Result<AbSweep> {
        for setting in &flags.vary {
            ensure!(
                !is_reserved(setting, plan),
                "--vary {}: `fwit ab` sets this itself. Vary something else",
                setting.name
            );
        }
        let rows = plan_rows(&flags.vary, plan).map_err(|problem| anyhow!("--vary {problem}"))?;
        let folder = ResultFolder::create(&flags.save, flags.verdict.report_paths())?;
        Ok(AbSweep { rows, folder })
    }

    pub fn checkpoint(&self) -> CheckpointFile {
        self.folder.checkpoint()
    }

    /// If the sweep ends early, the finished experiments are reported all the same.
    pub fn run(
        self,
        context: &AbContext,
        builds: Sides<VariantBuild>,
        checkpoint: &CheckpointFile,
    ) -> Result<ExitOutcome> {
        let flags = context.flags;
        let seconds_per_row = f64::from(2 * flags.pairs * flags.period);
        let duration =
            format_planned_duration(Micros::from_secs(seconds_per_row * self.rows.len() as f64));
        context.progress.print_line(&format!("The periods take {duration} in total."));

        let mut finished = Vec::new();
        let outcome = self.measure(context, builds, checkpoint, &mut finished);
        context.progress.finish_and_clear();
        if finished.is_empty() {
            return outcome.map(|()| ExitOutcome::Interrupted);
        }
        self.report(context, finished, outcome.as_ref().err())
    }

    fn measure(
        &self,
        context: &AbContext,
        mut builds: Sides<VariantBuild>,
        checkpoint: &CheckpointFile,
        finished: &mut Vec<FinishedRow>,
    ) -> Result<()> {
        let count = self.rows.len();
        for (index, row) in self.rows.iter().enumerate() {
            let label = row.label();
            context.progress.start_part(&format!("Comparison {} of {count}: {label}", index + 1));
            let Comparison { ab_run, mut file, .. } =
                context.compare(builds, row.plan.as_ref(), row.variables())?;

            let name = format!("{label}: {}", file.name);
            file.name = name.chars().take(MAX_EXPERIMENT_NAME_CHARS).collect();
            let text = fwit_plan::json::to_compact_string(&file);
            let path = self.folder.save(checkpoint, index, &label, &file.id, &text)?;
            let full_store =
                file.periods.iter().find_map(|period| describe_full_store(&period.run));
            finished.push(FinishedRow { experiment: file, path });

            let is_last =
                context.interrupt.is_interrupted() || full_store.is_some() || index + 1 == count;
            let all_succeeded = finished.iter().all(|row| row.experiment.problem.is_none());
            // Each value gets fresh builds.
            ab_run.stop_builds(is_last && all_succeeded);
            if let Some(message) = full_store {
                return Err(FullStoreError(message).into());
            }
            if is_last {
                break;
            }
            builds = ab_run.into_builds();
        }
        Ok(())
    }
}
