//! Waits until a new cluster can serve clients.

use std::time::Duration;

use super::node_process::NodeProcess;
use crate::control::{self, PingResponse};
use crate::flags::ClusterFlags;

/// How long the nodes may take to find a leader.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Waits until all nodes agree on a leader, and have caught up with it.
pub(super) async fn wait_for_leader(
    cluster: &ClusterFlags,
    nodes: &mut [NodeProcess],
) -> anyhow::Result<Vec<PingResponse>> {
    let client = control::build_http_client()?;
    let deadline = tokio::time::Instant::now() + STARTUP_TIMEOUT;
    loop {
        for NodeProcess { id, child, .. } in nodes.iter_mut() {
            if let Some(status) = child.try_wait()? {
                anyhow::bail!("n{id} stopped while starting ({status})");
            }
        }
        let ping_requests = cluster.node_ids().map(|id| {
            control::ping_node(&client, cluster.public_url(id), cluster.api_key.as_deref())
        });
        let pings: Vec<_> =
            futures_util::future::join_all(ping_requests).await.into_iter().flatten().collect();
        if pings.len() == nodes.len() && have_caught_up_with_one_leader(&pings) {
            return Ok(pings);
        }
        anyhow::ensure!(
            tokio::time::Instant::now() < deadline,
            "the nodes found no leader within {} s ({} of {} respond)",
            STARTUP_TIMEOUT.as_secs(),
            pings.len(),
            nodes.len()
        );
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn have_caught_up_with_one_leader(pings: &[PingResponse]) -> bool {
    let Some(leader) = pings.first().and_then(PingResponse::leader_url) else { return false };
    pings.iter().all(|ping| ping.caught_up && ping.leader_url() == Some(leader))
}
