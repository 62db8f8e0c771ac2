//! The headline of an experiment's result.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus, CheckWaiver};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::sentence::Headline;

use super::stickiness::stickiness_recommendation;
use crate::run::checks::worst::check_headline;

/// Why the experiment ended without a verdict, or its most serious failed check, or else its verdict.
pub fn experiment_headline(view: &ExperimentView) -> Headline {
    let mut headline = view.headline.clone();
    if let [comparison] = &view.comparisons[..] {
        let reason = view.caveats.line(Cause::AssumedDirection).map(String::as_str);
        let advice = reason.or(stickiness_recommendation(view, comparison)).unwrap_or_default();
        let open_figures = std::mem::replace(&mut headline.reason, advice.into());
        headline.add_reason(Some(open_figures).filter(|sentence| !sentence.is_empty()));
    }
    let is_outside_verdict = |check: &&Check| {
        !matches!(
            check.kind,
            CheckKind::Comparison | CheckKind::BenchmarkNumbers | CheckKind::LoadCompleted
        ) && check.waiver != Some(CheckWaiver::Baseline)
    };
    let checks = Vec::from_iter(view.checks.iter().filter(is_outside_verdict).cloned());
    let is_worse =
        |check: &Check| check.kind == CheckKind::Comparison && check.status == CheckStatus::Failed;
    let early_end = view.problem.as_deref().filter(|_| !view.checks.iter().any(is_worse));
    headline.below(early_end.map(condense_problem).or_else(|| check_headline(&checks)))
}

/// Explains in one line why a build exited: `B has ended (exit status: 3): no such disk.` The
/// remaining lines of `problem` are the tail of the build's output.
fn condense_problem(problem: &str) -> String {
    let mut lines = problem.trim().lines();
    let first = lines.next().unwrap_or_default();
    match lines.next_back() {
        Some(last) => {
            let first_sentence = first.split(". ").next().unwrap_or(first);
            format!("{first_sentence}: {}.", last.trim().trim_end_matches('.'))
        }
        None => format!("{}.", first.trim_end_matches('.')),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn condenses_a_problem_to_one_line() {
        let text =
            "B has exited (exit status: 3). Its output is in /b.log, and ends with:\none\ntwo.";
        assert_eq!(condense_problem(text), "B has exited (exit status: 3): two.");
        let silent = "B has exited. It printed nothing.";
        assert_eq!(condense_problem(silent), silent);
    }
}
