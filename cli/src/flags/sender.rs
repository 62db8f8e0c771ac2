//! The flags of a load that this process sends itself.

use std::path::PathBuf;

use clap::Args;
use fwit_gateway::tls::ClientCertificateFlags;

use super::ConnectionFlags;
use super::browser::BrowserFlags;
use super::data::DataFlags;
use super::seconds::whole_seconds;
use crate::request_log::RequestLogFile;

/// Load that this program sends itself.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "Without a browser")]
pub struct NativeLoadFlags {
    /// Send the load from the CLI, not a browser: many more requests per second. Default for URLs
    #[arg(long, conflicts_with_all = ["browsers", "webdriver", "driver", "browser", "firefox", "page", "page_url", "sim"])]
    pub native: bool,
    #[command(flatten)]
    pub sender: NativeSenderFlags,
    #[command(flatten)]
    pub log: RequestLogFlags,
}

impl NativeLoadFlags {
    /// A flag that implies `--native`.
    pub fn first_implying_flag(&self) -> Option<&'static str> {
        let log = self.log.log.as_ref().map(|_| "--log");
        self.sender.network.connection.first_set_flag().or(log)
    }
}

#[derive(Clone, Debug, Default, Args)]
pub struct RequestLogFlags {
    /// Write one CSV row per request to this file
    #[arg(long, value_name = "FILE", value_parser = RequestLogFile::parse)]
    pub log: Option<RequestLogFile>,
}

/// Connections, certificates and fault commands of a native load.
#[derive(Clone, Debug, Default, Args)]
pub struct NativeSenderFlags {
    /// At most this many connections to each address. With HTTP/2, requests share them [default:
    /// one for each request in flight]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub connections: Option<u32>,
    /// Number of threads that send the load [default: one for each core; one on a machine with two]
    #[arg(long, value_name = "N", value_parser = thread_count_parser())]
    pub threads: Option<usize>,
    #[command(flatten)]
    pub network: NetworkFlags,
    /// Inject a fault from the plan's `chaos` with a command for `sh -c`: 'kill=docker kill
    /// ${node}', in single quotes. May be repeated
    #[arg(long, value_name = "NAME=COMMAND")]
    pub fault: Vec<String>,
    /// Undo this fault with a command: 'kill=docker start ${node}'. May be repeated
    #[arg(long, value_name = "NAME=COMMAND", requires = "fault")]
    pub undo: Vec<String>,
    /// Kill a command of --fault or --undo after this time [default: 10m]
    #[arg(long, value_name = "TIME", requires = "fault", value_parser = whole_seconds(1..=86_400))]
    pub fault_timeout: Option<u32>,
}

impl NativeSenderFlags {
    pub fn first_set_flag(&self) -> Option<&'static str> {
        let flags = [
            ("--connections", self.connections.is_some()),
            ("--threads", self.threads.is_some()),
            ("--fault", !self.fault.is_empty()),
        ];
        let set = flags.into_iter().find(|(_, is_set)| *is_set);
        set.map(|(name, _)| name).or(self.network.first_set_flag())
    }
}

/// How this program sends its load, and with which key.
#[derive(Clone, Debug, Default, Args)]
pub struct ApiKeyAndNetworkFlags {
    /// The environment variable that contains the nodes' API key, or the credentials for the
    /// protocol's login
    #[arg(long, value_name = "VARIABLE", help_heading = None)]
    pub key_env: Option<String>,
    /// Another origin that the key may be sent to, besides the plan's nodes: a leader's, or a login
    /// server's
    #[arg(long, value_name = "ORIGIN", help_heading = None)]
    pub trust: Vec<String>,
    #[command(flatten)]
    pub data: DataFlags,
    #[command(flatten)]
    pub network: NetworkFlags,
}

impl ApiKeyAndNetworkFlags {
    /// The same settings as flags of `run --native`.
    pub fn into_native_flags(self) -> (NativeSenderFlags, BrowserFlags) {
        let ApiKeyAndNetworkFlags { key_env, trust, data, network } = self;
        (
            network.to_native_flags(),
            BrowserFlags { key_env, trust, data, ..BrowserFlags::default() },
        )
    }
}

/// The certificates and connections of a load that this program sends.
#[derive(Clone, Debug, Default, Args)]
pub struct NetworkFlags {
    /// A PEM file with a certificate to trust besides those of the system: an authority's, or a
    /// node's own. May be repeated
    #[arg(long, value_name = "FILE")]
    pub ca: Vec<PathBuf>,
    /// Accept any certificate. Anybody between this machine and the nodes can then read the key
    #[arg(long, conflicts_with = "ca")]
    pub insecure: bool,
    #[command(flatten)]
    pub certificate: ClientCertificateFlags,
    #[command(flatten)]
    pub connection: ConnectionFlags,
}

impl NetworkFlags {
    pub fn first_set_flag(&self) -> Option<&'static str> {
        let flags = [
            ("--ca", !self.ca.is_empty()),
            ("--insecure", self.insecure),
            ("--client-cert", self.certificate.client_cert.is_some()),
        ];
        let set = flags.into_iter().find(|(_, is_set)| *is_set);
        set.map(|(name, _)| name).or(self.connection.first_set_flag())
    }

    pub fn to_native_flags(&self) -> NativeSenderFlags {
        NativeSenderFlags { network: self.clone(), ..NativeSenderFlags::default() }
    }
}

fn thread_count_parser() -> impl clap::builder::TypedValueParser<Value = usize> {
    use clap::builder::TypedValueParser as _;
    clap::value_parser!(u16).range(1..=256).map(usize::from)
}
