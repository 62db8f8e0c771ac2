//! Short messages at the page's edge: what was done, or what went wrong.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use leptos::prelude::*;

/// How long a notice of something done stays.
const SUCCESS_DURATION: Duration = Duration::from_secs(8);
/// How long such a notice stays if it has a button, for example “Undo”.
const SUCCESS_WITH_ACTION_DURATION: Duration = Duration::from_secs(20);

/// The label of a button that undoes something.
pub const UNDO_LABEL: &str = "Undo";

static NEXT_ID: AtomicU32 = AtomicU32::new(0);

/// How serious a notice is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoticeKind {
    /// Something was done. The notice goes away by itself.
    Success,
    /// An error. The notice stays until it is closed.
    Error,
    /// A question. It stays until it is answered or withdrawn.
    Question,
    /// Information. It stays until it is closed.
    Info,
}

/// An answer, or a way to undo an action: the button's label and its callback.
pub type NoticeAction = (String, Callback<()>);

#[derive(Clone)]
pub struct Notice {
    pub id: u32,
    pub kind: NoticeKind,
    pub text: String,
    /// Its buttons. Each one also closes the notice.
    pub actions: Vec<NoticeAction>,
}

/// All notices that are shown.
#[derive(Clone, Copy)]
pub struct NoticeQueue {
    list: RwSignal<Vec<Notice>>,
    /// The notices with the pointer and with the focus. They are not closed automatically.
    hovered_and_focused: RwSignal<[Option<u32>; 2]>,
    /// The notices that were shown when the view changed last.
    ids_at_last_view_change: StoredValue<Vec<u32>>,
}

impl NoticeQueue {
    pub fn new() -> NoticeQueue {
        NoticeQueue {
            list: RwSignal::new(Vec::new()),
            hovered_and_focused: RwSignal::new([None; 2]),
            ids_at_last_view_change: StoredValue::default(),
        }
    }

    /// Returns the notices that are shown, and tracks them.
    pub fn visible_notices(self) -> Vec<Notice> {
        self.list.get()
    }

    /// Reports that something was done.
    pub fn show_success(self, text: impl Into<String>) {
        self.push_notice(NoticeKind::Success, text.into(), Vec::new());
    }

    /// Reports that something was done, with a button to undo it.
    pub fn show_success_with_action(self, text: impl Into<String>, action: NoticeAction) {
        self.push_notice(NoticeKind::Success, text.into(), vec![action]);
    }

    /// Shows information with a button. It stays until it is closed.
    pub fn show_info(self, text: impl Into<String>, action: NoticeAction) {
        self.push_notice(NoticeKind::Info, text.into(), vec![action]);
    }

    /// Shows an error with a button that helps.
    pub fn show_error_with_action(self, text: impl Into<String>, action: NoticeAction) {
        self.push_notice(NoticeKind::Error, text.into(), vec![action]);
    }

    /// Shows an error.
    pub fn show_error(self, text: impl Into<String>) {
        self.push_notice(NoticeKind::Error, text.into(), Vec::new());
    }

    /// Asks a question, and replaces an earlier one.
    pub fn show_question(self, text: impl Into<String>, answers: Vec<NoticeAction>) {
        self.withdraw_question();
        self.push_notice(NoticeKind::Question, text.into(), answers);
    }

    /// Removes the question.
    pub fn withdraw_question(self) {
        self.list.update(|list| list.retain(|n| n.kind != NoticeKind::Question));
    }

    /// Returns the value of a success, or shows the error.
    pub fn ok_or_show_error<T, E: std::fmt::Display>(self, result: Result<T, E>) -> Option<T> {
        result.map_err(|error| self.show_error(error.to_string())).ok()
    }

    /// Called when another view is shown. Removes errors without a button that already existed at
    /// the last change of the view.
    pub fn dismiss_stale_errors(self) {
        let now = self.list.with_untracked(|list| list.iter().map(|n| n.id).collect());
        let before = self.ids_at_last_view_change.get_value();
        self.ids_at_last_view_change.set_value(now);
        let is_old = |n: &Notice| {
            n.kind == NoticeKind::Error && n.actions.is_empty() && before.contains(&n.id)
        };
        if self.list.with_untracked(|list| list.iter().any(is_old)) {
            self.list.update(|list| list.retain(|n| !is_old(n)));
        }
    }

    /// Notes which notice the pointer is on.
    pub fn set_hovered(self, id: Option<u32>) {
        self.hovered_and_focused.update(|[pointer, _]| *pointer = id);
    }

    /// Notes which notice has the focus.
    pub fn set_focused(self, id: Option<u32>) {
        self.hovered_and_focused.update(|[_, focus]| *focus = id);
    }

    /// Closes a notice after this time, or later if it has the pointer or the focus.
    fn close_after(self, id: u32, delay: Duration) {
        let close = move || {
            if self.hovered_and_focused.get_untracked().contains(&Some(id)) {
                self.close_after(id, delay);
            } else {
                self.close(id);
            }
        };
        set_timeout(close, delay);
    }

    /// Runs the action of the latest notice with an Undo button. Returns `false` if there is none.
    pub fn run_latest_undo(self) -> bool {
        let newest = self.list.with_untracked(|list| {
            let undo = |n: &Notice| Some((n.id, n.actions.iter().find(|a| a.0 == UNDO_LABEL)?.1));
            list.iter().rev().find_map(undo)
        });
        if let Some((id, undo)) = newest {
            self.close(id);
            undo.run(());
        }
        newest.is_some()
    }

    /// Closes a notice.
    pub fn close(self, id: u32) {
        self.list.update(|list| list.retain(|n| n.id != id));
    }

    fn push_notice(self, kind: NoticeKind, text: String, actions: Vec<NoticeAction>) {
        let delay =
            if actions.is_empty() { SUCCESS_DURATION } else { SUCCESS_WITH_ACTION_DURATION };
        let id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
        self.list.update(|list| {
            // The same text is shown only once. Notices with buttons are kept, because each undoes
            // a different action.
            list.retain(|n| !n.actions.is_empty() || n.text != text);
            list.push(Notice { id, kind, text, actions });
        });
        if kind == NoticeKind::Success {
            self.close_after(id, delay);
        }
    }
}
