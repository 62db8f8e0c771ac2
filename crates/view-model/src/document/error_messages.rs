//! The table of a run's error messages.

use std::collections::BTreeMap;

use fwit_analysis::run::view::{ErrorGroup, ErrorSample};
use fwit_quantities::units::Micros;

use super::table::table_row;
use super::{Block, DocumentTable, TableCell, number_column, text_column};
use crate::number_format::format_integer;
use crate::run::request_errors::has_timestamps;
use crate::tone::ColorTone;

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
