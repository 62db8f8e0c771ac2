//! Serves the page's files, either embedded in the binary or from a folder.

use std::path::Path;

use anyhow::Result;
use axum::Router;
use axum::http::{StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};

use crate::unavailable::missing_feature_error;

/// The files by their path below the page's address.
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
    Ok(Router::new().fallback(serve_embedded_file))
}

async fn serve_embedded_file(uri: Uri) -> Response {
    let path = match uri.path().trim_start_matches('/') {
        "" => "index.html",
        path => path,
    };
    match EMBEDDED_FILES.iter().find(|(name, _)| *name == path) {
        Some((name, bytes)) => {
            let kind = mime_guess::from_path(name).first_or_octet_stream();
            ([(header::CONTENT_TYPE, kind.essence_str())], *bytes).into_response()
        }
        None => StatusCode::NOT_FOUND.into_response(),
    }
}
