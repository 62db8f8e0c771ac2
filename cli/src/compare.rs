//! `fwit compare`: compares runs, with a confidence interval for each change.

use std::path::PathBuf;
use std::rc::Rc;

use anyhow::{Result, bail, ensure};
use fwit_analysis::grouping::{Grouping, GroupingChoice, NO_DIMENSION};
use fwit_analysis::run::compare::{compared_measure, find_control_run};
use fwit_analysis::run::intervals::{
    ComparisonIntervals, ComparisonIntervalsJob, PerSecondLatencies,
};
use fwit_analysis::run::operation_aliases::{
    OperationAliases, rename_operations, unmatched_operations,
};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::summary;
use fwit_analysis::run::view::{Measure, Percentile};
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::comparison::json::comparison_json;
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use fwit_view_model::document::{BuiltTabs, Document};

use crate::files::LoadedRun;
use crate::flags::CompareFlags;
use crate::opened_runs::open_runs;
use crate::reorder::take_in_order;
use crate::show;
use crate::terminal::{self, TerminalTextBuilder};

/// Compares the runs in all files.
///
/// # Errors
/// When there are fewer than two runs, or a file can't be opened.
pub fn run_compare(flags: &CompareFlags) -> Result<()> {
    let runs = open_runs(&flags.files, &flags.read)?;
    ensure!(!runs.is_empty(), "none of the files has a run that fwit can read");
    ensure!(runs.len() >= 2, "a comparison needs at least two runs: name another file");
    let choice = grouping_choice(flags);
    let mut runs = with_baseline_first(runs, &flags.files, &choice);
    rename_paired_operations(&mut runs, &flags.pair)?;
    let mut grouping = group_runs(&runs, &choice);
    if let Some(problem) = &grouping.problem {
        bail!("{problem}");
    }
    let runs = grouping.keep_selected(runs);

    let text = if flags.json {
        render_json(&runs, &grouping)
    } else if flags.csv {
        print_caveats(&runs, &grouping);
        fwit_export::render_groups_csv(&document_with(&runs, &grouping, BuiltTabs::Figures))?
    } else if flags.markdown {
        fwit_export::render_markdown_summary(&build_document(&runs, &grouping))
    } else {
        let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
        show::write_document(&mut sheet, &build_document(&runs, &grouping), flags.text, |_| ());
        sheet.into_text()
    };
    Ok(terminal::print_stdout(&text)?)
}

fn grouping_choice(flags: &CompareFlags) -> GroupingChoice {
    // The page's menus call it “nothing”.
    let dimension = |name: &Option<String>| match name.as_deref() {
        Some("nothing") => NO_DIMENSION.into(),
        name => name.unwrap_or_default().into(),
    };
    GroupingChoice {
        by: dimension(&flags.by),
        across: dimension(&flags.across),
        baseline: flags.baseline.clone().unwrap_or_default(),
        repeats: flags.repeats.clone().unwrap_or_default(),
        pattern: flags.pattern.clone().unwrap_or_default(),
        row: String::new(),
    }
}

fn render_json(runs: &[LoadedRun], grouping: &Grouping) -> String {
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let intervals = compute_intervals(runs, compared_measure(&views, Measure::Cluster));
    comparison_json(&views, &intervals, find_control_run(&views).as_ref(), grouping) + "\n"
}

/// Prints on standard error what a CSV table has no place for: the data that it lacks.
fn print_caveats(runs: &[LoadedRun], grouping: &Grouping) {
    for line in grouping.left_out.iter().chain(&grouping.note) {
        terminal::print_stderr_line(line);
    }
    for run in runs {
        run.warn_of_unread_data();
    }
}

pub fn group_runs(runs: &[LoadedRun], choice: &GroupingChoice) -> Grouping {
    let (views, paths): (Vec<_>, Vec<_>) =
        runs.iter().map(|run| (&run.view, run.source_name.clone())).unzip();
    Grouping::new(&views, &paths, choice)
}

/// Only the user's own order of several `paths` says which run is the baseline.
pub fn with_baseline_first(
    runs: Vec<LoadedRun>,
    paths: &[PathBuf],
    choice: &GroupingChoice,
) -> Vec<LoadedRun> {
    if paths.len() != 1 {
        return runs;
    }
    match group_runs(&runs, choice).order_by_names() {
        Some(order) => take_in_order(runs, &order),
        None => runs,
    }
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
    if pairs.is_empty() {
        return Ok(());
    }

    for run in runs.iter_mut().skip(1) {
        rename_operations(&mut run.file, &pairs);
        run.view = summary::build_run_view(&run.file);
    }
    Ok(())
}

pub fn build_document(runs: &[LoadedRun], grouping: &Grouping) -> Document {
    document_with(runs, grouping, BuiltTabs::All)
}

fn document_with(runs: &[LoadedRun], grouping: &Grouping, tabs: BuiltTabs) -> Document {
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let names = grouping.run_names(&views);
    let measure = compared_measure(&views, Measure::Cluster);
    // Groups are judged by their repeats.
    let intervals = grouping.is_by_single_run.then(|| compute_intervals(runs, measure));
    let styles = RunStyle::for_names(&names);
    comparison_document(ComparisonInput {
        measure,
        runs: &views,
        whole_runs: &views,
        styles: &styles,
        intervals: intervals.as_ref(),
        control: find_control_run(&views).as_ref(),
        selection: &RunSelection::default(),
        percentile: Percentile::P50,
        grouping: Some(grouping),
        tabs,
    })
}

fn compute_intervals(runs: &[LoadedRun], measure: Measure) -> ComparisonIntervals {
    let seconds =
        runs.iter().map(|run| Rc::new(PerSecondLatencies::from_run(&run.file, measure))).collect();
    let mut job = ComparisonIntervalsJob::new(seconds, measure);
    while job.process_next_run() {}
    job.into_results()
}
