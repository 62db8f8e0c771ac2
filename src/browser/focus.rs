//! The keyboard focus. If an element can't take it, it stays where it is.

use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, window};

use super::document::document;

/// Number of frames that an element may take to appear: about a second.
const MAX_FOCUS_WAIT_FRAMES: u32 = 60;

pub fn has_focus(id: &str) -> bool {
    document().and_then(|d| d.active_element()).is_some_and(|element| element.id() == id)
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

/// Focuses the element with this id. Returns whether the element exists.
pub fn try_focus(id: &str) -> bool {
    let element = document().and_then(|d| d.get_element_by_id(id));
    let element = element.and_then(|element| element.dyn_into::<HtmlElement>().ok());
    element.is_some_and(|element| element.focus().is_ok())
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

/// Focuses the element with this id as soon as it exists. Gives up after
/// [`MAX_FOCUS_WAIT_FRAMES`].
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

async fn wait_for_next_frame() {
    let frame = js_sys::Promise::new(&mut |resolve, _| {
        if let Some(window) = window() {
            let _ = window.request_animation_frame(&resolve);
        }
    });
    // This promise is never rejected.
    let _ = wasm_bindgen_futures::JsFuture::from(frame).await;
}
