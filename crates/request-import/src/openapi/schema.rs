//! Reads what a JSON schema says about its values.

use serde_json::Value;

use super::refs::resolve_ref;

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

/// Whether the document gives a value for a schema or a parameter.
pub(super) fn has_documented_value(document: &Value, owner: &Value) -> bool {
    let schema = owner.get("schema").unwrap_or(owner);
    let whole = resolve_ref(document, schema);
    let items = whole.get("items").map(|items| resolve_ref(document, items));
    let mut sources = [owner, schema, whole].into_iter().chain(items);
    sources.any(|source| example_or_default_value(document, source).is_some())
}

/// The schema's example, default, constant or first enum value.
pub(super) fn example_or_default_value(document: &Value, schema: &Value) -> Option<Value> {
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
