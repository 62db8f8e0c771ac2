//! Builds the request for one documented operation.

use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::secret::is_secret_name;
use serde_json::Value;

use super::path::fill_path_and_query;
use super::relations::{Collection, PathRelations, find_token_pointer, resolve_references};
use super::sample::{GeneratedBody, example_text, generate_body};
use super::{DocumentedOperation, Server, first_server, has_location, is_required, parameter_name};
use crate::evidence::{Evidence, RequestSource};
use crate::id_names::is_collection;
use crate::imported_request::ImportedRequest;
use crate::notes::Notes;
use crate::placeholders::escape_unintended_placeholders;
use crate::risk::LOGS_IN_WITHOUT_PASSWORD;
use crate::service_filter::LOGIN_ENDPOINTS;
use crate::urls::last_path_segment;

/// Adds the example values that the request's path has to `examples`.
pub(super) fn build_request(
    document: &Value,
    documented: &DocumentedOperation<'_>,
    collections: &[Collection<'_>],
    examples: &mut Vec<String>,
    notes: &mut Notes,
) -> ImportedRequest {
    let DocumentedOperation { method, path, item, operation, .. } = *documented;
    let PathRelations { own, keyed, key, parent_ids } = PathRelations::new(path, collections);
    let resolve = |text: &str| resolve_references(text, path, keyed, collections);
    let parameters =
        super::merge_path_and_operation_parameters(document, item.get("parameters"), operation);

    let servers = [operation.get("servers"), item.get("servers"), document.get("servers")];
    let Server { origin, base_path } = first_server(document, servers, notes);
    let filled_path = fill_path_and_query(document, path, &parameters, key, &parent_ids, examples);

    let mut headers = Vec::new();
    let mut body = None;
    if method.has_body()
        && let Some(GeneratedBody { text, content_type }) =
            generate_body(document, operation, &parameters, notes)
    {
        headers.push(("Content-Type".to_string(), content_type));
        body = Some(resolve(&escape_unintended_placeholders(&text)));
    }
    headers.extend(required_headers(document, &parameters));
    let unsent = list_unsent_requirements(document, operation, &parameters, body.is_some());
    notes.extend((!unsent.is_empty()).then(|| {
        format!("{} is sent without its required {}.", documented.choice.label, unsent.join(", "))
    }));

    let is_post = method == HttpMethod::Post;
    let is_login = is_post
        && LOGIN_ENDPOINTS.contains(&last_path_segment(path))
        && body.as_deref().is_some_and(has_credentials);
    let token_pointer = if is_login { find_token_pointer(document, operation) } else { None };
    let created = own.filter(|_| is_post);
    // An action such as `/notes/merge` returns a record too.
    let returns_new_id = is_post && operation.pointer("/responses/201").is_some()
        || created
            .is_some_and(|it| it.parameter.is_some() || is_collection(last_path_segment(path)));
    ImportedRequest {
        method: Some(method),
        origin,
        path: format!("{base_path}{}", resolve(&filled_path)),
        evidence: Evidence {
            source: RequestSource::ApiDescription,
            risk: is_login.then_some(LOGS_IN_WITHOUT_PASSWORD),
            returns_new_id,
            ..Evidence::default()
        },
        reference_name: created.map(|collection| collection.reference_name.clone()),
        headers,
        auth: super::operation_auth(document, operation, notes),
        name: operation.get("operationId").and_then(Value::as_str).unwrap_or_default().to_string(),
        id_place: created.map(|collection| CaptureSpec::Pointer(collection.id_pointer.clone())),
        token: token_pointer.map(CaptureSpec::Pointer),
        body,

        ..ImportedRequest::default()
    }
}

/// The required header parameters, with example values.
fn required_headers(document: &Value, parameters: &[&Value]) -> Vec<(String, String)> {
    let mut headers = Vec::new();
    for header in parameters.iter().filter(|p| has_location(p, "header") && is_required(p)) {
        let Some(name) = parameter_name(header) else { continue };
        // The specification says to ignore parameters with these names.
        if !["accept", "content-type"].iter().any(|ignored| name.eq_ignore_ascii_case(ignored)) {
            let example = example_text(document, header);
            headers.push((name.to_string(), escape_unintended_placeholders(&example)));
        }
    }
    headers
}

/// The required parameters and the required body that a request lacks, such as a cookie.
fn list_unsent_requirements(
    document: &Value,
    operation: &Value,
    parameters: &[&Value],
    has_body: bool,
) -> Vec<String> {
    let describe = |parameter: &&Value| match parameter["in"].as_str()? {
        "path" | "query" | "header" => None,
        "body" | "formData" if has_body => None,
        location => Some(format!("{location} parameter {}", parameter_name(parameter)?)),
    };
    let required = parameters.iter().filter(|parameter| is_required(parameter));
    let lacks_body =
        !has_body && is_required(super::resolve_ref(document, &operation["requestBody"]));
    required.filter_map(describe).chain(lacks_body.then(|| "body".into())).collect()
}

fn has_credentials(body: &str) -> bool {
    body.split(|c: char| !c.is_alphanumeric() && c != '_').any(is_secret_name)
}
