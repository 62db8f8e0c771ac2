//! Recognizes GraphQL requests, whose queries are reads and whose errors come with a status 2xx.

use serde_json::{Map, Value};

use super::encoding::percent_decode;
use super::file::{BodyConditionSpec, OperationSpec, RequestSpec, ResponseRuleSpec};
use super::path_parts::{query_of, strip_query};
use super::template::parse_repetition;
use crate::json::parse_json;

/// The parameters of one call (GraphQL over HTTP) as an object, or a list of them for a batch.
fn read_parameters(request: &RequestSpec) -> Value {
    let upload = request.multipart.iter().find(|part| part.name == "operations");
    match (&request.body, upload) {
        (Some(Value::String(text)), _) => parse_json(text.as_bytes()).unwrap_or_else(|_| {
            if request.contains("application/graphql") {
                Map::from_iter([("query".into(), text.as_str().into())]).into()
            } else {
                parse_form(text)
            }
        }),
        (Some(json), _) => json.clone(),
        (None, Some(part)) => parse_json(part.value.as_bytes()).unwrap_or_default(),
        (None, None) => parse_form(query_of(&request.path)),
    }
}

fn parse_form(text: &str) -> Value {
    let pairs = text.split('&').filter_map(|pair| pair.split_once('='));
    let decode = |value: &str| percent_decode(&value.replace('+', " "));
    Map::from_iter(pairs.map(|(name, value)| (name.into(), decode(value).into()))).into()
}

/// The parameters of each call of a batch, or those of the only call.
fn list_calls(parameters: &Value) -> Vec<&Value> {
    match parameters {
        Value::Array(batch) => batch.iter().flat_map(list_calls).collect(),
        Value::Object(fields) if let Some((_, item)) = parse_repetition(fields) => list_calls(item),
        call => vec![call],
    }
}

/// Whether the parameters have a document, or name one that the server has stored.
fn is_call(parameters: &Value) -> bool {
    let Some(fields) = parameters.as_object() else { return false };
    let document_id = fields.get("documentId").and_then(Value::as_str);
    find_document(parameters).is_some()
        || fields.contains_key("operationName")
        || document_id.is_some_and(|id| id.starts_with("sha256:"))
        || fields.get("extensions").is_some_and(|it| it.to_string().contains("persistedQuery"))
}

/// The text of a call's query or mutation.
fn find_document(parameters: &Value) -> Option<String> {
    let text = parameters.get("query")?.as_str()?;
    let code = Vec::from_iter(text.lines().filter(|line| !line.trim_start().starts_with('#')));
    let code = code.join("\n").trim().to_owned();
    let keyword = code.split(|c: char| !c.is_alphabetic()).next()?;
    // A query may leave out its keyword. Unlike JSON, it has no quote after the brace.
    let is_shorthand =
        code.strip_prefix('{').is_some_and(|rest| !rest.trim_start().starts_with('"'));
    let has_keyword = ["query", "mutation", "fragment"].contains(&keyword) && code.contains('{');
    (has_keyword || is_shorthand).then_some(code)
}

/// What follows the keyword `mutation`, which stands outside of all braces.
fn find_mutation(document: &str) -> Option<&str> {
    let (at, _) = document.match_indices("mutation").find(|(at, _)| {
        let before = document[..*at].trim_end();
        (before.is_empty() || before.ends_with('}'))
            && before.matches('{').count() == before.matches('}').count()
    })?;
    Some(&document[at..])
}

/// The first field of each of its mutations, such as `deleteNote`.
pub(super) fn mutation_names(request: &RequestSpec) -> Vec<String> {
    let name_of = |call: &Value| {
        let document = find_document(call)?;
        Some(find_mutation(&document)?.split('{').nth(1)?.split('(').next()?.trim().into())
    };
    let parameters = read_parameters(request);
    list_calls(&parameters).into_iter().filter_map(name_of).collect()
}

/// Whether it is a query, or a batch of only queries.
pub(super) fn is_query(request: &RequestSpec) -> bool {
    let parameters = read_parameters(request);
    let calls = list_calls(&parameters);
    let has_query =
        |call: &Value| find_document(call).is_some_and(|it| find_mutation(&it).is_none());
    !calls.is_empty() && calls.into_iter().all(has_query)
}

/// The first error of a response, and that of any response in a batch.
const ERROR_POINTERS: [&str; 2] = ["/errors/0", "/*/errors/0"];

impl OperationSpec {
    /// The rules that fail a GraphQL response with errors. They follow the operation's own. There
    /// are none for other requests, or if the operation expects those errors.
    pub fn graphql_error_rules(&self) -> Vec<ResponseRuleSpec> {
        let is_graphql = strip_query(&self.request.path).to_ascii_lowercase().contains("graphql")
            || list_calls(&read_parameters(&self.request)).into_iter().any(is_call);
        let tests_errors = |pointer: &String| {
            let mut steps = pointer.split('/').skip(1);
            steps.find(|step| *step != "*" && step.parse::<usize>().is_err()) == Some("errors")
        };
        let mut expected = self.expect.0.iter().filter_map(|it| it.condition.pointer.as_ref());
        if !is_graphql || expected.any(tests_errors) {
            return Vec::new();
        }
        let rule = |pointer: &str| ResponseRuleSpec {
            status: Some("2xx".into()),
            when: Some(BodyConditionSpec {
                pointer: Some(pointer.into()),
                present: Some(true),
                ..BodyConditionSpec::default()
            }),
            class: "rejected".into(),
        };
        ERROR_POINTERS.map(rule).into()
    }
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::RequestOutcome;
    use serde_json::json;

    use super::super::response_rules::{ResponseBody, ResponseRule};
    use super::*;

    fn is_rejected(request: &Value, status: u16, response: &str) -> bool {
        let request = serde_json::from_value(request.clone()).unwrap();
        let rules = OperationSpec::without_key("a".into(), request).graphql_error_rules();
        let body = &mut ResponseBody::new(response.len() as u64, Some(response));
        let mut rules = rules.iter().map(|rule| ResponseRule::compile(rule).unwrap());
        rules.find_map(|rule| rule.classify(status, body)) == Some(RequestOutcome::Rejected)
    }

    #[test]
    fn errors_count_however_the_query_is_sent() {
        let post = |body: Value| json!({ "method": "POST", "path": "/api", "body": body });
        let get = |query: &str| json!({ "method": "GET", "path": format!("/api?{query}") });
        let part = json!({ "name": "operations", "value": r#"{"query":"mutation { a }"}"# });
        let failed = r#"{"errors":[{}]}"#;
        for request in [
            post(json!({ "query": "{ a }" })),
            post(json!([{ "query": "query A { a }" }, { "query": "{ b }" }])),
            post(json!({ "$repeat": 2, "item": { "query": "{ a }" } })),
            post(json!({ "operationName": "A" })),
            post(json!({ "extensions": { "persistedQuery": { "sha256Hash": "ab" } } })),
            post(json!("query=%7B+a+%7D")),
            get("extensions=%7B%22persistedQuery%22%3A%7B%7D%7D"),
            get("documentId=sha256%3Aab"),
            json!({ "method": "POST", "path": "/api", "multipart": [part] }),
        ] {
            assert!(is_rejected(&request, 200, failed), "{request}");
            assert!(is_rejected(&request, 294, r#"[{"data":1},{"errors":[{}]}]"#), "{request}");
            assert!(!is_rejected(&request, 200, r#"[{"errors":[],"data":{"errors":[1]}}]"#));
        }
        for request in [
            post(json!({ "query": "shoes" })),
            post(json!({ "template": "welcome", "variables": {} })),
            post(json!([1])),
            get("documentId=7"),
        ] {
            assert!(!is_rejected(&request, 200, failed), "{request}");
        }
    }
}
