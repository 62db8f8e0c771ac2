//! Imports HAR files (HTTP Archive 1.2), which a browser's developer tools save.

use std::collections::BTreeSet;
use std::rc::Rc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::encode_query_value;
use serde_json::Value;

use super::har_responses::{ResponseValues, connect_responses, find_login, list_response_values};
use super::multipart::{self, MULTIPART_BOUNDARY, MultipartField};
use super::urls::split_origin_and_path;
use super::{
    ImportedRequest, RequestOrder, RequestsAndNotes, VALUE_MARKER, VALUE_PLACEHOLDER,
    escape_unintended_placeholders, service_filter,
};
use crate::flow::recording::{RecordedResponse, TimeSpan, merge_redirects};
use crate::notes::Notes;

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

/// Reads all requests of an archive, except those for page assets.
pub(super) fn import_har(json: &Value, order: RequestOrder) -> Result<RequestsAndNotes, String> {
    let entries = json.pointer("/log/entries").and_then(Value::as_array);
    let entries = entries.ok_or("The HAR file's log.entries is not a list.")?;
    let mut requests = Vec::new();
    let mut notes = Notes::default();
    let mut pages = Vec::<String>::new();
    let mut responses = Vec::new();
    for (i, entry) in entries.iter().enumerate() {
        let (Some(method), Some(url)) =
            (text_at(entry, "/request/method"), text_at(entry, "/request/url"))
        else {
            notes.push(format!("Entry {i} has no method or address: it was left out."));
            continue;
        };
        let page = if is_page(entry) { Some(url) } else { request_header(entry, "referer") };
        pages.extend(page.and_then(split_origin_and_path).map(|(origin, _)| origin));
        if is_browser_traffic(entry, method, url, order) {
            continue;
        }
        match read_request(entry, method, url, order) {
            Ok(request) => {
                let is_post = request.method == Some(HttpMethod::Post);
                responses.push(if is_post { response_values(entry) } else { Vec::new() });
                requests.push(request);
            }
            Err(note) => notes.push(note),
        }
    }

    if order == RequestOrder::Kept {
        let login = find_login(&requests, &responses);
        merge_redirects(&mut requests);
        let requests = service_filter::keep_page_service_requests(requests, &pages, &mut notes);
        let login = login.filter(|login| requests.iter().all(|other| other.origin != login.origin));
        return Ok((login.into_iter().chain(requests).collect(), notes));
    }
    // The login may be at another service.
    let login = connect_responses(&mut requests, &responses);
    let requests = service_filter::keep_page_service_requests(requests, &pages, &mut notes);
    Ok((login.into_iter().chain(requests).collect(), notes))
}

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

/// Whether the browser sent a request for itself, such as one for a page asset, and not to an API.
fn is_browser_traffic(entry: &Value, method: &str, url: &str, order: RequestOrder) -> bool {
    let is_preflight =
        method == "OPTIONS" && request_header(entry, "access-control-request-method").is_some();
    let is_local = ["data:", "blob:", "about:"].iter().any(|scheme| url.starts_with(scheme));
    if is_preflight || is_local {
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

/// # Errors
/// fwit can't send the request. The error is a note.
fn read_request(
    entry: &Value,
    method: &str,
    url: &str,
    order: RequestOrder,
) -> Result<ImportedRequest, String> {
    let Some(method) = HttpMethod::ALL.into_iter().find(|m| m.name() == method) else {
        return Err(format!("{method} {url} was left out: fwit does not send {method}."));
    };
    let Some((origin, path)) = split_origin_and_path(url) else {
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
    let (body, content_type) = if method.has_body() {
        body_and_content_type(entry, recorded_type)
    } else {
        (None, String::new())
    };
    headers.push(("Content-Type".into(), content_type));

    Ok(ImportedRequest {
        method: Some(method),
        origin,
        path: escape_unintended_placeholders(&path),
        headers,
        body,
        is_recorded: true,
        response: Some(Rc::new(recorded_response(entry, order))),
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

/// Notes the requests that never succeeded in the recording.
pub(super) fn note_failed_requests(requests: &[ImportedRequest], notes: &mut Notes) {
    let failure = |request: &ImportedRequest| {
        Some(request.response.as_ref().filter(|response| response.has_failed())?.status)
    };
    let succeeded = requests.iter().filter(|request| failure(request).is_none());
    let succeeded = BTreeSet::from_iter(succeeded.map(|request| (request.label(), &request.body)));
    for request in
        requests.iter().filter(|request| !succeeded.contains(&(request.label(), &request.body)))
    {
        notes.extend(failure(request).map(|status| {
            format!(
                "{} got the status {status} in the recording, so it will probably fail.",
                request.label()
            )
        }));
    }
}

fn recorded_response(entry: &Value, order: RequestOrder) -> RecordedResponse {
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

fn response_values(entry: &Value) -> ResponseValues {
    list_response_values(&response_body(entry), &response_headers(entry))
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

/// The value of a request's header. `name` is in lower case.
fn request_header<'a>(entry: &'a Value, name: &str) -> Option<&'a str> {
    let headers = entry.pointer("/request/headers").and_then(Value::as_array)?;
    let named = |header: &&Value| {
        header.get("name").and_then(Value::as_str).is_some_and(|n| n.eq_ignore_ascii_case(name))
    };
    headers.iter().find(named)?.get("value")?.as_str()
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
    let path = url.split(['?', '#']).next().unwrap_or_default();
    let name = path.rsplit('/').next().unwrap_or_default();
    let end = name.rsplit_once('.').map(|(_, end)| end.to_ascii_lowercase());
    !mime.ends_with("json") && end.is_some_and(|end| ASSET_EXTENSIONS.contains(&end.as_str()))
}

/// The body's text and its content type. Some recorders write only the fields of a form.
fn body_and_content_type(entry: &Value, content_type: String) -> (Option<String>, String) {
    let Some(data) = entry.pointer("/request/postData") else { return (None, content_type) };
    let get_str = |value: &Value, at: &str| value.get(at).and_then(Value::as_str).map(String::from);
    if let Some(text) = get_str(data, "text").filter(|text| !text.is_empty()) {
        let is_encoded = get_str(data, "encoding").is_some_and(|encoding| encoding == "base64");
        let bytes = is_encoded.then(|| STANDARD.decode(&text).ok()).flatten();
        let plain = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
        return (Some(escape_unintended_placeholders(&plain.unwrap_or(text))), content_type);
    }
    let fields = data.get("params").and_then(Value::as_array).into_iter().flatten();
    let parts = fields.filter_map(|field| {
        let file = get_str(field, "fileName");
        let text = get_str(field, "value");
        Some(MultipartField {
            name: get_str(field, "name")?,
            // The content of files is rarely recorded.
            text: match text {
                None if file.is_some() => VALUE_MARKER.into(),
                text => text.unwrap_or_default(),
            },
            file_name: file,
            content_type: get_str(field, "contentType"),
        })
    });
    let parts: Vec<MultipartField> = parts.collect();
    if parts.is_empty() {
        return (None, content_type);
    }
    if !content_type.starts_with("multipart/form-data") {
        let pairs = parts.iter().map(|part| {
            format!(
                "{}={}",
                encode_form_field_if_needed(&part.name),
                encode_form_field_if_needed(&part.text)
            )
        });
        return (Some(pairs.collect::<Vec<_>>().join("&")), content_type);
    }
    let recorded = content_type
        .split_once("boundary=")
        .map(|(_, boundary)| boundary.trim_matches('"').to_string());
    let boundary = recorded.as_deref().unwrap_or(MULTIPART_BOUNDARY);
    let body = escape_unintended_placeholders(&multipart::build_multipart_body(&parts, boundary))
        .replace(VALUE_MARKER, VALUE_PLACEHOLDER);
    (
        Some(body),
        if recorded.is_some() { content_type } else { multipart::multipart_content_type() },
    )
}

/// Encodes a field of a form. Some recorders write it encoded already.
fn encode_form_field_if_needed(text: &str) -> String {
    let is_code = |code: &str| code.bytes().take_while(u8::is_ascii_hexdigit).count() > 1;
    let is_encoded = text.contains('%')
        && text.split('%').skip(1).all(is_code)
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-._~%+*".contains(c));
    if is_encoded { text.into() } else { encode_query_value(text) }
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
