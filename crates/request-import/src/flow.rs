//! Turns commands or a recording into one flow.
//!
//! Until the protocol is written, each value of a pass is a marker that no other value shares.

mod draft;
mod links;

use std::collections::BTreeSet;

use fwit_plan::json::to_compact_string;
use fwit_plan::protocol::edit::{is_literal_id, strip_query, unique_operation_name};
use fwit_plan::protocol::file::{
    FlowStepOptions, KeySelectionSpec, NO_POOL, OperationSpec, ProtocolFile, RequestSpec, StepSpec,
};
use fwit_plan::protocol::{
    ExistingRecords, HttpMethod, MAX_FLOW_STEPS, MAX_OPERATIONS, OperationKind,
    existing_records_of_steps, percent_decode,
};
use fwit_plan::secret::{is_csrf_name, is_literal_secret, is_secret_name};

use self::draft::{FieldPlace, FlowDraft, Names, Step, list_fields, replace_fields};
use crate::credentials::{
    self, AuthHeaderCounts, ImportedCredentials, PastedCookies, api_key_template,
    auth_spec_from_header, cookie_auth, remove_header_secrets_elsewhere,
};
use crate::existing_records::{
    FixedBody, IDENTIFYING_FIELDS, LOGIN_WORDS, find_risk, note_fixed_bodies,
};
use crate::failed_requests::leave_out_failed_requests;
use crate::id_names::letters_in_lower_case;
use crate::imported_protocol::{ImportedProtocol, USERS_FILE, no_request_error};
use crate::imported_request::{ImportedRequest, RequestsAndNotes, distinct_origins};
use crate::login::{add_login, find_credentials};
use crate::notes::{NoteKind, Notes};
use crate::placeholders::{
    KEY_PLACEHOLDER, KEY_PLACEHOLDER_START, Placeholders, UUID_PLACEHOLDER, VALUE_PLACEHOLDER,
    reference_marker, replace_in_request,
};
use crate::response_variables::FixedValue;
use crate::search_endpoints::{is_read, method_to_send};
use crate::urls::encode_and_redact_path;
use crate::{graphql, request, source_comparison};

const FLOW_NAME: &str = "main";
/// Pauses are rounded to this, ms.
const PAUSE_STEP_MS: f64 = 10.0;
/// The limit of a step's think time, ms.
const MAX_PAUSE_MS: f64 = 3_600_000.0;

pub(crate) fn build_flow(
    title: &str,
    (mut requests, mut notes): RequestsAndNotes,
    pasted_cookies: PastedCookies,
) -> Result<ImportedProtocol, String> {
    // Only `login` can go to another service.
    let foreign_login =
        requests.iter().position(|raw| raw.token.is_some()).map(|index| requests.remove(index));
    leave_out_failed_requests(&mut requests, &mut notes);
    if requests.len() > MAX_FLOW_STEPS {
        requests.truncate(MAX_FLOW_STEPS);
        notes.push(format!("Only the first {MAX_FLOW_STEPS} requests were taken."));
    }
    links::link_values(&mut requests, &mut notes);
    let login = foreign_login.is_none().then(|| prepare_login(&mut requests)).flatten();
    let has_jar = needs_cookie_jar(&requests, login.as_ref());
    let cookies = (has_jar || pasted_cookies == PastedCookies::Kept)
        .then(|| credentials::take_cookies(&mut requests))
        .flatten();
    let setup = login.as_ref().map(|login| login.setup_requests(&requests)).unwrap_or_default();
    make_names_unique(&mut requests, &setup);
    share_one_key(&mut requests);
    remove_header_secrets_elsewhere(&mut requests, &mut notes);
    let steps = requests.iter_mut().enumerate().filter(|(index, _)| !setup.contains(index));
    mark_conflicting_credentials(&mut Vec::from_iter(steps.map(|(_, raw)| raw)));

    let mut keys = AuthHeaderCounts::default();
    let mut draft = build_draft(&mut requests, &setup, has_jar, &mut keys, &mut notes);
    draft.leave_out_unsafe_steps(&mut notes);
    if draft.steps.is_empty() {
        return Err(no_request_error(&notes));
    }

    let mut file = draft.to_protocol(title, &mut notes);
    share_common_headers(&mut file);
    file.auth = keys.into_most_common(&mut notes);
    file.cookies = has_jar;
    let nodes = distinct_origins(&requests);
    let credentials = match &foreign_login {
        Some(raw @ ImportedRequest { token: Some(token), .. }) => {
            add_login(&mut file, raw, token.clone(), &nodes, &mut notes);
            find_credentials(&file, raw)
        }
        _ if file.auth == Some(cookie_auth()) => cookies.clone(),
        _ => file.auth.as_ref().and_then(|auth| {
            requests.iter().find_map(|raw| ImportedCredentials::from_headers(&raw.headers, auth))
        }),
    };
    source_comparison::note_different_credentials(&requests, &file, &mut notes);
    if has_jar {
        notes.push("Each client keeps its own cookies, which needs the native engine.".into());
    }
    if let Some(login) = login {
        // Its variables have become credentials instead.
        if requests.iter().all(|raw| !raw.contains(VALUE_PLACEHOLDER)) {
            notes.withdraw(NoteKind::NewPlaceholder(VALUE_PLACEHOLDER));
        }
        notes.push_front(NoteKind::Other, login.describe());
    }
    let cookies = credentials::cookies_beside_key(&file, cookies, &mut notes);
    Ok(ImportedProtocol { cookies, ..ImportedProtocol::new(file, nodes, notes, credentials) })
}

/// `setup` has the indices of the requests that each client sends once. With a cookie jar, no
/// request keeps its pasted cookies.
fn build_draft(
    requests: &mut [ImportedRequest],
    setup: &BTreeSet<usize>,
    has_jar: bool,
    keys: &mut AuthHeaderCounts,
    notes: &mut Notes,
) -> FlowDraft {
    let mut draft = FlowDraft::default();
    for (index, raw) in requests.iter_mut().enumerate() {
        raw.has_cookies &= !has_jar;
        let mut step = Step::new(to_operation(raw, keys, notes), raw);
        // Frameworks such as Django refuse a form over https that names no origin.
        if has_jar && raw.origin.starts_with("https:") && raw.header("origin").is_some() {
            step.operation.request.headers.insert("Origin".into(), raw.origin.clone());
        }
        draft.fixed_values.extend(raw.fixed_values.iter().cloned());
        if setup.contains(&index) {
            draft.setup.push(step);
        } else {
            draft.steps.push(step);
        }
    }
    draft
}

/// Each step would choose its own `${key}`, but commands in order mean the same record.
fn share_one_key(requests: &mut [ImportedRequest]) {
    let marker = reference_marker("key");
    for text in requests.iter_mut().flat_map(ImportedRequest::texts_mut) {
        *text = text.replace(KEY_PLACEHOLDER_START, &marker);
    }
    let value = FixedValue { name: "id".into(), marker, template: "fwit-${uuid}".into() };
    if let Some(first) = requests.first_mut() {
        first.fixed_values.push(value);
    }
}

/// Endings of the fields that name the user, the most specific first.
const USER_FIELD_ENDINGS: [&str; 6] = ["username", "email", "login", "user", "userid", "name"];

struct Login {
    index: usize,
    label: String,
    /// Whether later requests send a value of its response as their secret.
    yields_token: bool,
    has_user: bool,
    has_api_key: bool,
}

fn is_password_field(name: &str) -> bool {
    let name = letters_in_lower_case(name);
    ["password", "passwd", "pwd", "pass", "passphrase"]
        .iter()
        .any(|end| name.trim_end_matches(']').ends_with(end))
}

/// The names of the fields with the user and the password.
fn find_credential_fields(request: &ImportedRequest) -> Option<(String, String)> {
    let names =
        Vec::from_iter(list_fields(request, FieldPlace::Body).into_iter().map(|field| field.0));
    let mut passwords = names.iter().enumerate().filter(|(_, name)| is_password_field(name));
    let (position, password) = passwords.next()?;
    // A form with two of them sets a password.
    if passwords.next().is_some() {
        return None;
    }
    let others = || names.iter().filter(|name| *name != password && !is_csrf_name(name));
    let named = USER_FIELD_ENDINGS.iter().find_map(|ending| {
        others().find(|name| letters_in_lower_case(name).trim_end_matches(']').ends_with(ending))
    });
    let user = named.or_else(|| names[..position].last().filter(|name| !is_csrf_name(name)))?;
    Some((user.clone(), password.clone()))
}

fn yields_token(request: &ImportedRequest, later: &[ImportedRequest]) -> bool {
    let secrets = || {
        later
            .iter()
            .flat_map(|later| &later.headers)
            .filter(|(name, _)| is_secret_name(name) && !is_csrf_name(name))
    };
    request.outputs.iter().any(|output| secrets().any(|(_, value)| value.contains(&output.marker)))
}

/// Finds the first login, and replaces its credentials by placeholders.
fn prepare_login(requests: &mut [ImportedRequest]) -> Option<Login> {
    let yields_token = |index: usize| yields_token(&requests[index], &requests[index + 1..]);
    let is_form_login = |request: &ImportedRequest| {
        let path = letters_in_lower_case(strip_query(&request.path));
        let sets_cookie =
            request.response.as_ref().is_some_and(|response| response.cookies().next().is_some());
        let is_signup = ["register", "signup"].iter().any(|word| path.contains(word));
        (sets_cookie || LOGIN_WORDS.iter().any(|word| path.contains(word)))
            && !is_signup
            && find_credential_fields(request).is_some()
    };
    let index = (0..requests.len())
        .find(|index| yields_token(*index) || is_form_login(&requests[*index]))?;
    let yields_token = yields_token(index);
    let request = &mut requests[index];
    let credentials = find_credential_fields(request);
    if let Some((user, password)) = &credentials {
        // A command's variables have become placeholders, which count as values here.
        request.body = request
            .body
            .take()
            .map(|body| body.replace(VALUE_PLACEHOLDER, "-").replace(KEY_PLACEHOLDER, "-"));
        replace_fields(request, &mut |field| match field.name {
            name if name == user => Some(format!("${{{USERS_FILE}.name")),
            name if name == password => Some(format!("${{{USERS_FILE}.password")),
            _ => None,
        });
    }
    let has_api_key = replace_first_secret(request);
    Some(Login {
        index,
        label: request.label(),
        yields_token,
        has_user: credentials.is_some(),
        has_api_key,
    })
}

/// Makes a secret in the body, or else in `Authorization`, the run's key.
fn replace_first_secret(request: &mut ImportedRequest) -> bool {
    let mut is_found = false;
    replace_fields(request, &mut |field| {
        let is_secret = field.place == FieldPlace::Body
            && is_literal_secret(field.name, field.value)
            && !is_csrf_name(field.name);
        (is_secret && !std::mem::replace(&mut is_found, true)).then(|| "${api_key".into())
    });
    let header = request.headers.iter_mut().find(|(name, value)| {
        name.eq_ignore_ascii_case("authorization") && !value.has_placeholder()
    });
    let Some((name, value)) = header.filter(|_| !is_found) else { return is_found };
    let auth = auth_spec_from_header(name, value);
    *value = api_key_template(&auth);
    true
}

impl Login {
    /// The indices of the login, of its form, and of the requests that supply their values.
    fn setup_requests(&self, requests: &[ImportedRequest]) -> BTreeSet<usize> {
        let path = strip_query(&requests[self.index].path);
        let mut setup = BTreeSet::from([self.index]);
        for (index, request) in requests[..self.index].iter().enumerate().rev() {
            let final_path =
                request.response.as_ref().and_then(|response| response.final_path.as_deref());
            let is_form = strip_query(final_path.unwrap_or(&request.path)) == path;
            let is_needed = request
                .outputs
                .iter()
                .any(|output| setup.iter().any(|user| requests[*user].contains(&output.marker)));
            if is_form || is_needed {
                setup.insert(index);
            }
        }
        setup
    }

    fn describe(&self) -> String {
        let mut text =
            format!("{} is the login, which each client sends once before the load.", self.label);
        if self.has_user {
            text += &format!(
                " Supply the data file “{USERS_FILE}” with the columns name and password, one row for each client: in the form, or with --data {USERS_FILE}=FILE."
            );
        }
        if self.has_api_key {
            text += " Pass its other secret in the Credentials field, or with --key-env.";
        }
        text
    }
}

/// Whether the steps need cookies, and get them from their own responses.
fn needs_cookie_jar(requests: &[ImportedRequest], login: Option<&Login>) -> bool {
    // Browsers may leave the cookies out of a recording.
    if login.is_some_and(|login| !login.yields_token)
        || requests.iter().any(|request| request.uses_cookie_jar)
    {
        return true;
    }
    let responses = requests.iter().filter_map(|request| request.response.as_deref());
    let received = BTreeSet::from_iter(
        responses.flat_map(|response| response.cookies()).map(|cookie| cookie.0),
    );
    let pairs = requests
        .iter()
        .filter_map(|request| request.header("cookie"))
        .flat_map(|header| header.split(';'));
    let sent = BTreeSet::from_iter(pairs.filter_map(|pair| Some(pair.split_once('=')?.0.trim())));
    !sent.is_disjoint(&received) && (login.is_some() || sent.is_subset(&received))
}

// Gives each pass its own names for what it creates. With the recorded name, a create would fail
// from the second pass on, or overwrite a record.

/// Other identifying fields, such as `sku`, more often refer to an existing record.
const NAME_FIELDS: [&str; 5] = ["email", "name", "slug", "title", "username"];

/// `setup` has the indices of the requests that are no steps.
fn make_names_unique(requests: &mut [ImportedRequest], setup: &BTreeSet<usize>) {
    let mut count = 0;
    for index in (0..requests.len()).filter(|index| !setup.contains(index)) {
        let (earlier, later) = requests.split_at_mut(index);
        for (name, value) in list_fields(&later[0], FieldPlace::Body) {
            let is_known = |request: &ImportedRequest| {
                request
                    .response
                    .as_ref()
                    .is_some_and(|response| response.json.iter().any(|found| found.text == value))
            };
            let name = innermost_name(&name).to_ascii_lowercase();
            if value.is_empty()
                || !is_repeatable(&value)
                || !names_new_record(&name, &value, later)
                || earlier.iter().any(is_known)
            {
                continue;
            }
            count += 1;
            let marker = reference_marker(&format!("unique-{count}"));
            for request in later.iter_mut() {
                replace_value(request, &value, &marker);
            }
            let create = &mut later[0];
            // Only literal fields are replaced above.
            if value.has_placeholder()
                && let Some(body) = &mut create.body
            {
                *body = body.replacen(&value, &format!("{marker}}}"), 1);
            }
            create.fixed_values.push(FixedValue {
                name,
                marker,
                template: unique_template(&value),
            });
        }
    }
}

/// `name` for `group[name]`, as Rails calls its fields.
fn innermost_name(field: &str) -> &str {
    field.trim_end_matches(']').rsplit('[').next().unwrap_or_default()
}

/// Whether it is a literal, or has only small random numbers and times.
fn is_repeatable(value: &str) -> bool {
    value.split("${").skip(1).all(|rest| rest.starts_with("int(") || rest.starts_with("now"))
}

/// `requests` begin with the one that has the field.
fn names_new_record(name: &str, value: &str, requests: &[ImportedRequest]) -> bool {
    let Some((create, later)) = requests.split_first() else { return false };
    let method = create.method_or_default();
    if method != HttpMethod::Post
        || is_read(method, &create.path)
        || !(IDENTIFYING_FIELDS.contains(&name) || NAME_FIELDS.contains(&name))
        || value.parse::<f64>().is_ok()
    {
        return false;
    }
    let item = format!("{}/{value}/", strip_query(&create.path).trim_end_matches('/'));
    let is_addressed = later.iter().any(|request| {
        format!("{}/", percent_decode(strip_query(&request.path))).starts_with(&item)
    });
    let returns_id = create
        .outputs
        .iter()
        .any(|output| later.iter().any(|request| request.path.contains(&output.marker)));
    let reports_creation = create
        .response
        .as_ref()
        .is_some_and(|response| response.status == 201 || response.location().is_some());
    is_addressed || NAME_FIELDS.contains(&name) && (returns_id || reports_creation)
}

fn unique_template(value: &str) -> String {
    match value.split_once('@') {
        _ if is_literal_id(value) => UUID_PLACEHOLDER.into(),
        Some((user, domain)) => format!("{user}-${{uuid}}@{domain}"),
        None => format!("{value}-${{uuid}}"),
    }
}

fn replace_value(request: &mut ImportedRequest, value: &str, marker: &str) {
    replace_fields(request, &mut |field| {
        (field.place != FieldPlace::Header && field.value == value).then(|| marker.into())
    });
    let path = strip_query(&request.path);
    // The first segment is no record's name.
    let segments = path.split('/').enumerate().map(|(index, segment)| {
        match index > 1 && percent_decode(segment) == value {
            true => format!("{marker}}}"),
            false => segment.into(),
        }
    });
    request.path = Vec::from_iter(segments).join("/") + &request.path[path.len()..];
}

/// A fixed secret becomes the run's key, which all requests send. So it can't share its header
/// with a token. Such a request loses the header, and gets a risk.
fn mark_conflicting_credentials(steps: &mut [&mut ImportedRequest]) {
    let headers = steps.iter().flat_map(|raw| &raw.headers);
    let with_token = headers
        .filter(|(name, value)| is_secret_name(name) && !is_csrf_name(name) && value.has_marker());
    let token_headers = Vec::from_iter(with_token.map(|(name, _)| name.to_ascii_lowercase()));
    for raw in steps {
        let count = raw.headers.len();
        raw.headers.retain(|(name, value)| {
            value.has_marker() || !token_headers.contains(&name.to_ascii_lowercase())
        });
        if raw.headers.len() < count {
            raw.risk.get_or_insert("has fixed credentials in the header of a captured token");
        }
    }
}

impl FlowDraft {
    /// Leaves out the steps that could harm existing records, and those that depend on them.
    fn leave_out_unsafe_steps(&mut self, notes: &mut Notes) {
        self.inline_fixed_values_of_setup();
        loop {
            let names = Names::new(self);
            let mut reasons = self.find_risks(&names).into_iter();
            let mut supplied =
                BTreeSet::from_iter(self.fixed_values.iter().map(|value| value.marker.clone()));
            supplied.extend(
                self.setup
                    .iter()
                    .flat_map(|step| &step.outputs)
                    .map(|output| output.marker.clone()),
            );
            let count = self.steps.len();
            self.steps.retain(|step| {
                let missing = (!step.inputs.is_subset(&supplied))
                    .then_some("needs a value that no remaining step supplies");
                let Some(reason) = reasons.next().flatten().or(step.risk).or(missing) else {
                    supplied.extend(step.outputs.iter().map(|output| output.marker.clone()));
                    return true;
                };
                notes.push(format!(
                    "Left out, because it {reason}: {}.",
                    names.in_text(&step.label)
                ));
                false
            });
            if self.steps.len() == count {
                return;
            }
        }
    }

    /// A client's setup has no `set`.
    fn inline_fixed_values_of_setup(&mut self) {
        for step in &mut self.setup {
            for FixedValue { marker, template, .. } in
                self.fixed_values.iter().filter(|value| step.inputs.remove(&value.marker))
            {
                let text = to_compact_string(template);
                replace_in_request(
                    &mut step.operation.request,
                    &format!("{marker}}}"),
                    text.trim_matches('"'),
                );
            }
        }
    }

    /// Why each step must be left out, if it must.
    fn find_risks(&self, names: &Names) -> Vec<Option<&'static str>> {
        let (mut operations, steps) = self.to_operations(names);
        // A login creates nothing, so an ID in its response counts as listed too.
        let as_read = |step| StepSpec {
            capture: names.operation_of(step).capture,
            ..StepSpec::new(RequestSpec::new(HttpMethod::Get, "/"))
        };
        let client_setup = self.setup.iter().map(as_read).collect();
        let file = ProtocolFile { client_setup, ..ProtocolFile::new("", operations.clone()) };
        let existing = existing_records_of_steps(
            &file,
            &Vec::from_iter(steps.iter().cloned().map(Into::into)),
        );
        let risk = |(step, existing): (&FlowStepOptions, Option<ExistingRecords>)| {
            let index = operations.iter().position(|spec| spec.name == step.operation)?;
            if index >= MAX_OPERATIONS {
                return Some("would be one different request too many for a protocol");
            }
            let is_listed = existing == Some(ExistingRecords::Listed);
            find_risk(&mut operations[index], false)
                .or(is_listed.then_some("changes a record that existed before"))
        };
        steps.iter().zip(existing).map(risk).collect()
    }

    /// Equal requests share an operation.
    fn to_operations(&self, names: &Names) -> (Vec<OperationSpec>, Vec<FlowStepOptions>) {
        let mut operations = Vec::<OperationSpec>::new();
        let mut steps = Vec::new();
        let mut taken = BTreeSet::from([FLOW_NAME.to_owned()]);
        let mut unset = Vec::from_iter(&self.fixed_values);
        for (index, step) in self.steps.iter().enumerate() {
            let mut operation = names.operation_of(step);
            let same = operations.iter().find(|other| {
                other.request == operation.request && other.capture == operation.capture
            });
            let known_name = same.map(|same| same.name.clone());
            let name = known_name.unwrap_or_else(|| {
                let source_name = graphql::operation_name(&operation.request).unwrap_or_default();
                operation.name =
                    unique_operation_name(&source_name, &operation.request, &mut taken);
                let name = operation.name.clone();
                operations.push(operation);
                name
            });
            let first_used = unset.extract_if(.., |value| step.inputs.contains(&value.marker));
            let set = first_used.filter_map(|value| {
                Some((names.get(&value.marker)?.clone(), value.template.clone()))
            });
            let think = self.steps.get(index + 1).and_then(|next| pause_between(step, next));
            steps.push(FlowStepOptions {
                operation: name,
                think: think.map(Into::into),
                set: set.collect(),
            });
        }
        (operations, steps)
    }

    fn to_protocol(&self, title: &str, notes: &mut Notes) -> ProtocolFile {
        let names = Names::new(self);
        let (mut operations, steps) = self.to_operations(&names);
        self.list_links(&names, notes);
        for (name, template) in steps.iter().flat_map(|step| &step.set) {
            notes.push(format!("${{{name}}} is “{template}”, which is new in each pass."));
        }
        let writes = operations.iter_mut().filter(|spec| {
            spec.kind == OperationKind::Write && !spec.request.path.has_placeholder()
        });
        note_fixed_bodies(writes.filter_map(FixedBody::find), notes);
        let client_setup = self.setup.iter().map(|step| {
            let OperationSpec { request, capture, response_rules, .. } = names.operation_of(step);
            StepSpec { capture, response_rules, ..StepSpec::new(request) }
        });
        ProtocolFile {
            client_setup: client_setup.collect(),
            flows: [(FLOW_NAME.into(), steps.into_iter().map(Into::into).collect())].into(),
            ..ProtocolFile::new(title, operations)
        }
    }

    fn list_links(&self, names: &Names, notes: &mut Notes) {
        let all = || self.setup.iter().chain(&self.steps);
        for (source, output) in
            all().flat_map(|step| step.outputs.iter().map(move |output| (step, output)))
        {
            let (Some(name), Some(place)) = (names.get(&output.marker), &output.place) else {
                continue;
            };
            let users = all().filter(|step| step.inputs.contains(&output.marker));
            let users = Vec::from_iter(users.map(|step| &step.label));
            let others = match users.len() {
                0 | 1 => String::new(),
                count => format!(" and {} more", count - 1),
            };
            let user = users.first().map_or("", |label| label.as_str());
            notes.push(names.in_text(&format!(
                "${{{name}}} in {user}{others} comes from {place} in the response to {}.",
                source.label
            )));
        }
    }
}

fn pause_between(step: &Step, next: &Step) -> Option<String> {
    let pause_ms = (next.span?.start_ms - step.span?.end_ms).clamp(0.0, MAX_PAUSE_MS);
    Some(format!("{}ms", (pause_ms / PAUSE_STEP_MS).round() * PAUSE_STEP_MS))
}

/// Writes the literal headers that all requests have only once.
fn share_common_headers(file: &mut ProtocolFile) {
    let operations = file.operations.iter_mut().map(|operation| &mut operation.request.headers);
    let setup = file.client_setup.iter_mut().map(|step| &mut step.request.headers);
    let all = Vec::from_iter(operations.chain(setup));
    let [first, others @ ..] = &all[..] else { return };
    let is_common = |(name, value): &(&String, &String)| {
        !value.has_placeholder() && others.iter().all(|headers| headers.get(*name) == Some(value))
    };
    file.headers =
        first.iter().filter(is_common).map(|(name, value)| (name.clone(), value.clone())).collect();
    for headers in all {
        headers.retain(|name, _| !file.headers.contains_key(name));
    }
}

/// The operation has no name yet.
fn to_operation(
    raw: &ImportedRequest,
    keys: &mut AuthHeaderCounts,
    notes: &mut Notes,
) -> OperationSpec {
    let method = method_to_send(raw, notes);
    let path = encode_and_redact_path(&raw.path, notes);
    let step = ImportedRequest { path, is_step: true, ..raw.clone() };
    let request = request::to_redacted_request_spec(method, &step, keys, notes);
    let kind = if is_read(method, &raw.path) { OperationKind::Read } else { OperationKind::Write };
    let mut operation =
        OperationSpec::new(String::new(), kind, KeySelectionSpec::Any, NO_POOL, request);
    graphql::adapt_operation(&mut operation, notes);
    operation
}

/// The operation that a request would become, without counting its secrets or noting anything.
fn preview_operation(raw: &ImportedRequest) -> OperationSpec {
    to_operation(raw, &mut AuthHeaderCounts::default(), &mut Notes::default())
}

#[cfg(test)]
mod tests;
