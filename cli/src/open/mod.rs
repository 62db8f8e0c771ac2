//! `fwit open`: opens files in the page.

mod link;
mod selection;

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

use self::link::url_fragment_for_files;
use self::selection::list_files;
use crate::file_groups::FileGroup;
use crate::flags::OpenFlags;
use crate::page;
use crate::runtime::block_on_multi_thread;
use crate::user_browser::open_in_browser;

/// Serves the page and the files, and opens them in the browser, until Ctrl-C.
pub fn run_open(flags: &OpenFlags) -> Result<()> {
    let files = Arc::new(list_files(&flags.files)?);
    let link = url_fragment_for_files(&Vec::from_iter(
        files.iter().map(|group| group.first_path().into()),
    ));
    let handler = move |Path((index, _)): Path<(usize, String)>| serve_file(files.clone(), index);
    let file_routes = Router::new().route("/files/{place}/{name}", get(handler));
    let router = page_server::with_page_headers_and_null_route(
        page::page_files_router(flags.page.as_deref())?.merge(file_routes),
    );
    block_on_multi_thread(async {
        let stopped = shutdown_signal(false)?;
        let origin = page_server::serve_on_loopback(router, flags.port).await?;
        println!("open: {origin}/{link}");
        println!("The page loads the files from this process. Press Ctrl-C when they are open.");
        if !flags.no_open {
            open_in_browser(&format!("{origin}/{link}"));
        }
        stopped.await;
        Ok(())
    })
}

/// Serves a file. It is read on each request, because it may have grown.
async fn serve_file(files: Arc<Vec<FileGroup>>, index: usize) -> Response {
    let read = move || files.get(index).context("no such file")?.read();
    match tokio::task::spawn_blocking(read).await {
        Ok(Ok(bytes)) => {
            let kind = (header::CONTENT_TYPE, "application/octet-stream");
            ([kind], Body::from(bytes)).into_response()
        }
        _ => StatusCode::NOT_FOUND.into_response(),
    }
}
