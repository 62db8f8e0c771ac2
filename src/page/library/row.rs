//! One row of the library table.

use fwit_analysis::run::view::RunEndReason;
use fwit_quantities::units::format_three_significant_digits;
use fwit_view_model::document::Headline;
use fwit_view_model::document::frame_html::render_headline_text;
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::library::groups::folder_path;
use fwit_view_model::library::{LibraryCard, LibraryCardKind};
use fwit_view_model::number_format;
use fwit_view_model::run::import_source::has_start_time;
use fwit_view_model::run::messages;
use leptos::prelude::*;

use crate::browser::document;
use crate::browser::environment::{format_local_date, format_local_date_time, now_rfc3339};
use crate::page::actions::PageActions;
use crate::page::components::{Badge, BadgeTone, DropdownMenu, MenuItem, RenameForm};
use crate::page::labels::TagButtons;
use crate::page::state::{LibraryListState, NoticeQueue, RunLibrary};

/// The time for today's runs, and the date for others.
pub(super) fn render_start_time(started_at: &str) -> impl IntoView + use<> {
    let full =
        if has_start_time(started_at) { format_local_date_time(started_at) } else { String::new() };
    let (date, time) = full.split_once(' ').unwrap_or_default();
    let short = if date == format_local_date(&now_rfc3339()) {
        time.get(..5).unwrap_or(time)
    } else {
        date
    };
    view! { <span title=full.clone()>{short.to_string()}</span> }
}

pub(super) fn render_headline(text: String) -> impl IntoView {
    view! { <span inner_html=render_headline_text(&Headline::new(text)).into_string()></span> }
}

#[component]
pub(super) fn LibraryRow(
    id: String,
    visible_ids: Memo<Vec<String>>,
    labelling: RwSignal<Option<String>>,
    /// Whether it is in an expanded group.
    #[prop(optional)]
    is_child: bool,
) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let list = expect_context::<LibraryListState>();
    let actions = expect_context::<PageActions>();
    let notices = expect_context::<NoticeQueue>();
    let key = StoredValue::new(id.clone());
    let card = Memo::new(move |_| {
        let id = key.get_value();
        library.cards.with(|cards| cards.iter().flatten().find(|c| c.id == id).cloned())
    });
    let text = move |get: fn(&LibraryCard) -> String| {
        Memo::new(move |_| card.with(|c| c.as_ref().map(get).unwrap_or_default()))
    };
    let name = text(|c| c.name.clone());
    let is_selected =
        Memo::new(move |_| key.with_value(|id| list.selection.with(|c| c.contains(id))));
    let renaming = RwSignal::new(false);
    let delete = move || {
        let Some(card) = card.get_untracked() else { return };
        let next = visible_ids.with_untracked(|visible_ids| {
            let index = visible_ids.iter().position(|id| *id == card.id)?;
            visible_ids.get(index + 1).or_else(|| visible_ids.get(index.checked_sub(1)?)).cloned()
        });
        // The menu takes the focus back when it closes.
        request_animation_frame(move || {
            if !next.is_some_and(|next| document::try_focus(&format!("row-{next}"))) {
                document::try_focus("main");
            }
        });
        actions.delete_with_undo(vec![card]);
    };
    let renamed = Callback::new(move |new: Option<String>| {
        renaming.set(false);
        let id = key.get_value();
        document::focus_when_rendered(&format!("row-{id}"));
        let Some(name) = new else { return };
        leptos::task::spawn_local(async move {
            let edit = LibraryEdit { name: Some(name), ..LibraryEdit::default() };
            notices.ok_or_show_error(library.edit_name_or_labels(&id, edit).await);
        });
    });
    let on_keydown = move |event: leptos::ev::KeyboardEvent| {
        if renaming.get_untracked() {
            return;
        }
        match event.key().as_str() {
            "F2" => {
                event.prevent_default();
                renaming.set(true);
            }
            // Ignored while the key is held down, because that would delete one row after another.
            "Delete" if !(event.repeat() || event.ctrl_key() || event.shift_key()) => delete(),
            _ => {}
        }
    };
    view! {
        <tr role="row" class:is-child=is_child class:chosen=move || is_selected.get() on:keydown=on_keydown>
            <td class="choose" role="cell">
                <input
                    type="checkbox"
                    id=format!("row-{id}")
                    aria-label=move || format!("Choose {}", name.get())
                    prop:checked=move || is_selected.get()
                    on:click=move |event| {
                        let range = event.shift_key();
                        key.with_value(|id| {
                            visible_ids
                                .with_untracked(|visible_ids| {
                                    list.selection.update(|c| c.toggle(id, range, visible_ids));
                                });
                        });
                    }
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
                    <MenuItem label="Tags and note" on_click=move |_| labelling.set(Some(key.get_value())) />
                    <MenuItem label="Delete" on_click=move |_| delete() />
                </DropdownMenu>
            </td>
        </tr>
    }
}

/// The run's name, its subfolder, its kind and its tags.
fn render_name(folder: &str, card: LibraryCard) -> impl IntoView + use<> {
    let is_run = card.kind == LibraryCardKind::Run;
    let href = format!("#/{}/{}", if is_run { "run" } else { "experiment" }, card.id);
    let kinds = [
        (folder.contains('/'), folder.split_once('/').unwrap_or_default().1),
        (!is_run, "experiment"),
        (!card.name.contains(&card.tool), &card.tool),
        (!card.name.contains(&card.host), &card.host),
        (card.simulated, "simulated"),
        (card.ended != RunEndReason::Completed, messages::end_reason_label(card.ended)),
    ];
    let kinds =
        Vec::from_iter(kinds.into_iter().filter_map(|(applies, word)| applies.then_some(word)))
            .join(", ");
    let expiry = (!card.expires_at.is_empty()).then(|| {
        view! { <Badge text=format!("will be deleted on {}", format_local_date(&card.expires_at)) tone=BadgeTone::Warn /> }
    });
    view! {
        <a href=href title=card.name.clone()>{card.name.clone()}</a>
        " "<small>{kinds}</small>
        {expiry}
        <TagButtons tags=card.labels.tags />
    }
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
