//! One browser, driven through WebDriver. Every command has a time limit.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use fantoccini::error::{CmdError, ErrorStatus, NewSessionError, WebDriver};
use fantoccini::wd::{Capabilities, TimeoutConfiguration};
use fantoccini::{Client, ClientBuilder};
use fwit_analysis::run::merge::ClockOffset;
use fwit_process::format_error_chain;
use hyper_util::client::legacy::connect::HttpConnector;
use serde_json::{Value, json};
use tokio::time::timeout;

/// How long a browser may take to start: some grids have to start a machine first. Grids before
/// 4.27 may open a session up to 300 s after its client has disconnected, and nobody would close
/// it.
const BROWSER_START_TIMEOUT: Duration = Duration::from_secs(310);
/// How long the page may take to load, and a script to return.
pub(crate) const COMMAND_TIMEOUT: Duration = Duration::from_secs(60);
const BROWSER_CLOSE_TIMEOUT: Duration = Duration::from_secs(10);
/// Number of requests for a browser's time.
const CLOCK_SAMPLES: usize = 9;

/// Headless, able to run in a container, and not throttled in the background. The other arguments
/// prevent requests to the browser's vendor.
const CHROMIUM_ARGS: [&str; 13] = [
    "--headless",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--disable-background-timer-throttling",
    "--disable-backgrounding-occluded-windows",
    "--disable-renderer-backgrounding",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-default-apps",
    "--disable-quic",
    // Processes that Chromium starts in advance. They take CPU time from the start of the load.
    "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,SpareRendererForSitePerProcess",
];
/// With this argument, a browser ends when its driver ends for any reason.
const DEBUGGING_PIPE_ARG: &str = "--remote-debugging-pipe";

#[derive(Clone, Debug)]
pub(crate) struct RequestedBrowser {
    /// Firefox rather than Chromium.
    pub(crate) firefox: bool,
    /// Path of its executable, on this machine.
    pub(crate) binary: Option<String>,
    /// Whether its driver runs on this machine, and ends with this process.
    pub(crate) local: bool,
    /// Whether Chromium runs with its sandbox.
    pub(crate) sandbox: bool,
}

impl RequestedBrowser {
    /// What to do if this machine's driver did not start a browser.
    pub(crate) fn install_advice(&self) -> String {
        let package = if self.firefox { "firefox-esr" } else { "chromium" };
        format!(
            " If the browser is missing, install it (Debian: `apt install {package}`) or name it."
        )
    }

    fn chromium_args(&self) -> Vec<&'static str> {
        let mut args = CHROMIUM_ARGS.to_vec();
        if self.local {
            args.push(DEBUGGING_PIPE_ARG);
        }
        if !self.sandbox {
            args.push("--no-sandbox");
        }
        args
    }

    fn webdriver_capabilities(&self) -> Capabilities {
        let (name, key, args) = if self.firefox {
            ("firefox", "moz:firefoxOptions", vec!["-headless"])
        } else {
            ("chrome", "goog:chromeOptions", self.chromium_args())
        };
        let mut options = json!({ "args": args });
        if let Some(program) = &self.binary {
            options["binary"] = json!(program);
        }
        let pairs = [("browserName", json!(name)), (key, options)];
        pairs.into_iter().map(|(key, value)| (key.to_string(), value)).collect()
    }
}

/// Why a command to a browser failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum BrowserCommandError {
    /// The page reported errors, one message each.
    Page(Vec<String>),
    /// The browser is lost, for this reason.
    BrowserLost(String),
    /// The browser did not respond, or gave an unexpected response. It may recover.
    Unresponsive(String),
}

impl BrowserCommandError {
    pub(crate) fn into_message(self) -> String {
        match self {
            BrowserCommandError::Page(list) => list.join(" "),
            BrowserCommandError::BrowserLost(reason)
            | BrowserCommandError::Unresponsive(reason) => reason,
        }
    }
}

/// A browser with one window.
#[derive(Debug)]
pub(crate) struct BrowserSession {
    client: Client,
    server: String,
    id: String,
    /// `chrome 150.0.1 on linux`.
    pub(crate) description: String,
}

impl BrowserSession {
    /// Starts a browser at a WebDriver server.
    pub(crate) async fn start_browser(
        server: &str,
        requested: &RequestedBrowser,
    ) -> Result<BrowserSession, String> {
        let mut builder = ClientBuilder::new(HttpConnector::new());
        builder.capabilities(requested.webdriver_capabilities());
        let client = match timeout(BROWSER_START_TIMEOUT, builder.connect(server)).await {
            Ok(client) => client.map_err(session_error_message)?,
            Err(_) => {
                return Err(format!(
                    "there was none within {} s.",
                    BROWSER_START_TIMEOUT.as_secs()
                ));
            }
        };
        let capability = |name: &str| {
            let value = client.capabilities().and_then(|all| all.get(name)).and_then(Value::as_str);
            value.unwrap_or("unknown").to_string()
        };
        let [name, version, system] =
            ["browserName", "browserVersion", "platformName"].map(capability);
        let id = client.session_id().await.ok().flatten().unwrap_or_default();
        let description = format!("{name} {version} on {system}");
        let session = BrowserSession { client, server: server.to_string(), id, description };
        let limits = TimeoutConfiguration::new(
            Some(COMMAND_TIMEOUT),
            Some(COMMAND_TIMEOUT),
            Some(Duration::ZERO),
        );
        match timeout(COMMAND_TIMEOUT, session.client.update_timeouts(limits)).await {
            Ok(Ok(())) => Ok(session),
            Ok(Err(error)) => Err(classify_command_error(error).into_message()),
            Err(_) => Err("it started, but then did not respond.".into()),
        }
    }

    pub(crate) async fn load_page(&self, url: &str) -> Result<(), BrowserCommandError> {
        run_command_with_timeout(COMMAND_TIMEOUT, self.client.goto(url)).await
    }

    /// Runs the body of an async JavaScript function with the argument `args`, and returns its
    /// result; `undefined` becomes null.
    pub(crate) async fn execute_script(
        &self,
        body: &str,
        args: Value,
        time_limit: Duration,
    ) -> Result<Value, BrowserCommandError> {
        let script = format!(
            "const done = arguments[arguments.length - 1];
            const list = (error) => error?.problems?.map((p) =>
                p.field ? `${{p.field}}: ${{p.message}}` : p.message) ?? [String(error)];
            (async (args) => {{ {body} }})(arguments[0]).then(
                (value) => done({{ value: value ?? null }}),
                (error) => done({{ problems: list(error) }}));"
        );
        let mut response =
            run_command_with_timeout(time_limit, self.client.execute_async(&script, vec![args]))
                .await?;
        match response.get("problems") {
            Some(problems) => Err(BrowserCommandError::Page(json_array_strings(problems))),
            None => Ok(response.get_mut("value").map(Value::take).unwrap_or_default()),
        }
    }

    /// Compares the browser's clock with this machine's: of several requests, the one with the
    /// shortest round trip is used.
    pub(crate) async fn measure_clock_offset(&self) -> Result<ClockOffset, BrowserCommandError> {
        let mut best = ClockOffset { ahead_s: 0.0, uncertainty_s: f64::INFINITY };
        for _ in 0..CLOCK_SAMPLES {
            let sent_ms = unix_time_ms();
            let browser_ms =
                self.execute_script("return Date.now();", Value::Null, COMMAND_TIMEOUT).await?;
            let received_ms = unix_time_ms();
            // The browser returns whole milliseconds, rounded down.
            let browser_ms = browser_ms.as_f64().unwrap_or(f64::NAN) + 0.5;
            let within_s = ((received_ms - sent_ms) / 2.0 + 0.5) / 1e3;
            if browser_ms.is_finite() && within_s < best.uncertainty_s {
                best = ClockOffset {
                    ahead_s: (browser_ms - (sent_ms + received_ms) / 2.0) / 1e3,
                    uncertainty_s: within_s,
                };
            }
        }
        if best.uncertainty_s.is_finite() {
            Ok(best)
        } else {
            Err(BrowserCommandError::Unresponsive(
                "it does not respond to a request for its time.".into(),
            ))
        }
    }

    /// Ends the browser.
    pub(crate) async fn close(self) {
        if timeout(BROWSER_CLOSE_TIMEOUT, self.client.close()).await.is_ok() {
            return;
        }
        // A command that never ends blocks later commands of this client, but not those of another
        // client.
        let again = Client::with_existing_session(&self.server, &self.id, HttpConnector::new());
        if let Ok(client) = again.await {
            // If this fails too, a grid closes the session by itself.
            let _ = timeout(BROWSER_CLOSE_TIMEOUT, client.close()).await;
        }
    }
}

/// This machine's clock, ms since 1970.
pub(crate) fn unix_time_ms() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0.0, |since| since.as_secs_f64() * 1e3)
}

/// The strings of a JSON array.
pub(crate) fn json_array_strings(list: &Value) -> Vec<String> {
    let list = list.as_array().into_iter().flatten();
    list.filter_map(|text| text.as_str().map(ToString::to_string)).collect()
}

async fn run_command_with_timeout<T>(
    time_limit: Duration,
    command: impl Future<Output = Result<T, CmdError>>,
) -> Result<T, BrowserCommandError> {
    match timeout(time_limit, command).await {
        Ok(outcome) => outcome.map_err(classify_command_error),
        Err(_) => Err(BrowserCommandError::Unresponsive(format!(
            "it did not respond for {} s.",
            time_limit.as_secs()
        ))),
    }
}

fn classify_command_error(error: CmdError) -> BrowserCommandError {
    match error {
        CmdError::Standard(error) => {
            let reason = driver_error_summary(&error);
            match error.error {
                ErrorStatus::InvalidSessionId | ErrorStatus::NoSuchWindow => {
                    BrowserCommandError::BrowserLost(reason)
                }
                _ => BrowserCommandError::Unresponsive(reason),
            }
        }
        CmdError::FailedC(error) => BrowserCommandError::Unresponsive(format_error_chain(&error)),
        other => BrowserCommandError::Unresponsive(other.to_string()),
    }
}

fn session_error_message(error: NewSessionError) -> String {
    match error {
        NewSessionError::SessionNotCreated(error) => driver_error_summary(&error),
        NewSessionError::FailedC(error) => format_error_chain(&error),
        NewSessionError::UnexpectedError(error) => classify_command_error(error).into_message(),
        NewSessionError::NotW3C(Value::Object(response)) => {
            let message = response.get("message").and_then(Value::as_str).unwrap_or_default();
            message.lines().next().unwrap_or_default().to_string()
        }
        other => other.to_string(),
    }
}

/// A driver's error message, without the stack trace that some add.
fn driver_error_summary(error: &WebDriver) -> String {
    let line = error.message.lines().find(|line| !line.trim().is_empty());
    line.map_or_else(|| error.error(), |line| line.trim().to_string())
}
