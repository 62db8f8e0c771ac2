//! The flags with which `serve` and `demo` offer the native engine to the page.

use std::path::PathBuf;

use clap::Args;

use super::NativeSenderFlags;

#[derive(Debug, Args)]
#[command(next_help_heading = "Load from this process")]
pub struct NativeEngineFlags {
    /// Let the page send its load from this process: many more requests per second, and no CORS
    #[arg(long)]
    pub native: bool,
    /// Save each result in this folder [default: the current one]
    #[arg(short, long, value_name = "DIR", requires = "native")]
    pub output: Option<PathBuf>,
    /// The environment variable that contains the nodes' API key, or the credentials for the
    /// protocol's login
    #[arg(long, value_name = "VARIABLE", requires = "native")]
    pub key_env: Option<String>,
    /// A node or login server that --key-env, --client-cert and --fault are for. May be repeated
    #[arg(long, value_name = "ORIGIN", value_delimiter = ',', requires = "native")]
    pub trust: Vec<String>,
    #[command(flatten)]
    pub sender: NativeSenderFlags,
}
