//! Asks a running node for its state.

use std::time::Duration;

use serde::Deserialize;

const PING_TIMEOUT: Duration = Duration::from_secs(2);

/// The fields that are read from a node's response to `ping`.
#[derive(Debug, Clone, Deserialize)]
pub struct PingResponse {
    /// `n1`, `n2`, ...
    pub node: String,
    /// The name of its [`crate::raft::leader::Role`].
    pub role: String,
    leader_url: String,
    pub term: u64,
    /// Whether it has applied everything that was acknowledged before it started.
    pub caught_up: bool,
}

impl PingResponse {
    /// `None` while no leader is known. The response has an empty text then.
    pub fn leader_url(&self) -> Option<&str> {
        Some(self.leader_url.as_str()).filter(|url| !url.is_empty())
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PingError {
    /// No valid response arrived in time.
    Unreachable,
    KeyRefused,
}

pub async fn ping_node(
    client: &reqwest::Client,
    url: String,
    api_key: Option<&str>,
) -> Result<PingResponse, PingError> {
    let mut request = client.get(format!("{url}/db/api/v1/ping")).timeout(PING_TIMEOUT);
    if let Some(key) = api_key {
        request = request.header("authorization", key);
    }
    let response = request.send().await.map_err(|_| PingError::Unreachable)?;
    if response.status() == reqwest::StatusCode::UNAUTHORIZED {
        return Err(PingError::KeyRefused);
    }
    response.json().await.map_err(|_| PingError::Unreachable)
}
