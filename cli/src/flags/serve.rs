//! The flags of the commands that serve the page: `serve`, `demo` and `open`.

use std::net::IpAddr;
use std::path::PathBuf;

use clap::Args;

use super::NativeEngineFlags;

/// Where the page is served.
#[derive(Clone, Debug, Args)]
pub struct PageServerFlags {
    /// Port on 127.0.0.1 and [::1]; 0 chooses a free port
    #[arg(long, default_value_t = 8080)]
    pub port: u16,
    /// Serve the built page in this folder instead of the embedded one
    #[arg(long, value_name = "DIR")]
    pub page: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct ServeCommandFlags {
    #[command(flatten)]
    pub serve: PageServerFlags,
    /// Listen on this address of the machine instead of loopback, for browsers on other machines;
    /// 0.0.0.0 is all addresses
    #[arg(long, value_name = "IP")]
    pub address: Option<IpAddr>,
    #[command(flatten)]
    pub engine: NativeEngineFlags,
}

#[derive(Debug, Args)]
pub struct DemoFlags {
    #[command(flatten)]
    pub serve: PageServerFlags,
    /// Number of nodes
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=7))]
    pub nodes: u8,
    /// Port of the first node; the others follow
    #[arg(long, default_value_t = 7101)]
    pub cluster_port: u16,
    /// Don't open the browser
    #[arg(long)]
    pub no_open: bool,
    /// Make the leader slow because it is busy, instead of giving it a high round-trip time
    #[arg(long)]
    pub busy_leader: bool,
    /// More flags for the cluster, as for `fwit-cluster up`: --client-ms 2,40,2
    #[arg(last = true, value_name = "CLUSTER FLAGS")]
    pub cluster: Vec<String>,
    #[command(flatten)]
    pub engine: NativeEngineFlags,
}

#[derive(Debug, Args)]
pub struct OpenFlags {
    /// Runs, experiments, other tools' files, archives, folders
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    /// Port of the page on 127.0.0.1 and [::1]; 0 chooses a free port
    #[arg(long, default_value_t = 0)]
    pub port: u16,
    /// Serve the built page in this folder instead of the embedded one
    #[arg(long, value_name = "DIR")]
    pub page: Option<PathBuf>,
    /// Print the address, and don't open the browser
    #[arg(long)]
    pub no_open: bool,
}
