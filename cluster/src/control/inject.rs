//! The commands that inject a fault into a running node.

use anyhow::Context;

use super::build_http_client;
use crate::fault::Fault;
use crate::flags::FaultTargetFlags;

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
