//! Builds a protocol from curl commands, a HAR file or an OpenAPI document.
//!
//! The result is a draft for the user to edit: operations, each with its request. Placeholders for
//! keys and values are inserted where they clearly belong. Otherwise the request is unchanged.

mod auth;
mod curl;
mod har;
mod multipart;
mod openapi;
mod request;
mod service_filter;
mod shell;
mod urls;
mod yaml;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::file::{
    AuthSpec, KeySelectionSpec, OperationSpec, PROTOCOL_FORMAT_VERSION, ProtocolFile,
    protocol_format_name,
};
use super::types::{HttpMethod, KeyPool, OperationKind};

/// A protocol can't have more operations, so no more are imported.
const MAX_OPERATIONS: usize = 64;
/// Limits of a JSON document. A parsed object needs about 650 bytes, another value up to 100.
const MAX_JSON_OBJECTS: usize = 1_000_000;
const MAX_JSON_VALUES: usize = 4_000_000;

/// Final path segments of endpoints that read with POST, because the request has a body. Those that
/// begin with `_` are Elasticsearch's, and accept GET as well.
const SEARCH_ENDPOINTS: [&str; 9] =
    ["_count", "_mget", "_msearch", "_search", "count", "find", "query", "range", "search"];

/// Private-use characters that enclose a variable's name. Input is assumed not to contain them.
const VARIABLE_MARKERS: [char; 2] = ['\u{e000}', '\u{e001}'];
/// The value placeholder, and the marker that stands in for it until other placeholders are
/// escaped.
const VALUE_PLACEHOLDER: &str = "${value}";
const VALUE_MARKER: &str = "\u{e000}\u{e001}";

/// The result of an import.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImportedProtocol {
    /// The protocol.
    pub file: ProtocolFile,
    /// The base URLs of the nodes in the text, without duplicates.
    pub nodes: Vec<String>,
    /// What was left out, and why: one sentence each.
    pub notes: Vec<String>,
}

/// A request as found in a command, a recording or a document.
#[derive(Clone, Debug, Default)]
struct ImportedRequest {
    method: Option<HttpMethod>,
    /// `http://host:port`; empty if the text has none.
    origin: String,
    path: String,
    headers: Vec<(String, String)>,
    body: Option<String>,
    /// How the API key is sent, according to an API description.
    auth: Option<AuthSpec>,
    /// The operation's name in the source, if any.
    name: String,
}

/// Builds a protocol from curl commands, a HAR file's JSON, or an OpenAPI document (JSON or YAML).
/// The format is detected from the text.
///
/// # Errors
/// The text has none of these formats, or no request. The error is a full sentence.
pub fn import_protocol(text: &str) -> Result<ImportedProtocol, String> {
    let text = text.trim_start_matches('\u{feff}').trim();
    if text.is_empty() {
        return Err(
            "The input is empty: paste curl commands, or open a HAR or OpenAPI file.".into()
        );
    }
    if text.starts_with('{') {
        check_json_size(text)?;
        let json: Value = match crate::json::parse_json(text.as_bytes()) {
            Ok(json) => json,
            // YAML may begin with a brace too.
            Err(error) => yaml::yaml_to_json(text)
                .ok()
                .filter(is_openapi_document)
                .ok_or_else(|| format!("It looks like JSON, but is not: {error}."))?,
        };
        if json.pointer("/log/entries").is_some() {
            return build_protocol("From a HAR file", har::import_har(&json)?);
        }
        if is_openapi_document(&json) {
            return import_openapi(&json);
        }
        return Err("The JSON is neither a HAR file (log.entries) nor an OpenAPI document \
                    (openapi, paths)."
            .into());
    }
    if is_openapi_yaml(text) {
        let document = yaml::yaml_to_json(text)
            .map_err(|error| format!("This OpenAPI document is not valid YAML: {error}."))?;
        return import_openapi(&document);
    }
    // An OpenAPI document may begin with other fields whose text mentions curl.
    let is_version_line = |line: &str| line.starts_with("openapi:") || line.starts_with("swagger:");
    if text.lines().any(is_version_line)
        && let Some(document) = yaml::yaml_to_json(text).ok().filter(is_openapi_document)
    {
        return import_openapi(&document);
    }
    build_protocol("From curl", curl::import_curl_commands(text)?)
}

/// Rejects a document before parsing if its values would need more than about 1 GB.
fn check_json_size(text: &str) -> Result<(), String> {
    let (mut objects, mut values, mut in_string) = (0, 0, false);
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => drop(bytes.next()),
            b'"' => in_string = !in_string,
            b'{' if !in_string => objects += 1,
            b'[' | b',' if !in_string => values += 1,
            _ => {}
        }
        if objects > MAX_JSON_OBJECTS || values > MAX_JSON_VALUES {
            return Err(format!(
                "This JSON document is too large: it has more than {MAX_JSON_OBJECTS} objects or \
                 {MAX_JSON_VALUES} values. Remove the paths or entries that the test does not need."
            ));
        }
    }
    Ok(())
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
        is_key || line.split_whitespace().any(shell::is_curl_program)
    });
    first.is_some_and(|line| !line.split_whitespace().any(shell::is_curl_program))
}

fn import_openapi(document: &Value) -> Result<ImportedProtocol, String> {
    let title = document.pointer("/info/title").and_then(Value::as_str).unwrap_or("My API");
    build_protocol(title, openapi::collect_openapi_requests(document)?)
}

/// Requests, and notes on what was left out.
type RequestsAndNotes = (Vec<ImportedRequest>, Vec<String>);

fn build_protocol(
    title: &str,
    (requests, mut notes): RequestsAndNotes,
) -> Result<ImportedProtocol, String> {
    if requests.is_empty() {
        let error = notes.first().cloned().unwrap_or_default();
        return Err(format!("It contains no request that a page can send. {error}").trim().into());
    }
    let mut nodes = Vec::new();
    let mut keys = auth::AuthHeaderCounts::default();
    let (mut names, mut seen) = (BTreeSet::new(), BTreeSet::new());
    let mut operations: Vec<OperationSpec> = Vec::new();
    for raw in requests {
        if !raw.origin.is_empty() && !nodes.contains(&raw.origin) {
            nodes.push(raw.origin.clone());
        }
        let has_body = raw.body.as_ref().is_some_and(|body| !body.is_empty());
        let last = last_path_segment(&raw.path);
        let is_search = SEARCH_ENDPOINTS.contains(&last);
        let method = match raw.method {
            Some(HttpMethod::Get) if has_body && is_search && last.starts_with('_') => {
                notes.push(format!(
                    "A browser sends no body with GET: {} is sent with POST instead.",
                    raw.path
                ));
                HttpMethod::Post
            }
            Some(method) => method,
            None if raw.body.is_some() => HttpMethod::Post,
            None => HttpMethod::Get,
        };
        // Recordings often have the same request several times.
        if !seen.insert((method.name(), raw.path.clone(), raw.body.clone())) {
            continue;
        }
        if operations.len() == MAX_OPERATIONS {
            notes.push(format!("Only the first {MAX_OPERATIONS} operations were taken."));
            break;
        }
        let raw =
            ImportedRequest { path: urls::encode_and_redact_path(&raw.path, &mut notes), ..raw };
        let request = request::to_redacted_request_spec(method, &raw, &mut keys, &mut notes);
        let reads = !method.has_body() || method == HttpMethod::Post && is_search;
        let uses = |placeholder: &str| {
            let body =
                request.body.as_ref().map(crate::json::to_compact_string).unwrap_or_default();
            request.path.contains(placeholder) || body.contains(placeholder)
        };
        let key = match method {
            HttpMethod::Delete if uses("${key") => KeySelectionSpec::Forget,
            _ if reads && uses("${key") => KeySelectionSpec::Known,
            _ => KeySelectionSpec::Any,
        };
        operations.push(OperationSpec {
            name: unique_operation_name(&raw, method, &mut names),
            kind: if reads { OperationKind::Read } else { OperationKind::Write },
            key,
            pool: if uses("${key") { KeyPool::Values } else { KeyPool::None },
            request,
            response_rules: Vec::new(),
            value: None,
            linearizable: false,
            version_at: None,
        });
    }
    if let Some(key) = find_hard_coded_item_key(&operations) {
        let text = format!(
            "Each operation always uses the same key, such as “{key}”. Write ${{key}} in its place, so \
             that requests use different ones."
        );
        notes.insert(0, text);
    }
    let auth = keys.into_most_common(&mut notes);
    let mut seen = BTreeSet::new();
    notes.retain(|note| seen.insert(note.clone()));
    let title: String = title.chars().take(60).collect();
    let file = ProtocolFile {
        format: protocol_format_name(),
        version: PROTOCOL_FORMAT_VERSION,
        title: if title.trim().is_empty() { "My API".into() } else { title },
        tested: String::new(),
        notes: String::new(),
        headers: BTreeMap::new(),
        auth,
        spare_parameter: None,
        operations,
        response_rules: Vec::new(),
        hint: None,
        request_id: None,
        leader: None,
        events: None,
        vitals: None,
        faults: Vec::new(),
    };
    Ok(ImportedProtocol { file, nodes, notes })
}

/// The apparent hard-coded key, if no operation has a key placeholder: the last segment of a path
/// that ends in a number, or that several methods use.
fn find_hard_coded_item_key(operations: &[OperationSpec]) -> Option<&str> {
    if operations.iter().any(|operation| operation.pool != KeyPool::None) {
        return None;
    }
    // GET and POST share the URL of a collection.
    let item_operations = operations.iter().filter(|o| o.request.method != HttpMethod::Post);
    let paths: Vec<&str> = item_operations.map(|o| o.request.path.as_str()).collect();
    let is_key = |path: &&&str| {
        let last = last_path_segment(path);
        let is_version = last.starts_with('v') && last.len() < 4;
        let is_numbered = last.ends_with(|c: char| c.is_ascii_digit()) && !is_version;
        let is_shared = paths.iter().filter(|other| *other == *path).count() > 1;
        let depth = path.matches('/').count();
        !last.is_empty() && depth > 1 && (is_numbered || is_shared)
    };
    paths.iter().find(is_key).map(|path| last_path_segment(path))
}

/// The last segment of a path, without the query.
fn last_path_segment(path: &str) -> &str {
    let path = path.split('?').next().unwrap_or_default();
    path.rsplit('/').next().unwrap_or_default()
}

/// An unused name for an operation: that in the source, or one made from method and path.
fn unique_operation_name(
    raw: &ImportedRequest,
    method: HttpMethod,
    used_names: &mut BTreeSet<String>,
) -> String {
    let path = raw.path.split(['?', '#']).next().unwrap_or_default();
    let last = path.rsplit('/').find(|part| !part.is_empty() && !part.contains("${"));
    let base = if raw.name.trim().is_empty() {
        format!("{}_{}", method.name(), last.unwrap_or("root"))
    } else {
        raw.name.clone()
    };
    let (mut name, mut before) = (String::new(), ' ');
    for c in base.chars() {
        // `listPets` becomes `list_pets`.
        if c.is_ascii_uppercase() && before.is_ascii_lowercase() {
            name.push('_');
        }
        before = c;
        match c.to_ascii_lowercase() {
            c if c.is_ascii_alphanumeric() => name.push(c),
            _ if !name.is_empty() && !name.ends_with('_') => name.push('_'),
            _ => {}
        }
    }
    let name = name.trim_matches('_');
    let name: String = name.chars().take(50).collect();
    let name = if name.starts_with(|c: char| c.is_ascii_lowercase()) {
        name
    } else {
        format!("op_{name}")
    };
    let numbered = (2..).map(|i| format!("{name}_{i}"));
    let free = std::iter::once(name.clone()).chain(numbered).find(|n| !used_names.contains(n));
    let free = free.unwrap_or(name);
    used_names.insert(free.clone());
    free
}

/// Escapes `${` so that it is not read as a placeholder. `${key}` and `${value}` are kept, because
/// users write them on purpose.
fn escape_unintended_placeholders(text: &str) -> String {
    let escaped = text.replace("${", "${$}{");
    escaped.replace("${$}{key}", "${key}").replace("${$}{value}", VALUE_PLACEHOLDER)
}

#[cfg(test)]
mod tests {
    use super::super::compile_protocol;
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn imports_openapi_yaml() {
        let text = "# Lamps\n---\n'openapi': 3.0.3\ninfo: {title: Lamps, version: '1'}\nservers:\n\
            - url: http://127.0.0.1:7101\nx-common: &ok\n  200: {description: yes}\npaths:\n  \
            /lamps/{id}:\n    parameters:\n    - {name: id, in: path, required: true, schema: {type: \
            integer}}\n    get: {operationId: getLamp, responses: *ok}\n    delete:\n      \
            operationId: dropLamp\n      description: >\n        Folded,\n        and long.\n      \
            responses: *ok\n";
        let imported = import_protocol(text).unwrap();
        assert_eq!(
            (imported.file.title.as_str(), imported.nodes),
            ("Lamps", vec!["http://127.0.0.1:7101".into()])
        );
        let names: Vec<_> = imported.file.operations.iter().map(|o| o.name.as_str()).collect();
        assert_eq!(names.len(), 2, "{names:?}");
    }

    #[test]
    fn rejects_yaml_alias_bomb() {
        let mut text = "openapi: 3.0.0\na0: &a0 [x, x, x, x, x, x, x, x, x, x]\n".to_string();
        for i in 1..12 {
            let list = vec![format!("*a{}", i - 1); 10].join(", ");
            text += &format!("a{i}: &a{i} [{list}]\n");
        }
        let error = import_protocol(&text).unwrap_err();
        assert!(error.contains("not valid YAML"), "{error}");
    }

    #[test]
    fn errors_match_the_detected_format() {
        for (text, expected) in [
            ("", "is empty"),
            ("{", "is not: "),
            ("{}", "neither a HAR"),
            ("openapi: 3.0.0\n", "has no paths"),
            ("openapi: 3.0.0\n  x: [\n", "not valid YAML"),
            ("hello", "no curl command"),
            (r#"{"log":{"entries":[]}}"#, "no request"),
        ] {
            let error = import_protocol(text).unwrap_err();
            assert!(error.contains(expected), "{text}: {error}");
        }
    }

    #[test]
    fn strips_secrets_from_custom_headers_and_queries() {
        let text =
            "curl -H 'X-Vault-Token: s3cret' 'http://a:1/x?api_key=s3cret&key=k&q={\"a\":\"b c\"}'";
        let imported = import_protocol(text).unwrap();
        let json = crate::json::to_compact_string(&imported.file);
        assert!(!json.contains("s3cret"), "{json}");
        let path = &imported.file.operations[0].request.path;
        assert_eq!(path, "/x?api_key=&key=k&q=%7B%22a%22:%22b%20c%22%7D");
        assert!(compile_protocol("custom", imported.file).is_ok() && imported.notes.len() == 2);
    }

    #[test]
    fn strips_api_key_but_keeps_its_header_name() {
        let text = "curl -H 'Authorization: Bearer s3cret' http://a:1/x\ncurl -u u:p http://a:1/y";
        let imported = import_protocol(text).unwrap();
        let auth = imported.file.auth.clone().unwrap();
        assert_eq!((auth.header.as_str(), auth.prefix.as_str()), ("Authorization", "Bearer "));
        let json = crate::json::to_compact_string(&imported.file);
        assert!(!json.contains("s3cret") && !json.contains("u:p"), "{json}");
        assert!(imported.notes[0].contains("API key"), "{:?}", imported.notes);
    }

    proptest! {
        #[test]
        fn arbitrary_input_gives_a_protocol_or_an_error(
            words in prop::collection::vec(
                "curl|-X|POST|-d|[$]\\(|`|\\)|<<E|\\||[{]a,b[}]|'|\"|\\\\|http://a:1/b\\?c=d|-H|A: b|\n|--data-urlencode|x=y|-G|\\PC{0,6}",
                0..14,
            )
        ) {
            // Headers or placeholders from the source may be invalid. The form then reports them.
            if let Ok(imported) = import_protocol(&words.join(" "))
                && let Err(problems) = compile_protocol("custom", imported.file)
            {
                prop_assert!(!problems.is_empty());
            }
        }
    }

    #[test]
    fn rejects_oversized_json_before_parsing() {
        let document = |item: &str, count| format!("{{\"openapi\":[{}", item.repeat(count));
        for text in [document("{},", MAX_JSON_OBJECTS), document("0,", MAX_JSON_VALUES)] {
            assert!(import_protocol(&text).unwrap_err().contains("too large"));
        }
        let in_string = format!("{{\"a\":\"\\\"{}\"}}", "{".repeat(MAX_JSON_OBJECTS + 1));
        assert_eq!(check_json_size(&in_string), Ok(()));
    }
}
