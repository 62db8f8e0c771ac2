//! Turns requests into a protocol in which each distinct request is an operation of the mix.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::edit::{is_literal_id, known_key_selection, unique_operation_name};
use fwit_plan::protocol::file::{
    CaptureSpec, KeySelectionSpec, NO_POOL, OperationSpec, ProtocolFile, RequestSpec, VALUES_POOL,
};
use fwit_plan::protocol::{HttpMethod, MAX_OPERATIONS, OperationKind};
use fwit_plan::secret::is_secret_name;

use crate::auth::{AuthHeaderCounts, ImportedCredentials, remove_header_secrets_elsewhere};
use crate::notes::{NoteKind, Notes};
use crate::response_variables::{ResponseVariable, connect_collections, connect_operations};
use crate::{
    ImportedProtocol, ImportedRequest, PastedCookies, RequestsAndNotes, cookies, distinct_origins,
    existing_records, graphql, har, is_read, last_path_segment, login, method_to_send,
    no_request_error, references, request, source_comparison, urls,
};

pub(super) fn build_protocol(
    title: &str,
    (mut requests, mut notes): RequestsAndNotes,
    pasted_cookies: PastedCookies,
) -> Result<ImportedProtocol, String> {
    let cookies = match pasted_cookies {
        PastedCookies::Kept => cookies::take_cookies(&mut requests),
        PastedCookies::LeftOut => None,
    };
    remove_header_secrets_elsewhere(&mut requests, &mut notes);
    let variables = Vec::from_iter(requests.iter().flat_map(|raw| raw.outputs.clone()));
    let login =
        requests.iter().position(|raw| raw.token.is_some()).map(|index| requests.remove(index));
    if requests.is_empty() {
        return Err(no_request_error(notes));
    }
    let nodes = distinct_origins(&requests);
    let is_generated = requests.iter().any(|raw| raw.is_generated);
    har::note_failed_requests(&requests, &mut notes);

    let mix = Mix::from_requests(&requests, &mut notes);
    let auth = mix.auth_headers.into_most_common(&mut notes);
    let title = if title.trim().is_empty() { "My API" } else { title };
    let mut file = ProtocolFile { auth, ..ProtocolFile::new(title, mix.operations.clone()) };
    connect_operations(&mut file, mix.outputs, &mut notes);
    connect_ids(&mut file, &mix.id_places, is_generated, &mut notes);

    let credentials = match &login {
        Some(raw @ ImportedRequest { token: Some(token), .. }) => {
            login::add_login(&mut file, raw, token.clone(), &nodes, &mut notes);
            login::find_credentials(&file, raw)
        }
        _ if file.auth == Some(cookies::cookie_auth()) => cookies,
        _ => file.auth.as_ref().and_then(|auth| {
            let headers = Vec::from_iter(requests.iter().flat_map(|raw| raw.headers.clone()));
            ImportedCredentials::from_headers(&headers, auth)
        }),
    };

    existing_records::protect_existing_records(&mut file, is_generated, &mut notes);
    if is_generated {
        references::turn_off_unwritten_keys(&mut file);
    }
    references::create_referenced_records(&mut file, &mix.creates, &mut notes);
    references::turn_off_unresolved_references(&mut file, &variables, &mut notes);

    existing_records::note_operations_that_are_off(&mut file, &mut notes);
    source_comparison::note_different_credentials(&requests, &file, &mut notes);
    if !is_generated {
        source_comparison::note_changed_operations(
            &mix.operations,
            &mix.repeated,
            &file,
            &mut notes,
        );
    }
    Ok(ImportedProtocol::new(file, nodes, notes, credentials.filter(|_| !is_generated)))
}

/// The operations as the source has them, before they are connected.
#[derive(Default)]
struct Mix {
    operations: Vec<OperationSpec>,
    /// For each operation, the variables that get values of its response.
    outputs: Vec<Vec<ResponseVariable>>,
    names: BTreeSet<String>,
    auth_headers: AuthHeaderCounts,
    /// Where a create's response has the new ID, by the operation's name.
    id_places: BTreeMap<String, CaptureSpec>,
    /// For the creates that other requests refer to: the reference's name, and the ID's place.
    creates: BTreeMap<String, (String, CaptureSpec)>,
    /// The labels of the requests that equal an earlier one.
    repeated: Vec<String>,
}

/// What makes two requests the same operation. Recordings often have a request several times.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RequestIdentity<'a> {
    method: &'static str,
    path: &'a str,
    body: Option<&'a str>,
    /// Without secrets, and empty for a recording.
    headers: Vec<&'a (String, String)>,
}

impl<'a> RequestIdentity<'a> {
    fn new(method: HttpMethod, raw: &'a ImportedRequest) -> RequestIdentity<'a> {
        let headers =
            raw.headers.iter().filter(|(name, _)| !raw.is_recorded && !is_secret_name(name));
        RequestIdentity {
            method: method.name(),
            path: &raw.path,
            body: raw.body.as_deref(),
            headers: headers.collect(),
        }
    }
}

impl Mix {
    fn from_requests(requests: &[ImportedRequest], notes: &mut Notes) -> Mix {
        let mut mix = Mix::default();
        let mut seen = BTreeSet::new();
        for raw in requests {
            let method = method_to_send(raw, notes);
            let is_new = seen.insert(RequestIdentity::new(method, raw));
            if !is_new && raw.outputs.is_empty() {
                mix.repeated.push(raw.label());
                continue;
            }
            if mix.operations.len() == MAX_OPERATIONS {
                notes.push(format!("Only the first {MAX_OPERATIONS} operations were taken."));
                break;
            }
            mix.add_operation(method, raw, notes);
        }
        mix
    }

    fn add_operation(&mut self, method: HttpMethod, raw: &ImportedRequest, notes: &mut Notes) {
        let raw =
            ImportedRequest { path: urls::encode_and_redact_path(&raw.path, notes), ..raw.clone() };
        let request =
            request::to_redacted_request_spec(method, &raw, &mut self.auth_headers, notes);
        let name = unique_operation_name(&raw.name, &request, &mut self.names);
        let reads = is_read(method, &raw.path);
        if !reads && raw.body.as_deref().is_some_and(is_sql_select) {
            notes.push(format!(
                "“{name}” sends a SELECT, but counts as a write. If it only reads, set its “kind” to “read”."
            ));
        }
        if let Some(place) = raw.id_place {
            if let Some(reference_name) = raw.reference_name {
                self.creates.insert(name.clone(), (reference_name, place.clone()));
            }
            self.id_places.insert(name.clone(), place);
        }

        let has_key = path_or_body_contains(&request, "${key");
        let needs_known_key =
            reads || method == HttpMethod::Delete || path_or_body_contains(&request, "${version");
        let kind = if reads { OperationKind::Read } else { OperationKind::Write };
        let pool = if has_key { VALUES_POOL } else { NO_POOL };
        let mut operation = OperationSpec::new(name, kind, KeySelectionSpec::Any, pool, request);
        if has_key && needs_known_key {
            operation.key = known_key_selection(&operation);
        }
        operation.off_by_default = raw.risk.map(Into::into);
        graphql::adapt_operation(&mut operation, notes);
        self.operations.push(operation);
        self.outputs.push(raw.outputs);
    }
}

fn is_sql_select(body: &str) -> bool {
    body.split_whitespace().next().is_some_and(|word| word.eq_ignore_ascii_case("select"))
}

fn path_or_body_contains(request: &RequestSpec, placeholder: &str) -> bool {
    let body = request.body.as_ref().map(fwit_plan::json::to_compact_string).unwrap_or_default();
    request.path.contains(placeholder) || body.contains(placeholder)
}

/// Makes the requests for single items use the IDs of the run's own creates.
fn connect_ids(
    file: &mut ProtocolFile,
    id_places: &BTreeMap<String, CaptureSpec>,
    is_generated: bool,
    notes: &mut Notes,
) {
    if !is_generated {
        existing_records::replace_client_chosen_ids(file, notes);
    }
    // An API description shows where the ID is, so there is no need to guess.
    let guess = (!is_generated).then(|| CaptureSpec::Pointer("/id".into()));
    let id_place = |name: &str| id_places.get(name).or(guess.as_ref()).cloned();
    connect_collections(file, &id_place, notes);
    if let Some(key) = find_hard_coded_item_key(&file.operations) {
        let text = format!(
            "Each operation always uses the same key, such as “{key}”. Write ${{key}} in its place, so \
             that requests use different ones."
        );
        notes.add_front(NoteKind::AboutOperation, text);
    }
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
