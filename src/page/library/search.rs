//! The library's search field. The query is stored in the URL.

use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use crate::browser::focus;
use crate::page::state::{CurrentRoute, navigate_to};

pub(in crate::page) const SEARCH_FIELD_ID: &str = "runs-search";

#[component]
pub(super) fn LibrarySearchBar(search: Memo<String>) -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    // Typing creates no entries in the browser's history.
    let set_query = move |text: String| route.replace_route(Route::Library(text));
    let escape = move |event: leptos::ev::KeyboardEvent| {
        if event.key() == "Escape" && !search.with_untracked(String::is_empty) {
            event.prevent_default();
            set_query(String::new());
        }
    };
    view! {
        <form class="search" role="search" on:submit=|event| event.prevent_default()>
            <input
                type="search"
                id=SEARCH_FIELD_ID
                aria-label="Search runs"
                placeholder="Search names, tags and notes"
                title="Filters: tag:x, tool:k6, is:experiment, is:simulated, is:doubtful"
                autocomplete="off"
                spellcheck="false"
                maxlength="500"
                prop:value=move || search.get()
                on:input:target=move |event| set_query(event.target().value())
                on:keydown=escape
            />
        </form>
    }
}

#[component]
pub(super) fn NoSearchResults() -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    view! {
        <section class="empty empty-found">
            <h2>"No run matches"</h2>
            <p class="wrap">
                "None has all of “"{move || route.library_search_text()}
                "”. Words are looked for in names, tags, notes, tools, nodes and plans."
            </p>
            <p>
                <button
                    type="button"
                    class="button"
                    on:click=move |_| {
                        navigate_to(&Route::LIBRARY);
                        focus::try_focus(SEARCH_FIELD_ID);
                    }
                >
                    "Clear the search"
                </button>
            </p>
        </section>
    }
}
