//! The findings of groups that have no baseline: the peak of one group's curve, or the highest rate.

use fwit_analysis::judgement::comparison::Comparison;

use super::{BASELINE, ONLY_ROW, RankedFindings};
use crate::comparison::caveats::NOTABLE_ERROR_SHARE;
use crate::comparison::finding::{ComparisonFinding, Level};

const ONLY_GROUP: usize = 0;
/// The index of the typical latency among the metrics, if the table has latencies.
const TYPICAL_LATENCY: usize = 0;

/// The index of the throughput or the capacity among the metrics.
fn rate_metric(table: &Comparison) -> usize {
    table.metrics.iter().position(|metric| !metric.is_latency()).unwrap_or_default()
}

/// The row with the highest throughput or capacity.
fn peak_row(table: &Comparison) -> usize {
    let rate = rate_metric(table);
    let rate_in =
        |row: &usize| table.cells[*row][ONLY_GROUP].metrics[rate].typical.unwrap_or_default();
    (0..table.cells.len()).max_by(|a, b| rate_in(a).total_cmp(&rate_in(b))).unwrap_or_default()
}

/// The row with the highest load on the curve through `peak`. `None` if rows have no position.
fn last_row_of_curve(table: &Comparison, peak: usize) -> Option<usize> {
    let rows = &table.grouping.rows;
    rows.iter().rposition(|row| row.position.is_some() && row.facet == rows[peak].facet)
}

/// Whether another row differs from this one only in a number. Otherwise there is no peak.
fn is_on_curve(table: &Comparison, row: usize) -> bool {
    let rows = &table.grouping.rows;
    rows.iter().filter(|other| other.position.is_some() && other.facet == rows[row].facet).count()
        > 1
}

/// The row with the highest share of errors, and that share if it is notable.
fn find_most_errors(table: &Comparison) -> Option<(usize, f64)> {
    let rows = table.cells.iter().enumerate();
    let shares = rows.filter_map(|(row, cells)| Some((row, cells[ONLY_GROUP].error_share?)));
    let (row, share) = shares.max_by(|(_, a), (_, b)| a.total_cmp(b))?;
    (share > NOTABLE_ERROR_SHARE).then_some((row, share))
}

/// For a table with one group.
pub(super) fn find_peak<'a>(table: &'a Comparison) -> RankedFindings<'a> {
    let (rate_metric, peak) = (rate_metric(table), peak_row(table));
    let rate_in = |row: usize| level(table, row, ONLY_GROUP, rate_metric);
    let errors = find_most_errors(table)
        .map(|(row, share)| ComparisonFinding::RequestsFailed { row, share });
    let Some(rate) = rate_in(peak) else {
        return RankedFindings::new(errors.unwrap_or(ComparisonFinding::NoValues), peak, BASELINE);
    };
    let others = (0..table.cells.len()).filter(|row| *row != peak).filter_map(rate_in);
    let lowest = others.min_by(|a, b| a.values[0].total_cmp(&b.values[0]));
    let mut further = None;
    let verdict = match lowest.filter(|_| !is_on_curve(table, peak)) {
        Some(lowest) => ComparisonFinding::Range([lowest, rate]),
        None => {
            let last = last_row_of_curve(table, peak);
            further = last
                .filter(|last| *last != peak)
                .and_then(rate_in)
                .map(ComparisonFinding::AtHighestLoad);
            let latency = level(table, peak, ONLY_GROUP, TYPICAL_LATENCY)
                .filter(|_| rate_metric != TYPICAL_LATENCY);
            ComparisonFinding::Peak { rate, latency, may_rise: last == Some(peak) }
        }
    };
    match errors {
        Some(errors) => RankedFindings::new(errors, peak, BASELINE).with([verdict]),
        None => RankedFindings::new(verdict, peak, BASELINE).with(further),
    }
}

/// Against a baseline that has failed, all others would only be better in their errors.
pub(super) fn find_without_baseline<'a>(table: &'a Comparison) -> Option<RankedFindings<'a>> {
    let ([cells], [row]) = (&table.cells[..], &table.grouping.rows[..]) else { return None };
    let has_failed = |group: usize| cells[group].failed_runs == row.runs[group].len();
    let successful = Vec::from_iter((0..cells.len()).filter(|group| !has_failed(*group)));
    if !has_failed(BASELINE) || successful.len() < 2 {
        return None;
    }
    let metric = table.metrics.iter().position(|metric| !metric.is_latency())?;
    let rates =
        successful.iter().filter_map(|it| Some((*it, level(table, ONLY_ROW, *it, metric)?)));
    let (group, rate) = rates.max_by(|(_, a), (_, b)| a.values[0].total_cmp(&b.values[0]))?;
    Some(
        RankedFindings::new(ComparisonFinding::HighestRate { group, rate }, ONLY_ROW, group)
            .with([ComparisonFinding::BaselineFailed]),
    )
}

/// It has at least one value.
fn level<'a>(table: &'a Comparison, row: usize, group: usize, index: usize) -> Option<Level<'a>> {
    let (cell, metric) = (&table.cells[row][group], table.metrics.get(index)?);
    let medians = cell.clients.medians_us(metric.scope.requests());
    if medians.len() > 1 && metric.is_median_of_all_clients() {
        return Some(Level { metric, row, values: medians, is_lower_bound: false });
    }
    let value = &cell.metrics[index];
    Some(Level { metric, row, values: vec![value.typical?], is_lower_bound: value.is_lower_bound })
}
