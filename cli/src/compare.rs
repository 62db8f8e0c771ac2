//! `fwit compare`: compares runs, with a confidence interval for each change.

use std::rc::Rc;

use anyhow::{Result, ensure};
use fwit_analysis::run::compare::{ComparedRunHeader, RunComparison, build_run_comparison};
use fwit_analysis::run::intervals::{
    ComparisonIntervalsJob, PerSecondLatencies, add_intervals_to_comparison,
};
use fwit_analysis::run::operation_aliases::{
    OperationAliases, rename_operations, unmatched_operations,
};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::summary;
use fwit_analysis::run::view::{Measure, Percentile};
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::comparison::run_names::distinguishing_names;
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};

use crate::file_groups::FileGroup;
use crate::files::{self, LoadedRun};
use crate::flags::CompareFlags;
use crate::show;
use crate::terminal::{self, TerminalTextBuilder};

/// Compares the runs in all files with the first run.
///
/// # Errors
/// When there are fewer than two runs, or a file can't be opened.
pub fn run_compare(flags: &CompareFlags) -> Result<()> {
    let mut runs = Vec::new();
    for group in FileGroup::from_paths(&flags.files)? {
        runs.extend(files::expect_runs(group.first_path(), group.open(&flags.read)?)?);
    }
    ensure!(runs.len() >= 2, "a comparison needs at least two runs: name another file");
    rename_paired_operations(&mut runs, &flags.pair)?;
    let views: Vec<_> = runs.iter().map(|run| &run.view).collect();
    // The JSON output labels the runs A, B and so on.
    let names = if flags.json { Vec::new() } else { distinguishing_names(&views) };
    let comparison = compare_with_confidence_intervals(&runs, &names);
    let style = |(index, run): (usize, &ComparedRunHeader)| RunStyle {
        name: run.label.clone(),
        ..RunStyle::default_for_index(index)
    };
    let styles: Vec<_> = comparison.runs.iter().enumerate().map(style).collect();
    let document = comparison_document(ComparisonInput {
        comparison: &comparison,
        runs: &views,
        whole_runs: &views,
        styles: &styles,
        intervals: None,
        selection: &RunSelection::default(),
        percentile: Percentile::P50,
    });
    if flags.json {
        terminal::print_stdout(&(fwit_plan::json::to_compact_string(&comparison) + "\n"))?;
    } else if flags.markdown {
        terminal::print_stdout(&fwit_export::render_markdown_summary(&document))?;
    } else {
        let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
        show::document::write_document(&mut sheet, &document, |_| ());
        terminal::print_stdout(&sheet.into_text())?;
    }
    Ok(())
}

/// Renames operations of the later runs. `names` has two names per pair.
fn rename_paired_operations(runs: &mut [LoadedRun], names: &[String]) -> Result<()> {
    let candidates =
        unmatched_operations(&runs.iter().map(|run| run.view.op_names()).collect::<Vec<_>>());
    let mut pairs = OperationAliases::new();
    for [other, first] in names.as_chunks().0 {
        let describe_candidate = |(op, partners): (&&str, &Vec<&str>)| {
            format!("“{op}” with “{}”", partners.join("” or “"))
        };
        ensure!(
            candidates
                .get(other.as_str())
                .is_some_and(|partners| partners.contains(&first.as_str())),
            "--pair: “{other}” can't be paired with “{first}”. Possible pairs: {}",
            if candidates.is_empty() {
                "none".into()
            } else {
                candidates.iter().map(describe_candidate).collect::<Vec<_>>().join("; ")
            }
        );
        pairs.insert(other.clone(), first.clone());
    }
    for run in runs.iter_mut().skip(1).filter(|_| !pairs.is_empty()) {
        rename_operations(&mut run.file, &pairs);
        run.view = summary::build_run_view(&run.file);
    }
    Ok(())
}

fn compare_with_confidence_intervals(runs: &[LoadedRun], names: &[String]) -> RunComparison {
    let views: Vec<_> = runs.iter().map(|run| &run.view).collect();
    let mut comparison = build_run_comparison(&views, names, Measure::Cluster);
    let measure = comparison.measure;
    let seconds =
        runs.iter().map(|run| Rc::new(PerSecondLatencies::from_run(&run.file, measure))).collect();
    let mut job = ComparisonIntervalsJob::new(seconds, measure);
    while job.process_next_run() {}
    let control = comparison.control.clone();
    add_intervals_to_comparison(&mut comparison, &job.into_results(), control);
    comparison
}
