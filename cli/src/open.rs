//! `fwit open`: opens files in the page.

use std::fs::File;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use axum::Router;
use axum::body::Body;
use axum::extract::Path;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use fwit_analysis::grouping::order_of_names;
use fwit_analysis::run::merge::PartJoiner;
use fwit_http_server::page as page_server;
use fwit_http_server::shutdown::shutdown_signal;
use fwit_import::{ImportError, MAX_RESULT_FILES};
use fwit_view_model::page::route::Route;

use crate::file_groups::{FileGroup, with_slashes};
use crate::flags::{ImportFlags, OpenFlags};
use crate::page;
use crate::reorder::take_in_order;
use crate::runtime::block_on_multi_thread;
use crate::skipped_files::{is_unrelated, report_skipped_files};
use crate::user_browser::open_in_browser;

/// A browser keeps runs by origin, so the next start finds them only at the same port.
const USUAL_PORT: u16 = 8737;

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
        let port = flags.port.unwrap_or(USUAL_PORT);
        let origin = match page_server::serve_on_loopback(router.clone(), port).await {
            Err(_) if flags.port.is_none() => page_server::serve_on_loopback(router, 0).await?,
            served => served?,
        };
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

/// A larger file is left to the page, because importing it here too would take long.
const MAX_INSPECTED_BYTES: u64 = 1_000_000;

/// Without the unrelated files of folders, which would make the link too long.
fn list_files(paths: &[PathBuf]) -> Result<Vec<FileGroup>> {
    let mut files = Vec::new();
    let mut skipped = Vec::new();
    for group in FileGroup::from_paths(paths)? {
        let path = group.first_path();
        let size = File::open(path).and_then(|file| file.metadata());
        let size = size.with_context(|| format!("cannot open {}", path.display()))?.len();
        let is_inspected = size <= MAX_INSPECTED_BYTES && !group.is_named_in(paths);
        if is_inspected
            && let Err(error) = group.open(&ImportFlags::default(), &mut PartJoiner::default())
            && is_unrelated(&error)
        {
            skipped.push(group.skipped(&error));
        } else {
            files.push(group);
        }
    }

    report_skipped_files(&skipped);
    ensure!(!files.is_empty(), "there are no results to open");
    ensure!(files.len() <= MAX_RESULT_FILES, ImportError::too_many_results());
    if paths.len() > 1 {
        return Ok(files);
    }
    let names = Vec::from_iter(files.iter().map(|group| with_slashes(group.first_path())));
    Ok(take_in_order(files, &order_of_names(&names)))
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
