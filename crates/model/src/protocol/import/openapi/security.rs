//! How an API wants its key.

use serde_json::Value;

use super::refs::resolved;
use crate::protocol::file::AuthFile;

/// How an operation's API key is sent. `None` if it needs none, or if fwit can't send it.
pub(super) fn auth(json: &Value, operation: &Value, notes: &mut Vec<String>) -> Option<AuthFile> {
    let schemes = json.pointer("/components/securitySchemes").or(json.get("securityDefinitions"));
    let schemes = schemes.and_then(Value::as_object)?;
    let wanted = operation.get("security").or(json.get("security")).and_then(Value::as_array);
    let names: Vec<&String> = match wanted {
        Some(list) => list
            .iter()
            .filter_map(Value::as_object)
            .flat_map(|requirement| requirement.keys())
            .collect(),
        // Documents often define a scheme, and don't say where it is used.
        None => schemes.keys().collect(),
    };
    let schemes = names.into_iter().filter_map(|name| schemes.get(name));
    let (mut why, mut found) = (None, None);
    for scheme in schemes.map(|scheme| resolved(json, scheme)) {
        match read(scheme) {
            Ok(auth) => found = found.or(Some(auth)),
            Err(note) => why = why.or(Some(note)),
        }
    }
    if found.is_none() {
        notes.extend(why);
    }
    found
}

fn read(scheme: &Value) -> Result<AuthFile, String> {
    let word = |at: &str| scheme.get(at).and_then(Value::as_str).unwrap_or_default();
    let auth = |header: &str, prefix: &str, basic| {
        Ok(AuthFile { header: header.into(), prefix: prefix.into(), basic })
    };
    match (word("type"), word("in"), word("scheme").to_ascii_lowercase().as_str()) {
        ("apiKey", "header", _) => auth(word("name"), "", false),
        ("apiKey", place, _) => Err(format!(
            "The API wants its key as {} in the {place}: fwit sends it in a header only.",
            word("name")
        )),
        ("basic", ..) | ("http", _, "basic") => auth("Authorization", "", true),
        ("http", _, "bearer") | ("oauth2" | "openIdConnect", ..) => {
            auth("Authorization", "Bearer ", false)
        }
        (kind, _, scheme) => Err(format!(
            "The API wants credentials of the kind {kind} {scheme}, which fwit does not send."
        )),
    }
}
