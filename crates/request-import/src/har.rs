//! Imports HAR files (HTTP Archive 1.2), which a browser's developer tools save.

mod body;
mod browser_traffic;
mod entry;
mod links;
mod login;
mod redirects;
mod request;
mod response_values;

use fwit_plan::protocol::HttpMethod;
use serde_json::Value;

use self::browser_traffic::is_browser_traffic;
use self::entry::{is_page, request_header, response_body, response_headers, text_at};
use self::links::connect_responses;
use self::login::find_login;
use self::redirects::merge_redirects;
use self::request::read_request;
use self::response_values::{ResponseValues, list_response_values};
use crate::imported_request::RequestsAndNotes;
use crate::notes::Notes;
use crate::urls::split_origin_and_path;
use crate::{RequestOrder, service_filter};

/// Reads all requests of an archive, except those for page assets.
pub(crate) fn import_har(json: &Value, order: RequestOrder) -> Result<RequestsAndNotes, String> {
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
        pages.extend(page.and_then(split_origin_and_path).map(|url| url.origin));
        if is_browser_traffic(entry, method, url, order) {
            continue;
        }
        match read_request(entry, method, url, order) {
            Ok(request) => {
                let is_post = request.method == Some(HttpMethod::Post);
                responses.push(if is_post { values_in_response(entry) } else { Vec::new() });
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

fn values_in_response(entry: &Value) -> ResponseValues {
    list_response_values(&response_body(entry), &response_headers(entry))
}

/// Bounds the time for a long recording: the requests that are searched after each response.
const MAX_LATER_REQUESTS: usize = 500;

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
