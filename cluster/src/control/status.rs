//! `status`: prints the state of each node.

use anyhow::Context;

use super::build_http_client;
use super::ping::{PingError, ping_node};
use crate::flags::StatusFlags;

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
