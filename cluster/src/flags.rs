//! The command line.

use std::ffi::OsString;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand, ValueEnum};

use crate::raft::NodeId;

/// The environment variable that passes the key to a node, so that it is not in the process list.
pub(crate) const API_KEY_ENV: &str = "FWIT_CLUSTER_API_KEY";

/// From `--port` to the first peer port, unless `--peer-port` is given.
const PEER_PORT_OFFSET: u16 = 1000;
/// From `--port` to the first additional port.
const EXTRA_PORT_OFFSET: u16 = 10_000;

/// A local Raft cluster that speaks insi's HTTP protocol.
#[derive(Debug, Parser)]
#[command(version, about, args_override_self = true)]
pub struct Cli {
    /// What to do.
    #[command(subcommand)]
    pub task: ClusterCommand,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Start a whole cluster and keep it running in the foreground.
    Up(Box<UpFlags>),
    /// Run one node in the foreground, with the same flags as `up`. Also restarts a node that was
    /// killed.
    Node(Box<NodeFlags>),
    /// Serve a built page on 127.0.0.1 and [::1], and print `page: ORIGIN`.
    Page(PageFlags),
    /// Print each node's name, role, term and leader.
    Status(StatusFlags),
    /// Pause a node: it does not respond to clients or peers until `resume`.
    Pause(FaultTargetFlags),
    /// End the pause of a node.
    Resume(FaultTargetFlags),
    /// Make the leader transfer its leadership to another node.
    StepDown(FaultTargetFlags),
    /// Make a node abort immediately.
    Crash(FaultTargetFlags),
}

/// Flags of `up`.
#[derive(Debug, Args)]
pub struct UpFlags {
    /// Flags that apply to all nodes.
    #[command(flatten)]
    pub cluster: ClusterFlags,
    /// Folder for the nodes' data [default: a temporary folder, removed at the end].
    #[arg(long)]
    pub data: Option<PathBuf>,
    /// Restart a node that has exited, with its data, after this many seconds.
    #[arg(long, value_parser = parse_seconds)]
    pub restart_s: Option<f64>,
    /// Stop when standard input ends.
    #[arg(long)]
    pub exit_on_stdin_eof: bool,
}

/// Seconds up to an hour.
fn parse_seconds(text: &str) -> Result<f64, String> {
    let value = text.parse::<f64>().ok().filter(|s| (0.0..=3_600.0).contains(s));
    value.ok_or_else(|| "it is not a number of seconds from 0 to 3600".into())
}

/// Flags of `node`.
#[derive(Debug, Args)]
pub struct NodeFlags {
    /// The node's number, from 1.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=7))]
    pub id: NodeId,
    /// Flags that apply to all nodes, the same as for `up`.
    #[command(flatten)]
    pub cluster: ClusterFlags,
    /// Folder for the cluster's data. Each node has its own folder in it: `n1`, `n2`, ...
    #[arg(long)]
    pub data: PathBuf,
    /// Stop when standard input ends.
    #[arg(long)]
    pub exit_on_stdin_eof: bool,
}

/// Flags of `page`.
#[derive(Debug, Args)]
pub struct PageFlags {
    /// The folder that Trunk built.
    pub folder: PathBuf,
    /// Port; 0 chooses a free one.
    #[arg(long, default_value_t = 8080)]
    pub port: u16,
    /// Stop when standard input ends.
    #[arg(long)]
    pub exit_on_stdin_eof: bool,
}

/// Flags of `status`.
#[derive(Debug, Args)]
pub struct StatusFlags {
    /// Public port of the first node.
    #[arg(long, default_value_t = 7101)]
    pub port: u16,
    /// Number of nodes.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=7))]
    pub nodes: u8,
    /// The cluster's API key, if it has one.
    #[arg(long, env = API_KEY_ENV, hide_env_values = true)]
    pub api_key: Option<String>,
}

/// The node that a fault command is sent to.
#[derive(Debug, Args)]
pub struct FaultTargetFlags {
    /// The node's URL, for example http://127.0.0.1:7101.
    pub node_url: String,
}

/// What a follower does with a write.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum FollowerWriteMode {
    /// Responds with 307 and the leader's URL.
    Redirect,
    /// Forwards it to the leader, and returns the response.
    Forward,
}

/// What a follower does with a read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum FollowerReadMode {
    /// Responds from its own state, which may be stale.
    Local,
    /// Forwards it to the leader, and returns the response.
    Forward,
    /// Asks the leader for its commit index, and responds once this node has applied it: always the
    /// newest value.
    Newest,
}

/// Flags that apply to all nodes of a cluster.
#[derive(Debug, Clone, Args)]
pub struct ClusterFlags {
    /// Number of nodes, 1 to 7.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=7))]
    pub nodes: u8,
    /// Public port of the first node; the others follow.
    #[arg(long, default_value_t = 7101)]
    pub port: u16,
    /// Peer port of the first node [default: the public port plus 1000].
    #[arg(long)]
    pub peer_port: Option<u16>,
    /// What a follower does with a write.
    #[arg(long, value_enum, default_value_t = FollowerWriteMode::Redirect)]
    pub writes: FollowerWriteMode,
    /// What a follower does with a read.
    #[arg(long, value_enum, default_value_t = FollowerReadMode::Local)]
    pub reads: FollowerReadMode,
    /// Require this API key from every client.
    #[arg(long, env = API_KEY_ENV, hide_env_values = true)]
    pub api_key: Option<String>,
    /// Data operations per second that each node accepts; 0 means no limit.
    #[arg(long, default_value_t = 0)]
    pub rate: u32,
    /// Published events per second that each node accepts; 0 means no limit.
    #[arg(long, default_value_t = 0)]
    pub event_rate: u32,
    /// One-way delay between two nodes, in milliseconds.
    #[arg(long, default_value = "0", value_parser = parse_millis)]
    pub hop_ms: f64,
    /// How far the local reads of followers lag behind the writes, in milliseconds.
    #[arg(long, default_value = "0", value_parser = parse_millis)]
    pub lag_ms: f64,
    /// Round-trip time between a client and each node, in milliseconds: `a,b,c`. Half of it passes
    /// before the node gets the request, half after its response. Missing values are 0.
    #[arg(long, value_delimiter = ',', value_parser = parse_millis)]
    pub client_ms: Vec<f64>,
    /// Service time of a read, in milliseconds. A node serves one request at a time.
    #[arg(long, default_value = "0", value_parser = parse_millis)]
    pub read_ms: f64,
    /// Service time of a write, in milliseconds. A node serves one request at a time.
    #[arg(long, default_value = "0", value_parser = parse_millis)]
    pub write_ms: f64,
    /// Time that a follower needs for a redirect, in milliseconds.
    #[arg(long, default_value = "0", value_parser = parse_millis)]
    pub redirect_ms: f64,
    /// How long each node stalls at the end of every period, in milliseconds: `0,0,800`. It then starts
    /// no request of a client, but keeps replicating.
    #[arg(long, value_delimiter = ',', value_parser = parse_millis)]
    pub stall_ms: Vec<f64>,
    /// The period of the stalls, in milliseconds.
    #[arg(long, default_value = "4000", value_parser = parse_millis)]
    pub stall_every_ms: f64,
    /// How long a write may wait for a majority, in milliseconds. After that, the response is 500.
    #[arg(long, default_value = "3000", value_parser = parse_millis)]
    pub write_timeout_ms: f64,
    /// Offer POST /fault/pause, resume, step-down and crash.
    #[arg(long)]
    pub faults: bool,
    /// The origin whose pages may use /fault, for example http://127.0.0.1:8080.
    #[arg(long)]
    pub page_origin: Option<String>,
    /// Another host name that clients may use for the nodes. Loopback names are always allowed.
    #[arg(long)]
    pub allow_host: Vec<String>,
    /// Number of additional ports per node, from --port plus 10000. A browser opens only six
    /// connections per port, and Safari has no other way to get more.
    #[arg(long, default_value_t = if cfg!(target_os = "macos") { 8 } else { 0 }, value_parser = clap::value_parser!(u16).range(0..=41))]
    pub extra_ports: u16,
}

/// Parses a delay in milliseconds.
fn parse_millis(text: &str) -> Result<f64, String> {
    let value: f64 =
        text.parse().map_err(|_| format!("{text:?} is not a number of milliseconds"))?;
    if (0.0..=60_000.0).contains(&value) {
        Ok(value)
    } else {
        Err(format!("{text} is not within 0 and 60000 ms"))
    }
}

impl ClusterFlags {
    pub(crate) fn node_ids(&self) -> std::ops::RangeInclusive<NodeId> {
        1..=NodeId::from(self.nodes)
    }

    /// Half of the round trip between a client and the node.
    pub(crate) fn client_one_way_delay(&self, id: NodeId) -> Duration {
        duration_from_millis(
            self.client_ms.get(usize::from(node_index(id))).copied().unwrap_or(0.0),
        ) / 2
    }

    /// The rest of a node's stall after this uptime. It is 0 while the node works.
    pub(crate) fn rest_of_stall(&self, id: NodeId, uptime: Duration) -> Duration {
        let stall_ms = self.stall_ms.get(usize::from(node_index(id))).copied().unwrap_or(0.0);
        let rest_ms = self.stall_every_ms - (uptime.as_secs_f64() * 1e3) % self.stall_every_ms;
        if rest_ms <= stall_ms { duration_from_millis(rest_ms) } else { Duration::ZERO }
    }

    /// Checks combinations of flags.
    ///
    /// # Errors
    /// When ports are out of range or overlap, there are more delays than nodes, or a stall never ends.
    pub(crate) fn validate(&self) -> anyhow::Result<()> {
        let nodes = u16::from(self.nodes);
        let peer = self.first_peer_port()?;
        for (flag, first) in [("--port", self.port), ("--peer-port", peer)] {
            anyhow::ensure!(first > 0, "{flag} must not be 0; choose a free port");
            anyhow::ensure!(
                first.checked_add(nodes - 1).is_some(),
                "{flag} {first}: too high for {nodes} nodes"
            );
        }
        anyhow::ensure!(
            self.port.abs_diff(peer) >= nodes,
            "public ports from {} and peer ports from {peer} overlap; use --peer-port",
            self.port
        );
        anyhow::ensure!(
            self.extra_ports == 0
                || self.port.checked_add(EXTRA_PORT_OFFSET + nodes * self.extra_ports).is_some(),
            "--port {} is too high for --extra-ports",
            self.port
        );
        for (flag, values) in [("--client-ms", &self.client_ms), ("--stall-ms", &self.stall_ms)] {
            let count = values.len();
            anyhow::ensure!(
                count <= usize::from(nodes),
                "{flag} has {count} values for {nodes} nodes"
            );
        }
        anyhow::ensure!(
            self.stall_ms.iter().all(|ms| *ms < self.stall_every_ms),
            "--stall-ms must be shorter than --stall-every-ms, which is {}",
            self.stall_every_ms
        );
        Ok(())
    }

    /// The first peer port.
    ///
    /// # Errors
    /// When the public port plus the offset is not a valid port.
    fn first_peer_port(&self) -> anyhow::Result<u16> {
        self.peer_port.or_else(|| self.port.checked_add(PEER_PORT_OFFSET)).ok_or_else(|| {
            anyhow::anyhow!("--port {} leaves no room for peer ports; use --peer-port", self.port)
        })
    }

    /// A node's public port.
    pub(crate) fn public_port(&self, id: NodeId) -> u16 {
        self.port + node_index(id)
    }

    /// A node's additional public ports.
    pub(crate) fn extra_port_range(&self, id: NodeId) -> std::ops::Range<u16> {
        let first = self.port.saturating_add(EXTRA_PORT_OFFSET + node_index(id) * self.extra_ports);
        first..first.saturating_add(self.extra_ports)
    }

    /// The additional ports of all nodes as the page's links have them: `17101-17108,17109-17116`.
    pub fn extra_port_list(&self) -> Option<String> {
        let ranges = self.node_ids().map(|id| self.extra_port_range(id));
        let ranges = ranges.map(|ports| format!("{}-{}", ports.start, ports.end - 1));
        (self.extra_ports > 0).then(|| ranges.collect::<Vec<_>>().join(","))
    }

    /// A node's public URL.
    pub(crate) fn public_url(&self, id: NodeId) -> String {
        format!("http://127.0.0.1:{}", self.public_port(id))
    }

    /// A node's peer address.
    ///
    /// # Errors
    /// As [`Self::first_peer_port`].
    pub(crate) fn peer_address(&self, id: NodeId) -> anyhow::Result<SocketAddr> {
        Ok(SocketAddr::from((Ipv4Addr::LOCALHOST, self.first_peer_port()? + node_index(id))))
    }

    /// The flags as arguments for a node. The key is passed in [`API_KEY_ENV`] instead.
    pub(crate) fn to_args(&self) -> Vec<OsString> {
        let mut args: Vec<String> = vec![
            format!("--nodes={}", self.nodes),
            format!("--port={}", self.port),
            format!("--writes={}", value_enum_name(&self.writes)),
            format!("--reads={}", value_enum_name(&self.reads)),
            format!("--extra-ports={}", self.extra_ports),
            format!("--rate={}", self.rate),
            format!("--event-rate={}", self.event_rate),
            format!("--hop-ms={}", self.hop_ms),
            format!("--lag-ms={}", self.lag_ms),
            format!("--read-ms={}", self.read_ms),
            format!("--write-ms={}", self.write_ms),
            format!("--redirect-ms={}", self.redirect_ms),
            format!("--stall-every-ms={}", self.stall_every_ms),
            format!("--write-timeout-ms={}", self.write_timeout_ms),
        ];
        args.extend(self.peer_port.map(|port| format!("--peer-port={port}")));
        args.extend(self.client_ms.iter().map(|ms| format!("--client-ms={ms}")));
        args.extend(self.stall_ms.iter().map(|ms| format!("--stall-ms={ms}")));
        args.extend(self.faults.then(|| "--faults".to_owned()));
        args.extend(self.page_origin.iter().map(|origin| format!("--page-origin={origin}")));
        args.extend(self.allow_host.iter().map(|host| format!("--allow-host={host}")));
        args.into_iter().map(OsString::from).collect()
    }
}

/// The value of a flag in milliseconds. The parser admits only values that fit.
pub(crate) fn duration_from_millis(millis: f64) -> Duration {
    Duration::try_from_secs_f64(millis / 1000.0).unwrap_or_default()
}

/// The position of a node among all nodes, from 0.
fn node_index(id: NodeId) -> u16 {
    // Node IDs are 1 to 7.
    u16::try_from(id.saturating_sub(1)).unwrap_or(0)
}

#[cfg(test)]
fn parse_up_flags(args: &[&str]) -> UpFlags {
    let cli = Cli::parse_from(["fwit-cluster", "up"].iter().chain(args));
    match cli.task {
        ClusterCommand::Up(flags) => *flags,
        other => panic!("{other:?}"),
    }
}

/// The value's name on the command line.
fn value_enum_name(value: &impl ValueEnum) -> String {
    value.to_possible_value().map(|v| v.get_name().to_owned()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use crate::flags::parse_up_flags;

    #[test]
    fn rejects_overlapping_ports_and_excess_delays() {
        assert!(parse_up_flags(&[]).cluster.validate().is_ok());
        assert!(
            parse_up_flags(&["--peer-port=7102"])
                .cluster
                .validate()
                .unwrap_err()
                .to_string()
                .contains("overlap")
        );
        assert!(
            parse_up_flags(&["--port=65000"])
                .cluster
                .validate()
                .unwrap_err()
                .to_string()
                .contains("--peer-port")
        );
        assert!(
            parse_up_flags(&["--client-ms=1,2,3,4"])
                .cluster
                .validate()
                .unwrap_err()
                .to_string()
                .contains("4 values")
        );
    }

    #[test]
    fn cluster_flags_round_trip_through_args() {
        let flags = parse_up_flags(&[
            "--nodes=5",
            "--client-ms=1,2.5,0",
            "--writes=forward",
            "--reads=newest",
            "--faults",
            "--rate=7",
            "--page-origin=http://p",
            "--allow-host=a",
            "--allow-host=b",
            "--hop-ms=0.25",
            "--peer-port=9000",
        ]);
        let args: Vec<String> =
            flags.cluster.to_args().into_iter().map(|a| a.into_string().unwrap()).collect();
        let again = parse_up_flags(&args.iter().map(String::as_str).collect::<Vec<_>>());
        assert_eq!(format!("{:?}", flags.cluster), format!("{:?}", again.cluster));
    }
}
