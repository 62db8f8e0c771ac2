//! Starts the browsers of a run, loads fwit's page, and compares their clocks.

use futures_util::future::{join_all, try_join_all};
use fwit_analysis::run::merge::ClockOffset;
use serde_json::Value;

use crate::driver::WebDriverProcess;
use crate::error::BrowserRunError;
use crate::session::{BrowserCommandError, BrowserSession, COMMAND_TIMEOUT, RequestedBrowser};
use crate::settings::{BrowserSettings, BrowserSource};

/// Waits for the page to load. Returns an error message, or null if the page is ready.
const WAIT_FOR_PAGE_SCRIPT: &str = "const until = Date.now() + 50000;
    while (!document.documentElement.dataset.fwit) {
        const said = document.querySelector('[role=alert]')?.innerText;
        if (said || Date.now() > until) return said || 'this is no page of fwit.';
        await new Promise((later) => setTimeout(later, 50));
    }
    return typeof fwit.live === 'function' ? null : `it is fwit ${fwit.version}, which is too old.`;";

/// A browser that is ready to run its part.
#[derive(Debug)]
pub(crate) struct ReadyBrowser {
    /// `browser 1`.
    pub(crate) name: String,
    pub(crate) session: BrowserSession,
    pub(crate) clock_offset: ClockOffset,
}

/// All browsers, and the drivers that run them.
#[derive(Debug)]
pub(crate) struct BrowserFleet {
    pub(crate) browsers: Vec<ReadyBrowser>,
    /// Dropped after the browsers.
    _drivers: Vec<WebDriverProcess>,
}

impl BrowserFleet {
    /// Starts the browsers, loads the page in each, and compares their clocks.
    pub(crate) async fn launch(
        settings: &BrowserSettings,
    ) -> Result<BrowserFleet, BrowserRunError> {
        let WebDriverServers { drivers, urls, requested } =
            WebDriverServers::start_or_locate(settings)?;
        let sessions = start_sessions(&urls, &requested, settings).await?;

        let loads = sessions.iter().enumerate().map(|(index, session)| async move {
            let loaded = load_page_and_measure_clock(session, &settings.page).await;
            loaded.map_err(|error| BrowserRunError::PageLoad {
                page: settings.page.clone(),
                browser: browser_name(index),
                reason: error.into_message(),
            })
        });
        let loaded = try_join_all(loads).await;
        let clock_offsets = match loaded {
            Ok(clock_offsets) => clock_offsets,
            Err(error) => {
                close_sessions(sessions).await;
                return Err(error);
            }
        };

        let mut browsers = Vec::new();
        for (index, (session, clock_offset)) in sessions.into_iter().zip(clock_offsets).enumerate()
        {
            browsers.push(ReadyBrowser { name: browser_name(index), session, clock_offset });
        }
        Ok(BrowserFleet { browsers, _drivers: drivers })
    }

    /// Closes all browsers, and ends their drivers.
    pub(crate) async fn close(self) {
        join_all(self.browsers.into_iter().map(|browser| browser.session.close())).await;
    }
}

fn browser_name(index: usize) -> String {
    format!("browser {}", index + 1)
}

/// Starts the browsers at the servers in turn. If one does not start, the others are closed.
async fn start_sessions(
    urls: &[String],
    requested: &RequestedBrowser,
    settings: &BrowserSettings,
) -> Result<Vec<BrowserSession>, BrowserRunError> {
    let servers = urls.iter().cycle().take(settings.browsers as usize);
    let is_root = fwit_process::is_root();
    let started = crate::sandbox::start_browsers(servers, requested, is_root, &settings.warn).await;

    let count = started.len();
    let mut sessions = Vec::new();
    let mut first_failure = None;
    for (index, session) in started.into_iter().enumerate() {
        match session {
            Ok(session) => sessions.push(session),
            Err(reason) => first_failure = first_failure.or(Some((index + 1, reason))),
        }
    }
    let Some((number, reason)) = first_failure else { return Ok(sessions) };

    close_sessions(sessions).await;
    let which = if count > 1 { format!(" {number} of {count}") } else { String::new() };
    let server = urls.first().map(|url| strip_url_credentials(url)).unwrap_or_default();
    let advice = if requested.local { requested.install_advice() } else { String::new() };
    Err(BrowserRunError::NoBrowser { server, which, reason: reason + &advice })
}

async fn close_sessions(sessions: Vec<BrowserSession>) {
    join_all(sessions.into_iter().map(BrowserSession::close)).await;
}

async fn load_page_and_measure_clock(
    session: &BrowserSession,
    page: &str,
) -> Result<ClockOffset, BrowserCommandError> {
    // Opens the list of runs: the form would search for nodes.
    let runs_url = if page.contains('#') { page.to_string() } else { format!("{page}#/runs") };
    session.load_page(&runs_url).await?;
    match session.execute_script(WAIT_FOR_PAGE_SCRIPT, Value::Null, COMMAND_TIMEOUT).await? {
        Value::Null => session.measure_clock_offset().await,
        reason => {
            Err(BrowserCommandError::Unresponsive(reason.as_str().unwrap_or_default().to_string()))
        }
    }
}

/// The WebDriver servers, and the browser to request from them.
#[derive(Debug)]
struct WebDriverServers {
    /// Drivers that were started on this machine.
    drivers: Vec<WebDriverProcess>,
    /// Addresses of the servers. The browsers are distributed over them.
    urls: Vec<String>,
    requested: RequestedBrowser,
}

impl WebDriverServers {
    fn start_or_locate(settings: &BrowserSettings) -> Result<WebDriverServers, BrowserRunError> {
        match &settings.source {
            BrowserSource::Local { driver, browser } => {
                let names: &'static [&'static str] = if settings.firefox {
                    &["geckodriver"]
                } else {
                    &["chromedriver", "geckodriver"]
                };
                let program = driver.clone().or_else(|| WebDriverProcess::find_on_path(names));
                let program = program.ok_or(BrowserRunError::NoDriver(names))?;
                let name = program.file_name().map(|name| name.to_string_lossy().into_owned());
                let requested = RequestedBrowser {
                    firefox: settings.firefox || name.is_some_and(|name| name.contains("gecko")),
                    binary: browser.as_ref().map(|path| path.display().to_string()),
                    local: true,
                    sandbox: true,
                };
                // geckodriver supports one browser at a time.
                let count = if requested.firefox { settings.browsers } else { 1 };
                let drivers = (0..count)
                    .map(|_| WebDriverProcess::start(&program))
                    .collect::<Result<Vec<_>, _>>()?;
                let urls = drivers.iter().map(WebDriverProcess::url).collect();
                Ok(WebDriverServers { drivers, urls, requested })
            }
            BrowserSource::Server(url) => {
                if !url.starts_with("http://") {
                    return Err(BrowserRunError::InvalidServerUrl(strip_url_credentials(url)));
                }
                // Commands are resolved relative to this URL: without the final slash, the last
                // part of its path would be lost.
                let url = format!("{}/", url.trim_end_matches('/'));
                let requested = RequestedBrowser {
                    firefox: settings.firefox,
                    binary: None,
                    local: false,
                    sandbox: true,
                };
                Ok(WebDriverServers { drivers: Vec::new(), urls: vec![url], requested })
            }
        }
    }
}

/// An address without user name and password.
fn strip_url_credentials(url: &str) -> String {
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
