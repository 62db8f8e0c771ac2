//! Decides what a request does to its record. docs/reference/records.md has the rule for users.

use super::file::{KeySelectionSpec, NO_POOL, OperationSpec, RequestSpec, StepSpec};
use super::graphql;
use super::http_method::HttpMethod;
use super::operation_kind::OperationKind;
use super::path_parts::{has_word, may_be_id, query_of, segments_with_actions};
use super::request_effect::RequestEffect;
use super::request_fields::list_fields;
use crate::secret::split_into_lowercase_words;
use crate::url_parts::without_query;

const DELETING_VERBS: [&str; 8] =
    ["delete", "destroy", "drop", "purge", "remove", "revoke", "trash", "truncate"];
/// Without `-` and `_`.
const LOGOUT_WORDS: [&str; 5] = ["endsession", "logoff", "logout", "revokeself", "signout"];
/// The fields, parameters and headers in which RPC protocols name the procedure.
const PROCEDURE_FIELDS: [&str; 8] =
    ["action", "cmd", "command", "do", "op", "operation", "soapaction", "x-amz-target"];
/// Those with which a form or a proxy names the real method.
const METHOD_FIELDS: [&str; 2] = ["_method", "x-http-method-override"];

impl RequestEffect {
    /// The declared effect, or else that of the request's method and verbs.
    pub fn of(spec: &OperationSpec) -> RequestEffect {
        spec.effect.unwrap_or_else(|| match RequestEffect::of_method_and_verbs(spec) {
            effect if names_logout(&spec.request, effect) => RequestEffect::Logout,
            effect => effect,
        })
    }

    /// Like [`RequestEffect::of`], but a logout such as `DELETE /sessions/${id}` is a delete.
    pub(super) fn on_record(spec: &OperationSpec) -> RequestEffect {
        let declared = spec.effect.filter(|effect| *effect != RequestEffect::Logout);
        declared.unwrap_or_else(|| RequestEffect::of_method_and_verbs(spec))
    }

    fn of_method_and_verbs(spec: &OperationSpec) -> RequestEffect {
        if is_certain_delete(spec) || list_action_names(&spec.request).iter().any(names_deletion) {
            RequestEffect::Delete
        } else if spec.kind == OperationKind::Read {
            RequestEffect::Read
        } else if is_overwrite(&spec.request) && !spec.always_creates {
            RequestEffect::Update
        } else {
            RequestEffect::Create
        }
    }
}

/// Final path segments of endpoints that read with POST, because the request has a body. Those that
/// begin with `_` are Elasticsearch's, and accept GET as well.
pub const SEARCH_ENDPOINTS: [&str; 9] =
    ["_count", "_mget", "_msearch", "_search", "count", "find", "query", "range", "search"];

/// Whether the method and the endpoint of a request only read.
pub fn is_read(method: HttpMethod, path: &str) -> bool {
    let endpoint = without_query(path).rsplit('/').next().unwrap_or_default();
    !method.has_body() || method == HttpMethod::Post && SEARCH_ENDPOINTS.contains(&endpoint)
}

impl RequestSpec {
    /// Whether it is a read unless the plan says otherwise.
    pub fn is_read(&self) -> bool {
        is_read(self.method, &self.path) || graphql::is_query(self)
    }
}

impl OperationSpec {
    /// An operation of a request that states neither its kind nor a key.
    pub fn without_key(name: String, request: RequestSpec) -> OperationSpec {
        let kind = if request.is_read() { OperationKind::Read } else { OperationKind::Write };
        OperationSpec::new(name, kind, KeySelectionSpec::Any, NO_POOL, request)
    }
}

impl StepSpec {
    pub fn to_operation(&self) -> OperationSpec {
        let mut spec = OperationSpec {
            response_rules: self.response_rules.clone(),
            expect: self.expect.clone(),
            capture: self.capture.clone(),
            always_creates: self.always_creates,
            changes_listed_records: self.changes_listed_records,
            ..OperationSpec::without_key(self.request.label(), self.request.clone())
        };
        if let Some(effect) = self.effect {
            spec.declare_effect(effect);
        }
        spec
    }
}

/// Whether the plan or the method says that it deletes, and not only a verb.
pub(super) fn is_certain_delete(spec: &OperationSpec) -> bool {
    match spec.effect {
        Some(RequestEffect::Logout) | None => {
            spec.key == KeySelectionSpec::Forget || method_of(&spec.request) == HttpMethod::Delete
        }
        Some(effect) => effect == RequestEffect::Delete,
    }
}

pub(super) fn is_overwrite(request: &RequestSpec) -> bool {
    matches!(method_of(request), HttpMethod::Put | HttpMethod::Patch)
}

/// Whether a path segment or a procedure has one of the verbs that delete.
pub(super) fn names_deletion(action: impl AsRef<str>) -> bool {
    let words = split_into_lowercase_words(action.as_ref());
    words.iter().any(|word| DELETING_VERBS.contains(&word.as_str()))
}

fn method_of(request: &RequestSpec) -> HttpMethod {
    let mut fields = list_fields(request).into_iter();
    let named = fields.find(|field| METHOD_FIELDS.contains(&&*field.name.to_ascii_lowercase()));
    let is_named = |method: &HttpMethod| {
        named.as_ref().is_some_and(|field| field.value.eq_ignore_ascii_case(method.name()))
    };
    HttpMethod::ALL.into_iter().find(is_named).unwrap_or(request.method)
}

/// The action of its path, which is the last segment that is no ID, its procedures and its mutation.
pub fn list_action_names(request: &RequestSpec) -> Vec<String> {
    let action = segments_with_actions(&request.path).into_iter().rfind(|part| !may_be_id(part));
    // In a body that is no RPC call, `method` is data, such as a method of payment.
    let is_call = request.contains("jsonrpc")
        || request.body.as_ref().is_some_and(|body| body.get("params").is_some())
        || query_of(&request.path).split('&').any(|pair| pair.starts_with("method="));
    let procedures = list_fields(request).into_iter().filter(|field| {
        let name = field.name.to_ascii_lowercase();
        PROCEDURE_FIELDS.contains(&name.as_str()) || is_call && name == "method"
    });
    let names = action.map(String::from).into_iter().chain(procedures.map(|field| field.value));
    names.chain(graphql::mutation_names(request)).collect()
}

fn names_logout(request: &RequestSpec, effect: RequestEffect) -> bool {
    // Those of `/logout/saml`, `/sessions/current` and `/sessions/${id}/delete`.
    let segments = segments_with_actions(&request.path).into_iter().rev();
    let last = Vec::from_iter(segments.filter(|segment| !names_deletion(segment)).take(2));
    let actions = list_action_names(request);
    let mut names = actions.iter().map(String::as_str).chain(last.iter().copied());
    let is_of_session = last.iter().any(|segment| ["session", "sessions"].contains(segment));
    // As in OAuth (RFC 7009).
    let revokes_token = || {
        actions.iter().any(|action| action == "revoke")
            && list_fields(request).iter().any(|field| field.name == "token")
    };
    names.any(|name| has_word(name, &LOGOUT_WORDS))
        || effect == RequestEffect::Delete && (is_of_session || revokes_token())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::RequestEffect::{Create, Delete, Logout, Read, Update};
    use super::*;

    fn operation(line: &str, body: &Value) -> OperationSpec {
        let (method, path) = line.split_once(' ').unwrap();
        let request = json!({ "method": method, "path": path, "body": body });
        OperationSpec::without_key(String::new(), serde_json::from_value(request).unwrap())
    }

    #[test]
    fn the_method_and_eight_verbs_decide_unless_the_effect_is_declared() {
        let mutation = |name| json!({ "query": format!("mutation {{ {name}(id: 1) }}") });
        for (line, body, effect) in [
            ("GET /notes/${id}/edit", json!(null), Read),
            ("GET /search?query=drop+earrings", json!(null), Read),
            ("POST /search", json!({ "query": "trash can" }), Read),
            ("POST /graphql", json!({ "query": "{ trash { id } }" }), Read),
            ("POST /graphql", json!([{ "query": "{ a }" }, { "query": "query B { b }" }]), Read),
            ("POST /graphql", json!([{ "query": "{ a }" }, mutation("addNote")]), Create),
            ("POST /graphql", json!([mutation("addNote"), mutation("deleteNote")]), Delete),
            ("POST /graphql", json!([]), Create),
            ("POST /notes/${id}/erase", json!(null), Create),
            ("POST /trash/${id}/comments", json!(null), Create),
            ("POST /orders", json!({ "method": "drop-off" }), Create),
            ("POST /graphql", mutation("discardNote"), Create),
            ("PATCH /notes/${id}", json!(null), Update),
            ("POST /notes/${id}", json!("_method=put"), Update),
            ("DELETE /notes/${id}", json!(null), Delete),
            ("POST /notes/${id}", json!("_method=delete"), Delete),
            ("GET /notes/delete/${id}", json!(null), Delete),
            ("POST /notes:batchDelete", json!(null), Delete),
            ("POST /index.php?action=purge", json!(null), Delete),
            ("POST /rpc", json!({ "jsonrpc": "2.0", "method": "notes.remove" }), Delete),
            ("POST /graphql", mutation("deleteNote"), Delete),
            ("GET /sign_out", json!(null), Logout),
            ("GET /?action=logout", json!(null), Logout),
            ("DELETE /sessions/${id}", json!(null), Logout),
            ("POST /oauth/revoke", json!("token=${token}"), Logout),
        ] {
            let mut spec = operation(line, &body);
            assert_eq!(RequestEffect::of(&spec), effect, "{line} {body}");
            for declared in [Read, Create, Update, Delete, Logout] {
                spec.declare_effect(declared);
                assert_eq!(RequestEffect::of(&spec), declared, "{line} {body}");
            }
        }
    }
}
