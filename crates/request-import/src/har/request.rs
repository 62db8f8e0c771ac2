//! Converts one entry of a HAR file.

use std::rc::Rc;

use fwit_plan::protocol::HttpMethod;
use serde_json::Value;

use super::body::{RecordedBody, restore_body};
use super::entry::{is_page, response_body, response_headers, text_at};
use crate::RequestOrder;
use crate::escaping::escape_unintended_placeholders;
use crate::imported_request::ImportedRequest;
use crate::recorded_response::{RecordedResponse, TimeSpan};
use crate::urls::{OriginAndPath, split_origin_and_path};

/// # Errors
/// fwit can't send the request. The error is a note.
pub(super) fn read_request(
    entry: &Value,
    method: &str,
    url: &str,
    order: RequestOrder,
) -> Result<ImportedRequest, String> {
    let Some(method) = HttpMethod::ALL.into_iter().find(|m| m.name() == method) else {
        return Err(format!("{method} {url} was left out: fwit does not send {method}."));
    };
    let Some(OriginAndPath { origin, path }) = split_origin_and_path(url) else {
        return Err(format!("“{url}” is not an HTTP URL: it was left out."));
    };

    let (type_headers, mut headers): (Vec<_>, Vec<_>) = request_headers(entry)
        .into_iter()
        .partition(|(name, _)| name.eq_ignore_ascii_case("content-type"));
    let recorded_type = match type_headers.into_iter().next() {
        Some((_, value)) => value,
        None => escape_unintended_placeholders(
            text_at(entry, "/request/postData/mimeType").unwrap_or_default(),
        ),
    };
    let RecordedBody { text: body, content_type } = if method.has_body() {
        restore_body(entry, recorded_type)
    } else {
        RecordedBody::default()
    };
    headers.push(("Content-Type".into(), content_type));

    Ok(ImportedRequest {
        method: Some(method),
        origin,
        path: escape_unintended_placeholders(&path),
        headers,
        body,
        is_recorded: true,
        response: Some(Rc::new(read_response(entry, order))),
        ..ImportedRequest::default()
    })
}

/// Without the pseudo-headers of HTTP/2.
fn request_headers(entry: &Value) -> Vec<(String, String)> {
    let mut headers = Vec::new();
    for header in entry.pointer("/request/headers").and_then(Value::as_array).into_iter().flatten()
    {
        if let (Some(name), Some(value)) = (header["name"].as_str(), header["value"].as_str())
            && !name.starts_with(':')
        {
            headers.push((name.to_string(), escape_unintended_placeholders(value)));
        }
    }
    headers
}

fn read_response(entry: &Value, order: RequestOrder) -> RecordedResponse {
    // Some recorders write numbers as text, or with a decimal point.
    let number =
        |value: &Value| value.as_f64().or_else(|| value.as_str()?.parse().ok()).unwrap_or_default();
    let status = number(&entry["response"]["status"]) as u64;
    if order == RequestOrder::Ignored {
        return RecordedResponse { status, ..RecordedResponse::default() };
    }
    let start =
        entry["startedDateTime"].as_str().and_then(|text| text.parse::<jiff::Timestamp>().ok());
    let start_ms = start.map(|start| start.as_millisecond() as f64);
    let duration_ms = number(&entry["time"]).max(0.0);
    let redirect = entry.pointer("/response/redirectURL").and_then(Value::as_str);
    let redirect = redirect.filter(|url| !url.is_empty()).map(|url| ("Location", url));
    let headers = response_headers(entry).into_iter().chain(redirect);
    let response = RecordedResponse {
        status,
        is_page: is_page(entry),
        headers: headers.map(|(name, value)| (name.into(), value.into())).collect(),
        span: start_ms.map(|start_ms| TimeSpan { start_ms, end_ms: start_ms + duration_ms }),
        ..RecordedResponse::default()
    };
    response.with_body(response_body(entry))
}
