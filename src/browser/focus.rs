//! The keyboard focus. If an element can't take it, it stays where it is.

use std::cell::RefCell;
use std::rc::Rc;

use wasm_bindgen::JsCast;
use web_sys::{Element, FocusOptions, HtmlElement, window};

use super::document::document;
use super::listener::EventListener;
use super::observers::MutationWatcher;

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

/// The focused element, and the fallbacks that receive the focus when it is removed: the last
/// element focused within `main`, then its ancestors.
#[derive(Default)]
struct FocusWithFallbacks {
    element: Option<HtmlElement>,
    fallbacks: Vec<HtmlElement>,
}

/// Moves the focus to a nearby element when the focused one is removed. Works until it is dropped.
/// Otherwise the next Tab would begin at the top of the page.
#[derive(Debug)]
pub struct FocusKeeper {
    _focus_listener: EventListener,
    _observer: MutationWatcher,
}

impl FocusKeeper {
    /// Starts keeping the focus within `main`. If an element outside it (in a notice) loses the
    /// focus, the focus returns to the element that had it before. Returns `None` if the browser
    /// cannot observe the page.
    pub fn install(main: &Element) -> Option<FocusKeeper> {
        let state = Rc::new(RefCell::new(FocusWithFallbacks::default()));
        let listener_state = state.clone();
        let root = main.clone();
        let focused = EventListener::on_document("focusin", move |event| {
            let element = event.target().and_then(|target| target.dyn_into::<HtmlElement>().ok());
            let mut state = listener_state.borrow_mut();
            if let Some(element) =
                element.as_ref().filter(|element| root.contains(Some(element.as_ref())))
            {
                state.fallbacks = element_and_ancestors(element, &root);
            }
            state.element = element;
        })?;
        let body = main.owner_document().and_then(|document| document.body())?;
        let root = main.clone();
        let changes = MutationWatcher::watch_subtree(&body, move || {
            let lost =
                state.borrow().element.as_ref().is_some_and(|element| !element.is_connected());
            if !lost {
                return;
            }
            let FocusWithFallbacks { fallbacks: next, .. } = state.take();
            let document = root.owner_document();
            let active = document.and_then(|document| document.active_element());
            // Another element already has the focus.
            if active.is_some_and(|active| active.tag_name() != "BODY") {
                return;
            }
            if let Some(next) = next.iter().find(|element| element.is_connected()) {
                focus_without_scrolling(next);
            }
        });
        Some(FocusKeeper { _focus_listener: focused, _observer: changes.ok()? })
    }
}

/// Returns the element followed by its ancestors, up to `root`.
fn element_and_ancestors(element: &HtmlElement, root: &Element) -> Vec<HtmlElement> {
    let parent = |element: &HtmlElement| {
        let this: &Element = element;
        let parent = this.parent_element().filter(|_| this != root)?;
        parent.dyn_into::<HtmlElement>().ok()
    };
    std::iter::successors(Some(element.clone()), parent).collect()
}

fn focus_without_scrolling(element: &HtmlElement) {
    // An element that is not a control can get the focus only with a tab index.
    if element.tab_index() < 0 && !element.has_attribute("tabindex") {
        let _ = element.set_attribute("tabindex", "-1");
    }
    let options = FocusOptions::new();
    options.set_prevent_scroll(true);
    let _ = element.focus_with_options(&options);
}
