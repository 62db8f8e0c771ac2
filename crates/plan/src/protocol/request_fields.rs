//! Visits the fields of a request: in its body, whether that is multipart or not, its query and
//! its headers.

use super::file::RequestSpec;
use super::headers::path_on_node;
use super::path_parts::query_of;
use super::template_text::PLACEHOLDER_START;
use crate::secret::literals;

/// Calls `edit` with the name and the value of each field in a request's body.
pub fn edit_body_fields(request: &mut RequestSpec, edit: literals::FieldEditor) {
    request.body.iter_mut().for_each(|body| literals::edit_body_fields(body, edit));
    request.multipart.iter_mut().for_each(|part| edit(&part.name, &mut part.value));
}

pub(super) struct RequestField {
    pub name: String,
    pub value: String,
    pub is_header: bool,
}

/// A field that contains a document is followed by the fields of that document.
pub(super) fn list_fields(request: &RequestSpec) -> Vec<RequestField> {
    let mut fields = Vec::new();
    let mut add = |name: &str, value: &mut String| {
        let own = [(name.to_owned(), value.clone())];
        let all = own.into_iter().chain(list_unquoted_arguments(value));
        fields.extend(all.map(|(name, value)| RequestField { name, value, is_header: false }));
    };
    // Fields can only be visited mutably.
    edit_body_fields(&mut request.clone(), &mut add);
    literals::edit_query_fields(query_of(&request.path), &mut add);
    let headers = request.headers.clone().into_iter();
    fields.extend(headers.map(|(name, value)| RequestField { name, value, is_header: true }));
    fields
}

/// Filters such as `id: {_eq: 5}` have these between a field's name and its value.
const COMPARISONS: [&str; 3] = ["eq", "equals", "in"];

/// The numbers and placeholders that a GraphQL mutation has outside quotes, each with the name of its
/// argument. Empty for any other text. Values in quotes are fields, as in every document.
pub fn list_unquoted_arguments(text: &str) -> Vec<(String, String)> {
    let mut arguments = Vec::new();
    if !text.contains("mutation") {
        return arguments;
    }
    let is_word = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let mut name = "";
    for mut rest in text.replace("\\\"", "").split('"').step_by(2) {
        while let Some(start) = rest.find(|c| is_word(c) || c == '$') {
            rest = &rest[start..];
            let is_placeholder = rest.starts_with(PLACEHOLDER_START);
            let last =
                if is_placeholder { rest.find('}') } else { rest[1..].find(|c| !is_word(c)) };
            let (token, after) = rest.split_at(last.map_or(rest.len(), |last| last + 1));
            rest = after;
            if is_placeholder || token.bytes().all(|byte| byte.is_ascii_digit()) {
                arguments.push((name.into(), token.into()));
            } else if rest.trim_start().starts_with(':')
                && !COMPARISONS.contains(&token.trim_start_matches('_'))
            {
                name = token.trim_start_matches('$');
            }
        }
    }
    arguments
}

/// `Origin` and `Referer` name the page that sends a request, and never its target.
pub(super) fn without_page_headers(request: &RequestSpec) -> RequestSpec {
    let mut request = request.clone();
    request.headers.retain(|name, value| path_on_node(name, value).is_none());
    request
}
