//! One browser, driven through WebDriver. Every command has a time limit.

use std::time::Duration;

use fantoccini::error::{CmdError, ErrorStatus, NewSessionError, WebDriver};
use fantoccini::wd::TimeoutConfiguration;
use fantoccini::{Client, ClientBuilder};
use fwit_process::format_error_chain;
use hyper_util::client::legacy::connect::HttpConnector;
use serde_json::Value;
use tokio::time::timeout;

use crate::requested_browser::RequestedBrowser;

/// How long a browser may take to start: some grids have to start a machine first. Grids before
/// 4.27 may open a session up to 300 s after its client has disconnected, and nobody would close
/// it.
const BROWSER_START_TIMEOUT: Duration = Duration::from_secs(310);
/// How long the page may take to load, and a script to return.
pub(crate) const COMMAND_TIMEOUT: Duration = Duration::from_secs(60);
const BROWSER_CLOSE_TIMEOUT: Duration = Duration::from_secs(10);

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
    /// result; `undefined` becomes null. The body may call `listProblems(error)`, which returns the
    /// messages of an error of the page.
    pub(crate) async fn execute_script(
        &self,
        body: &str,
        args: Value,
        time_limit: Duration,
    ) -> Result<Value, BrowserCommandError> {
        let script = format!(
            "const done = arguments[arguments.length - 1];
            const listProblems = (error) => error?.problems?.map((p) =>
                p.field ? `${{p.field}}: ${{p.message}}` : p.message) ?? [String(error)];
            (async (args) => {{ {body} }})(arguments[0]).then(
                (value) => done({{ value: value ?? null }}),
                (error) => done({{ problems: listProblems(error) }}));"
        );
        let mut response =
            run_command_with_timeout(time_limit, self.client.execute_async(&script, vec![args]))
                .await?;
        match response.get("problems") {
            Some(problems) => Err(BrowserCommandError::Page(json_array_strings(problems))),
            None => Ok(response.get_mut("value").map(Value::take).unwrap_or_default()),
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
