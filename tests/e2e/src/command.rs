//! Commands of chromedriver that are not part of the WebDriver standard.

use fantoccini::wd::WebDriverCompatibleCommand;
use http::Method;
use serde_json::{Value, json};
use url::{ParseError, Url};

/// A command that posts parameters to a path of the session.
#[derive(Debug)]
pub(crate) struct ChromedriverCommand {
    path: &'static str,
    parameters: Value,
}

impl ChromedriverCommand {
    /// Reads the console's messages since the last call.
    pub(crate) fn read_console_log() -> Self {
        Self { path: "se/log", parameters: json!({ "type": "browser" }) }
    }

    /// Runs a DevTools command.
    pub(crate) fn devtools(command: &str, parameters: &Value) -> Self {
        Self {
            path: "goog/cdp/execute",
            parameters: json!({ "cmd": command, "params": parameters }),
        }
    }
}

impl WebDriverCompatibleCommand for ChromedriverCommand {
    fn endpoint(&self, base: &Url, session: Option<&str>) -> Result<Url, ParseError> {
        base.join(&format!("session/{}/{}", session.unwrap_or_default(), self.path))
    }

    fn method_and_body(&self, _url: &Url) -> (Method, Option<String>) {
        (Method::POST, Some(self.parameters.to_string()))
    }
}
