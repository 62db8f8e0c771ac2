//! Warns of creates whose fixed values may overwrite an existing record.

use fwit_plan::protocol::edit::edit_body_fields;
use fwit_plan::protocol::file::OperationSpec;

use crate::body_records::{IDENTIFYING_FIELDS, literal_text, record_fields};
use crate::id_names::{is_id_or_key_name, is_path_of, referenced_noun};
use crate::notes::Notes;
use crate::placeholders::Placeholders;

/// A create, with its identifying fields that have fixed values.
pub(crate) struct FixedBody {
    operation: String,
    fields: Vec<String>,
}

impl FixedBody {
    /// `None` if the create has no such field.
    pub fn find(create: &mut OperationSpec) -> Option<FixedBody> {
        let fields = fixed_identifying_fields(create);
        (!fields.is_empty()).then(|| FixedBody { operation: create.name.clone(), fields })
    }
}

pub(crate) fn note_fixed_bodies(bodies: impl Iterator<Item = FixedBody>, notes: &mut Notes) {
    let describe = |body: FixedBody| format!("“{}” ({})", body.operation, body.fields.join(", "));
    let fixed_bodies = Vec::from_iter(bodies.map(describe));
    if !fixed_bodies.is_empty() {
        notes.push(format!("Fixed values in these bodies may overwrite an existing record: {}. Write ${{uuid}} into them to avoid that.", fixed_bodies.join(", ")));
    }
}

fn fixed_identifying_fields(spec: &mut OperationSpec) -> Vec<String> {
    let fixed = record_fields(spec).filter(|(_, value)| literal_text(value).is_some());
    let mut names: Vec<String> = fixed.map(|(name, _)| name.clone()).collect();
    edit_body_fields(&mut spec.request, &mut |name, value| {
        names.extend((!value.has_placeholder()).then(|| name.into()));
    });
    names.retain(|name| match referenced_noun(name) {
        // `board_id` in a new card identifies another record.
        Some(noun) => noun == "external" || is_path_of(&noun, &spec.request.path),
        None => {
            IDENTIFYING_FIELDS.contains(&name.to_ascii_lowercase().as_str())
                || is_id_or_key_name(name)
        }
    });
    names.sort_unstable();
    names.dedup();
    names
}
