//! The browser's storage quota for the page, and whether the page's data is persistent.

use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{StorageEstimate, StorageManager};

fn storage_manager() -> Option<StorageManager> {
    let navigator = web_sys::window()?.navigator();
    // `navigator.storage` is missing in a page that was loaded over http from another machine.
    let is_available =
        js_sys::Reflect::has(&navigator, &JsValue::from_str("storage")).unwrap_or(false);
    is_available.then(|| navigator.storage())
}

async fn await_promise(promise: Result<js_sys::Promise, JsValue>) -> Option<JsValue> {
    JsFuture::from(promise.ok()?).await.ok()
}

/// Returns `(usage, quota)` in bytes. Each is `None` if the browser does not report it.
pub async fn estimate_usage_and_quota() -> (Option<f64>, Option<f64>) {
    let Some(manager) = storage_manager() else { return (None, None) };
    let Some(estimate) = await_promise(manager.estimate()).await else { return (None, None) };
    let estimate: StorageEstimate = estimate.unchecked_into();
    (estimate.get_usage(), estimate.get_quota())
}

/// Returns whether the browser keeps the data until the user deletes them; `None` if it does not
/// report that.
pub async fn is_persistent() -> Option<bool> {
    await_promise(storage_manager()?.persisted()).await?.as_bool()
}

/// Requests persistent storage. Returns whether it was granted, or `None` if the browser does not
/// support the request.
pub async fn request_persistence() -> Option<bool> {
    await_promise(storage_manager()?.persist()).await?.as_bool()
}
