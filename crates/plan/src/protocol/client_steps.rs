//! The requests that each client sends once, before and after the load.

use super::file::{CaptureSpec, ProtocolFile, RequestSpec};
use super::http_method::HttpMethod;
use super::login::Login;
use super::operation::Operation;
use super::path_parts::strip_query;
use super::placeholder::{CLIENT_PLACEHOLDER, Placeholder, RUN_PLACEHOLDER};
use super::provenance::is_supplied;
use super::request::RequestTemplate;
use super::request_verbs::is_login_or_logout_path;
use super::template_text::PLACEHOLDER_START;
use crate::secret::{is_csrf_name, mentions_password};

#[derive(Debug, Default)]
pub struct ClientSteps {
    pub setup: Vec<Operation>,
    pub teardown: Vec<ClientTeardownStep>,
    /// A client's own login follows this many requests of the setup.
    pub(crate) steps_before_login: usize,
    /// The names of the values that a new session replaces: CSRF tokens, and those of the login.
    session_values: Vec<String>,
}

impl ClientSteps {
    pub(super) fn new(
        mut setup: Vec<Operation>,
        mut teardown: Vec<Operation>,
        file: &ProtocolFile,
        login: Option<&Login>,
    ) -> ClientSteps {
        setup.iter_mut().chain(&mut teardown).for_each(|step| step.is_client_step = true);
        let teardown = teardown.into_iter().zip(&file.client_teardown).map(|(operation, spec)| {
            ClientTeardownStep::new(&setup, operation, &spec.request, login)
        });
        ClientSteps {
            teardown: teardown.collect(),
            steps_before_login: login
                .map_or(0, |login| count_steps_before_login(&setup, file, login)),
            session_values: login
                .map(|login| list_session_values(&setup, login))
                .unwrap_or_default(),
            setup,
        }
    }

    pub fn is_session_value(&self, name: &str) -> bool {
        self.session_values.iter().any(|known| known == name)
    }

    /// Whether a request of the setup is sent again with each renewal of the login.
    pub fn is_repeated_with_login(&self, step: &Operation) -> bool {
        !is_write(step) && step.captures.keys().any(|name| self.is_session_value(name))
    }
}

fn is_write(step: &Operation) -> bool {
    !matches!(step.request.method, HttpMethod::Get | HttpMethod::Head | HttpMethod::Options)
}

fn captures(step: &Operation, placeholder: &Placeholder) -> bool {
    matches!(placeholder, Placeholder::Named(name) if step.captures.contains_key(name))
}

/// The number of steps up to the one that captures the last missing value of a request.
fn count_capturing_steps(setup: &[Operation], request: &RequestTemplate) -> usize {
    let first_capture = |(found, _)| setup.iter().position(|step| captures(step, found));
    request.placeholders().filter_map(first_capture).max().map_or(0, |index| index + 1)
}

/// A login needs the values that it sends, and the sign-up that has sent its credentials.
fn count_steps_before_login(setup: &[Operation], file: &ProtocolFile, login: &Login) -> usize {
    let sent = login.request.placeholders().map(|(found, _)| found);
    let credentials = Vec::from_iter(sent.filter(|found| is_chosen_by_user(found)));
    let sign_up = setup.iter().zip(&file.client_setup).position(|(step, spec)| {
        !credentials.is_empty()
            && credentials.iter().all(|found| uses(step, found))
            && spec.request.body.as_ref().is_some_and(|body| mentions_password(&body.to_string()))
    });
    count_capturing_steps(setup, &login.request).max(sign_up.map_or(0, |index| index + 1))
}

fn list_session_values(setup: &[Operation], login: &Login) -> Vec<String> {
    let is_of_session = |(name, place): &(&String, &CaptureSpec)| {
        is_csrf_name(name)
            || is_csrf_name(&place.to_string())
            || login.request.placeholders().any(|(found, _)| found.has_name(name))
    };
    let captures = setup.iter().flat_map(|step| &step.captures);
    captures.filter(is_of_session).map(|(name, _)| name.clone()).collect()
}

/// An existing record may have such a value too.
fn is_chosen_by_user(placeholder: &Placeholder) -> bool {
    is_supplied(placeholder) || placeholder.has_name(CLIENT_PLACEHOLDER)
}

fn uses(step: &Operation, placeholder: &Placeholder) -> bool {
    step.request.placeholders().any(|(found, _)| found == placeholder)
}

/// Relates a request of a client's teardown to the requests of its setup that it undoes.
#[derive(Debug)]
pub struct ClientTeardownStep {
    pub operation: Operation,
    /// It is sent only if this many requests of the client's setup have succeeded. Otherwise it
    /// could delete something that existed before.
    pub required_steps: usize,
    /// The indexes of the setup's writes that may have created its target. Those that send its name
    /// come first.
    pub related_steps: Vec<usize>,
    /// The one of them that has the same path, or that of its collection.
    pub create_by_path: Option<usize>,
    /// The user has named its target, so that may have existed before the run.
    pub may_change_existing_record: bool,
}

impl ClientTeardownStep {
    fn new(
        setup: &[Operation],
        operation: Operation,
        spec: &RequestSpec,
        login: Option<&Login>,
    ) -> ClientTeardownStep {
        let target = Vec::from_iter(
            values_in_path_and_body(&operation).filter(|found| !is_csrf_token(found)),
        );
        let create_by_path = find_create_by_path(setup, &operation, &target);
        let known_create = create_by_path.or_else(|| find_create_by_values(setup, &target));
        let create = known_create.or_else(|| writes(setup).next_back().map(|(index, _)| index));
        let required_steps = create
            .map_or(0, |index| index + 1)
            .max(count_capturing_steps(setup, &operation.request));

        // A request such as `DELETE /me` may undo any write, but a logout undoes none.
        let changes_record = !is_logout(spec);
        let is_related = |(index, step): &(usize, &Operation)| {
            Some(*index) == create
                || known_create.is_none() && changes_record
                || target.iter().any(|found| uses(step, found) || captures(step, found))
        };
        let required_writes = || writes(&setup[..required_steps]);
        let related = required_writes().filter(is_related);
        let mut sent = Vec::from_iter(related.flat_map(|(_, step)| values_in_path_and_body(step)));
        // Without a create, the target may be the account that has logged in.
        if let Some(login) = login.filter(|_| known_create.is_none()) {
            sent.extend(login.request.placeholders().map(|(found, _)| found));
        }
        let may_change_existing_record = changes_record && may_name_existing_record(&target, &sent);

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
        ClientTeardownStep {
            operation,
            required_steps,
            related_steps,
            create_by_path,
            may_change_existing_record,
        }
    }
}

fn is_logout(request: &RequestSpec) -> bool {
    let segments = strip_query(&request.path).split('/');
    segments.filter(|segment| !segment.contains(PLACEHOLDER_START)).any(is_login_or_logout_path)
}

fn is_csrf_token(placeholder: &Placeholder) -> bool {
    matches!(placeholder, Placeholder::Named(name) if is_csrf_name(name))
}

fn values_in_path_and_body(step: &Operation) -> impl Iterator<Item = &Placeholder> {
    let RequestTemplate { path, body, .. } = &step.request;
    path.placeholders().into_iter().chain(body.placeholders()).map(|(found, _)| found)
}

/// Whether the user has chosen the name of a teardown's target. `sent` has the values of the writes
/// that may have created it.
fn may_name_existing_record(target: &[&Placeholder], sent: &[&Placeholder]) -> bool {
    let has_run_id =
        |values: &[&Placeholder]| values.iter().any(|found| found.has_name(RUN_PLACEHOLDER));
    if has_run_id(target) {
        return false;
    }
    if target.iter().any(|found| is_chosen_by_user(found)) {
        return true;
    }
    // The server has named it, and may have found it by one of the values.
    !has_run_id(sent) && sent.iter().any(|found| is_supplied(found))
}

fn writes(setup: &[Operation]) -> impl DoubleEndedIterator<Item = (usize, &Operation)> {
    setup.iter().enumerate().filter(|(_, step)| is_write(step))
}

/// The first write to the path of a DELETE, or to its collection, that sends or captures its values.
fn find_create_by_path(
    setup: &[Operation],
    teardown: &Operation,
    target: &[&Placeholder],
) -> Option<usize> {
    /// A step's name is its method and its path.
    fn path_of(step: &Operation) -> &str {
        strip_query(step.name.split_once(' ').unwrap_or_default().1).trim_end_matches('/')
    }
    if teardown.request.method != HttpMethod::Delete || target.is_empty() {
        return None;
    }
    let record = path_of(teardown);
    let (collection, _) = record.rsplit_once('/')?;
    let creates_it = |step: &Operation| {
        let is_added = step.request.method == HttpMethod::Post && path_of(step) == collection;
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

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::protocol::parse_protocol;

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
            assert_eq!(protocol.source_file().version, 4);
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
            ("PUT /users/${run}-${users.name}", "DELETE /users/${run}-${users.name}", false),
            ("POST /users?name=${run}-${users.name}", "DELETE /users/${id}", false),
            ("POST /carts", "DELETE /carts/${id}", false),
            ("POST /login/${users.name}", "POST /logout/${users.name}", false),
            ("POST /login/${users.name}", "DELETE /sessions/${access_token}", false),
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
}
