//! Builds the document of a run, which may be an fwit run, an imported run or a capacity search.

mod board;
mod capacity;
mod clients;
mod faults;
mod operations_table;
pub mod status;
pub(super) mod summary_tab;
pub(super) mod tabs;
mod tiles;

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_plan::plan::BaseUrl;
use fwit_quantities::units::capitalize;

pub(super) use self::board::{best_tail, tail_tile};
pub(super) use self::tiles::has_reads_and_writes;
use super::{Cause, Document, Headline, RunFilters, name_filter};
use crate::comparison::compared_runs::RunStyle;
use crate::number_format::percentile_cell;
use crate::page::view_state::ResultTab;
use crate::run::verdict::{RunVerdict, problems_beside_verdict, run_verdict};
use crate::run::{checks, contradiction, messages, rolling};

/// A run as the filters show it.
#[derive(Debug)]
pub(super) struct ShownRun<'a> {
    whole: &'a RunView,
    selected: &'a RunView,
    selection: RunSelection,
    measure: Measure,
    percentile: Percentile,
    style: RunStyle,
    /// The index of the fault whose phases are shown, if the selection has any.
    fault: usize,
}

impl<'a> ShownRun<'a> {
    pub(super) fn new(whole: &'a RunView, filters: RunFilters<'a>) -> ShownRun<'a> {
        ShownRun {
            whole,
            selected: filters.selection.map_or(whole, |part| &part.run),
            selection: filters.selection.map(|part| part.selection.clone()).unwrap_or_default(),
            measure: filters.measure.unwrap_or(Measure::Cluster),
            percentile: filters.percentile.unwrap_or(Percentile::P50),
            style: RunStyle::for_run(whole),
            fault: faults::shown_fault(whole, filters.fault),
        }
    }
}

pub fn run_document(run: &RunView, filters: RunFilters) -> Document {
    let shown = ShownRun::new(run, filters);
    let brief = if filters.tabs == super::BuiltTabs::All {
        summary_tab::brief_blocks(&shown)
    } else {
        Vec::new()
    };
    let document = Document { brief, ..first_screen_document(run, filters) };
    let tabs = [
        Some(ResultTab::Summary),
        tabs::has_distribution(run).then_some(ResultTab::Distribution),
        (run.file.nodes.len() > 1 || run.file.source.is_none()).then_some(ResultTab::Nodes),
        Some(ResultTab::Details),
    ];
    document.with_tabs(tabs.into_iter().flatten().collect(), filters.tabs, &|tab| match tab {
        ResultTab::Distribution => tabs::distribution_sections(&shown),
        ResultTab::Nodes => tabs::node_sections(&shown),
        ResultTab::Details => tabs::detail_sections(&shown, filters),
        _ => summary_tab::summary_sections(&shown, filters.tabs),
    })
}

/// The document without its tabs.
pub fn first_screen_document(run: &RunView, filters: RunFilters) -> Document {
    let shown = ShownRun::new(run, filters);
    let mut sentences = answer_sentences(&shown).into_iter();
    let text = sentences.next().unwrap_or_default();
    let reason = sentences.next().unwrap_or_default();
    let mut caveats = status::list_caveats(run);
    let other_problems = sentences.filter(|sentence| run.headlines.contains(sentence));
    caveats.add(Cause::OtherProblems, other_problems.reduce(|line, next| line + " " + &next));
    if shown.selection.seconds.is_some() && !shown.selection.nodes.is_empty() {
        caveats.add(Cause::MissingValues, crate::run::selection::NODES_IGNORED_NOTE.to_owned());
    }
    Document {
        keys: vec![shown.style.clone()],
        headline: Headline { text, reason },
        caveats,
        board: board::run_board(&shown),
        faults: (faults::list_choices(&shown), shown.fault),
        ..Document::new(&run.file.name, facts_beside_name(run), &run.file.started_at)
    }
    .with_selection(&shown.selection, &[run])
}

/// Where the load went, and what it was.
pub(super) fn context_facts(run: &RunView) -> Vec<String> {
    let urls = run.file.nodes.iter().filter_map(|node| BaseUrl::parse(&node.url).ok());
    let mut hosts = Vec::from_iter(urls.map(|url| url.host().to_owned()));
    hosts.dedup();
    let host = hosts.pop().filter(|_| hosts.is_empty() && !run.is_simulated());
    host.into_iter().chain(messages::run_setup_facts(run)).collect()
}

/// Generated names consist of facts.
pub(super) fn facts_beside_name(run: &RunView) -> Vec<String> {
    let is_in_name = |fact: &String| {
        run.file.name.split(", ").any(|part| part == fact.trim_start_matches("leader-"))
    };
    context_facts(run).into_iter().filter(|fact| !is_in_name(fact)).collect()
}

/// The first sentence of the document.
pub fn run_headline(run: &RunView) -> String {
    answer_sentences(&ShownRun::new(run, RunFilters::default()))
        .into_iter()
        .next()
        .unwrap_or_default()
}

/// What there is to say, the most important first: a failed check, the verdict, problems, and the
/// verdict's cause.
fn answer_sentences(shown: &ShownRun) -> Vec<String> {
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

    let causes = verdict.cause.into_iter().chain(faults::describe_lasting_change(shown));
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
    if let Some(text) = checks::failed_check_headline(&run.file.checks) {
        let linearizable =
            run.file.verification.as_ref().and_then(|found| found.linearizable.as_ref());
        let first = linearizable.and_then(|found| found.contradictions.first());
        let text =
            text.strip_prefix("The ").map_or(text.clone(), |rest| format!("Failed: the {rest}"));
        return Some(Headline {
            text,
            reason: first.map(contradiction::describe_contradiction).unwrap_or_default(),
        });
    }
    let is_news = |check: &&Check| {
        check.status == CheckStatus::Failed
            && !matches!(check.kind, CheckKind::Requests | CheckKind::CapacityLimit)
            && (check.kind == CheckKind::Threshold || run.total.successes() > 0)
    };
    let failed = run.file.checks.iter().find(is_news)?;
    let text = checks::check_headline(std::slice::from_ref(failed))?;
    let reason = match failed.kind {
        CheckKind::Threshold => format!("Measured: {}.", failed.detail),
        _ => capitalize(&failed.detail) + ".",
    };
    Some(Headline { text, reason })
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::select::SelectionView;

    use super::*;

    #[test]
    fn the_facts_name_a_filter_that_the_headline_ignores() {
        let mut run = sample_run_view("a", 1.0);
        let selection = RunSelection { ops: vec!["get".into()], ..RunSelection::default() };
        let part = SelectionView { selection, run: run.clone() };
        let filters = RunFilters { selection: Some(&part), ..RunFilters::default() };
        let names_filter = |run: &RunView| {
            let Document { headline, facts, .. } = first_screen_document(run, filters);
            [headline.text.ends_with("(get)."), facts.contains(&"showing get".into())]
        };
        assert_eq!(names_filter(&run), [true, false]);
        let check = Check::new(CheckKind::Threshold, "p99 < 1ms");
        run.file.checks.push(check.with_result(CheckStatus::Failed, "90 ms"));
        assert_eq!(names_filter(&run), [false, true]);
    }
}
