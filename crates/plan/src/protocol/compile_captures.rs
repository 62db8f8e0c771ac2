//! Checks the values that a protocol takes from responses.

use std::collections::BTreeMap;

use super::compiler::ProtocolCompiler;
use super::file::{CaptureSpec, KeySelectionSpec, OperationSpec};
use super::json_pointer::JsonPointer;
use super::operation_kind::OperationKind;
use super::placeholder::{is_identifier, is_reserved_name};

impl ProtocolCompiler {
    /// Checks `key_from` and `capture` of an operation.
    pub(super) fn check_operation_captures(&mut self, field_path: &str, spec: &OperationSpec) {
        self.check_captures(field_path, &spec.capture);
        if !spec.has_named_pool() && spec.key_from.is_some() {
            let text = "captured values need a pool of their own: write a name such as “items” here, and in the operations that use them";
            self.add_problem(&format!("{field_path}.pool"), text);
        }
        let Some(place) = &spec.key_from else {
            if spec.has_named_pool()
                && !matches!(
                    spec.key,
                    KeySelectionSpec::Known | KeySelectionSpec::Forget | KeySelectionSpec::Fresh
                )
            {
                self.add_problem(
                    &format!("{field_path}.key"),
                    "in a named pool, write fresh, known or forget, or add “key_from”",
                );
            }
            return;
        };
        self.check_capture_place(&format!("{field_path}.key_from"), place);
        if !matches!(
            (spec.kind, spec.key),
            (OperationKind::Write, KeySelectionSpec::Fresh)
                | (OperationKind::Read, KeySelectionSpec::Any)
        ) {
            let text = "with “key_from”, write “fresh” for a write that creates an item, or “any” for a read that lists items";
            self.add_problem(&format!("{field_path}.key"), text);
        }
    }

    pub(super) fn check_captures(
        &mut self,
        field_path: &str,
        captures: &BTreeMap<String, CaptureSpec>,
    ) {
        for (name, place) in captures {
            let field_path = format!("{field_path}.capture.{name}");
            self.check_value_name(&field_path, name);
            self.check_capture_place(&field_path, place);
        }
    }

    pub(super) fn check_value_name(&mut self, field_path: &str, name: &str) {
        if !is_identifier(name) || is_reserved_name(name) {
            self.add_problem(field_path, format!("“{name}” can't name a captured value: use a-z, 0-9 and _, and no built-in placeholder"));
        }
    }

    pub(super) fn check_capture_place(&mut self, field_path: &str, place: &CaptureSpec) {
        match place {
            CaptureSpec::Pointer(pointer) => {
                self.ok_or_report(field_path, JsonPointer::parse(pointer));
            }
            CaptureSpec::Header(name) => self.check_header(field_path, name, ""),
            CaptureSpec::Regex(pattern) | CaptureSpec::Location(pattern) => {
                self.ok_or_report(field_path, pattern.regex());
            }
            CaptureSpec::Cookie(_) => self.add_cookie_problem(field_path),
        }
    }
}
