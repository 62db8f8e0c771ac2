//! Turns the errors of the WebDriver client into ones that tell whether a browser may recover.

use fantoccini::error::{CmdError, ErrorStatus, NewSessionError, WebDriver};
use fwit_process::format_error_chain;
use serde_json::Value;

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

pub(crate) fn classify_command_error(error: CmdError) -> BrowserCommandError {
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

pub(crate) fn session_error_message(error: NewSessionError) -> String {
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
