//! The row of one run or experiment in the library's table.

use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::library::groups::folder_path;
use leptos::prelude::*;

use super::cells::{render_name, render_result_cells};
use crate::browser::focus;
use crate::page::actions::PageActions;
use crate::page::components::{DropdownMenu, MenuItem, RenameForm};
use crate::page::row_id::library_row_id;
use crate::page::state::{LibraryListState, RunLibrary};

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

#[component]
pub(super) fn LibraryRow(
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
