//! An event listener that is removed when its handle is dropped.

use wasm_bindgen::prelude::*;
use web_sys::{Event, EventTarget};

/// A listener on a target. Dropping it removes it.
pub struct EventListener {
    target: EventTarget,
    event_type: &'static str,
    callback: Closure<dyn FnMut(Event)>,
}

impl std::fmt::Debug for EventListener {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("EventListener").field("kind", &self.event_type).finish_non_exhaustive()
    }
}

impl EventListener {
    /// Listens to events of one type, such as `load` or `message`.
    pub fn new(
        target: &EventTarget,
        event_type: &'static str,
        callback: impl FnMut(Event) + 'static,
    ) -> EventListener {
        let callback = Closure::<dyn FnMut(Event)>::new(callback);
        // This fails only for a detached target, which has no events.
        let _ =
            target.add_event_listener_with_callback(event_type, callback.as_ref().unchecked_ref());
        EventListener { target: target.clone(), event_type, callback }
    }

    /// Listens on the window.
    pub fn on_window(
        event_type: &'static str,
        callback: impl FnMut(Event) + 'static,
    ) -> Option<EventListener> {
        web_sys::window().map(|window| EventListener::new(&window, event_type, callback))
    }

    /// Listens on the document.
    pub fn on_document(
        event_type: &'static str,
        callback: impl FnMut(Event) + 'static,
    ) -> Option<EventListener> {
        let document = web_sys::window().and_then(|window| window.document())?;
        Some(EventListener::new(&document, event_type, callback))
    }
}

impl Drop for EventListener {
    fn drop(&mut self) {
        let callback = self.callback.as_ref().unchecked_ref();
        let _ = self.target.remove_event_listener_with_callback(self.event_type, callback);
    }
}
