//! The files that the user gives to the page, and those that it offers as downloads.

use fwit_import::MAX_SCANNED_FILES;
use fwit_import::file_groups::{group_files_by_run, tar_header_and_padding};
use js_sys::{Array, Uint8Array};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{
    Blob, BlobPropertyBag, DataTransfer, File, FileList, HtmlAnchorElement, HtmlCanvasElement, Url,
};

const BEGINNING_BYTES: i32 = 131_072;

/// A file that the user has given to the page. Its content stays in the browser until it is read.
#[derive(Clone, Debug)]
pub struct InputFile {
    /// The file name, including its path within the folder if a folder was dropped.
    pub name: String,
    /// Size in bytes.
    pub size: u64,
    blob: Blob,
}

impl InputFile {
    pub fn from_blob(name: &str, blob: Blob) -> InputFile {
        InputFile { name: name.to_string(), size: blob.size() as u64, blob }
    }

    /// Combines the files that belong to one run into a single archive, without reading them. Other
    /// files are returned unchanged.
    pub fn bundle_by_run(files: &[InputFile]) -> Vec<InputFile> {
        let names: Vec<&str> = files.iter().map(|file| file.name.as_str()).collect();
        let groups = group_files_by_run(&names).into_iter();
        groups
            .filter_map(|group| {
                InputFile::bundle_as_archive(group.iter().filter_map(|i| files.get(*i)))
            })
            .collect()
    }

    fn bundle_as_archive<'f>(
        mut files: impl Iterator<Item = &'f InputFile> + Clone,
    ) -> Option<InputFile> {
        let first = files.clone().next()?;
        if files.clone().count() == 1 {
            return files.next().cloned();
        }
        let parts = Array::new();
        for file in files {
            let (header, padding_bytes) = tar_header_and_padding(&file.name, file.size);
            parts.push(&Uint8Array::from(header.as_slice()));
            parts.push(&file.blob);
            parts.push(&Uint8Array::new_with_length(padding_bytes as u32));
        }
        Some(InputFile::from_blob(&first.name, Blob::new_with_blob_sequence(&parts).ok()?))
    }

    pub fn from_text(name: &str, text: &str) -> Option<InputFile> {
        let parts = js_sys::Array::of1(&text.into());
        Blob::new_with_str_sequence(&parts).ok().map(|blob| InputFile::from_blob(name, blob))
    }

    /// Returns the files of a file input, except hidden ones.
    pub fn from_file_list(list: Option<FileList>) -> Vec<InputFile> {
        let Some(list) = list else { return Vec::new() };
        let is_hidden = |file: &InputFile| file.name.split('/').any(|part| part.starts_with('.'));
        let all = (0..list.length()).filter_map(|i| list.item(i)).map(InputFile::from);
        all.filter(|file| !is_hidden(file)).take(MAX_SCANNED_FILES).collect()
    }

    /// Reads the whole file into memory. Intended for small files.
    ///
    /// # Errors
    /// If the file is empty or unreadable (moved, or access denied).
    pub async fn read_bytes(&self) -> Result<Vec<u8>, String> {
        if self.size == 0 {
            return Err("It is empty.".into());
        }
        let buffer = JsFuture::from(self.blob.array_buffer()).await.map_err(|error| {
            format!(
                "The browser could not read it: {}. Was it moved or changed?",
                super::describe_js_error(&error)
            )
        })?;
        Ok(Uint8Array::new(&buffer).to_vec())
    }

    /// The first [`BEGINNING_BYTES`] as text; empty if they can't be read.
    pub async fn read_beginning(&self) -> String {
        let Ok(head) = self.blob.slice_with_i32_and_i32(0, BEGINNING_BYTES) else {
            return String::new();
        };
        let bytes = InputFile::from_blob(&self.name, head).read_bytes().await;
        String::from_utf8_lossy(&bytes.unwrap_or_default()).into_owned()
    }

    /// Returns the underlying blob, for sending to a worker.
    pub fn to_blob(&self) -> Blob {
        self.blob.clone()
    }
}

impl From<File> for InputFile {
    fn from(file: File) -> InputFile {
        // Files of a folder that the user picked have a path.
        let path = js_sys::Reflect::get(&file, &"webkitRelativePath".into()).ok();
        let path = path.and_then(|path| path.as_string()).filter(|path| !path.is_empty());
        InputFile::from_blob(&path.unwrap_or_else(|| file.name()), file.into())
    }
}

/// An object URL for data in memory. Dropping it revokes the URL, which frees the data.
#[derive(Debug)]
struct ObjectUrl(String);

impl ObjectUrl {
    fn new(blob: &Blob) -> Result<Self, JsValue> {
        Url::create_object_url_with_blob(blob).map(Self)
    }

    fn as_str(&self) -> &str {
        &self.0
    }
}

impl Drop for ObjectUrl {
    fn drop(&mut self) {
        let _ = Url::revoke_object_url(&self.0);
    }
}

/// Offers the blob as a download called `name`.
fn download_blob(name: &str, blob: &Blob) -> Result<(), JsValue> {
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

/// Returns the dropped files, including those in folders. Must be called during the drop event,
/// because the browser discards the transfer's data afterwards.
pub fn collect_dropped_files(
    transfer: &DataTransfer,
) -> impl Future<Output = Vec<InputFile>> + use<> {
    let entries = entries_of(transfer);
    async move {
        // If listing a folder fails, the files found so far are returned.
        let list = files_of(&entries, MAX_SCANNED_FILES as u32).await;
        list.iter()
            .filter_map(|pair| {
                let pair = pair.dyn_into::<Array>().ok()?;
                let blob = pair.get(1).dyn_into::<Blob>().ok()?;
                Some(InputFile::from_blob(&pair.get(0).as_string()?, blob))
            })
            .collect()
    }
}

#[wasm_bindgen(module = "/src/browser/folder.js")]
extern "C" {
    #[wasm_bindgen(js_name = entriesOf)]
    fn entries_of(transfer: &DataTransfer) -> Array;
    #[wasm_bindgen(js_name = filesOf)]
    async fn files_of(entries: &Array, max_files: u32) -> Array;
}
