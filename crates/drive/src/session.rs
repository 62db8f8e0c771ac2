//! One browser, driven through WebDriver. Every command has a time limit.

use std::error::Error;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use fantoccini::error::{CmdError, ErrorStatus, NewSessionError, WebDriver};
use fantoccini::wd::{Capabilities, TimeoutConfiguration};
use fantoccini::{Client, ClientBuilder};
use fwit_report::run::merge::ClockOffset;
use hyper_util::client::legacy::connect::HttpConnector;
use serde_json::{Value, json};
use tokio::time::timeout;

/// How long a browser may take to start: some grids have to start a machine first. Grids before
/// 4.27 may open a session up to 300 s after its client has disconnected, and nobody would close
/// it.
const START: Duration = Duration::from_secs(310);
/// How long the page may take to load, and a script to answer.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);
/// How long a browser may take to close.
const CLOSE: Duration = Duration::from_secs(10);
/// How often a browser is asked for the time.
const CLOCK_ASKED: usize = 9;

/// Headless, able to run as root in a container, and not throttled in the background. The other
/// arguments prevent requests to the browser's vendor.
const CHROMIUM_ARGS: [&str; 13] = [
    "--headless",
    "--no-sandbox",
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
];
/// With this argument, a browser ends when its driver ends for any reason.
const PIPE: &str = "--remote-debugging-pipe";

/// The requested browser.
#[derive(Clone, Debug)]
pub(crate) struct Wanted {
    /// Firefox rather than Chromium.
    pub(crate) firefox: bool,
    /// Path of its program, on this machine.
    pub(crate) program: Option<String>,
    /// Whether its driver runs on this machine, and ends with this process.
    pub(crate) local: bool,
}

impl Wanted {
    /// What to do if this machine's driver did not start a browser.
    pub(crate) fn advice(&self) -> String {
        let package = if self.firefox { "firefox-esr" } else { "chromium" };
        format!(
            " If the browser is missing, install it (Debian: `apt install {package}`) or name it."
        )
    }

    fn capabilities(&self) -> Capabilities {
        let (name, key) = if self.firefox {
            ("firefox", "moz:firefoxOptions")
        } else {
            ("chrome", "goog:chromeOptions")
        };
        let mut options = if self.firefox {
            json!({ "args": ["-headless"] })
        } else {
            let pipe = self.local.then_some(PIPE);
            json!({ "args": CHROMIUM_ARGS.into_iter().chain(pipe).collect::<Vec<_>>() })
        };
        if let Some(program) = &self.program {
            options["binary"] = json!(program);
        }
        let pairs = [("browserName", json!(name)), (key, options)];
        pairs.into_iter().map(|(key, value)| (key.to_string(), value)).collect()
    }
}

/// Why a command to a browser failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Trouble {
    /// The page reported errors, one sentence each.
    Page(Vec<String>),
    /// The browser is lost, for this reason.
    Gone(String),
    /// It did not answer, or gave an unexpected answer. It may recover.
    Silent(String),
}

impl Trouble {
    /// The reason, as text.
    pub(crate) fn words(self) -> String {
        match self {
            Trouble::Page(list) => list.join(" "),
            Trouble::Gone(why) | Trouble::Silent(why) => why,
        }
    }
}

/// A browser with one window.
#[derive(Debug)]
pub(crate) struct Session {
    client: Client,
    server: String,
    id: String,
    /// `chrome 150.0.1 on linux`.
    pub(crate) program: String,
}

impl Session {
    /// Starts a browser at a WebDriver server.
    pub(crate) async fn open(server: &str, wanted: &Wanted) -> Result<Session, String> {
        let mut builder = ClientBuilder::new(HttpConnector::new());
        builder.capabilities(wanted.capabilities());
        let client = match timeout(START, builder.connect(server)).await {
            Ok(client) => client.map_err(no_session)?,
            Err(_) => return Err(format!("there was none within {} s.", START.as_secs())),
        };
        let capability = |name: &str| {
            let value = client.capabilities().and_then(|all| all.get(name)).and_then(Value::as_str);
            value.unwrap_or("unknown").to_string()
        };
        let [name, version, system] =
            ["browserName", "browserVersion", "platformName"].map(capability);
        let id = client.session_id().await.ok().flatten().unwrap_or_default();
        let program = format!("{name} {version} on {system}");
        let session = Session { client, server: server.to_string(), id, program };
        let limits =
            TimeoutConfiguration::new(Some(PATIENCE), Some(PATIENCE), Some(Duration::ZERO));
        match timeout(PATIENCE, session.client.update_timeouts(limits)).await {
            Ok(Ok(())) => Ok(session),
            Ok(Err(error)) => Err(trouble(error).words()),
            Err(_) => Err("it started, and did not answer then.".into()),
        }
    }

    /// Loads a page.
    pub(crate) async fn load(&self, url: &str) -> Result<(), Trouble> {
        within(PATIENCE, self.client.goto(url)).await
    }

    /// Runs the body of an async JavaScript function with the argument `args`, and returns its
    /// result; `undefined` becomes null.
    pub(crate) async fn ask(
        &self,
        body: &str,
        args: Value,
        patience: Duration,
    ) -> Result<Value, Trouble> {
        let script = format!(
            "const done = arguments[arguments.length - 1];
            const list = (error) => error?.problems?.map((p) =>
                p.field ? `${{p.field}}: ${{p.message}}` : p.message) ?? [String(error)];
            (async (args) => {{ {body} }})(arguments[0]).then(
                (value) => done({{ value: value ?? null }}),
                (error) => done({{ problems: list(error) }}));"
        );
        let mut answer = within(patience, self.client.execute_async(&script, vec![args])).await?;
        match answer.get("problems") {
            Some(problems) => Err(Trouble::Page(texts(problems))),
            None => Ok(answer.get_mut("value").map(Value::take).unwrap_or_default()),
        }
    }

    /// Compares the browser's clock with this machine's: of several requests, the one with the
    /// shortest round trip is used.
    pub(crate) async fn clock(&self) -> Result<ClockOffset, Trouble> {
        let mut best = ClockOffset { ahead_s: 0.0, within_s: f64::INFINITY };
        for _ in 0..CLOCK_ASKED {
            let asked = now_ms();
            let theirs = self.ask("return Date.now();", Value::Null, PATIENCE).await?;
            let answered = now_ms();
            // The browser returns whole milliseconds, rounded down.
            let theirs = theirs.as_f64().unwrap_or(f64::NAN) + 0.5;
            let within_s = ((answered - asked) / 2.0 + 0.5) / 1e3;
            if theirs.is_finite() && within_s < best.within_s {
                best = ClockOffset { ahead_s: (theirs - (asked + answered) / 2.0) / 1e3, within_s };
            }
        }
        if best.within_s.is_finite() {
            Ok(best)
        } else {
            Err(Trouble::Silent("it does not answer a request for its time.".into()))
        }
    }

    /// Ends the browser.
    pub(crate) async fn close(self) {
        if timeout(CLOSE, self.client.close()).await.is_ok() {
            return;
        }
        // A command that never ends blocks later commands of this client, but not those of another
        // client.
        let again = Client::with_existing_session(&self.server, &self.id, HttpConnector::new());
        if let Ok(client) = again.await {
            // If this fails too, a grid closes the session by itself.
            let _ = timeout(CLOSE, client.close()).await;
        }
    }
}

/// This machine's clock, ms since 1970.
pub(crate) fn now_ms() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0.0, |since| since.as_secs_f64() * 1e3)
}

/// The strings of a JSON array.
pub(crate) fn texts(list: &Value) -> Vec<String> {
    let list = list.as_array().into_iter().flatten();
    list.filter_map(|text| text.as_str().map(ToString::to_string)).collect()
}

async fn within<T>(
    patience: Duration,
    command: impl Future<Output = Result<T, CmdError>>,
) -> Result<T, Trouble> {
    match timeout(patience, command).await {
        Ok(outcome) => outcome.map_err(trouble),
        Err(_) => Err(Trouble::Silent(format!("it gave no answer for {} s.", patience.as_secs()))),
    }
}

fn trouble(error: CmdError) -> Trouble {
    match error {
        CmdError::Standard(error) => {
            let why = first_line(&error);
            match error.error {
                ErrorStatus::InvalidSessionId | ErrorStatus::NoSuchWindow => Trouble::Gone(why),
                _ => Trouble::Silent(why),
            }
        }
        CmdError::FailedC(error) => Trouble::Silent(causes(&error)),
        other => Trouble::Silent(other.to_string()),
    }
}

fn no_session(error: NewSessionError) -> String {
    match error {
        NewSessionError::SessionNotCreated(error) => first_line(&error),
        NewSessionError::FailedC(error) => causes(&error),
        NewSessionError::UnexpectedError(error) => trouble(error).words(),
        NewSessionError::NotW3C(Value::Object(answer)) => {
            let message = answer.get("message").and_then(Value::as_str).unwrap_or_default();
            message.lines().next().unwrap_or_default().to_string()
        }
        other => other.to_string(),
    }
}

/// A driver's error message, without the stack trace that some add.
fn first_line(error: &WebDriver) -> String {
    let line = error.message.lines().find(|line| !line.trim().is_empty());
    line.map_or_else(|| error.error(), |line| line.trim().to_string())
}

/// An error with its causes.
fn causes(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text = format!("{text}: {error}");
        cause = error.source();
    }
    text
}
