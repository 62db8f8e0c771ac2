//! Writes to the clipboard.

use wasm_bindgen_futures::JsFuture;

/// Copies text to the clipboard.
///
/// # Errors
/// If the browser denies access, because the page is not a secure context or is not focused.
pub async fn copy_text(text: &str) -> Result<(), String> {
    let denied_message = || "The browser did not let the page write to the clipboard.".to_string();
    let window = web_sys::window().ok_or_else(denied_message)?;
    let clipboard =
        js_sys::Reflect::get(&window.navigator(), &"clipboard".into()).unwrap_or_default();
    if clipboard.is_undefined() {
        return Err(
            "This page has no clipboard: it needs https or an address of this machine.".into()
        );
    }
    JsFuture::from(window.navigator().clipboard().write_text(text))
        .await
        .map(drop)
        .map_err(|_| denied_message())
}
