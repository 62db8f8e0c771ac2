//! Detects whether a text has commands, a HAR file or an OpenAPI document.

use fwit_plan::yaml;
use serde_json::Value;

use crate::json_values::check_json_size;
use crate::shell::is_curl_program;

pub(crate) enum ImportInput<'a> {
    Commands(&'a str),
    Har(Value),
    OpenApi(Value),
}

pub(crate) fn detect_input(text: &str) -> Result<ImportInput<'_>, String> {
    let text = text.trim_start_matches('\u{feff}').trim();
    if text.is_empty() {
        return Err(
            "The input is empty: paste curl commands, or open a HAR or OpenAPI file.".into()
        );
    }
    if text.starts_with('{') {
        check_json_size(text)?;
        let json: Value = match fwit_plan::json::parse_json(text.as_bytes()) {
            Ok(json) => json,
            // YAML may begin with a brace too.
            Err(error) => yaml::yaml_to_json(text)
                .ok()
                .filter(is_openapi_document)
                .ok_or_else(|| format!("It looks like JSON, but is not: {error}."))?,
        };
        if json.pointer("/log/entries").is_some() {
            return Ok(ImportInput::Har(json));
        }
        if is_openapi_document(&json) {
            return Ok(ImportInput::OpenApi(json));
        }
        if json.get("item").is_some() && json.get("info").is_some() {
            return Err("This is a Postman collection. Convert it: in Postman, choose Code and \
                        cURL for each request, or record its run as a HAR file."
                .into());
        }
        return Err("The JSON is neither a HAR file (log.entries) nor an OpenAPI document \
                    (openapi, paths)."
            .into());
    }
    if is_openapi_yaml(text) {
        let document = yaml::yaml_to_json(text)
            .map_err(|error| format!("This OpenAPI document is not valid YAML: {error}."))?;
        return Ok(ImportInput::OpenApi(document));
    }
    // An OpenAPI document may begin with other fields whose text mentions curl.
    let is_version_line = |line: &str| line.starts_with("openapi:") || line.starts_with("swagger:");
    if text.lines().any(is_version_line)
        && let Some(document) = yaml::yaml_to_json(text).ok().filter(is_openapi_document)
    {
        return Ok(ImportInput::OpenApi(document));
    }
    Ok(ImportInput::Commands(text))
}

fn is_openapi_document(document: &Value) -> bool {
    document.get("openapi").is_some() || document.get("swagger").is_some()
}

/// Whether a text is an OpenAPI document in YAML. A curl command may send one as its body, so the
/// document has to begin before the first command.
fn is_openapi_yaml(text: &str) -> bool {
    let mut lines = text.lines().filter(|line| !line.starts_with('#'));
    let first = lines.find(|line| {
        let key = line.split(':').next().map(|key| key.trim_matches(['"', '\'']));
        let is_key = line.contains(':') && matches!(key, Some("openapi" | "swagger"));
        is_key || line.split_whitespace().any(is_curl_program)
    });
    first.is_some_and(|line| !line.split_whitespace().any(is_curl_program))
}
