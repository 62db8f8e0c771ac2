//! Generates a sample value that matches a schema.

use fwit_plan::protocol::encode_form_value;
use serde_json::{Map, Value, json};

use super::{has_location, is_required, parameter_name, resolve_ref};
use crate::id_names::referenced_noun;
use crate::json_values::escape_json_pointer_segment;
use crate::multipart::{self, MULTIPART_BOUNDARY, MultipartField};
use crate::notes::Notes;
use crate::placeholders::{VALUE_MARKER, VARIABLE_MARKERS, VARIABLE_START, mark_variable};

const MAX_SCHEMA_DEPTH: usize = 12;
/// Limit per schema.
const MAX_GENERATED_VALUES: u32 = 500;
/// A long example counts as one more value for each this many bytes.
const EXAMPLE_BYTES_PER_VALUE: usize = 1000;
const MAX_ARRAY_ITEMS: u64 = 10;

struct SchemaSampleGenerator<'a> {
    json: &'a Value,
    /// The schemas that contain the one being read.
    ancestors: Vec<&'a Value>,
    remaining_values: u32,
    /// The name of the field whose value is being generated.
    field_name: &'a str,
}

impl<'a> SchemaSampleGenerator<'a> {
    /// `None` if the schema contains itself or is too large. Callers then omit optional values.
    fn generate(&mut self, schema: &'a Value) -> Option<Value> {
        self.remaining_values = self.remaining_values.checked_sub(1)?;
        // A reference may have an example beside it.
        let whole = resolve_ref(self.json, schema);
        if let Some(known) = example_or_default_value(self.json, schema)
            .or_else(|| example_or_default_value(self.json, whole))
        {
            let length = known.as_str().map_or(0, str::len) / EXAMPLE_BYTES_PER_VALUE;
            self.remaining_values =
                self.remaining_values.saturating_sub(u32::try_from(length).unwrap_or(u32::MAX));
            return Some(known);
        }
        let is_recursive = self.ancestors.iter().any(|open| std::ptr::eq(*open, whole));
        if is_recursive || self.ancestors.len() > MAX_SCHEMA_DEPTH {
            return None;
        }
        self.ancestors.push(whole);
        let value = self.generate_from_subschemas(whole);
        self.ancestors.pop();
        value
    }

    /// Merges a schema's own properties with those of its `allOf`, `oneOf` and `anyOf` parts.
    fn generate_from_subschemas(&mut self, schema: &'a Value) -> Option<Value> {
        let list = |name: &str| schema.get(name).and_then(Value::as_array).into_iter().flatten();
        let json = self.json;
        let is_null = |part: &&Value| {
            let part = resolve_ref(json, part);
            part.get("type").and_then(Value::as_str) == Some("null")
        };
        let mut parts: Vec<Value> = Vec::new();
        for part in list("allOf") {
            parts.extend(self.generate(part));
        }
        for name in ["oneOf", "anyOf"] {
            for part in list(name).filter(|part| !is_null(part)) {
                if let Some(value) = self.generate(part) {
                    parts.push(value);
                    break;
                }
            }
        }
        let has_parts = ["allOf", "oneOf", "anyOf"].iter().any(|name| schema.get(name).is_some());
        if !has_parts {
            return self.generate_by_type(schema);
        }
        if schema.get("properties").is_some() {
            parts.extend(self.generate_by_type(schema));
        }
        let mut all = Map::new();
        for part in parts {
            match part {
                Value::Object(fields) => all.extend(fields),
                // A text, a number or a list is the whole value.
                other => return Some(other),
            }
        }
        Some(Value::Object(all))
    }

    /// `None` if the field is optional and has a reference. The `id` in `vehicle` is a `vehicle_id`.
    fn generate_field(
        &mut self,
        name: &'a str,
        field: &'a Value,
        is_only_field: bool,
    ) -> Option<Value> {
        let full_name = match name {
            "id" => format!("{}_id", self.field_name.trim_end_matches('s')),
            _ => name.into(),
        };
        let is_required = self.is_required(name);
        if let Some(reference) = reference_sample(self.json, &full_name, field) {
            return (is_required || is_only_field && name == "id").then_some(reference);
        }
        let outer = std::mem::replace(&mut self.field_name, name);
        let value = self.generate(field);
        self.field_name = outer;
        // The only field wraps the record.
        value.filter(|value| is_required || is_only_field || !has_reference(value))
    }

    /// Whether the object that is being generated requires a field, also in a part of `allOf`.
    fn is_required(&self, name: &str) -> bool {
        let composed =
            self.ancestors.iter().rev().skip(1).take_while(|outer| outer.get("allOf").is_some());
        let parts = composed
            .flat_map(|outer| outer["allOf"].as_array().into_iter().flatten().chain([*outer]));
        parts
            .chain(self.ancestors.last().copied())
            .filter_map(|schema| resolve_ref(self.json, schema).get("required")?.as_array())
            .any(|names| names.iter().any(|required| required == name))
    }

    fn generate_by_type(&mut self, schema: &'a Value) -> Option<Value> {
        match schema_type(schema) {
            "integer" | "number" => Some(sample_number(schema)),
            "boolean" => Some(json!(true)),
            "string" => Some(Value::String(sample_string(schema))),
            "array" => {
                let count = schema.get("minItems").and_then(Value::as_u64).unwrap_or(1);
                let items = schema.get("items")?;
                let values =
                    (0..count.clamp(1, MAX_ARRAY_ITEMS)).map_while(|_| self.generate(items));
                Some(Value::Array(values.collect()))
            }
            _ => {
                let fields = schema.get("properties").and_then(Value::as_object);
                let mut object = Map::new();
                let field_count = fields.map_or(0, Map::len);
                for (name, field) in fields.into_iter().flatten() {
                    let read_only = [field, resolve_ref(self.json, field)]
                        .iter()
                        .any(|field| field.get("readOnly") == Some(&Value::Bool(true)));
                    if read_only {
                        continue;
                    }
                    let value = self.generate_field(name, field, field_count == 1);
                    object.extend(value.map(|value| (name.clone(), value)));
                }
                Some(Value::Object(object))
            }
        }
    }
}

/// A value that matches a schema: its example, its default, or a generated one. Free-form strings
/// become the value marker. A reference to another record is left out, or marked if it is required.
fn generate_sample(document: &Value, schema: &Value) -> Value {
    let mut generator = SchemaSampleGenerator {
        json: document,
        ancestors: Vec::new(),
        remaining_values: MAX_GENERATED_VALUES,
        field_name: "",
    };
    generator.generate(schema).unwrap_or_else(|| json!({}))
}

fn has_reference(value: &Value) -> bool {
    match value {
        Value::String(text) => text.starts_with(VARIABLE_START) && text != VALUE_MARKER,
        Value::Array(items) => items.iter().any(has_reference),
        Value::Object(fields) => fields.values().any(has_reference),
        _ => false,
    }
}

/// For a field such as `user_id` without a documented value: its name between variable markers.
pub(super) fn reference_sample(document: &Value, name: &str, field: &Value) -> Option<Value> {
    referenced_noun(name).filter(|_| !has_documented_value(document, field))?;
    let schema = resolve_ref(document, field.get("schema").unwrap_or(field));
    let items = schema.get("items").map(|items| resolve_ref(document, items));
    let encoder = match schema_type(items.unwrap_or(schema)) {
        "integer" | "number" => "|typed",
        "boolean" | "object" => return None,
        _ => "",
    };
    let marker = Value::String(mark_variable(&format!("{name}{encoder}")));
    Some(if items.is_some() { json!([marker]) } else { marker })
}

/// Usual length of the request's value, characters.
const TYPICAL_VALUE_CHARS: u64 = 18;

/// The number nearest to 1 that a schema allows.
fn sample_number(schema: &Value) -> Value {
    let limit = |name: &str| schema.get(name).and_then(Value::as_f64);
    let step = limit("multipleOf").filter(|step| *step > 0.0);
    // In version 3.0 `exclusiveMinimum` is a flag beside `minimum`; in 3.1 it is the limit itself.
    let is_exclusive = |name: &str| schema.get(name) == Some(&Value::Bool(true));
    let distance = |exclusive: bool| if exclusive { step.unwrap_or(1.0) } else { 0.0 };
    let low = limit("minimum").map(|low| low + distance(is_exclusive("exclusiveMinimum")));
    let low = low.or(limit("exclusiveMinimum").map(|low| low + distance(true)));
    let high = limit("maximum").map(|high| high - distance(is_exclusive("exclusiveMaximum")));
    let high = high.or(limit("exclusiveMaximum").map(|high| high - distance(true)));
    let number = 1.0_f64.min(high.unwrap_or(f64::MAX)).max(low.unwrap_or(f64::MIN));
    let number = step.map_or(number, |step| (number / step).ceil() * step);
    let limits = limit("minimum").or(limit("exclusiveMinimum")).zip(limit("maximum"));
    // Between close limits there may be fractions only.
    let number = match limits {
        Some((low, high)) if number > high => low.midpoint(high),
        _ => number,
    };
    if number.fract() == 0.0 && number.abs() < 9e15 { json!(number as i64) } else { json!(number) }
}

/// A text of the schema's format.
fn sample_string(schema: &Value) -> String {
    let format = schema.get("format").and_then(Value::as_str).unwrap_or_default();
    match format {
        "uuid" => "3fa85f64-5717-4562-b3fc-2c963f66afa6",
        "date" => "2024-01-01",
        "date-time" => "2024-01-01T12:00:00Z",
        "time" => "12:00:00Z",
        "duration" => "P1D",
        "email" | "idn-email" => "user@example.com",
        "uri" | "url" | "iri" => "https://example.com/",
        "hostname" => "example.com",
        "ipv4" => "192.0.2.1",
        "ipv6" => "2001:db8::1",
        "byte" => "dGV4dA==",
        _ => return string_within_max_length(schema).unwrap_or_else(|| VALUE_MARKER.into()),
    }
    .into()
}

/// A string for a schema whose `maxLength` is below the typical length of the request's value.
fn string_within_max_length(schema: &Value) -> Option<String> {
    let limit = |name: &str| schema.get(name).and_then(Value::as_u64);
    let max_length = limit("maxLength").filter(|max_length| *max_length < TYPICAL_VALUE_CHARS)?;
    let length = limit("minLength").unwrap_or(4).max(4).min(max_length);
    Some("text".chars().cycle().take(usize::try_from(length).ok()?).collect())
}

/// Without an example, the body is generated from the schema.
fn render_body(
    document: &Value,
    content_type: &str,
    schema: &Value,
    example: Option<Value>,
    notes: &mut Notes,
) -> GeneratedBody {
    let has_example = example.is_some();
    let value = example.unwrap_or_else(|| generate_sample(document, schema));
    let whole = resolve_ref(document, schema);
    let format = body_format(content_type);
    let text = match format {
        BodyFormat::Json | BodyFormat::OtherJson | BodyFormat::Wildcard => {
            render_json(&value, whole, has_example)
        }
        BodyFormat::Form => encode_as_form(&value),
        BodyFormat::Multipart => {
            let parts = multipart_fields(document, whole, &value);
            multipart::build_multipart_body(&parts, MULTIPART_BOUNDARY)
        }
        BodyFormat::Other if value.is_object() || value.is_array() => {
            if value.as_object().is_none_or(|fields| !fields.is_empty()) {
                notes.push(format!(
                    "Bodies of the type {content_type} are not generated: write them yourself."
                ));
            }
            VALUE_MARKER.into()
        }
        BodyFormat::Other => json_to_text(&value),
    };
    let content_type = match format {
        BodyFormat::Wildcard => JSON_TYPE.into(),
        BodyFormat::Multipart => multipart::multipart_content_type(),
        _ => content_type.into(),
    };
    GeneratedBody { text, content_type }
}

fn render_json(value: &Value, schema: &Value, is_example: bool) -> String {
    // An example may be the JSON's text. A schema for strings may contain any text.
    let is_string_schema = schema.get("type").is_some_and(|kind| kind == "string");
    let looks_like_json =
        value.as_str().is_some_and(|text| text.trim_start().starts_with(['{', '[', '"']));
    if looks_like_json && (is_example || !is_string_schema) {
        json_to_text(value)
    } else {
        fwit_plan::json::to_compact_string(value)
    }
}

fn multipart_fields(document: &Value, schema: &Value, body: &Value) -> Vec<MultipartField> {
    let mut parts = Vec::new();
    for (name, value) in body.as_object().into_iter().flatten() {
        let field = schema.pointer(&format!("/properties/{}", escape_json_pointer_segment(name)));
        if field.is_some_and(|field| is_file_schema(document, field)) {
            parts.push(MultipartField {
                name: name.clone(),
                text: VALUE_MARKER.into(),
                file_name: Some(name.clone()),
                content_type: None,
            });
            continue;
        }
        parts.extend(array_items_or_self(value).iter().map(|item| MultipartField {
            name: name.clone(),
            text: json_to_text(item),
            file_name: None,
            content_type: item.is_object().then(|| JSON_TYPE.to_string()),
        }));
    }
    parts
}

/// The items of an array, each of which becomes its own field; otherwise the value itself.
fn array_items_or_self(value: &Value) -> &[Value] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

/// Encodes an object as a form: `a=b+c&d=1&d=2`.
fn encode_as_form(value: &Value) -> String {
    let Some(fields) = value.as_object() else { return json_to_text(value) };
    let encoded = |text: &str| {
        if text.starts_with(VARIABLE_START) { text.into() } else { encode_form_value(text) }
    };
    let pairs = fields.iter().flat_map(|(name, value)| {
        array_items_or_self(value).iter().map(move |value| {
            format!("{}={}", encode_form_value(name), encoded(&json_to_text(value)))
        })
    });
    pairs.collect::<Vec<_>>().join("&")
}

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
    let example = first_example(document, media);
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

const JSON_TYPE: &str = "application/json";
const FORM_TYPE: &str = "application/x-www-form-urlencoded";
const MULTIPART_TYPE: &str = "multipart/form-data";

/// In the order of preference: JSON first, then forms, then types whose body the user has to write.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum BodyFormat {
    Json,
    /// Such as `application/merge-patch+json`.
    OtherJson,
    /// Any type is accepted.
    Wildcard,
    Form,
    Multipart,
    Other,
}

fn body_format(content_type: &str) -> BodyFormat {
    match content_type {
        JSON_TYPE => BodyFormat::Json,
        _ if is_json_content_type(content_type) => BodyFormat::OtherJson,
        _ if content_type.contains('*') || content_type.is_empty() => BodyFormat::Wildcard,
        FORM_TYPE => BodyFormat::Form,
        _ if content_type.starts_with(MULTIPART_TYPE) => BodyFormat::Multipart,
        _ => BodyFormat::Other,
    }
}

fn is_json_content_type(content_type: &str) -> bool {
    let content_type = content_type.split(';').next().unwrap_or_default().trim();
    content_type.ends_with("/json") || content_type.ends_with("+json")
}

/// An example value for a parameter. Parameters can't contain the value placeholder.
pub(super) fn example_value(document: &Value, parameter: &Value) -> Value {
    let schema = parameter.get("schema").unwrap_or(parameter);
    let content = parameter.get("content").and_then(Value::as_object);
    if let Some(media) = content.and_then(|content| content.values().next()) {
        let schema = media.get("schema").unwrap_or(&Value::Null);
        let example =
            first_example(document, media).unwrap_or_else(|| generate_sample(document, schema));
        return Value::String(fwit_plan::json::to_compact_string(&replace_markers_with_literal(
            example,
        )));
    }
    replace_markers_with_literal(
        first_example(document, parameter).unwrap_or_else(|| generate_sample(document, schema)),
    )
}

/// Replaces the value markers by literal text.
fn replace_markers_with_literal(value: Value) -> Value {
    match value {
        Value::String(text) => {
            Value::String(text.replace(VALUE_MARKER, "text").replace(VARIABLE_MARKERS, ""))
        }
        Value::Array(list) => {
            Value::Array(list.into_iter().map(replace_markers_with_literal).collect())
        }
        Value::Object(fields) => fields
            .into_iter()
            .map(|(name, value)| (name, replace_markers_with_literal(value)))
            .collect(),
        other => other,
    }
}

pub(super) fn json_to_text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => fwit_plan::json::to_compact_string(other),
    }
}

/// An example of a parameter as text.
pub(super) fn example_text(document: &Value, parameter: &Value) -> String {
    match example_value(document, parameter) {
        Value::Array(list) => list.iter().map(json_to_text).collect::<Vec<_>>().join(","),
        other => json_to_text(&other),
    }
}

fn is_file_schema(document: &Value, schema: &Value) -> bool {
    let schema = resolve_ref(document, schema);
    let schema = schema.get("items").map_or(schema, |items| resolve_ref(document, items));
    schema.get("format").and_then(Value::as_str) == Some("binary")
        || schema.get("type").and_then(Value::as_str) == Some("file")
        || schema.get("contentMediaType").is_some()
}

/// The first of a media type's, a parameter's or a schema's own examples.
pub(super) fn first_example(document: &Value, owner: &Value) -> Option<Value> {
    let first = match owner.get("examples") {
        Some(Value::Object(all)) => {
            all.values().next().map(|example| resolve_ref(document, example))
        }
        _ => None,
    };
    owner.get("example").or_else(|| first?.get("value")).cloned()
}

/// The schema's type, without `null`.
pub(super) fn schema_type(schema: &Value) -> &str {
    let of_list = |list: &'_ Value| -> Option<usize> {
        list.as_array()?.iter().position(|kind| kind.as_str().is_some_and(|kind| kind != "null"))
    };
    let kind = schema.get("type").unwrap_or(&Value::Null);
    let kind = of_list(kind).and_then(|at| kind.get(at)).unwrap_or(kind);
    let has = |names: &[&str]| names.iter().any(|name| schema.get(name).is_some());
    match kind.as_str() {
        Some(kind) => kind,
        None if has(&["properties", "additionalProperties"]) => "object",
        None if has(&["items"]) => "array",
        None if has(&["format", "pattern", "minLength", "maxLength"]) => "string",
        None if has(&["minimum", "maximum", "multipleOf"]) => "number",
        None => "",
    }
}

/// Whether the document gives a value for a schema or a parameter.
pub(super) fn has_documented_value(document: &Value, owner: &Value) -> bool {
    let schema = owner.get("schema").unwrap_or(owner);
    let whole = resolve_ref(document, schema);
    let items = whole.get("items").map(|items| resolve_ref(document, items));
    let mut sources = [owner, schema, whole].into_iter().chain(items);
    sources.any(|source| example_or_default_value(document, source).is_some())
}

/// The schema's example, default, constant or first enum value.
fn example_or_default_value(document: &Value, schema: &Value) -> Option<Value> {
    let named = ["default", "const"].iter().find_map(|name| schema.get(name));
    let first = || schema.pointer("/enum/0").or_else(|| schema.pointer("/examples/0"));
    first_example(document, schema).or_else(|| named.or_else(first).cloned())
}

pub(super) fn properties<'a>(
    document: &'a Value,
    schema: &'a Value,
) -> impl Iterator<Item = (&'a String, &'a Value)> {
    let schema = resolve_ref(document, schema);
    let parts = schema.get("allOf").and_then(Value::as_array).into_iter().flatten().chain([schema]);
    parts.filter_map(|part| resolve_ref(document, part).get("properties")?.as_object()).flatten()
}
