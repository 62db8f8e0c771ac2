//! Metadata for a run's file: its id, timestamps and environment.

use std::time::Duration;

use anyhow::Result;
use fwit_worker_protocol::StartRequest;

/// Characters of ids, without those that look alike.
const ID_ALPHABET: &[u8; 31] = b"abcdefghjkmnpqrstuvwxyz23456789";

/// The current time in UTC.
pub fn now_rfc3339() -> String {
    rfc3339_ago(Duration::ZERO)
}

pub fn rfc3339_ago(ago: Duration) -> String {
    let now = jiff::Timestamp::now();
    format!("{:.3}", now.checked_sub(ago).unwrap_or(now))
}

/// An id in the same format as the page's: the time and five random characters.
pub fn new_run_id() -> Result<String> {
    let mut bytes = [0_u8; 5];
    getrandom::fill(&mut bytes)?;
    let letters = bytes.iter().filter_map(|b| ID_ALPHABET.get(usize::from(b % 31)));
    let letters: String = letters.map(|letter| char::from(*letter)).collect();
    Ok(format!("{}-{letters}", jiff::Timestamp::now().strftime("%Y%m%d-%H%M%S")))
}

/// The request for a task that begins now.
pub fn new_start_request(environment: Vec<(String, String)>) -> Result<StartRequest> {
    Ok(StartRequest {
        run_id: new_run_id()?,
        started_at: now_rfc3339(),
        environment,
        ..StartRequest::default()
    })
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
