//! The headline of a single group: its highest throughput or capacity, and where that curve ends.

use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::judgement::sentence::Headline;
use fwit_quantities::units::capitalize;

use crate::comparison::caveats::NOTABLE_ERROR_SHARE;
use crate::comparison::change::format_value;
use crate::number_format::format_percent;

const ONLY_GROUP: usize = 0;
/// The index of the typical latency among the metrics, if the table has latencies.
const TYPICAL_LATENCY: usize = 0;

/// The index of the throughput or the capacity among the metrics.
fn rate_metric(table: &GroupTable) -> usize {
    table.metrics.iter().position(|metric| !metric.is_latency()).unwrap_or_default()
}

/// The row with the highest throughput or capacity.
pub(super) fn peak_row(table: &GroupTable) -> usize {
    let rate = rate_metric(table);
    let rate_in =
        |row: &usize| table.cells[*row][ONLY_GROUP].metrics[rate].typical.unwrap_or_default();
    (0..table.cells.len()).max_by(|a, b| rate_in(a).total_cmp(&rate_in(b))).unwrap_or_default()
}

/// The row with the highest load on the curve through `peak`. `None` if rows have no position.
fn last_row_of_curve(table: &GroupTable, peak: usize) -> Option<usize> {
    let rows = &table.grouping.rows;
    rows.iter().rposition(|row| row.position.is_some() && row.facet == rows[peak].facet)
}

/// Whether another row differs from this one only in a number. Otherwise there is no peak.
fn is_on_curve(table: &GroupTable, row: usize) -> bool {
    let rows = &table.grouping.rows;
    rows.iter().filter(|other| other.position.is_some() && other.facet == rows[row].facet).count()
        > 1
}

/// The row with the highest share of errors, and that share if it is notable.
fn find_most_errors(table: &GroupTable) -> Option<(usize, f64)> {
    let rows = table.cells.iter().enumerate();
    let shares = rows.filter_map(|(row, cells)| Some((row, cells[ONLY_GROUP].error_share?)));
    let (row, share) = shares.max_by(|(_, a), (_, b)| a.total_cmp(b))?;
    (share > NOTABLE_ERROR_SHARE).then_some((row, share))
}

pub(super) fn curve_headline(table: &GroupTable) -> Headline {
    let errors = find_most_errors(table).map(|(row, share)| {
        format!("{} of the requests failed{}.", format_percent(share), at_row(table, row))
    });
    let rate = rate_metric(table);
    let peak = peak_row(table);
    let Some(peak_value) = describe_value(table, peak, rate) else {
        return Headline::new(errors.unwrap_or("There are no values to compare.".into()));
    };

    if table.grouping.rows.len() > 1
        && !is_on_curve(table, peak)
        && let Some(range) = describe_range(table, peak)
    {
        return Headline::new(range).below(errors);
    }

    let last = last_row_of_curve(table, peak);
    let verb = if table.grouping.rows.len() == 1 {
        "is typically"
    } else if last == Some(peak) {
        // A higher load may give more.
        "reaches"
    } else {
        "peaks at"
    };
    let latency = match describe_value(table, peak, TYPICAL_LATENCY) {
        Some(value) if rate != TYPICAL_LATENCY => {
            format!(", with {} {value}", table.metrics[TYPICAL_LATENCY].name)
        }
        _ => String::new(),
    };
    let name = capitalize(&table.metrics[rate].name);
    let place = at_row(table, peak);
    let mut headline = Headline::new(format!("{name} {verb} {peak_value}{place}{latency}."));

    if let Some(last) = last.filter(|last| *last != peak)
        && let Some(value) = describe_value(table, last, rate)
    {
        headline.reason = format!("It is {value}{}.", at_row(table, last));
    }
    headline.below(errors)
}

/// `None` if only the row `highest` has a throughput or capacity.
fn describe_range(table: &GroupTable, highest: usize) -> Option<String> {
    let rate = rate_metric(table);
    let rate_in = |row: usize| Some((row, table.cells[row][ONLY_GROUP].metrics[rate].typical?));
    let others = (0..table.cells.len()).filter(|row| *row != highest).filter_map(rate_in);
    let (lowest, _) = others.min_by(|(_, a), (_, b)| a.total_cmp(b))?;
    let describe = |row: usize| {
        Some(format!("{} ({})", describe_value(table, row, rate)?, table.grouping.rows[row].label))
    };
    let name = capitalize(&table.metrics[rate].name);
    Some(format!("{name} ranges from {} to {}.", describe(lowest)?, describe(highest)?))
}

/// ` at 48 clients`. Empty for the only row.
fn at_row(table: &GroupTable, row: usize) -> String {
    let rows = &table.grouping.rows;
    if rows.len() > 1 { format!(" at {}", rows[row].label) } else { String::new() }
}

fn describe_value(table: &GroupTable, row: usize, metric: usize) -> Option<String> {
    let value = &table.cells[row][ONLY_GROUP].metrics[metric];
    let bound = if value.is_lower_bound { "at least " } else { "" };
    Some(format!("{bound}{}", format_value(&table.metrics[metric], value.typical?)))
}
