//! The command line.

mod node_arguments;
mod ports;
mod validation;

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand, ValueEnum};

use crate::raft::NodeId;

/// The environment variable that passes the key to a node, so that it is not in the process list.
pub const API_KEY_ENV: &str = "FWIT_CLUSTER_API_KEY";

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
    pub fn node_ids(&self) -> std::ops::RangeInclusive<NodeId> {
        1..=NodeId::from(self.nodes)
    }

    /// Half of the round trip between a client and the node.
    pub fn client_one_way_delay(&self, id: NodeId) -> Duration {
        duration_from_millis(
            self.client_ms.get(usize::from(node_index(id))).copied().unwrap_or(0.0),
        ) / 2
    }
}

/// The value of a flag in milliseconds. The parser admits only values that fit.
pub fn duration_from_millis(millis: f64) -> Duration {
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
