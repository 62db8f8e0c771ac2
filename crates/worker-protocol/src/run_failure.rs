//! Why a load could not start or continue, as the page shows it.

use fwit_engine::live_run::RunStartError;
use serde::{Deserialize, Serialize};

/// Why a run could not start or continue.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunFailure {
    /// One message per problem.
    pub messages: Vec<String>,
    /// Reported origins of the leader. The run could start if the plan trusted them.
    pub untrusted_origins: Vec<String>,
    /// Whether the untrusted origin is that of the login.
    pub is_untrusted_login: bool,
}

impl From<Vec<String>> for RunFailure {
    fn from(messages: Vec<String>) -> RunFailure {
        RunFailure { messages, untrusted_origins: Vec::new(), is_untrusted_login: false }
    }
}

impl From<String> for RunFailure {
    fn from(message: String) -> RunFailure {
        message.lines().map(ToString::to_string).collect::<Vec<_>>().into()
    }
}

impl From<&str> for RunFailure {
    fn from(message: &str) -> RunFailure {
        message.to_string().into()
    }
}

impl From<RunStartError> for RunFailure {
    fn from(error: RunStartError) -> RunFailure {
        RunFailure {
            untrusted_origins: error.untrusted_origins(),
            is_untrusted_login: matches!(error, RunStartError::UntrustedLogin(_)),
            ..error.to_string().into()
        }
    }
}
