//! Starts the built cluster on free ports, reads its metrics, and injects faults.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use xtask::cluster::{AnnouncedNode, ClusterProcess};
use xtask::ports::ensure_port_free;

use crate::test_env;

/// Maximum time for the cluster to elect its first leader, or to respond.
const CLUSTER_TIMEOUT: Duration = Duration::from_secs(60);
/// [`TestCluster::request_counts_by_op`] counts redirects under this key.
pub const REDIRECTS_KEY: &str = "307";

/// The cluster of `FWIT_CLUSTER_BIN`. It stops when dropped.
#[derive(Debug)]
pub struct TestCluster {
    running: ClusterProcess,
    client: reqwest::blocking::Client,
}

impl TestCluster {
    /// Starts this number of nodes on free ports, with additional flags for `fwit-cluster up`.
    ///
    /// # Errors
    /// When `FWIT_CLUSTER_BIN` is not set, no ports are free, or the cluster does not become ready.
    pub fn start(node_count: u16, flags: &[&str]) -> Result<Self> {
        let program = test_env::path_from_env("FWIT_CLUSTER_BIN")?;
        let port = find_free_port_range(node_count)?.to_string();
        let count = node_count.to_string();
        let mut all = vec!["--nodes", &count, "--port", &port];
        all.extend(flags);
        let running = ClusterProcess::start(&program, &all, CLUSTER_TIMEOUT)?;
        let client =
            reqwest::blocking::Client::builder().no_proxy().timeout(CLUSTER_TIMEOUT).build()?;
        Ok(Self { running, client })
    }

    /// The nodes, with their roles at the start.
    pub fn nodes(&self) -> &[AnnouncedNode] {
        self.running.nodes()
    }

    /// The node that was the leader at the start.
    pub fn initial_leader(&self) -> Result<&AnnouncedNode> {
        self.nodes()
            .iter()
            .find(|node| node.role == "leader")
            .context("the cluster announced no leader")
    }

    /// The nodes in the format of the page's links: `n1=URL,n2=URL`.
    pub fn nodes_link_param(&self) -> String {
        let nodes: Vec<String> =
            self.nodes().iter().map(|node| format!("{}={}", node.name, node.url)).collect();
        nodes.join(",") + &self.running.extra_ports_link_param()
    }

    /// The nodes in the format of a plan's JSON.
    pub fn plan_nodes_json(&self) -> serde_json::Value {
        let node = |node: &AnnouncedNode| serde_json::json!({ "name": node.name, "url": node.url });
        self.nodes().iter().map(node).collect()
    }

    /// A node's metrics: the value of each series, by name and labels as printed.
    ///
    /// # Errors
    /// When the node does not respond, or its response can't be parsed.
    pub fn fetch_metrics(&self, node: &AnnouncedNode) -> Result<BTreeMap<String, f64>> {
        let url = format!("{}/metrics", node.url);
        let response =
            self.client.get(&url).send().and_then(|response| response.error_for_status()?.text());
        let text = response.with_context(|| format!("cannot get {url}"))?;
        parse_prometheus_metrics(&text)
            .with_context(|| format!("{url} has a line that is no metric"))
    }

    /// Number of client requests per operation, summed over all nodes that respond. Redirects are
    /// counted separately, under [`REDIRECTS_KEY`].
    pub fn request_counts_by_op(&self) -> BTreeMap<String, u64> {
        let mut sums = BTreeMap::new();
        for node in self.nodes() {
            let Ok(metrics) = self.fetch_metrics(node) else { continue };
            for (series, count) in metrics {
                let label = |name: &str| {
                    Some(series.split(&format!("{name}=\"")).nth(1)?.split('"').next()?.to_string())
                };
                if series.starts_with("fwit_requests_total{")
                    && label("via").as_deref() == Some("client")
                    && label("method").as_deref() != Some("OPTIONS")
                    && let Some(route) = label("route")
                {
                    let redirect = label("code").as_deref() == Some(REDIRECTS_KEY);
                    let name = if redirect { REDIRECTS_KEY.to_string() } else { route };
                    *sums.entry(name).or_default() += count as u64;
                }
            }
        }
        sums
    }

    /// Sends SIGKILL to a node, using the process id from its start.
    ///
    /// # Errors
    /// When there is no such node, or its process id is unknown or gone.
    #[cfg(unix)]
    pub fn kill_node(&self, name: &str) -> Result<()> {
        use nix::sys::signal::{Signal, kill};
        let node = self.nodes().iter().find(|node| node.name == name);
        let pid = node
            .and_then(|node| node.pid)
            .with_context(|| format!("the cluster told no process id of {name}"))?;
        let pid = nix::unistd::Pid::from_raw(i32::try_from(pid)?);
        kill(pid, Signal::SIGKILL).with_context(|| format!("cannot kill {name}, process {pid}"))
    }

    /// Restarts a node that was killed. `flags` and `data` must be the flags and the `--data`
    /// folder that the cluster was started with. The node ends when the returned value is dropped.
    ///
    /// # Errors
    /// When there is no such node, or its process does not start.
    pub fn restart_node(&self, name: &str, data: &Path, flags: &[&str]) -> Result<RestartedNode> {
        let first = self.nodes().first().context("the cluster has no nodes")?;
        let port = first.url.rsplit(':').next().context("a node's URL has a port")?;
        let id = name.trim_start_matches('n');
        let mut command = Command::new(test_env::path_from_env("FWIT_CLUSTER_BIN")?);
        command.args(["node", "--id", id, "--port", port]);
        command.args(["--nodes", &self.nodes().len().to_string()]).arg("--data").arg(data);
        command.args(flags).stdout(Stdio::null());
        let child = command.spawn().with_context(|| format!("cannot start {name} again"))?;
        Ok(RestartedNode(child))
    }

    /// Sends a fault (`pause`, `resume`, `step-down`) to a node. The cluster needs `--faults`.
    pub fn inject_fault(&self, node: &AnnouncedNode, fault: &str) -> Result<()> {
        let url = format!("{}/fault/{fault}", node.url);
        self.client.post(&url).send().and_then(reqwest::blocking::Response::error_for_status)?;
        Ok(())
    }

    /// Stops the cluster.
    pub fn stop(self) -> Result<()> {
        self.running.stop()
    }
}

/// A restarted node. It is killed when dropped.
#[derive(Debug)]
pub struct RestartedNode(Child);

impl RestartedNode {
    /// Sends SIGKILL to the node and waits for its end.
    pub fn kill(mut self) {
        self.kill_and_wait();
    }

    fn kill_and_wait(&mut self) {
        // The process may have ended by itself.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Drop for RestartedNode {
    fn drop(&mut self) {
        self.kill_and_wait();
    }
}

/// Finds this number of consecutive free ports, and returns the first one. The cluster's internal
/// ports, 1000 higher, are free too.
pub fn find_free_port_range(port_count: u16) -> Result<u16> {
    /// Number of ranges handed out. Each of the tests that run in parallel gets its own.
    static ALLOCATED_RANGES: AtomicU16 = AtomicU16::new(0);
    // Stay below the ephemeral port range. Parallel test processes begin at different offsets.
    let process_offset = u16::try_from(std::process::id() % 7)?;
    for _ in 0..100 {
        let range_index =
            (process_offset * 14 + ALLOCATED_RANGES.fetch_add(1, Ordering::Relaxed)) % 100;
        // Each range has ten ports. The internal ports are in the next thousand.
        let first = 20_000 + range_index * 10;
        let mut ports = (first..first + port_count).chain(first + 1000..first + 1000 + port_count);
        if ports.all(|port| ensure_port_free(port).is_ok()) {
            return Ok(first);
        }
    }
    bail!("no {port_count} ports in a row are free between 20000 and 21000")
}

/// Parses Prometheus' text format. Each series must end in a number, without a time stamp.
pub(crate) fn parse_prometheus_metrics(text: &str) -> Result<BTreeMap<String, f64>> {
    let lines =
        text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines
        .map(|line| {
            let (series, value) =
                line.rsplit_once(' ').with_context(|| format!("`{line}` has no value"))?;
            let value =
                value.parse().with_context(|| format!("`{line}` does not end in a number"))?;
            Ok((series.trim().to_owned(), value))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metrics_are_read_with_their_labels() {
        let text =
            "# HELP a b\n# TYPE a counter\na{route=\"set\",code=\"200\"} 12\n\nb 1.5e3\nc +Inf\n";
        let read = parse_prometheus_metrics(text).unwrap();
        assert_eq!(read.len(), 3);
        assert!((read["a{route=\"set\",code=\"200\"}"] - 12.0).abs() < f64::EPSILON);
        assert!((read["b"] - 1500.0).abs() < f64::EPSILON);
        assert!(
            format!("{:#}", parse_prometheus_metrics("<html>").unwrap_err())
                .contains("`<html>` has no value")
        );
        assert!(format!("{:#}", parse_prometheus_metrics("a b").unwrap_err()).contains("`a b`"));
    }

    #[test]
    fn finds_consecutive_free_ports() {
        let first = find_free_port_range(3).unwrap();
        for port in [first, first + 2, first + 1000] {
            ensure_port_free(port).unwrap();
        }
    }
}
