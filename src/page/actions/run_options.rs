//! What the caller of a start can choose.

use std::rc::Rc;

use fwit_plan::secret::invalid_api_key_message;

use crate::page::state::{NativeStart, RunOutcome, RunStartOptions};

/// Called with the result of a run.
pub type RunEndCallback = Rc<dyn Fn(RunOutcome)>;

/// How a run or an experiment is started.
#[derive(Clone, Default)]
pub struct RunOptions {
    pub api_key: Option<String>,
    pub engine: RunStartOptions,
    pub on_end: Option<RunEndCallback>,
    /// Otherwise, if another tab is running a load, a user must confirm the start, and a script gets
    /// an error.
    pub allows_other_tabs: bool,
}

impl RunOptions {
    pub fn with_key(api_key: Option<String>) -> RunOptions {
        RunOptions { api_key, ..RunOptions::default() }
    }

    /// Shows a load that the native engine has begun, and starts none.
    pub(super) fn following(run_id: &str) -> RunOptions {
        let native = NativeStart::Follow(run_id.into());
        RunOptions {
            engine: RunStartOptions { native, ..RunStartOptions::default() },
            ..RunOptions::default()
        }
    }
}

/// Rejects an API key that cannot be sent in a header.
pub(super) fn validate_api_key(key: Option<&str>) -> Result<(), String> {
    match key.and_then(invalid_api_key_message) {
        Some(problem) => Err(format!("The API key {problem}.")),
        None => Ok(()),
    }
}
