//! `fwit run --vary` and `--repeat`: runs a sweep, saves its runs in one folder, and compares them.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, ensure};
use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::full_store::describe_full_store;
use fwit_analysis::grouping::{Grouping, GroupingChoice, NO_DIMENSION};
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::run::intervals::have_same_settings;
use fwit_analysis::run::view::{Measure, Percentile, RunEndReason};
use fwit_analysis::sweep::{SweepRun, plan_sweep};
use fwit_plan::json;
use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::describe_settings;
use fwit_view_model::document::{Block, Document, text_block};
use fwit_view_model::library::run_file_name;
use fwit_view_model::number_format::format_count_with_noun;
use fwit_view_model::run::checks::describe_check;
use fwit_view_model::run::messages::describe_sweep;

use crate::checkpoint::CheckpointFile;
use crate::exit::ExitOutcome;
use crate::files::LoadedRun;
use crate::flags::{RunFlags, SaveFlags};
use crate::gate::{self, BaselineRules};
use crate::plan_runner::PlanRunner;
use crate::terminal::{self, TerminalTextBuilder};
use crate::{compare, run_metadata, save, show};

/// A result names its format within this many bytes.
const HEAD_BYTES: u64 = 100;

/// `path` is `None` with `--no-save`. File names have unique IDs, so an existing folder keeps its files.
pub struct ResultFolder {
    pub path: Option<PathBuf>,
    flags: SaveFlags,
}

impl ResultFolder {
    pub fn create(flags: &SaveFlags, reports: [&Option<PathBuf>; 2]) -> Result<ResultFolder> {
        let path =
            flags.output.clone().unwrap_or(format!("sweep-{}", run_metadata::new_run_id()?).into());
        ensure!(
            path != Path::new("-")
                && !path.is_file()
                && path.extension().is_none_or(|extension| extension != "json"),
            "a sweep saves several files: name a folder for --output"
        );
        if !flags.no_save {
            announce_earlier_results(&path);
            std::fs::create_dir_all(&path)
                .with_context(|| format!("cannot create {}", path.display()))?;
        }
        let folder = ResultFolder { path: (!flags.no_save).then_some(path), flags: flags.clone() };
        save::check_outputs_writable(&folder.flags_for("fwit"), reports)?;
        Ok(folder)
    }

    fn flags_for(&self, name: &str) -> SaveFlags {
        SaveFlags {
            output: self.path.as_ref().map(|folder| folder.join(name)),
            ..self.flags.clone()
        }
    }

    pub fn checkpoint(&self) -> CheckpointFile {
        CheckpointFile::new(&self.flags_for("fwit"))
    }

    /// The files sort by `index`.
    pub fn save(
        &self,
        checkpoint: &CheckpointFile,
        index: usize,
        name: &str,
        id: &str,
        text: &str,
    ) -> Result<Option<PathBuf>> {
        let name = run_file_name(&format!("{:02} {name}", index + 1), id);
        save::save_result(&self.flags_for(&name), checkpoint, &name, text)
    }
}

/// Warns that the sweep's results will be read together with those that its folder has.
fn announce_earlier_results(folder: &Path) {
    let is_result = |path: &PathBuf| {
        let mut head = Vec::new();
        let read = File::open(path).and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut head));
        let head = String::from_utf8_lossy(&head);
        read.is_ok()
            && ["\"fwit-run\"", "\"fwit-experiment\""].iter().any(|name| head.contains(name))
            || path.to_string_lossy().ends_with(".fwit.json.gz")
    };
    let paths = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let count = paths.filter(|path| path.is_file()).filter(is_result).count();
    if count > 0 {
        terminal::print_stderr_line(&format!(
            "{} already has {}. `fwit compare` and `fwit open` take earlier runs with the same settings for repeats. To keep them apart, use another folder or a --tag.",
            folder.display(),
            format_count_with_noun(count as u64, "result")
        ));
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

/// The check of a sweep that has ended early.
pub fn incomplete_check(
    done: usize,
    planned: usize,
    error: Option<&anyhow::Error>,
) -> Option<Check> {
    let is_full = error.is_some_and(anyhow::Error::is::<FullStoreError>);
    let status = if is_full { CheckStatus::Failed } else { CheckStatus::NotChecked };
    let reason = error.map_or("stopped".into(), |error| format!("{error:#}"));
    (done < planned || is_full).then(|| {
        Check::new(CheckKind::LoadCompleted, "the sweep ran to its end")
            .with_result(status, format!("{done} of {planned} done: {reason}"))
    })
}

/// The comparison of the finished runs, with their groups. One group has only repeats.
fn compare_runs(runs: &[LoadedRun]) -> Option<(Document, Grouping)> {
    let first = runs.first()?;
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let is_one_group = runs.iter().all(|run| have_same_settings(&run.file.plan, &first.file.plan));
    let by = if is_one_group { NO_DIMENSION } else { "" }.into();
    let mut grouping =
        Grouping::new(&views, &[], &GroupingChoice { by, ..GroupingChoice::default() });
    grouping.is_by_single_run &= !is_one_group;
    Some((compare::build_document(runs, &grouping), grouping))
}

/// A run that can't start, or finds the store full, ends the sweep. The finished runs are reported all the same.
pub fn run_sweep(plan: &Plan, flags: &RunFlags, baselines: &BaselineRules) -> Result<ExitOutcome> {
    let planned = plan_sweep(
        plan,
        flags.target.given_duration().as_ref(),
        &flags.sweep.vary,
        flags.sweep.repeat.unwrap_or(1),
        getrandom::u64()?,
    )
    .map_err(|problem| anyhow!("--vary {problem}"))?;
    let runner = PlanRunner::new(flags, &Vec::from_iter(planned.iter().map(|run| &run.plan)))?;
    let folder =
        ResultFolder::create(&flags.sim_and_save.save, [&flags.gate.junit, &flags.gate.markdown])?;
    runner.progress.line_printer()(&describe_sweep(&planned));
    let mut finished = Vec::new();
    let mut unfinished_file = None;
    let mut remaining =
        planned.iter().enumerate().take_while(|_| !runner.interrupt.is_interrupted());
    let outcome = remaining.try_for_each(|(index, SweepRun { plan, settings, combination })| {
        runner.progress.start_part(
            format!("Run {} of {}: {}", index + 1, planned.len(), describe_settings(settings))
                .trim_end_matches(": "),
        );
        let checkpoint = folder.checkpoint();
        let mut run = LoadedRun::new("", runner.run(plan.clone(), &checkpoint)?.0)?;
        let is_interrupted =
            runner.interrupt.is_interrupted() && run.file.ended != RunEndReason::Completed;
        let saved = folder.save(
            &checkpoint,
            *combination,
            &run.file.name,
            &run.file.id,
            &json::to_compact_string(&run.file),
        )?;
        flags.gate.apply_gate_to_run(baselines, &mut run);
        runner.progress.metrics.publish_run(|| Some(run.file.clone()));
        let full_store = describe_full_store(&run.file);
        // Such a run is saved, but not compared.
        if is_interrupted || full_store.is_some() {
            unfinished_file = saved;
        } else {
            finished.push((*combination, (run, saved)));
        }
        full_store.map_or(anyhow::Ok(()), |message| Err(FullStoreError(message).into()))
    });
    runner.progress.finish_and_clear();
    let error = match outcome {
        Err(error)
            if finished.is_empty()
                && !error.is::<FullStoreError>()
                && !runner.interrupt.is_interrupted() =>
        {
            return Err(error);
        }
        outcome => outcome.err(),
    };
    finished.sort_by_key(|(combination, _)| *combination);
    let (runs, files): (Vec<_>, Vec<_>) =
        finished.into_iter().map(|(_, saved_run)| saved_run).unzip();
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let (mut document, grouping) = match compare_runs(&runs) {
        Some((document, grouping)) => (document, Some(grouping)),
        None => (Document::new(&plan.name, Vec::new(), ""), None),
    };
    let mut checks = Vec::from_iter(incomplete_check(runs.len(), planned.len(), error.as_ref()));
    let early_end = checks.first().map(|check| {
        format!("The sweep was stopped: {}.", check.detail.trim_end_matches(": stopped"))
    });
    document
        .notes
        .extend(checks.iter().map(|check| Block::Check(check.status, describe_check(check))));
    document.notes.extend(unfinished_file.iter().map(|path| {
        text_block(format!("The last run is not compared. It is saved as {}.", path.display()))
    }));
    let names = grouping.iter().flat_map(|grouping| grouping.run_names(&views));
    for (run, name) in views.iter().zip(names) {
        checks.extend(
            run.file
                .checks
                .iter()
                .map(|check| Check { variant: Some(name.clone()), ..check.clone() }),
        );
    }
    let exit = flags
        .gate
        .policy
        .exit_outcome(&checks)
        .override_if_interrupted(runner.interrupt.is_interrupted());
    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    show::document::write_document(&mut sheet, &document, flags.text, |_| ());
    save::print_result(&flags.sim_and_save.save, flags.gate.json, sheet, Ok(folder.path))?;
    gate::write_document_reports(
        [&flags.gate.junit, &flags.gate.markdown],
        &plan.name,
        &document,
        &checks,
        flags.gate.policy,
    )?;
    if flags.gate.json {
        let table = grouping.as_ref().map(|grouping| {
            GroupTable::new(grouping, &views, Measure::Cluster, Percentile::P50, None)
        });
        let answer =
            Some(document.headline.text.clone()).filter(|text| !text.is_empty()).or(early_end);
        let runs = Vec::from_iter(
            views.iter().zip(&files).map(|(run, file)| gate::run_json_fields(run, file.as_deref())),
        );
        gate::print_json_result(
            serde_json::json!({ "answer": answer, "groups": table, "runs": runs }),
            &checks,
            exit,
        )?;
    }
    runner.progress.metrics.wait_for_final_scrape();
    Ok(exit)
}
