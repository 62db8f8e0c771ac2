//! Fetches files by URL.

use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Blob, RequestCache, RequestCredentials, RequestInit, Response};

/// Fetches a text of at most `max_bytes` bytes. The browser revalidates its cached copy with the
/// server.
pub async fn fetch_text(url: &str, max_bytes: usize) -> Result<String, String> {
    let blob = fetch_with_cache_mode(url, RequestCache::NoCache).await?;
    if blob.size() > max_bytes as f64 {
        return Err(format!("It is longer than {max_bytes} bytes."));
    }
    let text =
        JsFuture::from(blob.text()).await.map_err(|error| super::describe_js_error(&error))?;
    text.as_string().ok_or_else(|| "That is no text.".into())
}

/// Fetches a file. The request has no cookies and no API key. The browser keeps large files on
/// disk.
pub async fn fetch_blob(url: &str) -> Result<Blob, String> {
    fetch_with_cache_mode(url, RequestCache::Default).await
}

async fn fetch_with_cache_mode(url: &str, cache: RequestCache) -> Result<Blob, String> {
    let window = web_sys::window().ok_or("There is no window.")?;
    let init = RequestInit::new();
    init.set_cache(cache);
    init.set_credentials(RequestCredentials::Omit);
    let response = JsFuture::from(window.fetch_with_str_and_init(url, &init)).await.map_err(|_| {
        format!(
            "The browser could not fetch it. Is the address right, does its server run, and does \
             it let this page read it (“Access-Control-Allow-Origin: {}”)?",
            super::document::page_origin()
        )
    })?;
    let response: Response = response.dyn_into().map_err(|_| "That is no answer.")?;
    if !response.ok() {
        return Err(format!("Its server answered {}.", response.status()));
    }
    let blob = response.blob().map_err(|error| super::describe_js_error(&error))?;
    let blob = JsFuture::from(blob)
        .await
        .map_err(|error| format!("It broke off: {}.", super::describe_js_error(&error)))?;
    blob.dyn_into().map_err(|_| "That is no file.".into())
}
