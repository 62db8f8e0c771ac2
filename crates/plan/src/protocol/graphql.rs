//! Recognizes GraphQL requests, whose queries are reads and whose errors come with status 200.

use serde_json::Value;

use super::encoding::percent_decode;
use super::file::{BodyConditionSpec, OperationSpec, RequestSpec, ResponseRuleSpec};
use super::path_parts::{query_of, strip_query};

/// The text of its query or mutation.
fn find_document(request: &RequestSpec) -> Option<String> {
    let text = match &request.body {
        Some(Value::String(text)) => match crate::json::parse_json::<Value>(text.as_bytes()) {
            Ok(json) => json.get("query")?.as_str()?.to_owned(),
            Err(_) => request.contains("application/graphql").then(|| text.clone())?,
        },
        Some(json) => json.get("query")?.as_str()?.to_owned(),
        None => {
            let mut pairs = query_of(&request.path).split('&');
            percent_decode(&pairs.find_map(|pair| pair.strip_prefix("query="))?.replace('+', " "))
        }
    };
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

/// The first field of its mutation, such as `deleteNote`.
pub(super) fn mutation_name(request: &RequestSpec) -> Option<String> {
    let document = find_document(request)?;
    Some(find_mutation(&document)?.split('{').nth(1)?.split('(').next()?.trim().into())
}

pub(super) fn is_query(request: &RequestSpec) -> bool {
    find_document(request).is_some_and(|document| find_mutation(&document).is_none())
}

impl OperationSpec {
    /// The rule that fails a GraphQL response with errors. `None` for other requests, and if the
    /// operation expects those errors or has this rule itself.
    pub fn graphql_error_rule(&self) -> Option<ResponseRuleSpec> {
        let is_graphql = strip_query(&self.request.path).to_ascii_lowercase().contains("graphql")
            || find_document(&self.request).is_some();
        let tests_errors = |condition: &BodyConditionSpec| {
            condition.pointer.as_ref().is_some_and(|pointer| pointer.starts_with("/errors"))
        };
        let when = BodyConditionSpec {
            pointer: Some("/errors/0".into()),
            present: Some(true),
            ..BodyConditionSpec::default()
        };
        let is_handled = self.expect.0.iter().any(|expect| tests_errors(&expect.condition))
            || self.response_rules.iter().any(|rule| rule.when.as_ref() == Some(&when));
        (is_graphql && !is_handled).then(|| ResponseRuleSpec {
            status: Some("200".into()),
            when: Some(when),
            class: "rejected".into(),
        })
    }
}
