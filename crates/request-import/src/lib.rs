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
mod input;
mod lenient_json;
mod login;
mod mask;
mod mix;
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

use std::collections::BTreeSet;
use std::rc::Rc;

use fwit_plan::protocol::file::{AuthSpec, CaptureSpec, OperationSpec, ProtocolFile, RequestSpec};
use fwit_plan::protocol::{HttpMethod, OperationKind, is_request_placeholder};
use serde_json::Value;

pub use auth::{ImportedCredentials, auth_spec_from_header};
pub use cookies::PastedCookies;
pub use flow::USERS_FILE;
use flow::recording::RecordedResponse;
use input::{ImportInput, detect_input};
pub use mask::SECRET_MASK;
use mix::build_protocol;
use notes::{NoteKind, Notes};
pub use openapi::OperationChoice;
pub use plain_urls::{TypedUrl, is_url, protocol_for_paths};
use response_variables::{FixedValue, RESPONSE_VARIABLE_PREFIX, ResponseVariable};
pub use urls::{UNENCODED_PASSWORD_ADVICE, has_unencoded_password};

/// Final path segments of endpoints that read with POST, because the request has a body. Those that
/// begin with `_` are Elasticsearch's, and accept GET as well.
const SEARCH_ENDPOINTS: [&str; 9] =
    ["_count", "_mget", "_msearch", "_search", "count", "find", "query", "range", "search"];

/// Private-use characters that enclose a variable's name. Input is assumed not to contain them.
const VARIABLE_START: char = '\u{e000}';
const VARIABLE_END: char = '\u{e001}';
const VARIABLE_MARKERS: [char; 2] = [VARIABLE_START, VARIABLE_END];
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

/// Requests, and notes on what was left out.
type RequestsAndNotes = (Vec<ImportedRequest>, Notes);

fn no_request_error(mut notes: Notes) -> String {
    /// A long recording has a note for each of its requests.
    const MAX_REASON_CHARS: usize = 400;
    request::merge_header_notes(&mut notes);
    let reasons = notes.texts().join(" ").chars().take(MAX_REASON_CHARS).collect::<String>();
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

/// How a variable appears in a text during the import.
fn mark_variable(name: &str) -> String {
    format!("{VARIABLE_START}{name}{VARIABLE_END}")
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
    use crate::input::{MAX_JSON_OBJECTS, MAX_JSON_VALUES, check_json_size};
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
