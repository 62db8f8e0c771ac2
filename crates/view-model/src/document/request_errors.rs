//! Document blocks about a run's failed requests.

use std::collections::BTreeMap;

use fwit_analysis::run::view::{ErrorGroup, ErrorSample, RunView};
use fwit_quantities::units::Micros;

use super::table::table_row;
use super::{
    Block, ChartSync, DocumentTable, RunFilters, TableCell, charts_block, hint_block,
    number_column, text_block, text_column,
};
use crate::number_format::format_integer;
use crate::run::request_errors::{
    advice_for_errors, error_groups_in_selection, format_counts_by_name, format_error_time,
    run_errors_chart,
};
use crate::run::selection::time_origin_s;
use crate::tone::ColorTone;

/// CSS pixels.
const ERRORS_CHART_HEIGHT: f64 = 200.0;
const MAX_MESSAGES_IN_TEXT: usize = 8;
/// The index of the column with the counts.
const COUNT_COLUMN: usize = 1;

pub(super) fn error_blocks(run: &RunView, filters: RunFilters) -> Vec<Block> {
    if run.file.errors.is_empty() {
        return Vec::from_iter(describe_unlisted_errors(run).map(hint_block));
    }
    let selection = filters.selection.map(|part| part.selection.clone()).unwrap_or_default();
    let selection = selection.with_operations_named(&run.ops);
    let groups = error_groups_in_selection(&run.file.errors, &selection);
    let is_timed = run.seconds.iter().any(|second| second.errors > 0);
    let chart = is_timed.then(|| run_errors_chart(run, &selection.ops));
    let mut blocks =
        vec![charts_block(ERRORS_CHART_HEIGHT, ChartSync::Time, Vec::from_iter(chart))];
    if groups.is_empty() {
        blocks.push(hint_block("Nothing failed in this part."));
    } else if selection.seconds.is_some() {
        blocks.push(hint_block(
            "These errors occurred in the selected seconds. Counts are of the whole run.",
        ));
    }
    blocks.extend(advice_for_errors(&run.file.errors).into_iter().map(text_block));
    blocks.push(error_messages_table(&groups, time_origin_s(&[run])));
    blocks
}

/// For a file without error messages. `None` if nothing failed.
fn describe_unlisted_errors(run: &RunView) -> Option<String> {
    if run.total.errors() > 0 {
        return Some("The file does not say what the errors were.".into());
    }
    let warmup =
        run.seconds.iter().filter(|second| f64::from(second.t_s) < run.file.window.warmup_s);
    let errors: u64 = warmup.map(|second| u64::from(second.errors)).sum();
    let count = format_integer(errors);
    (errors > 0)
        .then(|| format!("No request failed in the measured time. In the warm-up, {count} failed."))
}

/// One row per message and node, most frequent first. Operations often fail for the same reason.
/// Times count from `origin_s`.
pub(super) fn error_messages_table(groups: &[&ErrorGroup], origin_s: u32) -> Block {
    let mut alike = BTreeMap::<_, Vec<&ErrorGroup>>::new();
    for group in groups {
        alike
            .entry((group.kind_label(), &group.text, group.failing_node()))
            .or_default()
            .push(group);
    }
    let rows = alike.values().filter_map(|groups| message_row(groups, origin_s));
    let headers = vec![
        text_column("kind"),
        number_column("count"),
        text_column("message"),
        text_column("node"),
        text_column("operations").with_hide_priority(2),
        number_column("first").with_hide_priority(3),
        number_column("last").with_hide_priority(3),
    ];
    let mut table = DocumentTable::new("Messages", headers, rows.collect());
    table.max_brief_rows = Some(MAX_MESSAGES_IN_TEXT);
    table.sort_by_column(COUNT_COLUMN, true);
    table.into_block()
}

/// `groups` have the same kind, message and node. `None` if there are none.
fn message_row(groups: &[&ErrorGroup], origin_s: u32) -> Option<Vec<TableCell>> {
    let first = groups.iter().min_by_key(|group| group.first_us)?;
    let last = groups.iter().max_by_key(|group| group.last_us)?;
    let count = groups.iter().fold(0_u64, |sum, group| sum.saturating_add(group.count));
    let message = if first.text.is_empty() { "none" } else { first.text.as_str() };
    let samples = groups.iter().flat_map(|group| &group.samples);
    let details = samples.map(|sample| describe_sample(sample, origin_s)).collect();
    Some(table_row![
        TableCell::with_tone(first.kind_label(), ColorTone::Bad),
        TableCell { value: Some(count as f64), ..format_integer(count).into() },
        TableCell { details, ..message.into() },
        first.failing_node(),
        format_counts_by_name(groups.iter().map(|group| (group.op.as_str(), group.count))),
        format_error_time(first, since_origin_us(first.first_us, origin_s)),
        format_error_time(last, since_origin_us(last.last_us, origin_s)),
    ])
}

fn describe_sample(sample: &ErrorSample, origin_s: u32) -> String {
    let at = Micros(since_origin_us(sample.at_us, origin_s));
    let status =
        if sample.status == 0 { "no status".into() } else { format!("HTTP {}", sample.status) };
    format!("at {at}, client {}: {status} after {}", sample.client, Micros(sample.took_us))
}

fn since_origin_us(at_us: u64, origin_s: u32) -> u64 {
    at_us.saturating_sub(1_000_000 * u64::from(origin_s))
}
