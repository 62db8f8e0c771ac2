//! Recognizes the recorded requests that are no API calls.

use serde_json::Value;

use super::entry::{is_page, request_header, response_mime_type, text_at};
use crate::RequestOrder;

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
pub(super) fn is_browser_traffic(
    entry: &Value,
    method: &str,
    url: &str,
    order: RequestOrder,
) -> bool {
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
