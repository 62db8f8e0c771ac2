//! The metadata with which a task of this process starts.

use std::time::Duration;

use anyhow::Result;
use fwit_run_file::run_id::{SuffixBytes, format_run_id};
use fwit_worker_protocol::StartRequest;

/// The request for a task that begins now.
pub fn new_start_request(environment: Vec<(String, String)>) -> Result<StartRequest> {
    Ok(StartRequest {
        run_id: new_run_id()?,
        started_at: now_rfc3339(),
        environment,
        ..StartRequest::default()
    })
}

/// Creates the IDs of runs.
pub fn new_run_id() -> Result<String> {
    let mut random = SuffixBytes::default();
    getrandom::fill(&mut random)?;
    Ok(format_run_id(&jiff::Timestamp::now().to_string(), random))
}

/// The current time in UTC.
pub fn now_rfc3339() -> String {
    rfc3339_ago(Duration::ZERO)
}

pub fn rfc3339_ago(ago: Duration) -> String {
    let now = jiff::Timestamp::now();
    format!("{:.3}", now.checked_sub(ago).unwrap_or(now))
}

/// Labels and values that describe the fwit version and the system that generated the load.
pub fn environment_facts() -> Vec<(String, String)> {
    let system = format!("{} {}", std::env::consts::OS, std::env::consts::ARCH);
    [("fwit", env!("CARGO_PKG_VERSION")), ("system", &system)]
        .map(|(label, text)| (label.to_string(), text.to_string()))
        .into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_and_timestamps_match_page_format() {
        let id = new_run_id().unwrap();
        let now = now_rfc3339();
        assert_eq!((id.len(), now.len()), (21, 24), "{id} {now}");
        assert!(now.ends_with('Z') && id.chars().nth(8) == Some('-'));
        assert_ne!(id, new_run_id().unwrap());
    }
}
