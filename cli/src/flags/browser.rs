//! The flags of a load that browsers send.

use std::path::PathBuf;

use clap::Args;

use super::data::DataFlags;

/// The browsers that run a plan for real nodes.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "Browsers")]
pub struct BrowserFlags {
    /// Number of browsers. They share the load, and give one result [default: 1]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1000))]
    pub browsers: Option<u32>,
    /// Use the browsers of this WebDriver server or Selenium Grid, such as http://grid:4444
    /// [default: start a chromedriver or geckodriver on this machine]
    #[arg(long, visible_alias = "grid", value_name = "URL", conflicts_with_all = ["driver", "browser"])]
    pub webdriver: Option<String>,
    /// The driver's executable, if it is not on PATH
    #[arg(long, value_name = "PROGRAM")]
    pub driver: Option<PathBuf>,
    /// The browser's executable, if the driver does not find it
    #[arg(long, value_name = "PROGRAM")]
    pub browser: Option<PathBuf>,
    /// Use Firefox instead of Chromium
    #[arg(long)]
    pub firefox: bool,
    /// Use the built page in this folder instead of the embedded one
    #[arg(long, value_name = "DIR")]
    pub page: Option<PathBuf>,
    /// Use the page at this address, for browsers on other machines, which can't reach the local
    /// page
    #[arg(long, value_name = "URL", conflicts_with = "page")]
    pub page_url: Option<String>,
    /// The environment variable that contains the nodes' API key, or the credentials for the
    /// protocol's login
    #[arg(long, value_name = "VARIABLE", help_heading = None)]
    pub key_env: Option<String>,
    /// Another origin that the key may be sent to, besides the plan's nodes: a leader's, or a login
    /// server's
    #[arg(long, value_name = "ORIGIN", help_heading = None)]
    pub trust: Vec<String>,
    #[command(flatten)]
    pub data: DataFlags,
}

impl BrowserFlags {
    /// Whether a flag asks for the load to be sent by browsers.
    pub fn names_browser(&self) -> bool {
        let BrowserFlags { browsers, webdriver, driver, browser, firefox, page, page_url, .. } =
            self;
        let has_path = [driver, browser, page].iter().any(|path| path.is_some());
        browsers.is_some() || webdriver.is_some() || page_url.is_some() || *firefox || has_path
    }
}
