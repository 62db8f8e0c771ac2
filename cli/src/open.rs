//! `fwit open`: opens files in the page.

use std::fs::File;
use std::io::Read as _;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context as _, Result};
use axum::Router;
use axum::body::Body;
use axum::extract::Path;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use fwit_http_server::page as page_server;
use fwit_http_server::shutdown::shutdown_signal;
use fwit_view_model::page::route::Route;

use crate::flags::OpenFlags;
use crate::{page, serve};

/// Serves the page and the files, and opens them in the browser, until Ctrl-C.
pub fn run_open(flags: &OpenFlags) -> Result<()> {
    let files = Arc::new(crate::file_groups::expand_folders(&flags.files)?);
    for path in files.iter() {
        File::open(path).with_context(|| format!("cannot open {}", path.display()))?;
    }
    let link = url_fragment_for_files(&files);
    let handler = move |Path((index, _)): Path<(usize, String)>| serve_file(files.clone(), index);
    let file_routes = Router::new().route("/files/{place}/{name}", get(handler));
    let router = page_server::with_page_headers_and_null_route(
        page::page_files_router(flags.page.as_deref())?.merge(file_routes),
    );
    serve::block_on_multi_thread(async {
        let stopped = shutdown_signal(false)?;
        let origin = page_server::serve_on_loopback(router, flags.port).await?;
        println!("open: {origin}/{link}");
        println!("The page loads the files from this process. Press Ctrl-C when they are open.");
        if !flags.no_open {
            serve::open_in_browser(&format!("{origin}/{link}"));
        }
        stopped.await;
        Ok(())
    })
}

/// The URL fragment that opens the files.
fn url_fragment_for_files(files: &[PathBuf]) -> String {
    // The page groups runs by the folders that differ.
    let common = files
        .iter()
        .take(1)
        .flat_map(|first| first.ancestors().skip(1))
        .find(|folder| files.iter().all(|path| path.starts_with(folder)));
    let name = |path: &PathBuf| {
        let name = common
            .and_then(|folder| path.strip_prefix(folder).ok())
            .unwrap_or(path)
            .to_string_lossy();
        // Escaped for a path. The route escapes the characters that have a meaning in the link.
        name.replace('%', "%25").replace('?', "%3F").replace('#', "%23").replace(['/', '\\'], "%2F")
    };
    let runs = files.iter().enumerate().map(|(i, path)| format!("./files/{i}/{}", name(path)));
    Route::Open { runs: runs.collect(), titles: Vec::new() }.to_string()
}

/// Serves a file. It is read on each request, because it may have grown.
async fn serve_file(files: Arc<Vec<PathBuf>>, index: usize) -> Response {
    let Some(path) = files.get(index).cloned() else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let read = move || {
        let mut bytes = Vec::new();
        File::open(path)?.read_to_end(&mut bytes)?;
        Ok::<_, std::io::Error>(bytes)
    };
    match tokio::task::spawn_blocking(read).await {
        Ok(Ok(bytes)) => {
            let kind = (header::CONTENT_TYPE, "application/octet-stream");
            ([kind], Body::from(bytes)).into_response()
        }
        _ => StatusCode::NOT_FOUND.into_response(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn link_escapes_special_characters_in_file_names() {
        let link = url_fragment_for_files(&["a/run 1.json".into(), "b/50%#?.gz".into()]);
        let Route::Open { runs, .. } = Route::parse(&link) else { panic!("{link}") };
        assert_eq!(runs, ["./files/0/a%2Frun 1.json", "./files/1/b%2F50%25%23%3F.gz"]);
    }
}
