//! Builds the document of a run, which may be an fwit run, an imported run or a capacity search.

mod after_fault;
mod answer;
mod board;
mod brief;
mod capacity;
pub(super) mod caveats;
mod clients;
mod connections;
pub(super) mod details_tab;
mod distribution_tab;
pub(super) mod facts;
mod failed_checks;
mod fault_selection;
mod faults;
mod frequent_errors;
mod health;
pub(super) mod node_strip;
mod nodes_tab;
mod operations_table;
mod origin;
pub mod status;
pub(super) mod summary_tab;
pub(super) mod tiles;

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{Measure, Percentile, RunView};

use self::answer::answer_sentences;
pub use self::answer::run_headline;
use self::brief::brief_blocks;
use self::caveats::list_caveats;
use self::details_tab::detail_sections;
use self::distribution_tab::{distribution_sections, has_distribution};
use self::facts::facts_beside_name;
use self::fault_selection::shown_fault;
use self::nodes_tab::node_sections;
use super::{Cause, Document, FaultChoice, Headline, RunFilters};
use crate::charts::timeline_marks::TimelineMarks;
use crate::comparison::compared_runs::RunStyle;
use crate::page::view_state::ResultTab;
use crate::run::endpoints::EndpointLabels;
use crate::run::selection::NODES_IGNORED_NOTE;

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
    fn timeline_marks(&self) -> TimelineMarks<'a> {
        TimelineMarks::for_selection(self.whole, &self.selection)
    }

    pub(super) fn new(whole: &'a RunView, filters: RunFilters<'a>) -> ShownRun<'a> {
        ShownRun {
            whole,
            selected: filters.selection.map_or(whole, |part| &part.run),
            selection: filters.selection.map(|part| part.selection.clone()).unwrap_or_default(),
            measure: filters.measure.unwrap_or(Measure::Cluster),
            percentile: filters.percentile.unwrap_or(Percentile::P50),
            style: RunStyle::for_run(whole),
            fault: shown_fault(whole, filters.fault),
        }
    }
}

pub fn run_document(run: &RunView, filters: RunFilters) -> Document {
    let shown = ShownRun::new(run, filters);
    let brief =
        if filters.tabs == super::BuiltTabs::All { brief_blocks(&shown) } else { Vec::new() };
    let document = Document { brief, ..first_screen_document(run, filters) };
    let tabs = [
        Some(ResultTab::Summary),
        has_distribution(run).then_some(ResultTab::Distribution),
        (run.file.nodes.len() > 1 || run.file.source.is_none()).then_some(ResultTab::Nodes),
        Some(ResultTab::Details),
    ];
    document.with_tabs(tabs.into_iter().flatten().collect(), filters.tabs, &|tab| match tab {
        ResultTab::Distribution => distribution_sections(&shown),
        ResultTab::Nodes => node_sections(&shown),
        ResultTab::Details => detail_sections(&shown, filters),
        _ => summary_tab::summary_sections(&shown, filters.tabs),
    })
}

/// The document without its tabs.
pub fn first_screen_document(run: &RunView, filters: RunFilters) -> Document {
    let shown = ShownRun::new(run, filters);
    let mut sentences = answer_sentences(&shown).into_iter();
    let labels = EndpointLabels::new(&[run]);
    let text = labels.apply_to(&sentences.next().unwrap_or_default());
    let reason = labels.apply_to(&sentences.next().unwrap_or_default());
    let mut caveats = list_caveats(run);
    let other_problems = sentences.filter(|sentence| run.headlines.contains(sentence));
    caveats.add(Cause::OtherProblems, other_problems.reduce(|line, next| line + " " + &next));
    if shown.selection.seconds.is_some() && !shown.selection.nodes.is_empty() {
        caveats.add(Cause::MissingValues, NODES_IGNORED_NOTE.to_owned());
    }
    Document {
        keys: vec![shown.style.clone()],
        headline: Headline { text, reason },
        caveats,
        board: board::run_board(&shown),
        faults: FaultChoice { names: faults::list_choices(&shown), shown: shown.fault },
        ..Document::new(&run.file.name, facts_beside_name(run), &run.file.started_at)
    }
    .with_selection(&shown.selection, &[run])
}

#[cfg(test)]
mod tests {
    use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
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
