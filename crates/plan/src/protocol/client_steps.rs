//! The requests that each client sends once, before and after the load.

use super::http_method::HttpMethod;
use super::login::Login;
use super::operation::Operation;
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
}

impl ClientSteps {
    pub(super) fn new(
        mut setup: Vec<Operation>,
        mut teardown: Vec<Operation>,
        login: Option<&Login>,
    ) -> ClientSteps {
        setup.iter_mut().chain(&mut teardown).for_each(|step| step.is_client_step = true);
        let teardown = teardown.into_iter().map(|operation| ClientTeardownStep {
            required_steps: count_required_steps(&setup, &operation.request),
            operation,
        });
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

/// The number of steps up to the one that creates what a teardown request addresses. If its
/// placeholders don't show which that is, it is the last write.
fn count_required_steps(setup: &[Operation], teardown: &RequestTemplate) -> usize {
    let writes = || setup.iter().enumerate().filter(|(_, step)| is_write(step));
    let is_run_id =
        |found: &Placeholder| matches!(found, Placeholder::Named(name) if name == RUN_PLACEHOLDER);
    let target =
        [&teardown.path, &teardown.body].into_iter().flat_map(|template| template.placeholders());
    let target = Vec::from_iter(target.map(|(found, _)| found));
    // A name with the run's ID can't have existed before, whatever else it contains.
    let is_new_name = target.iter().any(|found| is_run_id(found));
    let creating_step = |placeholder: &&Placeholder| {
        let mut users = writes().filter(|(_, step)| {
            step.request.placeholders().any(|(found, _)| found == *placeholder)
        });
        let step = match writes().rfind(|(_, step)| captures(step, placeholder)) {
            Some(capturing) => Some(capturing),
            None if is_run_id(placeholder) => users.next(),
            None => users.next_back().filter(|_| !is_new_name),
        };
        step.map(|(index, _)| index)
    };
    let last_write = writes().next_back().map(|(index, _)| index);
    let creating = target.iter().filter_map(creating_step).max().or(last_write);
    creating.map_or(0, |index| index + 1).max(count_capturing_steps(setup, teardown))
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
