//! What the form has at one moment, for Undo and for a reload.

use std::cell::LazyCell;

use fwit_page_forms::credentials::{Credentials, SingleUser};
use fwit_page_forms::form_test::FormTest;
use fwit_page_forms::load::LoadDraft;
use fwit_page_forms::row_id::RowId;
use fwit_page_forms::undo::Direction;
use fwit_plan::data::SuppliedCookies;
use fwit_plan::json::to_compact_string;
use fwit_plan::plan::PlanDraft;
use fwit_plan::secret::Redactor;
use fwit_worker_protocol::TextPurpose;
use leptos::prelude::*;
use serde::{Deserialize, Serialize};

use super::{BoxStatus, PlanFormState, StoredBox, without_commands};

/// A longer text is a pasted file, which the user still has.
const MAX_KEPT_TEXT_BYTES: usize = 500_000;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct FormContents {
    draft: PlanDraft,
    load: LoadDraft,
    stored_box: StoredBox,
    test: Option<FormTest>,
    unapplied: UnappliedText,
    /// `None` after a reload.
    #[serde(skip)]
    secrets: Option<FormSecrets>,
}

#[derive(Clone, PartialEq)]
struct FormSecrets {
    credentials: Credentials,
    user: SingleUser,
    cookies: Option<SuppliedCookies>,
}

/// Text that is not in the draft, without its secrets.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct UnappliedText {
    in_box: Option<String>,
    in_add_box: String,
    is_yaml_open: bool,
    /// `None` if the editor has the draft's own text.
    yaml: Option<String>,
    is_yaml_applied: bool,
    row: Option<RowText>,
}

/// The text in a field of a row, until the user leaves the field and the text is valid.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct RowText {
    pub row: RowId,
    pub field_id: String,
    pub text: String,
    pub problem: Option<String>,
}

impl FormContents {
    pub(super) fn without_secrets(&self) -> FormContents {
        let (text, choice) = &self.stored_box;
        let stored_box = (text.clone(), choice.without_secrets());
        FormContents { draft: self.draft.without_secrets(), stored_box, ..self.clone() }
    }
}

impl PlanFormState {
    /// Call it before `action` replaces the draft.
    pub fn remember_for_undo(self, action: &str) {
        self.history.write().record(action, self.contents());
    }

    /// Like [`PlanFormState::remember_for_undo`], but without the text that changes the draft. Further
    /// changes in the same `field` belong to this step.
    pub(super) fn begin_step(self, action: &str, field: Option<&str>) {
        if field.is_some() && self.history.read_untracked().open_field() == field {
            return;
        }
        let contents = FormContents { unapplied: UnappliedText::default(), ..self.contents() };
        let mut history = self.history.write();
        history.record(action, contents);
        field.into_iter().for_each(|field| history.keep_step_open(field));
    }

    pub fn undo_or_redo(self, direction: Direction) {
        let current = self.contents();
        let Some(contents) = self.history.write().step(direction, current) else { return };
        let FormContents { draft, load, stored_box, test, unapplied, secrets } = contents;
        self.may_probe.set(false);
        self.replace_draft(draft);
        self.load.set(load);
        self.test.set(test);

        self.show_nodes_in_box();
        let (text, choice) = without_commands(stored_box, &self.draft.read_untracked());
        self.target.choice.set(choice);
        self.target.masked.write().of_box = text.clone();
        self.target.text.set(text);
        if let Some(FormSecrets { credentials, user, cookies }) = secrets {
            self.credentials.set(credentials);
            self.engine.get_value().inputs.update(|inputs| {
                inputs.user = user;
                inputs.set_pasted_cookies(cookies);
            });
        }
        self.restore_unapplied_text(unapplied);
    }

    fn contents(self) -> FormContents {
        let inputs = self.engine.get_value().inputs.read_untracked();
        untrack(|| FormContents {
            draft: self.draft.get(),
            load: self.load.get(),
            stored_box: self.target.to_stored_box(),
            test: self.test.get(),
            unapplied: self.unapplied_text(),
            secrets: Some(FormSecrets {
                credentials: self.credentials.get(),
                user: inputs.user.clone(),
                cookies: inputs.pasted_cookies().cloned(),
            }),
        })
    }

    /// Tracks it.
    pub(super) fn unapplied_text(self) -> UnappliedText {
        let (target, draft) = (self.target, self.draft.read_untracked());
        let stored = LazyCell::new(|| to_compact_string(draft.without_secrets().document()));
        // A variable is no secret, and what the stored draft has is none either.
        let is_data = |value: &str| value.starts_with('$') || stored.contains(value);
        let masked = |text: &String| match text.len() {
            1..=MAX_KEPT_TEXT_BYTES => Redactor::redact_commands(text, None, &is_data),
            _ => String::new(),
        };
        let is_applied = target.status.get() == BoxStatus::Applied;
        let is_of_box =
            !matches!(target.purpose.get(), TextPurpose::AddRequests | TextPurpose::EditYaml);
        UnappliedText {
            in_box: (is_of_box && !is_applied).then(|| masked(&target.text.read())),
            in_add_box: masked(&target.added_text.read()),
            is_yaml_open: target.yaml.read().is_some(),
            yaml: target
                .masked
                .read()
                .of_yaml
                .clone()
                .filter(|yaml| yaml.len() <= MAX_KEPT_TEXT_BYTES),
            is_yaml_applied: is_applied,
            row: target.row_text.get().map(|row| RowText { text: masked(&row.text), ..row }),
        }
    }

    pub(super) fn restore_unapplied_text(self, unapplied: UnappliedText) {
        let UnappliedText { in_box, in_add_box, is_yaml_open, yaml, is_yaml_applied, row } =
            unapplied;
        self.target.masked.write().of_yaml = yaml.clone();
        match (yaml.filter(|_| is_yaml_open), in_box) {
            (Some(yaml), _) if is_yaml_applied => self.target.yaml.set(Some(yaml)),
            (Some(yaml), _) => self.type_yaml(yaml),
            (None, _) if is_yaml_open => self.open_yaml(),
            (None, Some(text)) => self.type_text(text),
            (None, None) => {}
        }
        self.target.is_typing.set(false);
        self.target.added_text.set(in_add_box);
        self.target.row_text.set(row);
    }
}
