//! Access to the document: URL, title, theme, focus, and attributes that scripts read.

use wasm_bindgen::JsCast;
use web_sys::{Document, HtmlElement, Window};

fn window() -> Option<Window> {
    web_sys::window()
}

fn document() -> Option<Document> {
    window()?.document()
}

fn root_element() -> Option<HtmlElement> {
    document()?.document_element()?.dyn_into().ok()
}

/// Returns the URL fragment, including `#`.
pub fn location_hash() -> String {
    window().and_then(|w| w.location().hash().ok()).unwrap_or_default()
}

/// Navigates to a URL fragment and adds a history entry.
pub fn navigate_to_hash(hash: &str) {
    if let Some(window) = window() {
        let _ = window.location().set_hash(hash);
    }
}

/// False in a tab that a link has opened.
pub fn can_go_back() -> bool {
    window().and_then(|w| w.history().ok()?.length().ok()) > Some(1)
}

pub fn reload() {
    if let Some(window) = window() {
        let _ = window.location().reload();
    }
}

pub fn go_back() {
    if let Some(history) = window().and_then(|w| w.history().ok()) {
        let _ = history.back();
    }
}

/// Changes the URL fragment without adding a history entry.
pub fn replace_hash(hash: &str) {
    if let Some(history) = window().and_then(|w| w.history().ok()) {
        let _ = history.replace_state_with_url(&wasm_bindgen::JsValue::NULL, "", Some(hash));
    }
}

/// Returns the page's URL without its fragment, as the base of shared links.
pub fn url_without_hash() -> String {
    let href = window().and_then(|w| w.location().href().ok()).unwrap_or_default();
    href.split('#').next().unwrap_or_default().to_string()
}

/// Returns the page's host and port. Empty for a `file:` URL.
pub fn page_host_and_port() -> String {
    window().and_then(|w| w.location().host().ok()).unwrap_or_default()
}

/// Returns the page's own origin, such as `http://127.0.0.1:8080`.
pub fn page_origin() -> String {
    window().and_then(|w| w.location().origin().ok()).unwrap_or_default()
}

/// Returns the content of `<meta name=… content=…>` in the page's head.
pub fn meta_content(name: &str) -> Option<String> {
    let element = document()?.query_selector(&format!("meta[name=\"{name}\"]")).ok()??;
    element.get_attribute("content")
}

/// Returns whether the page is a secure context: over https, or from this machine.
pub fn is_secure_context() -> bool {
    window().is_some_and(|w| w.is_secure_context())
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
    let _ = match value {
        Some(value) => root.set_attribute(&name, value),
        None => root.remove_attribute(&name),
    };
}

/// Focuses the element with this id and scrolls it into view. Opens any collapsed `<details>` that
/// contain it.
pub fn reveal_and_focus(id: &str) {
    if let Some(element) = document().and_then(|d| d.get_element_by_id(id)) {
        while let Ok(Some(collapsed)) = element.closest("details:not([open])") {
            if collapsed.set_attribute("open", "").is_err() {
                break;
            }
        }
        element.scroll_into_view();
        if let Ok(element) = element.dyn_into::<HtmlElement>() {
            let _ = element.focus();
        }
    }
}

pub fn has_focus(id: &str) -> bool {
    document().and_then(|d| d.active_element()).is_some_and(|element| element.id() == id)
}

/// Focuses the element with this id. Returns whether the element exists.
pub fn try_focus(id: &str) -> bool {
    let element = document().and_then(|d| d.get_element_by_id(id));
    let element = element.and_then(|element| element.dyn_into::<HtmlElement>().ok());
    element.is_some_and(|element| element.focus().is_ok())
}

/// Focuses the element with this id as soon as it exists. Gives up after about a second (60
/// frames).
pub fn focus_when_rendered(id: &str) {
    let id = id.to_string();
    wasm_bindgen_futures::spawn_local(async move {
        for _ in 0..MAX_FOCUS_WAIT_FRAMES {
            wait_for_next_frame().await;
            if try_focus(&id) {
                return;
            }
        }
    });
}

/// Number of frames that an element may take to appear.
const MAX_FOCUS_WAIT_FRAMES: u32 = 60;

async fn wait_for_next_frame() {
    let frame = js_sys::Promise::new(&mut |resolve, _| {
        if let Some(window) = window() {
            let _ = window.request_animation_frame(&resolve);
        }
    });
    // This promise is never rejected.
    let _ = wasm_bindgen_futures::JsFuture::from(frame).await;
}

/// Returns whether the user is typing in a field, in which case single keys are not shortcuts.
pub fn is_typing() -> bool {
    let Some(element) = document().and_then(|d| d.active_element()) else { return false };
    match element.tag_name().as_str() {
        "TEXTAREA" | "SELECT" => true,
        "INPUT" => !matches!(
            element.get_attribute("type").as_deref(),
            Some("checkbox" | "radio" | "button" | "submit" | "file")
        ),
        _ => false,
    }
}

/// Returns whether a native dialog is open.
pub fn has_open_dialog() -> bool {
    document().is_some_and(|d| d.query_selector("dialog[open]").ok().flatten().is_some())
}

/// Scrolls to the top of the page.
pub fn scroll_to_top() {
    if let Some(window) = window() {
        window.scroll_to_with_x_and_y(0.0, 0.0);
    }
}

/// Opens the `<dialog>` with this id as a modal.
pub fn show_modal_dialog(id: &str) {
    let dialog = document().and_then(|d| d.get_element_by_id(id));
    if let Some(dialog) = dialog.and_then(|d| d.dyn_into::<web_sys::HtmlDialogElement>().ok())
        && !dialog.open()
    {
        let _ = dialog.show_modal();
    }
}
