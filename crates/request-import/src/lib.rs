//! Builds a protocol from curl commands, a HAR file or an OpenAPI document.
//!
//! The result is a draft for the user to edit: operations, each with its request. Placeholders for
//! keys and values are inserted where they clearly belong. Otherwise the request is unchanged.

mod auth;
mod cookies;
mod curl;
mod existing_records;
mod flow;
mod graphql;
mod har;
mod har_responses;
mod login;
mod mask;
mod multipart;
mod notes;
mod openapi;
mod plain_urls;
mod references;
mod request;
mod response_variables;
mod service_filter;
mod shell;
mod source_comparison;
mod urls;
#[cfg(test)]
mod workflow_tests;

use crate::notes::{NoteKind, Notes};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde_json::Value;

pub use auth::{ImportedCredentials, auth_spec_from_header};
pub use cookies::PastedCookies;
pub use flow::USERS_FILE;
use flow::recording::RecordedResponse;
use fwit_plan::protocol::MAX_OPERATIONS;
use fwit_plan::protocol::edit::{is_literal_id, known_key_selection, unique_operation_name};
use fwit_plan::protocol::file::{
    AuthSpec, CaptureSpec, KeySelectionSpec, NO_POOL, OperationSpec, ProtocolFile, RequestSpec,
    VALUES_POOL,
};
use fwit_plan::protocol::is_request_placeholder;
use fwit_plan::protocol::{HttpMethod, OperationKind};
use fwit_plan::secret::is_secret_name;
use fwit_plan::yaml;
pub use mask::SECRET_MASK;
pub use openapi::OperationChoice;
pub use plain_urls::{TypedUrl, is_url, protocol_for_paths};
use response_variables::{FixedValue, RESPONSE_VARIABLE_PREFIX, ResponseVariable};
pub use urls::{UNENCODED_PASSWORD_ADVICE, has_unencoded_password};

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
    pub credentials: Option<ImportedCredentials>,
    /// The notes without those about credentials and single operations, which the form shows itself.
    pub notes_for_form: Vec<String>,
}

/// What an import makes of the order of commands or recorded requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RequestOrder {
    /// Each distinct request is an operation of the mix.
    #[default]
    Ignored,
    /// The requests are the steps of one flow.
    Kept,
}

#[derive(Clone, Debug, Default)]
pub struct ImportOptions {
    /// Selects operations of an OpenAPI document, as in [`import_selected_operations`].
    pub only: Vec<String>,
    pub cookies: PastedCookies,
    pub order: RequestOrder,
}

impl ImportedProtocol {
    fn new(
        file: ProtocolFile,
        nodes: Vec<String>,
        mut notes: Notes,
        credentials: Option<ImportedCredentials>,
    ) -> ImportedProtocol {
        request::merge_header_notes(&mut notes);
        let all_notes = notes.texts();
        notes.take(NoteKind::AsksForCredentials);
        notes.take(NoteKind::AboutOperation);
        ImportedProtocol {
            file,
            nodes,
            notes: all_notes,
            notes_for_form: notes.texts(),
            credentials,
        }
    }

    /// Whether each client logs in with a row of the data file [`USERS_FILE`].
    pub fn needs_users(&self) -> bool {
        let placeholder = format!("${{{USERS_FILE}.");
        self.file.client_setup.iter().any(|step| step.request.contains(&placeholder))
    }

    /// The writes that a run would send. fwit can't know what they do, so the user has to look.
    pub fn describe_writes(&self) -> String {
        let is_on = |spec: &&OperationSpec| spec.default_weight() > 0;
        let operations = Vec::from_iter(self.file.operations.iter().filter(is_on));
        if operations.is_empty() {
            return "All operations are off. To switch one on, set its weight to 1: in its row of the form, or in the plan's “mix”.".into();
        }
        let steps = self.file.steps().map(|step| &step.request);
        let steps = steps.filter(|request| !is_read(request.method, &request.path));
        let writes = operations.iter().filter(|spec| spec.kind != OperationKind::Read);
        let mut seen = BTreeSet::new();
        let labels = writes.map(|spec| &spec.request).chain(steps).map(RequestSpec::label);
        let labels = Vec::from_iter(labels.filter(|label| seen.insert(label.clone())));
        if labels.is_empty() {
            return "No write is switched on.".into();
        }
        format!(
            "These writes are switched on: {}. fwit can't know what they do on your server, so check each.",
            labels.join(", ")
        )
    }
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
    /// The variables that get values of its response.
    outputs: Vec<ResponseVariable>,
    /// For a login, where its response has the token.
    token: Option<CaptureSpec>,
    /// For a create, where the source shows the new ID in its response.
    id_place: Option<CaptureSpec>,
    /// For a create, the name by which other requests refer to the ID of one of its records.
    reference_name: Option<String>,
    /// Why it is off, if only the source shows that.
    risk: Option<&'static str>,
    /// Whether a browser has recorded it.
    is_recorded: bool,
    /// Whether fwit has chosen its values, from an API description.
    is_generated: bool,
    /// Whether it has cookies that are kept as the credentials.
    has_cookies: bool,
    /// The indices of the notes about it, while the commands are read.
    notes: std::ops::Range<usize>,
    /// Of a recording. It has headers and a body only for a flow.
    response: Option<Rc<RecordedResponse>>,
    /// Whether it is a step of a flow, whose headers may have the values of its pass.
    is_step: bool,
    /// Whether the command reads or writes a file of cookies.
    uses_cookie_jar: bool,
    /// For a flow, values that are generated once for this request and the later ones.
    fixed_values: Vec<FixedValue>,
}

impl ImportedRequest {
    /// Without a method in the source, curl's.
    fn method_or_default(&self) -> HttpMethod {
        self.method.unwrap_or(if self.body.is_some() { HttpMethod::Post } else { HttpMethod::Get })
    }

    /// Method and path, without the query, which may have secrets.
    fn label(&self) -> String {
        let path = self.path.split(['?', ';']).next().unwrap_or_default();
        format!("{} {path}", self.method_or_default().name())
    }

    fn header(&self, name: &str) -> Option<&str> {
        let found = self.headers.iter().find(|(other, _)| other.eq_ignore_ascii_case(name));
        found.map(|(_, value)| value.as_str())
    }

    /// Whether its path, headers or body contain this text.
    fn contains(&self, text: &str) -> bool {
        let headers = self.headers.iter().map(|(_, value)| value);
        headers.chain([&self.path]).chain(&self.body).any(|part| part.contains(text))
    }

    fn texts_mut(&mut self) -> impl Iterator<Item = &mut String> {
        self.headers
            .iter_mut()
            .map(|(_, value)| value)
            .chain([&mut self.path])
            .chain(&mut self.body)
    }
}

/// Builds a protocol from curl commands, a HAR file's JSON, or an OpenAPI document (JSON or YAML).
/// The format is detected from the text.
///
/// Of an OpenAPI document, `only` selects operations by their ID, their path, or method and path.
/// `*` matches any text. If it is empty, all harmless ones are imported.
///
/// # Errors
/// The text has none of these formats, or no request. The error is a full sentence.
pub fn import_selected_operations(text: &str, only: &[String]) -> Result<ImportedProtocol, String> {
    import_requests(text, &ImportOptions { only: only.to_vec(), ..ImportOptions::default() })
}

/// Like [`import_selected_operations`], with more options.
pub fn import_requests(text: &str, options: &ImportOptions) -> Result<ImportedProtocol, String> {
    let ImportOptions { ref only, cookies, order } = *options;
    let (title, requests) = match detect_input(text)? {
        ImportInput::OpenApi(_) if order == RequestOrder::Kept => {
            return Err(
                "An OpenAPI document has no order. A flow needs curl commands or a HAR file."
                    .into(),
            );
        }
        ImportInput::OpenApi(document) => {
            let title = document.pointer("/info/title").and_then(Value::as_str).unwrap_or("My API");
            let requests = openapi::collect_openapi_requests(&document, only)?;
            return build_protocol(title, requests, PastedCookies::LeftOut);
        }
        _ if !only.is_empty() => {
            return Err("Operations can only be selected from an OpenAPI document.".into());
        }
        ImportInput::Har(archive) => ("From a HAR file", har::import_har(&archive, order)?),
        ImportInput::Commands(text) => ("From curl", curl::import_curl_commands(text, order)?),
    };
    match order {
        RequestOrder::Ignored => build_protocol(title, requests, cookies),
        RequestOrder::Kept => flow::build_flow(title, requests, cookies),
    }
}

/// The operations of an OpenAPI document, to choose from. `None` for other formats.
pub fn list_openapi_operations(text: &str) -> Result<Option<Vec<OperationChoice>>, String> {
    match detect_input(text)? {
        ImportInput::OpenApi(document) => openapi::list_operations(&document).map(Some),
        _ => Ok(None),
    }
}

enum ImportInput<'a> {
    Commands(&'a str),
    Har(Value),
    OpenApi(Value),
}

fn detect_input(text: &str) -> Result<ImportInput<'_>, String> {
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

/// Rejects a document before parsing if its values would need more than about 1 GB.
fn check_json_size(text: &str) -> Result<(), String> {
    let mut objects = 0;
    let mut values = 0;
    let mut in_string = false;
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

/// Requests, and notes on what was left out.
type RequestsAndNotes = (Vec<ImportedRequest>, Notes);

fn build_protocol(
    title: &str,
    (mut requests, mut notes): RequestsAndNotes,
    cookies: PastedCookies,
) -> Result<ImportedProtocol, String> {
    let cookies = match cookies {
        PastedCookies::Kept => cookies::take_cookies(&mut requests),
        PastedCookies::LeftOut => None,
    };
    auth::remove_header_secrets_elsewhere(&mut requests, &mut notes);
    let variables: Vec<ResponseVariable> =
        requests.iter().flat_map(|raw| raw.outputs.clone()).collect();
    let login =
        requests.iter().position(|raw| raw.token.is_some()).map(|index| requests.remove(index));
    if requests.is_empty() {
        return Err(no_request_error(notes));
    }
    let nodes = distinct_origins(&requests);
    let mut keys = auth::AuthHeaderCounts::default();
    let mut names = BTreeSet::new();
    let mut seen = BTreeSet::new();
    let mut operations: Vec<OperationSpec> = Vec::new();
    let mut outputs = Vec::new();
    let mut id_places = BTreeMap::new();
    let mut creates = BTreeMap::new();
    let is_generated = requests.iter().any(|raw| raw.is_generated);
    let all_headers = Vec::from_iter(requests.iter().flat_map(|raw| raw.headers.clone()));
    har::note_failed_requests(&requests, &mut notes);
    let mut repeated = Vec::new();
    for raw in requests.iter().cloned() {
        let method = method_to_send(&raw, &mut notes);
        // Recordings often have the same request several times.
        let headers =
            raw.headers.iter().filter(|(name, _)| !raw.is_recorded && !is_secret_name(name));
        if !seen.insert((
            method.name(),
            raw.path.clone(),
            raw.body.clone(),
            Vec::from_iter(headers.cloned()),
        )) && raw.outputs.is_empty()
        {
            repeated.push(raw.label());
            continue;
        }
        if operations.len() == MAX_OPERATIONS {
            notes.push(format!("Only the first {MAX_OPERATIONS} operations were taken."));
            break;
        }
        let raw =
            ImportedRequest { path: urls::encode_and_redact_path(&raw.path, &mut notes), ..raw };
        let request = request::to_redacted_request_spec(method, &raw, &mut keys, &mut notes);
        let reads = is_read(method, &raw.path);
        let uses = |placeholder: &str| {
            let body =
                request.body.as_ref().map(fwit_plan::json::to_compact_string).unwrap_or_default();
            request.path.contains(placeholder) || body.contains(placeholder)
        };
        let has_key = uses("${key");
        let needs_known_key = reads || method == HttpMethod::Delete || uses("${version");
        let kind = if reads { OperationKind::Read } else { OperationKind::Write };
        let pool = if has_key { VALUES_POOL } else { NO_POOL };
        let name = unique_operation_name(&raw.name, &request, &mut names);
        let first_word = raw.body.as_deref().and_then(|body| body.split_whitespace().next());
        if !reads && first_word.is_some_and(|word| word.eq_ignore_ascii_case("select")) {
            notes.push(format!(
                "“{name}” sends a SELECT, but counts as a write. If it only reads, set its “kind” to “read”."
            ));
        }
        let reference = raw.reference_name.zip(raw.id_place.clone());
        creates.extend(reference.map(|reference| (name.clone(), reference)));
        id_places.extend(raw.id_place.map(|place| (name.clone(), place)));
        let mut operation = OperationSpec::new(name, kind, KeySelectionSpec::Any, pool, request);
        if has_key && needs_known_key {
            operation.key = known_key_selection(&operation);
        }
        operation.off_by_default = raw.risk.map(Into::into);
        graphql::adapt_operation(&mut operation, &mut notes);
        operations.push(operation);
        outputs.push(raw.outputs);
    }
    let auth = keys.into_most_common(&mut notes);

    let title = if title.trim().is_empty() { "My API" } else { title };
    let mut file = ProtocolFile { auth, ..ProtocolFile::new(title, operations.clone()) };
    response_variables::connect_operations(&mut file, outputs, &mut notes);
    if !is_generated {
        existing_records::replace_client_chosen_ids(&mut file, &mut notes);
    }
    let guess = (!is_generated).then(|| CaptureSpec::Pointer("/id".into()));
    let id_place = |name: &str| id_places.get(name).or(guess.as_ref()).cloned();
    response_variables::connect_collections(&mut file, &id_place, &mut notes);
    if let Some(key) = find_hard_coded_item_key(&file.operations) {
        let text = format!(
            "Each operation always uses the same key, such as “{key}”. Write ${{key}} in its place, so \
         that requests use different ones."
        );
        notes.0.insert(0, (NoteKind::AboutOperation, text));
    }
    let credentials = match &login {
        Some(raw @ ImportedRequest { token: Some(token), .. }) => {
            login::add_login(&mut file, raw, token.clone(), &nodes, &mut notes);
            login::find_credentials(&file, raw)
        }
        _ if file.auth == Some(cookies::cookie_auth()) => cookies,
        _ => file
            .auth
            .as_ref()
            .and_then(|auth| ImportedCredentials::from_headers(&all_headers, auth)),
    };
    existing_records::protect_existing_records(&mut file, is_generated, &mut notes);
    if is_generated {
        references::turn_off_unwritten_keys(&mut file);
    }
    references::create_referenced_records(&mut file, &creates, &mut notes);
    references::turn_off_unresolved_references(&mut file, &variables, &mut notes);
    existing_records::note_operations_that_are_off(&mut file, &mut notes);
    source_comparison::note_different_credentials(&requests, &file, &mut notes);
    if !is_generated {
        source_comparison::note_changed_operations(&operations, &repeated, &file, &mut notes);
    }
    Ok(ImportedProtocol::new(file, nodes, notes, credentials.filter(|_| !is_generated)))
}

fn no_request_error(mut notes: Notes) -> String {
    request::merge_header_notes(&mut notes);
    let reasons = notes.texts().join(" ").chars().take(400).collect::<String>();
    format!("It contains no request that a page can send. {reasons}").trim().into()
}

fn method_to_send(raw: &ImportedRequest, notes: &mut Notes) -> HttpMethod {
    let has_body = raw.body.as_ref().is_some_and(|body| !body.is_empty());
    let last = last_path_segment(&raw.path);
    let accepts_both = SEARCH_ENDPOINTS.contains(&last) && last.starts_with('_');
    if raw.method != Some(HttpMethod::Get) || !has_body || !accepts_both {
        return raw.method_or_default();
    }
    notes.push(format!(
        "A browser sends no body with GET: {} is sent with POST instead. With --native, you can set its method to GET.",
        raw.path
    ));
    HttpMethod::Post
}

fn distinct_origins(requests: &[ImportedRequest]) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let origins = requests.iter().map(|raw| &raw.origin);
    origins.filter(|origin| !origin.is_empty() && seen.insert(*origin)).cloned().collect()
}

fn is_read(method: HttpMethod, path: &str) -> bool {
    !method.has_body()
        || method == HttpMethod::Post && SEARCH_ENDPOINTS.contains(&last_path_segment(path))
}

/// The apparent hard-coded key, if no operation has a key placeholder: the last segment of a path
/// that ends in a number, or that several methods use.
fn find_hard_coded_item_key(operations: &[OperationSpec]) -> Option<&str> {
    if operations.iter().any(|operation| operation.pool != NO_POOL) {
        return None;
    }
    // GET and POST share the URL of a collection.
    let item_operations = operations.iter().filter(|o| o.request.method != HttpMethod::Post);
    let paths: Vec<&str> = item_operations.map(|o| o.request.path.as_str()).collect();
    let is_key = |path: &&&str| {
        let last = last_path_segment(path);
        let is_version = last.starts_with('v') && last.len() < 4;
        let is_numbered =
            is_literal_id(last) || last.ends_with(|c: char| c.is_ascii_digit()) && !is_version;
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

/// Like [`escape_unintended_placeholders`], for commands: users may write any placeholder in them.
pub fn escape_unknown_placeholders(text: &str) -> String {
    let is_known =
        |name: &str| name.starts_with(RESPONSE_VARIABLE_PREFIX) || is_request_placeholder(name);
    let mut parts = text.split("${");
    let start = parts.next().unwrap_or_default().to_string();
    parts.fold(start, |out, part| match part.split_once('}') {
        Some((name, _)) if is_known(name) => out + "${" + part,
        _ => out + "${$}{" + part,
    })
}

/// Escapes `${` so that it is not read as a placeholder. `${key}` and `${value}` are kept, because
/// users write them on purpose.
fn escape_unintended_placeholders(text: &str) -> String {
    let escaped = text.replace("${", "${$}{");
    escaped.replace("${$}{key}", "${key}").replace("${$}{value}", VALUE_PLACEHOLDER)
}

#[cfg(test)]
fn import_protocol(text: &str) -> Result<ImportedProtocol, String> {
    import_selected_operations(text, &[])
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_plan::protocol::compile_protocol;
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
        let json = fwit_plan::json::to_compact_string(&imported.file);
        assert!(!json.contains("s3cret"), "{json}");
        let path = &imported.file.operations[0].request.path;
        assert_eq!(path, "/x?api_key=&key=k&q=%7B%22a%22:%22b%20c%22%7D");
        assert!(compile_protocol("custom", imported.file).is_ok() && imported.notes.len() == 3);
    }

    #[test]
    fn strips_api_key_but_keeps_its_header_name() {
        let text = "curl -H 'Authorization: Bearer s3cret' http://a:1/x\ncurl -u u:p http://a:1/y";
        let imported = import_protocol(text).unwrap();
        let auth = imported.file.auth.clone().unwrap();
        assert_eq!((auth.header.as_str(), auth.prefix.as_str()), ("Authorization", "Bearer "));
        let json = fwit_plan::json::to_compact_string(&imported.file);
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
