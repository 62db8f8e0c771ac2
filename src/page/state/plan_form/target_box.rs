//! The start screen's box: its text, and how the form follows it. A worker reads the text.

use std::sync::Arc;

use fwit_page_forms::credentials::{Credentials, cookies_for};
use fwit_page_forms::node_list::format_node_list;
use fwit_page_forms::target::{AppliedText, ProtocolChoice, Target, has_requests, is_document};
use fwit_plan::json;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, MAX_OPERATIONS};
use fwit_request_import::{OperationChoice, SECRET_MASK};
use fwit_worker_protocol::{ApplyText, ListOperations};
use leptos::prelude::*;

use super::PlanFormState;
use crate::browser::click_guard::after_click;

/// The path under which the box shows problems.
pub const BOX_FIELD: &str = "cluster.nodes";

/// Nothing is sent unless the text is applied.
#[derive(Clone, PartialEq, Eq)]
pub enum BoxStatus {
    Applied,
    Reading,
    /// The user has yet to choose the operations of an OpenAPI document.
    Choosing,
    Failed(String),
}

/// An operation of an OpenAPI document.
pub struct ListedOperation {
    pub operation: OperationChoice,
    pub is_chosen: bool,
}

/// The text without its secrets, and the choice that goes with it. It is stored as a JSON array.
pub(super) type StoredBox = (String, ProtocolChoice);

#[derive(Clone, Copy)]
pub struct TargetBox {
    pub text: RwSignal<String>,
    pub status: RwSignal<BoxStatus>,
    /// Until the user pastes or leaves the box, an address may be half typed.
    pub is_typing: RwSignal<bool>,
    pub notes: RwSignal<Vec<String>>,
    pub operations: RwSignal<Vec<ListedOperation>>,
    pub choice: RwSignal<ProtocolChoice>,
    /// Whether commands or a recording become one flow.
    pub is_in_order: RwSignal<bool>,
    /// Whether the requests come from commands or a recording that is still at hand.
    pub has_order: RwSignal<bool>,
    masked_text: RwSignal<String>,
    /// Whether the user has finished the text that the worker reads.
    is_finished: StoredValue<bool>,
    /// What the worker reads. Replies about earlier texts are ignored.
    source: StoredValue<Source>,
}

#[derive(Clone, Default)]
struct Source {
    text: Arc<str>,
    /// A file or a document is too long for the box, which gets its servers instead.
    is_file: bool,
}

impl TargetBox {
    pub(super) fn new((text, choice): StoredBox) -> TargetBox {
        TargetBox {
            text: RwSignal::new(text.clone()),
            status: RwSignal::new(BoxStatus::Applied),
            is_typing: RwSignal::new(false),
            notes: RwSignal::default(),
            operations: RwSignal::default(),
            choice: RwSignal::new(choice),
            is_in_order: RwSignal::new(false),
            has_order: RwSignal::new(false),
            masked_text: RwSignal::new(text),
            is_finished: StoredValue::new(false),
            source: StoredValue::default(),
        }
    }

    /// Tracks it.
    pub(super) fn to_stored_json(self) -> String {
        json::to_compact_string::<StoredBox>(&(self.masked_text.get(), self.choice.get()))
    }

    fn is_reading(self, source: &Source) -> bool {
        Arc::ptr_eq(&self.source.read_value().text, &source.text)
    }
}

impl PlanFormState {
    /// Called after every change of the box.
    pub fn type_text(self, text: String) {
        self.restore_own_cluster();
        self.may_probe.set(false);
        self.target.is_typing.set(true);
        self.read_text(Source { is_file: is_document(&text), text: text.as_str().into() });
        self.target.text.set(text);
    }

    /// Called when the user pastes, leaves the box, or starts. Hides the secrets, and allows a
    /// connection check.
    pub fn finish_text(self) {
        let target = self.target;
        target.is_typing.set(false);
        if target.status.get_untracked() == BoxStatus::Applied {
            let text = target.masked_text.get_untracked();
            target.choice.update(|choice| choice.bind_to_text(&text));
            target.text.set(text);
            self.may_probe.set(true);
        }
        self.validation.mark_touched(BOX_FIELD);
        self.target.is_finished.set_value(true);
    }

    /// Reads a HAR file, an OpenAPI document or a script, without contacting its servers.
    pub fn open_requests_file(self, text: String) {
        self.restore_own_cluster();
        self.may_probe.set(false);
        self.target.is_typing.set(false);
        self.read_text(Source { text: text.into(), is_file: true });
    }

    /// Imports the same commands or recording again.
    pub fn set_in_order(self, is_in_order: bool) {
        self.target.is_in_order.set(is_in_order);
        self.apply_text(Vec::new());
    }

    /// Chooses an item of the protocol menu for the addresses in the box.
    pub fn choose_protocol(self, name: &str) {
        self.restore_own_cluster();
        // Results obtained with another protocol are not valid for this one.
        self.address_cache.write().clear();
        // It is preselected only for the demo's question.
        self.load.write().compares_stickiness = false;
        let mut target = self.current_target();
        let text = match self.target.text.get_untracked() {
            text if has_requests(&text) && name != CUSTOM_PROTOCOL => {
                format_node_list(&target.draft.nodes)
            }
            text => text,
        };
        target.choose_protocol(name, &text);
        self.replace_draft(target.draft);
        self.target.choice.set(target.choice);
        self.read_text(Source { text: text.as_str().into(), is_file: false });
        self.target.text.set(text);
    }

    /// Shows the draft's nodes in the box. Its protocol counts as chosen for them.
    pub fn show_nodes_in_box(self) {
        let draft = self.draft.read_untracked();
        let target = self.target;
        let text = format_node_list(&draft.nodes);
        target.source.set_value(Source::default());
        target.has_order.set(false);
        target.status.set(BoxStatus::Applied);
        target.notes.write().clear();
        target.choice.set(ProtocolChoice::from_draft(&draft));
        target.masked_text.set(text.clone());
        target.text.set(text);
    }

    fn current_target(self) -> Target {
        Target { draft: self.draft.get_untracked(), choice: self.target.choice.get_untracked() }
    }

    /// The user first chooses from an OpenAPI document.
    fn read_text(self, source: Source) {
        let target = self.target;
        self.target.is_finished.set_value(false);
        target.source.set_value(source.clone());
        if !source.is_file {
            return self.apply_text(Vec::new());
        }
        target.status.set(BoxStatus::Reading);
        self.engine.get_value().send_request(
            ListOperations { text: source.text.to_string() },
            move |reply| match reply {
                _ if !target.is_reading(&source) => {}
                Ok(Some(operations)) if !operations.is_empty() => {
                    let harmless =
                        operations.iter().filter(|operation| operation.risk.is_none()).count();
                    let with_default = |operation: OperationChoice| {
                        let is_chosen = harmless <= MAX_OPERATIONS && operation.risk.is_none();
                        ListedOperation { operation, is_chosen }
                    };
                    target.operations.set(operations.into_iter().map(with_default).collect());
                    target.status.set(BoxStatus::Choosing);
                }
                _ => self.apply_text(Vec::new()),
            },
        );
    }

    /// `only` has the chosen operations of an OpenAPI document.
    pub fn apply_text(self, only: Vec<String>) {
        let source = self.target.source.get_value();
        let before = self.current_target();
        let has_order = only.is_empty() && has_requests(&source.text);
        let request = ApplyText {
            target_json: json::to_compact_string(&before),
            text: source.text.to_string(),
            only: only.clone(),
            is_native: before.draft.native.is_some(),
            is_in_order: has_order && self.target.is_in_order.get_untracked(),
        };
        self.target.has_order.set(has_order);
        self.target.status.set(BoxStatus::Reading);
        let use_reply = move |reply: Result<String, String>| {
            if !self.target.is_reading(&source) {
                return;
            }
            // The reply would undo an edit that was made in the meantime.
            if self.current_target() != before {
                return self.apply_text(only);
            }
            match reply.and_then(|reply| {
                json::parse_json(reply.as_bytes()).map_err(|error| error.to_string())
            }) {
                Ok((target, applied)) => self.use_applied_text(&source, target, applied),
                Err(error) => self.target.status.set(BoxStatus::Failed(error)),
            }
        };
        self.engine.get_value().send_request(request, |reply| after_click(|| use_reply(reply)));
    }

    fn use_applied_text(self, source: &Source, target: Target, applied: AppliedText) {
        // Masked text stands for the secrets that were pasted before.
        let is_masked = source.text.contains(SECRET_MASK);
        if applied.cookies.is_some() || !is_masked {
            let cookies = applied.cookies.map(|value| cookies_for(&target.draft, value));
            self.engine.get_value().set_pasted_cookies(cookies);
        }
        if let Some(key) = applied.credentials {
            let mut credentials = Credentials::new(key, std::slice::from_ref(&target.draft));
            credentials.is_pasted = true;
            self.credentials.set(credentials);
        } else if self.credentials.read_untracked().is_pasted && !is_masked {
            self.credentials.set(Credentials::default());
        }
        self.replace_draft(target.draft);
        if source.is_file {
            let has_order = self.target.has_order.get_untracked();
            self.show_nodes_in_box();
            // The switch for the order needs the file again.
            if has_order {
                self.target.source.set_value(source.clone());
                self.target.has_order.set(true);
            }
        } else {
            self.target.choice.set(target.choice);
            self.target.masked_text.set(applied.masked_text);
            self.target.status.set(BoxStatus::Applied);
        }
        self.target.notes.set(applied.notes);
        if self.target.is_finished.get_value() {
            self.finish_text();
        }
    }
}
