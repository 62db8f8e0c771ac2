//! Access to the document's elements, outside of the views that Leptos renders.

use wasm_bindgen::JsCast;
use web_sys::{Document, HtmlElement, window};

pub(super) fn document() -> Option<Document> {
    window()?.document()
}

fn root_element() -> Option<HtmlElement> {
    document()?.document_element()?.dyn_into().ok()
}

/// Returns the URL of the list of published results, which only a hosted page names in its head.
pub fn published_index_url() -> Option<String> {
    document()?.query_selector("meta[name=\"fwit-runs\"]").ok()??.get_attribute("content")
}

/// Removes the element with this id.
pub fn remove_element(id: &str) {
    if let Some(element) = document().and_then(|d| d.get_element_by_id(id)) {
        element.remove();
    }
}

/// Removes the content of an element, and returns the element.
#[cfg(feature = "split")]
pub fn clear_element(selector: &str) -> Option<HtmlElement> {
    let element = document()?.query_selector(selector).ok()??;
    element.set_text_content(None);
    element.dyn_into().ok()
}

/// Sets the tab's title.
pub fn set_title(title: &str) {
    if let Some(document) = document() {
        document.set_title(title);
    }
}

/// Sets `data-NAME` on the root element, or removes it.
pub fn set_root_data_attribute(name: &str, value: Option<&str>) {
    let Some(root) = root_element() else { return };
    let name = format!("data-{name}");
    // Fails only for a name with characters that an attribute may not have.
    let _ = match value {
        Some(value) => root.set_attribute(&name, value),
        None => root.remove_attribute(&name),
    };
}

/// Scrolls to the top of the page.
pub fn scroll_to_top() {
    if let Some(window) = window() {
        window.scroll_to_with_x_and_y(0.0, 0.0);
    }
}
