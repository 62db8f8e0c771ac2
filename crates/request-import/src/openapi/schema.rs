//! Generates a sample value that matches a schema.

use serde_json::{Map, Value, json};

use super::super::{VALUE_MARKER, VARIABLE_START, mark_variable};
use super::refs::resolve_ref;
use crate::urls::referenced_noun;

const MAX_SCHEMA_DEPTH: usize = 12;
/// Limit per schema.
const MAX_GENERATED_VALUES: u32 = 500;
/// A long example counts as one more value for each this many bytes.
const EXAMPLE_BYTES_PER_VALUE: usize = 1000;
const MAX_ARRAY_ITEMS: u64 = 10;

/// Usual length of the request's value, characters.
const TYPICAL_VALUE_CHARS: u64 = 18;

struct SchemaSampleGenerator<'a> {
    json: &'a Value,
    /// The schemas that contain the one being read.
    ancestors: Vec<&'a Value>,
    remaining_values: u32,
    /// The name of the field whose value is being generated.
    field_name: &'a str,
}

/// A value that matches a schema: its example, its default, or a generated one. Free-form strings
/// become the value marker. A reference to another record is left out, or marked if it is required.
pub(super) fn generate_sample(document: &Value, schema: &Value) -> Value {
    let mut generator = SchemaSampleGenerator {
        json: document,
        ancestors: Vec::new(),
        remaining_values: MAX_GENERATED_VALUES,
        field_name: "",
    };
    generator.generate(schema).unwrap_or_else(|| json!({}))
}

pub(super) fn is_file_schema(document: &Value, schema: &Value) -> bool {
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

fn has_reference(value: &Value) -> bool {
    match value {
        Value::String(text) => text.starts_with(VARIABLE_START) && text != VALUE_MARKER,
        Value::Array(items) => items.iter().any(has_reference),
        Value::Object(fields) => fields.values().any(has_reference),
        _ => false,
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

/// The schema's example, default, constant or first enum value.
fn example_or_default_value(document: &Value, schema: &Value) -> Option<Value> {
    let named = ["default", "const"].iter().find_map(|name| schema.get(name));
    let first = || schema.pointer("/enum/0").or_else(|| schema.pointer("/examples/0"));
    first_example(document, schema).or_else(|| named.or_else(first).cloned())
}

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
