//! `fwit run --vary` and `--repeat`: executes the runs of a sweep.

use std::path::PathBuf;

use std::collections::BTreeMap;

use anyhow::{Result, anyhow};
use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::grouping::{Grouping, GroupingChoice, NO_DIMENSION};
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_analysis::sweep::sweep_membership;
use fwit_analysis::sweep::{SweepProgress, SweepRun, in_typed_order, plan_sweep};
use fwit_plan::json;
use fwit_plan::plan::Plan;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::plan::settings::describe_settings;
use fwit_plan::protocol::file::ProtocolFile;
use fwit_plan::secret::without_secrets;
use fwit_view_model::document::{Block, Document, text_block};
use fwit_view_model::run::checks::describe_check;
use fwit_view_model::run::messages::describe_sweep;

use crate::ci_reports::{CiReports, ReportedResult};
use crate::exit::ExitOutcome;
use crate::files::LoadedRun;
use crate::flags::RunFlags;
use crate::gate::{self, BaselineRules};
use crate::plan_runner::PlanRunner;
use crate::result_folder::ResultFolder;
use crate::terminal::{self, TerminalTextBuilder};
use crate::{compare, save, show};

/// A run and its file, unless `--no-save` is given.
struct SavedRun {
    run: LoadedRun,
    path: Option<PathBuf>,
}

/// One `fwit run --vary` or `--repeat`, with its results so far.
struct Sweep<'a> {
    flags: &'a RunFlags,
    id: String,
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
pub fn run_sweep(
    plan: &Plan,
    flags: &RunFlags,
    baselines: &BaselineRules,
    reports: &CiReports,
) -> Result<ExitOutcome> {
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
        outcome => sweep.report(&plan.name, outcome.err().as_ref(), reports),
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
        let id = crate::run_metadata::new_run_id()?;
        Ok(Sweep {
            flags,
            id,
            planned,
            runner,
            folder,
            finished: Vec::new(),
            unfinished_file: None,
        })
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

    /// The protocols are masked together, so that combinations with different secrets stay distinct.
    fn masked_protocol(&self, combination: usize) -> Option<ProtocolFile> {
        let protocols = self.planned.iter().map(|run| (run.combination, &run.plan));
        let protocols = BTreeMap::from_iter(protocols).into_values();
        let protocols = Vec::from_iter(protocols.map(|plan| to_plan_file(plan).cluster.custom));
        without_secrets(protocols).into_iter().nth(combination)?
    }

    fn execute_run(&self, index: usize, baselines: &BaselineRules) -> Result<SavedRun> {
        let SweepRun { plan, settings, combination } = &self.planned[index];
        let mut title = format!("Run {} of {}", index + 1, self.planned.len());
        if !settings.is_empty() {
            title += &format!(": {}", describe_settings(settings));
        }
        self.runner.progress.start_part(&title);

        let checkpoint = self.folder.checkpoint();
        let (mut file, _) = self.runner.run(plan.clone(), &checkpoint)?;
        file.plan.cluster.custom = self.masked_protocol(*combination);
        file.sweep = Some(sweep_membership(&self.id, &self.planned, index));
        let text = json::to_compact_string(&file);
        let path = self.folder.save(&checkpoint, *combination, &file.name, &file.id, &text)?;

        let mut run = LoadedRun::new("", file);
        self.flags.gate.apply_gate_to_run(baselines, &mut run);
        self.runner.progress.metrics.publish_finished_run(&run.file);
        Ok(SavedRun { run, path })
    }
}

/// Ends a sweep, and fails it.
#[derive(Debug)]
pub struct FullStoreError(pub String);

impl std::fmt::Display for FullStoreError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for FullStoreError {}

#[derive(Debug)]
pub struct EarlyEnd<'a> {
    done: usize,
    planned: usize,
    /// `None` if the sweep was stopped.
    error: Option<&'a anyhow::Error>,
}

impl<'a> EarlyEnd<'a> {
    /// `None` for a complete sweep. A full store counts even if the last run has filled it.
    pub fn find(done: usize, planned: usize, error: Option<&'a anyhow::Error>) -> Option<Self> {
        let end = EarlyEnd { done, planned, error };
        (done < planned || end.is_store_full()).then_some(end)
    }

    fn is_store_full(&self) -> bool {
        self.error.is_some_and(anyhow::Error::is::<FullStoreError>)
    }

    /// How far the sweep got, with the error if there is one.
    fn describe(&self) -> String {
        let progress = format!("{} of {} done", self.done, self.planned);
        match self.error {
            Some(error) => format!("{progress}: {error:#}"),
            None => progress,
        }
    }

    pub fn to_check(&self) -> Check {
        let status =
            if self.is_store_full() { CheckStatus::Failed } else { CheckStatus::NotChecked };
        let detail = match self.error {
            Some(_) => self.describe(),
            None => format!("{}: stopped", self.describe()),
        };
        Check::new(CheckKind::LoadCompleted, "the sweep ran to its end").with_result(status, detail)
    }
}

impl Sweep<'_> {
    /// Prints the comparison, and writes the reports. `error` has ended the sweep early.
    fn report(
        self,
        name: &str,
        error: Option<&anyhow::Error>,
        reports: &CiReports,
    ) -> Result<ExitOutcome> {
        let Sweep { flags, planned, runner, folder, finished, unfinished_file, .. } = self;
        let (runs, files): (Vec<_>, Vec<_>) = in_typed_order(&planned, finished)
            .into_iter()
            .map(|saved| (saved.run, saved.path))
            .unzip();
        let views = Vec::from_iter(runs.iter().map(|run| &run.view));
        let (mut document, grouping) = match compare_runs(&runs) {
            Some((document, grouping)) => (document, Some(grouping)),
            None => (Document::new(name, Vec::new(), ""), None),
        };

        let early_end = EarlyEnd::find(runs.len(), planned.len(), error);
        let incomplete = early_end.as_ref().map(EarlyEnd::to_check);
        if let Some(check) = &incomplete {
            document.notes.push(Block::Check(check.status, describe_check(check)));
        }
        if let Some(path) = unfinished_file {
            let note = format!("The last run is not compared. It is saved as {}.", path.display());
            document.notes.push(text_block(note));
        }
        let mut checks = Vec::from_iter(incomplete);
        if let Some(grouping) = &grouping {
            checks.extend(checks_by_run(&views, grouping));
        }
        let policy = flags.gate.policy;
        let exit =
            policy.exit_outcome(&checks).override_if_interrupted(runner.interrupt.is_interrupted());

        let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
        show::write_document(&mut sheet, &document, flags.text, |_| ());
        save::print_result(&flags.sim_and_save.save, flags.gate.json, sheet, Ok(folder.path))?;
        let answer = json_answer(&document, early_end.as_ref());
        let fields = json_fields(answer.as_deref(), grouping.as_ref(), &views, &files);
        reports.set_result(ReportedResult::from_document(name, &document, &checks, fields));
        runner.progress.metrics.wait_for_final_scrape();
        Ok(exit)
    }
}

/// The comparison of the finished runs, with their groups. One group has only repeats.
fn compare_runs(runs: &[LoadedRun]) -> Option<(Document, Grouping)> {
    let first = runs.first()?;
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let is_one_group = runs.iter().all(|run| run.view.settings().is_same_as(first.view.settings()));
    let by = if is_one_group { NO_DIMENSION } else { "" }.into();
    let mut grouping =
        Grouping::new(&views, &[], &GroupingChoice { by, ..GroupingChoice::default() });
    grouping.is_by_single_run &= !is_one_group;
    Some((compare::build_document(runs, &grouping), grouping))
}

/// The checks of all runs, each with the name that the comparison gives its run.
fn checks_by_run(views: &[&RunView], grouping: &Grouping) -> Vec<Check> {
    let mut checks = Vec::new();
    for (run, name) in views.iter().zip(grouping.run_names(views)) {
        let with_name = |check: &Check| Check { variant: Some(name.clone()), ..check.clone() };
        checks.extend(run.file.checks.iter().map(with_name));
    }
    checks
}

/// The headline. A sweep without a finished run has none, and says why it ended.
fn json_answer(document: &Document, early_end: Option<&EarlyEnd<'_>>) -> Option<String> {
    if !document.headline.text.is_empty() {
        return Some(document.headline.text.clone());
    }
    Some(format!("The sweep was stopped: {}.", early_end?.describe()))
}

fn json_fields(
    answer: Option<&str>,
    grouping: Option<&Grouping>,
    views: &[&RunView],
    files: &[Option<PathBuf>],
) -> serde_json::Value {
    let groups = grouping
        .map(|grouping| Comparison::new(grouping, views, Measure::Cluster, Percentile::P50, None));
    let runs = Vec::from_iter(
        views.iter().zip(files).map(|(run, file)| gate::run_json_fields(run, file.as_deref())),
    );
    serde_json::json!({ "answer": answer, "groups": groups, "runs": runs })
}
