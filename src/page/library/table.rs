//! The library's table of runs. Its header selects all rows.
//!
//! Narrow windows show each row as a block (style/library.css), so that no metric is hidden. The
//! `role` attributes preserve the table semantics in that layout.

use std::sync::Arc;

use fwit_analysis::run::view::RunEndReason;
use fwit_view_model::document::Headline;
use fwit_view_model::document::html::render_headline_text;
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::library::groups::{ListEntry, folder_path, list_entries};
use fwit_view_model::library::key_figure::KeyFigure;
use fwit_view_model::library::order::LibrarySortColumn;
use fwit_view_model::library::search::LibraryQuery;
use fwit_view_model::library::{LibraryCard, LibraryCardKind};
use fwit_view_model::page::route::{Route, TrendQuery};
use fwit_view_model::run::import_source::has_start_time;
use fwit_view_model::run::messages;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::bulk_actions::delete_selected;
use super::move_dialog::{MovedItems, leave_folders};
use super::parent_row::{ParentRow, runs_like_latest};
use crate::browser::clock::{format_local_date_time, shorten_local_date_time};
use crate::browser::focus;
use crate::page::actions::PageActions;
use crate::page::components::{
    Badge, BadgeTone, DropdownMenu, MenuItem, RenameForm, render_button,
};
use crate::page::labels::TagButtons;
use crate::page::row_id::library_row_id;
use crate::page::state::{LibraryListState, RunLibrary, matches_search, navigate_to};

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
                    <th scope="col" role="columnheader">"Name"</th>
                    <th scope="col" role="columnheader" colspan="3"><span class="visually-hidden">"figures"</span></th>
                    <th scope="col" role="columnheader"><span class="visually-hidden">"when"</span></th>
                    <th scope="col" role="columnheader" class="row-acts"><span class="visually-hidden">"actions"</span></th>
                </tr>
            </thead>
            <tbody role="rowgroup">
                <For each=move || entries.get() key=Clone::clone let:entry>
                    {match entry {
                        ListEntry::Run(id) => view! { <LibraryRow id visible_ids labelling /> }.into_any(),
                        ListEntry::Group(ids) => render_parent_rows(ParentRow::for_group(ids), visible_ids, labelling),
                        ListEntry::Test(ids) => render_parent_rows(ParentRow::for_test(ids), visible_ids, labelling),
                    }}
                </For>
            </tbody>
        </table>
    }
}

/// Choosing the current order again reverses it.
#[component]
pub(super) fn SortMenu() -> impl IntoView {
    const COLUMNS: [(LibrarySortColumn, &str); 5] = [
        (LibrarySortColumn::StartTime, "Time"),
        (LibrarySortColumn::Name, "Name"),
        (LibrarySortColumn::Rate, "Throughput"),
        (LibrarySortColumn::P50, "p50"),
        (LibrarySortColumn::Errors, "Errors"),
    ];
    let list = expect_context::<LibraryListState>();
    let item = move |(column, label): (LibrarySortColumn, &'static str)| {
        let sort = move |_| list.order.update(|order| *order = order.after_choosing(column));
        move || {
            let about = list.order.get().direction_of(column).unwrap_or_default();
            view! { <MenuItem label about on_click=sort /> }
        }
    };
    view! { <DropdownMenu label="Sort">{COLUMNS.map(item)}</DropdownMenu> }
}

/// The row of a test or a group, and those of its runs while it is open.
fn render_parent_rows(
    row: ParentRow,
    visible_ids: Memo<Vec<String>>,
    labelling: RwSignal<Option<String>>,
) -> AnyView {
    let ParentRow { ids, cards, name, about, headline, is_test, is_folder } = row;
    let MovedItems(moved) = expect_context();
    let list = expect_context::<LibraryListState>();
    let actions = expect_context::<PageActions>();
    // Deleting or sorting a run builds this row anew.
    let is_open =
        Memo::new(move |_| ids.read().iter().any(|id| list.open_groups.read().contains(id)));
    let toggle = move |_| {
        let (was_open, ids) = (is_open.get_untracked(), ids.get_untracked());
        list.open_groups.update(|open| {
            if was_open {
                open.retain(|id| !ids.contains(id));
            } else {
                open.extend(ids);
            }
        });
    };
    let latest = move || {
        render_start_time(
            cards.read().iter().map(|card| &*card.started_at).max().unwrap_or_default(),
        )
    };
    let figure = move || {
        render_figure(row.figure(list).filter(|_| is_test), &runs_like_latest(&cards.read()))
    };
    let list_by_test = move |_| {
        leave_folders(list, &ids.get_untracked());
        leptos::task::spawn_local(actions.library.refresh_cards());
    };
    let has_failed_check = move || cards.read().iter().any(|card| card.has_failed_check);
    let is_repeatable = cards.read_untracked().iter().all(|card| card.tool.is_empty());
    view! {
        <tr role="row" class="group">
            <td class="choose" role="cell"><SelectAllCheckbox ids label=Signal::derive(move || format!("Choose {}", name.get())) /></td>
            <th scope="row" class="name" role="rowheader">
                <button type="button" class="opens-row" aria-label=move || format!("Runs of {}", name.get()) aria-expanded=move || is_open.get().to_string() on:click=toggle></button>
                <a href=move || row.route().to_string()>{name}</a>
                " "<small>{about}</small>
                <div class="row-answer">{move || headline.get().map(|text| render_headline(text, has_failed_check()))}</div>
            </th>
            {figure}
            <td class="when" role="cell">{latest}</td>
            <td class="row-acts" role="cell">
                <div>
                    {is_repeatable.then(|| render_test_buttons(Signal::derive(move || row.repeated_ids())))}
                    <DropdownMenu label="Trend or delete" is_compact=true>
                        <MenuItem label="Show trend" on_click=move |_| navigate_to(&Route::Trend(TrendQuery { ids: ids.get_untracked(), ..TrendQuery::default() })) />
                        {is_folder.then(|| view! { <MenuItem label="List by test" on_click=list_by_test /> })}
                        <MenuItem label="Move to another test" on_click=move |_| moved.set(ids.get_untracked()) />
                        <MenuItem label="Delete these runs" on_click=move |_| actions.delete_with_undo(cards.get_untracked()) />
                    </DropdownMenu>
                </div>
            </td>
        </tr>
        <For each=move || if is_open.get() { ids.get() } else { Vec::new() } key=Clone::clone let:id><LibraryRow id visible_ids labelling parent=row /></For>
    }.into_any()
}

/// Run again and Edit, for the runs with these IDs.
fn render_test_buttons(ids: Signal<Vec<String>>) -> Vec<AnyView> {
    let (actions, library) = (expect_context::<PageActions>(), expect_context::<RunLibrary>());
    let with_runs = move |act: fn(PageActions, Vec<Arc<OpenedRun>>)| {
        move || {
            let ids = ids.get_untracked();
            leptos::task::spawn_local(async move {
                if let Some(runs) = actions.notices.ok_or_show_error(library.open_runs(&ids).await)
                {
                    act(actions, runs);
                }
            });
        }
    };
    vec![
        render_button("button", "Run again", with_runs(PageActions::run_again)),
        render_button("button-quiet", "Edit", with_runs(PageActions::edit_last_run)),
    ]
}

/// Of the last of the `runs`, with the trend of all.
fn render_figure(figure: Option<KeyFigure>, runs: &[LibraryCard]) -> AnyView {
    let content = figure.zip(runs.last()).and_then(|(figure, latest)| {
        let value = figure.format(latest)?;
        Some(view! {
            <div class:wrong=figure.shows_failures(latest)>
                <span inner_html=figure.render_trend(runs)></span>
                <p><b>{value}</b>" "<small>{figure.label()}</small></p>
            </div>
        })
    });
    view! { <td class="row-figure" role="cell" colspan="3">{content}</td> }.into_any()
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

    /// A selected row stands for all selected ones.
    fn delete_with_selection(self) {
        if self.list.selection.read_untracked().contains(&self.id.read_value()) {
            delete_selected(self.actions, self.list, self.visible_ids);
        } else {
            self.delete();
        }
    }

    fn finish_renaming(self, new_name: Option<String>) {
        self.renaming.set(false);
        let id = self.id.get_value();
        focus::focus_when_rendered(&library_row_id(&id));
        let Some(name) = new_name else { return };
        leptos::task::spawn_local(async move {
            self.actions
                .notices
                .ok_or_show_error(self.library.edit_item(&id, LibraryEdit::Rename(name)).await);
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
            "Delete" if !event.repeat() && !has_modifier => self.delete_with_selection(),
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
    /// The expanded test or group that it is in.
    #[prop(optional)]
    parent: Option<ParentRow>,
) -> impl IntoView {
    let checkbox_id = library_row_id(&id);
    let row = RowActions::new(id, visible_ids);
    let RowActions { library, list, id, card, renaming, .. } = row;
    let MovedItems(moved) = expect_context();
    let unsaved_badge = move || {
        library
            .unsaved_ids
            .read()
            .contains(&id.read_value())
            .then(|| view! { <Badge text="not stored".to_string() tone=BadgeTone::Warn /> })
    };
    let name = Memo::new(move |_| {
        card.with(|card| card.as_ref().map(|card| card.name.clone()).unwrap_or_default())
    });
    let is_selected = Memo::new(move |_| {
        id.with_value(|id| list.selection.with(|selection| selection.contains(id)))
    });
    let cells = move |card: LibraryCard| {
        let figure = parent
            .and_then(|parent| parent.figure(list))
            .unwrap_or_else(|| KeyFigure::choose(&card, list.order.get().column));
        let time = render_start_time(&card.started_at);
        view! { {render_figure(Some(figure), &[card])}<td class="when" role="cell">{time}</td> }
    };
    let is_repeatable = parent.is_none()
        && card
            .read_untracked()
            .as_ref()
            .is_some_and(|card| card.kind == LibraryCardKind::Run && card.tool.is_empty());
    let renamed = Callback::new(move |new_name: Option<String>| row.finish_renaming(new_name));
    view! {
        <tr role="row" class:is-child=parent.is_some() class:chosen=move || is_selected.get() on:keydown=move |event| row.on_key_down(&event)>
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
                        card.get().map(|card| render_name(&folder_path(&list.groups.read(), &card.id), parent.and_then(|parent| parent.label_of(&card)), card)).into_any()
                    }
                }}
                {unsaved_badge}
            </th>
            {move || card.get().map(cells)}
            <td class="row-acts" role="cell">
                <div>
                    {is_repeatable.then(|| render_test_buttons(Signal::derive(move || vec![id.get_value()])))}
                    <DropdownMenu label="Rename, tag or delete" is_compact=true>
                        <MenuItem label="Rename" on_click=move |_| renaming.set(true) />
                        <MenuItem label="Tags and note" on_click=move |_| labelling.set(Some(id.get_value())) />
                        <MenuItem label="Move to another test" on_click=move |_| moved.set(vec![id.get_value()]) />
                        <MenuItem label="Delete" on_click=move |_| row.delete() />
                    </DropdownMenu>
                </div>
            </td>
        </tr>
    }
}

/// The run's name or its `label` in a test, what else tells it from other runs, and its result.
fn render_name(folder: &str, label: Option<String>, card: LibraryCard) -> impl IntoView + use<> {
    let view_name = if card.kind == LibraryCardKind::Run { "run" } else { "experiment" };
    let href = format!("#/{view_name}/{}", card.id);
    let qualifiers = list_qualifiers(folder, &card, label.is_some()).join(", ");
    let note = (!card.labels.note.is_empty()).then(|| view! { <p class="row-note" title=card.labels.note.clone()>{card.labels.note.clone()}</p> });
    view! {
        <a href=href title=card.name.clone()>{label.unwrap_or(card.name.clone())}</a>
        " "<small>{qualifiers}</small>
        <TagButtons tags=card.labels.tags />
        <div class="row-answer">
            {render_headline(card.headline, card.has_failed_check)}
            {(card.warning_count > 0).then(|| view! { <span class="has-caveats" role="img" aria-label="has warnings" title="Has warnings"></span> })}
            {note}
        </div>
    }
}

/// Leaves out the top folder, which names the run's group, and words that its name already has.
fn list_qualifiers<'a>(folder: &'a str, card: &'a LibraryCard, is_in_test: bool) -> Vec<&'a str> {
    let unless_in_name = |word: &'a str| (!is_in_test && !card.name.contains(word)).then_some(word);
    let qualifiers = [
        folder.split_once('/').map(|(_, subfolder)| subfolder),
        (card.kind != LibraryCardKind::Run).then_some("experiment"),
        card.is_capacity_search.then_some("capacity search"),
        unless_in_name(&card.tool),
        unless_in_name(card.first_host()),
        card.simulated.then_some("simulated"),
        (card.ended != RunEndReason::Completed).then(|| messages::end_reason_label(card.ended)),
    ];
    qualifiers.into_iter().flatten().collect()
}

fn render_headline(text: String, is_failure: bool) -> impl IntoView {
    let headline = Headline { is_failure, ..Headline::new(text) };
    view! { <span inner_html=render_headline_text(&headline).into_string()></span> }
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
    let is_search = !search.read().trim().is_empty();
    let matches = |card: &&LibraryCard| !is_search || matches_search(&query, &groups, card);
    let mut found = Vec::from_iter(cards.iter().flatten().filter(matches));
    list.order.get().sort_cards(&mut found);
    if !is_search {
        return list_entries(&found, &groups);
    }
    found.into_iter().map(|card| ListEntry::Run(card.id.clone())).collect()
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
