//! A static web server on loopback that serves a folder below a path, with configurable headers.
//! Like some hosts, it also serves the page at its path without the final slash. It can be stopped
//! and restarted on the same port.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;

use anyhow::{Context as _, Result};
use http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderName};
use http::{HeaderValue, Request, Response, StatusCode};
use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;
use tokio::runtime;
use tokio::sync::{oneshot, watch};

/// The headers from docs/hosting.md.
const ISOLATION_HEADERS: [(&str, &str); 2] = [
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-embedder-policy", "credentialless"),
];

/// What a host serves, with which headers.
#[derive(Debug, Clone)]
pub struct StaticSite {
    pub folder: PathBuf,
    /// The path before its files, such as `/a/fwit`, without a final slash.
    pub base_path: &'static str,
    /// The `Content-Security-Policy` of all responses.
    pub content_security_policy: Option<&'static str>,
    /// Whether to send the headers that isolate the page, which gives it a more precise clock.
    pub isolated: bool,
    /// Additional responses by path, as content type and body. They have timing headers, and
    /// simulate a cluster at the page's own origin.
    pub canned_responses: BTreeMap<String, (&'static str, &'static str)>,
}

/// How a host responds to all requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HostBehavior {
    Normal,
    /// It serves `x.html` at `x`, and redirects there.
    DropsHtmlExtension,
    /// With status 503.
    Unavailable,
    Hangs,
}

/// A running host. It stops when dropped.
#[derive(Debug)]
pub struct StaticHost {
    address: SocketAddr,
    requested_paths: Arc<Mutex<Vec<String>>>,
    behavior: watch::Sender<HostBehavior>,
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl StaticHost {
    /// Serves on a free port, or on the port of a host that was stopped. All connections end when
    /// the host is dropped.
    pub fn serve(site: StaticSite, port: u16) -> Result<Self> {
        let runtime = runtime::Builder::new_current_thread().enable_all().build()?;
        let bound = TcpListener::bind((Ipv4Addr::LOCALHOST, port));
        let listener = runtime.block_on(bound).context("the port is taken")?;
        let address = listener.local_addr()?;
        let (stop, stopped) = oneshot::channel();
        let requested_paths = Arc::new(Mutex::new(Vec::new()));
        let path_log = requested_paths.clone();
        let (behavior, current) = watch::channel(HostBehavior::Normal);
        // Connections are tasks of this runtime, and end with it.
        let thread = std::thread::spawn(move || {
            runtime.block_on(async {
                tokio::select! {
                    () = accept_connections(listener, Arc::new(site), path_log, current) => {}
                    _ = stopped => {}
                }
            });
        });
        Ok(Self { address, requested_paths, behavior, stop: Some(stop), thread: Some(thread) })
    }

    pub fn set_behavior(&self, behavior: HostBehavior) {
        self.behavior.send_replace(behavior);
    }

    /// The port of the host.
    pub fn port(&self) -> u16 {
        self.address.port()
    }

    /// Returns `http://127.0.0.1:PORT` followed by a path.
    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    /// The paths of all requests so far, in order.
    pub fn requested_paths(&self) -> Vec<String> {
        self.requested_paths.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl Drop for StaticHost {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

async fn accept_connections(
    listener: TcpListener,
    site: Arc<StaticSite>,
    requested_paths: Arc<Mutex<Vec<String>>>,
    behavior: watch::Receiver<HostBehavior>,
) {
    loop {
        // The connection may break before it is accepted. The browser handles that.
        let Ok((stream, _)) = listener.accept().await else { continue };
        let site = site.clone();
        let (requested_paths, behavior) = (requested_paths.clone(), behavior.clone());
        tokio::spawn(async move {
            let service = service_fn(move |request: Request<Incoming>| {
                let path = request.uri().path().to_owned();
                requested_paths.lock().unwrap_or_else(PoisonError::into_inner).push(path.clone());
                let response = respond_as(*behavior.borrow(), &site, &path);
                async move {
                    match response {
                        Some(response) => Ok::<_, Infallible>(response),
                        None => std::future::pending().await,
                    }
                }
            });
            let _ = http1::Builder::new().serve_connection(TokioIo::new(stream), service).await;
        });
    }
}

/// `None` if the host never responds.
fn respond_as(
    behavior: HostBehavior,
    site: &StaticSite,
    path: &str,
) -> Option<Response<Full<Bytes>>> {
    let empty = |status| Response::builder().status(status);
    match (behavior, path.strip_suffix(".html")) {
        (HostBehavior::Hangs, _) => None,
        (HostBehavior::Unavailable, _) => empty(503).body(Full::default()).ok(),
        (HostBehavior::DropsHtmlExtension, Some(short)) => {
            empty(308).header("location", short).body(Full::default()).ok()
        }
        (HostBehavior::DropsHtmlExtension, None) if !path.contains('.') && !path.ends_with('/') => {
            Some(build_response(site, &format!("{path}.html")))
        }
        _ => Some(build_response(site, path)),
    }
}

fn build_response(site: &StaticSite, path: &str) -> Response<Full<Bytes>> {
    let (found, content_type) = match site.canned_responses.get(path) {
        Some((content_type, text)) => (Some(Bytes::from_static(text.as_bytes())), *content_type),
        None => read_site_file(site, path),
    };
    let missing = found.is_none();
    let mut response = Response::new(Full::new(found.unwrap_or_default()));
    if missing {
        *response.status_mut() = StatusCode::NOT_FOUND;
    }
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    headers.insert(HeaderName::from_static("timing-allow-origin"), HeaderValue::from_static("*"));
    if let Some(policy) = site.content_security_policy {
        headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(policy));
    }
    if site.isolated {
        for (name, value) in ISOLATION_HEADERS {
            headers.insert(HeaderName::from_static(name), HeaderValue::from_static(value));
        }
    }
    response
}

/// Returns the file at a path, and its content type.
fn read_site_file(site: &StaticSite, path: &str) -> (Option<Bytes>, &'static str) {
    let relative_path = match path.strip_prefix(site.base_path) {
        Some("" | "/") => Path::new("index.html"),
        Some(relative_path) if !relative_path.contains("..") => {
            Path::new(relative_path.trim_start_matches('/'))
        }
        _ => return (None, "text/plain"),
    };
    let content_type = match relative_path.extension().and_then(|end| end.to_str()) {
        Some("html") => "text/html",
        Some("js") => "text/javascript",
        Some("css") => "text/css",
        Some("wasm") => "application/wasm",
        Some("svg") => "image/svg+xml",
        Some("json") => "application/json",
        Some("md") => "text/markdown",
        _ => "application/octet-stream",
    };
    (std::fs::read(site.folder.join(relative_path)).ok().map(Bytes::from), content_type)
}
