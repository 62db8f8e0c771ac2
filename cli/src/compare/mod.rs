//! `fwit compare`: compares runs, with a confidence interval for each change.

mod document;
mod groups;
mod pairing;

use anyhow::{Result, bail, ensure};
use fwit_analysis::grouping::{Grouping, GroupingChoice, NO_DIMENSION};
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::run::compare::build_run_comparison;
use fwit_analysis::run::view::{Measure, Percentile};
use fwit_view_model::comparison::json::comparison_json;

pub use self::document::build_document;
use self::document::compare_with_confidence_intervals;
pub use self::groups::{group_runs, with_baseline_first};
use self::pairing::rename_paired_operations;
use crate::files::LoadedRun;
use crate::flags::CompareFlags;
use crate::opened_runs::open_runs;
use crate::show;
use crate::terminal::{self, TerminalTextBuilder};

/// Compares the runs in all files.
///
/// # Errors
/// When there are fewer than two runs, or a file can't be opened.
pub fn run_compare(flags: &CompareFlags) -> Result<()> {
    let runs = open_runs(&flags.files, &flags.read)?;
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
        render_csv(&runs, &grouping)?
    } else if flags.markdown {
        fwit_export::render_markdown_summary(&build_document(&runs, &grouping))
    } else {
        let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
        show::document::write_document(
            &mut sheet,
            &build_document(&runs, &grouping),
            flags.text,
            |_| (),
        );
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
    // Without names, the runs are labelled A, B and so on.
    let comparison = compare_with_confidence_intervals(runs, &[]);
    comparison_json(&comparison, &views, grouping) + "\n"
}

fn render_csv(runs: &[LoadedRun], grouping: &Grouping) -> Result<String> {
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let measure = build_run_comparison(&views, &[], Measure::Cluster).measure;
    let table = GroupTable::new(grouping, &views, measure, Percentile::P50, None);
    Ok(fwit_export::render_groups_csv(&table)?)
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
