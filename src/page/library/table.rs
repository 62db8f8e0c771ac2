//! The library's table of runs. Its header sorts the rows and selects all of them.
//!
//! Narrow windows show each row as a block (style/library.css), so that no metric is hidden. The
//! `role` attributes preserve the table semantics in that layout.

use std::collections::BTreeMap;

use fwit_analysis::grouping::GroupingChoice;
use fwit_analysis::run::compare::build_run_comparison;
use fwit_analysis::run::view::{Measure, RunEndReason};
use fwit_quantities::units::format_three_significant_digits;
use fwit_view_model::comparison::compared_runs::ComparedRuns;
use fwit_view_model::document::Headline;
use fwit_view_model::document::html::render_headline_text;
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::library::groups::{
    ListEntry, RunGroup, fingerprint, folder_path, list_entries,
};
use fwit_view_model::library::order::LibrarySortColumn;
use fwit_view_model::library::search::LibraryQuery;
use fwit_view_model::library::{LibraryCard, LibraryCardKind};
use fwit_view_model::number_format;
use fwit_view_model::page::route::{Route, TrendQuery};
use fwit_view_model::run::import_source::has_start_time;
use fwit_view_model::run::messages;
use leptos::prelude::*;

use crate::browser::clock::{format_local_date, format_local_date_time, shorten_local_date_time};
use crate::browser::focus;
use crate::page::actions::PageActions;
use crate::page::compare::group_runs;
use crate::page::components::{Badge, BadgeTone, DropdownMenu, MenuItem, RenameForm};
use crate::page::labels::TagButtons;
use crate::page::row_id::library_row_id;
use crate::page::state::{EngineClient, LibraryListState, RunLibrary, navigate_to};
use crate::page::whole_comparison::{compare_with_intervals, summary_document};

#[component]
pub(super) fn LibraryTable(
    entries: Memo<Vec<ListEntry>>,
    visible_ids: Memo<Vec<String>>,
    labelling: RwSignal<Option<String>>,
) -> impl IntoView {
    view! {
        <table class="table table-runs" role="table" aria-label="Runs of this browser">
            <thead role="rowgroup">
                <tr role="row">
                    <th scope="col" role="columnheader" class="choose">
                        <SelectAllCheckbox ids=visible_ids.into() label="Choose all that are shown".into() />
                    </th>
                    <SortableColumnHeader column=LibrarySortColumn::Name name="Name" />
                    <th scope="col" role="columnheader" class="row-answer">"result"</th>
                    <SortableColumnHeader column=LibrarySortColumn::Rate name="per second" />
                    <SortableColumnHeader column=LibrarySortColumn::P50 name="p50, ms" />
                    <SortableColumnHeader column=LibrarySortColumn::Errors name="errors, %" />
                    <SortableColumnHeader column=LibrarySortColumn::StartTime name="when" />
                    <th scope="col" role="columnheader" class="row-acts"><span class="visually-hidden">"actions"</span></th>
                </tr>
            </thead>
            <tbody role="rowgroup">
                <For each=move || entries.get() key=Clone::clone let:entry>
                    {match entry {
                        ListEntry::Run(id) => view! { <LibraryRow id visible_ids labelling /> }.into_any(),
                        ListEntry::Group(ids) => view! { <GroupRows ids visible_ids labelling /> }.into_any(),
                    }}
                </For>
            </tbody>
        </table>
    }
}

/// A column header that sorts the table by its column.
#[component]
fn SortableColumnHeader(column: LibrarySortColumn, name: &'static str) -> impl IntoView {
    let list = expect_context::<LibraryListState>();
    let sorted = move || list.order.get().aria_sort(column);
    view! {
        <th scope="col" role="columnheader" class:number=column != LibrarySortColumn::Name aria-sort=sorted>
            <button
                type="button"
                class="sort"
                on:click=move |_| list.order.update(|order| *order = order.after_header_click(column))
            >
                {name}
            </button>
        </th>
    }
}

/// `ids` are in the list's order. There is at least one.
#[component]
fn GroupRows(
    ids: Vec<String>,
    visible_ids: Memo<Vec<String>>,
    labelling: RwSignal<Option<String>>,
) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let list = expect_context::<LibraryListState>();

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
    let headline = track_headline(group, cards);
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

/// Selects all of these runs, or none.
#[component]
fn SelectAllCheckbox(ids: Signal<Vec<String>>, label: Signal<String>) -> impl IntoView {
    let selection = expect_context::<LibraryListState>().selection;
    let all = Memo::new(move |_| selection.read().select_all_checkbox_state(&ids.read()));
    let toggle_all = move |_| {
        let select = all.get_untracked() != Some(true);
        selection.write().set_all_selected(&ids.read_untracked(), select);
    };
    view! {
        <input
            type="checkbox"
            aria-label=label
            prop:checked=move || all.get() == Some(true)
            prop:indeterminate=move || all.get().is_none()
            on:change=toggle_all
        />
    }
}

/// The actions on the run or experiment of one row.
#[derive(Clone, Copy)]
struct RowActions {
    actions: PageActions,
    library: RunLibrary,
    list: LibraryListState,
    id: StoredValue<String>,
    /// `None` after the item was deleted.
    card: Memo<Option<LibraryCard>>,
    visible_ids: Memo<Vec<String>>,
    renaming: RwSignal<bool>,
}

impl RowActions {
    fn new(id: String, visible_ids: Memo<Vec<String>>) -> RowActions {
        let library = expect_context::<RunLibrary>();
        let id = StoredValue::new(id);
        let card = Memo::new(move |_| {
            let id = id.get_value();
            library.cards.with(|cards| cards.iter().flatten().find(|card| card.id == id).cloned())
        });
        RowActions {
            actions: expect_context(),
            library,
            list: expect_context(),
            id,
            card,
            visible_ids,
            renaming: RwSignal::new(false),
        }
    }

    fn toggle_selection(self, extends_range: bool) {
        let id = self.id.get_value();
        self.visible_ids.with_untracked(|visible_ids| {
            self.list
                .selection
                .update(|selection| selection.toggle(&id, extends_range, visible_ids));
        });
    }

    /// Moves the focus to the next row, or else to the previous one.
    fn delete(self) {
        let Some(card) = self.card.get_untracked() else { return };
        let neighbour = self.visible_ids.with_untracked(|visible_ids| {
            let index = visible_ids.iter().position(|id| *id == card.id)?;
            visible_ids.get(index + 1).or_else(|| visible_ids.get(index.checked_sub(1)?)).cloned()
        });
        // The menu takes the focus back when it closes.
        request_animation_frame(move || {
            if !neighbour.is_some_and(|id| focus::try_focus(&library_row_id(&id))) {
                focus::try_focus("main");
            }
        });
        self.actions.delete_with_undo(vec![card]);
    }

    fn finish_renaming(self, new_name: Option<String>) {
        self.renaming.set(false);
        let id = self.id.get_value();
        focus::focus_when_rendered(&library_row_id(&id));
        let Some(name) = new_name else { return };
        leptos::task::spawn_local(async move {
            let edit = LibraryEdit { name: Some(name), ..LibraryEdit::default() };
            self.actions
                .notices
                .ok_or_show_error(self.library.edit_name_or_labels(&id, edit).await);
        });
    }

    fn on_key_down(self, event: &leptos::ev::KeyboardEvent) {
        if self.renaming.get_untracked() {
            return;
        }
        let has_modifier = event.ctrl_key() || event.shift_key();
        match event.key().as_str() {
            "F2" => {
                event.prevent_default();
                self.renaming.set(true);
            }
            // Ignored while the key is held down, because that would delete one row after another.
            "Delete" if !event.repeat() && !has_modifier => self.delete(),
            _ => {}
        }
    }
}

/// The row of one run or experiment in the library's table.
#[component]
fn LibraryRow(
    id: String,
    visible_ids: Memo<Vec<String>>,
    labelling: RwSignal<Option<String>>,
    /// Whether it is in an expanded group.
    #[prop(optional)]
    is_child: bool,
) -> impl IntoView {
    let checkbox_id = library_row_id(&id);
    let row = RowActions::new(id, visible_ids);
    let RowActions { list, id, card, renaming, .. } = row;
    let name = Memo::new(move |_| {
        card.with(|card| card.as_ref().map(|card| card.name.clone()).unwrap_or_default())
    });
    let is_selected = Memo::new(move |_| {
        id.with_value(|id| list.selection.with(|selection| selection.contains(id)))
    });
    let renamed = Callback::new(move |new_name: Option<String>| row.finish_renaming(new_name));
    view! {
        <tr role="row" class:is-child=is_child class:chosen=move || is_selected.get() on:keydown=move |event| row.on_key_down(&event)>
            <td class="choose" role="cell">
                <input
                    type="checkbox"
                    id=checkbox_id
                    aria-label=move || format!("Choose {}", name.get())
                    prop:checked=move || is_selected.get()
                    on:click=move |event| row.toggle_selection(event.shift_key())
                />
            </td>
            <th scope="row" class="name" role="rowheader">
                {move || {
                    if renaming.get() {
                        let name = name.get_untracked();
                        let label = format!("New name of {name}");
                        view! { <RenameForm name label done=renamed /> }.into_any()
                    } else {
                        card.get().map(|card| render_name(&folder_path(&list.groups.read(), &card.id), card)).into_any()
                    }
                }}
            </th>
            {move || card.get().map(render_result_cells)}
            <td class="row-acts" role="cell">
                <DropdownMenu label="Rename, tag or delete" is_compact=true>
                    <MenuItem label="Rename" on_click=move |_| renaming.set(true) />
                    <MenuItem label="Tags and note" on_click=move |_| labelling.set(Some(id.get_value())) />
                    <MenuItem label="Delete" on_click=move |_| row.delete() />
                </DropdownMenu>
            </td>
        </tr>
    }
}

/// The run's name, followed by what else tells it from other runs.
fn render_name(folder: &str, card: LibraryCard) -> impl IntoView + use<> {
    let view_name = if card.kind == LibraryCardKind::Run { "run" } else { "experiment" };
    let href = format!("#/{view_name}/{}", card.id);
    let qualifiers = list_qualifiers(folder, &card).join(", ");
    let expiry = (!card.expires_at.is_empty()).then(|| {
        view! { <Badge text=format!("will be deleted on {}", format_local_date(&card.expires_at)) tone=BadgeTone::Warn /> }
    });
    view! {
        <a href=href title=card.name.clone()>{card.name.clone()}</a>
        " "<small>{qualifiers}</small>
        {expiry}
        <TagButtons tags=card.labels.tags />
    }
}

/// Leaves out the top folder, which names the run's group, and words that its name already has.
fn list_qualifiers<'a>(folder: &'a str, card: &'a LibraryCard) -> Vec<&'a str> {
    let unless_in_name = |word: &'a str| (!card.name.contains(word)).then_some(word);
    let qualifiers = [
        folder.split_once('/').map(|(_, subfolder)| subfolder),
        (card.kind != LibraryCardKind::Run).then_some("experiment"),
        unless_in_name(&card.tool),
        unless_in_name(&card.host),
        card.simulated.then_some("simulated"),
        (card.ended != RunEndReason::Completed).then(|| messages::end_reason_label(card.ended)),
    ];
    qualifiers.into_iter().flatten().collect()
}

/// The headline with the note, the numbers of a single run, and the time.
fn render_result_cells(card: LibraryCard) -> impl IntoView {
    let is_run = card.kind == LibraryCardKind::Run;
    let number = move |label, text: Option<String>, is_wrong: bool| {
        view! { <td class="number" class:wrong=is_wrong role="cell" data-label=label>{is_run.then(|| text.unwrap_or("–".into()))}</td> }
    };
    let errors = match card.errors {
        0 => "0".into(),
        _ => format_three_significant_digits(100.0 * card.error_share),
    };
    let note = (!card.labels.note.is_empty()).then(|| view! { <p class="row-note" title=card.labels.note.clone()>{card.labels.note.clone()}</p> });
    view! {
        <td class="row-answer" role="cell">
            {render_headline(card.headline)}
            {(card.warning_count > 0).then(|| view! { <span class="has-caveats" role="img" aria-label="has warnings" title="Has warnings"></span> })}
            {note}
        </td>
        {number("per second", (card.measured_s > 0.0).then(|| format_three_significant_digits(card.rate_per_s)), false)}
        {number("p50, ms", card.p50_us.map(|us| number_format::format_ms(us as f64)), false)}
        {number("errors, %", Some(errors), card.errors > 0)}
        <td class="when" role="cell">{render_start_time(&card.started_at)}</td>
    }
}

fn render_headline(text: String) -> impl IntoView {
    view! { <span inner_html=render_headline_text(&Headline::new(text)).into_string()></span> }
}

/// The time for today's runs, and the date for others.
fn render_start_time(started_at: &str) -> impl IntoView + use<> {
    let full =
        if has_start_time(started_at) { format_local_date_time(started_at) } else { String::new() };
    let short = shorten_local_date_time(&full).to_string();
    view! { <span title=full>{short}</span> }
}

/// The rows that the search finds, in the chosen order. Tracks what they depend on.
///
/// A search lists single runs, because a group's result is that of all its runs.
pub(super) fn find_entries(
    library: RunLibrary,
    list: LibraryListState,
    search: Memo<String>,
) -> Vec<ListEntry> {
    let groups = list.groups.read();
    let cards = library.cards.read();
    let query = LibraryQuery::parse(&search.read());
    let matches =
        |card: &&LibraryCard| query.matches_in_folder(card, &folder_path(&groups, &card.id));
    let mut found = Vec::from_iter(cards.iter().flatten().filter(matches));
    list.order.get().sort_cards(&mut found);
    list_entries(
        found.into_iter().map(|card| card.id.clone()).collect(),
        if search.read().trim().is_empty() { &groups } else { &[] },
    )
}

/// Actions apply to the selection, so it has only rows that are shown. A closed group's row stands
/// for all its runs, or for none. Tracks which groups are open.
pub(super) fn deselect_hidden_rows(list: LibraryListState, entries: &[ListEntry]) {
    let open_groups = list.open_groups.read();
    list.selection.update(|selection| {
        let is_shown = |entry: &&ListEntry| {
            let ids = entry.ids();
            ids.iter().any(|id| open_groups.contains(id))
                || ids.iter().all(|id| selection.contains(id))
        };
        let shown = entries.iter().filter(is_shown).flat_map(ListEntry::ids);
        let shown = Vec::from_iter(shown.map(String::as_str));
        selection.retain(&shown);
    });
}
