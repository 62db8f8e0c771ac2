//! A static web server on loopback that sends every file gzipped, as most hosts do.

use std::collections::HashMap;
use std::convert::Infallible;
use std::fs;
use std::io::Write as _;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, Result};
use flate2::Compression;
use flate2::write::GzEncoder;
use http::{HeaderValue, Response, StatusCode, header};
use http_body_util::Full;
use hyper::body::Bytes;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;
use tokio::runtime;

#[derive(Clone)]
struct GzippedFile {
    content_type: &'static str,
    bytes: Bytes,
}

/// By the path of their URL.
type GzippedFiles = HashMap<String, GzippedFile>;

/// Serves a folder until this program ends, and returns its URL.
///
/// # Errors
/// When the folder cannot be read, or no port is free.
pub(crate) fn serve_gzipped(folder: &Path) -> Result<String> {
    let mut files = GzippedFiles::new();
    load_folder(folder, "/", &mut files)
        .with_context(|| format!("cannot read {}", folder.display()))?;
    let start = files.get("/index.html").cloned();
    files.insert(
        "/".to_owned(),
        start.with_context(|| format!("{} has no index.html", folder.display()))?,
    );
    let runtime = runtime::Builder::new_current_thread().enable_all().build()?;
    let listener = runtime.block_on(TcpListener::bind((Ipv4Addr::LOCALHOST, 0)))?;
    let url = format!("http://{}/", listener.local_addr()?);
    let files = Arc::new(files);
    std::thread::spawn(move || runtime.block_on(accept_connections(listener, files)));
    Ok(url)
}

async fn accept_connections(listener: TcpListener, files: Arc<GzippedFiles>) {
    loop {
        // The connection may break before it is accepted. The browser handles that.
        let Ok((stream, _)) = listener.accept().await else { continue };
        let files = files.clone();
        tokio::spawn(async move {
            let service = service_fn(move |request: http::Request<hyper::body::Incoming>| {
                let response = file_response(&files, request.uri().path());
                async move { Ok::<_, Infallible>(response) }
            });
            // A browser that closes its connection is not an error.
            let _ = http1::Builder::new().serve_connection(TokioIo::new(stream), service).await;
        });
    }
}

fn file_response(files: &GzippedFiles, path: &str) -> Response<Full<Bytes>> {
    let Some(GzippedFile { content_type, bytes }) = files.get(path) else {
        let mut missing = Response::new(Full::default());
        *missing.status_mut() = StatusCode::NOT_FOUND;
        return missing;
    };
    let mut found = Response::new(Full::new(bytes.clone()));
    found.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    found.headers_mut().insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    found
}

fn load_folder(folder: &Path, prefix: &str, files: &mut GzippedFiles) -> Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if path.is_dir() {
            load_folder(&path, &format!("{prefix}{name}/"), files)?;
        } else {
            let content_type = match path.extension().and_then(|end| end.to_str()) {
                Some("html") => "text/html",
                Some("js") => "text/javascript",
                Some("css") => "text/css",
                Some("wasm") => "application/wasm",
                Some("png") => "image/png",
                Some("woff2") => "font/woff2",
                _ => "application/octet-stream",
            };
            files.insert(
                format!("{prefix}{name}"),
                GzippedFile { content_type, bytes: gzip(&fs::read(&path)?)? },
            );
        }
    }
    Ok(())
}

fn gzip(bytes: &[u8]) -> Result<Bytes> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes)?;
    Ok(encoder.finish()?.into())
}
