//! Settings: which browsers to use, and which page they load.

use std::fmt;
use std::path::PathBuf;

/// Where to get the browsers from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BrowserSource {
    /// On this machine, with a driver that is started for them and ends with them.
    Local {
        /// Path of chromedriver or geckodriver; if `None`, the first of them on PATH.
        driver: Option<PathBuf>,
        /// Path of the browser's executable; if `None`, the driver finds it.
        browser: Option<PathBuf>,
    },
    /// From a running WebDriver server, a driver or a Selenium Grid: `http://host:4444`.
    Server(String),
}

/// How to run a plan or an experiment.
#[derive(Clone)]
pub struct BrowserSettings {
    /// Where to get the browsers from.
    pub source: BrowserSource,
    /// Number of browsers, at least 1. The load is split between them.
    pub browsers: u32,
    /// Firefox rather than Chromium.
    pub firefox: bool,
    /// Address of fwit's page, as the browsers reach it.
    pub page: String,
    /// API key for the plan's nodes. It is never written to files, logs or errors.
    pub api_key: Option<String>,
    /// Origins that the key may be sent to besides the plan's own.
    pub trusted_origins: Vec<String>,
    /// The plan's data files. Every browser gets a copy.
    pub data_files: Vec<fwit_plan::data::SuppliedFile>,
    /// Shows a warning to the user.
    pub warn: fn(&str),
}

impl BrowserSettings {
    /// One browser on this machine, which loads this page.
    pub fn from_page_url(page: &str) -> BrowserSettings {
        BrowserSettings {
            source: BrowserSource::Local { driver: None, browser: None },
            browsers: 1,
            firefox: false,
            page: page.to_string(),
            api_key: None,
            trusted_origins: Vec::new(),
            data_files: Vec::new(),
            warn: |_| {},
        }
    }
}

impl fmt::Debug for BrowserSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Omits the API key, so that it is never logged.
        f.debug_struct("BrowserSettings")
            .field("place", &self.source)
            .field("browsers", &self.browsers)
            .field("page", &self.page)
            .finish_non_exhaustive()
    }
}
