//! Errors of running a plan or an experiment in browsers.

use fwit_plan::plan::split::PlanSplitError;

/// Why there is no result. Each message includes the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BrowserRunError {
    /// There is no driver on this machine.
    #[error(
        "No browser can be driven here: {} on PATH. Install one with its browser (Debian: `apt \
         install chromium-driver`), name it, or give the address of a WebDriver server.",
        match .0 {
            ["geckodriver"] => "geckodriver is not",
            _ => "neither chromedriver nor geckodriver is",
        }
    )]
    NoDriver(&'static [&'static str]),
    /// The driver did not start.
    #[error("The driver {program} did not start: {reason}")]
    DriverStart {
        /// Its path.
        program: String,
        /// Its output.
        reason: String,
    },
    /// The driver or the grid did not start a browser.
    #[error("{server} did not start a browser{which}: {reason}")]
    NoBrowser {
        /// Its address or program.
        server: String,
        /// ` 3 of 4`, if several were requested.
        which: String,
        /// The server's response.
        reason: String,
    },
    /// A browser can't load the page.
    #[error("fwit's page did not open at {page} in {browser}: {reason}")]
    PageLoad {
        /// Its address.
        page: String,
        /// `browser 1`.
        browser: String,
        /// The browser's error.
        reason: String,
    },
    /// The page rejected the plan, or could not begin.
    #[error("{}", .0.join("\n"))]
    Rejected(Vec<String>),
    /// All browsers were lost before any part of the run was saved.
    #[error("All browsers disconnected, and no results were saved: {0}")]
    AllBrowsersLost(String),
    /// The address of a WebDriver server can't be used.
    #[error("{0} is not a valid WebDriver server URL: give one as http://host:4444")]
    InvalidServerUrl(String),
    /// The plan can't be split between this number of browsers.
    #[error(transparent)]
    Split(#[from] PlanSplitError),
    /// The browsers' runs can't be merged.
    #[error("The browsers' runs can't be merged. {0}")]
    Merge(String),
    /// A browser returned something other than a run.
    #[error("The result from {browser} can't be read. {reason}")]
    Unreadable {
        /// `browser 1`.
        browser: String,
        /// What is wrong with it.
        reason: String,
    },
    /// Stop was requested before anything had begun.
    #[error("Stopped before it began: nothing was measured.")]
    Stopped,
    /// A browser was lost in a period of an experiment, so the load no longer matches the plan.
    #[error("{browser} disconnected: {reason}")]
    BrowserLost {
        /// `browser 1`.
        browser: String,
        /// The reason.
        reason: String,
    },
}
