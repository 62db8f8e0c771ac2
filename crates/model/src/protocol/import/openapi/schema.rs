//! Makes a value that matches a schema.

use serde_json::{Map, Value, json};

use super::super::OWN_VALUE;
use super::refs::resolved;

/// Deepest level to which a schema is followed.
const DEPTH_MAX: usize = 12;
/// Most values that are made from one schema.
const VALUES_MAX: u32 = 500;
/// Most items of a list.
const ITEMS_MAX: u64 = 10;

/// Usual length of the request's value, characters.
const VALUE_LENGTH: u64 = 18;

/// Makes values from one schema.
struct Maker<'a> {
    json: &'a Value,
    /// The schemas that contain the one being read.
    open: Vec<&'a Value>,
    left: u32,
}

/// A value that matches a schema: its example, its default, or a made-up one. Texts of any form
/// become the place for the request's value.
pub(super) fn sample(json: &Value, schema: &Value) -> Value {
    let mut maker = Maker { json, open: Vec::new(), left: VALUES_MAX };
    maker.value(schema).unwrap_or_else(|| json!({}))
}

/// Whether a schema is of a file.
pub(super) fn is_file(json: &Value, schema: &Value) -> bool {
    let schema = resolved(json, schema);
    let schema = schema.get("items").map_or(schema, |items| resolved(json, items));
    schema.get("format").and_then(Value::as_str) == Some("binary")
        || schema.get("type").and_then(Value::as_str) == Some("file")
        || schema.get("contentMediaType").is_some()
}

/// The first of a media type's, a parameter's or a schema's own examples.
pub(super) fn example(json: &Value, owner: &Value) -> Option<Value> {
    let first = match owner.get("examples") {
        Some(Value::Object(all)) => all.values().next().map(|example| resolved(json, example)),
        _ => None,
    };
    owner.get("example").or_else(|| first?.get("value")).cloned()
}

/// The schema's type, without `null`.
pub(super) fn kind(schema: &Value) -> &str {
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

impl<'a> Maker<'a> {
    /// `None` if the schema contains itself or is too large. Callers then omit optional values.
    fn value(&mut self, schema: &'a Value) -> Option<Value> {
        self.left = self.left.checked_sub(1)?;
        // A reference may have an example beside it.
        let whole = resolved(self.json, schema);
        if let Some(known) = known(self.json, schema).or_else(|| known(self.json, whole)) {
            // Long examples count as several values.
            let length = known.as_str().map_or(0, str::len) / 1000;
            self.left = self.left.saturating_sub(u32::try_from(length).unwrap_or(u32::MAX));
            return Some(known);
        }
        let is_open = self.open.iter().any(|open| std::ptr::eq(*open, whole));
        if is_open || self.open.len() > DEPTH_MAX {
            return None;
        }
        self.open.push(whole);
        let value = self.of_parts(whole);
        self.open.pop();
        value
    }

    /// Joins what a schema says itself with what its parts say.
    fn of_parts(&mut self, schema: &'a Value) -> Option<Value> {
        let list = |name: &str| schema.get(name).and_then(Value::as_array).into_iter().flatten();
        let json = self.json;
        let is_null = |part: &&Value| {
            let part = resolved(json, part);
            part.get("type").and_then(Value::as_str) == Some("null")
        };
        let mut parts: Vec<Value> = Vec::new();
        for part in list("allOf") {
            parts.extend(self.value(part));
        }
        for name in ["oneOf", "anyOf"] {
            for part in list(name).filter(|part| !is_null(part)) {
                if let Some(value) = self.value(part) {
                    parts.push(value);
                    break;
                }
            }
        }
        let has_parts = ["allOf", "oneOf", "anyOf"].iter().any(|name| schema.get(name).is_some());
        if !has_parts {
            return self.of_kind(schema);
        }
        if schema.get("properties").is_some() {
            parts.extend(self.of_kind(schema));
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

    fn of_kind(&mut self, schema: &'a Value) -> Option<Value> {
        match kind(schema) {
            "integer" | "number" => Some(number(schema)),
            "boolean" => Some(json!(true)),
            "string" => Some(Value::String(text(schema))),
            "array" => {
                let count = schema.get("minItems").and_then(Value::as_u64).unwrap_or(1);
                let items = schema.get("items")?;
                let values = (0..count.clamp(1, ITEMS_MAX)).map_while(|_| self.value(items));
                Some(Value::Array(values.collect()))
            }
            _ => {
                let fields = schema.get("properties").and_then(Value::as_object);
                let mut object = Map::new();
                for (name, field) in fields.into_iter().flatten() {
                    let read_only = [field, resolved(self.json, field)]
                        .iter()
                        .any(|field| field.get("readOnly") == Some(&Value::Bool(true)));
                    if !read_only && let Some(value) = self.value(field) {
                        object.insert(name.clone(), value);
                    }
                }
                Some(Value::Object(object))
            }
        }
    }
}

/// The value that a schema names itself.
fn known(json: &Value, schema: &Value) -> Option<Value> {
    let named = ["default", "const"].iter().find_map(|name| schema.get(name));
    let first = || schema.pointer("/enum/0").or_else(|| schema.pointer("/examples/0"));
    example(json, schema).or_else(|| named.or_else(first).cloned())
}

/// The number nearest to 1 that a schema allows.
fn number(schema: &Value) -> Value {
    let limit = |name: &str| schema.get(name).and_then(Value::as_f64);
    let step = limit("multipleOf").filter(|step| *step > 0.0);
    // Version 3.0 has `true` beside the limit, and 3.1 another limit.
    let is_open = |name: &str| schema.get(name) == Some(&Value::Bool(true));
    let distance = |open: bool| if open { step.unwrap_or(1.0) } else { 0.0 };
    let low = limit("minimum").map(|low| low + distance(is_open("exclusiveMinimum")));
    let low = low.or(limit("exclusiveMinimum").map(|low| low + distance(true)));
    let high = limit("maximum").map(|high| high - distance(is_open("exclusiveMaximum")));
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
fn text(schema: &Value) -> String {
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
        _ => return short(schema).unwrap_or_else(|| OWN_VALUE.into()),
    }
    .into()
}

/// A text for a schema that allows only shorter ones than the request's value.
fn short(schema: &Value) -> Option<String> {
    let limit = |name: &str| schema.get(name).and_then(Value::as_u64);
    let most = limit("maxLength").filter(|most| *most < VALUE_LENGTH)?;
    let length = limit("minLength").unwrap_or(4).max(4).min(most);
    Some("text".chars().cycle().take(usize::try_from(length).ok()?).collect())
}
