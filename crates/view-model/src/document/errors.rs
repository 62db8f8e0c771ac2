//! The blocks about failed requests: their kinds, messages and statuses.

use std::collections::{BTreeMap, BTreeSet};

use fwit_analysis::run::view::{ErrorGroup, ErrorSample, RunView};
use fwit_quantities::units::Micros;
use fwit_stats::error_groups::MAX_SAMPLES_PER_GROUP;

use super::table::table_row;
use super::{
    Block, ChartSync, DocumentTable, RunFilters, TableCell, charts_block, hint_block,
    number_column, text_block, text_column,
};
use crate::charts::errors::run_errors_chart;
use crate::charts::timeline_marks::TimelineMarks;
use crate::number_format::format_integer;
use crate::run::errors::{advice_for_run, error_groups_in_selection, has_timestamps};
use crate::run::time_origin::time_origin_s;
use crate::tone::ColorTone;

/// CSS pixels.
const ERRORS_CHART_HEIGHT: f64 = 200.0;

/// Document blocks about a run's failed requests.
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

const MAX_MESSAGES_IN_TEXT: usize = 8;
/// The index of the column with the counts.
const COUNT_COLUMN: usize = 1;
/// Further names are only counted.
const MAX_NAMES_PER_CELL: usize = 3;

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
        TableCell { details, ..format!("{message}{}", describe_data_lines(groups, count)).into() },
        first.failing_node(),
        format_counts_by_name(groups.iter().map(|group| (group.op.as_str(), group.count))),
        format_error_time(first, since_origin_us(first.first_us, origin_s)),
        format_error_time(last, since_origin_us(last.last_us, origin_s)),
    ])
}

/// ` (“urls” line 34, 36, …)`, for the first of `count` failures. Empty if they had no rows.
fn describe_data_lines(groups: &[&ErrorGroup], count: u64) -> String {
    let samples = groups.iter().flat_map(|group| &group.samples).take(MAX_SAMPLES_PER_GROUP);
    let more = if (samples.clone().count() as u64) < count { ", …" } else { "" };
    let mut by_file = BTreeMap::<&str, BTreeSet<u32>>::new();
    for row in samples.flat_map(|sample| &sample.data_lines) {
        by_file.entry(&row.file).or_default().insert(row.line);
    }
    let texts = by_file.into_iter().map(|(file, lines)| {
        let lines = Vec::from_iter(lines.iter().map(u32::to_string)).join(", ");
        format!(" (“{file}” line {lines}{more})")
    });
    texts.collect()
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

/// A time since the start of a run, or a dash.
fn format_error_time(group: &ErrorGroup, us: u64) -> String {
    if has_timestamps(group) { Micros(us).to_string() } else { "–".into() }
}

/// Sums the counts per name and lists the largest: `n1 120, n2 3 and 4 more`.
fn format_counts_by_name<'a>(list: impl Iterator<Item = (&'a str, u64)>) -> String {
    let mut sums: Vec<(&str, u64)> = Vec::new();
    for (name, n) in list {
        match sums.iter_mut().find(|(known, _)| *known == name) {
            Some((_, sum)) => *sum = sum.saturating_add(n),
            None => sums.push((name, n)),
        }
    }
    sums.sort_by_key(|(_, n)| std::cmp::Reverse(*n));
    let text = |(name, n): &(&str, u64)| format!("{name} {}", format_integer(*n));
    let listed: Vec<String> = sums.iter().take(MAX_NAMES_PER_CELL).map(text).collect();
    let more = sums.len().saturating_sub(MAX_NAMES_PER_CELL);
    let rest = if more > 0 { format!(" and {more} more") } else { String::new() };
    format!("{}{rest}", listed.join(", "))
}

/// `Status codes: 200 × 9,120, 302 → /login → 200 × 30. Retries: 2.`
pub(super) fn describe_status_counts(run: &RunView) -> Option<String> {
    let traffic = &run.file.traffic;
    let mut direct = run.file.statuses.clone();
    for chain in &traffic.redirect_chains {
        if let Some(count) = direct.get_mut(&chain.last_status) {
            *count = count.saturating_sub(chain.count);
        }
    }

    let mut counts = Vec::new();
    for (status, count) in direct {
        if count > 0 {
            counts.push(format!("{status} × {}", format_integer(count)));
        }
    }
    for chain in &traffic.redirect_chains {
        counts.push(format!("{chain} × {}", format_integer(chain.count)));
    }
    if counts.is_empty() {
        return None;
    }

    let mut text = format!("Status codes: {}.", counts.join(", "));
    if traffic.retries > 0 {
        text += &format!(" Retries: {}.", format_integer(traffic.retries));
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_are_summed_by_name() {
        assert_eq!(
            format_counts_by_name([("n1", 2), ("n2", 9), ("n1", 3)].into_iter()),
            "n2 9, n1 5"
        );
    }
}
