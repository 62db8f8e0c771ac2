//! Imports OpenAPI documents (2.0 and 3.x): makes one request per operation, with examples for its
//! parameters. The last parameter of a path becomes the key. A body is the document's example, or
//! is made from its schema.

mod path;
mod relations;
mod request;
mod sample;

use fwit_plan::protocol::file::AuthSpec;
use fwit_plan::protocol::{HttpMethod, MAX_OPERATIONS, percent_decode};
use fwit_plan::secret::letters_in_lower_case;
use fwit_plan::url_parts::has_scheme;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::request::build_request;
use crate::id_names::is_key_container_name;
use crate::imported_request::{ImportedRequest, RequestsAndNotes};
use crate::notes::{NoteKind, Notes};
use crate::risk::find_account_risk;
use crate::service_filter;
use crate::urls::{OriginAndPath, parse_http_url};

/// The operations of a document, in its order.
pub(crate) fn list_operations(document: &Value) -> Result<Vec<OperationChoice>, String> {
    Ok(find_operations(document, &mut Notes::default())?
        .into_iter()
        .map(|found| found.choice)
        .collect())
}

/// Reads the selected operations of a document.
pub(crate) fn collect_openapi_requests(
    document: &Value,
    only: &[String],
) -> Result<RequestsAndNotes, String> {
    let mut notes = Notes::default();
    notes.extend(external_ref_notes(document));
    let all = find_operations(document, &mut notes)?;
    let selected = select_operations(all, only, &mut notes)?;
    let collections = relations::find_collections(document, &selected);

    let mut requests = Vec::new();
    let mut examples = Vec::new();
    for operation in &selected {
        requests.push(build_request(document, operation, &collections, &mut examples, &mut notes));
    }
    keep_one_login(&mut requests);

    examples.sort_unstable();
    examples.dedup();
    if !examples.is_empty() {
        notes.push(format!(
            "Replace these example values in the paths by your own: {}.",
            examples.join(", ")
        ));
    }
    Ok((service_filter::keep_main_service_requests(requests, &mut notes), notes))
}

/// Only the first login stays one. Without requests that need its token, it too is an operation
/// like any other.
fn keep_one_login(requests: &mut [ImportedRequest]) {
    let is_token_needed = requests.iter().any(|request| {
        request.token.is_none() && request.auth.as_ref().is_some_and(|auth| !auth.basic)
    });
    let mut logins = requests.iter_mut().filter(|request| request.token.is_some());
    if is_token_needed {
        logins.next();
    }
    for request in logins {
        request.token = None;
    }
}

/// An operation that the user can choose.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationChoice {
    /// Method and path: `GET /pets/{id}`.
    pub label: String,
    /// Its `operationId`; may be empty.
    pub id: String,
    /// Why it is off by default: `deletes a collection`.
    pub risk: Option<String>,
}

struct DocumentedOperation<'a> {
    choice: OperationChoice,
    method: HttpMethod,
    path: &'a str,
    /// The path's entry in the document.
    item: &'a Value,
    operation: &'a Value,
}

fn find_operations<'a>(
    document: &'a Value,
    notes: &mut Notes,
) -> Result<Vec<DocumentedOperation<'a>>, String> {
    let paths = document
        .get("paths")
        .and_then(Value::as_object)
        .ok_or("The OpenAPI document has no paths.")?;
    let mut found = Vec::new();
    for (path, item) in paths {
        let item = resolve_ref(document, item);
        for (method_name, operation) in list_path_operations(item) {
            let Some(method) =
                HttpMethod::ALL.into_iter().find(|m| m.name().eq_ignore_ascii_case(method_name))
            else {
                let method = method_name.to_ascii_uppercase();
                notes.push(format!("{method} {path} was left out: fwit does not send {method}."));
                continue;
            };
            let choice = OperationChoice {
                label: format!("{} {path}", method.name()),
                id: operation.get("operationId").and_then(Value::as_str).unwrap_or_default().into(),
                risk: find_risk(method, path, operation).map(Into::into),
            };
            found.push(DocumentedOperation { choice, method, path, item, operation });
        }
    }
    Ok(found)
}

/// The methods of a path with their operations. Its other fields are no objects, or are extensions.
fn list_path_operations(item: &Value) -> impl Iterator<Item = (&String, &Value)> {
    /// Since OpenAPI 3.2, it has the operations of all other methods.
    const OTHER_METHODS: &str = "additionalOperations";
    let fields = [item, &item[OTHER_METHODS]].into_iter().filter_map(Value::as_object).flatten();
    fields.filter(|(name, value)| {
        let is_method = HttpMethod::ALL.iter().any(|it| it.name().eq_ignore_ascii_case(name));
        is_method || value.is_object() && *name != OTHER_METHODS && !name.starts_with("x-")
    })
}

/// Words in the path or the tags of a write that administers a system.
const ADMINISTRATIVE_WORDS: [&str; 27] = [
    "actuator",
    "admin",
    "administration",
    "backup",
    "cluster",
    "drain",
    "drop",
    "eviction",
    "failover",
    "flush",
    "maintenance",
    "manage",
    "management",
    "namespaces",
    "nodes",
    "purge",
    "reboot",
    "reload",
    "reset",
    "restart",
    "restore",
    "seal",
    "shutdown",
    "sys",
    "system",
    "truncate",
    "upgrade",
];

/// Path segments that run commands or open streams, with any method.
const INTERACTIVE_SEGMENTS: [&str; 5] = ["attach", "exec", "portforward", "proxy", "watch"];

/// Recognizes the documented operations that could destroy data or disturb a system.
fn find_risk(method: HttpMethod, path: &str, operation: &Value) -> Option<&'static str> {
    let path = path.to_ascii_lowercase();
    let segments: Vec<&str> = path.split('/').filter(|segment| !segment.is_empty()).collect();
    let id = operation.get("operationId").and_then(Value::as_str).unwrap_or_default();
    let id = letters_in_lower_case(id);
    let is_bulk_delete = ["deleteall", "deletebyquery", "deletemany", "bulkdelete"]
        .iter()
        .any(|name| id.contains(name));
    if method == HttpMethod::Delete && addresses_collection(&segments) || is_bulk_delete {
        Some("deletes a collection")
    } else if segments.iter().any(|segment| INTERACTIVE_SEGMENTS.contains(segment)) {
        Some("runs commands or opens a stream")
    } else if method.has_body() && is_administrative(&segments, operation) {
        Some("administers the system")
    } else {
        find_account_risk(method, &path)
    }
}

fn is_parameter(segment: &str) -> bool {
    segment.contains('{')
}

/// Whether a path names many records, and not a single one.
fn addresses_collection(segments: &[&str]) -> bool {
    match segments {
        [.., parent, last] if is_parameter(last) => {
            is_key_container_name(last.trim_matches(['{', '}']))
                || !is_parameter(parent) && is_key_container_name(parent)
        }
        [last] if is_parameter(last) => is_key_container_name(last.trim_matches(['{', '}'])),
        // A delete below an item updates that item.
        [.., item, _] if is_parameter(item) => is_key_container_name(item.trim_matches(['{', '}'])),
        _ => true,
    }
}

/// Whether the fixed segments of a path, or the operation's tags, suggest administration.
fn is_administrative(segments: &[&str], operation: &Value) -> bool {
    // `/namespaces/{namespace}/pods` only uses a namespace.
    let is_parent = |index: usize| segments[index] == "namespaces" && index + 2 < segments.len();
    let tags = operation
        .get("tags")
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .filter_map(Value::as_str);
    let names = segments
        .iter()
        .enumerate()
        .filter(|(index, segment)| !is_parameter(segment) && !is_parent(*index));
    let mut words = names
        .map(|(_, segment)| *segment)
        .chain(tags)
        .flat_map(|text| text.split(|c: char| !c.is_alphanumeric()));
    words.any(|word| ADMINISTRATIVE_WORDS.iter().any(|known| known.eq_ignore_ascii_case(word)))
}

/// Maximum number of external files that notes mention.
const MAX_REPORTED_FILES: usize = 5;

/// Notes on the other files to which a document refers.
fn external_ref_notes(document: &Value) -> Vec<String> {
    let mut files = Vec::new();
    let mut pending = vec![document];
    while let Some(value) = pending.pop() {
        match value {
            Value::Array(list) => pending.extend(list),
            Value::Object(fields) => {
                let target = fields.get("$ref").and_then(Value::as_str).unwrap_or("#");
                let file = target.split('#').next().unwrap_or_default();
                if !file.is_empty() && !files.contains(&file) && files.len() < MAX_REPORTED_FILES {
                    files.push(file);
                }
                pending.extend(fields.values());
            }
            _ => {}
        }
    }
    files.sort_unstable();
    let note = |file: &&str| {
        format!("What is in {file} was left out: join the files of the description into one first.")
    };
    files.iter().map(note).collect()
}

/// Maximum number of operations that a note names.
const MAX_NAMED_OPERATIONS: usize = 5;

/// The operations that `only` selects, or without patterns all harmless ones. A risky operation
/// must be named in full.
fn select_operations<'a>(
    all: Vec<DocumentedOperation<'a>>,
    only: &[String],
    notes: &mut Notes,
) -> Result<Vec<DocumentedOperation<'a>>, String> {
    let matches = |pattern: &str, found: &DocumentedOperation| {
        [&found.choice.label, &found.choice.id, found.path]
            .iter()
            .any(|name| matches_pattern(pattern, name))
    };
    if let Some(pattern) =
        only.iter().find(|pattern| !all.iter().any(|found| matches(pattern, found)))
    {
        return Err(format!(
            "No operation matches “{pattern}”. Write an operation's ID, a path, or both method and path; --list shows them."
        ));
    }
    let requested = all
        .into_iter()
        .filter(|found| only.is_empty() || only.iter().any(|pattern| matches(pattern, found)));
    let is_named = |choice: &OperationChoice| {
        only.iter().any(|name| *name == choice.label || *name == choice.id)
    };
    let (selected, risky): (Vec<_>, Vec<_>) =
        requested.partition(|found| found.choice.risk.is_none() || is_named(&found.choice));
    if selected.len() > MAX_OPERATIONS {
        return Err(format!(
            "{} operations are too many: a protocol has up to {MAX_OPERATIONS}. Choose some, in the terminal with --only; --list shows them.",
            selected.len()
        ));
    }
    if !risky.is_empty() {
        let describe = |found: &DocumentedOperation| {
            format!("{} ({})", found.choice.label, found.choice.risk.as_deref().unwrap_or_default())
        };
        let named: Vec<String> = risky.iter().take(MAX_NAMED_OPERATIONS).map(describe).collect();
        let more = risky.len() - named.len();
        let more =
            if more > 0 { format!(" and {more} more, which --list shows") } else { String::new() };
        notes.push_front(NoteKind::Other, format!(
            "Left out as dangerous: {}{more}. To include one, name its method and path with --only.",
            named.join(", ")
        ));
    }
    Ok(selected)
}

/// `*` in the pattern matches any text.
fn matches_pattern(pattern: &str, text: &str) -> bool {
    let Some((start, pattern)) = pattern.split_once('*') else { return pattern == text };
    let (middle, end) = pattern.rsplit_once('*').unwrap_or(("", pattern));
    let rest = text.strip_prefix(start).and_then(|rest| rest.strip_suffix(end));
    rest.and_then(|rest| {
        middle.split('*').try_fold(rest, |rest, part| Some(rest.split_once(part)?.1))
    })
    .is_some()
}

/// A note names this many of the servers that are not used.
const MAX_OTHER_SERVERS: usize = 5;
const NO_SERVER_NOTE: &str = "The description does not name the cluster's address: type it.";

#[derive(Default)]
struct Server {
    /// Empty if the user has to type it.
    origin: String,
    /// Begins with `/` and ends without one, unless it is empty.
    base_path: String,
}

/// `servers`: those of the operation, of its path and of the document.
fn first_server(document: &Value, servers: [Option<&Value>; 3], notes: &mut Notes) -> Server {
    let list = servers.into_iter().flatten().find_map(Value::as_array);
    let server = list.and_then(|list| list.first());
    let get_str = |at: &str| document.pointer(at).and_then(Value::as_str);
    let Some(url) = server.and_then(|server| server.get("url")).and_then(Value::as_str) else {
        let scheme = get_str("/schemes/0").unwrap_or("http");
        let origin = get_str("/host").map(|host| format!("{scheme}://{host}")).unwrap_or_default();
        if origin.is_empty() {
            notes.push(NO_SERVER_NOTE.into());
        }
        return Server {
            origin,
            base_path: normalize_base_path(get_str("/basePath").unwrap_or_default()),
        };
    };
    let variables = server.and_then(|server| server.get("variables")).and_then(Value::as_object);
    let mut url = url.trim().to_string();
    for (name, variable) in variables.into_iter().flatten() {
        let value = variable.get("default").or_else(|| variable.pointer("/enum/0"));
        let text = match value {
            Some(Value::String(text)) => text.clone(),
            Some(value) => value.to_string(),
            None => continue,
        };
        url = url.replace(&format!("{{{name}}}"), &text);
    }
    if url.starts_with("//") {
        url.insert_str(0, "http:");
    }
    // `localhost:8080/api` lacks the scheme.
    if url.split('/').next().is_some_and(|host| host.contains(':')) && !has_scheme(&url) {
        url.insert_str(0, "http://");
    }
    if !has_scheme(&url) {
        notes.push(NO_SERVER_NOTE.into());
        return Server {
            origin: String::new(),
            base_path: normalize_base_path(url.trim_start_matches('.')),
        };
    }
    let others = list.into_iter().flatten().skip(1);
    let others: Vec<&str> =
        others.filter_map(|server| server.get("url")?.as_str()).take(MAX_OTHER_SERVERS).collect();
    if !others.is_empty() {
        notes.push(format!(
            "The description has several servers. {url} is used, and not {}.",
            others.join(" or ")
        ));
    }
    match parse_http_url(&url) {
        Some(OriginAndPath { origin, path }) if origin.contains(['{', '}']) => {
            notes.push(format!("{origin} has a part to fill in: type the cluster's address."));
            Server { origin: String::new(), base_path: normalize_base_path(&path) }
        }
        Some(OriginAndPath { origin, path }) => {
            Server { origin, base_path: normalize_base_path(&path) }
        }
        None => Server::default(),
    }
}

/// A path that begins with `/` and ends without one.
fn normalize_base_path(path: &str) -> String {
    let path = path.trim_matches('/');
    if path.is_empty() { String::new() } else { format!("/{path}") }
}

/// How an operation's API key is sent. `None` if it needs none, or if fwit can't send it.
fn operation_auth(document: &Value, operation: &Value, notes: &mut Notes) -> Option<AuthSpec> {
    let schemes =
        document.pointer("/components/securitySchemes").or(document.get("securityDefinitions"));
    let parse = |name: &String| match schemes.and_then(|schemes| schemes.get(name)) {
        Some(scheme) => parse_security_scheme(resolve_ref(document, scheme)),
        None => Err(format!("The API wants the credentials {name}, but does not define them.")),
    };
    let requirements =
        operation.get("security").or(document.get("security")).and_then(Value::as_array);
    // One requirement is enough, but it needs all of its schemes.
    let requirements: Vec<Vec<_>> = match requirements {
        Some(list) => list
            .iter()
            .filter_map(Value::as_object)
            .map(|it| it.keys().map(parse).collect())
            .collect(),
        // Documents often define a scheme, and don't say where it is used.
        None => schemes?.as_object()?.keys().map(|name| vec![parse(name)]).collect(),
    };
    let best = requirements
        .into_iter()
        .filter(|needed| !needed.is_empty())
        .min_by_key(|needed| (needed.iter().all(Result::is_err), needed.len()))?;
    let mut found: Option<AuthSpec> = None;
    for scheme in best {
        match (scheme, &found) {
            (Err(note), _) => notes.push(note),
            (Ok(auth), None) => found = Some(auth),
            (Ok(auth), Some(key)) if auth == *key => {}
            (Ok(AuthSpec { header, .. }), Some(key)) => notes.push(format!(
                "The API wants the header {header} beside {}. It was left out: add it with -H.",
                key.header
            )),
        }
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

fn has_location(parameter: &Value, location: &str) -> bool {
    parameter.get("in").and_then(Value::as_str) == Some(location)
}

fn is_required(parameter: &Value) -> bool {
    parameter.get("required").and_then(Value::as_bool) == Some(true)
}

fn parameter_name(parameter: &Value) -> Option<&str> {
    parameter.get("name").and_then(Value::as_str)
}

/// The parameters of an operation and of its path. The operation's replace those of the same name.
fn merge_path_and_operation_parameters<'a>(
    document: &'a Value,
    path_parameters: Option<&'a Value>,
    operation: &'a Value,
) -> Vec<&'a Value> {
    let mut found: Vec<&Value> = Vec::new();
    let lists = [path_parameters, operation.get("parameters")].into_iter().flatten();
    for parameter in lists.filter_map(Value::as_array).flatten() {
        let parameter = resolve_ref(document, parameter);
        let same = |known: &&mut &Value| {
            ["name", "in"].iter().all(|field| known.get(field) == parameter.get(field))
        };
        match found.iter_mut().find(same) {
            Some(known) => *known = parameter,
            None => found.push(parameter),
        }
    }
    found
}

/// Maximum length of a chain of references.
const MAX_REF_HOPS: u32 = 50;

/// Follows a `$ref` within the document, also through other references.
fn resolve_ref<'a>(document: &'a Value, value: &'a Value) -> &'a Value {
    let mut value = value;
    for _ in 0..MAX_REF_HOPS {
        let target = value.get("$ref").and_then(Value::as_str).and_then(|r| r.strip_prefix('#'));
        match target.and_then(|pointer| document.pointer(&percent_decode(pointer))) {
            Some(next) => value = next,
            None => break,
        }
    }
    value
}

#[cfg(test)]
mod tests;
