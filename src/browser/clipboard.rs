//! Writes to the clipboard.

use js_sys::{Array, Object, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::HtmlCanvasElement;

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

#[wasm_bindgen]
extern "C" {
    type ClipboardItem;
    #[wasm_bindgen(constructor, catch)]
    fn new(data: &Object) -> Result<ClipboardItem, JsValue>;
}

/// Copies a canvas as a PNG. The write begins at once, because Safari allows it only during the
/// click.
pub fn copy_canvas(
    canvas: Result<HtmlCanvasElement, JsValue>,
) -> impl Future<Output = Result<(), String>> {
    let written = canvas.and_then(|canvas| {
        let data = Object::new();
        let png = Promise::new(&mut |resolve, reject| {
            drop(canvas.to_blob(&resolve).map_err(|error| reject.call1(&JsValue::NULL, &error)));
        });
        Reflect::set(&data, &"image/png".into(), &png)?;
        let items = Array::of1(&ClipboardItem::new(&data)?.into());
        Ok(web_sys::window().ok_or("no window")?.navigator().clipboard().write(&items))
    });
    async move {
        async { JsFuture::from(written?).await }.await.map(drop).map_err(|error| {
            format!(
                "The picture was not copied: {}. The menu of each chart can save it.",
                super::describe_js_error(&error)
            )
        })
    }
}
