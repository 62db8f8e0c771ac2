//! The dialog that moves results to another test.

use fwit_plan::plan::name::test_name;
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::library::test_runs::list_tests;
use leptos::prelude::*;

use crate::browser::clock::format_local_date_time;
use crate::browser::dialog;
use crate::browser::run_id::new_run_id;
use crate::page::components::render_button;
use crate::page::state::{LibraryListState, NoticeQueue, RunLibrary};

/// The IDs of the results to move. The dialog is closed while there are none.
#[derive(Clone, Copy, Default)]
pub(super) struct MovedItems(pub RwSignal<Vec<String>>);

#[component]
pub(super) fn MoveToTestDialog() -> impl IntoView {
    let MovedItems(moved) = expect_context();
    move || (!moved.read().is_empty()).then(|| untrack(|| render_dialog(moved)))
}

fn render_dialog(moved: RwSignal<Vec<String>>) -> AnyView {
    let (library, list) = (expect_context::<RunLibrary>(), expect_context::<LibraryListState>());
    let notices = expect_context::<NoticeQueue>();
    let option = |latest: &LibraryCard| {
        let parts = [
            &test_name(&latest.name),
            latest.first_host(),
            &latest.tool,
            &format_local_date_time(&latest.started_at),
        ];
        let label = Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty())).join(" · ");
        view! { <option value=latest.test.id.clone()>{label}</option> }
    };
    let options = list_tests(library.cards.read().as_deref().unwrap_or_default())
        .into_iter()
        .map(option)
        .collect_view();

    let new_test_id = new_run_id();
    let chosen = RwSignal::new(new_test_id.clone());
    let element = NodeRef::<leptos::html::Dialog>::new();
    let close = move || element.get_untracked().iter().for_each(|dialog| dialog.close());
    let submit = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        let (ids, edit) = (moved.get_untracked(), LibraryEdit::MoveToTest(chosen.get_untracked()));
        leave_folders(list, &ids);
        leptos::task::spawn_local(async move {
            let ids = Vec::from_iter(ids.iter().map(String::as_str));
            notices.ok_or_show_error(library.edit_items(&ids, &edit).await);
        });
        close();
    };
    request_animation_frame(|| dialog::show_modal_dialog("move"));
    view! {
        <dialog id="move" class="dialog" aria-labelledby="move-title" node_ref=element on:close=move |_: web_sys::Event| moved.set(Vec::new())>
            <h2 id="move-title">"Move to another test"</h2>
            <form class="rerun" on:submit=submit>
                <label class="field">
                    "Test"
                    <select id="move-test" on:change:target=move |event| chosen.set(event.target().value())>
                        <option value=new_test_id>"A new test"</option>
                        {options}
                    </select>
                </label>
                <div class="row">
                    <button class="button button-main">"Move"</button>
                    {render_button("button", "Cancel", close)}
                </div>
            </form>
        </dialog>
    }.into_any()
}

/// From now on, these runs are listed in their tests, and not in the row of their folder.
pub(super) fn leave_folders(list: LibraryListState, ids: &[String]) {
    list.edit_groups(|groups| {
        let folders = groups.iter_mut().filter(|group| group.folder.is_some());
        folders.for_each(|folder| folder.ids.retain(|id| !ids.contains(id)));
    });
}
