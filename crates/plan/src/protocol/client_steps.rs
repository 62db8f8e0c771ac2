//! The requests that each client sends once, before and after the load.

use super::http_method::HttpMethod;
use super::login::Login;
use super::operation::Operation;
use super::path_parts::strip_query;
use super::placeholder::{Placeholder, RUN_PLACEHOLDER};
use super::request::RequestTemplate;

#[derive(Debug, Default)]
pub struct ClientSteps {
    pub setup: Vec<Operation>,
    pub teardown: Vec<ClientTeardownStep>,
    /// The login follows this many requests of the setup, whose captured values it needs.
    pub steps_before_login: usize,
}

#[derive(Debug)]
pub struct ClientTeardownStep {
    pub operation: Operation,
    /// It is sent only if this many requests of the client's setup have succeeded. Otherwise it
    /// could delete something that existed before.
    pub required_steps: usize,
    /// The indexes of the setup's writes that mention its target, and so may have created it.
    pub related_steps: Vec<usize>,
}

impl ClientSteps {
    pub(super) fn new(
        mut setup: Vec<Operation>,
        mut teardown: Vec<Operation>,
        login: Option<&Login>,
    ) -> ClientSteps {
        setup.iter_mut().chain(&mut teardown).for_each(|step| step.is_client_step = true);
        let teardown =
            teardown.into_iter().map(|operation| ClientTeardownStep::new(&setup, operation));
        ClientSteps {
            teardown: teardown.collect(),
            steps_before_login: login
                .map_or(0, |login| count_capturing_steps(&setup, &login.request)),
            setup,
        }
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

impl ClientTeardownStep {
    fn new(setup: &[Operation], operation: Operation) -> ClientTeardownStep {
        let request = &operation.request;
        let target =
            [&request.path, &request.body].into_iter().flat_map(|template| template.placeholders());
        let target = Vec::from_iter(target.map(|(found, _)| found));
        let is_related = |step: &Operation| {
            target.iter().any(|found| uses(step, found) || captures(step, found))
        };
        let related = writes(setup).filter(|(_, step)| is_related(step));
        let mut related_steps = Vec::from_iter(related.map(|(index, _)| index));

        let creating = find_create_by_path(setup, &operation, &target)
            .or_else(|| find_create_by_values(setup, &target))
            .or_else(|| writes(setup).next_back().map(|(index, _)| index));
        related_steps.extend(creating);
        let required_steps =
            creating.map_or(0, |index| index + 1).max(count_capturing_steps(setup, request));
        related_steps.retain(|index| *index < required_steps);
        ClientTeardownStep { operation, required_steps, related_steps }
    }
}

fn writes(setup: &[Operation]) -> impl DoubleEndedIterator<Item = (usize, &Operation)> {
    setup.iter().enumerate().filter(|(_, step)| is_write(step))
}

fn uses(step: &Operation, placeholder: &Placeholder) -> bool {
    step.request.placeholders().any(|(found, _)| found == placeholder)
}

/// The first write that sends all values of a DELETE to the same path, or to its collection.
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
        (is_added || path_of(step) == record) && target.iter().all(|found| uses(step, found))
    };
    writes(setup).find(|(_, step)| creates_it(step)).map(|(index, _)| index)
}

/// The write after which all of these values are known to be the run's own.
fn find_create_by_values(setup: &[Operation], target: &[&Placeholder]) -> Option<usize> {
    let is_run_id =
        |found: &Placeholder| matches!(found, Placeholder::Named(name) if name == RUN_PLACEHOLDER);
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
}
