//! What the list's row of a test, a sweep or a folder says about its runs.

use std::collections::{BTreeMap, BTreeSet};

use fwit_analysis::grouping::GroupingChoice;
use fwit_plan::plan::name::test_name;
use fwit_view_model::comparison::compared_runs::ComparedRuns;
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::groups::{RunGroup, fingerprint};
use fwit_view_model::library::key_figure::KeyFigure;
use fwit_view_model::library::labels::run_count_label;
use fwit_view_model::library::test_runs::{label_in_test, test_headline};
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use crate::page::compare::group_runs;
use crate::page::state::{EngineClient, LibraryListState, RunLibrary};
use crate::page::whole_comparison::{compute_intervals, summary_document};

#[derive(Clone, Copy)]
pub(super) struct ParentRow {
    /// In the list's order. There is at least one.
    pub ids: Signal<Vec<String>>,
    /// Oldest first for a test, and otherwise in the order of their comparison.
    pub cards: Memo<Vec<LibraryCard>>,
    pub name: Memo<String>,
    pub about: Memo<String>,
    pub headline: Memo<Option<String>>,
    pub is_test: bool,
    pub is_folder: bool,
}

impl ParentRow {
    pub fn for_test(ids: Vec<String>) -> ParentRow {
        let library = expect_context::<RunLibrary>();
        let own = BTreeSet::from_iter(ids.clone());
        let cards = Memo::new(move |_| {
            Vec::from_iter(
                library
                    .cards
                    .read()
                    .iter()
                    .flatten()
                    .rev()
                    .filter(|card| own.contains(&card.id))
                    .cloned(),
            )
        });
        let about = move |_: Option<&String>| {
            let cards = cards.read();
            let source = cards.first().map(|card| match card.tool.as_str() {
                "" if card.simulated => "simulated".into(),
                "" => card.first_host().into(),
                tool => format!("imported from {tool}"),
            });
            format!("{} · {}", source.unwrap_or_default(), run_count_label(cards.len()))
        };
        ParentRow {
            ids: Signal::stored(ids),
            cards,
            name: Memo::new(move |_| {
                cards.read().last().map(|card| test_name(&card.name)).unwrap_or_default()
            }),
            about: Memo::new(about),
            headline: Memo::new(move |_| Some(test_headline(&runs_like_latest(&cards.read())))),
            is_test: true,
            is_folder: false,
        }
    }

    pub fn for_group(ids: Vec<String>) -> ParentRow {
        let (library, list) =
            (expect_context::<RunLibrary>(), expect_context::<LibraryListState>());
        let ids = Signal::stored(ids);
        let group = Memo::new(move |_| {
            list.groups
                .read()
                .iter()
                .find(|group| group.ids.contains(&ids.read()[0]))
                .cloned()
                .unwrap_or_default()
        });
        let cards = Memo::new(move |_| {
            let all = library.cards.read();
            let by_id = BTreeMap::from_iter(all.iter().flatten().map(|card| (&card.id, card)));
            Vec::from_iter(group.read().ids.iter().filter_map(|id| Some((*by_id.get(id)?).clone())))
        });
        ParentRow {
            ids,
            cards,
            name: Memo::new(move |_| group.read().name(&cards.read())),
            about: Memo::new(move |_| group.read().describe(&cards.read())),
            headline: track_headline(group, cards),
            is_test: false,
            is_folder: group.read_untracked().folder.is_some(),
        }
    }

    /// All IDs of a group, or this many of a test's latest runs.
    fn last_ids(self, count_of_test: usize) -> Vec<String> {
        let cards =
            if self.is_test { runs_like_latest(&self.cards.read()) } else { self.cards.get() };
        let skipped = if self.is_test { cards.len().saturating_sub(count_of_test) } else { 0 };
        cards[skipped..].iter().map(|card| card.id.clone()).collect()
    }

    pub fn route(self) -> Route {
        match &self.last_ids(2)[..] {
            [only] => Route::Result(only.clone()),
            ids => Route::Compare(ids.to_vec().into()),
        }
    }

    pub fn repeated_ids(self) -> Vec<String> {
        self.last_ids(1)
    }

    pub fn figure(self, list: LibraryListState) -> Option<KeyFigure> {
        Some(KeyFigure::choose(self.cards.read().last()?, list.order.get().column))
    }

    /// `Run 3`, or `Run 4, not sticky`. `None` in a group, whose runs have their own names.
    pub fn label_of(self, run: &LibraryCard) -> Option<String> {
        self.is_test.then(|| label_in_test(run, &self.name.read()))
    }
}

/// Capacity searches and plain runs are not comparable.
pub(super) fn runs_like_latest(runs: &[LibraryCard]) -> Vec<LibraryCard> {
    let is_search = runs.last().is_some_and(|latest| latest.is_capacity_search);
    runs.iter().filter(|run| run.is_capacity_search == is_search).cloned().collect()
}

/// `None` until it is computed, and again whenever the group's runs have changed.
fn track_headline(group: Memo<RunGroup>, cards: Memo<Vec<LibraryCard>>) -> Memo<Option<String>> {
    let library = expect_context::<RunLibrary>();
    let list = expect_context::<LibraryListState>();
    let engine = expect_context::<EngineClient>();
    let headline = Memo::new(move |_| {
        group
            .get()
            .headline
            .filter(|(known, _)| *known == fingerprint(&cards.read()))
            .map(|(_, text)| text)
    });
    // The computation would take time from a load.
    let is_needed =
        Memo::new(move |_| headline.read().is_none() && !engine.status.read().is_busy());
    Effect::new(move |_| {
        let fingerprint = fingerprint(&cards.read());
        let compared = Vec::from_iter(cards.read().iter().map(|card| card.id.clone()));
        if !is_needed.get() || compared.len() < 2 {
            return;
        }
        leptos::task::spawn_local(async move {
            let first = compared[0].clone();
            // The row has no headline then. The group's own view reports the error.
            let Ok(text) = compute_headline(library, compared).await else { return };
            list.edit_groups(|groups| {
                groups
                    .iter_mut()
                    .filter(|group| group.ids.contains(&first))
                    .for_each(|group| group.headline = Some((fingerprint, text.clone())));
            });
        });
    });
    headline
}

/// The headline that the comparison of these runs shows.
async fn compute_headline(library: RunLibrary, ids: Vec<String>) -> Result<String, String> {
    let runs = library.open_runs(&ids).await?;
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let grouping = group_runs(&runs, &GroupingChoice::default());
    let names = grouping.run_names(&views);
    // Groups are judged by their repeats, so their single runs need not be compared.
    let intervals = match grouping.is_by_single_run {
        true => Some(compute_intervals(library, &runs).await?.0),
        false => None,
    };
    let styles = ComparedRuns::from(ids).styles_with_default_names(&names);
    let document = summary_document(intervals.as_deref(), &views, &styles, &grouping);
    Ok(document.headline.text)
}
