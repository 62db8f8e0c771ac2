//! HAR files (HTTP Archive 1.2): what a browser's developer tools save.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use super::address::split_url;
use super::form::{self, BOUNDARY, Part};
use super::{Found, OWN_VALUE, Raw, VALUE, literal, service};
use crate::protocol::template::encode_query;
use crate::protocol::words::Method;

/// Types of requests that are not an API's, as browsers name them. The answers to some never end.
const OTHERS: [&str; 5] = ["preflight", "ping", "eventsource", "websocket", "csp-violation-report"];
/// Ends of the names of pages' parts.
const PARTS: [&str; 25] = [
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

/// Reads all requests of an archive, except those for parts of pages.
pub(super) fn read(json: &Value) -> Result<Found, String> {
    let entries = json.pointer("/log/entries").and_then(Value::as_array);
    let entries = entries.ok_or("The HAR file's log.entries is no list.")?;
    let (mut requests, mut notes) = (Vec::new(), Vec::new());
    let mut pages: Vec<String> = Vec::new();
    for (i, entry) in entries.iter().enumerate() {
        let word = |at: &str| entry.pointer(at).and_then(Value::as_str);
        let (Some(method), Some(url)) = (word("/request/method"), word("/request/url")) else {
            notes.push(format!("Entry {i} has no method or address: it was left out."));
            continue;
        };
        let mime = word("/response/content/mimeType").unwrap_or_default();
        let is_page = word("/_resourceType") == Some("document") || mime.starts_with("text/html");
        let page = if is_page { Some(url) } else { header(entry, "referer") };
        pages.extend(page.and_then(split_url).map(|(origin, _)| origin));
        // Only a GET can be for a part of a page. Only some browsers record what it was for.
        let skipped = match word("/_resourceType").unwrap_or_default() {
            "xhr" | "fetch" => false,
            kind if OTHERS.contains(&kind) => true,
            "" | "other" => method == "GET" && is_part(mime, url),
            _ => method == "GET",
        };
        if skipped || ["data:", "blob:", "about:"].iter().any(|scheme| url.starts_with(scheme)) {
            continue;
        }
        let Some(method) = Method::ALL.into_iter().find(|m| m.name() == method) else {
            notes.push(format!("{method} {url} was left out: fwit does not send {method}."));
            continue;
        };
        let Some((origin, path)) = split_url(url) else {
            notes.push(format!("“{url}” is no address of HTTP: it was left out."));
            continue;
        };
        let headers = entry.pointer("/request/headers").and_then(Value::as_array);
        let headers = headers.into_iter().flatten().filter_map(|header| {
            let name = header.get("name")?.as_str()?;
            let value = header.get("value")?.as_str()?;
            // Skips the pseudo-headers of HTTP/2.
            (!name.starts_with(':')).then(|| (name.to_string(), value.to_string()))
        });
        let mut headers: Vec<(String, String)> =
            headers.map(|(name, value)| (name, literal(&value))).collect();
        let is_type = |(name, _): &(String, String)| name.eq_ignore_ascii_case("content-type");
        let kind = headers.iter().find(|header| is_type(header)).map(|(_, value)| value.clone());
        let kind = kind.or(word("/request/postData/mimeType").map(literal)).unwrap_or_default();
        let (body, kind) = body(entry, kind);
        headers.retain(|header| !is_type(header));
        headers.push(("Content-Type".into(), kind));
        requests.push(Raw {
            method: Some(method),
            origin,
            path: literal(&path),
            headers,
            body,
            ..Raw::default()
        });
    }
    Ok((service::of_page(requests, &pages, &mut notes), notes))
}

/// The value of a request's header. `name` is in lower case.
fn header<'a>(entry: &'a Value, name: &str) -> Option<&'a str> {
    let headers = entry.pointer("/request/headers").and_then(Value::as_array)?;
    let named = |header: &&Value| {
        header.get("name").and_then(Value::as_str).is_some_and(|n| n.eq_ignore_ascii_case(name))
    };
    headers.iter().find(named)?.get("value")?.as_str()
}

/// Whether an answer is probably a part of a page: by its type, or by the address if the type does
/// not say it.
fn is_part(mime: &str, url: &str) -> bool {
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
    !mime.ends_with("json") && end.is_some_and(|end| PARTS.contains(&end.as_str()))
}

/// The body's text and its content type. Some recorders write only the fields of a form.
fn body(entry: &Value, kind: String) -> (Option<String>, String) {
    let Some(data) = entry.pointer("/request/postData") else { return (None, kind) };
    let word = |value: &Value, at: &str| value.get(at).and_then(Value::as_str).map(String::from);
    if let Some(text) = word(data, "text").filter(|text| !text.is_empty()) {
        let is_encoded = word(data, "encoding").is_some_and(|encoding| encoding == "base64");
        let bytes = is_encoded.then(|| STANDARD.decode(&text).ok()).flatten();
        let plain = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
        return (Some(literal(&plain.unwrap_or(text))), kind);
    }
    let fields = data.get("params").and_then(Value::as_array).into_iter().flatten();
    let parts = fields.filter_map(|field| {
        let file = word(field, "fileName");
        let text = word(field, "value");
        Some(Part {
            name: word(field, "name")?,
            // The content of files is rarely recorded.
            text: match text {
                None if file.is_some() => OWN_VALUE.into(),
                text => text.unwrap_or_default(),
            },
            file,
            kind: word(field, "contentType"),
        })
    });
    let parts: Vec<Part> = parts.collect();
    if parts.is_empty() {
        return (None, kind);
    }
    if !kind.starts_with("multipart/form-data") {
        let pairs =
            parts.iter().map(|part| format!("{}={}", encoded(&part.name), encoded(&part.text)));
        return (Some(pairs.collect::<Vec<_>>().join("&")), kind);
    }
    let recorded =
        kind.split_once("boundary=").map(|(_, boundary)| boundary.trim_matches('"').to_string());
    let boundary = recorded.as_deref().unwrap_or(BOUNDARY);
    let body = literal(&form::body(&parts, boundary)).replace(OWN_VALUE, VALUE);
    (Some(body), if recorded.is_some() { kind } else { form::content_type() })
}

/// Encodes a field of a form. Some recorders write it encoded already.
fn encoded(text: &str) -> String {
    let is_code = |code: &str| code.bytes().take_while(u8::is_ascii_hexdigit).count() > 1;
    let is_encoded = text.contains('%')
        && text.split('%').skip(1).all(is_code)
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-._~%+*".contains(c));
    if is_encoded { text.into() } else { encode_query(text) }
}

#[cfg(test)]
mod tests {
    use super::super::import;
    use serde_json::json;

    /// Proxies don't record what a request was for, and some write only the fields of a form.
    #[test]
    fn a_proxys_recording_gives_its_calls() {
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
        let imported = import(&text.to_string()).unwrap();
        let bodies: Vec<_> =
            imported.file.operations.iter().map(|o| o.request.body.clone().unwrap()).collect();
        assert_eq!(bodies, ["user=a%20b&done=a%20b&next=%2Fx%3Fy%3D1", "Dear ${$}{name}"]);
        assert!(super::super::super::compile("custom", imported.file).is_ok());
    }

    #[test]
    fn a_recording_gives_its_calls_once_each() {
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
        let imported = import(&text).unwrap();
        let json = serde_json::to_value(&imported.file.operations).unwrap();
        assert_eq!(imported.file.operations.len(), 2, "{json:#}");
        assert_eq!(json[0]["request"]["path"], "/api/items?x=1");
        assert_eq!(json[0]["request"]["headers"], json!({ "X-Own": "1" }));
        assert_eq!(json[0]["request"]["body"], json!({ "a": 1 }));
        assert_eq!(json[1]["request"]["body"], json!(null), "a GET has none");
        assert_eq!(imported.nodes, ["https://a"]);
        assert!(imported.notes[0].contains("such as “7”"), "{:?}", imported.notes);
        assert_eq!(imported.notes.len(), 5, "{:?}", imported.notes);
    }

    /// Whether each request is an operation. Pages load their parts with GET only.
    #[test]
    fn parts_of_pages_are_left_out() {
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
            let imported = import(&json!({ "log": { "entries": [data, entry] } }).to_string());
            let nodes = imported.map(|imported| imported.nodes).unwrap_or_default();
            assert_eq!(nodes == ["http://a"], is_call, "{method} {url} {kind} {mime}");
        }
    }

    #[test]
    fn bodies_are_sent_as_they_were() {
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
            let request = import(&text).unwrap().file.operations.remove(0).request;
            assert_eq!((request.body, request.content_type.as_deref()), (Some(body), Some(kind)));
        }
    }

    /// A page also sends requests to services that count its visitors.
    #[test]
    fn the_nodes_are_those_of_the_page() {
        let nodes = |page: &str, urls: &[&str]| {
            let entry = |url: &&str| {
                json!({ "_resourceType": "fetch", "request": { "method": "POST", "url": url,
                    "headers": [{ "name": "Referer", "value": page }] } })
            };
            let entries: Vec<_> = urls.iter().map(entry).collect();
            import(&json!({ "log": { "entries": entries } }).to_string()).unwrap().nodes
        };
        let tracker = "https://www.google-analytics.com/g/collect";
        for (page, urls, wanted) in [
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
            assert_eq!(nodes(page, urls), wanted);
        }
    }
}
