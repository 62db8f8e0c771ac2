//! A file that the user has given to the page. Its content stays in the browser until it is read.

use fwit_import::MAX_SCANNED_FILES;
use fwit_import::file_groups::{group_files_by_run, tar_header_and_padding};
use js_sys::{Array, Uint8Array};
use wasm_bindgen_futures::JsFuture;
use web_sys::{Blob, File, FileList};

const BEGINNING_BYTES: i32 = 8_192;

/// A file with its name and size.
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
