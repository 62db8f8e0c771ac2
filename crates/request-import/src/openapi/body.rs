//! Chooses the body of a request from those that an operation accepts.

mod format;
mod render;

use serde_json::{Map, Value};

use self::format::{FORM_TYPE, JSON_TYPE, MULTIPART_TYPE, body_format};
use self::render::render_body;
use super::parameter::{has_location, is_required, parameter_name};
use super::refs::resolve_ref;
use super::schema::{self, is_file_schema};
use crate::notes::Notes;

pub(super) struct GeneratedBody {
    /// With markers for the request's value.
    pub text: String,
    pub content_type: String,
}

/// OpenAPI 3 describes a body in `requestBody`, and version 2 in the parameters.
pub(super) fn generate_body(
    document: &Value,
    operation: &Value,
    parameters: &[&Value],
    notes: &mut Notes,
) -> Option<GeneratedBody> {
    match operation.get("requestBody") {
        Some(body) => from_request_body(document, body, notes),
        None => from_parameters(document, operation, parameters, notes),
    }
}

fn from_request_body(document: &Value, body: &Value, notes: &mut Notes) -> Option<GeneratedBody> {
    let content = resolve_ref(document, body).get("content").and_then(Value::as_object)?;
    let (kind, media) = content.iter().min_by_key(|(kind, _)| body_format(kind))?;
    let schema = media.get("schema").unwrap_or(&Value::Null);
    let example = schema::first_example(document, media);
    Some(render_body(document, kind, schema, example, notes))
}

fn from_parameters(
    document: &Value,
    operation: &Value,
    parameters: &[&Value],
    notes: &mut Notes,
) -> Option<GeneratedBody> {
    let consumes = operation.get("consumes").or(document.get("consumes"));
    let consumes = consumes.and_then(Value::as_array).into_iter().flatten();
    let kinds: Vec<&str> = consumes.filter_map(Value::as_str).collect();
    let fields = Vec::from_iter(parameters.iter().copied().filter(|p| has_location(p, "formData")));
    if !fields.is_empty() {
        let has_files = fields.iter().any(|field| is_file_schema(document, field));
        let is_multipart = has_files || kinds.first() == Some(&MULTIPART_TYPE);
        let kind = if is_multipart { MULTIPART_TYPE } else { FORM_TYPE };
        return Some(render_body(document, kind, &form_schema(&fields), None, notes));
    }
    let schema = parameters.iter().find(|p| has_location(p, "body"))?.get("schema")?;
    let kind = kinds.iter().min_by_key(|kind| body_format(kind)).copied().unwrap_or(JSON_TYPE);
    Some(render_body(document, kind, schema, None, notes))
}

/// The schema of an object that has these parameters as its properties.
fn form_schema(fields: &[&Value]) -> Value {
    let named = |field: &Value| Some((parameter_name(field)?.to_string(), field.clone()));
    let properties: Map<String, Value> = fields.iter().copied().filter_map(named).collect();
    let required = fields.iter().copied().filter(|field| is_required(field));
    let required = Vec::from_iter(required.filter_map(parameter_name));
    serde_json::json!({ "properties": properties, "required": required })
}
