//! Lists and replaces the fields in the query, the headers and the body of an imported request.

use fwit_plan::json::to_compact_string;
use fwit_plan::protocol::edit::{edit_body_fields, list_unquoted_arguments};
use fwit_plan::protocol::file::{AuthSpec, RequestSpec};
use fwit_plan::protocol::{HttpMethod, is_forbidden_header, percent_decode};
use fwit_plan::secret::auth_scheme;
use serde_json::Value;

use crate::imported_request::ImportedRequest;
use crate::json_values::parse_lenient_json;
use crate::placeholders::Placeholders;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FieldPlace {
    Query,
    Header,
    Body,
}

/// A literal value, decoded.
pub(crate) struct Field<'a> {
    pub place: FieldPlace,
    pub name: &'a str,
    pub value: &'a str,
}

/// Returns the placeholder that replaces a field's value, without its closing brace.
pub(crate) type Replace<'a> = &'a mut dyn FnMut(&Field<'_>) -> Option<String>;

pub(crate) fn replace_fields(request: &mut ImportedRequest, replace: Replace<'_>) {
    let mut replace_literal =
        |field: &Field<'_>| if field.value.has_placeholder() { None } else { replace(field) };
    replace_in_query(&mut request.path, &mut replace_literal);
    for (name, value) in &mut request.headers {
        replace_in_header(name, value, &mut replace_literal);
    }
    if let Some(body) = &mut request.body {
        replace_in_body(body, &mut replace_literal);
    }
}

/// The names and values of the fields at a place, with placeholders too.
pub(crate) fn list_fields(request: &ImportedRequest, place: FieldPlace) -> Vec<(String, String)> {
    let mut fields = Vec::new();
    let mut list = |field: &Field<'_>| {
        fields.push((field.name.to_owned(), field.value.to_owned()));
        fields.extend(list_unquoted_arguments(field.value));
        None
    };
    match place {
        FieldPlace::Query => replace_in_query(&mut request.path.clone(), &mut list),
        FieldPlace::Header => return request.headers.clone(),
        FieldPlace::Body => {
            let mut body = request.body.clone().unwrap_or_default();
            replace_in_body(&mut body, &mut list);
            // With the type `application/graphql`, the body itself is the document.
            if body.trim_start().starts_with("mutation") {
                fields.extend(list_unquoted_arguments(&body));
            }
        }
    }
    fields
}

pub(crate) fn list_query_and_body_fields(request: &ImportedRequest) -> Vec<(String, String)> {
    [FieldPlace::Query, FieldPlace::Body].map(|place| list_fields(request, place)).concat()
}

pub(crate) fn sent_values(request: &ImportedRequest) -> Vec<String> {
    list_query_and_body_fields(request).into_iter().map(|(_, value)| value).collect()
}

/// `name` for `group[name]`, as Rails calls its fields.
pub(crate) fn innermost_name(field: &str) -> &str {
    field.trim_end_matches(']').rsplit('[').next().unwrap_or_default()
}

fn replace_in_query(path: &mut String, replace: Replace<'_>) {
    let Some((before, query)) = path.split_once('?') else { return };
    let pairs = query.split('&').map(|pair| {
        let replaced = pair.split_once('=').and_then(|(name, value)| {
            let value = percent_decode(&value.replace('+', " "));
            let field =
                Field { place: FieldPlace::Query, name: &percent_decode(name), value: &value };
            Some(format!("{name}={}}}", replace(&field)?))
        });
        replaced.unwrap_or_else(|| pair.into())
    });
    *path = format!("{before}?{}", Vec::from_iter(pairs).join("&"));
}

fn replace_in_header(name: &str, value: &mut String, replace: Replace<'_>) {
    let lower = name.to_ascii_lowercase();
    let describes_client = ["accept", "content-", "user-agent", "if-none-match", "if-modified"]
        .iter()
        .any(|start| lower.starts_with(start));
    if describes_client || is_forbidden_header(&lower) {
        return;
    }
    let scheme = auth_spec_from_header(name, value).prefix;
    let rest = value.trim().strip_prefix(&scheme).unwrap_or(value);
    if let Some(placeholder) = replace(&Field { place: FieldPlace::Header, name, value: rest }) {
        *value = format!("{scheme}{placeholder}}}");
    }
}

fn replace_numbers(name: &str, json: &mut Value, replace: Replace<'_>) {
    match json {
        Value::Array(items) => {
            items.iter_mut().for_each(|item| replace_numbers(name, item, replace));
        }
        Value::Object(members) => {
            members.iter_mut().for_each(|(name, value)| replace_numbers(name, value, replace));
        }
        Value::Number(number) => {
            let field = Field { place: FieldPlace::Body, name, value: &number.to_string() };
            if let Some(placeholder) = replace(&field) {
                *json = format!("{placeholder}|typed}}").into();
            }
        }
        _ => {}
    }
}

fn replace_in_body(body: &mut String, replace: Replace<'_>) {
    let original = parse_lenient_json(body).unwrap_or_else(|| body.as_str().into());
    let mut request =
        RequestSpec { body: Some(original.clone()), ..RequestSpec::new(HttpMethod::Post, "") };
    edit_body_fields(&mut request, &mut |name, value| {
        if let Some(placeholder) = replace(&Field { place: FieldPlace::Body, name, value }) {
            *value = placeholder + "}";
        }
    });
    let Some(mut edited) = request.body else { return };
    replace_numbers("", &mut edited, replace);
    match edited {
        _ if edited == original => {}
        Value::String(text) => *body = text,
        json => *body = to_compact_string(&json),
    }
}

/// How a header sends its secret.
pub fn auth_spec_from_header(name: &str, value: &str) -> AuthSpec {
    let name = name.trim();
    let scheme = auth_scheme(name, value.trim());
    let basic = scheme.is_some_and(|scheme| scheme.eq_ignore_ascii_case("basic"));
    let prefix = scheme.filter(|_| !basic).map(|scheme| format!("{scheme} ")).unwrap_or_default();
    AuthSpec { header: name.into(), prefix, basic, sigv4: false }
}
