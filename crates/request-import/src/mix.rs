//! Turns requests into a protocol in which each distinct request is an operation of the mix.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::edit::{
    is_literal_id, item_id_in_path, known_key_selection, link_item_operations, make_key_provider,
    removes_item, strip_query, unique_operation_name, unused_pool_name, use_pool,
};
use fwit_plan::protocol::file::{
    CaptureSpec, KeySelectionSpec, NO_POOL, OperationSpec, ProtocolFile, RequestSpec, StepSpec,
    VALUES_POOL,
};
use fwit_plan::protocol::{HttpMethod, MAX_OPERATIONS, OperationKind};
use fwit_plan::secret::{is_token_header, letters_in_lower_case};

use crate::credentials::{
    self, AuthHeaderCounts, ImportedCredentials, PastedCookies, cookie_auth,
    remove_header_secrets_elsewhere,
};
use crate::effect_guess::declare_guessed_effect;
use crate::evidence::Evidence;
use crate::existing_records::{self, IDENTIFYING_FIELDS, literal_text, record_fields};
use crate::failed_requests::note_failed_requests;
use crate::id_names::is_id_or_key_name;
use crate::imported_protocol::{ImportedProtocol, no_request_error};
use crate::imported_request::{ImportedRequest, RequestsAndNotes, distinct_origins};
use crate::login::{self, find_credentials};
use crate::notes::{NoteKind, Notes};
use crate::placeholders::{
    KEY_PLACEHOLDER, KEY_PLACEHOLDER_START, Placeholders, VERSION_PLACEHOLDER_START,
    replace_in_request,
};
use crate::references::{self, CreatedReference};
use crate::response_variables::{ResponseVariable, replace_markers_by_names};
use crate::risk::{describe_unresolved, find_risk};
use crate::search_endpoints::method_to_send;
use crate::sent_ids::ForeignValues;
use crate::urls::last_path_segment;
use crate::{request, source_comparison};

pub(crate) fn build_protocol(
    title: &str,
    (mut requests, mut notes): RequestsAndNotes,
    pasted_cookies: PastedCookies,
) -> Result<ImportedProtocol, String> {
    let cookies = match pasted_cookies {
        PastedCookies::Kept => credentials::take_cookies(&mut requests),
        PastedCookies::LeftOut => None,
    };
    remove_header_secrets_elsewhere(&mut requests, &mut notes);
    let variables = Vec::from_iter(requests.iter().flat_map(|raw| raw.outputs.clone()));
    let login =
        requests.iter().position(|raw| raw.token.is_some()).map(|index| requests.remove(index));
    if requests.is_empty() {
        return Err(no_request_error(&notes));
    }
    let nodes = distinct_origins(&requests);
    let is_generated = requests.iter().any(|raw| raw.is_generated());
    note_failed_requests(&requests, &mut notes);

    let mix = Mix::from_requests(&requests, &mut notes);
    let auth = mix.auth_headers.into_most_common(&mut notes);
    let title = if title.trim().is_empty() { "My API" } else { title };
    let mut file = ProtocolFile { auth, ..ProtocolFile::new(title, mix.operations.clone()) };
    let read_by_setup = connect_operations(&mut file, mix.outputs, &mix.evidence, &mut notes);
    connect_ids(&mut file, &mix.id_places, is_generated, &mut notes);

    let credentials = match &login {
        Some(raw @ ImportedRequest { token: Some(token), .. }) => {
            login::add_login(&mut file, raw, token.clone(), &nodes, &mut notes);
            find_credentials(&file, raw)
        }
        _ if file.auth == Some(cookie_auth()) => cookies.clone(),
        _ => file.auth.as_ref().and_then(|auth| {
            let headers = Vec::from_iter(requests.iter().flat_map(|raw| raw.headers.clone()));
            ImportedCredentials::from_headers(&headers, auth)
        }),
    };

    existing_records::protect_existing_records(
        &mut file,
        &mix.evidence,
        &read_by_setup,
        &mut notes,
    );
    if is_generated {
        turn_off_unwritten_keys(&mut file);
    }
    references::create_referenced_records(&mut file, &mix.creates, &mut notes);
    turn_off_unresolved_references(&mut file, &variables, &mut notes);

    turn_off_dependent_operations(&mut file);
    note_operations_that_are_off(&file, &mut notes);
    source_comparison::note_different_credentials(&requests, &file, &mut notes);
    if !is_generated {
        source_comparison::note_changed_operations(
            &mix.operations,
            &mix.repeated,
            &file,
            &mut notes,
        );
    }
    let credentials = credentials.filter(|_| !is_generated);
    let cookies = credentials::cookies_beside_key(&file, cookies, &mut notes);
    Ok(ImportedProtocol { cookies, ..ImportedProtocol::new(file, nodes, notes, credentials) })
}

/// Makes the requests for single items use the IDs of the run's own creates.
fn connect_ids(
    file: &mut ProtocolFile,
    id_places: &BTreeMap<String, CaptureSpec>,
    is_generated: bool,
    notes: &mut Notes,
) {
    if !is_generated {
        replace_client_chosen_ids(file, notes);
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
        notes.push_front(NoteKind::AboutOperation, text);
    }
}

/// The operations as the source has them, before they are connected.
#[derive(Default)]
struct Mix {
    operations: Vec<OperationSpec>,
    /// The variables that get values of a response, by the operation's name.
    outputs: BTreeMap<String, Vec<ResponseVariable>>,
    /// By the operation's name.
    evidence: BTreeMap<String, Evidence>,
    names: BTreeSet<String>,
    auth_headers: AuthHeaderCounts,
    /// Where a create's response has the new ID, by the operation's name.
    id_places: BTreeMap<String, CaptureSpec>,
    /// The creates that other requests refer to, by the operation's name.
    creates: BTreeMap<String, CreatedReference>,
    /// The labels of the requests that equal an earlier one.
    repeated: Vec<String>,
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
        let mut raw = raw.clone();
        let request =
            request::to_redacted_request_spec(method, &mut raw, &mut self.auth_headers, notes);
        let name = unique_operation_name(&raw.name, &request, &mut self.names);
        let has_key = path_or_body_contains(&request, KEY_PLACEHOLDER_START);
        let pool = if has_key { VALUES_POOL } else { NO_POOL };
        let mut operation = OperationSpec {
            pool: pool.into(),
            ..OperationSpec::without_key(name.clone(), request)
        };
        declare_guessed_effect(&mut operation, &raw.evidence);
        let reads = operation.kind == OperationKind::Read;
        if !reads && raw.body.as_deref().is_some_and(is_sql_select) {
            notes.push(format!(
                "“{name}” sends a SELECT, but counts as a write. If it only reads, add “effect: read” to it."
            ));
        }
        if let Some(place) = raw.id_place {
            if let Some(reference_name) = raw.reference_name {
                self.creates.insert(
                    name.clone(),
                    CreatedReference { name: reference_name, place: place.clone() },
                );
            }
            self.id_places.insert(name, place);
        }

        let needs_known_key = reads
            || method == HttpMethod::Delete
            || path_or_body_contains(&operation.request, VERSION_PLACEHOLDER_START);
        if has_key && needs_known_key {
            operation.key = known_key_selection(&operation);
        }
        self.evidence.insert(operation.name.clone(), raw.evidence);
        self.outputs.insert(operation.name.clone(), raw.outputs);
        self.operations.push(operation);
    }
}

fn is_sql_select(body: &str) -> bool {
    body.split_whitespace().next().is_some_and(|word| word.eq_ignore_ascii_case("select"))
}

fn path_or_body_contains(request: &RequestSpec, placeholder: &str) -> bool {
    let body = request.body.as_ref().map(fwit_plan::json::to_compact_string).unwrap_or_default();
    request.path.contains(placeholder) || body.contains(placeholder)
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
            raw.headers.iter().filter(|(name, _)| !raw.is_recorded() && !is_token_header(name));
        RequestIdentity {
            method: method.name(),
            path: &raw.path,
            body: raw.body.as_deref(),
            headers: headers.collect(),
        }
    }
}

/// Turns the variables into keys and captured values. `outputs_by_name` has the variables of
/// each operation.
///
/// A request whose value is needed to create other items, such as a project's ID, becomes a part of
/// the setup. Returns the values that the setup reads.
fn connect_operations(
    file: &mut ProtocolFile,
    mut outputs_by_name: BTreeMap<String, Vec<ResponseVariable>>,
    evidence: &BTreeMap<String, Evidence>,
    notes: &mut Notes,
) -> ForeignValues {
    let mut outputs = Vec::from_iter(
        file.operations.iter().map(|spec| outputs_by_name.remove(&spec.name).unwrap_or_default()),
    );
    for variables in &mut outputs {
        variables.retain(|variable| {
            file.operations.iter().any(|spec| spec.request.contains(&variable.marker))
        });
    }
    let mut setup = Vec::new();
    let mut teardown = Vec::new();
    let mut foreign = ForeignValues::new();
    for (provider, variables) in
        outputs.iter().enumerate().filter(|(_, variables)| !variables.is_empty())
    {
        let users: Vec<usize> =
            (0..outputs.len()).filter(|op| uses_any(&file.operations[*op], variables)).collect();
        let needs_other_key = |op: &usize| {
            !outputs[*op].is_empty()
                || outputs[provider + 1..]
                    .iter()
                    .any(|later| uses_any(&file.operations[*op], later))
        };
        let is_setup = users.iter().any(needs_other_key);
        if is_setup && needs_switch(&file.operations[provider], evidence, &foreign) {
            // Its variables stay unresolved, which turns their users off too.
            continue;
        }
        let key = if is_setup { None } else { choose_key(file, variables) };
        replace_markers(file, provider, variables, key, notes);

        let label = file.operations[provider].request.label();
        if let Some(key) = key {
            let place = key.place(notes);
            notes.push(describe_key(&key.name, &place, &label));
            let pool = make_key_provider(file, provider, place).unwrap_or_default();
            for op in users {
                use_pool(&mut file.operations[op], &pool);
            }
        } else {
            notes.push(format!("{label} is sent once before the load, because other requests create items in its result."));
            setup.push(provider);
            if file.operations[provider].kind == OperationKind::Write {
                let deletes = users.into_iter().filter(|op| {
                    let spec = &file.operations[*op];
                    spec.request.method == HttpMethod::Delete
                        && removes_item(spec)
                        && !needs_switch(spec, evidence, &foreign)
                });
                teardown.splice(0..0, deletes);
            } else {
                foreign.extend(
                    variables.iter().map(|variable| (variable.capture_name(), label.clone())),
                );
            }
        }
    }
    move_to_steps(file, &setup, teardown);
    foreign
}

/// Setups and teardowns have no switch, so a request that will be off must remain an operation.
fn needs_switch(
    spec: &OperationSpec,
    evidence: &BTreeMap<String, Evidence>,
    foreign: &ForeignValues,
) -> bool {
    spec.request.has_marker()
        || evidence
            .get(&spec.name)
            .is_some_and(|evidence| find_risk(spec, evidence, foreign).is_some())
}

fn uses_any(spec: &OperationSpec, variables: &[ResponseVariable]) -> bool {
    variables.iter().any(|variable| spec.request.contains(&variable.marker))
}

/// The variable that becomes `${key}`: one in a path, or else one named like an ID, or the first.
fn choose_key<'v>(
    file: &ProtocolFile,
    variables: &'v [ResponseVariable],
) -> Option<&'v ResponseVariable> {
    let is_in_path = |variable: &&ResponseVariable| {
        file.operations.iter().any(|spec| spec.request.path.contains(&variable.marker))
    };
    variables
        .iter()
        .find(is_in_path)
        .or_else(|| variables.iter().find(|variable| is_id_or_key_name(&variable.name)))
        .or(variables.first())
}

/// Gives the variables of one operation their placeholders. It captures all but the key.
fn replace_markers(
    file: &mut ProtocolFile,
    provider: usize,
    variables: &[ResponseVariable],
    key: Option<&ResponseVariable>,
    notes: &mut Notes,
) {
    for variable in variables {
        let is_key = key.is_some_and(|key| key.marker == variable.marker);
        let name = if is_key { "key".into() } else { variable.capture_name() };
        for spec in &mut file.operations {
            replace_in_request(&mut spec.request, &variable.marker, &format!("${{{name}"));
        }
        if !is_key {
            file.operations[provider].capture.insert(name, variable.place(notes));
        }
    }
}

fn describe_key(name: &str, place: &CaptureSpec, provider_label: &str) -> String {
    let advice = match place {
        CaptureSpec::Header(header) if header == "location" => {
            " fwit takes the ID from it, and expects the item below the same path."
        }
        CaptureSpec::Pointer(_) if !is_id_or_key_name(name) => {
            " If it has slashes, write ${key|raw} to keep them."
        }
        _ => "",
    };
    format!("{name} comes from {place} in the response to {provider_label}.{advice}")
}

/// Turns the operations with these indices into the steps of setup and teardown.
fn move_to_steps(file: &mut ProtocolFile, setup: &[usize], mut teardown: Vec<usize>) {
    let mut seen = BTreeSet::new();
    teardown.retain(|op| seen.insert(*op));
    let step = |op: &usize| StepSpec::from_operation(file.operations[*op].clone());
    file.setup = setup.iter().map(step).collect();
    file.teardown = teardown.iter().map(step).collect();
    let operations = std::mem::take(&mut file.operations).into_iter().enumerate();
    file.operations = operations
        .filter(|(op, _)| !setup.contains(op) && !teardown.contains(op))
        .map(|(_, spec)| spec)
        .collect();
}

/// Turns off the operations of an API description whose keys nothing writes.
fn turn_off_unwritten_keys(file: &mut ProtocolFile) {
    let collection = |spec: &OperationSpec| {
        let (before, after) = spec.request.path.split_once(KEY_PLACEHOLDER_START)?;
        let is_item =
            !after.split('?').next().unwrap_or_default().trim_end_matches('/').contains('/');
        (!spec.has_named_pool()).then(|| (before.to_string(), is_item))
    };
    let writes = file.operations.iter().filter(|spec| {
        spec.key == KeySelectionSpec::Any
            && spec.off_by_default.is_none()
            && spec.request.method != fwit_plan::protocol::HttpMethod::Patch
    });
    let written = Vec::from_iter(writes.filter_map(collection));
    for spec in &mut file.operations {
        if collection(spec).is_some_and(|(path, _)| !written.contains(&(path, true))) {
            spec.off_by_default.get_or_insert_with(|| "needs an ID that no create returns".into());
        }
    }
}

/// Replaces the markers that remain by their names, and turns off their operations.
fn turn_off_unresolved_references(
    file: &mut ProtocolFile,
    variables: &[ResponseVariable],
    notes: &mut Notes,
) {
    for spec in &mut file.operations {
        if let Some(name) = replace_markers_by_names(&mut spec.request, variables).first() {
            spec.off_by_default.get_or_insert_with(|| describe_unresolved(name));
        }
    }
    let steps = file.setup.iter_mut().chain(&mut file.teardown).map(|step| &mut step.request);
    for request in steps.chain(file.login.iter_mut().map(|login| &mut login.request)) {
        for name in replace_markers_by_names(request, variables) {
            notes.push(format!("Type the value of {name} into {}.", request.label()));
        }
    }
}

/// Turns off the operations that need the IDs of one that is off.
fn turn_off_dependent_operations(file: &mut ProtocolFile) {
    let providers = file
        .operations
        .iter()
        .filter(|spec| spec.fills_named_pool() && spec.off_by_default.is_some());
    let pools: Vec<String> = providers.map(|spec| spec.pool.clone()).collect();
    for spec in &mut file.operations {
        if pools.contains(&spec.pool) {
            spec.off_by_default
                .get_or_insert_with(|| "needs the ID from an operation with weight 0".into());
        }
    }
}

/// Tells the user which operations are off, with one note for each reason.
fn note_operations_that_are_off(file: &ProtocolFile, notes: &mut Notes) {
    let mut names_by_risk: Vec<(&str, Vec<String>)> = Vec::new();
    for spec in &file.operations {
        let Some(risk) = spec.off_by_default.as_deref() else { continue };
        let name = format!("“{}”", spec.name);
        match names_by_risk.iter_mut().find(|(known, _)| *known == risk) {
            Some((_, names)) => names.push(name),
            None => names_by_risk.push((risk, vec![name])),
        }
    }
    for (risk, names) in names_by_risk {
        let text = format!(
            "Weight 0, because it {risk}: {}. Check the request before you give it a weight.",
            names.join(", ")
        );
        notes.push_with_kind(NoteKind::AboutOperation, text);
    }
}

/// Where a create has an ID in its body, and a path has the same one, uses `${key}` in both. The
/// requests then use new records.
fn replace_client_chosen_ids(file: &mut ProtocolFile, notes: &mut Notes) {
    for create in 0..file.operations.len() {
        let mut spec = file.operations[create].clone();
        if spec.kind != OperationKind::Write
            || spec.has_named_pool()
            || ![HttpMethod::Post, HttpMethod::Put].contains(&spec.request.method)
        {
            continue;
        }
        let Some(ClientChosenId { field, id, collection }) =
            find_client_chosen_id(&mut spec, &file.operations)
        else {
            continue;
        };
        let pool = unused_pool_name(file, &collection);
        for (op, spec) in file.operations.iter_mut().enumerate() {
            match path_with_key(spec, &collection, &id) {
                Some(path) => spec.request.path = path,
                None if op == create => {}
                None => continue,
            }
            let ids = record_fields(spec).filter(|(name, value)| {
                **name == field && literal_text(value).as_ref() == Some(&id)
            });
            ids.for_each(|(_, value)| *value = KEY_PLACEHOLDER.into());
            use_pool(spec, &pool);
        }
        file.operations[create].key = KeySelectionSpec::Fresh;
        notes.push(format!("“{id}” became ${{key}} in the field “{field}” and in the paths, so that the requests use new records. Keys are text, not numbers."));
    }
}

/// An ID that a create has in its body, and another request in its path.
struct ClientChosenId {
    field: String,
    id: String,
    /// The path below which the record is addressed.
    collection: String,
}

fn find_client_chosen_id(
    create: &mut OperationSpec,
    operations: &[OperationSpec],
) -> Option<ClientChosenId> {
    let path = strip_query(&create.request.path).trim_end_matches('/').to_string();
    for (name, value) in record_fields(create) {
        let may_be_id = value.is_string()
            || is_id_or_key_name(name)
            || IDENTIFYING_FIELDS.contains(&name.as_str());
        let Some(id) = literal_text(value).filter(|_| may_be_id) else { continue };
        let collection = path.strip_suffix(&format!("/{id}")).unwrap_or(&path);
        if collection.is_empty() || (!value.is_string() && names_other_record(name, collection)) {
            continue;
        }
        let is_addressed =
            operations.iter().any(|other| path_with_key(other, collection, &id).is_some());
        // If a POST creates the collection's records, a request with the ID in its path is an update.
        let is_update = collection != path
            && operations.iter().any(|other| {
                other.request.method == HttpMethod::Post
                    && other.request.path.trim_end_matches('/') == collection
            });
        if is_addressed && !is_update {
            return Some(ClientChosenId { field: name.clone(), id, collection: collection.into() });
        }
    }
    None
}

/// `userId` in a new post is not the post's ID, even if both are 1.
fn names_other_record(field: &str, collection: &str) -> bool {
    letters_in_lower_case(field).strip_suffix("id").is_some_and(|owner| {
        // The start of `uid` or `uuid` is no noun.
        owner.len() > 2 && !letters_in_lower_case(collection).contains(owner)
    })
}

/// An operation's path with `${key}` in place of this ID of a collection, if it has that.
fn path_with_key(spec: &OperationSpec, collection: &str, id: &str) -> Option<String> {
    let rest = spec.request.path.strip_prefix(collection)?.strip_prefix('/')?.strip_prefix(id)?;
    (!spec.has_named_pool() && (rest.is_empty() || rest.starts_with(['/', '?'])))
        .then(|| format!("{collection}/${{key}}{rest}"))
}

/// Where a POST creates items of a collection and other requests address one, takes the item's ID
/// from the response. `id_place` returns its place for an operation's name.
fn connect_collections(
    file: &mut ProtocolFile,
    id_place: &dyn Fn(&str) -> Option<CaptureSpec>,
    notes: &mut Notes,
) {
    let mut candidates: Vec<usize> = (0..file.operations.len()).collect();
    // The items of a nested collection are also below the outer one.
    candidates.sort_by_key(|op| std::cmp::Reverse(file.operations[*op].request.path.len()));
    for provider in candidates {
        let spec = &file.operations[provider];
        // With a key in the request, the client names the item. `_doc` is Elasticsearch's.
        let creates = spec.request.method == HttpMethod::Post
            && spec.kind == OperationKind::Write
            && !spec.has_named_pool()
            && !spec.request.uses_key()
            && !last_path_segment(&spec.request.path).starts_with('_');
        if creates
            && file.operations.iter().any(|other| item_id_in_path(spec, other).is_some())
            && let Some(place) = id_place(&spec.name)
        {
            notes.push(format!(
                "Requests for one item use the ID that {} returns. fwit expects it at {place}: change “key_from” if it is elsewhere.",
                spec.request.label()
            ));
            make_key_provider(file, provider, place);
            link_item_operations(file, provider);
        }
        share_pool_with_equal_creates(file, provider);
    }
    // Requests that differed only in their IDs are equal now.
    let operations = std::mem::take(&mut file.operations);
    for spec in operations {
        if !spec.has_named_pool()
            || file.operations.iter().all(|other| other.request != spec.request)
        {
            file.operations.push(spec);
        }
    }
}

/// Creates that differ only in their bodies return their IDs alike.
fn share_pool_with_equal_creates(file: &mut ProtocolFile, provider: usize) {
    let create = file.operations[provider].clone();
    if create.kind != OperationKind::Write || create.key_from.is_none() {
        return;
    }
    let is_equal = |spec: &&mut OperationSpec| {
        (spec.kind, spec.request.method, &spec.request.path)
            == (create.kind, create.request.method, &create.request.path)
            && !spec.has_named_pool()
            && !spec.request.uses_key()
    };
    for spec in file.operations.iter_mut().filter(is_equal) {
        spec.key = create.key;
        spec.pool = create.pool.clone();
        spec.key_from = create.key_from.clone();
        spec.capture = create.capture.clone();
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
