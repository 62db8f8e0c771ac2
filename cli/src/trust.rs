//! Applies `--trust` to a cluster.

use anyhow::{Result, anyhow};
use fwit_plan::plan::ClusterConfig;

pub fn add_trusted_origins(cluster: &mut ClusterConfig, origins: &[String]) -> Result<()> {
    cluster.add_trusted_origins(origins).map_err(|problems| {
        let problems: Vec<String> = problems.iter().map(ToString::to_string).collect();
        anyhow!("--trust: {}", problems.join("; "))
    })
}
