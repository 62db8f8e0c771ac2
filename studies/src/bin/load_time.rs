//! Prints how long fwit takes from navigation until it can be used. Needs FWIT_DIST, CHROME and
//! CHROMEDRIVER. Argument: ROUNDS (default 7). With FWIT_BEFORE, that build is measured too.
//!
//! Each load uses a new browser with an empty cache. The builds alternate, so that other load
//! on the machine affects both. A load ends when the page is painted.

use std::collections::HashMap;
use std::convert::Infallible;
use std::fs;
use std::io::Write as _;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use flate2::Compression;
use flate2::write::GzEncoder;
use fwit_analysis::run::link::{LinkOptions, encode_run_link};
use fwit_e2e::{Browser, PageServer};
use fwit_studies::{format_paired_times, measure_alternately};
use fwit_test_support::simulated;
use http::{HeaderValue, Response, StatusCode, header};
use http_body_util::Full;
use hyper::body::Bytes;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use serde_json::json;
use tokio::net::TcpListener;
use tokio::runtime;

fn main() -> Result<()> {
    let rounds: usize = match std::env::args().nth(1) {
        Some(arg) => arg.parse().with_context(|| format!("`{arg}` is no number of rounds"))?,
        None => 7,
    };
    ensure!(rounds > 0, "there must be a round");
    let pages = serve_all_pages()?;
    for network in &NETWORK_PROFILES {
        println!(
            "\n| {} | kB received | ready after, median [range] | other build | ratio, median of rounds |",
            network.name
        );
        println!("| --- | ---: | ---: | ---: | ---: |");
        for page in &pages {
            print_row(page, network, rounds)
                .with_context(|| format!("cannot load {}", page.name))?;
        }
    }
    Ok(())
}

fn print_row(page: &BenchmarkedPage, network: &NetworkProfile, rounds: usize) -> Result<()> {
    let mut kilobytes = vec![String::new(); page.urls.len()];
    let times = measure_alternately(page.urls.len(), rounds, |build, _| {
        let load = measure_load(&page.urls[build], page.ready_condition, network)?;
        kilobytes[build] = format!("{:.0}", load.received_bytes / 1000.0);
        Ok(load.ready_after_ms)
    })?;
    println!("| {} | {} | {} |", page.name, kilobytes.join(" / "), format_paired_times(&times));
    Ok(())
}

const HAS_CHART: &str = "document.querySelector('.chart-data-canvas[width]')";
const HAS_CONTROLS: &str = "window.fwit && document.querySelector('#main button')";

#[derive(Debug)]
pub(crate) struct BenchmarkedPage {
    pub(crate) name: &'static str,
    /// Of this build, and of the other one if there is one.
    pub(crate) urls: Vec<String>,
    /// A JavaScript expression that is true when the page can be used.
    pub(crate) ready_condition: &'static str,
}

/// The links have runs of one minute.
pub(crate) fn serve_all_pages() -> Result<Vec<BenchmarkedPage>> {
    let folders =
        [PageServer::dist_folder()?].into_iter().chain(PageServer::baseline_dist_folder());
    let hosts: Vec<String> = folders.map(|folder| serve_gzipped(&folder)).collect::<Result<_>>()?;
    let file = simulated::sample_run_file(60.0);
    let run = encode_run_link(&file, &LinkOptions::default())?;
    let compared =
        encode_run_link(&file, &LinkOptions { is_for_comparison: true, ..LinkOptions::default() })?;
    let page = |name, route: &str, ready_condition| BenchmarkedPage {
        name,
        urls: hosts.iter().map(|host| format!("{host}{route}")).collect(),
        ready_condition,
    };
    let link = format!("#/link?run={run}");
    let comparison = format!("#/compare/a,b?names=before,after&from={compared},{compared}");
    Ok(vec![
        page("the form", "", HAS_CONTROLS),
        page("a link's first chart", &link, HAS_CHART),
        page("a link's controls", &link, HAS_CONTROLS),
        page("a comparison link's first chart", &comparison, HAS_CHART),
    ])
}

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

/// Maximum time for a page to load. A slower page is an error.
const LOAD_TIMEOUT: Duration = Duration::from_secs(60);

/// A network between browser and host, emulated by Chromium.
pub(crate) struct NetworkProfile {
    pub(crate) name: &'static str,
    /// `None` for loopback without limits.
    limits: Option<NetworkLimits>,
}

#[derive(Clone, Copy)]
struct NetworkLimits {
    bits_per_s: u32,
    latency_ms: u32,
}

pub(crate) const NETWORK_PROFILES: [NetworkProfile; 2] = [
    NetworkProfile { name: "loopback", limits: None },
    NetworkProfile {
        name: "10 Mbit/s, 40 ms",
        limits: Some(NetworkLimits { bits_per_s: 10_000_000, latency_ms: 40 }),
    },
];

pub(crate) struct PageLoad {
    /// From navigation until the page can be used.
    pub(crate) ready_after_ms: f64,
    /// In the files that were complete by then.
    pub(crate) received_bytes: f64,
}

pub(crate) fn measure_load(
    url: &str,
    ready_condition: &str,
    network: &NetworkProfile,
) -> Result<PageLoad> {
    let browser = Browser::start()?;
    if let Some(NetworkLimits { bits_per_s, latency_ms }) = network.limits {
        browser.send_devtools_command("Network.enable", &json!({}))?;
        let speed = f64::from(bits_per_s) / 8.0;
        let limits = json!({
            "offline": false, "latency": latency_ms,
            "downloadThroughput": speed, "uploadThroughput": speed,
        });
        browser.send_devtools_command("Network.emulateNetworkConditions", &limits)?;
    }
    // Checks the condition whenever the document changes.
    let watch = format!(
        "{{
            const observer = new MutationObserver(() => {{
                if (!({ready_condition})) return;
                observer.disconnect();
                // A message from a frame's callback arrives after that frame was painted.
                const {{ port1, port2 }} = new MessageChannel();
                port1.onmessage = () => (window.readyAfter = performance.now());
                requestAnimationFrame(() => port2.postMessage(0));
            }});
            observer.observe(document, {{ childList: true, attributes: true, subtree: true }});
        }}"
    );
    browser.send_devtools_command(
        "Page.addScriptToEvaluateOnNewDocument",
        &json!({ "source": watch }),
    )?;
    browser.open(url)?;
    let time = browser.wait_for("window.readyAfter", LOAD_TIMEOUT)?.as_f64().context("no time")?;
    let received = browser.eval(
        "const entries = performance.getEntries().filter((entry) => entry.transferSize > 0 && entry.responseEnd <= readyAfter);
         return entries.reduce((sum, entry) => sum + entry.transferSize, 0);",
        &[],
    )?;
    Ok(PageLoad { ready_after_ms: time, received_bytes: received.as_f64().context("no size")? })
}
