//! How one group of a sweep differs from the baseline, and in which rows.

use fwit_analysis::grouping::GroupRow;
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::judgement::{Conclusion, JudgedMetric, Outcome, Statistic};

use super::{BASELINE, row_of};
use crate::comparison::finding::{ChangeInRows, ComparisonFinding, Contrary, Extent};

pub(super) fn find_change<'a>(
    table: &Comparison,
    group: usize,
    conclusion: Conclusion<'a>,
) -> Vec<ComparisonFinding<'a>> {
    let Conclusion::Changed { first, second } = conclusion else {
        return vec![find_lack_of_change(table, group, conclusion)];
    };
    let in_rows = |judged| ChangeInRows { judged, extent: find_extent(table, group, judged) };
    let second = second.filter(|second| second.verdict.outcome() != Outcome::Undecided);
    let contrary =
        second.filter(|it| it.verdict.outcome() != first.verdict.outcome()).map(|judged| {
            let first_rows = table.rows_with(group, first);
            let is_in_other_rows =
                table.rows_with(group, judged).iter().all(|row| !first_rows.contains(row));
            Contrary { judged, is_in_other_rows }
        });
    // A spread has no size, so the second line would add nothing to the first.
    let further =
        second.filter(|it| contrary.is_none() || it.estimate.metric.statistic != Statistic::Spread);
    let verdict = ComparisonFinding::ChangeInSweep { group, change: in_rows(first), contrary };
    [verdict].into_iter().chain(further.map(in_rows).map(ComparisonFinding::AlsoInSweep)).collect()
}

fn find_lack_of_change<'a>(
    table: &Comparison,
    group: usize,
    conclusion: Conclusion<'a>,
) -> ComparisonFinding<'a> {
    match conclusion {
        Conclusion::Equivalent | Conclusion::PartlyEquivalent(_) | Conclusion::Undecided
            if table.grouping.names.len() > 2 =>
        {
            ComparisonFinding::NoDifference(Conclusion::Undecided)
        }
        Conclusion::NoValues => ComparisonFinding::NeverAtSameLoad { group },
        _ => {
            let row = conclusion.findings().next().and_then(|it| row_of(table, group, it));
            ComparisonFinding::Change { group, row, conclusion }
        }
    }
}

fn find_extent(table: &Comparison, group: usize, figure: &JudgedMetric) -> Extent {
    let rows = &table.grouping.rows;
    let found = table.rows_with(group, figure);
    let metric = &figure.estimate.metric;
    if found.len() < 2 || metric.counts_failures() || figure.verdict.bound().is_some() {
        return Extent::OneRow(row_of(table, group, figure));
    }

    let first = found[0];
    let has_facet = |row: usize| rows[row].facet == rows[first].facet;
    let has_both = |row: &&GroupRow| !row.runs[BASELINE].is_empty() && !row.runs[group].is_empty();
    let compared = rows.iter().filter(has_both).count();
    if found.len() == compared {
        Extent::AllRows
    } else if table.begins_at_first_row(group, metric, &found) {
        Extent::FromRow(first)
    } else if (0..rows.len()).all(|row| found.contains(&row) == has_facet(row)) {
        Extent::FacetOfRow(first)
    } else {
        Extent::Scattered(found)
    }
}
