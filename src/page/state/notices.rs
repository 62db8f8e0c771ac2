//! The state of the notices (toasts): short messages about successes, errors and questions.

use std::time::Duration;

use leptos::prelude::*;

/// How long a success notice is shown.
const SUCCESS_DURATION: Duration = Duration::from_secs(8);
/// How long a success notice is shown if it has a button, such as “Undo”.
const SUCCESS_WITH_ACTION_DURATION: Duration = Duration::from_secs(20);

/// The kind of a notice, which determines how long it is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoticeKind {
    /// Closes automatically.
    Success,
    /// Stays until it is closed.
    Error,
    /// Stays until it is answered or withdrawn.
    Question,
    /// Stays until it is closed, or a load starts.
    Info,
}

/// A notice's button: its label and its callback.
pub type NoticeAction = (String, Callback<()>);

#[derive(Clone)]
pub struct Notice {
    pub id: u32,
    pub kind: NoticeKind,
    pub text: String,
    /// Its buttons. Each one also closes the notice.
    pub actions: Vec<NoticeAction>,
    /// The action that Ctrl+Z runs. It also has a button.
    undo: Option<Callback<()>>,
}

/// All notices that are shown.
#[derive(Clone, Copy)]
pub struct NoticeQueue {
    list: RwSignal<Vec<Notice>>,
    next_id: StoredValue<u32>,
    /// The hovered and the focused notice are not closed automatically.
    hovered_id: StoredValue<Option<u32>>,
    focused_id: StoredValue<Option<u32>>,
    /// The notices that were shown when the view changed last.
    ids_at_last_view_change: StoredValue<Vec<u32>>,
}

impl NoticeQueue {
    pub fn new() -> NoticeQueue {
        NoticeQueue {
            list: RwSignal::new(Vec::new()),
            next_id: StoredValue::new(0),
            hovered_id: StoredValue::new(None),
            focused_id: StoredValue::new(None),
            ids_at_last_view_change: StoredValue::default(),
        }
    }

    /// Returns the notices that are shown, and tracks them.
    pub fn visible_notices(self) -> Vec<Notice> {
        self.list.get()
    }

    pub fn show_success(self, text: impl Into<String>) {
        self.push_notice(NoticeKind::Success, text.into(), Vec::new());
    }

    /// Shows a success notice with an Undo button, which Ctrl+Z also triggers.
    pub fn show_success_with_undo(self, text: impl Into<String>, undo: Callback<()>) {
        self.show_success_with_action(text, ("Undo".into(), undo));
        self.list.update(|list| {
            if let Some(notice) = list.last_mut() {
                notice.undo = Some(undo);
            }
        });
    }

    /// Shows a success notice with a button.
    fn show_success_with_action(self, text: impl Into<String>, action: NoticeAction) {
        self.push_notice(NoticeKind::Success, text.into(), vec![action]);
    }

    /// Shows information with a button. It stays until it is closed, or a load starts.
    pub fn show_info(self, text: impl Into<String>, action: NoticeAction) {
        self.push_notice(NoticeKind::Info, text.into(), vec![action]);
    }

    /// Shows an error with a button that offers a remedy.
    pub fn show_error_with_action(self, text: impl Into<String>, action: NoticeAction) {
        self.push_notice(NoticeKind::Error, text.into(), vec![action]);
    }

    pub fn show_error(self, text: impl Into<String>) {
        self.push_notice(NoticeKind::Error, text.into(), Vec::new());
    }

    /// Shows a question, replacing any earlier one.
    pub fn show_question(self, text: impl Into<String>, choices: Vec<NoticeAction>) {
        self.withdraw_question();
        self.push_notice(NoticeKind::Question, text.into(), choices);
    }

    /// Removes what was asked or said about the time before a start.
    pub fn clear_for_start(self) {
        self.list.write().retain(|n| !matches!(n.kind, NoticeKind::Question | NoticeKind::Info));
    }

    pub fn withdraw_question(self) {
        self.list.update(|list| list.retain(|n| n.kind != NoticeKind::Question));
    }

    /// Returns the `Ok` value, or shows the error and returns `None`.
    pub fn ok_or_show_error<T, E: std::fmt::Display>(self, result: Result<T, E>) -> Option<T> {
        result.map_err(|error| self.show_error(error.to_string())).ok()
    }

    /// Called when the view changes. Removes errors without a button that were already shown at the
    /// previous view change.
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

    pub fn set_hovered(self, id: Option<u32>) {
        self.hovered_id.set_value(id);
    }

    pub fn set_focused(self, id: Option<u32>) {
        self.focused_id.set_value(id);
    }

    /// Closes a notice after `delay`, or later if it is hovered or focused by then.
    fn close_after(self, id: u32, delay: Duration) {
        let close = move || {
            if self.hovered_id.get_value() == Some(id) || self.focused_id.get_value() == Some(id) {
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
            list.iter().rev().find_map(|notice| Some((notice.id, notice.undo?)))
        });
        if let Some((id, undo)) = newest {
            self.close(id);
            undo.run(());
        }
        newest.is_some()
    }

    pub fn close(self, id: u32) {
        self.list.update(|list| list.retain(|n| n.id != id));
    }

    fn push_notice(self, kind: NoticeKind, text: String, actions: Vec<NoticeAction>) {
        let delay =
            if actions.is_empty() { SUCCESS_DURATION } else { SUCCESS_WITH_ACTION_DURATION };
        let id = self.next_id.get_value();
        self.next_id.set_value(id + 1);
        self.list.update(|list| {
            // The same text is shown only once. Notices with buttons are kept, because each undoes
            // a different action.
            list.retain(|n| !n.actions.is_empty() || n.text != text);
            list.push(Notice { id, kind, text, actions, undo: None });
        });
        if kind == NoticeKind::Success {
            self.close_after(id, delay);
        }
    }
}
