//! Generates a sample value that matches a schema.

use serde_json::{Map, Value, json};

use super::refs::resolve_ref;
use super::scalar_sample::{sample_number, sample_string};
use super::schema::{example_or_default_value, has_documented_value, schema_type};
use crate::id_names::referenced_noun;
use crate::variable_markers::{VALUE_MARKER, VARIABLE_START, mark_variable};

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
pub(super) fn generate_sample(document: &Value, schema: &Value) -> Value {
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
