//! Computes the headline of a group of runs, which is then stored with the group.

use fwit_analysis::grouping::GroupingChoice;
use fwit_analysis::run::compare::build_run_comparison;
use fwit_analysis::run::view::Measure;
use fwit_view_model::comparison::compared_runs::ComparedRuns;
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::groups::{RunGroup, fingerprint};
use leptos::prelude::*;

use crate::page::compare::group_runs;
use crate::page::state::{EngineClient, LibraryListState, RunLibrary};
use crate::page::whole_comparison::{compare_with_intervals, summary_document};

/// `None` until it is computed, and again whenever the group's runs have changed.
pub(super) fn track_headline(
    group: Memo<RunGroup>,
    cards: Memo<Vec<LibraryCard>>,
) -> Memo<Option<String>> {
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
    let mut runs = Vec::new();
    for id in &ids {
        runs.push(library.open_run(id).await?);
    }
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let grouping = group_runs(&runs, &GroupingChoice::default());
    let names = grouping.run_names(&views);
    // Groups are judged by their repeats, so their single runs need not be compared.
    let (comparison, intervals) = match grouping.is_by_single_run {
        true => compare_with_intervals(library, &runs, &names)
            .await
            .map(|(comparison, intervals)| (comparison, Some(intervals)))?,
        false => (build_run_comparison(&views[..1], &names, Measure::Cluster), None),
    };
    let styles = ComparedRuns::from(ids).styles_with_default_names(&names);
    let document = summary_document(&comparison, intervals.as_deref(), &views, &styles, &grouping);
    Ok(document.headline.text)
}
