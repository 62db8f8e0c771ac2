//! Finds the writes whose own requests may address records that existed before the run. They are
//! named before the load, and imports switch them off.

use super::Protocol;
use super::file::{CaptureSpec, OperationSpec, RequestSpec};
use super::http_method::HttpMethod;
use super::operation::Operation;
use super::operation_kind::OperationKind;
use super::path_parts::{last_segment, segments_with_actions, strip_query};
use super::placeholder::{RUN_PLACEHOLDER, is_supplied, parse_dynamic};
use super::record_target::token_names;
use super::request_fields::{edit_body_fields, list_fields};
use super::request_verbs::{
    RequestEffect, changes_selected_records, effect_of_call, is_collection, is_literal_id,
    is_overwrite, is_random_id, names_updated_record, selector_names,
};
use super::template_text::{PLACEHOLDER_START, mentions_exactly, replace_placeholders};

/// How a write addresses records that may have existed before the run. The first needs consent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ExistingRecords {
    Listed,
    Numbered,
    Supplied,
    Selected,
    Fixed,
    /// A write that is no recognized update or delete sends an ID from a read.
    Referenced,
}

impl ExistingRecords {
    pub fn label(self) -> &'static str {
        match self {
            ExistingRecords::Listed => "IDs from a list",
            ExistingRecords::Numbered => "numbered IDs",
            ExistingRecords::Supplied => "IDs from a data file, a range or the client's number",
            ExistingRecords::Selected => "a query, a filter or a list of IDs",
            ExistingRecords::Fixed => "a fixed ID or path",
            ExistingRecords::Referenced => "a write with a value that was read",
        }
    }
}

impl Protocol {
    /// Whether an operation may update or delete existing records, if `sent` are all operations of
    /// the load.
    pub(crate) fn existing_records_changed_by(
        &self,
        op: usize,
        sent: &[&Operation],
    ) -> Option<ExistingRecords> {
        let operation = self.operations.get(op)?;
        let spec = self.file.operations.get(op)?;
        if operation.kind != OperationKind::Write {
            return None;
        }
        let uses_items = operation.named_pool().is_some() && !operation.fills_pool;
        let mut providers = sent.iter().filter(|other| {
            uses_items && other.fills_pool && other.named_pool() == operation.named_pool()
        });
        let by_pool = providers.find_map(|provider| match provider.kind {
            OperationKind::Read => Some(ExistingRecords::Listed),
            _ => provider.create.supplies_id.then_some(ExistingRecords::Supplied),
        });
        by_pool.or_else(|| existing_records_addressed_by(spec))
    }
}

/// Whether an operation's own request may update or delete existing records.
pub fn existing_records_addressed_by(spec: &OperationSpec) -> Option<ExistingRecords> {
    let request = &spec.request;
    let removes = is_delete_or_call(spec);
    let may_write = spec.kind == OperationKind::Write || removes;
    if !may_write || spec.always_creates || mentions_exactly(&request.path, RUN_PLACEHOLDER) {
        return None;
    }

    let write = WriteRequest::new(spec, removes);
    let target = source_of(&write.target_template());
    if target == ValueSource::Own {
        return None;
    }
    if request.mentions_key_number() {
        return Some(ExistingRecords::Numbered);
    }
    if supplies_id(spec) {
        return Some(ExistingRecords::Supplied);
    }
    if !write.changes_its_target() {
        let is_selection = request.method == HttpMethod::Post
            && !write.has_own_id()
            && changes_selected_records(&request.path, &selector_names(request));
        return is_selection.then_some(ExistingRecords::Selected);
    }
    if target == ValueSource::Supplied {
        return Some(ExistingRecords::Supplied);
    }

    // The target is fixed text. Unless it ends with an ID, the body may name the record.
    if !is_foreign_id(write.last_segment) {
        if write.has_own_id() {
            return None;
        }
        if source_of(&write.body) == ValueSource::Supplied {
            return Some(ExistingRecords::Supplied);
        }
    }
    Some(ExistingRecords::Fixed)
}

/// What the method, the path and the body of a write suggest that it does.
struct WriteRequest<'a> {
    spec: &'a OperationSpec,
    /// Without leading underscores. Empty if the path has no segment.
    last_segment: &'a str,
    /// The ID of the record that an action changes. `/users/5/ban` changes the user, but
    /// `/users/5/notes` only adds a note.
    action_id: Option<&'a str>,
    /// It is a delete, or a call that names an update or a delete outside its path.
    removes: bool,
    overwrites: bool,
    /// It takes its key from a named pool.
    uses_items: bool,
    /// As JSON. Empty if there is none.
    body: String,
}

impl<'a> WriteRequest<'a> {
    fn new(spec: &'a OperationSpec, removes: bool) -> WriteRequest<'a> {
        let RequestSpec { path, body, .. } = &spec.request;
        let segments = segments_with_actions(path);
        let last_segment = segments.last().copied().unwrap_or_default().trim_start_matches('_');

        let adds_record = is_collection(last_segment) || spec.fills_named_pool();
        let action_id = match segments[..] {
            [.., parent, id, _] if !adds_record && parent != "api" && is_foreign_id(id) => Some(id),
            _ => None,
        };
        WriteRequest {
            spec,
            last_segment,
            action_id,
            removes,
            overwrites: is_overwrite(&spec.request),
            uses_items: spec.has_named_pool() && !spec.fills_named_pool(),
            body: body.as_ref().map(crate::json::to_compact_string).unwrap_or_default(),
        }
    }

    /// The part of the path and query that selects the record.
    fn target_template(&self) -> String {
        let path = &self.spec.request.path;
        // A server may ignore the parent in `/owners/${key}/pets/5`.
        if (self.removes || self.overwrites) && is_foreign_id(self.last_segment) {
            return self.last_segment.into();
        }
        if self.uses_items || mentions_exactly(path, "key") {
            return path.clone();
        }
        if self.removes
            && let Some(id) = self.action_id
        {
            return id.into();
        }
        let (route, query) = path.split_at(strip_query(path).len());
        route.to_owned() + &self.without_tokens(query)
    }

    fn changes_its_target(&self) -> bool {
        RequestEffect::from_spec(self.spec) >= RequestEffect::Update
            || self.action_id.is_some()
            || is_foreign_id(self.last_segment)
    }

    /// Whether the body names a record of this run.
    fn has_own_id(&self) -> bool {
        let removes_by_body = self.removes && self.action_id.is_none();
        let has_own_value = |text: &str| source_of(text) == ValueSource::Own;
        let request = &self.spec.request;
        let updates_own_record = list_fields(request).iter().any(|field| {
            names_updated_record(&field.name, &request.path) && has_own_value(&field.value)
        });
        mentions_exactly(&self.body, "key")
            || updates_own_record
            || id_field_source(self.spec) == Some(ValueSource::Own)
            || (self.uses_items && has_own_value(&self.body))
            || (removes_by_body && has_own_value(&self.without_tokens(&self.body)))
    }

    /// A template without the placeholders of CSRF tokens and credentials, which select no record.
    fn without_tokens(&self, template: &str) -> String {
        let tokens = token_names(&self.spec.request);
        replace_placeholders(template, |name| {
            tokens.iter().any(|token| token == name).then(String::new)
        })
    }
}

/// Whether a path segment is an ID that the run has not created.
fn is_foreign_id(segment: &str) -> bool {
    is_literal_id(segment.trim_end_matches(".json"))
        || is_random_id(segment)
        || source_of(segment) == ValueSource::Supplied
}

/// What a part of a request consists of. Of several placeholders, the highest one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum ValueSource {
    Literal,
    /// A cell of a data file, a numbered key, or a generated value that may repeat.
    Supplied,
    /// A key, a unique value, or a value that the run has captured.
    Own,
}

fn source_of(template: &str) -> ValueSource {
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

/// The source of the body's field `id`, or of the one that has the name of the returned ID.
fn id_field_source(spec: &OperationSpec) -> Option<ValueSource> {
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

/// Whether any of a request's values may select what it changes, and not only its path.
pub(super) fn is_delete_or_call(spec: &OperationSpec) -> bool {
    RequestEffect::from_spec(spec) == RequestEffect::Delete
        || effect_of_call(&spec.request).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_data_file_is_not_taken_for_the_run_or_its_key() {
        let addressed_by = |path: &str| {
            let spec = serde_json::json!({
                "name": "delete", "kind": "write", "request": { "method": "DELETE", "path": path },
            });
            existing_records_addressed_by(&serde_json::from_value(spec).unwrap())
        };
        assert_eq!(addressed_by("/items/${run}"), None);
        for path in ["/items/${users.id}", "/items/${runners.id}", "/items/${keys.id}"] {
            assert_eq!(addressed_by(path), Some(ExistingRecords::Supplied), "{path}");
        }
    }
}
