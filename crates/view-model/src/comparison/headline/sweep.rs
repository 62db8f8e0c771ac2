//! The headline of a sweep: how one group differs from the baseline, and in which rows.

use fwit_analysis::grouping::GroupRow;
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::judgement::sentence::{
    Headline, describe_conclusion, describe_variant, sentence_end,
};
use fwit_analysis::judgement::{Conclusion, JudgedMetric, Outcome};
use fwit_quantities::sides::Sides;

use super::{BASELINE, row_of};

/// The rows that a headline attributes a change to.
#[derive(Clone, Copy)]
enum Extent {
    /// The row of the finding, if the table has it.
    OneRow(Option<usize>),
    AllRows,
    /// This row and those with a higher load.
    FromRow(usize),
    /// Exactly the rows with the facet of this one.
    FacetOfRow(usize),
    /// Some of the rows in which both groups have runs, without a pattern.
    Scattered {
        count: usize,
        compared: usize,
    },
}

impl Extent {
    fn find(table: &GroupTable, group: usize, finding: &JudgedMetric) -> Extent {
        let rows = &table.grouping.rows;
        let found = table.rows_with(group, finding);
        let metric = &finding.estimate.metric;
        if found.len() < 2 || metric.counts_failures() || finding.verdict.bound().is_some() {
            return Extent::OneRow(row_of(table, group, finding));
        }

        let first = found[0];
        let has_facet = |row: usize| rows[row].facet == rows[first].facet;
        let has_both =
            |row: &&GroupRow| !row.runs[BASELINE].is_empty() && !row.runs[group].is_empty();
        let compared = rows.iter().filter(has_both).count();
        if found.len() == compared {
            Extent::AllRows
        } else if table.begins_at_first_row(group, metric, &found) {
            Extent::FromRow(first)
        } else if (0..rows.len()).all(|row| found.contains(&row) == has_facet(row)) {
            Extent::FacetOfRow(first)
        } else {
            Extent::Scattered { count: found.len(), compared }
        }
    }

    /// Precedes the size of the change. That is of one row, so it is an upper bound for several.
    fn qualifier(self) -> &'static str {
        if matches!(self, Extent::OneRow(_)) { "" } else { "up to " }
    }

    /// Follows the change, and begins with a space unless it is empty.
    fn describe(self, table: &GroupTable) -> String {
        let rows = &table.grouping.rows;
        match self {
            Extent::OneRow(None) => String::new(),
            Extent::OneRow(Some(row)) => format!(" at {}", rows[row].label),
            Extent::AllRows => " throughout".into(),
            Extent::FromRow(row) => format!(" from {} on", rows[row].label),
            Extent::FacetOfRow(row) => format!(" with {}", rows[row].facet),
            Extent::Scattered { count, compared } => format!(" in {count} of {compared} rows"),
        }
    }
}

pub(super) fn sweep_headline(table: &GroupTable, group: usize, conclusion: Conclusion) -> Headline {
    let Conclusion::Changed { first, second } = conclusion else {
        return Headline::new(describe_lack_of_change(table, group, conclusion));
    };
    let extent = Extent::find(table, group, first);
    let change = describe_variant(&table.grouping.names[group], first, extent.qualifier());
    let mut headline = Headline::new(change + &extent.describe(table));

    if let Some(second) = second.filter(|second| second.verdict.outcome() != Outcome::Undecided) {
        let extent = Extent::find(table, group, second);
        headline.reason = format!(
            "Also: {}{}{}",
            second.describe(extent.qualifier()),
            extent.describe(table),
            sentence_end([second].into_iter())
        );
        if second.verdict.outcome() != first.verdict.outcome() {
            headline.text += &describe_trade_off(table, group, first, second);
        }
    }
    headline.text += sentence_end([first].into_iter());
    headline
}

fn describe_lack_of_change(table: &GroupTable, group: usize, conclusion: Conclusion) -> String {
    let all_names = &table.grouping.names;
    let names = Sides::new(all_names[BASELINE].as_str(), all_names[group].as_str());
    match conclusion {
        Conclusion::Equivalent | Conclusion::PartlyEquivalent(_) | Conclusion::Undecided
            if all_names.len() > 2 =>
        {
            format!("No clear difference among all {}.", all_names.len())
        }
        Conclusion::NoValues => {
            format!("No row has values of both {} and {}.", names.baseline, names.candidate)
        }
        _ => {
            let row =
                conclusion.findings().next().and_then(|finding| row_of(table, group, finding));
            describe_conclusion(conclusion, names, &Extent::OneRow(row).describe(table))
        }
    }
}

/// `, but slower elsewhere`, for a second finding that points the other way.
fn describe_trade_off(
    table: &GroupTable,
    group: usize,
    first: &JudgedMetric,
    second: &JudgedMetric,
) -> String {
    let metric = &second.estimate.metric;
    let change = metric.unit.ratio_wording().comparative(second.estimate.ratio);
    let subject = if *metric == first.estimate.metric {
        String::new()
    } else {
        format!("{} ", metric.subject())
    };
    let first_rows = table.rows_with(group, first);
    let shares_row = table.rows_with(group, second).iter().any(|row| first_rows.contains(row));
    let place = if shares_row { "" } else { " elsewhere" };
    format!(", but {subject}{change}{place}")
}
