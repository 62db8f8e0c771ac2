//! The page's own HTTP requests. The load is sent by the workers' `FetchTransport` instead.

use fwit_plan::plan::BaseUrl;
use gloo_net::http::Request;
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Blob, RequestCache, RequestCredentials, RequestInit, RequestMode, Response};

use super::location::page_origin;

/// Fetches a text of at most `max_bytes` bytes.
pub async fn fetch_text(url: &str, max_bytes: usize) -> Result<String, String> {
    let blob = fetch_blob(url).await?;
    if blob.size() > max_bytes as f64 {
        return Err(format!("It is longer than {max_bytes} bytes."));
    }
    let text =
        JsFuture::from(blob.text()).await.map_err(|error| super::describe_js_error(&error))?;
    text.as_string().ok_or_else(|| "The response is not text.".into())
}

/// Fetches a file. The request has no cookies and no API key. The browser revalidates its cached
/// copy with the server, and keeps large files on disk.
pub async fn fetch_blob(url: &str) -> Result<Blob, String> {
    let request =
        Request::get(url).cache(RequestCache::NoCache).credentials(RequestCredentials::Omit);
    let response = request.send().await.map_err(|_| {
        format!(
            "The browser could not fetch it. Is the address right, does its server run, and does \
             it let this page read it (“Access-Control-Allow-Origin: {}”)?",
            page_origin()
        )
    })?;
    if !response.ok() {
        return Err(format!("Its server responded with {}.", response.status()));
    }
    // gloo-net would copy the body into memory, where a large file may not fit.
    let blob = Response::from(response).blob().map_err(|error| super::describe_js_error(&error))?;
    let blob = JsFuture::from(blob).await.map_err(|error| {
        format!("The download was interrupted: {}.", super::describe_js_error(&error))
    })?;
    blob.dyn_into().map_err(|_| "That is not a file.".into())
}

/// Returns whether a server responds at this URL, even if the page may not read the response.
pub async fn is_reachable(url: &str) -> bool {
    // gloo-net's builder has no setter for `targetAddressSpace`.
    let init = RequestInit::new();
    init.set_mode(RequestMode::NoCors);
    init.set_cache(RequestCache::NoStore);
    let is_remote_http = BaseUrl::parse(url).is_ok_and(|u| !u.is_secure() && !u.is_loopback());
    if page_origin().starts_with("https:") && is_remote_http {
        // This makes Chromium prompt the user instead of blocking the request as mixed content.
        let _ = js_sys::Reflect::set(&init, &"targetAddressSpace".into(), &"local".into());
    }
    let Ok(request) = web_sys::Request::new_with_str_and_init(url, &init) else { return false };
    Request::from(request).send().await.is_ok()
}
