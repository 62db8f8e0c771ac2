//! The flags of the demo's cluster.

use std::ffi::OsString;

use crate::cli::DemoOptions;

/// Round-trip time to the first node (the leader), unless the user sets the cluster's latency. It
/// simulates a leader on the other side of the world, so that the browser can sustain its clients
/// while sharing the machine with the cluster, and so that stickiness makes a difference.
pub(super) const LEADER_RTT_MS: &str = "400";
/// Round-trip time to the other nodes.
const FOLLOWER_RTT_MS: &str = "5";
/// One node then serves 25 requests/s, so that even a weak browser saturates it.
const BUSY_LEADER_FLAGS: [&str; 2] = ["--read-ms=40", "--write-ms=40"];

pub(super) fn cluster_args(options: &DemoOptions) -> Vec<OsString> {
    let mut flags: Vec<OsString> = [
        ("--nodes", options.nodes.to_string()),
        ("--port", options.cluster_port.to_string()),
        ("--page-origin", format!("http://127.0.0.1:{}", options.port)),
    ]
    .into_iter()
    .flat_map(|(flag, value)| [flag.into(), value.into()])
    .collect();
    if options.busy_leader {
        flags.extend(BUSY_LEADER_FLAGS.map(OsString::from));
    } else if has_distant_leader(options) {
        let others =
            std::iter::repeat_n(FOLLOWER_RTT_MS, usize::from(options.nodes).saturating_sub(1));
        let list: Vec<&str> = std::iter::once(LEADER_RTT_MS).chain(others).collect();
        flags.extend(["--client-ms".into(), list.join(",").into()]);
    }
    // Allow the demo's page, and no other, to inject faults.
    flags.extend(["--faults".into(), "--restart-s".into(), "3".into()]);
    flags.extend(options.cluster_flags.iter().cloned());
    flags
}

pub(super) fn has_distant_leader(options: &DemoOptions) -> bool {
    !options.busy_leader && !options.cluster_flags.iter().any(is_latency_flag)
}

/// Whether a user's flag sets the cluster's latency. If so, the demo's own latencies are not used.
fn is_latency_flag(flag: &OsString) -> bool {
    let flag = flag.to_string_lossy();
    let name = flag.split('=').next().unwrap_or_default();
    ["--client-ms", "--hop-ms", "--read-ms", "--write-ms", "--redirect-ms"].contains(&name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn user_cluster_flags_come_last() {
        let cluster_flags = vec!["--hop-ms".into(), "2".into()];
        let options = DemoOptions {
            busy_leader: false,
            port: 80,
            nodes: 5,
            cluster_port: 7201,
            open: true,
            cluster_flags,
        };
        let expected = [
            "--nodes",
            "5",
            "--port",
            "7201",
            "--page-origin",
            "http://127.0.0.1:80",
            "--faults",
            "--restart-s",
            "3",
            "--hop-ms",
            "2",
        ];
        assert_eq!(cluster_args(&options), expected);
        let busy = DemoOptions { busy_leader: true, cluster_flags: Vec::new(), ..options };
        assert_eq!(
            cluster_args(&busy)[6..],
            ["--read-ms=40", "--write-ms=40", "--faults", "--restart-s", "3"]
        );
        let cluster_flags = vec!["--rate=50".into()];
        let far = cluster_args(&DemoOptions { nodes: 3, cluster_flags, ..options });
        assert_eq!(
            far[6..],
            ["--client-ms", "400,5,5", "--faults", "--restart-s", "3", "--rate=50"]
        );
    }
}
