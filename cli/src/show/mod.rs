//! `fwit show`: prints the contents of result files of any supported tool.

pub mod document;
mod histogram;

use anyhow::Result;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::view::{Percentile, RunView};
use fwit_view_model::document::summary::{RunSummary, run_summary};
use fwit_view_model::document::{BuiltTabs, experiment, run};
use fwit_view_model::run::messages;

use crate::file_groups::{FileGroup, is_unrelated, report_skipped_files};
use crate::files::OpenedItem;
use crate::flags::ShowFlags;
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};

/// Prints files, one after the other.
///
/// # Errors
/// When a file can't be opened. All others have been printed.
pub fn run_show(flags: &ShowFlags) -> Result<()> {
    let (mut last_error, mut skipped, mut has_items) = (None, Vec::new(), false);
    for group in FileGroup::from_paths(&flags.files)? {
        let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
        let items = match group.open(&flags.read) {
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
        has_items = true;
        for opened in items {
            sheet.add_blank_line();
            match opened {
                OpenedItem::Run(item) => write_run(&mut sheet, &item.view),
                OpenedItem::Experiment(item) => write_experiment(&mut sheet, &item.1),
                OpenedItem::Plan(plan) => {
                    sheet.add_paragraph(TerminalTone::Strong, &plan.name);
                    sheet.add_paragraph(TerminalTone::Plain, &messages::describe_plan(&plan));
                    sheet.add_paragraph(TerminalTone::Faint, "A plan: `fwit run` runs it.");
                }
            }
        }
        sheet.add_blank_line();
        terminal::print_stdout(&sheet.into_text())?;
    }
    report_skipped_files(&skipped);
    anyhow::ensure!(has_items || last_error.is_some(), "there are no results to show");
    last_error.map_or(Ok(()), Err)
}

pub fn write_run(sheet: &mut TerminalTextBuilder, view: &RunView) {
    let built = run::run_document(view, fwit_view_model::document::RunFilters::default());
    document::write_document(sheet, &built, |sheet| {
        histogram::write_latency_histogram(sheet, view);
    });
    if let Some(source) = view.file.source.as_ref().filter(|source| !source.readings.is_empty()) {
        let readings = source.readings.join(", ");
        sheet.add_list_item(
            "!",
            TerminalTone::Warn,
            &format!("Use --read-as to interpret the file differently: {readings}."),
        );
    }
}

/// Everything before the verdict.
pub fn write_run_summary(sheet: &mut TerminalTextBuilder, view: &RunView) {
    let RunSummary { head, figures, warnings, notes } = run_summary(view);
    document::write_document(sheet, &head, |sheet| histogram::write_latency_histogram(sheet, view));
    document::write_blocks(sheet, &figures);
    for (mark, tone, texts) in
        [("!", TerminalTone::Warn, warnings), ("-", TerminalTone::Faint, notes)]
    {
        texts.iter().for_each(|text| sheet.add_list_item(mark, tone, text));
    }
}

pub fn write_experiment(sheet: &mut TerminalTextBuilder, view: &ExperimentView) {
    document::write_document(
        sheet,
        &experiment::experiment_document(view, Percentile::P50, BuiltTabs::All),
        |_| (),
    );
}
