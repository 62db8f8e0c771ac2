//! The keyboard shortcuts, and the help dialog that lists them.

use fwit_view_model::page::route::{PlanPrefill, Route};
use leptos::prelude::*;

use crate::browser::document;
use crate::page::components::ManualLink;
use crate::page::library::SEARCH_FIELD_ID;
use crate::page::state::{CurrentRoute, EngineClient, NoticeQueue, navigate_to};

const MANUAL_LINKS: [(&str, &str); 6] = [
    ("tutorial.html", "Tutorial: from the first run to a decision"),
    ("your-cluster.html", "Test your own cluster"),
    ("your-api.html", "Test your own API"),
    ("troubleshooting.html", "Messages, and what to do"),
    ("concepts.html", "Concepts"),
    ("index.html", "All pages of the manual"),
];

const KEYBOARD_SHORTCUTS: [(&str, &str); 9] = [
    ("n", "New run"),
    ("l", "Live view"),
    ("r", "Runs"),
    ("/", "Search in Runs"),
    ("F2, Delete", "Rename or delete the run whose row has the focus, in Runs"),
    ("Ctrl + Z", "Undo the last deletion"),
    ("Ctrl + Enter", "Start, in New run"),
    ("s", "Stop the run, in the live view"),
    ("?", "This help"),
];

pub(super) fn handle_shortcut(
    route: CurrentRoute,
    engine: EngineClient,
    notices: NoticeQueue,
    event: &web_sys::Event,
) {
    use wasm_bindgen::JsCast as _;
    let Some(event) = event.dyn_ref::<web_sys::KeyboardEvent>() else { return };
    if event.default_prevented() || document::is_typing() || document::has_open_dialog() {
        return;
    }
    if event.ctrl_key() || event.alt_key() || event.meta_key() {
        let undo = event.key() == "z" && !event.alt_key();
        if undo && notices.run_latest_undo() {
            event.prevent_default();
        }
        return;
    }
    match event.key().as_str() {
        "n" => navigate_to(&Route::Plan(PlanPrefill::default())),
        "l" => navigate_to(&Route::Live),
        "r" => navigate_to(&Route::LIBRARY),
        "/" => {
            event.prevent_default();
            focus_library_search(route);
        }
        "s" if route.get_untracked() == Route::Live => engine.stop(),
        "?" => show_help_dialog(),
        _ => {}
    }
}

/// Opens the library and focuses its search field.
fn focus_library_search(route: CurrentRoute) {
    if !route.matches_untracked(|r| matches!(r, Route::Library(_))) {
        navigate_to(&Route::LIBRARY);
    }
    // The view appears within the next frames.
    document::focus_when_rendered(SEARCH_FIELD_ID);
}

pub(super) fn show_help_dialog() {
    document::show_modal_dialog("keys");
}

#[component]
pub(super) fn HelpDialog() -> impl IntoView {
    view! {
        <dialog id="keys" class="dialog" aria-labelledby="keys-title">
            <h2 id="keys-title">"Help"</h2>
            <ul class="help">
                {MANUAL_LINKS.map(|(page, text)| view! { <li><ManualLink page text /></li> })}
            </ul>
            <h3>"Keys"</h3>
            <table class="table">
                <tbody>
                    {KEYBOARD_SHORTCUTS
                        .map(|(key, description)| {
                            view! {
                                <tr>
                                    <th scope="row">
                                        <kbd>{key}</kbd>
                                    </th>
                                    <td>{description}</td>
                                </tr>
                            }
                        })}
                </tbody>
            </table>
            <p class="hint">
                "Charts: arrow keys move the cursor, Shift with them selects, + and − zoom, Esc \
                 shows all again. Files can be dropped anywhere on the page."
            </p>
            <form method="dialog">
                <button class="button">"Close"</button>
            </form>
        </dialog>
    }
}
