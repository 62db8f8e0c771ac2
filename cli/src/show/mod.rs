//! `fwit show`: prints the contents of result files of any supported tool.

pub mod document;
mod histogram;
mod result;

use std::path::Path;

use anyhow::Result;
use fwit_analysis::run::merge::PartJoiner;
use fwit_page_forms::load::PlannedLoad;
use fwit_plan::plan::Plan;
use serde_json::{Value, json};

pub use self::result::{write_experiment, write_run, write_run_summary};
use crate::file_groups::FileGroup;
use crate::files::{OpenedItem, join_parts};
use crate::flags::{ShowFlags, TextFlags};
use crate::gate::json::{experiment_json_fields, run_json_fields, with_checks};
use crate::skipped_files::{is_unrelated, report_skipped_files};
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};

/// Prints files, one after the other, and then the runs whose parts they are.
///
/// # Errors
/// When a file can't be opened. All others have been printed.
pub fn run_show(flags: &ShowFlags) -> Result<()> {
    let mut last_error = None;
    let mut skipped = Vec::new();
    let mut has_items = false;
    let mut print = |item: &OpenedItem, path: &Path| {
        print_item(item, path, flags, !std::mem::replace(&mut has_items, true))
    };
    let mut parts = PartJoiner::default();
    let mut first_parts = Vec::new();
    for group in FileGroup::from_paths(&flags.files)? {
        let items = match group.open(&flags.read, &mut parts) {
            Ok(items) => items,
            Err(error) if is_unrelated(&error) && !group.is_named_in(&flags.files) => {
                skipped.push(group.skipped(&error));
                continue;
            }
            Err(error) => {
                // The last error is returned as the command's error; earlier ones are printed here.
                if let Some(error) = last_error.replace(error) {
                    terminal::print_stderr_line(&format!("fwit: {error:#}"));
                }
                continue;
            }
        };
        first_parts.resize(parts.run_count(), group.first_path().to_owned());
        items.iter().try_for_each(|item| print(item, group.first_path()))?;
    }
    for (run, path) in join_parts(parts)?.into_iter().zip(&first_parts) {
        print(&OpenedItem::Run(Box::new(run)), path)?;
    }
    report_skipped_files(&skipped);
    anyhow::ensure!(has_items || last_error.is_some(), "there are no results to show");
    last_error.map_or(Ok(()), Err)
}

fn print_item(item: &OpenedItem, path: &Path, flags: &ShowFlags, is_first: bool) -> Result<()> {
    if !flags.json {
        let separator = if is_first { "" } else { "\n" };
        return Ok(terminal::print_stdout(&format!("{separator}{}", item_text(item, flags.text)))?);
    }
    if let OpenedItem::Run(run) = item {
        run.warn_of_unread_data();
    }
    Ok(terminal::print_stdout(&format!("{}\n", item_json(item, path)))?)
}

fn item_text(item: &OpenedItem, text: TextFlags) -> String {
    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    match item {
        OpenedItem::Run(run) => write_run(&mut sheet, &run.view, text),
        OpenedItem::Experiment(experiment) => write_experiment(&mut sheet, &experiment.view, text),
        OpenedItem::Plan(plan) => {
            sheet.add_paragraph(TerminalTone::Strong, &plan.name);
            sheet.add_paragraph(TerminalTone::Plain, &describe_plan(plan));
            sheet.add_paragraph(TerminalTone::Faint, "A plan: `fwit run` runs it.");
        }
    }
    sheet.into_text()
}

fn describe_plan(plan: &Plan) -> String {
    PlannedLoad::Run(plan.clone()).describe()
}

fn item_json(item: &OpenedItem, file: &Path) -> Value {
    match item {
        OpenedItem::Run(run) => {
            with_checks(run_json_fields(&run.view, Some(file)), &run.view.file.checks)
        }
        OpenedItem::Experiment(experiment) => with_checks(
            experiment_json_fields(&experiment.view, Some(file)),
            &experiment.view.checks,
        ),
        OpenedItem::Plan(plan) => {
            json!({ "answer": describe_plan(plan), "file": file.display().to_string() })
        }
    }
}
