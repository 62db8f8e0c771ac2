//! The state of browser permissions.

use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;

/// Returns the state (`granted`, `denied` or `prompt`) of the first of these permissions that the
/// browser supports, or `None` if it supports none.
pub async fn first_supported_permission_state(names: &[&str]) -> Option<String> {
    for name in names {
        if let Some(state) = query_permission(name).await {
            return Some(state);
        }
    }
    None
}

async fn query_permission(name: &str) -> Option<String> {
    let navigator: JsValue = web_sys::window()?.navigator().into();
    let get = |object: &JsValue, name: &str| js_sys::Reflect::get(object, &name.into()).ok();
    let permissions = get(&navigator, "permissions").filter(|p| !p.is_undefined())?;
    let query: js_sys::Function = get(&permissions, "query")?.dyn_into().ok()?;
    let descriptor = js_sys::Object::new();
    js_sys::Reflect::set(&descriptor, &"name".into(), &name.into()).ok()?;
    // The promise is rejected if the browser does not know the name.
    let promise: js_sys::Promise = query.call1(&permissions, &descriptor).ok()?.dyn_into().ok()?;
    let status = JsFuture::from(promise).await.ok()?;
    get(&status, "state")?.as_string()
}
