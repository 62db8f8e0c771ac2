//! Tells from a template where the ID in a request comes from.

use super::file::{CaptureSpec, OperationSpec};
use super::path_parts::last_segment;
use super::placeholder::{Placeholder, parse_dynamic};
use super::request_fields::edit_body_fields;
use super::template_text::PLACEHOLDER_START;

/// What a part of a request consists of. Of several placeholders, the highest one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ValueSource {
    Literal,
    /// A cell of a data file, a numbered key, or a generated value that may repeat.
    Supplied,
    /// A key, a unique value, or a value that the run has captured.
    Own,
}

pub(super) fn source_of(template: &str) -> ValueSource {
    let placeholders =
        template.split(PLACEHOLDER_START).skip(1).filter_map(|rest| rest.split('}').next());
    let sources = placeholders.map(|text| {
        let (name, encoder) = text.split_once('|').unwrap_or((text, ""));
        match parse_dynamic(name.trim()) {
            Some(Ok(found)) if is_supplied(&found) => ValueSource::Supplied,
            _ if encoder.trim() == "number" => ValueSource::Supplied,
            _ if ["$", "value", "version"].contains(&name.trim()) => ValueSource::Literal,
            _ if name.starts_with("number(") => ValueSource::Literal,
            _ => ValueSource::Own,
        }
    });
    sources.max().unwrap_or(ValueSource::Literal)
}

/// Whether an existing record may have the value too.
pub(super) fn is_supplied(placeholder: &Placeholder) -> bool {
    match placeholder {
        Placeholder::Generated(value) => !value.is_unique(),
        other => matches!(other, Placeholder::Column { .. }),
    }
}

/// The source of the body's field `id`, or of the one that has the name of the returned ID.
pub(super) fn id_field_source(spec: &OperationSpec) -> Option<ValueSource> {
    let returned = match &spec.key_from {
        Some(CaptureSpec::Pointer(pointer)) => last_segment(pointer),
        _ => "id",
    };
    let mut source = None;
    edit_body_fields(&mut spec.request.clone(), &mut |name, value| {
        if ["id", "_id", returned].iter().any(|id| id.eq_ignore_ascii_case(name)) {
            source = source.max(Some(source_of(value)));
        }
    });
    source
}

/// Whether the ID in the path or in the body is [supplied](ValueSource::Supplied).
pub(super) fn supplies_id(spec: &OperationSpec) -> bool {
    [Some(source_of(last_segment(&spec.request.path))), id_field_source(spec)]
        .contains(&Some(ValueSource::Supplied))
}
