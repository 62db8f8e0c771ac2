//! The client side of the command line: small requests to running nodes.

use std::time::Duration;

use anyhow::Context;
use serde::Deserialize;

use crate::fault::Fault;
use crate::flags::{FaultTargetFlags, StatusFlags};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// An HTTP client without a proxy that follows no redirects.
pub(crate) fn build_http_client() -> anyhow::Result<reqwest::Client> {
    let redirect = reqwest::redirect::Policy::none();
    Ok(reqwest::Client::builder().no_proxy().redirect(redirect).timeout(REQUEST_TIMEOUT).build()?)
}

/// Prints one line per node.
pub async fn print_cluster_status(flags: &StatusFlags) -> anyhow::Result<()> {
    let client = build_http_client()?;
    let mut responded = 0;
    for offset in 0..u16::from(flags.nodes) {
        let port = flags
            .port
            .checked_add(offset)
            .with_context(|| format!("--port {} is too high", flags.port))?;
        let url = format!("http://127.0.0.1:{port}");
        match ping_node(&client, url.clone(), flags.api_key.as_deref()).await {
            Ok(ping) => {
                responded += 1;
                let leader = ping.leader_url().unwrap_or("none");
                println!(
                    "node: {} {url} {} term {} leader {leader}",
                    ping.node, ping.role, ping.term
                );
            }
            Err(PingError::KeyRefused) => {
                anyhow::bail!("{url} refuses the key: pass the cluster's key with --api-key")
            }
            Err(PingError::Unreachable) => println!("node: n{} {url} unreachable", offset + 1),
        }
    }
    anyhow::ensure!(
        responded > 0,
        "no node responds on ports from {}; is the cluster up?",
        flags.port
    );
    Ok(())
}

const PING_TIMEOUT: Duration = Duration::from_secs(2);

/// The fields that are read from a node's response to `ping`.
#[derive(Debug, Clone, Deserialize)]
pub(crate) struct PingResponse {
    /// `n1`, `n2`, ...
    node: String,
    /// The name of its [`crate::raft::leader::Role`].
    pub role: String,
    leader_url: String,
    term: u64,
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
pub(crate) enum PingError {
    /// No valid response arrived in time.
    Unreachable,
    KeyRefused,
}

pub(crate) async fn ping_node(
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

/// Posts a fault to a node.
pub async fn inject_fault(target: &FaultTargetFlags, fault: Fault) -> anyhow::Result<()> {
    let url = format!("{}/fault/{}", target.node_url.trim_end_matches('/'), fault.name());
    match build_http_client()?.post(&url).send().await {
        // A node that crashes closes the connection instead of responding.
        Err(error) if fault == Fault::Crash && was_delivered(&error) => Ok(()),
        Err(error) => Err(error).with_context(|| format!("{url} does not respond")),
        Ok(response) => {
            let status = response.status();
            let text = response.text().await.unwrap_or_default();
            anyhow::ensure!(status.is_success(), "{url}: {status} {}", text.trim_end());
            Ok(())
        }
    }
}

/// Whether the request failed only after it had reached the node.
fn was_delivered(error: &reqwest::Error) -> bool {
    !error.is_connect() && !error.is_builder()
}
