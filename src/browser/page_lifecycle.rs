//! Reports when the page is hidden, shown, frozen or resumed.

use fwit_run_file::health::DisturbanceKind;

use super::listener::EventListener;

/// Listens to the page's visibility and life cycle until it is dropped.
#[derive(Debug)]
pub struct PageLifecycleWatcher {
    _listeners: Vec<Option<EventListener>>,
}

/// Returns whether the tab is hidden now.
fn is_tab_hidden() -> bool {
    web_sys::window().and_then(|w| w.document()).is_some_and(|d| d.hidden())
}

impl PageLifecycleWatcher {
    /// Calls `on_change` with each disturbance of the page: `true` when it begins, `false` when it
    /// ends. If the tab is already hidden, `on_change` is called immediately.
    pub fn watch(
        on_change: impl Fn(DisturbanceKind, bool) + Clone + 'static,
    ) -> PageLifecycleWatcher {
        if is_tab_hidden() {
            on_change(DisturbanceKind::Hidden, true);
        }
        let on_freeze = on_change.clone();
        let on_resume = on_change.clone();
        let listeners = vec![
            EventListener::on_document("visibilitychange", move |_| {
                on_change(DisturbanceKind::Hidden, is_tab_hidden());
            }),
            EventListener::on_document("freeze", move |_| on_freeze(DisturbanceKind::Frozen, true)),
            EventListener::on_document("resume", move |_| {
                on_resume(DisturbanceKind::Frozen, false);
            }),
        ];
        PageLifecycleWatcher { _listeners: listeners }
    }
}
