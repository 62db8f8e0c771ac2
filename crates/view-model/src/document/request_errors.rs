//! Document blocks about a run's failed requests.

use fwit_analysis::run::view::RunView;

use super::error_messages::error_messages_table;
use super::{Block, ChartSync, RunFilters, charts_block, hint_block, text_block};
use crate::charts::errors::run_errors_chart;
use crate::charts::timeline_marks::TimelineMarks;
use crate::number_format::format_integer;
use crate::run::error_advice::advice_for_run;
use crate::run::request_errors::error_groups_in_selection;
use crate::run::time_origin::time_origin_s;

/// CSS pixels.
const ERRORS_CHART_HEIGHT: f64 = 200.0;

pub(super) fn error_blocks(run: &RunView, filters: RunFilters) -> Vec<Block> {
    if run.file.errors.is_empty() {
        return Vec::from_iter(describe_unlisted_errors(run).map(hint_block));
    }
    let selection = filters.selection.map(|part| part.selection.clone()).unwrap_or_default();
    let ops = selection.selected_operations(&run.file);
    let groups = error_groups_in_selection(&run.file, &selection);
    let marks = TimelineMarks::for_selection(run, &selection);
    let is_timed = run.seconds.iter().any(|second| second.errors > 0);
    let has_operations = ops.as_ref().is_none_or(|ops| !ops.is_empty());
    let chart = (is_timed && has_operations)
        .then(|| run_errors_chart(run, marks, &ops.unwrap_or_default()));
    let mut blocks =
        vec![charts_block(ERRORS_CHART_HEIGHT, ChartSync::Time, Vec::from_iter(chart))];
    if groups.is_empty() {
        blocks.push(hint_block("Nothing failed in this part."));
    } else if selection.seconds.is_some() {
        blocks.push(hint_block(
            "These errors occurred in the selected seconds. Counts are of the whole run.",
        ));
    }
    // The chart usually begins after the warm-up.
    if selection.is_whole_run() {
        blocks.extend(describe_warmup_errors(run).map(hint_block));
    }
    blocks.extend(advice_for_run(&run.file).into_iter().map(text_block));
    blocks.push(error_messages_table(&groups, time_origin_s(&[run])));
    blocks
}

/// For a file without error messages. `None` if nothing failed.
fn describe_unlisted_errors(run: &RunView) -> Option<String> {
    if run.total.errors() > 0 {
        return Some("The file does not say what the errors were.".into());
    }
    Some(format!("No request failed in the measured time. {}", describe_warmup_errors(run)?))
}

fn describe_warmup_errors(run: &RunView) -> Option<String> {
    let warmup =
        run.seconds.iter().filter(|second| f64::from(second.t_s) < run.file.window.warmup_s);
    let errors: u64 = warmup.map(|second| u64::from(second.errors)).sum();
    let count = format_integer(errors);
    (errors > 0).then(|| format!("In the warm-up, {count} failed."))
}
