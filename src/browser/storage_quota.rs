//! The browser's storage quota for the page, and whether the page's data is persistent.

use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;
use web_sys::StorageManager;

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

const ASKED_KEY: &str = "asked-for-persistence";

/// Some browsers ask the user, who should get that question only once.
pub fn request_persistence_once() {
    if super::prefs::get_preference(ASKED_KEY).is_none() {
        super::prefs::set_preference(ASKED_KEY, Some("true"));
        wasm_bindgen_futures::spawn_local(async {
            request_persistence().await;
        });
    }
}
