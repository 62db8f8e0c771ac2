//! Offers data in memory as a download. The object URL is revoked afterwards.

use wasm_bindgen::prelude::*;
use web_sys::{Blob, BlobPropertyBag, HtmlAnchorElement, HtmlCanvasElement, Url};

/// An object URL for data in memory. Dropping it revokes the URL, which frees the data.
#[derive(Debug)]
pub struct ObjectUrl(String);

impl ObjectUrl {
    pub fn new(blob: &Blob) -> Result<Self, JsValue> {
        Url::create_object_url_with_blob(blob).map(Self)
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Drop for ObjectUrl {
    fn drop(&mut self) {
        let _ = Url::revoke_object_url(&self.0);
    }
}

/// Offers the blob as a download called `name`.
pub fn download_blob(name: &str, blob: &Blob) -> Result<(), JsValue> {
    download_url(name, ObjectUrl::new(blob)?.as_str())
}

fn download_url(name: &str, url: &str) -> Result<(), JsValue> {
    let document =
        web_sys::window().and_then(|w| w.document()).ok_or("this thread has no document")?;
    let anchor: HtmlAnchorElement = document.create_element("a")?.unchecked_into();
    anchor.set_href(url);
    anchor.set_download(name);
    anchor.click();
    Ok(())
}

/// A download that is assembled from chunks. The chunks are stored in JavaScript memory.
#[derive(Debug, Default)]
pub struct ChunkedDownload(js_sys::Array);

impl ChunkedDownload {
    /// Appends a chunk.
    pub fn push(&self, bytes: &[u8]) {
        if !bytes.is_empty() {
            self.0.push(&js_sys::Uint8Array::from(bytes));
        }
    }

    /// Offers the file as a download called `name`.
    pub fn download(&self, name: &str, media_type: &str) -> Result<(), JsValue> {
        let options = BlobPropertyBag::new();
        options.set_type(media_type);
        download_blob(name, &Blob::new_with_u8_array_sequence_and_options(&self.0, &options)?)
    }
}

/// Offers text as a download called `name`, of a media type such as `image/svg+xml`.
pub fn download_text(name: &str, text: &str, media_type: &str) -> Result<(), JsValue> {
    let options = BlobPropertyBag::new();
    options.set_type(media_type);
    let parts = js_sys::Array::of1(&JsValue::from_str(text));
    download_blob(name, &Blob::new_with_str_sequence_and_options(&parts, &options)?)
}

/// Offers the canvas's content as a PNG download called `name`.
///
/// # Errors
/// If the browser cannot create the image.
pub fn download_png(name: &str, canvas: &HtmlCanvasElement) -> Result<(), JsValue> {
    let url = canvas.to_data_url()?;
    // The result for a canvas that is empty or too large.
    if url == "data:," {
        return Err("the browser could not encode it".into());
    }
    download_url(name, &url)
}

/// Saves text as a file, as if the user had clicked a download link.
pub fn download_text_file(name: &str, mime: &str, text: &str) -> Result<(), String> {
    download_text(name, text, mime).map_err(|error| {
        format!("The browser could not save “{name}”: {}.", super::describe_js_error(&error))
    })
}
