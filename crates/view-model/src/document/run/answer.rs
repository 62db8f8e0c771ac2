//! Orders the sentences that compete for the headline of a run's document.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_quantities::units::capitalize;

use super::ShownRun;
use super::after_fault::describe_lasting_change;
use crate::document::filter_label::name_filter;
use crate::document::{Headline, RunFilters};
use crate::latency_format::percentile_cell;
use crate::run::checks::serious_failure::SeriousFailure;
use crate::run::checks::worst::check_headline;
use crate::run::verdict::{RunVerdict, problems_beside_verdict, run_verdict};
use crate::run::{contradiction, rolling};

/// The first sentence of the document.
pub fn run_headline(run: &RunView) -> String {
    answer_sentences(&ShownRun::new(run, RunFilters::default()))
        .into_iter()
        .next()
        .unwrap_or_default()
}

/// What there is to say, the most important first: a failed check, the verdict, problems, and the
/// verdict's cause.
pub(super) fn answer_sentences(shown: &ShownRun) -> Vec<String> {
    let whole = shown.whole;
    let verdict = run_verdict(shown.selected);
    let mut sentences = Vec::new();
    if let Some(failure) = describe_failed_check(whole) {
        sentences.extend([failure.text, failure.reason]);
    }
    // A search has its result only as a whole.
    if whole.file.capacity.is_some() && !shown.selection.is_whole_run() {
        sentences.push(run_verdict(whole).headline);
    }
    sentences.push(headline_of_selection(shown, &verdict));
    sentences.extend(problems_beside_verdict(whole));

    let causes = verdict.cause.into_iter().chain(describe_lasting_change(shown));
    sentences.push(Vec::from_iter(causes).join(" "));
    sentences.retain(|sentence| !sentence.is_empty());
    sentences
}

/// The verdict on the selected part, for the selected latency, with the name of the filter.
fn headline_of_selection(shown: &ShownRun, verdict: &RunVerdict) -> String {
    let ShownRun { whole, selected, measure, .. } = *shown;
    let text = if measure != Measure::Cluster && verdict.states_only_medians {
        let median = percentile_cell(selected.total.latency(measure), Percentile::P50).text;
        format!("The {} time is {median} ms (median).", measure.label())
    } else if !verdict.headline.is_empty() || shown.selection.is_whole_run() {
        verdict.headline.clone()
    } else if selected.total.issued == 0 {
        "No request was sent.".into()
    } else {
        "No request succeeded.".into()
    };
    let mut headline = Headline::new(text);
    name_filter(&mut headline, &shown.selection, &[whole]);
    headline.text
}

/// The verdict itself names a rolling fault's check, and that most requests have failed.
fn describe_failed_check(run: &RunView) -> Option<Headline> {
    if rolling::describe_rolling_fault(run).is_some() {
        return None;
    }
    if let Some(failure) = SeriousFailure::find(&run.file.checks) {
        let linearizable =
            run.file.verification.as_ref().and_then(|found| found.linearizable.as_ref());
        let first = linearizable.and_then(|found| found.contradictions.first());
        return Some(Headline {
            text: failure.headline(),
            reason: first.map(contradiction::describe_contradiction).unwrap_or_default(),
        });
    }
    let is_news = |check: &&Check| {
        check.status == CheckStatus::Failed
            && !matches!(check.kind, CheckKind::Requests | CheckKind::CapacityLimit)
            && (check.kind == CheckKind::Threshold || run.total.successes() > 0)
    };
    let failed = run.file.checks.iter().find(is_news)?;
    let text = check_headline(std::slice::from_ref(failed))?;
    let reason = match failed.kind {
        CheckKind::Threshold => format!("Measured: {}.", failed.detail),
        _ => capitalize(&failed.detail) + ".",
    };
    Some(Headline { text, reason })
}
