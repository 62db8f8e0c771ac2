//! Serves the page's files, either embedded in the binary or from a folder.

use std::io::Read as _;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use anyhow::Result;
use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use flate2::read::DeflateDecoder;

use crate::unavailable::missing_feature_error;

/// The files by their path below the page's address, compressed with Deflate.
static EMBEDDED_FILES: &[(&str, &[u8])] = &include!(concat!(env!("OUT_DIR"), "/page.rs"));

/// The router for the page's files, without the headers that the page needs.
///
/// # Errors
/// When the binary was built without the page, or `folder` does not contain one.
pub fn page_files_router(folder: Option<&Path>) -> Result<Router> {
    if let Some(folder) = folder {
        return fwit_http_server::page::static_file_router(folder);
    }
    if EMBEDDED_FILES.is_empty() {
        let alternative = "Or serve a page that is already built, with --page DIR.";
        return Err(missing_feature_error("the page", "page", alternative));
    }
    Ok(embedded_files_router(EMBEDDED_FILES))
}

struct EmbeddedFile {
    path: &'static str,
    compressed: &'static [u8],
    content: OnceLock<Option<Bytes>>,
}

impl EmbeddedFile {
    /// Decompresses the file once. `None` if it is damaged.
    fn content(&self) -> Option<Bytes> {
        let decompress = || {
            let mut content = Vec::new();
            DeflateDecoder::new(self.compressed).read_to_end(&mut content).ok()?;
            Some(Bytes::from(content))
        };
        self.content.get_or_init(decompress).clone()
    }
}

fn embedded_files_router(compressed_files: &[(&'static str, &'static [u8])]) -> Router {
    let files: Arc<[EmbeddedFile]> = compressed_files
        .iter()
        .map(|&(path, compressed)| EmbeddedFile { path, compressed, content: OnceLock::new() })
        .collect();
    // The files are decompressed while the browser starts, so that the page does not wait for it.
    let in_background = files.clone();
    std::thread::spawn(move || in_background.iter().for_each(|file| drop(file.content())));
    Router::new().fallback(serve_embedded_file).with_state(files)
}

async fn serve_embedded_file(State(files): State<Arc<[EmbeddedFile]>>, uri: Uri) -> Response {
    let path = match uri.path().trim_start_matches('/') {
        "" => "index.html",
        path => path,
    };
    let Some(file) = files.iter().find(|file| file.path == path) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let Some(content) = file.content() else {
        let message = "This copy of fwit is damaged. Install it again.";
        return (StatusCode::INTERNAL_SERVER_ERROR, message).into_response();
    };
    let kind = mime_guess::from_path(path).first_or_octet_stream();
    ([(header::CONTENT_TYPE, kind.essence_str())], content).into_response()
}

#[cfg(test)]
mod tests {
    use flate2::Compression;
    use flate2::read::DeflateEncoder;

    use super::*;

    #[tokio::test]
    async fn embedded_files_are_served_decompressed() {
        let mut compressed = Vec::new();
        let mut encoder = DeflateEncoder::new(&b"<h1>fwit</h1>"[..], Compression::default());
        encoder.read_to_end(&mut compressed).unwrap();
        let file = |path, compressed| EmbeddedFile { path, compressed, content: OnceLock::new() };
        let files: Arc<[_]> =
            [file("index.html", &*compressed.leak()), file("damaged.js", &[0xff; 4])].into();
        let get = |path| serve_embedded_file(State(files.clone()), Uri::from_static(path));

        let page = get("/").await;
        assert_eq!(page.headers()[header::CONTENT_TYPE], "text/html");
        assert_eq!(axum::body::to_bytes(page.into_body(), 100).await.unwrap(), "<h1>fwit</h1>");
        assert_eq!(get("/damaged.js").await.status(), StatusCode::INTERNAL_SERVER_ERROR);
        assert_eq!(get("/missing.js").await.status(), StatusCode::NOT_FOUND);
    }
}
