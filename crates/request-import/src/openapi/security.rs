//! Maps OpenAPI security schemes to the header that carries the API key.

use fwit_plan::protocol::file::AuthSpec;
use serde_json::Value;

use super::refs::resolve_ref;
use crate::notes::Notes;

/// How an operation's API key is sent. `None` if it needs none, or if fwit can't send it.
pub(super) fn operation_auth(
    document: &Value,
    operation: &Value,
    notes: &mut Notes,
) -> Option<AuthSpec> {
    let schemes =
        document.pointer("/components/securitySchemes").or(document.get("securityDefinitions"));
    let schemes = schemes.and_then(Value::as_object)?;
    let requirements =
        operation.get("security").or(document.get("security")).and_then(Value::as_array);
    let names: Vec<&String> = match requirements {
        Some(list) => list
            .iter()
            .filter_map(Value::as_object)
            .flat_map(|requirement| requirement.keys())
            .collect(),
        // Documents often define a scheme, and don't say where it is used.
        None => schemes.keys().collect(),
    };
    let schemes = names.into_iter().filter_map(|name| schemes.get(name));
    let mut first_note = None;
    let mut found = None;
    for scheme in schemes.map(|scheme| resolve_ref(document, scheme)) {
        match parse_security_scheme(scheme) {
            Ok(auth) => found = found.or(Some(auth)),
            Err(note) => first_note = first_note.or(Some(note)),
        }
    }
    if found.is_none() {
        notes.extend(first_note);
    }
    found
}

fn parse_security_scheme(scheme: &Value) -> Result<AuthSpec, String> {
    let get_str = |at: &str| scheme.get(at).and_then(Value::as_str).unwrap_or_default();
    let auth = |header: &str, prefix: &str, basic| {
        Ok(AuthSpec { sigv4: false, header: header.into(), prefix: prefix.into(), basic })
    };
    match (get_str("type"), get_str("in"), get_str("scheme").to_ascii_lowercase().as_str()) {
        ("apiKey", "header", _) => auth(get_str("name"), "", false),
        ("apiKey", location, _) => Err(format!(
            "The API wants its key as {} in the {location}: fwit sends it in a header only.",
            get_str("name")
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
