//! Notes the requests that the import has changed or merged.

use fwit_plan::protocol::file::{OperationSpec, ProtocolFile};

use super::list;
use crate::notes::{NoteKind, Notes};
use crate::placeholders::Placeholders;

/// `before` are the operations as the source has them, and `repeated` the labels of the requests
/// that were equal to an earlier one.
pub(crate) fn note_changed_operations(
    before: &[OperationSpec],
    repeated: &[String],
    file: &ProtocolFile,
    notes: &mut Notes,
) {
    let mut changed = Vec::new();
    let mut merged = repeated.to_vec();
    let is_step = |source: &OperationSpec| {
        file.steps().any(|step| {
            step.request.method == source.request.method
                && step.request.path.split("${").next() == source.request.path.split("${").next()
        })
    };
    for source in before {
        let label = source.request.label();
        let Some(sent) = file.operations.iter().find(|sent| sent.name == source.name) else {
            // The requests of setup and teardown have their own notes.
            merged.extend((!is_step(source)).then_some(label));
            continue;
        };
        // The user has written the placeholders, or they have their own notes.
        if !source.request.has_placeholder() && sent.request != source.request {
            let has_other_body = sent.request.body != source.request.body;
            changed.push(format!(
                "{label} is sent as {}{}",
                sent.request.label(),
                if has_other_body { " with a changed body" } else { "" }
            ));
        }
    }
    for text in changed {
        notes.push_with_kind(NoteKind::AboutOperation, text + ".");
    }
    if !merged.is_empty() {
        notes.push_with_kind(NoteKind::AboutOperation, format!("These requests equal an earlier one, or differ only in their ID, so they share its operation: {}.", list(&merged)));
    }
}
