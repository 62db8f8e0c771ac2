//! Decides whether a teardown request only ends its sender's session. Such a request needs no
//! evidence that a record is new.
//!
//! A path alone does not show this, because `/sessions` may hold a conference's sessions. So each
//! value that could select a record must also be known from the login.

use std::collections::BTreeSet;

use super::existing_records::is_supplied;
use super::file::{ProtocolFile, RequestSpec, StepSpec};
use super::login_stage::LoginStage;
use super::path_parts::{last_segment, query_of, segments_with_actions, strip_query};
use super::placeholder::{CLIENT_KEY_NAME, RUN_PLACEHOLDER, is_reserved_name, parse_dynamic};
use super::record_target::token_placeholders;
use super::request_fields::list_fields;
use super::request_verbs::{
    REMOVING_ENDPOINTS, RequestEffect, calls_logout, effect_of_call, is_login_path, is_logout_path,
    is_overwrite, is_session_path,
};
use super::template_text::{mentions_any_placeholder, mentions_exactly, placeholder_names};
use crate::json::to_compact_string;
use crate::secret::is_form_token_name;

/// Path segments that say which of the sender's sessions end.
const SCOPE_WORDS: [&str; 7] = ["all", "current", "devices", "everywhere", "me", "mine", "self"];

/// `setup` is the one that the request undoes.
pub(super) fn is_logout(
    request: &RequestSpec,
    effect: RequestEffect,
    setup: &[StepSpec],
    file: &ProtocolFile,
) -> bool {
    let Some(selectors) = Selectors::find(request, effect) else { return false };
    let login = LoginValues::new(setup, file);
    let is_unknown = |name: &&str| {
        may_select_record(name)
            && !login.returned.contains(*name)
            && !is_own_token(name, request, file)
    };
    // A name with the run's ID is that of a record which the run has created.
    let names_other_record = placeholder_names(&selectors.of_session)
        .any(|name| name == RUN_PLACEHOLDER || is_unknown(&name));
    let names_other_owner = placeholder_names(&selectors.of_owner)
        .filter(is_unknown)
        .any(|name| !login.sent.contains(name));
    !names_other_record && !names_other_owner
}

/// Whether a request sends a value only as a CSRF token, or as a credential that other requests send
/// too. Any other credential may be from a list of other users' sessions.
fn is_own_token(name: &str, request: &RequestSpec, file: &ProtocolFile) -> bool {
    let key_header = file.auth.as_ref().map(|auth| auth.header.as_str());
    let count_as_token = |request: &RequestSpec| {
        token_placeholders(request, key_header).iter().filter(|token| *token == name).count()
    };
    let uses =
        placeholder_names(&to_compact_string(request)).filter(|other| *other == name).count();
    if count_as_token(request) < uses {
        return false;
    }
    let is_form_token = list_fields(request)
        .iter()
        .any(|field| is_form_token_name(&field.name) && mentions_exactly(&field.value, name));
    let setups = file.setup.iter().chain(&file.client_setup).map(|step| &step.request);
    let mut earlier = setups
        .chain(file.login.iter().map(|login| &login.request))
        .chain(file.operations.iter().map(|operation| &operation.request));
    is_form_token || earlier.any(|other| count_as_token(other) > 0)
}

fn may_select_record(name: &str) -> bool {
    match parse_dynamic(name) {
        Some(Ok(placeholder)) => is_supplied(&placeholder),
        _ => !is_reserved_name(name),
    }
}

/// The templates whose values select what a request ends.
struct Selectors {
    /// They may name the account or its tenant, as the login does.
    of_owner: String,
    /// Only the server names a session.
    of_session: String,
}

impl Selectors {
    /// `None` if the request is no logout, whatever its values are.
    fn find(request: &RequestSpec, effect: RequestEffect) -> Option<Selectors> {
        let mut segments = segments_with_actions(&request.path);
        segments.retain(|segment| !REMOVING_ENDPOINTS.contains(segment));
        let is_fixed = |segment: &&str| !mentions_any_placeholder(segment);
        let endpoint =
            segments.iter().rposition(|segment| is_fixed(segment) && is_session_path(segment));
        let is_logout_endpoint = endpoint.is_some_and(|index| is_logout_path(segments[index]));
        let (parents, below) = segments.split_at(endpoint.map_or(0, |index| index + 1));
        let ends_at_session = match below {
            _ if endpoint.is_none() => false,
            [id] if !is_fixed(id) => true,
            _ => below.iter().all(|segment| SCOPE_WORDS.contains(segment)),
        };

        let is_delete = effect == RequestEffect::Delete;
        let changes_target =
            is_delete || is_overwrite(request) || effect_of_call(request).is_some();
        if is_logout_endpoint && ends_at_session && !changes_target {
            // The fields of `POST /logout` are arguments, such as the page to return to.
            let of_owner = strip_query(&request.path).into();
            return Some(Selectors { of_owner, of_session: String::new() });
        }

        let has_form_of_logout = if changes_target {
            ends_at_session && (is_delete || is_logout_endpoint)
        } else {
            // Such as `/logout/saml`, or `/index.php?action=logout`.
            (is_logout_endpoint || calls_logout(request))
                && effect <= RequestEffect::Write
                && below.iter().all(is_fixed)
        };
        let RequestSpec { path, headers, body, multipart, .. } = request;
        has_form_of_logout.then(|| Selectors {
            of_owner: to_compact_string(&(parents, headers)),
            of_session: to_compact_string(&(below, query_of(path), body, multipart)),
        })
    }
}

/// The names of the values that a login sends and returns.
#[derive(Default)]
struct LoginValues {
    sent: BTreeSet<String>,
    returned: BTreeSet<String>,
}

impl LoginValues {
    fn new(setup: &[StepSpec], file: &ProtocolFile) -> LoginValues {
        let mut values = LoginValues::default();
        if let Some(login) = &file.login {
            values.add_sent(&login.request);
        }
        let is_named_login = |step: &StepSpec| {
            step.capture.contains_key(CLIENT_KEY_NAME)
                || step.request.method.has_body() && is_login_path(last_segment(&step.request.path))
        };
        // A password is the weakest sign, because a create may send one too.
        let has_named_login = file.login.is_some() || setup.iter().any(is_named_login);
        for (step, stage) in setup.iter().zip(LoginStage::list_for_setup(setup)) {
            let is_login =
                if has_named_login { is_named_login(step) } else { stage == LoginStage::Login };
            if is_login {
                values.add_sent(&step.request);
                values.returned.extend(step.capture.keys().cloned());
            } else {
                // A later capture replaces an earlier one of the same name.
                values.sent.retain(|name| !step.capture.contains_key(name));
                values.returned.retain(|name| !step.capture.contains_key(name));
            }
        }
        values
    }

    fn add_sent(&mut self, request: &RequestSpec) {
        self.sent.extend(placeholder_names(&to_compact_string(request)).map(String::from));
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::protocol::parse_protocol;

    /// From `METHOD PATH [FORM]`. A form that begins with `X-` is a header.
    fn request(text: &str) -> Value {
        let words = Vec::from_iter(text.split(' '));
        let mut request = json!({ "method": words[0], "path": words[1] });
        match words.get(2).and_then(|form| form.split_once('=')) {
            Some((name, value)) if name.starts_with("X-") => {
                request["headers"] = json!({ name: value });
            }
            Some(_) => {
                request["type"] = json!("application/x-www-form-urlencoded");
                request["body"] = json!(words[2]);
            }
            None => {}
        }
        request
    }

    fn is_logout_after(setup: &[(&str, &str)], teardown: &str) -> bool {
        let step = |(text, name): &(&str, &str)| json!({ "request": request(text), "capture": { *name: { "pointer": "/a" } } });
        let file = json!({
            "title": "T",
            "auth": { "header": "Authorization" },
            "operations": [{ "name": "get", "kind": "read", "key": "any", "request": request("GET / X-Auth-Token=${users.key}") }],
            "client_setup": Value::from_iter(setup.iter().map(step)),
            "client_teardown": [{ "request": request(teardown) }],
        });
        parse_protocol("custom", &file.to_string()).unwrap().client_steps().teardown[0].is_logout
    }

    const LOGIN: &str = "POST /t/${users.team}/auth user=${users.name}&password=${users.password}";

    fn is_logout(teardown: &str) -> bool {
        let create = "POST /sessions title=${users.talk}";
        is_logout_after(&[(LOGIN, "own"), ("GET /page", "read"), (create, "created")], teardown)
    }

    /// Each way to delete at a path, with `VALUE` in each place.
    fn list_deletes(path: &str) -> [String; 12] {
        [
            "DELETE PATH/VALUE",
            "DELETE PATH?id=VALUE",
            "DELETE PATH?name=VALUE",
            "DELETE PATH name=VALUE",
            "DELETE PATH X-Record=VALUE",
            "DELETE PATH X-Session-Id=VALUE",
            "DELETE PATH?token=VALUE",
            "DELETE /events/VALUEPATH",
            "POST PATH _method=delete&id=VALUE",
            "POST PATH/VALUE/revoke",
            "POST PATH:delete name=VALUE",
            "GET PATH/destroy?id=VALUE",
        ]
        .map(|form| form.replace("PATH", path))
    }

    #[test]
    fn a_delete_is_a_logout_only_at_the_session_and_by_a_value_of_the_login() {
        for endpoint in ["/sessions", "/api/1/session", "/signout", "/login"] {
            for below in ["", "/items", "/7/guests"] {
                for form in list_deletes(&format!("{endpoint}{below}")) {
                    for value in ["own", "read", "created", "users.talk", "client"] {
                        let teardown = form.replace("VALUE", &format!("${{{value}}}"));
                        let expected = below.is_empty() && value == "own";
                        assert_eq!(is_logout(&teardown), expected, "{teardown}");
                    }
                }
            }
        }
    }

    #[test]
    fn recognizes_the_usual_logouts() {
        for teardown in [
            "POST /logout user=${users.name}&next=${read}",
            "POST /logout/${users.name}",
            "POST /logout/all/devices",
            "GET /logout/saml",
            "PUT /v1/auth/token/revoke-self",
            "GET /wp-login.php?action=logout&_wpnonce=${read}",
            "POST /users/sign_out _method=delete&authenticity_token=${read}",
            "POST /session?_method=DELETE",
            "DELETE /sessions X-Auth-Token=${users.key}",
            "DELETE /sessions X-Request-Id=${uuid}",
            "DELETE /sessions?session_id=${own}",
            "DELETE /sessions/current/",
            "DELETE /sessions/current?csrf=${read}",
            "DELETE /sessions/current?token=${own}",
            "DELETE /t/${users.team}/sessions/${own}",
            "DELETE /users/${users.name}/session",
            "PUT /session/destroy/${own}",
        ] {
            assert!(is_logout(teardown), "{teardown}");
        }
    }

    #[test]
    fn a_word_of_a_logout_does_not_exempt_a_record() {
        for teardown in [
            "DELETE /sessions/${users.name}",
            "DELETE /sessions?name=${users.name}",
            "DELETE /sessions?name=${users.key} X-Auth-Token=${users.key}",
            "DELETE /sessions?session_id=${created}",
            "DELETE /sessions/current?id=${created}",
            "DELETE /sessions/${own}?guest=${users.talk}",
            "DELETE /sessions/${own}/guests",
            "DELETE /sessions/keynote",
            "DELETE /sessions/test-${run}",
            "DELETE /${own}",
            "DELETE /me?action=logout",
            "PATCH /sessions/${own}",
            "PUT /signout?id=${created}",
            "POST /signout/${created}",
            "POST /signout/items?id=${created}",
            "POST /tools/${read}/signout",
            "POST /users/disable?action=logout",
        ] {
            assert!(!is_logout(teardown), "{teardown}");
        }
    }

    #[test]
    fn a_login_has_a_password_a_login_path_or_the_clients_key() {
        for (setup, expected) in [
            (&[("POST /sessions password=${users.password}", "id")][..], true),
            (&[("POST /login name=${users.name}", "id")], true),
            (&[("POST /sessions name=${users.name}", "client_key")], true),
            (&[("POST /sessions name=${users.name}", "id")], false),
            (&[(LOGIN, "id"), ("POST /sessions password=${users.room_code}", "id")], false),
            (
                &[
                    ("POST /login password=${users.password}", "id"),
                    ("PUT /sessions password=${users.password}", "id"),
                ],
                false,
            ),
        ] {
            let teardown = format!("DELETE /sessions/${{{}}}", setup[0].1);
            assert_eq!(is_logout_after(setup, &teardown), expected, "{setup:?}");
        }
    }
}
