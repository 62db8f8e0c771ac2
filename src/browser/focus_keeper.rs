//! Keeps the keyboard focus when the focused element is removed. Otherwise no element would have
//! the focus, and the next Tab would begin at the top of the page.

use std::cell::RefCell;
use std::rc::Rc;

use wasm_bindgen::JsCast;
use web_sys::{Element, FocusOptions, HtmlElement};

use super::listener::EventListener;
use super::observers::MutationWatcher;

/// The focused element, and the fallbacks that receive the focus when it is removed: the last
/// element focused within `main`, then its ancestors.
#[derive(Default)]
struct FocusWithFallbacks {
    element: Option<HtmlElement>,
    fallbacks: Vec<HtmlElement>,
}

/// Moves the focus to a nearby element when the focused one is removed. Works until it is dropped.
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
