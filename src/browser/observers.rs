//! Resize and mutation observers that disconnect when their handle is dropped.

use wasm_bindgen::prelude::*;
use web_sys::{
    Element, MutationObserver, MutationObserverInit, ResizeObserver, ResizeObserverEntry,
};

/// Reports the size of an element at the start and after each change, until it is dropped.
pub struct ResizeWatcher {
    observer: ResizeObserver,
    _callback: Closure<dyn FnMut(js_sys::Array)>,
}

impl std::fmt::Debug for ResizeWatcher {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ResizeWatcher").finish_non_exhaustive()
    }
}

impl ResizeWatcher {
    /// Calls `on_change` with the width and height of the element's content, in CSS pixels.
    pub fn new(
        element: &Element,
        mut on_change: impl FnMut(f64, f64) + 'static,
    ) -> Result<Self, JsValue> {
        let callback = Closure::<dyn FnMut(js_sys::Array)>::new(move |entries: js_sys::Array| {
            if let Some(last) = entries.iter().last() {
                let rect = last.unchecked_into::<ResizeObserverEntry>().content_rect();
                on_change(rect.width(), rect.height());
            }
        });
        let observer = ResizeObserver::new(callback.as_ref().unchecked_ref())?;
        observer.observe(element);
        Ok(Self { observer, _callback: callback })
    }
}

impl Drop for ResizeWatcher {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}

/// Reports changes in the document, until it is dropped.
pub struct MutationWatcher {
    observer: MutationObserver,
    _callback: Closure<dyn FnMut()>,
}

impl std::fmt::Debug for MutationWatcher {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("MutationWatcher").finish_non_exhaustive()
    }
}

impl MutationWatcher {
    /// Calls `on_change` after one of the named attributes of the element has changed.
    pub fn watch_attributes(
        element: &Element,
        names: &[&str],
        on_change: impl FnMut() + 'static,
    ) -> Result<Self, JsValue> {
        let options = MutationObserverInit::new();
        options.set_attributes(true);
        let filter: js_sys::Array = names.iter().map(|n| JsValue::from_str(n)).collect();
        options.set_attribute_filter(&filter);
        Self::new(element, &options, on_change)
    }

    /// Calls `on_change` after descendants of the element were added or removed.
    pub fn watch_subtree(
        element: &Element,
        on_change: impl FnMut() + 'static,
    ) -> Result<Self, JsValue> {
        let options = MutationObserverInit::new();
        options.set_child_list(true);
        options.set_subtree(true);
        Self::new(element, &options, on_change)
    }

    fn new(
        element: &Element,
        options: &MutationObserverInit,
        on_change: impl FnMut() + 'static,
    ) -> Result<Self, JsValue> {
        let callback = Closure::<dyn FnMut()>::new(on_change);
        let observer = MutationObserver::new(callback.as_ref().unchecked_ref())?;
        observer.observe_with_options(element, options)?;
        Ok(Self { observer, _callback: callback })
    }
}

impl Drop for MutationWatcher {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}
