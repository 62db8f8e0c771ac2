//! Imports HAR files (HTTP Archive 1.2), which a browser's developer tools save.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::rc::Rc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use fwit_plan::json::{parse_keeping_digits, text_of_value};
use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::protocol::{HttpMethod, encode_query_value};
use fwit_plan::secret::{is_credential_header, is_token_header};
use fwit_plan::url_parts::without_query;
use serde_json::Value;

use crate::evidence::{Evidence, RequestSource};
use crate::fields::{auth_spec_from_header, list_query_and_body_fields};
use crate::imported_request::{ImportedRequest, RequestsAndNotes};
use crate::json_values::escape_json_pointer_segment;
use crate::multipart::{self, MULTIPART_BOUNDARY, MultipartField};
use crate::notes::Notes;
use crate::passwords::RecordedPasswords;
use crate::placeholders::{VALUE_MARKER, VALUE_PLACEHOLDER, escape_unintended_placeholders};
use crate::recorded_response::{RecordedResponse, TimeSpan};
use crate::risk::can_be_login;
use crate::urls::{OriginAndPath, parse_http_url, resolve_reference};
use crate::{RequestOrder, service_filter};

/// Reads all requests of an archive, except those for page assets.
pub(crate) fn import_har(json: &Value, order: RequestOrder) -> Result<RequestsAndNotes, String> {
    let entries = json.pointer("/log/entries").and_then(Value::as_array);
    let entries = entries.ok_or("The HAR file's log.entries is not a list.")?;
    let entries = merge_service_worker_calls(sort_by_start(entries));
    let mut requests = Vec::new();
    let mut notes = Notes::default();
    let mut pages = Vec::<String>::new();
    let mut responses = Vec::new();
    for (i, entry) in &entries {
        let (Some(method), Some(url)) =
            (text_at(entry, "/request/method"), text_at(entry, "/request/url"))
        else {
            notes.push(format!("Entry {i} has no method or address: it was left out."));
            continue;
        };
        let page = if is_page(entry) { Some(url) } else { request_header(entry, "referer") };
        pages.extend(page.and_then(parse_http_url).map(|url| url.origin));
        if is_browser_traffic(entry, method, url, order) {
            continue;
        }
        match read_request(entry, method, url) {
            Ok(request) => {
                let is_post = request.method == Some(HttpMethod::Post);
                responses.push(if is_post { values_in_response(entry) } else { Vec::new() });
                requests.push(request);
            }
            Err(note) => notes.push(note),
        }
    }

    let entries = Vec::from_iter(entries.iter().map(|(_, entry)| &**entry));
    let cached = entries.iter().filter(|entry| is_from_cache(entry)).count();
    notes.extend((cached > 0).then(|| {
        format!("Requests that the browser answered from its cache were left out: {cached}.")
    }));
    if requests.is_empty() && order == RequestOrder::Ignored && entries.iter().copied().any(is_page)
    {
        return Err("The recording has pages, but no calls to an API. To replay the pages, use --flow, or “In this order” in the form.".into());
    }
    mark_passwords(&entries, &mut requests);
    notes.extend((!requests.is_empty()).then(|| RECORDING_WARNING.into()));
    if order == RequestOrder::Kept {
        let login = find_login(&requests, &responses);
        merge_redirects(&mut requests);
        let requests = service_filter::keep_page_service_requests(requests, &pages, &mut notes);
        let login = login.filter(|login| requests.iter().all(|other| other.origin != login.origin));
        return Ok((login.into_iter().chain(requests).collect(), notes));
    }
    // The login may be at another service.
    let login = take_login(&mut requests, &responses);
    let requests = service_filter::keep_page_service_requests(requests, &pages, &mut notes);
    Ok((login.into_iter().chain(requests).collect(), notes))
}

const RECORDING_WARNING: &str = "A recording does not show all that a request changes, and even a GET may delete a record. Replay it only on data that you can restore.";

/// An entry with its index in the file.
type NumberedEntry<'a> = (usize, Cow<'a, Value>);

/// HAR 1.2 leaves the order to the reader. An entry without a time stays after the one before it.
fn sort_by_start(entries: &[Value]) -> Vec<NumberedEntry<'_>> {
    let mut start = None;
    let mut timed = Vec::from_iter(entries.iter().enumerate().map(|(index, entry)| {
        start = start_time(entry).or(start);
        // A page's call comes before the service worker's request for it.
        ((start, !is_via_service_worker(entry)), (index, Cow::Borrowed(entry)))
    }));
    timed.sort_by_key(|(key, _)| *key);
    timed.into_iter().map(|(_, entry)| entry).collect()
}

/// Chromium records a call that a service worker answers, and also the worker's own request for it.
/// The latter is what the server got, but only the former says what it was for.
fn merge_service_worker_calls(entries: Vec<NumberedEntry<'_>>) -> Vec<NumberedEntry<'_>> {
    let mut merged: Vec<Option<NumberedEntry>> = Vec::new();
    let mut unmatched_calls = BTreeMap::<_, Vec<usize>>::new();
    for (index, mut entry) in entries {
        let key =
            ["/request/method", "/request/url"].map(|at| text_at(&entry, at).map(String::from));
        let calls = unmatched_calls.entry(key).or_default();
        if is_via_service_worker(&entry) {
            calls.push(merged.len());
        } else if let Some((_, call)) = calls.pop().and_then(|call| merged[call].take())
            && let Some(fields) = entry.to_mut().as_object_mut()
        {
            fields.insert("_resourceType".into(), call["_resourceType"].clone());
        }
        merged.push(Some((index, entry)));
    }
    merged.into_iter().flatten().collect()
}

fn is_via_service_worker(entry: &Value) -> bool {
    entry["response"]["_fetchedViaServiceWorker"] == true
}

fn start_time(entry: &Value) -> Option<jiff::Timestamp> {
    text_at(entry, "/startedDateTime")?.parse().ok()
}

fn mark_passwords(entries: &[&Value], requests: &mut [ImportedRequest]) {
    let mut passwords = RecordedPasswords::default();
    for page in entries.iter().filter(|entry| is_page(entry)) {
        passwords.add_page(&response_body(page));
    }
    for (name, value) in requests.iter().flat_map(list_query_and_body_fields) {
        passwords.add_sent_field(&name, value);
    }
    let passwords = Rc::new(passwords);
    for request in requests {
        request.passwords = passwords.clone();
    }
}

fn values_in_response(entry: &Value) -> ResponseValues {
    list_response_values(&response_body(entry), &response_headers(entry))
}

/// Bounds the time for a long recording: the requests that are searched after each response.
const MAX_LATER_REQUESTS: usize = 500;

/// Resource types that are not API calls, as browsers name them. Some of their responses never end.
const NON_API_RESOURCE_TYPES: [&str; 5] =
    ["preflight", "ping", "eventsource", "websocket", "csp-violation-report"];

/// File extensions of page assets.
const ASSET_EXTENSIONS: [&str; 25] = [
    "avif",
    "css",
    "eot",
    "gif",
    "htm",
    "html",
    "ico",
    "jpeg",
    "jpg",
    "js",
    "map",
    "mjs",
    "mp3",
    "mp4",
    "otf",
    "png",
    "svg",
    "ttf",
    "vtt",
    "wasm",
    "webm",
    "webmanifest",
    "webp",
    "woff",
    "woff2",
];

/// Whether the browser sent a request for itself, such as one for a page asset, and not to an API.
fn is_browser_traffic(entry: &Value, method: &str, url: &str, order: RequestOrder) -> bool {
    let is_preflight =
        method == "OPTIONS" && request_header(entry, "access-control-request-method").is_some();
    let is_local = ["data:", "blob:", "about:"].iter().any(|scheme| url.starts_with(scheme));
    if is_preflight
        || is_local
        || is_from_cache(entry)
        || method == "GET" && is_media(response_mime_type(entry))
    {
        return true;
    }
    // Only a GET can load a page asset. Only some browsers record the resource type.
    match text_at(entry, "/_resourceType").unwrap_or_default() {
        "xhr" | "fetch" => false,
        kind if NON_API_RESOURCE_TYPES.contains(&kind) => true,
        "document" | "" | "other" if is_page(entry) && order == RequestOrder::Kept => false,
        "" | "other" => method == "GET" && is_page_asset(response_mime_type(entry), url),
        _ => method == "GET",
    }
}

/// Whether the server never got the request. Chromium and Safari have their own fields for that.
fn is_from_cache(entry: &Value) -> bool {
    let is_marked = entry["_fromCache"] == true
        || text_at(entry, "/_fromCache").is_some()
        || text_at(entry, "/_fetchType").is_some_and(|kind| kind.ends_with("Cache"));
    is_marked && entry["response"]["status"] != 304
}

/// A player's script fetches these, so they have the resource type of API calls.
fn is_media(mime: &str) -> bool {
    let mime = mime.to_ascii_lowercase();
    ["audio/", "video/", "mpegurl", "dash+xml"].iter().any(|kind| mime.contains(kind))
}

/// Whether a response is probably a page asset: by its MIME type, or else by the URL's extension.
fn is_page_asset(mime: &str, url: &str) -> bool {
    let mime = mime.split(';').next().unwrap_or_default().trim();
    let types =
        ["image/", "font/", "audio/", "video/", "text/css", "text/html", "text/event-stream"];
    if types.iter().any(|start| mime.starts_with(start))
        || ["javascript", "wasm", "manifest+json"].iter().any(|end| mime.ends_with(end))
        || mime.contains("font")
    {
        return true;
    }
    let path = without_query(url);
    let name = path.rsplit('/').next().unwrap_or_default();
    let end = name.rsplit_once('.').map(|(_, end)| end.to_ascii_lowercase());
    !mime.ends_with("json") && end.is_some_and(|end| ASSET_EXTENSIONS.contains(&end.as_str()))
}

/// # Errors
/// fwit can't send the request. The error is a note.
fn read_request(entry: &Value, method: &str, url: &str) -> Result<ImportedRequest, String> {
    let Some(method) = HttpMethod::ALL.into_iter().find(|m| m.name() == method) else {
        return Err(format!("{method} {url} was left out: fwit does not send {method}."));
    };
    let Some(OriginAndPath { origin, path }) = parse_http_url(url) else {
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
    let had_body = request_header(entry, "content-length").is_some_and(|length| length != "0");
    let missing_part =
        (had_body && body.is_none()).then(|| "its body, which was not recorded".into());
    headers.push(("Content-Type".into(), content_type));

    Ok(ImportedRequest {
        method: Some(method),
        origin,
        path: escape_unintended_placeholders(&path),
        headers,
        body,
        evidence: Evidence {
            source: RequestSource::Recording,
            missing_part,
            ..Evidence::default()
        },
        response: Some(Rc::new(read_response(entry))),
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

fn read_response(entry: &Value) -> RecordedResponse {
    // Some recorders write numbers as text, or with a decimal point.
    let number =
        |value: &Value| value.as_f64().or_else(|| value.as_str()?.parse().ok()).unwrap_or_default();
    let status = number(&entry["response"]["status"]) as u64;
    let start_ms = start_time(entry).map(|start| start.as_millisecond() as f64);
    let duration_ms = number(&entry["time"]).max(0.0);
    let redirect = entry.pointer("/response/redirectURL").and_then(Value::as_str);
    let redirect = redirect.filter(|url| !url.is_empty()).map(|url| ("Location", url));
    let headers = response_headers(entry).into_iter().chain(redirect);
    let response = RecordedResponse {
        status,
        redirect_status: matches!(status, 301..=303 | 307 | 308).then_some(status),
        is_page: is_page(entry),
        headers: headers.map(|(name, value)| (name.into(), value.into())).collect(),
        span: start_ms.map(|start_ms| TimeSpan { start_ms, end_ms: start_ms + duration_ms }),
        ..RecordedResponse::default()
    };
    response.with_body(response_body(entry))
}

#[derive(Default)]
struct RecordedBody {
    /// `None` if the recording has no body.
    text: Option<String>,
    content_type: String,
}

/// Some recorders write only the fields of a form, from which the text is then built.
fn restore_body(entry: &Value, content_type: String) -> RecordedBody {
    if let Some(text) = recorded_text(entry) {
        return RecordedBody { text: Some(escape_unintended_placeholders(&text)), content_type };
    }
    let params = entry.pointer("/request/postData/params").and_then(Value::as_array);
    let fields = Vec::from_iter(params.into_iter().flatten().filter_map(read_field));
    if fields.is_empty() {
        RecordedBody { text: None, content_type }
    } else if content_type.starts_with("multipart/form-data") {
        multipart_body(&fields, content_type)
    } else {
        RecordedBody { text: Some(encode_form(&fields)), content_type }
    }
}

/// Base64 that does not decode to UTF-8 stays as it is.
fn recorded_text(entry: &Value) -> Option<String> {
    let text = text_at(entry, "/request/postData/text").filter(|text| !text.is_empty())?;
    let is_encoded = text_at(entry, "/request/postData/encoding") == Some("base64");
    let bytes = is_encoded.then(|| STANDARD.decode(text).ok()).flatten();
    Some(bytes.and_then(|bytes| String::from_utf8(bytes).ok()).unwrap_or_else(|| text.into()))
}

fn read_field(param: &Value) -> Option<MultipartField> {
    let file_name = text_at(param, "/fileName");
    // The content of files is rarely recorded.
    let text = text_at(param, "/value").or(file_name.and(Some(VALUE_MARKER)));
    Some(MultipartField {
        name: text_at(param, "/name")?.into(),
        text: text.unwrap_or_default().into(),
        file_name: file_name.map(String::from),
        content_type: text_at(param, "/contentType").map(String::from),
    })
}

/// Keeps the recorded boundary, if the content type has one.
fn multipart_body(fields: &[MultipartField], content_type: String) -> RecordedBody {
    let recorded = content_type.split_once("boundary=").map(|(_, value)| value.trim_matches('"'));
    let text = multipart::build_multipart_body(fields, recorded.unwrap_or(MULTIPART_BOUNDARY));
    let text = escape_unintended_placeholders(&text).replace(VALUE_MARKER, VALUE_PLACEHOLDER);
    let content_type =
        if recorded.is_some() { content_type } else { multipart::multipart_content_type() };
    RecordedBody { text: Some(text), content_type }
}

fn encode_form(fields: &[MultipartField]) -> String {
    let pairs = fields.iter().map(|MultipartField { name, text, .. }| {
        format!("{}={}", encode_form_field_if_needed(name), encode_form_field_if_needed(text))
    });
    Vec::from_iter(pairs).join("&")
}

/// Encodes a field of a form. Some recorders write it encoded already.
fn encode_form_field_if_needed(text: &str) -> String {
    let is_code = |code: &str| code.bytes().take_while(u8::is_ascii_hexdigit).count() > 1;
    let is_encoded = text.contains('%')
        && text.split('%').skip(1).all(is_code)
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-._~%+*".contains(c));
    if is_encoded { text.into() } else { encode_query_value(text) }
}

/// Recorders omit fields or give them other types, so each field is read on its own.
fn text_at<'a>(entry: &'a Value, pointer: &str) -> Option<&'a str> {
    entry.pointer(pointer).and_then(Value::as_str)
}

fn response_mime_type(entry: &Value) -> &str {
    text_at(entry, "/response/content/mimeType").unwrap_or_default()
}

fn is_page(entry: &Value) -> bool {
    text_at(entry, "/_resourceType") == Some("document")
        || response_mime_type(entry).starts_with("text/html")
}

/// The value of a request's header. `name` is in lower case.
fn request_header<'a>(entry: &'a Value, name: &str) -> Option<&'a str> {
    let headers = entry.pointer("/request/headers").and_then(Value::as_array)?;
    let named = |header: &&Value| {
        header.get("name").and_then(Value::as_str).is_some_and(|n| n.eq_ignore_ascii_case(name))
    };
    headers.iter().find(named)?.get("value")?.as_str()
}

fn response_body(entry: &Value) -> String {
    let get_str = |at: &str| entry.pointer(at).and_then(Value::as_str).unwrap_or_default();
    let text = get_str("/response/content/text");
    let decoded =
        STANDARD.decode(text).ok().filter(|_| get_str("/response/content/encoding") == "base64");
    String::from_utf8_lossy(decoded.as_deref().unwrap_or(text.as_bytes())).into()
}

fn response_headers(entry: &Value) -> Vec<(&str, &str)> {
    let headers =
        entry.pointer("/response/headers").and_then(Value::as_array).into_iter().flatten();
    headers
        .filter_map(|header| Some((header["name"].as_str()?, header["value"].as_str()?)))
        .collect()
}

/// A browser follows a redirect at once, so few other requests come in between.
const MAX_REQUESTS_BEFORE_NEXT_HOP: usize = 20;

/// Removes the requests that only followed a redirect, which fwit follows itself.
fn merge_redirects(requests: &mut Vec<ImportedRequest>) {
    // From the end, so that the next hop already has the end of its chain.
    for index in (0..requests.len()).rev() {
        let Some(hop) = find_next_hop(&requests[index], &requests[index + 1..]) else { continue };
        let next = requests.remove(index + 1 + hop);
        let (Some(first), Some(last)) = (requests[index].response.take(), next.response) else {
            continue;
        };
        let last = Rc::unwrap_or_clone(last);
        requests[index].response = Some(Rc::new(RecordedResponse {
            headers: [first.headers.clone(), last.headers].concat(),
            redirect_status: first.redirect_status,
            final_path: last.final_path.or(Some(next.path)),
            span: first
                .span
                .zip(last.span)
                .map(|(first, last)| TimeSpan { end_ms: last.end_ms, ..first }),
            ..last
        }));
    }
}

fn find_next_hop(request: &ImportedRequest, later: &[ImportedRequest]) -> Option<usize> {
    let response = request.response.as_ref().filter(|response| response.is_redirect())?;
    let location = response.location()?;
    let OriginAndPath { origin, path } =
        resolve_reference(&request.origin, &request.path, location)?;
    // Only 307 and 308 keep the method.
    let method = if response.status >= 307 { request.method } else { Some(HttpMethod::Get) };
    let mut candidates = later.iter().take(MAX_REQUESTS_BEFORE_NEXT_HOP);
    candidates.position(|next| {
        next.origin == origin
            && origin == request.origin
            && next.path == path
            && next.method == method
    })
}

/// `responses` has one entry per request. Returns the login, which is removed from the requests.
fn take_login(
    requests: &mut Vec<ImportedRequest>,
    responses: &[ResponseValues],
) -> Option<ImportedRequest> {
    let login = find_login(requests, responses);
    if let Some(login) = &login {
        requests.retain(|request| (&request.origin, &request.path) != (&login.origin, &login.path));
    }
    login
}

/// Maximum depth of the objects in a response that are searched.
const MAX_DEPTH: usize = 3;

struct ResponseValue {
    place: CaptureSpec,
    text: String,
}

/// The values in one response. The outer ones of its body come first, and those of headers last.
type ResponseValues = Vec<ResponseValue>;

fn list_response_values(body: &str, headers: &[(&str, &str)]) -> ResponseValues {
    let mut values = body_values(body);
    values.extend(headers.iter().filter_map(|(name, value)| header_value(name, value)));
    values
}

/// The strings and numbers, level by level. A body that is not JSON has none.
fn body_values(body: &str) -> ResponseValues {
    let json = parse_keeping_digits(body).unwrap_or_default();
    let mut values = Vec::new();
    let mut level = vec![Member { pointer: String::new(), value: &json }];
    for _ in 0..MAX_DEPTH {
        level = level.iter().flat_map(Member::children).collect();
        let scalars = level
            .iter()
            .filter(|member| matches!(member.value, Value::String(_) | Value::Number(_)));
        values.extend(scalars.map(|member| ResponseValue {
            place: CaptureSpec::Pointer(member.pointer.clone()),
            text: text_of_value(member.value).0.into(),
        }));
    }
    values
}

struct Member<'a> {
    pointer: String,
    value: &'a Value,
}

impl<'a> Member<'a> {
    /// Empty unless the value is an object.
    fn children(&self) -> Vec<Member<'a>> {
        let members = self.value.as_object().into_iter().flatten();
        let children = members.map(|(name, value)| Member {
            pointer: format!("{}/{}", self.pointer, escape_json_pointer_segment(name)),
            value,
        });
        children.collect()
    }
}

/// The last word of a secret such as `Bearer …`.
fn header_value(name: &str, value: &str) -> Option<ResponseValue> {
    let last = value.rsplit(' ').next().filter(|_| is_token_header(name))?;
    Some(ResponseValue { place: CaptureSpec::Header(name.into()), text: last.into() })
}

/// A shorter value may be in a response by chance.
const MIN_TOKEN_BYTES: usize = 8;

/// The first request whose response has the token of later ones, with its `token` set.
fn find_login(
    requests: &[ImportedRequest],
    responses: &[ResponseValues],
) -> Option<ImportedRequest> {
    requests.iter().zip(responses).enumerate().find_map(|(index, (request, values))| {
        // A request that has a token itself renews it.
        let has_token = request.headers.iter().any(|(_, value)| value.starts_with("Bearer "));
        if request.method != Some(HttpMethod::Post) || has_token || !can_be_login(request) {
            return None;
        }
        let later = &requests[index + 1..requests.len().min(index + 1 + MAX_LATER_REQUESTS)];
        Some(ImportedRequest { token: Some(find_token(values, later)?), ..request.clone() })
    })
}

fn find_token(values: &ResponseValues, later: &[ImportedRequest]) -> Option<CaptureSpec> {
    let headers = later.iter().flat_map(|request| &request.headers);
    headers.filter(|(name, _)| is_credential_header(name)).find_map(|(name, value)| {
        let token = value.strip_prefix(&auth_spec_from_header(name, value).prefix)?;
        let found =
            values.iter().find(|value| value.text == token && token.len() >= MIN_TOKEN_BYTES);
        found.map(|value| value.place.clone())
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::import_protocol;

    /// Proxies don't record what a request was for, and some write only the fields of a form.
    #[test]
    fn imports_api_calls_from_proxy_recording() {
        let entry = |url: &str, mime: &str, data: serde_json::Value| {
            let method = if data == json!({}) { "GET" } else { "POST" };
            json!({ "request": { "method": method, "url": url, "headers": [], "postData": data },
                "response": { "content": { "mimeType": mime } } })
        };
        let form = json!({ "mimeType": "application/x-www-form-urlencoded", "text": "", "params": [
            { "name": "user", "value": "a b" }, { "name": "done", "value": "a%20b" }, { "name": "next", "value": "/x?y=1" }] });
        let text = json!({ "log": { "entries": [
            entry("http://a/login", "application/json", form),
            entry("http://a/app.js", "application/javascript", json!({})),
            entry("http://a/a.png", "image/png", json!({})),
            entry("http://a/page", "text/html; charset=utf-8", json!({})),
            entry("http://a/note", "", json!({ "text": "Dear ${name}" })),
        ] } });
        let imported = import_protocol(&text.to_string()).unwrap();
        let bodies: Vec<_> =
            imported.file.operations.iter().map(|o| o.request.body.clone().unwrap()).collect();
        assert_eq!(bodies, ["user=a%20b&done=a%20b&next=%2Fx%3Fy%3D1", "Dear ${$}{name}"]);
        assert!(fwit_plan::protocol::compile_protocol("custom", imported.file).is_ok());
    }

    #[test]
    fn deduplicates_recorded_api_calls() {
        let entry = |method: &str, url: &str, kind: &str| {
            json!({ "_resourceType": kind, "request": {
                "method": method, "url": url,
                "headers": [{ "name": ":authority", "value": "a" }, { "name": "User-Agent", "value": "x" },
                    { "name": "X-Own", "value": "1" }, { "name": "Content-Type", "value": "application/json" }],
                "postData": { "text": "{\"a\":1}" } } })
        };
        let text = json!({ "log": { "entries": [
            entry("GET", "https://a/app.js", "script"),
            entry("POST", "https://a/api/items?x=1", "xhr"),
            entry("POST", "https://a/api/items?x=1", "xhr"),
            entry("OPTIONS", "https://a/api/items", "fetch"),
            entry("GET", "https://tracker/hit", "fetch"),
            entry("GET", "https://a/api/items/7", "fetch"),
            {}
        ] } })
        .to_string();
        let imported = import_protocol(&text).unwrap();
        let json = serde_json::to_value(&imported.file.operations).unwrap();
        assert_eq!(imported.file.operations.len(), 3, "{json:#}");
        assert_eq!(json[0]["request"]["path"], "/api/items?x=1");
        assert_eq!(json[0]["request"]["headers"], json!({ "X-Own": "1" }));
        assert_eq!(json[0]["request"]["body"], json!({ "a": 1 }));
        assert_eq!(json[1]["request"]["method"], "OPTIONS", "it is not a CORS preflight");
        assert_eq!(
            json[2]["request"],
            json!({ "method": "GET", "path": "/api/items/${key}", "headers": { "X-Own": "1" } })
        );
        assert_eq!(imported.nodes, ["https://a"]);
        assert!(
            imported.notes.concat().contains("use the ID that POST /api/items"),
            "{:?}",
            imported.notes
        );
    }

    #[test]
    fn takes_each_request_once_in_the_order_of_time() {
        let entry = |path: &str, time: &str, kind: &str, is_via_worker: bool| {
            json!({ "startedDateTime": format!("2026-01-01T{time}"), "_resourceType": kind,
                "request": { "method": "GET", "url": format!("http://a{path}") },
                "response": { "status": 200, "_fetchedViaServiceWorker": is_via_worker } })
        };
        let archive = json!({ "log": { "entries": [
            entry("/last", "10:00:09Z", "fetch", true),
            entry("/cart", "10:00:02Z", "fetch", false),
            entry("/cart", "10:00:02Z", "fetch", true),
            entry("/app", "10:00:03Z", "script", true),
            entry("/app", "10:00:04Z", "fetch", false),
            entry("/cart", "10:00:05Z", "fetch", true),
            entry("/cart", "10:00:06Z", "fetch", false),
            entry("/first", "11:00:01+01:00", "fetch", false),
        ] } });
        let (requests, _) = super::import_har(&archive, crate::RequestOrder::Kept).unwrap();
        let paths = Vec::from_iter(requests.iter().map(|request| request.path.as_str()));
        assert_eq!(paths, ["/first", "/cart", "/cart", "/last"]);
    }

    /// Whether each request becomes an operation. Pages load their assets with GET only.
    #[test]
    fn skips_page_assets() {
        for (method, url, kind, mime, is_call) in [
            ("POST", "/login", "", "text/html", true),
            ("DELETE", "/items/7", "", "text/html", true),
            ("POST", "/orders", "document", "text/html", true),
            ("GET", "/items", "xhr", "text/html", true),
            ("GET", "/items", "", "application/json", true),
            ("GET", "/logo.png", "fetch", "image/png", true),
            ("GET", "/files/a.png", "", "application/json", true),
            ("GET", "/", "document", "text/html", false),
            ("GET", "/favicon.ico", "other", "image/x-icon", false),
            ("GET", "/site.webmanifest", "manifest", "application/json", false),
            ("GET", "/a.vtt", "texttrack", "text/vtt", false),
            ("GET", "/live", "eventsource", "text/event-stream", false),
            ("GET", "/live", "", "text/event-stream", false),
            ("POST", "/seen", "ping", "", false),
            ("GET", "/a.wasm", "", "application/wasm", false),
            ("GET", "/a.js.map?v=2", "", "application/octet-stream", false),
            ("GET", "/a.PNG", "", "", false),
        ] {
            let mut entry = json!({ "request": { "method": method, "url": format!("http://a{url}") },
                "response": { "content": { "mimeType": mime } } });
            if !kind.is_empty() {
                entry["_resourceType"] = json!(kind);
            }
            let data = json!({ "request": { "method": "GET", "url": "data:application/json,1" } });
            let imported =
                import_protocol(&json!({ "log": { "entries": [data, entry] } }).to_string());
            let nodes = imported.map(|imported| imported.nodes).unwrap_or_default();
            assert_eq!(nodes == ["http://a"], is_call, "{method} {url} {kind} {mime}");
        }
    }

    #[test]
    fn preserves_recorded_bodies() {
        let part = "--X\r\nContent-Disposition: form-data; name=\"n\"\r\n\r\nlamp\r\n--X\r\n\
            Content-Disposition: form-data; name=\"f\"; filename=\"a.png\"\r\n\
            Content-Type: image/png\r\n\r\n${value}\r\n--X--\r\n";
        let multipart = "multipart/form-data; boundary=X";
        for (data, body, kind) in [
            (
                json!({ "mimeType": multipart, "params": [{ "name": "n", "value": "lamp" },
                    { "name": "f", "fileName": "a.png", "contentType": "image/png" }] }),
                json!(part),
                multipart,
            ),
            (
                json!({ "mimeType": "application/json", "text": "{\"a\":1}" }),
                json!({ "a": 1 }),
                "application/json",
            ),
            (
                json!({ "mimeType": "text/plain", "text": "aGk=", "encoding": "base64" }),
                json!("hi"),
                "text/plain",
            ),
        ] {
            let request = json!({ "method": "POST", "url": "http://a/x", "postData": data });
            let text = json!({ "log": { "entries": [{ "request": request }] } }).to_string();
            let request = import_protocol(&text).unwrap().file.operations.remove(0).request;
            assert_eq!((request.body, request.content_type.as_deref()), (Some(body), Some(kind)));
        }
    }

    /// A page also sends requests to analytics services.
    #[test]
    fn prefers_the_site_of_the_page_over_trackers() {
        let nodes = |page: &str, urls: &[&str]| {
            let entry = |url: &&str| {
                json!({ "_resourceType": "fetch", "request": { "method": "POST", "url": url,
                    "headers": [{ "name": "Referer", "value": page }] } })
            };
            let entries: Vec<_> = urls.iter().map(entry).collect();
            import_protocol(&json!({ "log": { "entries": entries } }).to_string()).unwrap().nodes
        };
        let tracker = "https://www.google-analytics.com/g/collect";
        for (page, urls, expected) in [
            (
                "https://app.shop.co.uk/",
                &["https://hits.test/a", "https://hits.test/b", "https://api.shop.co.uk/x"][..],
                &["https://api.shop.co.uk"][..],
            ),
            (
                "https://app.test/",
                &[tracker, tracker, "https://x.base.test/y"],
                &["https://x.base.test"],
            ),
            (
                "https://app.test/",
                &["http://10.0.0.1:8080/a", "http://10.0.0.2:8080/b"],
                &["http://10.0.0.1:8080", "http://10.0.0.2:8080"],
            ),
        ] {
            assert_eq!(nodes(page, urls), expected);
        }
    }
}
