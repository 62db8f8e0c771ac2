//! Reports the finished runs of a sweep as one comparison.

use std::path::PathBuf;

use anyhow::Result;
use fwit_analysis::checks::Check;
use fwit_analysis::grouping::{Grouping, GroupingChoice, NO_DIMENSION};
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::run::intervals::have_same_settings;
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_analysis::sweep::in_typed_order;
use fwit_view_model::document::{Block, Document, text_block};
use fwit_view_model::run::checks::describe_check;

use super::Sweep;
use crate::exit::ExitOutcome;
use crate::files::LoadedRun;
use crate::sweep_end::EarlyEnd;
use crate::terminal::{self, TerminalTextBuilder};
use crate::{compare, gate, save, show};

impl Sweep<'_> {
    /// Prints the comparison, and writes the reports. `error` has ended the sweep early.
    pub(super) fn report(self, name: &str, error: Option<&anyhow::Error>) -> Result<ExitOutcome> {
        let Sweep { flags, planned, runner, folder, finished, unfinished_file } = self;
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
        show::document::write_document(&mut sheet, &document, flags.text, |_| ());
        save::print_result(&flags.sim_and_save.save, flags.gate.json, sheet, Ok(folder.path))?;
        let reports = flags.gate.report_paths();
        gate::write_document_reports(reports, name, &document, &checks, policy)?;
        if flags.gate.json {
            let answer = json_answer(&document, early_end.as_ref());
            let fields = json_fields(answer.as_deref(), grouping.as_ref(), &views, &files);
            gate::print_json_result(fields, &checks, exit)?;
        }
        runner.progress.metrics.wait_for_final_scrape();
        Ok(exit)
    }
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
        .map(|grouping| GroupTable::new(grouping, views, Measure::Cluster, Percentile::P50, None));
    let runs = Vec::from_iter(
        views.iter().zip(files).map(|(run, file)| gate::run_json_fields(run, file.as_deref())),
    );
    serde_json::json!({ "answer": answer, "groups": groups, "runs": runs })
}
