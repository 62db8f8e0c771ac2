//! Adapts GraphQL requests, whose errors come with the status 200.

use fwit_plan::protocol::OperationKind;
use fwit_plan::protocol::edit::strip_query;
use fwit_plan::protocol::file::{BodyConditionSpec, OperationSpec, RequestSpec, ResponseRuleSpec};
use serde_json::Value;

use crate::notes::Notes;

pub(crate) fn adapt_operation(spec: &mut OperationSpec, notes: &mut Notes) {
    let request = &spec.request;
    let has_graphql_path = strip_query(&request.path).to_ascii_lowercase().contains("graphql");
    let document = match &request.body {
        Some(Value::String(text))
            if request.content_type.as_deref() == Some("application/graphql") =>
        {
            Some(text.as_str())
        }
        Some(body) => body.get("query").and_then(Value::as_str),
        None => None,
    };
    let first_word =
        document.and_then(|text| text.trim_start().split(|c: char| !c.is_alphabetic()).next());
    let has_keyword = document.is_some_and(|text| text.contains('{'))
        && matches!(first_word, Some("query" | "mutation" | "fragment"));
    // A query may leave out its keyword. Unlike JSON, it has no quote after the brace.
    let is_shorthand = document
        .map(str::trim_start)
        .is_some_and(|text| text.starts_with('{') && !text.starts_with("{\""));
    let is_graphql = has_keyword || is_shorthand || has_graphql_path;
    if !is_graphql {
        return;
    }
    if document.is_some_and(|text| !text.contains("mutation")) {
        spec.kind = OperationKind::Read;
    }
    spec.response_rules.push(ResponseRuleSpec {
        status: Some("200".into()),
        when: Some(BodyConditionSpec {
            pointer: Some("/errors/0".into()),
            present: Some(true),
            ..Default::default()
        }),
        class: "rejected".into(),
    });
    notes.push(
        "A GraphQL response with “errors” counts as failed, also with the status 200.".into(),
    );
}

/// The name that a request gives its query or mutation.
pub(crate) fn operation_name(request: &RequestSpec) -> Option<String> {
    let body = request.body.as_ref()?;
    let mut words = body.get("query")?.as_str()?.split(|c: char| c.is_whitespace() || c == '(');
    let declared =
        words.next().filter(|word| ["query", "mutation"].contains(word)).and(words.next());
    let name = body.get("operationName").and_then(Value::as_str).or(declared)?;
    let name = name.split(|c: char| !c.is_alphanumeric() && c != '_').next()?;
    (!name.is_empty()).then(|| name.into())
}
