//! Adds command-line advice to the error of a run that cannot start.

use anyhow::anyhow;
use fwit_worker_protocol::RunFailure;

/// Converts the error, and suggests `--trust` if the leader's origin is not trusted.
pub fn start_error_with_trust_hint(failure: impl Into<RunFailure>) -> anyhow::Error {
    let RunFailure { messages, untrusted_origins, .. } = failure.into();
    let error = messages.join("\n");
    let flags: Vec<String> =
        untrusted_origins.into_iter().map(|origin| format!("--trust {origin}")).collect();
    match flags.as_slice() {
        [] => anyhow!(error),
        _ => anyhow!("{error} To allow it, add {}", flags.join(" ")),
    }
}
