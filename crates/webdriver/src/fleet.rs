//! The browsers of a run, from their start to their end.

mod page;
mod servers;

use futures_util::future::{join_all, try_join_all};
use fwit_analysis::run::merge::ClockOffset;

use self::page::open_page;
use self::servers::{WebDriverServers, strip_url_credentials};
use crate::clock::measure_clock_offset;
use crate::command_error::BrowserCommandError;
use crate::driver::WebDriverProcess;
use crate::error::BrowserRunError;
use crate::outcome::{BrowserCompletion, BrowserSessionResult};
use crate::requested_browser::RequestedBrowser;
use crate::session::BrowserSession;
use crate::settings::BrowserSettings;

/// A browser that is ready to run its part.
#[derive(Debug)]
pub(crate) struct ReadyBrowser {
    /// `browser 1`.
    pub(crate) name: String,
    pub(crate) session: BrowserSession,
    pub(crate) clock_offset: ClockOffset,
}

impl ReadyBrowser {
    /// How it ended, with its own run's file.
    pub(crate) fn to_result(
        &self,
        completion: BrowserCompletion,
        run: Option<String>,
    ) -> BrowserSessionResult {
        BrowserSessionResult {
            name: self.name.clone(),
            description: self.session.description.clone(),
            clock_offset: self.clock_offset,
            completion,
            run,
        }
    }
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
    open_page(session, page).await?;
    measure_clock_offset(session).await
}
