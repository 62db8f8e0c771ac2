//! The pages to compare: how to install and serve them, and when they can be used.

use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use fwit_analysis::run::link::{LinkOptions, encode_run_link};
use fwit_e2e::npm;
use fwit_e2e::pypi;
use fwit_test_support::simulated;
use xtask::{process, tools};

use crate::host;

const LOCUST_PACKAGE: &str = "locust==2.47.0";
const SPEEDSCOPE_PACKAGE: &str = "speedscope@1.25.0";

const HAS_CHART: &str = "document.querySelector('.chart-data-canvas[width]')";

/// A page and its server.
#[derive(Debug)]
pub(crate) struct BenchmarkedPage {
    pub(crate) name: String,
    pub(crate) url: String,
    /// A JavaScript expression that is true when the page's first control exists.
    pub(crate) ready_condition: &'static str,
    /// The process that serves the page, if it is not this program.
    _server: Option<ServerProcess>,
}

/// Installs missing tools into the cache, and serves all pages. The first one is fwit's.
pub(crate) fn serve_all_pages() -> Result<Vec<BenchmarkedPage>> {
    let run = encode_run_link(&simulated::sample_run_file(60.0), &LinkOptions::default())?;
    let mut pages =
        Vec::from(serve_fwit_pages("fwit", &fwit_e2e::PageServer::dist_folder()?, &run)?);
    pages.push(comparison_link_page(&pages[0].url)?);
    if let Some(before) = fwit_e2e::PageServer::baseline_dist_folder() {
        // An older build may not read the current link format, so both builds open the first one.
        let run = include_str!("../../../../tests/fixtures/formats/link-1.txt").trim();
        let link = format!("{}#/link?run={run}", pages[0].url);
        pages.push(benchmarked_page("fwit: a format 1 link's first chart", link, HAS_CHART));
        pages.extend(serve_fwit_pages("the build before", &before, run)?);
        return Ok(pages);
    }
    let cache = tools::tools_cache_dir()?.join("load-time");
    fs::create_dir_all(&cache).with_context(|| format!("cannot make {}", cache.display()))?;
    let (server, url, assets) = start_locust(&cache)?;
    let index = reqwest::blocking::get(&url).context("Locust gave no page")?.bytes()?;
    let form = "document.querySelector('#root form input')";
    pages.extend([
        BenchmarkedPage {
            _server: Some(server),
            ..benchmarked_page("Locust, as its own server sends it (not compressed)", url, form)
        },
        benchmarked_page(
            "Locust's files, gzipped",
            host::serve_gzipped(&assets, Some(&index))?,
            form,
        ),
        benchmarked_page(
            "speedscope, gzipped",
            host::serve_gzipped(&install_speedscope()?, None)?,
            "document.querySelector('input[type=file]')",
        ),
    ]);
    Ok(pages)
}

/// A link that compares two one-minute runs.
fn comparison_link_page(page_url: &str) -> Result<BenchmarkedPage> {
    let options = LinkOptions { is_for_comparison: true, ..LinkOptions::default() };
    let run = encode_run_link(&simulated::sample_run_file(60.0), &options)?;
    let link = format!("{page_url}#/compare/a,b?names=before,after&from={run},{run}");
    Ok(benchmarked_page("fwit: a comparison link's first chart", link, HAS_CHART))
}

fn benchmarked_page(name: &str, url: String, ready: &'static str) -> BenchmarkedPage {
    BenchmarkedPage { name: name.into(), url, ready_condition: ready, _server: None }
}

/// The pages to measure in a build of fwit: the form, and a run's link up to its first chart and up
/// to its controls.
fn serve_fwit_pages(name: &str, folder: &Path, encoded_run: &str) -> Result<[BenchmarkedPage; 3]> {
    let url = host::serve_gzipped(folder, None)?;
    let link = format!("{url}#/link?run={encoded_run}");
    let controls = "window.fwit && document.querySelector('#main button')";
    Ok([
        benchmarked_page(&format!("{name}: the form"), url, controls),
        benchmarked_page(&format!("{name}: a link's first chart"), link.clone(), HAS_CHART),
        benchmarked_page(&format!("{name}: a link's controls"), link, controls),
    ])
}

/// A process that serves a page. It is killed when dropped.
#[derive(Debug)]
struct ServerProcess(Child);

impl Drop for ServerProcess {
    fn drop(&mut self) {
        // The process may have ended by itself.
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// Starts Locust's own server. Returns it with its URL and the folder with the page's files.
fn start_locust(cache: &Path) -> Result<(ServerProcess, String, PathBuf)> {
    let python = pypi::install_program(LOCUST_PACKAGE, "python", pypi::is_runnable)?;
    let script =
        "import locust, pathlib; print(pathlib.Path(locust.__file__).parent / 'webui' / 'dist')";
    let assets = process::capture_stdout(Command::new(&python).args(["-c", script]))
        .context("Locust cannot be imported")?;
    let locustfile = cache.join("locustfile.py");
    fs::write(
        &locustfile,
        "from locust import HttpUser, task\n\n\nclass User(HttpUser):\n    @task\n    def \
         nothing(self):\n        pass\n",
    )?;
    // Locust does not accept port 0, so use a port that was free a moment ago.
    let port = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?.port().to_string();
    let mut command = Command::new(&python);
    command
        .args([
            "-m",
            "locust",
            "--loglevel",
            "ERROR",
            "--web-host",
            "127.0.0.1",
            "--web-port",
            &port,
            "-f",
        ])
        .arg(&locustfile);
    let child = command.stdin(Stdio::null()).spawn().context("cannot start Locust")?;
    let server = ServerProcess(child);
    let url = format!("http://127.0.0.1:{port}/");
    let deadline = Instant::now() + Duration::from_secs(30);
    while reqwest::blocking::get(&url).is_err() {
        if Instant::now() > deadline {
            bail!("Locust does not answer at {url}");
        }
        thread::sleep(Duration::from_millis(100));
    }
    Ok((server, url, PathBuf::from(assets)))
}

/// Returns the folder with speedscope's page.
fn install_speedscope() -> Result<PathBuf> {
    let package = npm::install_package(SPEEDSCOPE_PACKAGE)?.context("speedscope needs npm")?;
    Ok(package.join("dist/release"))
}
