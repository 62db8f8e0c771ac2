//! Decides whether a request ends its sender's session. Setups, flows, lone operations and
//! teardowns all use this.
//!
//! A path alone does not show this, because `/sessions` may hold a conference's sessions. So each
//! value that could select a record must also be known from the login.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use super::file::{OperationSpec, ProtocolFile, RequestSpec};
use super::login_requests::LoginValues;
use super::path_parts::{last_fixed_segment, query_of, segments_with_actions, strip_query};
use super::placeholder::{RUN_PLACEHOLDER, is_reserved_name, is_supplied, parse_dynamic};
use super::record_target::token_placeholders;
use super::request_fields::{list_fields, without_page_headers};
use super::request_verbs::{
    CALL_FIELDS, ID_WORDS, REMOVING_ENDPOINTS, RequestEffect, calls_logout, effect_of_call,
    is_collection, is_logout_path, is_overwrite, is_session_path, top_level_names,
};
use super::template_text::{
    mentions_any_placeholder, mentions_exactly, placeholder_names, strip_placeholders,
};
use crate::json::to_compact_string;
use crate::secret::{is_form_token_name, split_into_lowercase_words};

/// Path segments that say which of the sender's sessions end.
const SCOPE_WORDS: [&str; 7] = ["all", "current", "devices", "everywhere", "me", "mine", "self"];
/// Fields that forms and frameworks add to any request.
const FRAMEWORK_FIELDS: [&str; 6] = ["commit", "format", "locale", "next", "submit", "utf8"];

/// Besides those that remove something.
const ENDING_VERBS: [&str; 6] = ["clear", "close", "end", "expire", "invalidate", "terminate"];

/// The login page may follow either kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Logout {
    /// It only ends the session, so it needs no evidence that a record is new.
    OwnSession,
    /// It might change a record instead, so the rules for records apply to it.
    Presumed,
}

#[derive(Clone)]
pub(super) struct LogoutFinder<'a> {
    pub login: LoginValues,
    file: &'a ProtocolFile,
    tokens_of_other_requests: OnceCell<BTreeSet<String>>,
}

impl<'a> LogoutFinder<'a> {
    pub fn new(file: &'a ProtocolFile) -> LogoutFinder<'a> {
        LogoutFinder {
            login: LoginValues::new(file),
            file,
            tokens_of_other_requests: OnceCell::new(),
        }
    }

    pub fn find(&self, spec: &OperationSpec) -> Option<Logout> {
        let request = &without_page_headers(&spec.request);
        let effect = RequestEffect::from_spec(spec);
        let by_values = |request: &RequestSpec, effect| {
            self.find_by_values(request, effect, spec.changes_listed_records)
        };
        by_values(request, effect).or_else(|| {
            let ends_session = strip_ending_verb(request)
                .is_some_and(|session| by_values(&session, RequestEffect::Delete).is_some());
            (ends_session || names_logout(request, effect)).then_some(Logout::Presumed)
        })
    }

    fn find_by_values(
        &self,
        request: &RequestSpec,
        effect: RequestEffect,
        has_consent: bool,
    ) -> Option<Logout> {
        let selectors = Selectors::find(request, effect)?;
        let is_unknown = |name: &&str| {
            may_select_record(name, request)
                && !self.login.returned.contains(*name)
                && !self.is_own_token(name, request)
        };
        let is_sent = |name: &str| self.login.sent.contains(name);
        if !placeholder_names(&selectors.of_owner).filter(is_unknown).all(is_sent) {
            return None;
        }
        // A name with the run's ID is that of a record which the run has created.
        let names = Vec::from_iter(
            placeholder_names(&selectors.of_session)
                .filter(|name| *name == RUN_PLACEHOLDER || is_unknown(name)),
        );
        if names.is_empty() {
            return Some(Logout::OwnSession);
        }
        // Some servers name a session after its user. Without consent, the target is the run's record.
        (has_consent && names.into_iter().all(is_sent)).then_some(Logout::Presumed)
    }

    /// Whether a request sends a value only as a CSRF token, or as a credential that other requests
    /// send too. Any other credential may be from a list of other users' sessions.
    fn is_own_token(&self, name: &str, request: &RequestSpec) -> bool {
        let uses_as_token = self.list_tokens(request).iter().filter(|token| *token == name).count();
        let uses =
            placeholder_names(&to_compact_string(request)).filter(|other| *other == name).count();
        if uses_as_token < uses {
            return false;
        }
        let is_form_token = list_fields(request)
            .iter()
            .any(|field| is_form_token_name(&field.name) && mentions_exactly(&field.value, name));
        is_form_token || self.tokens_of_other_requests().contains(name)
    }

    fn tokens_of_other_requests(&self) -> &BTreeSet<String> {
        self.tokens_of_other_requests.get_or_init(|| {
            let file = self.file;
            let is_other = |spec: &&OperationSpec| {
                Selectors::find(&spec.request, RequestEffect::from_spec(spec)).is_none()
            };
            let setups = file.setup.iter().chain(&file.client_setup).map(|step| &step.request);
            setups
                .chain(file.login.iter().map(|login| &login.request))
                .chain(file.operations.iter().filter(is_other).map(|spec| &spec.request))
                .flat_map(|request| self.list_tokens(request))
                .collect()
        })
    }

    fn list_tokens(&self, request: &RequestSpec) -> Vec<String> {
        token_placeholders(request, self.file.key_header())
    }
}

fn may_select_record(name: &str, request: &RequestSpec) -> bool {
    // Elsewhere, a unique value may only label the request.
    let is_in_path = mentions_exactly(strip_query(&request.path), name);
    match parse_dynamic(name) {
        Some(Ok(placeholder)) => is_supplied(&placeholder) || is_in_path,
        _ if name == RUN_PLACEHOLDER => is_in_path,
        _ => name == "key" || !is_reserved_name(name),
    }
}

/// Whether its endpoint or its call is a logout by name, whatever values it sends.
fn names_logout(request: &RequestSpec, effect: RequestEffect) -> bool {
    if is_logout_path(&last_fixed_segment(&request.path)) {
        return true;
    }
    if effect >= RequestEffect::Update {
        return false;
    }
    // A query such as `?mode=logout` counts, unless the path selects a record.
    let is_call = !mentions_any_placeholder(strip_query(&request.path))
        && (is_logout_path(query_of(&strip_placeholders(&request.path))) || calls_logout(request));
    is_call || Selectors::find(request, effect).is_some()
}

/// The request without a last segment such as `end`, `revoke-all` or `destroy.php`.
fn strip_ending_verb(request: &RequestSpec) -> Option<RequestSpec> {
    let mut segments = segments_with_actions(&request.path);
    let last = segments.pop().filter(|segment| !mentions_any_placeholder(segment))?;
    let words = split_into_lowercase_words(last.split('.').next()?);
    let (verb, scope) = words.split_first()?;
    let is_ending = REMOVING_ENDPOINTS.iter().chain(&ENDING_VERBS).any(|known| known == verb)
        && scope.iter().all(|word| SCOPE_WORDS.contains(&word.as_str()));
    let path = format!("/{}?{}", segments.join("/"), query_of(&request.path));
    is_ending.then(|| RequestSpec { path, ..request.clone() })
}

/// The templates whose values select what a request ends.
struct Selectors {
    /// They may name the account or its tenant, as the login does.
    of_owner: String,
    /// Only the server names a session.
    of_session: String,
}

impl Selectors {
    /// `None` if the request does not have the form of a logout.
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
            let is_at_collection =
                segments.last().is_some_and(|last| below.is_empty() && is_collection(last));
            let names_record = has_literal_selector(request, is_at_collection);
            ends_at_session && (is_delete || is_logout_endpoint) && !names_record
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

/// Whether a field without a placeholder names a record, as `id=7` does. At a collection, any unknown
/// field may be a filter.
fn has_literal_selector(request: &RequestSpec, is_at_collection: bool) -> bool {
    let fields = list_fields(request);
    let is_literal = |name: &String| {
        !fields.iter().any(|field| field.name == *name && mentions_any_placeholder(&field.value))
    };
    let selects = |name: &str| {
        let is_known = CALL_FIELDS.contains(&name)
            || FRAMEWORK_FIELDS.contains(&name)
            || SCOPE_WORDS.contains(&name)
            || is_form_token_name(name);
        ID_WORDS.contains(&name) || is_at_collection && !is_known
    };
    top_level_names(request)
        .into_iter()
        .filter(is_literal)
        .any(|name| selects(&name.to_ascii_lowercase()))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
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
            "DELETE /sessions X-Test-Run=${run}",
            "DELETE /sessions?session_id=${own}",
            "DELETE /sessions/current/",
            "DELETE /sessions?all=true",
            "DELETE /session?then=home",
            "POST /sessions _method=delete&utf8=1&commit=Leave",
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
            "DELETE /sessions?name=keynote",
            "DELETE /session?id=7",
            "POST /sessions/delete id=7",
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

    #[test]
    fn an_operation_is_no_logout_if_a_key_or_another_token_selects_its_session() {
        let page = json!({ "Origin": "${node}", "Referer": "${node}/posts/${post}" });
        for (text, expected) in [
            ("DELETE /sessions", Some(Logout::OwnSession)),
            ("POST /sessions/close", Some(Logout::Presumed)),
            ("DELETE /sessions/${key}", None),
            ("DELETE /sessions?id=${key}", None),
            ("DELETE /sessions?token=${listed}", None),
            ("POST /sessions/clear-guests", None),
            ("POST /users/disable?logout=true", None),
        ] {
            let mut operation = json!({ "name": "a", "kind": "write", "request": request(text) });
            operation["request"]["headers"] = page.clone();
            let file: ProtocolFile =
                serde_json::from_value(json!({ "title": "T", "operations": [operation] })).unwrap();
            assert_eq!(LogoutFinder::new(&file).find(&file.operations[0]), expected, "{text}");
        }
    }

    #[test]
    fn an_id_in_a_json_body_names_a_record() {
        for body in [
            json!({ "id": 7 }),
            json!({ "ids": [7, 8] }),
            json!({ "ids": ["a"] }),
            json!([7]),
            json!(r#"{"id": 7}"#),
        ] {
            let request = json!({ "method": "DELETE", "path": "/sessions", "body": body });
            let request = serde_json::from_value(request).unwrap();
            assert!(Selectors::find(&request, RequestEffect::Delete).is_none(), "{body}");
        }
    }
}
