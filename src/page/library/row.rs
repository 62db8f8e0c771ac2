//! One row of the library table.

use leptos::prelude::*;

use crate::browser::document;
use crate::browser::environment::{format_local_date, format_local_date_time};
use crate::page::actions::PageActions;
use crate::page::components::{Badge, BadgeTone, Icon, RenameForm, SimulatedBadge};
use crate::page::labels::TagButtons;
use crate::page::state::{LibraryListState, NoticeQueue, RunLibrary};
use fwit_analysis::run::view::RunEndReason;
use fwit_quantities::units::format_three_significant_digits;
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::library::labels;
use fwit_view_model::library::{LibraryCard, LibraryCardKind};
use fwit_view_model::number_format;
use fwit_view_model::run::import_source::has_start_time;
use fwit_view_model::run::messages;

/// Returns the DOM id of an element in a run's row.
fn row_element_id(prefix: &str, id: &str) -> String {
    format!("{prefix}-{id}")
}

/// Formats a run's start time, or a dash if its file has none.
fn format_start_time(started_at: &str) -> String {
    if has_start_time(started_at) { format_local_date_time(started_at) } else { "–".into() }
}

#[component]
pub(super) fn LibraryRow(
    id: String,
    visible_ids: Memo<Vec<String>>,
    labelling: RwSignal<Option<String>>,
) -> impl IntoView {
    let (library, list) = (expect_context::<RunLibrary>(), expect_context::<LibraryListState>());
    let (actions, notices) = (expect_context::<PageActions>(), expect_context::<NoticeQueue>());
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
        // Move the focus before the row is removed.
        let next = visible_ids.with_untracked(|visible_ids| {
            let index = visible_ids.iter().position(|id| *id == card.id)?;
            visible_ids.get(index + 1).or_else(|| visible_ids.get(index.checked_sub(1)?)).cloned()
        });
        if !next.is_some_and(|next| document::try_focus(&row_element_id("delete", &next))) {
            document::try_focus("main");
        }
        actions.delete_with_undo(vec![card]);
    };
    let renamed = Callback::new(move |new: Option<String>| {
        renaming.set(false);
        let id = key.get_value();
        document::focus_when_rendered(&row_element_id("rename", &id));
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
        <tr role="row" class:chosen=move || is_selected.get() on:keydown=on_keydown>
            <td class="choose" role="cell">
                <input
                    type="checkbox"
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
                        view! { <RunNameCell card /> }.into_any()
                    }
                }}
            </th>
            <RunMetricCells card />
            <td class="row-acts" role="cell">
                <RowActionButton
                    id=row_element_id("labels", &id)
                    icon="tag"
                    label=Signal::derive(move || format!("Tags and note of {}", name.get()))
                    title="Tags and note"
                    on_click=Callback::new(move |()| labelling.set(Some(key.get_value())))
                />
                <RowActionButton
                    id=row_element_id("rename", &id)
                    icon="pen"
                    label=Signal::derive(move || format!("Rename {}", name.get()))
                    title="Rename (F2)"
                    on_click=Callback::new(move |()| renaming.set(true))
                />
                <RowActionButton
                    id=row_element_id("delete", &id)
                    icon="trash"
                    label=Signal::derive(move || format!("Delete {}", name.get()))
                    title="Delete; can be undone"
                    on_click=Callback::new(move |()| delete())
                />
            </td>
        </tr>
    }
}

/// The run's name with its badges, tags, headline and note.
#[component]
fn RunNameCell(card: Memo<Option<LibraryCard>>) -> impl IntoView {
    let text = move |get: fn(&LibraryCard) -> String| {
        Memo::new(move |_| card.with(|c| c.as_ref().map(get).unwrap_or_default()))
    };
    let name = text(|c| c.name.clone());
    let line = move |class: &'static str, text: Memo<String>| {
        move || (!text.read().is_empty()).then(|| view! { <p class=class title=text>{text}</p> })
    };
    let tags = Memo::new(move |_| {
        card.with(|c| c.as_ref().map(|c| c.labels.tags.clone()).unwrap_or_default())
    });
    let href = text(|c| {
        let route_prefix = if c.kind == LibraryCardKind::Run { "run" } else { "experiment" };
        format!("#/{route_prefix}/{}", c.id)
    });
    let badges = move || {
        card.with(|c| {
            c.as_ref().map(|c| {
                let kind =
                    (c.kind == LibraryCardKind::Experiment).then(|| view! { <Badge text="experiment" /> });
                let simulated = c.simulated.then(|| view! { <SimulatedBadge /> });
                let tool = (!c.tool.is_empty()).then(|| view! { <Badge text=c.tool.clone() /> });
                let ended = (c.ended != RunEndReason::Completed)
                    .then(|| view! { <Badge text=messages::end_reason_label(c.ended) tone=BadgeTone::Warn /> });
                let warnings =
                    (c.warning_count > 0).then(|| view! { <Badge text="warnings" tone=BadgeTone::Warn /> });
                let expiry = (!c.expires_at.is_empty()).then(|| {
                    let text = format!("will be deleted on {}", format_local_date(&c.expires_at));
                    view! { <Badge text tone=BadgeTone::Warn /> }
                });
                (kind, tool, simulated, ended, expiry, warnings)
            })
        })
    };
    view! {
        <a href=href title=move || name.get()>
            {name}
        </a>
        {badges}
        <TagButtons tags=tags />
        {line("row-answer", text(|c| c.headline.clone()))}
        {line("row-note", text(|c| c.labels.note.clone()))}
    }
}

/// The cells for the start time, the plan and the metrics.
#[component]
fn RunMetricCells(card: Memo<Option<LibraryCard>>) -> impl IntoView {
    let text = move |get: fn(&LibraryCard) -> String| {
        Memo::new(move |_| card.with(|c| c.as_ref().map(get).unwrap_or_default()))
    };
    fn format_percentile_ms(us: Option<u64>) -> String {
        us.map_or_else(|| "–".to_string(), |us| number_format::format_ms(us as f64))
    }
    let plan = text(labels::card_plan_summary);
    let has_errors = Memo::new(move |_| card.with(|c| c.as_ref().is_some_and(|c| c.errors > 0)));
    view! {
        <td class="when" role="cell">{text(|c| format_start_time(&c.started_at))}</td>
        <td class="name run-plan" role="cell" title=move || plan.get()>{plan}</td>
        <td class="number" role="cell" data-label="per second">
            {text(|c| if c.measured_s > 0.0 { format_three_significant_digits(c.rate_per_s) } else { "–".into() })}
        </td>
        <td class="number" role="cell" data-label="p50 ms">{text(|c| format_percentile_ms(c.p50_us))}</td>
        <td class="number" role="cell" data-label="p99 ms">{text(|c| format_percentile_ms(c.p99_us))}</td>
        <td class="number" role="cell" data-label="errors" class:wrong=move || has_errors.get()>
            {text(labels::card_errors_label)}
        </td>
        <td class="number size" role="cell">{text(|c| number_format::format_bytes(c.bytes))}</td>
    }
}

#[component]
fn RowActionButton(
    id: String,
    icon: &'static str,
    label: Signal<String>,
    title: &'static str,
    on_click: Callback<()>,
) -> impl IntoView {
    view! {
        <button
            type="button"
            class="button-icon"
            id=id
            aria-label=move || label.get()
            title=title
            on:click=move |_| on_click.run(())
        >
            <Icon name=icon />
        </button>
    }
}
