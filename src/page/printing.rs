//! Tells whether the browser is printing the page.

use leptos::prelude::*;

use crate::browser::listener::EventListener;

/// It follows the browser as long as the calling view exists.
pub fn watch_printing() -> RwSignal<bool> {
    let is_printing = RwSignal::new(false);
    StoredValue::new_local(
        [("beforeprint", true), ("afterprint", false)]
            .map(|(event, value)| EventListener::on_window(event, move |_| is_printing.set(value))),
    );
    is_printing
}
