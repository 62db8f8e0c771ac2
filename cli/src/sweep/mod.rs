//! `fwit run --vary` and `--repeat`: executes the runs of a sweep.

mod report;

use std::path::PathBuf;

use anyhow::{Result, anyhow};
use fwit_analysis::sweep::SweepProgress;
use fwit_analysis::sweep::{SweepRun, plan_sweep};
use fwit_plan::json;
use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::describe_settings;
use fwit_view_model::run::messages::describe_sweep;

use crate::exit::ExitOutcome;
use crate::files::LoadedRun;
use crate::flags::RunFlags;
use crate::gate::BaselineRules;
use crate::plan_runner::PlanRunner;
use crate::result_folder::ResultFolder;
use crate::sweep_end::FullStoreError;

/// A run and its file, unless `--no-save` is given.
struct SavedRun {
    run: LoadedRun,
    path: Option<PathBuf>,
}

/// One `fwit run --vary` or `--repeat`, with its results so far.
struct Sweep<'a> {
    flags: &'a RunFlags,
    planned: Vec<SweepRun>,
    runner: PlanRunner<'a>,
    folder: ResultFolder,
    /// In the order of execution.
    finished: Vec<SavedRun>,
    /// The file of a last run that is saved, but not compared.
    unfinished_file: Option<PathBuf>,
}

/// A run that can't start, or finds the store full, ends the sweep. The finished runs are reported
/// all the same.
pub fn run_sweep(plan: &Plan, flags: &RunFlags, baselines: &BaselineRules) -> Result<ExitOutcome> {
    let mut sweep = Sweep::new(plan, flags)?;
    sweep.runner.progress.print_line(&describe_sweep(&sweep.planned));
    let outcome = sweep.execute(baselines);
    sweep.runner.progress.finish_and_clear();

    let has_result = |error: &anyhow::Error| {
        !sweep.finished.is_empty()
            || error.is::<FullStoreError>()
            || sweep.runner.interrupt.is_interrupted()
    };
    match outcome {
        Err(error) if !has_result(&error) => Err(error),
        outcome => sweep.report(&plan.name, outcome.err().as_ref()),
    }
}

impl<'a> Sweep<'a> {
    /// Validates all runs and the output files, before any load.
    fn new(plan: &Plan, flags: &'a RunFlags) -> Result<Sweep<'a>> {
        let planned = plan_sweep(
            plan,
            flags.target.given_duration().as_ref(),
            &flags.sweep.vary,
            flags.sweep.repeat.unwrap_or(1),
            getrandom::u64()?,
        )
        .map_err(|problem| anyhow!("--vary {problem}"))?;
        let runner = PlanRunner::new(flags, &Vec::from_iter(planned.iter().map(|run| &run.plan)))?;
        let reports = flags.gate.report_paths();
        let folder = ResultFolder::create(&flags.sim_and_save.save, reports)?;
        Ok(Sweep { flags, planned, runner, folder, finished: Vec::new(), unfinished_file: None })
    }

    fn execute(&mut self, baselines: &BaselineRules) -> Result<()> {
        let mut progress = SweepProgress::new(self.planned.len()).counting_recovered_runs();
        while let Some(index) = progress.next_run()
            && !self.runner.interrupt.is_interrupted()
        {
            let saved = self.execute_run(index, baselines)?;
            if progress.record_run(&saved.run.file) {
                self.finished.push(saved);
            } else {
                self.unfinished_file = saved.path;
            }
        }
        match progress.full_store_report() {
            Some(report) => Err(FullStoreError(report.into()).into()),
            None => Ok(()),
        }
    }

    fn execute_run(&self, index: usize, baselines: &BaselineRules) -> Result<SavedRun> {
        let SweepRun { plan, settings, combination } = &self.planned[index];
        let mut title = format!("Run {} of {}", index + 1, self.planned.len());
        if !settings.is_empty() {
            title += &format!(": {}", describe_settings(settings));
        }
        self.runner.progress.start_part(&title);

        let checkpoint = self.folder.checkpoint();
        let (file, _) = self.runner.run(plan.clone(), &checkpoint)?;
        let text = json::to_compact_string(&file);
        let path = self.folder.save(&checkpoint, *combination, &file.name, &file.id, &text)?;

        let mut run = LoadedRun::new("", file);
        self.flags.gate.apply_gate_to_run(baselines, &mut run);
        self.runner.progress.metrics.publish_run(|| Some(run.file.clone()));
        Ok(SavedRun { run, path })
    }
}
