//! `fwit report`: writes a run, an experiment or a comparison as one HTML file.

use std::path::PathBuf;

use anyhow::{Result, bail};
use fwit_analysis::grouping::{GroupingChoice, source_path};
use fwit_analysis::run::view::Percentile;
use fwit_export::{
    ExportFormat, ExportSelection, embed_files_in_report, pack_file_for_report, render_html_report,
};
use fwit_plan::json::to_compact_string;
use fwit_run_file::format::RunFile;
use fwit_view_model::document::experiment::experiment_document;
use fwit_view_model::document::{BuiltTabs, Document};

use crate::files::{self, LoadedExperiment, LoadedRun, OpenedItem};
use crate::flags::{ImportFlags, ReportFlags};
use crate::{compare, convert, opened_runs, run_metadata, terminal};

pub fn run_report(flags: &ReportFlags) -> Result<()> {
    let runs = match &flags.files[..] {
        [file] if !file.is_dir() => {
            let items = files::open_items(file)?;
            if let [OpenedItem::Experiment(experiment)] = &items[..] {
                return report_experiment(flags, experiment);
            }
            files::expect_runs(file, items)?
        }
        paths => opened_runs::open_runs(paths, &ImportFlags::default())?,
    };
    match &runs[..] {
        [] => bail!("there are no results to report"),
        [run] => report_run(flags, run),
        _ => report_comparison(flags, runs),
    }
}

fn report_run(flags: &ReportFlags, run: &LoadedRun) -> Result<()> {
    let format = Some(ExportFormat::HtmlReport);
    let report = convert::convert_run_to_format(run, format, &ExportSelection::default())?;
    save(flags, &report.name, &report.text)
}

fn report_experiment(flags: &ReportFlags, experiment: &LoadedExperiment) -> Result<()> {
    let document = experiment_document(&experiment.view, Percentile::P50, BuiltTabs::All);
    let name = format!("experiment-{}.html", run_metadata::new_run_id()?);
    save(flags, &name, &render(&document, [to_compact_string(&experiment.file)]))
}

fn report_comparison(flags: &ReportFlags, runs: Vec<LoadedRun>) -> Result<()> {
    let choice = GroupingChoice::default();
    let runs = compare::with_baseline_first(runs, &flags.files, &choice);
    let document = compare::build_document(&runs, &compare::group_runs(&runs, &choice));
    // The paths decide the groups when the report is opened again.
    let files = runs.into_iter().map(|run| {
        let opened_from = Some(source_path(&run.file, &run.source_name).into());
        to_compact_string(&RunFile { opened_from, ..run.file })
    });
    let name = format!("comparison-{}.html", run_metadata::new_run_id()?);
    save(flags, &name, &render(&document, files))
}

/// The HTML, with the results' JSON embedded so that the report can be opened again.
fn render(document: &Document, files: impl IntoIterator<Item = String>) -> String {
    let packed = Vec::from_iter(files.into_iter().map(|json| pack_file_for_report(&json)));
    embed_files_in_report(&render_html_report(document), &packed)
}

fn save(flags: &ReportFlags, default_name: &str, html: &str) -> Result<()> {
    let path = flags.output.clone().unwrap_or_else(|| PathBuf::from(default_name));
    files::write_output(&path, html)?;
    if !files::is_stdio(&path) {
        terminal::print_stderr_line(&format!("The report is {}.", path.display()));
    }
    Ok(())
}
