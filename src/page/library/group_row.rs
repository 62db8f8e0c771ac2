//! The row of a sweep or a folder, which expands to its runs.

use std::collections::BTreeMap;

use fwit_analysis::grouping::GroupingChoice;
use fwit_analysis::run::compare::build_run_comparison;
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{Measure, Percentile};
use fwit_view_model::comparison::compared_runs::ComparedRuns;
use fwit_view_model::document::BuiltTabs;
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use fwit_view_model::library::groups::fingerprint;
use fwit_view_model::page::route::{Route, TrendQuery};
use fwit_view_model::page::view_state::ResultTab;
use leptos::prelude::*;

use super::row::{LibraryRow, render_headline, render_start_time};
use super::select_all::SelectAllCheckbox;
use crate::page::actions::PageActions;
use crate::page::compare::group_runs;
use crate::page::components::{DropdownMenu, MenuItem};
use crate::page::intervals::compare_with_intervals;
use crate::page::state::{EngineClient, LibraryListState, RunLibrary, navigate_to};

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
    let document = comparison_document(ComparisonInput {
        comparison: &comparison,
        runs: &views,
        whole_runs: &views,
        styles: &ComparedRuns::from(ids).styles_with_default_names(&names),
        intervals: intervals.as_deref(),
        selection: &RunSelection::default(),
        percentile: Percentile::P50,
        grouping: Some(&grouping),
        tabs: BuiltTabs::Only(ResultTab::Summary),
    });
    Ok(document.headline.text)
}

/// `ids` are in the list's order.
#[component]
pub(super) fn GroupRows(
    ids: Vec<String>,
    visible_ids: Memo<Vec<String>>,
    labelling: RwSignal<Option<String>>,
) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let list = expect_context::<LibraryListState>();
    let engine = expect_context::<EngineClient>();
    let actions = expect_context::<PageActions>();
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
    let compared = move || Vec::from_iter(cards.read().iter().map(|card| card.id.clone()));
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
        let compared = compared();
        if !is_needed.get() || compared.len() < 2 {
            return;
        }
        leptos::task::spawn_local(async move {
            let first = compared[0].clone();
            let Ok(text) = compute_headline(library, compared).await else { return };
            list.edit_groups(|groups| {
                groups
                    .iter_mut()
                    .filter(|group| group.ids.contains(&first))
                    .for_each(|group| group.headline = Some((fingerprint, text.clone())));
            });
        });
    });
    let name = Memo::new(move |_| group.read().name(&cards.read()));
    // Deleting or sorting a run builds this row anew.
    let key = StoredValue::new(group.read_untracked().ids.first().cloned().unwrap_or_default());
    let is_open = Memo::new(move |_| list.open_groups.read().contains(&*key.read_value()));
    let toggle = move |_| {
        let mut open = list.open_groups.write();
        if !open.insert(key.get_value()) {
            open.remove(&*key.read_value());
        }
    };
    let latest = move || {
        render_start_time(
            &cards.read().iter().map(|card| card.started_at.clone()).max().unwrap_or_default(),
        )
    };
    view! {
        <tr role="row" class="group">
            <td class="choose" role="cell"><SelectAllCheckbox ids label=Signal::derive(move || format!("Choose {}", name.get())) /></td>
            <th scope="row" class="name" role="rowheader">
                <button type="button" class="opens-row" aria-label=move || format!("Runs of {}", name.get()) aria-expanded=move || is_open.get().to_string() on:click=toggle></button>
                <a href=move || Route::Compare(compared().into()).to_string()>{name}</a>
                " "<small>{move || group.read().describe(&cards.read())}</small>
            </th>
            <td class="row-answer" role="cell" colspan="4">{move || headline.get().map(render_headline)}</td>
            <td class="when" role="cell">{latest}</td>
            <td class="row-acts" role="cell">
                <DropdownMenu label="Trend or delete" is_compact=true>
                    <MenuItem label="Show trend" on_click=move |_| navigate_to(&Route::Trend(TrendQuery { ids: ids.get_untracked(), ..TrendQuery::default() })) />
                    <MenuItem label="Delete these runs" on_click=move |_| actions.delete_with_undo(cards.get_untracked()) />
                </DropdownMenu>
            </td>
        </tr>
        <Show when=move || is_open.get()>
            <For each=move || ids.get() key=Clone::clone let:id><LibraryRow id visible_ids labelling is_child=true /></For>
        </Show>
    }
}
