//! The metadata with which a task of this process starts.

mod environment;
mod id;
mod time;

use anyhow::Result;
use fwit_worker_protocol::StartRequest;

pub use self::environment::environment_facts;
pub use self::id::new_run_id;
pub use self::time::{now_rfc3339, rfc3339_ago};

/// The request for a task that begins now.
pub fn new_start_request(environment: Vec<(String, String)>) -> Result<StartRequest> {
    Ok(StartRequest {
        run_id: new_run_id()?,
        started_at: now_rfc3339(),
        environment,
        ..StartRequest::default()
    })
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
