//! `status`, `pause`, `resume`, `step-down`, `crash`: small requests to running nodes.

use std::time::Duration;

use anyhow::Context;
use serde::Deserialize;

use crate::flags::{FaultTargetFlags, StatusFlags};

/// The fields that are read from a node's response to `ping`.
#[derive(Debug, Clone, Deserialize)]
pub struct PingResponse {
    /// `n1`, `n2`, ...
    pub node: String,
    /// `leader`, `follower`, `candidate` or `stopped`.
    pub role: String,
    /// Empty while no leader is known.
    pub leader_url: String,
    /// The node's term.
    pub term: u64,
    /// Whether it has applied everything that was acknowledged before it started.
    pub caught_up: bool,
}

/// An HTTP client without a proxy that follows no redirects.
pub fn build_http_client() -> anyhow::Result<reqwest::Client> {
    let redirect = reqwest::redirect::Policy::none();
    Ok(reqwest::Client::builder()
        .no_proxy()
        .redirect(redirect)
        .timeout(Duration::from_secs(10))
        .build()?)
}

/// Sends a `ping` to a node. `None` without a valid response within 2 s.
pub async fn ping_node(
    client: &reqwest::Client,
    url: String,
    api_key: Option<&str>,
) -> Option<PingResponse> {
    let mut request = client.get(format!("{url}/db/api/v1/ping")).timeout(Duration::from_secs(2));
    if let Some(key) = api_key {
        request = request.header("authorization", key);
    }
    request.send().await.ok()?.json().await.ok()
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
            Some(ping) => {
                responded += 1;
                let leader = if ping.leader_url.is_empty() { "none" } else { &ping.leader_url };
                println!(
                    "node: {} {url} {} term {} leader {leader}",
                    ping.node, ping.role, ping.term
                );
            }
            None => println!("node: n{} {url} unreachable", offset + 1),
        }
    }
    anyhow::ensure!(
        responded > 0,
        "no node responds on ports from {}; is the cluster up, is the key right?",
        flags.port
    );
    Ok(())
}

/// Posts a fault to a node.
pub async fn inject_fault(target: &FaultTargetFlags, fault_name: &str) -> anyhow::Result<()> {
    let url = format!("{}/fault/{fault_name}", target.node_url.trim_end_matches('/'));
    match build_http_client()?.post(&url).send().await {
        // A node that crashes closes the connection instead of responding.
        Err(error) if fault_name == "crash" && !error.is_connect() && !error.is_builder() => Ok(()),
        Err(error) => Err(error).with_context(|| format!("{url} does not respond")),
        Ok(response) => {
            let status = response.status();
            let text = response.text().await.unwrap_or_default();
            anyhow::ensure!(status.is_success(), "{url}: {status} {}", text.trim_end());
            Ok(())
        }
    }
}
