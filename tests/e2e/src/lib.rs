//! Building blocks of the end-to-end tests: a browser, the page, a cluster, and Python as an
//! independent check.
//!
//! | module     | content |
//! |------------|---------|
//! | `browser`  | a headless Chromium or Firefox, controlled through WebDriver |
//! | `command`  | chromedriver's own commands: log, DevTools |
//! | `page`     | serves the built page |
//! | `host`     | a static web server with configurable path and headers |
//! | `cluster`  | starts the built cluster, reads its metrics, injects faults |
//! | `grid`     | a Selenium Grid with several Chromium browsers |
//! | `gateway`  | fwit-gateway in front of a cluster |
//! | `systems`  | etcd, and Redis behind webdis: clusters of other projects |
//! | `server`   | a server with exactly known times, to check the page's numbers |
//! | `python`   | Python with a library that reads the histograms in our files |
//! | `k6`       | k6 from conda-forge, with the scripts that fwit generates |
//! | `npm`      | npm packages for tests and benchmarks, in the tools' cache |
//! | `pypi`     | programs from PyPI for tests and benchmarks, in the tools' cache |
//! | `axe`      | accessibility checks with axe-core |
//! | `keyboard` | controls the page by keyboard only |
//! | `states`   | opens the built page in each of its states |
//! | `reference_loop` | a minimal JavaScript loop that shows what the browser itself measures |
//! | `bench`    | compares the engine with a hand-written loop, in alternating rounds |
//! | `test_env` | the environment variables that `cargo xtask test` sets |
//!
//! Assertions about the page are out of scope. They are in `tests/`, which
//! `cargo xtask test e2e` runs.
//!
//! Invariants: every wait is for a condition and has a deadline. Everything that was started is
//! stopped on drop.

pub mod axe;
pub mod bench;
pub mod browser;
pub mod cluster;
mod command;
pub mod gateway;
pub mod grid;
pub mod host;
pub mod k6;
pub mod keyboard;
pub mod npm;
pub mod page;
pub mod pypi;
pub mod python;
pub mod reference_loop;
pub mod server;
pub mod states;
pub mod systems;
mod test_env;

pub use browser::{Browser, ColorScheme, PooledBrowser};
pub use cluster::{RestartedNode, TestCluster};
pub use k6::K6Runner;
pub use page::PageServer;
pub use python::PythonEnv;
pub use systems::{EtcdCluster, WebdisCluster};

/// The path of the `fwit` binary, built without the page.
///
/// # Errors
/// When `FWIT_BIN` is not set, or there is no such file.
pub fn fwit_binary_path() -> anyhow::Result<std::path::PathBuf> {
    test_env::path_from_env("FWIT_BIN")
}

/// Builds and shows the content of all tabs of a result, as printing does.
pub const SHOW_ALL_TABS_JS: &str = "dispatchEvent(new Event('beforeprint'));
    const sheet = new CSSStyleSheet();
    sheet.replaceSync('.tab-off { position: static; height: auto; visibility: visible; }');
    document.adoptedStyleSheets = [sheet];
    await new Promise(requestAnimationFrame);";
