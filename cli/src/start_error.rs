//! Adds command-line advice to the error of a run that cannot start.

use anyhow::anyhow;
use fwit_engine::live_run::RunStartError;

/// Converts the error, and suggests `--trust` if the leader's origin is not trusted.
pub fn start_error_with_trust_hint(error: RunStartError) -> anyhow::Error {
    let flags: Vec<String> =
        error.untrusted_origins().into_iter().map(|origin| format!("--trust {origin}")).collect();
    match flags.as_slice() {
        [] => error.into(),
        _ => anyhow!("{error} To allow it, add {}", flags.join(" ")),
    }
}
