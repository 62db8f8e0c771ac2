//! The link that opens the page with the demo's cluster.

use super::cluster_flags::{LEADER_RTT_MS, has_distant_leader};
use crate::cli::DemoOptions;
use crate::cluster::{AnnouncedNode, ClusterProcess};

/// The page's URL with the demo's cluster and a light load in it.
pub(super) fn demo_link(options: &DemoOptions, origin: &str, cluster: &ClusterProcess) -> String {
    let url = page_url(origin, cluster.nodes());
    let rtt_ms = if has_distant_leader(options) { LEADER_RTT_MS } else { "0" };
    format!("{url}{}&load=light&demo_rtt={rtt_ms}", cluster.extra_ports_link_param())
}

/// Returns the page's URL with the nodes in it, so that the form is prefilled.
fn page_url(origin: &str, nodes: &[AnnouncedNode]) -> String {
    let nodes: Vec<String> =
        nodes.iter().map(|node| format!("{}={}", node.name, node.url)).collect();
    format!("{origin}/#/?nodes={}&dialect=insi", nodes.join(","))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn page_url_lists_the_nodes() {
        let node = |name: &str, port| AnnouncedNode {
            name: name.to_owned(),
            url: format!("http://127.0.0.1:{port}"),
            role: "follower".to_owned(),
            pid: None,
        };
        assert_eq!(
            page_url("http://127.0.0.1:8080", &[node("n1", 7101), node("n2", 7102)]),
            "http://127.0.0.1:8080/#/?nodes=n1=http://127.0.0.1:7101,n2=http://127.0.0.1:7102\
             &dialect=insi"
        );
    }
}
