//! Keeps a click from getting lost. A field loses the focus when the button goes down. If the
//! layout changed then, the button would go up over another element.

use std::cell::RefCell;

use gloo_timers::callback::Timeout;

use super::listener::EventListener;

type Change = Box<dyn FnOnce()>;

thread_local! {
    /// `Some` while a button is down.
    static POSTPONED: RefCell<Option<Vec<Change>>> = const { RefCell::new(None) };
}

/// Tracks the mouse button until the listeners are dropped. A tap has the same events.
pub fn watch_clicks() -> Vec<EventListener> {
    let press = EventListener::on_window("mousedown", |_| begin_postponing());
    // A menu or a drag that the press opens swallows the release.
    let releases = ["mouseup", "dragend", "keydown", "contextmenu"]
        .map(|event| EventListener::on_window(event, |_| make_postponed_changes()));
    [press].into_iter().chain(releases).flatten().collect()
}

fn begin_postponing() {
    POSTPONED.set(Some(POSTPONED.take().unwrap_or_default()));
}

fn make_postponed_changes() {
    let changes = POSTPONED.take().unwrap_or_default();
    // The click event follows in the same task.
    Timeout::new(0, move || changes.into_iter().for_each(|change| change())).forget();
}

/// Makes a change that may move controls: after the click in progress, or else at once.
pub fn after_click(change: impl FnOnce() + 'static) {
    if POSTPONED.with_borrow(Option::is_none) {
        return change();
    }
    POSTPONED.with_borrow_mut(|postponed| postponed.get_or_insert_default().push(Box::new(change)));
}
