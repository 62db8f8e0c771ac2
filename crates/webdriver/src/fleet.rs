//! The browsers of a run, from their start to their end.

use std::path::Path;

use futures_util::future::{join_all, try_join_all};
use fwit_analysis::run::merge::ClockOffset;
use serde_json::Value;

use crate::clock::measure_clock_offset;
use crate::driver::WebDriverProcess;
use crate::error::BrowserRunError;
use crate::outcome::{BrowserCompletion, BrowserSessionResult};
use crate::requested_browser::RequestedBrowser;
use crate::session::{BrowserCommandError, BrowserSession, COMMAND_TIMEOUT};
use crate::settings::{BrowserSettings, BrowserSource};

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
    let started = start_browsers(servers, requested, is_root, &settings.warn).await;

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
fn strip_url_credentials(url: &str) -> String {
    match (url.split_once("://"), url.rsplit_once('@')) {
        (Some((scheme, _)), Some((_, host))) => format!("{scheme}://{host}"),
        _ => url.to_string(),
    }
}

const ROOT_WARNING: &str = "Chromium runs without its sandbox, because fwit runs as root.";
const FALLBACK_WARNING: &str =
    "Chromium runs without its sandbox, because it exited when it was started with one.";

/// The attempt to start one browser.
struct BrowserStart {
    session: Result<BrowserSession, String>,
    /// Says why the sandbox was turned off, if it was.
    warning: Option<&'static str>,
}

/// Starts one browser at each server, and warns once if any of them runs without its sandbox.
/// `is_root` describes this process.
///
/// Chromium does not start with its sandbox as root, or where user namespaces are forbidden, as in
/// most containers. chromedriver then reports only that the browser has exited, so the only test is
/// whether it starts without the sandbox.
async fn start_browsers<'a>(
    servers: impl Iterator<Item = &'a String>,
    requested: &RequestedBrowser,
    is_root: bool,
    warn: &dyn Fn(&str),
) -> Vec<Result<BrowserSession, String>> {
    let starts = join_all(servers.map(|server| start_browser(server, requested, is_root))).await;
    let mut running = starts.iter().filter(|start| start.session.is_ok());
    if let Some(warning) = running.find_map(|start| start.warning) {
        warn(warning);
    }
    starts.into_iter().map(|start| start.session).collect()
}

async fn start_browser(server: &str, requested: &RequestedBrowser, is_root: bool) -> BrowserStart {
    let is_chromium = !requested.firefox;
    // The browser of a remote server does not run as this process's user.
    let runs_as_root = is_root && requested.local;
    if is_chromium && runs_as_root {
        return start_without_sandbox(server, requested, ROOT_WARNING).await;
    }
    match BrowserSession::start_browser(server, requested).await {
        Err(reason) if is_chromium && has_exited_at_start(&reason) => {
            start_without_sandbox(server, requested, FALLBACK_WARNING).await
        }
        session => BrowserStart { session, warning: None },
    }
}

async fn start_without_sandbox(
    server: &str,
    requested: &RequestedBrowser,
    warning: &'static str,
) -> BrowserStart {
    let unsandboxed = RequestedBrowser { sandbox: false, ..requested.clone() };
    let session = BrowserSession::start_browser(server, &unsandboxed).await;
    BrowserStart { session, warning: Some(warning) }
}

/// Whether chromedriver says that the browser exited during its start. WebDriver has no error code
/// for that, so only the message tells.
fn has_exited_at_start(message: &str) -> bool {
    const PHRASES: [&str; 5] =
        ["instance exited", "failed to start", "DevToolsActivePort", "sandbox", "already in use"];
    PHRASES.iter().any(|phrase| message.contains(phrase))
}

/// Waits for the page to load. Returns an error message, or null if the page is ready. It gives up
/// before [`COMMAND_TIMEOUT`], so that its own message is reported.
const WAIT_FOR_PAGE_SCRIPT: &str = "const until = Date.now() + 50000;
    while (!document.documentElement.dataset.fwit) {
        const said = document.querySelector('[role=alert]')?.innerText;
        if (said || Date.now() > until) return said || 'this is no page of fwit.';
        await new Promise((later) => setTimeout(later, 50));
    }
    return typeof fwit.live === 'function' ? null : `it is fwit ${fwit.version}, which is too old.`;";

/// Returns when the page can be driven.
async fn open_page(session: &BrowserSession, page: &str) -> Result<(), BrowserCommandError> {
    // Opens the list of runs: the form would search for nodes.
    let runs_url = if page.contains('#') { page.to_string() } else { format!("{page}#/runs") };
    session.load_page(&runs_url).await?;
    match session.execute_script(WAIT_FOR_PAGE_SCRIPT, Value::Null, COMMAND_TIMEOUT).await? {
        Value::Null => Ok(()),
        reason => {
            Err(BrowserCommandError::Unresponsive(reason.as_str().unwrap_or_default().to_string()))
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::io::{BufRead as _, BufReader, Read as _, Write as _};
    use std::net::{TcpListener, TcpStream};
    use std::sync::mpsc;

    use serde_json::{Value, json};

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

    fn read_request_body(stream: &TcpStream) -> String {
        let mut reader = BufReader::new(stream);
        let lines = reader.by_ref().lines().map(Result::unwrap);
        let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
        let length = head.iter().find_map(|line| line.strip_prefix("content-length: "));
        let mut body = String::new();
        reader.take(length.map_or(0, |n| n.parse().unwrap())).read_to_string(&mut body).unwrap();
        body
    }

    fn respond(mut stream: &TcpStream, status: u16, value: &Value) {
        let headers = "content-type: application/json\r\nconnection: close";
        // The client may be gone, if this is the end of a session.
        let _ = write!(stream, "HTTP/1.1 {status} X\r\n{headers}\r\n\r\n{{\"value\":{value}}}");
    }

    /// A WebDriver server that fails sandboxed sessions with `error`, if there is one. Reports for
    /// each new session whether it has a sandbox.
    fn start_mock_driver(error: Option<&'static str>) -> (String, mpsc::Receiver<bool>) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let (sender, sessions) = mpsc::channel();
        std::thread::spawn(move || {
            for stream in listener.incoming().map(Result::unwrap) {
                let body = read_request_body(&stream);
                let is_new_session = body.contains("browserName");
                if !is_new_session {
                    respond(&stream, 200, &Value::Null);
                    continue;
                }
                let has_sandbox = !body.contains("--no-sandbox");
                sender.send(has_sandbox).unwrap();
                match error.filter(|_| has_sandbox) {
                    Some(message) => {
                        let code = "session not created";
                        let value = json!({ "error": code, "message": message, "stacktrace": "" });
                        respond(&stream, 500, &value);
                    }
                    None => respond(&stream, 200, &json!({ "sessionId": "1", "capabilities": {} })),
                }
            }
        });
        (url, sessions)
    }

    #[tokio::test]
    async fn sandbox_is_disabled_only_for_root_or_after_the_browser_exits() {
        let exited = Some("session not created: Chrome instance exited.");
        for (is_root, local, error, sandboxes, starts, warning) in [
            (false, true, None, &[true][..], true, None),
            (true, false, None, &[true], true, None),
            (true, true, exited, &[false], true, Some(ROOT_WARNING)),
            (false, true, exited, &[true, false], true, Some(FALLBACK_WARNING)),
            (false, true, Some("only supports Chrome version 99"), &[true], false, None),
        ] {
            let (url, sessions) = start_mock_driver(error);
            let requested = RequestedBrowser { firefox: false, binary: None, local, sandbox: true };
            let shown = RefCell::new(None);
            let warn = |text: &str| drop(shown.replace(Some(text.to_owned())));
            let started = start_browsers([&url].into_iter(), &requested, is_root, &warn).await;
            assert_eq!(started[0].is_ok(), starts, "{started:?}");
            assert_eq!(sessions.try_iter().collect::<Vec<_>>(), sandboxes);
            assert_eq!(shown.take().as_deref(), warning);
        }
    }
}
