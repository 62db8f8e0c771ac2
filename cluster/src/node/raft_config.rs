//! Raft's settings. Its timeouts grow with the delay between the nodes.

use anyhow::Context;
use openraft::{Config, SnapshotPolicy};

use crate::flags::ClusterFlags;

/// Raft's heartbeat interval and its range of election timeouts, in milliseconds, without hops. A
/// dead leader is replaced after the longest timeout (its lease) plus one election timeout: 1 to
/// 1.2 s.
const HEARTBEAT_INTERVAL_MS: u64 = 250;
const MIN_ELECTION_TIMEOUT_MS: u64 = 400;
const MAX_ELECTION_TIMEOUT_MS: u64 = 600;
const INSTALL_SNAPSHOT_TIMEOUT_MS: u64 = 2000;
/// Log entries before a snapshot that are kept for slow followers.
const RETAINED_LOG_ENTRIES: u64 = 32;

pub(super) fn build_raft_config(cluster: &ClusterFlags) -> anyhow::Result<Config> {
    // A message and its response take two hops. The timeouts grow by twice that.
    #[allow(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "0 to 60000, checked by the flag"
    )]
    let hops = (4.0 * cluster.hop_ms).ceil() as u64;
    let config = Config {
        cluster_name: "fwit".to_owned(),
        heartbeat_interval: HEARTBEAT_INTERVAL_MS + hops,
        election_timeout_min: MIN_ELECTION_TIMEOUT_MS + 2 * hops,
        election_timeout_max: MAX_ELECTION_TIMEOUT_MS + 2 * hops,
        install_snapshot_timeout: INSTALL_SNAPSHOT_TIMEOUT_MS + hops,
        // `snapshots` triggers them, by bytes as well as entries.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: RETAINED_LOG_ENTRIES,
        ..Config::default()
    };
    config.validate().context("invalid Raft timing")
}
