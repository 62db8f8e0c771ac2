//! The flags that say where a result goes: to a file, the terminal or Prometheus.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use clap::Args;
use fwit_plan::data::SecretHeaders;

use crate::files::STDIO_PATH;

/// Where the result is saved.
#[derive(Clone, Debug, Default, Args)]
pub struct SaveFlags {
    /// Save the result in this file; `-` is standard output [default: a file in this folder, named
    /// after the result]
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// Don't save the result
    #[arg(long, conflicts_with = "output")]
    pub no_save: bool,
    /// The headers of `--header` whose credentials the result has, but no file may have.
    #[arg(skip)]
    pub secret_templates: SecretHeaders,
}

impl SaveFlags {
    pub fn writes_to_stdout(&self) -> bool {
        self.output.as_deref() == Some(Path::new(STDIO_PATH))
    }
}

/// Whether the cluster is simulated, and where the result is saved.
#[derive(Debug, Args)]
pub struct SimAndSaveFlags {
    /// Simulate the cluster: no requests are sent, and a run of ten minutes takes a few seconds. If
    /// the plan is for real nodes, use the simulated cluster of this name [default: three regions]
    #[arg(long, value_name = "CLUSTER", num_args = 0..=1, require_equals = true, default_missing_value = "three regions")]
    pub sim: Option<String>,
    #[command(flatten)]
    pub save: SaveFlags,
}

#[derive(Clone, Copy, Debug, Default, Args)]
pub struct TextFlags {
    /// Print the whole result instead of a summary
    #[arg(long)]
    pub details: bool,
}

#[derive(Debug, Args)]
pub struct MetricsEndpointFlags {
    /// Serve live metrics to Prometheus at /metrics, on 127.0.0.1 unless an address is given. At
    /// the end, wait up to 30 s for a last scrape
    #[arg(long, value_name = "[IP:]PORT", value_parser = parse_listen_address)]
    pub metrics: Option<SocketAddr>,
}

/// Reads `PORT`, which is on 127.0.0.1, or `IP:PORT`.
fn parse_listen_address(text: &str) -> Result<SocketAddr, String> {
    let local = text.parse::<u16>().map(|port| (Ipv4Addr::LOCALHOST, port).into());
    local
        .or_else(|_| text.parse())
        .map_err(|_| "give a port, or an address such as 0.0.0.0:9464".into())
}
