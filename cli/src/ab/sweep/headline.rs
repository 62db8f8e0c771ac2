//! Words the verdicts of all rows as one sentence.

use fwit_analysis::experiment::OverallVerdict;

/// The headline: the most serious verdict, and where B is better in spite of it.
pub fn describe_verdicts(labels: &[String], verdicts: &[OverallVerdict]) -> String {
    let most_serious = verdicts.iter().copied().min().unwrap_or(OverallVerdict::NotChecked);
    let mut clauses = Vec::from_iter(describe_rows_with(most_serious, labels, verdicts));
    if most_serious != OverallVerdict::Better {
        clauses.extend(describe_rows_with(OverallVerdict::Better, labels, verdicts));
    }
    clauses.join(", but ") + "."
}

/// `B is worse at 2 of 3 values`. `None` if no row has this verdict.
fn describe_rows_with(
    verdict: OverallVerdict,
    labels: &[String],
    verdicts: &[OverallVerdict],
) -> Option<String> {
    let matching = labels.iter().zip(verdicts).filter(|(_, other)| **other == verdict);
    let matching = Vec::from_iter(matching.map(|(label, _)| label));
    let place = match matching.as_slice() {
        [] => return None,
        [label] => format!("at {label}"),
        all if all.len() == labels.len() => "throughout".into(),
        some => format!("at {} of {} values", some.len(), labels.len()),
    };
    let finding = match verdict {
        OverallVerdict::Mixed => "B is partly worse",
        OverallVerdict::Worse => "B is worse",
        OverallVerdict::NotChecked => "Not checked",
        OverallVerdict::Inconclusive => "Not decided",
        OverallVerdict::Better => "B is better",
        OverallVerdict::NoRelevantDifference => "No relevant difference",
    };
    Some(format!("{finding} {place}"))
}
