//! The kind of browser to ask a WebDriver server for.

use fantoccini::wd::Capabilities;
use serde_json::json;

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

    pub(crate) fn webdriver_capabilities(&self) -> Capabilities {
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
