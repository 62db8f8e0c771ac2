//! The headline of runs that are only listed.

use fwit_analysis::grouping::{Grouping, ListReason};
use fwit_analysis::judgement::failures::has_mostly_failed;
use fwit_analysis::judgement::sentence::Headline;
use fwit_analysis::run::view::RunView;

/// It names no winner.
pub fn list_headline(grouping: &Grouping, runs: &[&RunView]) -> Headline {
    let count = runs.len();
    let list = grouping.list.as_ref();
    let mut headline = Headline::new(match list.map(|list| list.reason) {
        Some(ListReason::OneRun) => "All files have the same run.".into(),
        Some(ListReason::DifferentLoads) => {
            format!("These {count} runs have different loads, so they are listed and not ranked.")
        }
        _ => {
            format!("These {count} runs form no regular groups, so they are listed and not ranked.")
        }
    });
    let failed = runs.iter().filter(|run| has_mostly_failed(run)).count();
    headline.add_reason((failed > 0).then(|| format!("Most requests failed in {failed} of them.")));
    let pattern = list.and_then(|list| list.pattern.as_ref());
    headline.add_reason(
        pattern.map(|pattern| format!("To group them, try the pattern {pattern} (--pattern).")),
    );
    headline
}
