//! Provides the WebDriver servers that the settings ask for.

use std::path::Path;

use crate::driver::WebDriverProcess;
use crate::error::BrowserRunError;
use crate::requested_browser::RequestedBrowser;
use crate::settings::{BrowserSettings, BrowserSource};

/// The WebDriver servers, and the browser to request from them.
#[derive(Debug)]
pub(super) struct WebDriverServers {
    /// Drivers that were started on this machine.
    pub(super) drivers: Vec<WebDriverProcess>,
    /// Addresses of the servers. The browsers are distributed over them.
    pub(super) urls: Vec<String>,
    pub(super) requested: RequestedBrowser,
}

impl WebDriverServers {
    pub(super) fn start_or_locate(
        settings: &BrowserSettings,
    ) -> Result<WebDriverServers, BrowserRunError> {
        match &settings.source {
            BrowserSource::Local { driver, browser } => {
                Self::start_local(driver.as_deref(), browser.as_deref(), settings)
            }
            BrowserSource::Server(url) => Self::locate(url, settings.firefox),
        }
    }

    fn start_local(
        driver: Option<&Path>,
        browser: Option<&Path>,
        settings: &BrowserSettings,
    ) -> Result<WebDriverServers, BrowserRunError> {
        let names: &'static [&'static str] =
            if settings.firefox { &["geckodriver"] } else { &["chromedriver", "geckodriver"] };
        let program =
            driver.map(Path::to_path_buf).or_else(|| WebDriverProcess::find_on_path(names));
        let program = program.ok_or(BrowserRunError::NoDriver(names))?;
        let requested = RequestedBrowser {
            firefox: settings.firefox || is_geckodriver(&program),
            binary: browser.map(|path| path.display().to_string()),
            local: true,
            sandbox: true,
        };
        // geckodriver supports one browser at a time.
        let count = if requested.firefox { settings.browsers } else { 1 };
        let drivers =
            (0..count).map(|_| WebDriverProcess::start(&program)).collect::<Result<Vec<_>, _>>()?;
        let urls = drivers.iter().map(WebDriverProcess::url).collect();
        Ok(WebDriverServers { drivers, urls, requested })
    }

    fn locate(url: &str, firefox: bool) -> Result<WebDriverServers, BrowserRunError> {
        if !url.starts_with("http://") {
            return Err(BrowserRunError::InvalidServerUrl(strip_url_credentials(url)));
        }
        // Commands are resolved relative to this URL: without the final slash, the last part of its
        // path would be lost.
        let url = format!("{}/", url.trim_end_matches('/'));
        let requested = RequestedBrowser { firefox, binary: None, local: false, sandbox: true };
        Ok(WebDriverServers { drivers: Vec::new(), urls: vec![url], requested })
    }
}

/// Judged by its name, because the number of drivers depends on this before any has started.
fn is_geckodriver(program: &Path) -> bool {
    program.file_name().is_some_and(|name| name.to_string_lossy().contains("gecko"))
}

/// An address without user name and password.
pub(super) fn strip_url_credentials(url: &str) -> String {
    match (url.split_once("://"), url.rsplit_once('@')) {
        (Some((scheme, _)), Some((_, host))) => format!("{scheme}://{host}"),
        _ => url.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strips_credentials_from_urls() {
        assert_eq!(strip_url_credentials("http://me:secret@grid:4444/"), "http://grid:4444/");
        assert_eq!(strip_url_credentials("http://grid:4444"), "http://grid:4444");
    }

    #[test]
    fn rejects_server_url_that_is_not_http() {
        let settings = BrowserSettings {
            source: BrowserSource::Server("https://me:secret@grid".into()),
            ..BrowserSettings::from_page_url("http://127.0.0.1:1/")
        };
        let message = WebDriverServers::start_or_locate(&settings).unwrap_err().to_string();
        assert!(
            message.starts_with("https://grid is not a valid WebDriver server URL"),
            "{message}"
        );
    }
}
