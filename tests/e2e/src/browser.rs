//! A headless Chromium or Firefox, controlled through WebDriver. Network events are off, since they
//! halve its speed.

use std::fmt::Debug;
use std::fs;
use std::future::Future;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fantoccini::wd::{Capabilities, TimeoutConfiguration, WindowHandle};
use fantoccini::{Client, ClientBuilder};
use fwit_webdriver::WebDriverProcess;
use hyper_util::client::legacy::connect::HttpConnector;
use serde_json::{Value, json};
use tokio::runtime::{self, Runtime};

use crate::command::ChromedriverCommand;
use crate::test_env;

/// Maximum time of a single command. One command waits for a whole run.
pub const COMMAND_TIMEOUT: Duration = Duration::from_secs(600);

/// Maximum time for the browser to start.
const START_TIMEOUT: Duration = Duration::from_secs(120);

/// Bounds of the interval between checks of a condition in the page. It grows with the time waited,
/// because each check takes CPU time from the page and from the other tests.
const MIN_POLL_INTERVAL: Duration = Duration::from_millis(50);
const MAX_POLL_INTERVAL: Duration = Duration::from_millis(400);

/// `--remote-debugging-pipe` makes the browser end whenever its driver ends.
/// `--ignore-certificate-errors` is for the self-signed certificate of the tests' server. The
/// others keep the browser from sending requests of its own, make screenshots reproducible, and let
/// it run in a container.
const CHROMIUM_ARGS: [&str; 16] = [
    "--headless",
    "--hide-scrollbars",
    "--disable-gpu",
    "--disable-quic",
    "--disable-dev-shm-usage",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-default-apps",
    // Processes that Chromium starts in advance. They take longer than many tests do.
    "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,SpareRendererForSitePerProcess",
    // Without a GPU, the browser's toolbar and the page's animations are drawn by the CPU.
    "--kiosk",
    "--force-prefers-reduced-motion",
    "--remote-debugging-pipe",
    "--force-color-profile=srgb",
    "--ignore-certificate-errors",
];

/// Settings that keep Firefox from sending requests of its own, and make its clock as precise as
/// the page's isolation allows.
const FIREFOX_PREFS: [(&str, bool); 4] = [
    ("app.update.disabledForTesting", true),
    ("datareporting.policy.dataSubmissionEnabled", false),
    ("network.captive-portal-service.enabled", false),
    ("network.connectivity-service.enabled", false),
];

/// Browsers that no test is using, to be reused by the next test.
static IDLE_BROWSERS: Mutex<Vec<Browser>> = Mutex::new(Vec::new());

/// A browser with one window. It ends when dropped.
#[derive(Debug)]
pub struct Browser {
    runtime: Runtime,
    /// `None` only during the drop.
    client: Option<Client>,
    has_console: bool,
    driver: WebDriverProcess,
}

/// A colour scheme of the page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ColorScheme {
    /// `prefers-color-scheme: light`
    Light,
    /// `prefers-color-scheme: dark`
    Dark,
}

impl ColorScheme {
    /// `light` or `dark`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Light => "light",
            Self::Dark => "dark",
        }
    }
}

impl Browser {
    /// Returns a browser at a blank page, either a new one or one that other tests have used.
    /// Stored data is not shared, since each test serves the page from another origin. Tests that
    /// change the window or open tabs start their own browser instead.
    ///
    /// # Errors
    /// As [`Browser::start`], or when an earlier test has left the browser unusable.
    pub fn from_pool() -> Result<PooledBrowser> {
        let free = IDLE_BROWSERS.lock().unwrap_or_else(PoisonError::into_inner).pop();
        let browser = match free {
            Some(browser) => browser,
            None => Self::start_headless_shell()?,
        };
        browser.take_console_errors()?;
        Ok(PooledBrowser(Some(browser)))
    }

    /// Starts chromedriver on a free port, and a Chromium with an empty profile and a window of
    /// 1280 by 800 pixels.
    ///
    /// # Errors
    /// When `CHROME` or `CHROMEDRIVER` is not set or wrong, or either program does not start.
    pub fn start() -> Result<Self> {
        Self::start_with_args(&[])
    }

    /// Like [`Browser::start`], with additional arguments for Chromium.
    pub fn start_with_args(extra_args: &[String]) -> Result<Self> {
        Self::start_chromium(&test_env::path_from_env("CHROME")?, extra_args)
    }

    /// Like [`Browser::start`], with the program in `CHROME_HEADLESS_SHELL` if that is set. It has
    /// the same engine and takes a fifth less CPU time, but lacks permissions and a user profile.
    pub fn start_headless_shell() -> Result<Self> {
        match std::env::var_os("CHROME_HEADLESS_SHELL") {
            Some(shell) => Self::start_chromium(shell.as_ref(), &[]),
            None => Self::start(),
        }
    }

    fn start_chromium(chrome: &Path, extra_args: &[String]) -> Result<Self> {
        let mut capabilities = Capabilities::new();
        let mut args: Vec<&str> =
            CHROMIUM_ARGS.into_iter().chain(extra_args.iter().map(String::as_str)).collect();
        // Chromium's sandbox does not start for root.
        args.extend(fwit_process::is_root().then_some("--no-sandbox"));
        capabilities
            .insert("goog:chromeOptions".to_owned(), json!({ "binary": chrome, "args": args }));
        capabilities.insert("goog:loggingPrefs".to_owned(), json!({ "browser": "ALL" }));
        let browser =
            Self::start_session(chrome, &test_env::path_from_env("CHROMEDRIVER")?, capabilities)?;
        browser.resize_viewport(1280, 800)?;
        Ok(browser)
    }

    /// Starts Firefox. If it is missing, returns `None` and prints a message, so that the test can
    /// be skipped; in CI (`CI=true`) this is an error. Firefox's driver has no DevTools and no log,
    /// so window sizes, colour schemes, screenshots and console errors need Chromium.
    ///
    /// # Errors
    /// When `FIREFOX` or `GECKODRIVER` is wrong or, in CI, missing, or either program does not
    /// start.
    pub fn start_firefox() -> Result<Option<Self>> {
        let (Some(firefox), Some(driver)) =
            (Self::optional_program_path("FIREFOX")?, Self::optional_program_path("GECKODRIVER")?)
        else {
            return Ok(None);
        };
        let mut capabilities = Capabilities::new();
        let prefs: serde_json::Map<String, Value> =
            FIREFOX_PREFS.map(|(name, on)| (name.to_owned(), json!(on))).into_iter().collect();
        let options = json!({ "binary": firefox, "args": ["-headless"], "prefs": prefs });
        capabilities.insert("moz:firefoxOptions".to_owned(), options);
        capabilities.insert("acceptInsecureCerts".to_owned(), json!(true));
        let mut browser = Self::start_session(&firefox, &driver, capabilities)?;
        browser.has_console = false;
        Ok(Some(browser))
    }

    /// Starts WebKitGTK, which has Safari's engine, on a virtual display. Like Firefox, it has no
    /// DevTools and no log.
    pub fn start_webkit() -> Result<Self> {
        let driver =
            Path::new(env!("CARGO_MANIFEST_DIR")).join("../../studies/scripts/webkit-driver.sh");
        let mut capabilities = Capabilities::new();
        capabilities.insert("acceptInsecureCerts".to_owned(), json!(true));
        let mut browser = Self::start_session("WebKitGTK".as_ref(), &driver, capabilities)?;
        browser.has_console = false;
        Ok(browser)
    }

    /// The path of a program, which may be missing outside CI.
    fn optional_program_path(env_var: &str) -> Result<Option<PathBuf>> {
        if xtask::optional_tools::is_ci()
            || std::env::var_os(env_var).is_some_and(|value| !value.is_empty())
        {
            return test_env::path_from_env(env_var).map(Some);
        }
        eprintln!("SKIPPED: {env_var} is not set, so nothing runs in Firefox here");
        Ok(None)
    }

    fn start_session(program: &Path, driver: &Path, capabilities: Capabilities) -> Result<Self> {
        let driver = WebDriverProcess::start(driver)?;
        let runtime = runtime::Builder::new_current_thread().enable_all().build()?;
        let url = driver.url();
        let client = runtime
            .block_on(async {
                let mut builder = ClientBuilder::new(HttpConnector::new());
                tokio::time::timeout(
                    START_TIMEOUT,
                    builder.capabilities(capabilities).connect(&url),
                )
                .await
            })
            .with_context(|| {
                format!("{} did not start within {} s", program.display(), START_TIMEOUT.as_secs())
            })?
            .with_context(|| format!("{} did not start", program.display()))?;
        let browser = Self { runtime, client: Some(client), has_console: true, driver };
        let timeouts = TimeoutConfiguration::new(
            Some(COMMAND_TIMEOUT),
            Some(START_TIMEOUT),
            Some(Duration::ZERO),
        );
        browser.run_webdriver_command("set the timeouts", async |client| {
            client.update_timeouts(timeouts).await
        })?;
        Ok(browser)
    }

    /// Opens a URL and waits until it has loaded. If only the hash changes, the page is not
    /// reloaded.
    pub fn open(&self, url: &str) -> Result<()> {
        self.run_webdriver_command(&format!("open {url}"), async |client| client.goto(url).await)
    }

    /// Runs the body of an async JavaScript function with the argument `args`, and returns its
    /// result. `undefined` becomes null.
    ///
    /// # Errors
    /// When the function throws or rejects (the error includes the reason), or takes longer than
    /// [`COMMAND_TIMEOUT`].
    pub fn eval(&self, function_body: &str, args: &[Value]) -> Result<Value> {
        let script = format!(
            "const done = arguments[arguments.length - 1];
             const text = (error) => error instanceof Error ? String(error.stack) : JSON.stringify(error);
             (async (args) => {{ {function_body} }})(arguments[0]).then(
                 (value) => done({{ value: value === undefined ? null : value }}),
                 (error) => done({{ error: text(error) }}),
             );"
        );
        let mut reply = self.run_webdriver_command("run a script", async |client| {
            client.execute_async(&script, vec![json!(args)]).await
        })?;
        if let Some(error) = reply.get("error") {
            bail!("the script failed: {}\nin: {function_body}", error.as_str().unwrap_or_default());
        }
        Ok(reply.get_mut("value").map(Value::take).unwrap_or_default())
    }

    /// Waits until a JavaScript expression is truthy, and returns its value.
    ///
    /// # Errors
    /// When the expression throws, or is not truthy within `timeout`. The error includes its last
    /// value and the console's errors.
    pub fn wait_for(&self, expression: &str, timeout: Duration) -> Result<Value> {
        let started = Instant::now();
        let body = format!("const value = await ({expression}); return [!!value, value];");
        loop {
            let mut last = self.eval(&body, &[])?;
            if last[0] == json!(true) {
                return Ok(last[1].take());
            }
            if started.elapsed() >= timeout {
                bail!(
                    "`{expression}` was {} after {} s; the page says {}; errors of the console: {:#?}",
                    last[1],
                    timeout.as_secs(),
                    self.eval("return document.body.innerText.slice(0, 1000);", &[])
                        .unwrap_or_default(),
                    self.take_console_errors().unwrap_or_default()
                );
            }
            let interval = (started.elapsed() / 3).clamp(MIN_POLL_INTERVAL, MAX_POLL_INTERVAL);
            self.runtime.block_on(async { tokio::time::sleep(interval).await });
        }
    }

    /// Whether [`Browser::take_console_errors`] is available. It is not with geckodriver, which has
    /// no log.
    pub fn can_read_console(&self) -> bool {
        self.has_console
    }

    /// Returns the console's errors since the last call: exceptions, `console.error` and failed
    /// loads.
    pub fn take_console_errors(&self) -> Result<Vec<String>> {
        let log = self.run_webdriver_command("read the console", async |client| {
            client.issue_cmd(ChromedriverCommand::read_console_log()).await
        })?;
        let entries = log.as_array().context("the driver's log is no list")?;
        let errors = entries.iter().filter(|entry| entry["level"] == "SEVERE");
        Ok(errors.filter_map(|entry| Some(entry["message"].as_str()?.to_owned())).collect())
    }

    /// Sets the size of the viewport in CSS pixels. It may be narrower than a real window can be.
    pub fn resize_viewport(&self, width: u32, height: u32) -> Result<()> {
        let metrics =
            json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        self.send_devtools_command("Emulation.setDeviceMetricsOverride", &metrics).map(drop)
    }

    /// Sets the colour scheme, and turns animations off so that screenshots are reproducible.
    pub fn set_color_scheme(&self, scheme: ColorScheme) -> Result<()> {
        let features = json!([
            { "name": "prefers-color-scheme", "value": scheme.name() },
            { "name": "prefers-reduced-motion", "value": "reduce" },
        ]);
        self.send_devtools_command("Emulation.setEmulatedMedia", &json!({ "features": features }))
            .map(drop)
    }

    /// Opens a new tab in front and sends further commands to it. Returns the handle of the
    /// previous tab, for [`Browser::switch_to_tab`].
    pub fn open_tab_returning_previous(&self) -> Result<WindowHandle> {
        let before =
            self.run_webdriver_command("ask for the tab", async |client| client.window().await)?;
        let opened =
            self.run_webdriver_command("open a tab", async |client| client.new_window(true).await)?;
        self.switch_to_tab(opened.handle)?;
        Ok(before)
    }

    /// Brings a tab to the front and sends further commands to it.
    pub fn switch_to_tab(&self, tab: WindowHandle) -> Result<()> {
        self.run_webdriver_command("show a tab", async |client| {
            client.switch_to_window(tab).await
        })?;
        self.send_devtools_command("Page.bringToFront", &json!({})).map(drop)
    }

    /// Saves a PNG of the whole page, including the part below the window.
    pub fn save_screenshot(&self, path: &Path) -> Result<()> {
        let metrics = self.send_devtools_command("Page.getLayoutMetrics", &json!({}))?;
        let size = &metrics["cssContentSize"];
        let clip =
            json!({ "x": 0, "y": 0, "width": size["width"], "height": size["height"], "scale": 1 });
        let options = json!({ "format": "png", "captureBeyondViewport": true, "clip": clip });
        let picture = self.send_devtools_command("Page.captureScreenshot", &options)?;
        let data = picture["data"].as_str().context("the browser gave no picture")?;
        let png = BASE64.decode(data).context("the browser's picture is no base64")?;
        fs::write(path, png).with_context(|| format!("cannot write {}", path.display()))
    }

    /// Sends a DevTools command to the page's tab.
    pub fn send_devtools_command(&self, command: &str, parameters: &Value) -> Result<Value> {
        let sent = ChromedriverCommand::devtools(command, parameters);
        self.run_webdriver_command(command, async |client| client.issue_cmd(sent).await)
    }

    /// Runs a WebDriver command and waits for it to complete. This also gives access to the
    /// client's other commands.
    ///
    /// # Errors
    /// When the command fails, or takes longer than [`COMMAND_TIMEOUT`].
    pub fn run_webdriver_command<T, E>(
        &self,
        description: &str,
        command: impl AsyncFnOnce(&Client) -> Result<T, E>,
    ) -> Result<T>
    where
        E: std::error::Error + Send + Sync + 'static,
    {
        let client = self.client.as_ref().context("the browser was closed")?;
        let outcome = self.block_on_with_timeout(COMMAND_TIMEOUT + START_TIMEOUT, command(client));
        outcome
            .with_context(|| {
                format!(
                    "cannot {description}: no answer; is the driver {} alive?",
                    self.driver.url()
                )
            })?
            .with_context(|| format!("cannot {description}"))
    }

    fn block_on_with_timeout<T>(
        &self,
        timeout: Duration,
        future: impl Future<Output = T>,
    ) -> Option<T> {
        self.runtime.block_on(async { tokio::time::timeout(timeout, future).await.ok() })
    }
}

/// A browser from [`Browser::from_pool`]. When dropped, it leaves its page and returns to the pool,
/// unless the test panicked or the browser no longer responds.
#[derive(Debug)]
pub struct PooledBrowser(Option<Browser>);

impl Deref for PooledBrowser {
    type Target = Browser;

    #[allow(clippy::expect_used, reason = "only its end takes the browser out")]
    fn deref(&self) -> &Browser {
        self.0.as_ref().expect("there is a browser until the end")
    }
}

impl Drop for PooledBrowser {
    fn drop(&mut self) {
        if !std::thread::panicking() && self.open("about:blank").is_ok() {
            IDLE_BROWSERS.lock().unwrap_or_else(PoisonError::into_inner).extend(self.0.take());
        }
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        if let Some(client) = self.client.take() {
            // If this fails, the browser still ends with its driver, below.
            let _ = self.block_on_with_timeout(Duration::from_secs(10), client.close());
        }
    }
}
