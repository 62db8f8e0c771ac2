//! The names of the values that requests capture or set.

use std::collections::BTreeSet;

use fwit_plan::json::{parse_object, to_compact_string};
use fwit_plan::protocol::edit::{strip_query, unique_operation_name};
use fwit_plan::protocol::file::{CaptureSpec, ProtocolFile, RequestSpec};
use fwit_plan::protocol::{is_identifier, is_reserved_name};
use serde_json::Value;

pub(crate) fn list_value_names(file: &ProtocolFile) -> BTreeSet<String> {
    let captures = file
        .operations
        .iter()
        .map(|spec| &spec.capture)
        .chain(file.steps().map(|step| &step.capture));
    let fixed = file.flows.values().flatten().flat_map(|step| step.to_options().set.into_keys());
    captures.flat_map(|capture| capture.keys().cloned()).chain(fixed).collect()
}

/// An unused name, as a proposal: `order` for the field `id` of `/orders`.
pub(crate) fn name_for_capture(
    file: &ProtocolFile,
    request: &RequestSpec,
    place: &CaptureSpec,
) -> String {
    let field = match place {
        CaptureSpec::Pointer(text) | CaptureSpec::Header(text) | CaptureSpec::Cookie(text) => {
            text.rsplit('/').find(|part| !["", "*"].contains(part))
        }
        CaptureSpec::Regex(_) | CaptureSpec::Location(_) => None,
    };
    let collection = strip_query(&request.path).rsplit('/').find(|part| is_identifier(part));
    let record = collection.map_or("item", |name| name.strip_suffix('s').unwrap_or(name));
    let stem = field.filter(|field| !field.eq_ignore_ascii_case("id")).unwrap_or(record);
    let mut taken = list_value_names(file);
    let names = std::iter::repeat_with(|| unique_operation_name(stem, request, &mut taken));
    names.take(2).find(|name| !is_reserved_name(name)).unwrap_or_default()
}

/// # Errors
/// The name is invalid or in use.
pub(crate) fn check_value_name(file: &ProtocolFile, name: &str) -> Result<(), String> {
    if !is_identifier(name) {
        return Err(format!(
            "“{name}” is not a valid name: use a-z, 0-9 and _, with a letter first."
        ));
    }
    if is_reserved_name(name) || list_value_names(file).contains(name) {
        return Err(format!("The name “{name}” is in use: choose another."));
    }
    Ok(())
}

/// Renames a value wherever a protocol or a plan in the short form captures, sets or uses it.
pub(crate) fn rename_value<T: serde::Serialize + serde::de::DeserializeOwned>(
    requests: &mut T,
    from: &str,
    to: &str,
) -> Option<()> {
    let text = ['}', '|'].iter().fold(to_compact_string(requests), |json, end| {
        json.replace(&format!("${{{from}{end}"), &format!("${{{to}{end}"))
    });
    let mut json = parse_object(text.as_bytes()).ok()?;
    rename_definitions(&mut json, from, to);
    *requests = fwit_plan::json::from_value(&json).ok()?;
    Some(())
}

fn rename_definitions(json: &mut Value, from: &str, to: &str) {
    let rename = |name: &str| if name == from { to.to_owned() } else { name.into() };
    for item in json.as_array_mut().into_iter().flatten() {
        rename_definitions(item, from, to);
    }
    for (field, value) in json.as_object_mut().into_iter().flatten() {
        match (field.as_str(), value) {
            // What is sent or expected may have fields of any name.
            ("request" | "json" | "body" | "form" | "multipart" | "headers" | "expect", _) => {}
            // A flow may have such a name too.
            (field @ ("capture" | "set" | "find_by"), Value::Object(values))
                if !values.get("steps").is_some_and(Value::is_array) =>
            {
                let entries = std::mem::take(values).into_iter().map(|(name, value)| match value {
                    Value::String(set) if field == "find_by" => {
                        (rename(&name), rename(&set).into())
                    }
                    value => (rename(&name), value),
                });
                *values = entries.collect();
            }
            (_, value) => rename_definitions(value, from, to),
        }
    }
}
