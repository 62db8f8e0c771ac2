//! Tells the user which operations are off, with one note for each reason.

use fwit_plan::protocol::file::ProtocolFile;

use crate::notes::{NoteKind, Notes};

pub(super) fn note_operations_that_are_off(file: &ProtocolFile, notes: &mut Notes) {
    let mut names_by_risk: Vec<(&str, Vec<String>)> = Vec::new();
    for spec in &file.operations {
        let Some(risk) = spec.off_by_default.as_deref() else { continue };
        let name = format!("“{}”", spec.name);
        match names_by_risk.iter_mut().find(|(known, _)| *known == risk) {
            Some((_, names)) => names.push(name),
            None => names_by_risk.push((risk, vec![name])),
        }
    }
    for (risk, names) in names_by_risk {
        let text = format!(
            "Weight 0, because it {risk}: {}. Check the request before you give it a weight.",
            names.join(", ")
        );
        notes.push_with_kind(NoteKind::AboutOperation, text);
    }
}
