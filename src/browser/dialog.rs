//! The page's `<dialog>` elements.

use wasm_bindgen::JsCast;

use super::document::document;

/// Returns whether a native dialog is open.
pub fn has_open_dialog() -> bool {
    document().is_some_and(|d| d.query_selector("dialog[open]").ok().flatten().is_some())
}

/// Opens the `<dialog>` with this id as a modal.
pub fn show_modal_dialog(id: &str) {
    let dialog = document().and_then(|d| d.get_element_by_id(id));
    if let Some(dialog) = dialog.and_then(|d| d.dyn_into::<web_sys::HtmlDialogElement>().ok())
        && !dialog.open()
    {
        // Fails only if the dialog is not in the page.
        let _ = dialog.show_modal();
    }
}
