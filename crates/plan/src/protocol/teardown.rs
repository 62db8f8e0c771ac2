//! Relates each request of a teardown to the requests of the setup that it undoes.

use std::collections::BTreeSet;

use super::account_logins::AccountLogins;
use super::file::{OperationSpec, ProtocolFile, RequestSpec, StepSpec};
use super::http_method::HttpMethod;
use super::login::Login;
use super::login_stage::SessionTracker;
use super::logout::Logout;
use super::operation::Operation;
use super::path_parts::{segments_with_actions, strip_query};
use super::placeholder::{Placeholder, RUN_PLACEHOLDER, is_chosen_by_user, is_supplied};
use super::record_access::{RecordAccess, SetupId};
use super::record_target::token_names;
use super::request::RequestTemplate;
use super::request_cells::sends_chosen_name;
use super::request_verbs::{REMOVING_ENDPOINTS, RequestEffect, is_plain_read};
use super::teardown_target::{ProvingWrite, TeardownTarget};
use super::template_text::mentions_exactly;

#[derive(Clone, Copy)]
pub(super) enum TeardownOwner<'a> {
    Run,
    /// With the protocol's login, which precedes the teardown.
    Client {
        login: Option<&'a Login>,
        steps_before_login: usize,
    },
}

/// A request of the run's teardown, or of a client's.
#[derive(Debug)]
pub struct TeardownStep {
    pub operation: Operation,
    /// It is sent only if this many requests of its setup have succeeded. Otherwise it
    /// could delete something that existed before.
    pub required_steps: usize,
    /// The indexes of the setup's writes that may have created its target. Those that send its name
    /// come first.
    pub related_steps: Vec<usize>,
    /// The one of them that has the same path, or that of its collection.
    pub create_by_path: Option<usize>,
    /// The user has named its target, so that may have existed before the run.
    pub may_change_existing_record: bool,
    /// An ID of its target is from a read, so it is sent only with consent, or if the record is new.
    pub has_id_from_read: bool,
    /// The read of the setup that has its path, if no write is related to it.
    pub read_by_path: Option<usize>,
    pub is_logout: bool,
    /// Whether its path has `${run}` before the query, so that no existing record has this name.
    pub has_name_of_run: bool,
    /// For each record or account of a data file that it may change, the setup's writes of which one
    /// must have had status 201.
    pub required_creates: Vec<Vec<ProvingWrite>>,
    /// The data files whose row selects what it changes.
    pub row_files: BTreeSet<String>,
}

impl TeardownStep {
    /// `session` has followed the setup.
    pub(super) fn list(
        owner: TeardownOwner<'_>,
        setup: &[Operation],
        teardown: Vec<Operation>,
        session: SessionTracker<'_>,
        file: &ProtocolFile,
    ) -> Vec<TeardownStep> {
        let (setup_specs, specs, login, steps_before_login) = match owner {
            TeardownOwner::Run => (&file.setup, &file.teardown, None, 0),
            TeardownOwner::Client { login, steps_before_login } => {
                (&file.client_setup, &file.client_teardown, login, steps_before_login)
            }
        };
        let is_of_client = matches!(owner, TeardownOwner::Client { .. });
        let mut accounts = AccountLogins::new(file, setup_specs, steps_before_login);
        // The teardown sends the cookies that the load has received.
        if is_of_client && file.keeps_cookies() {
            file.operations.iter().for_each(|spec| accounts.add_request(spec, setup.len()));
        }

        let client_setup = if is_of_client { &file.client_setup[..] } else { &[] };
        let specs = Vec::from_iter(specs.iter().map(StepSpec::to_operation));
        let steps = teardown.into_iter().zip(&specs).zip(session.follow_teardown(&specs));
        let steps = steps.map(|((mut operation, spec), in_session)| {
            operation.is_client_step = is_of_client;
            operation.login_stage = in_session.stage;
            operation.access = RecordAccess::new(spec, file, client_setup);
            let is_logout = in_session.logout == Some(Logout::OwnSession);
            accounts.add_request(spec, setup.len());
            if is_of_client && sends_capture_of_run(&operation, file) {
                accounts.add_accounts_of_run();
            }
            TeardownStep::new(setup, operation, spec, is_logout, login, &accounts, file)
        });
        steps.collect()
    }

    fn new(
        setup: &[Operation],
        operation: Operation,
        spec: &OperationSpec,
        is_logout: bool,
        login: Option<&Login>,
        accounts: &AccountLogins<'_>,
        file: &ProtocolFile,
    ) -> TeardownStep {
        let tokens = token_names(&spec.request);
        let is_token = |found: &Placeholder| {
            tokens.iter().any(|name| found.has_name(name))
                && operation.access.setup_ids.iter().all(|id| !found.has_name(&id.name))
        };
        let target =
            Vec::from_iter(values_in_path_and_body(&operation).filter(|found| !is_token(found)));
        let create_by_path = find_create_by_path(setup, &operation, &target);
        let known_create = create_by_path.or_else(|| find_create_by_values(setup, &target));
        // A request such as `DELETE /me` may undo any write of its client, but a logout undoes none.
        let may_undo =
            |step: &Operation| operation.is_client_step || names_same_record(step, &operation);
        let last_write = writes(setup).rfind(|(_, step)| may_undo(step));
        let create = known_create.or(last_write.map(|(index, _)| index));
        let required_steps = create
            .map_or(0, |index| index + 1)
            .max(count_capturing_steps(setup, &operation.request));

        let is_label = |found: &&Placeholder| {
            found.has_name(RUN_PLACEHOLDER)
                || matches!(found, Placeholder::Generated(_)) && !is_supplied(found)
        };
        let only_reads = target.iter().all(is_label) && is_plain_read(spec);
        let changes_record = !is_logout && !only_reads && !operation.only_logs_in;
        let is_related = |(index, step): &(usize, &Operation)| {
            Some(*index) == create
                || known_create.is_none() && changes_record && may_undo(step)
                || target.iter().any(|found| uses(step, found) || captures(step, found))
        };
        // Another login undoes none of them.
        let required_writes =
            || writes(&setup[..required_steps]).filter(|_| !operation.only_logs_in);
        let related = required_writes().filter(is_related);
        let mut sent = Vec::from_iter(related.flat_map(|(_, step)| values_in_path_and_body(step)));
        // Without a create, the target may be the account that has logged in.
        if let Some(login) = login.filter(|_| known_create.is_none()) {
            sent.extend(login.request.placeholders().map(|(found, _)| found));
        }
        let may_change_existing_record =
            changes_record && may_name_existing_record(&spec.request, &target, &sent);

        // A login may return the ID of the account that an earlier write has found by its name.
        let sends_same_name = |step: &Operation| {
            may_change_existing_record
                && create_by_path.is_none()
                && sent.iter().any(|found| is_chosen_by_user(found) && uses(step, found))
        };
        let related =
            required_writes().filter(|write| is_related(write) || sends_same_name(write.1));
        let mut related_steps = Vec::from_iter(related.map(|(index, _)| index));
        related_steps.sort_by_key(|index| !sends_same_name(&setup[*index]));
        let is_from_read = |id: &SetupId| {
            let steps = if id.is_of_client { &file.client_setup } else { &file.setup };
            !steps[id.step].request.method.has_body()
        };
        let (required_creates, row_files) = if changes_record {
            let target = TeardownTarget::new(file, spec, &operation);
            (target.list_required_creates(accounts, create_by_path), target.list_row_files())
        } else {
            Default::default()
        };
        TeardownStep {
            required_creates,
            row_files,
            read_by_path: find_read_by_path(setup, &operation).filter(|_| related_steps.is_empty()),
            has_id_from_read: operation.access.setup_ids.iter().any(is_from_read),
            is_logout,
            has_name_of_run: mentions_exactly(strip_query(&spec.request.path), RUN_PLACEHOLDER),
            operation,
            required_steps,
            related_steps,
            create_by_path,
            may_change_existing_record,
        }
    }
}

fn sends_capture_of_run(step: &Operation, file: &ProtocolFile) -> bool {
    let mut names = file.setup.iter().flat_map(|step| step.capture.keys());
    names.any(|name| step.request.placeholders().any(|(found, _)| found.has_name(name)))
}

fn values_in_path_and_body(step: &Operation) -> impl Iterator<Item = &Placeholder> {
    let RequestTemplate { path, body, .. } = &step.request;
    path.placeholders().into_iter().chain(body.placeholders()).map(|(found, _)| found)
}

/// Whether the user has chosen the name of a teardown's target. `sent` has the values of the writes
/// that may have created it.
fn may_name_existing_record(
    request: &RequestSpec,
    target: &[&Placeholder],
    sent: &[&Placeholder],
) -> bool {
    let has_run_id =
        |values: &[&Placeholder]| values.iter().any(|found| found.has_name(RUN_PLACEHOLDER));
    if mentions_exactly(strip_query(&request.path), RUN_PLACEHOLDER) {
        return false;
    }
    // Beside such a name, a field with the run's ID may only label the request.
    if has_run_id(target) {
        return sends_chosen_name(request);
    }
    if target.iter().any(|found| is_chosen_by_user(found)) {
        return true;
    }
    // The server has named it, and may have found it by one of the values.
    !has_run_id(sent) && sent.iter().any(|found| is_supplied(found))
}

fn writes(setup: &[Operation]) -> impl DoubleEndedIterator<Item = (usize, &Operation)> {
    // A delete only makes room for the create.
    setup.iter().enumerate().filter(|(_, step)| step.request.method.may_create())
}

/// The first write to the path of a DELETE, or to its collection, that sends or captures its values.
fn find_create_by_path(
    setup: &[Operation],
    teardown: &Operation,
    target: &[&Placeholder],
) -> Option<usize> {
    if teardown.request.method != HttpMethod::Delete {
        return None;
    }
    let record = path_of(teardown);
    let (collection, _) = record.rsplit_once('/')?;
    let creates_it = |step: &Operation| {
        let is_added = step.request.method == HttpMethod::Post
            && path_of(step) == collection
            && (!target.is_empty() || names_same_record(step, teardown));
        (is_added || path_of(step) == record)
            && target.iter().all(|found| uses(step, found) || captures(step, found))
    };
    writes(setup).find(|(_, step)| creates_it(step)).map(|(index, _)| index)
}

/// The write after which all of these values are known to be the run's own.
fn find_create_by_values(setup: &[Operation], target: &[&Placeholder]) -> Option<usize> {
    let is_run_id = |found: &Placeholder| found.has_name(RUN_PLACEHOLDER);
    // A name with the run's ID can't have existed before, whatever else it contains.
    let is_new_name = target.iter().any(|found| is_run_id(found));
    let creating_step = |placeholder: &&Placeholder| {
        let mut users = writes(setup).filter(|(_, step)| uses(step, placeholder));
        let step = match writes(setup).rfind(|(_, step)| captures(step, placeholder)) {
            Some(capturing) => Some(capturing),
            None if is_run_id(placeholder) => users.next(),
            None => users.next_back().filter(|_| !is_new_name),
        };
        step.map(|(index, _)| index)
    };
    target.iter().filter_map(creating_step).max()
}

pub(super) fn is_write(step: &Operation) -> bool {
    step.request.method.has_body()
}

pub(super) fn captures(step: &Operation, placeholder: &Placeholder) -> bool {
    matches!(placeholder, Placeholder::Named(name) if step.captures.contains_key(name))
}

/// The number of steps up to the one that captures the last missing value of a request.
pub(super) fn count_capturing_steps(setup: &[Operation], request: &RequestTemplate) -> usize {
    let first_capture = |(found, _)| setup.iter().position(|step| captures(step, found));
    request.placeholders().filter_map(first_capture).max().map_or(0, |index| index + 1)
}

pub(super) fn uses(step: &Operation, placeholder: &Placeholder) -> bool {
    step.request.placeholders().any(|(found, _)| found == placeholder)
}

/// A step's name is its method, its path and its query.
fn url_of(step: &Operation) -> &str {
    step.name.split_once(' ').unwrap_or_default().1
}

fn path_of(step: &Operation) -> &str {
    strip_query(url_of(step)).trim_end_matches('/')
}

/// Whether a write has the path of a teardown request, or the name with which that path ends.
fn names_same_record(write: &Operation, teardown: &Operation) -> bool {
    let segments = segments_with_actions(path_of(teardown));
    let name = segments.iter().rfind(|segment| !REMOVING_ENDPOINTS.contains(segment));
    path_of(write) == path_of(teardown) || name.is_some_and(|name| write.has_literal(name))
}

fn find_read_by_path(setup: &[Operation], teardown: &Operation) -> Option<usize> {
    if teardown.access.effect != RequestEffect::Delete
        || !teardown.access.setup_ids.is_empty()
        || mentions_exactly(url_of(teardown), RUN_PLACEHOLDER)
    {
        return None;
    }
    setup.iter().position(|step| !is_write(step) && url_of(step) == url_of(teardown))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::protocol::{LoginStage, parse_protocol};

    fn step(request: &str, captured: &[&str]) -> Value {
        let (method, path) = request.split_once(' ').unwrap();
        let capture =
            Value::from_iter(captured.iter().map(|name| (*name, json!({ "pointer": "/a" }))));
        json!({ "request": { "method": method, "path": path }, "capture": capture })
    }

    #[test]
    fn a_teardown_request_waits_for_the_step_that_creates_its_target() {
        let setup = [
            step("GET /form", &["csrf"]),
            step("POST /login/${users.name}", &[]),
            step("POST /carts", &["cart"]),
            step("PUT /buckets/${run}-${client}", &[]),
            step("PUT /projects/${users.name}", &[]),
            step("PUT /quotas/${run}-${client}/${cart}", &[]),
        ];
        for (request, required_steps) in [
            ("DELETE /carts/${cart}", 3),
            ("DELETE /buckets/${run}-${client}", 4),
            ("DELETE /projects/${users.name}", 5),
            ("DELETE /projects/${users.name}?cart=${cart}", 5),
            ("DELETE /login/${users.name}", 2),
            ("POST /logout?csrf=${csrf}", 6),
        ] {
            let get = json!({ "name": "get", "kind": "read", "key": "any", "request": { "method": "GET", "path": "/" } });
            let file = json!({ "title": "T", "operations": [get], "client_setup": setup, "client_teardown": [step(request, &[])] });
            let protocol = parse_protocol("custom", &file.to_string()).unwrap();
            assert_eq!(
                protocol.client_steps().teardown[0].required_steps,
                required_steps,
                "{request}"
            );
        }
    }

    #[test]
    fn only_a_name_that_the_user_has_chosen_may_belong_to_an_existing_record() {
        for (create, teardown, expected) in [
            ("PUT /users/${users.login}", "DELETE /users/${users.login}", true),
            ("PUT /users/u${client}", "POST /users/u${client}/disable", true),
            ("POST /users?name=${users.name}", "DELETE /users/${id}", true),
            ("POST /users?name=${users.name}", "DELETE /me", true),
            ("POST /users?name=${users.name}", "POST /users?_method=delete", true),
            ("PUT /sessions/${users.name}", "PATCH /sessions/${users.name}", true),
            ("POST /users?name=${users.name}", "DELETE /users/${id}?logout=true", true),
            ("POST /users?name=${users.name}", "POST /session?_method=DELETE", false),
            ("PUT /users/session-${users.name}", "DELETE /users/session-${users.name}", true),
            ("POST /users?name=${users.name}", "POST /users/disable?id=${id}&logout=true", true),
            ("PUT /users/${run}-${users.name}", "DELETE /users/${run}-${users.name}", false),
            ("POST /users?name=${run}-${users.name}", "DELETE /users/${id}", false),
            ("PUT /sessions/${users.name}", "DELETE /sessions/${users.name}", true),
            ("POST /guests?name=${users.name}", "DELETE /sessions/7/guests/${id}", true),
            ("POST /login/${users.name}", "DELETE /users/${users.name}/session", false),
            ("POST /guests?name=${users.name}", "DELETE /sessions/${id}/guests", true),
            ("POST /guests?name=${users.name}", "DELETE /sessions/7/guests", true),
            ("POST /guests?name=${users.name}", "DELETE /sessions/guests?name=${users.name}", true),
            ("POST /signout/items?name=${users.name}", "DELETE /signout/items/${id}", true),
            ("POST /login/${users.name}", "DELETE /sessions/current?csrf=${id}", false),
            ("POST /login/${users.name}", "DELETE /sessions/current?token=${access_token}", false),
            ("POST /login/${users.name}", "DELETE /sessions/current/", false),
            ("POST /login/${users.name}", "PUT /session/destroy/${id}", false),
            ("POST /login/${users.name}", "POST /sessions/${id}/revoke", false),
            ("POST /login/${users.name}", "POST /logout/all/devices", false),
            ("POST /login/${users.name}", "POST /logout/${users.name}", false),
            ("POST /login/${users.name}", "DELETE /sessions/${access_token}", false),
            ("PUT /sessions/${users.login}", "DELETE /sessions/${id}", true),
            ("POST /login/${users.name}", "DELETE /t/${users.team}/sessions/${id}", true),
            ("POST /login/${users.name}", "GET /account", false),
            ("POST /login/${users.name}", "GET /account/close", true),
            ("POST /login/${users.name}", "GET /account/delete/confirm", true),
            ("POST /login/${users.name}", "GET /users/7/ban", true),
            ("POST /login/${users.name}", "GET /account?action=delete", true),
            ("POST /login/${users.name}", "GET /ban?name=${users.name}", true),
            ("POST /login/${users.name}", "POST /login?name=${users.name}", false),
            ("POST /login/${users.name}", "PUT /login?name=${users.name}", true),
            ("POST /login/${users.name}", "POST /users/${users.name}/login", true),
            ("POST /carts", "DELETE /carts/${id}", false),
            ("PUT /users/u${client}", "DELETE /users/u${client}?reason=${run}", true),
            ("PUT /users/u${client}", "POST /ban?name=u${client}&reason=${run}", true),
            ("PUT /users/${users.name}", "POST /ban?name=${users.name}&reason=${run}", true),
            ("PUT /users/${run}-${client}", "POST /ban?name=${run}-${client}", false),
            ("POST /guests?name=${users.name}", "DELETE /sessions/guests?id=${id}", true),
            ("POST /login?name=${users.name}", "DELETE /sessions/${access_token}", false),
        ] {
            let get = json!({ "name": "get", "kind": "read", "key": "any", "request": { "method": "GET", "path": "/" } });
            let file = json!({
                "title": "T",
                "operations": [get],
                "client_setup": [step(create, &["id", "access_token"])],
                "client_teardown": [step(teardown, &[])],
            });
            let protocol = parse_protocol("custom", &file.to_string()).unwrap();
            let found = protocol.client_steps().teardown[0].may_change_existing_record;
            assert_eq!(found, expected, "{create}, {teardown}");
        }
    }

    #[test]
    fn the_delete_of_a_record_does_not_end_the_session() {
        let teardown = ["DELETE /sessions/7/guests", "DELETE /sessions/current"]
            .map(|request| step(request, &[]));
        let get = json!({ "name": "get", "kind": "read", "key": "any", "request": { "method": "GET", "path": "/" } });
        let file = json!({ "title": "T", "operations": [get], "client_setup": [step("POST /login", &[])], "client_teardown": teardown });
        let protocol = parse_protocol("custom", &file.to_string()).unwrap();
        let stages = protocol.all_teardown_steps().map(|step| step.operation.login_stage);
        assert_eq!(Vec::from_iter(stages), [LoginStage::LoggedIn, LoginStage::LoggedOut]);
    }
}
