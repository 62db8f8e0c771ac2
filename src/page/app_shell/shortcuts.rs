//! The keyboard shortcuts that work in every view. The help dialog lists them.

use fwit_view_model::page::route::{PlanPrefill, Route};

use super::help::show_help_dialog;
use crate::browser::{dialog, focus};
use crate::page::library::SEARCH_FIELD_ID;
use crate::page::state::{CurrentRoute, EngineClient, NoticeQueue, navigate_to};

pub(super) fn handle_shortcut(
    route: CurrentRoute,
    engine: EngineClient,
    notices: NoticeQueue,
    event: &web_sys::Event,
) {
    use wasm_bindgen::JsCast as _;
    let Some(event) = event.dyn_ref::<web_sys::KeyboardEvent>() else { return };
    if event.default_prevented() || focus::is_typing() || dialog::has_open_dialog() {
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
    focus::focus_when_rendered(SEARCH_FIELD_ID);
}
