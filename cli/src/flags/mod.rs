//! Definitions of the subcommands and their flags.

mod ab;
mod connection;
mod engine;
mod help;
mod parse;
mod part;
mod target;

pub use self::part::{PartChoice, PartFlags};
pub use ab::{AbFlags, BenchmarkFlags, BisectFlags, ComparedBuildsFlags, ProcessGuardFlags};

pub use connection::ConnectionFlags;
pub use engine::NativeEngineFlags;
pub use parse::{command_definition, parse_command_line};
pub use target::TargetFlags;

use fwit_gateway::client_certificate::ClientCertificateFlags;
use fwit_plan::data::{SecretHeaders, SuppliedInputs};
use fwit_plan::plan::duration::{parse_duration_to_seconds, parse_rate_per_second};
use fwit_plan::plan::settings::Setting;
use std::net::IpAddr;
use std::ops::RangeInclusive;
use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use clap_complete::Shell;
use fwit_quantities::sample::Measure;

use crate::request_log::RequestLogFile;

/// Printed below the list of commands.
const EXIT_CODES_HELP: &str = "\
Exit codes:
  0    done; no check failed, and none is missing
  99   a check failed
  4    something was not checked, or with --strict is inconclusive
  130  stopped by Ctrl-C
  1    an error occurred
  2    invalid command line";

/// A load tester for replicated clusters, and the viewer of its results.
#[derive(Debug, Parser)]
#[command(name = "fwit", version, after_help = EXIT_CODES_HELP, max_term_width = 100)]
pub struct Cli {
    #[command(subcommand)]
    pub task: CliCommand,
}

#[derive(Debug, Subcommand)]
#[allow(clippy::large_enum_variant, reason = "a process has only one")]
pub enum CliCommand {
    /// Load URLs or run a plan, and save the result
    Run(RunFlags),
    /// Compare runs, repeats and sweeps
    Compare(CompareFlags),
    /// Show result files from fwit or other tools in the terminal
    Show(ShowFlags),
    /// Open result files from fwit or other tools in the page
    Open(OpenFlags),
    /// Find the highest rate at which a limit is met, and the bottleneck above it
    Capacity(CapacityFlags),
    /// Compare variants of a plan in alternating periods of load, and save the experiment
    Experiment(ExperimentFlags),
    /// Start two builds, alternate the load between them, and report which is faster
    Ab(AbFlags),
    /// Find the commit that made a cluster slower
    Bisect(BisectFlags),
    /// Check a saved run, for CI
    Check(CheckFlags),
    /// Print a plan to start from, or the plan that `run` makes of its arguments
    Plan(PlanFlags),
    /// Create a protocol from curl commands, a HAR file or an OpenAPI document
    Protocol(ProtocolImportFlags),
    /// Start a local cluster and serve the page to load-test it
    Demo(DemoFlags),
    /// Serve the page on this machine
    Serve(ServeCommandFlags),
    /// Serve the page, with a gateway to a cluster that a page can't reach by itself
    Gateway(Box<fwit_gateway::flags::GatewayFlags>),
    /// Convert runs to fwit's format, CSV, Markdown, HdrHistogram, OpenMetrics or HTML
    Convert(ConvertFlags),
    /// Write a run, an experiment or a comparison as one HTML file
    Report(ReportFlags),
    /// Write a plan as another tool's script
    #[command(subcommand)]
    Export(ExportCommand),
    /// Print shell completions
    Completions {
        /// The shell.
        shell: Shell,
    },
    /// Runs a build for `ab`, and ends it when `ab` ends.
    #[command(hide = true)]
    Guard(ProcessGuardFlags),
    /// A node of `demo`.
    #[cfg(feature = "cluster")]
    #[command(hide = true)]
    Node(Box<fwit_cluster::flags::NodeFlags>),
}

impl CliCommand {
    pub fn request_log(&self) -> Option<&RequestLogFile> {
        match self {
            CliCommand::Run(RunFlags { native, .. })
            | CliCommand::Experiment(ExperimentFlags { native, .. }) => native.log.log.as_ref(),
            CliCommand::Capacity(flags) => flags.log.log.as_ref(),
            _ => None,
        }
    }
}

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

#[derive(Debug, Args)]
pub struct PlanFlags {
    /// URLs, a plan file, or a preset: quick, fwit-t, ycsb-a, ycsb-b, ycsb-c, or a simulated
    /// cluster: three regions, busy leader, drifting, no difference, loses values
    #[arg(default_value = "quick", value_name = "URL|PLAN")]
    pub name: Vec<String>,
    /// Print YAML in the manual's words, with only what differs from the defaults
    #[arg(long)]
    pub yaml: bool,
    #[command(flatten)]
    pub target: TargetFlags,
}

#[derive(Debug, Args)]
pub struct ProtocolImportFlags {
    /// A file with curl commands, a HAR file or an OpenAPI document; `-` is standard input
    pub file: PathBuf,
    /// Write a whole plan with this protocol and the addresses in the file
    #[arg(long)]
    pub plan: bool,
    /// Keep the order: make the commands or the recording one flow, with a login for each client
    #[arg(long, conflicts_with_all = ["only", "list"])]
    pub flow: bool,
    /// Import only these operations of an OpenAPI document: an operation's ID, a path, or
    /// 'METHOD PATH'; * matches any text. May be repeated
    #[arg(long, value_name = "PATTERN")]
    pub only: Vec<String>,
    /// List the operations of an OpenAPI document, and import nothing
    #[arg(long, conflicts_with_all = ["plan", "only"])]
    pub list: bool,
    /// Write to this file [default: standard output]
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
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

#[derive(Debug, Args)]
pub struct MetricsEndpointFlags {
    /// Serve live metrics to Prometheus at /metrics, on 127.0.0.1 unless an address is given. At
    /// the end, wait up to 30 s for a last scrape
    #[arg(long, value_name = "[IP:]PORT", value_parser = crate::metrics::parse_listen_address)]
    pub metrics: Option<std::net::SocketAddr>,
}

#[derive(Clone, Copy, Debug, Default, Args)]
pub struct TextFlags {
    /// Print the whole result instead of a summary
    #[arg(long)]
    pub details: bool,
}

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

/// The browsers that run a plan for real nodes.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "Browsers")]
pub struct BrowserFlags {
    /// Number of browsers. They share the load, and give one result [default: 1]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1000))]
    pub browsers: Option<u32>,
    /// Use the browsers of this WebDriver server or Selenium Grid, such as http://grid:4444
    /// [default: start a chromedriver or geckodriver on this machine]
    #[arg(long, visible_alias = "grid", value_name = "URL", conflicts_with_all = ["driver", "browser"])]
    pub webdriver: Option<String>,
    /// The driver's executable, if it is not on PATH
    #[arg(long, value_name = "PROGRAM")]
    pub driver: Option<PathBuf>,
    /// The browser's executable, if the driver does not find it
    #[arg(long, value_name = "PROGRAM")]
    pub browser: Option<PathBuf>,
    /// Use Firefox instead of Chromium
    #[arg(long)]
    pub firefox: bool,
    /// Use the built page in this folder instead of the embedded one
    #[arg(long, value_name = "DIR")]
    pub page: Option<PathBuf>,
    /// Use the page at this address, for browsers on other machines, which can't reach the local
    /// page
    #[arg(long, value_name = "URL", conflicts_with = "page")]
    pub page_url: Option<String>,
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
}

#[derive(Clone, Debug, Default, Args)]
pub struct DataFlags {
    /// What `--body` and `--header` supply.
    #[arg(skip)]
    pub from_target: SuppliedInputs,
    /// Supply a data file that the protocol uses: users=users.csv for ${users.email}. May be
    /// repeated
    #[arg(long, value_name = "NAME=FILE", help_heading = None)]
    pub data: Vec<String>,
}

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

/// How the results of checks count for the exit code.
#[derive(Clone, Copy, Debug, Default, Args)]
pub struct ExitPolicyFlags {
    /// Succeed even if `verify` found lost writes, wrong values, stale reads or lost events
    #[arg(long)]
    pub allow_findings: bool,
    /// Exit with code 4 if a check is inconclusive
    #[arg(long)]
    pub strict: bool,
}

/// Checks of a run, and the files to write them to.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "For CI")]
pub struct RunGateFlags {
    /// Fail if the run is worse than the baseline by more than this, and not just by noise:
    /// "get.cluster.p95 +5 %", "rate -10 %"
    #[arg(long, value_name = "RULE", requires = "baseline")]
    pub fail_on: Vec<String>,
    /// An earlier run of the same plan. May be repeated: the run fails only if it is worse than all
    /// of them
    #[arg(long, value_name = "FILE", requires = "fail_on")]
    pub baseline: Vec<PathBuf>,
    #[command(flatten)]
    pub policy: ExitPolicyFlags,
    /// Print the figures and checks as JSON. Everything else goes to standard error
    #[arg(long)]
    pub json: bool,
    /// Write the checks as JUnit XML
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Write the result as Markdown, for a pull request
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
}

#[derive(Debug, Args)]
#[command(next_help_heading = "Sweeps")]
pub struct SweepFlags {
    /// Run once for each value: clients=2,8,32. The runs are compared, and saved in the folder of
    /// --output. May be repeated, for all combinations
    #[arg(long, value_name = "PATH=VALUES", conflicts_with = "baseline")]
    pub vary: Vec<Setting>,
    /// Run everything this many times. Each round has a new random order. Confidence intervals need
    /// 3
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1000))]
    pub repeat: Option<u32>,
    /// Tag the runs. `fwit compare` groups by tags such as build=old. May be repeated
    #[arg(long, value_name = "TAG")]
    pub tag: Vec<String>,
}

#[derive(Debug, Args)]
pub struct RunFlags {
    /// URLs to load or a file that lists them, a plan file, or the name of a plan that `fwit plan` prints
    #[arg(required = true, value_name = "URL|PLAN")]
    pub plan: Vec<String>,
    /// Send only one request of each operation, natively, and show it with its response
    #[arg(long, conflicts_with_all = ["sim", "vary", "repeat", "json", "junit", "markdown", "output", "baseline", "fault", "log", "browsers", "webdriver", "firefox"])]
    pub trial: bool,
    #[command(flatten)]
    pub text: TextFlags,
    #[command(flatten)]
    pub metrics: MetricsEndpointFlags,
    #[command(flatten)]
    pub sim_and_save: SimAndSaveFlags,
    #[command(flatten)]
    pub target: TargetFlags,
    #[command(flatten)]
    pub sweep: SweepFlags,
    #[command(flatten)]
    pub browsers: BrowserFlags,
    #[command(flatten)]
    pub native: NativeLoadFlags,
    #[command(flatten)]
    pub part: PartFlags,
    #[command(flatten)]
    pub gate: RunGateFlags,
}

#[derive(Debug, Args)]
pub struct CapacityFlags {
    /// URLs to load or a file that lists them, a plan file, or the name of a plan that `fwit plan` prints
    #[arg(required = true, value_name = "URL|PLAN")]
    pub plan: Vec<String>,
    /// The limit, in threshold syntax: a latency percentile or the error rate
    #[arg(long, value_name = "THRESHOLD", default_value = fwit_engine::load::capacity::DEFAULT_CAPACITY_LIMIT)]
    pub limit: String,
    /// The highest rate to try, in requests per second [default: ten times the plan's rate; 10,000
    /// if the plan has clients and no rate]
    #[arg(long, value_name = "RATE", value_parser = parse_rate)]
    pub at_most: Option<f64>,
    /// Time for the search. More time gives a narrower confidence interval
    #[arg(long, value_name = "TIME", default_value_t = 180, value_parser = whole_seconds(20..=86_400))]
    pub time: u32,
    /// Print the result as JSON. Everything else goes to standard error
    #[arg(long)]
    pub json: bool,

    #[command(flatten)]
    pub text: TextFlags,
    #[command(flatten)]
    pub policy: ExitPolicyFlags,
    #[command(flatten)]
    pub sim_and_save: SimAndSaveFlags,
    #[command(flatten)]
    pub sent: ApiKeyAndNetworkFlags,
    #[command(flatten)]
    pub log: RequestLogFlags,
    #[command(flatten)]
    pub target: TargetFlags,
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

impl BrowserFlags {
    /// Whether a flag asks for the load to be sent by browsers.
    pub fn names_browser(&self) -> bool {
        let BrowserFlags { browsers, webdriver, driver, browser, firefox, page, page_url, .. } =
            self;
        let has_path = [driver, browser, page].iter().any(|path| path.is_some());
        browsers.is_some() || webdriver.is_some() || page_url.is_some() || *firefox || has_path
    }
}

impl NativeLoadFlags {
    /// A flag that implies `--native`.
    pub fn first_implying_flag(&self) -> Option<&'static str> {
        let log = self.log.log.as_ref().map(|_| "--log");
        self.sender.network.connection.first_set_flag().or(log)
    }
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

#[derive(Debug, Args)]
pub struct ExperimentFlags {
    /// An experiment file, or URLs to compare with each other. Given a plan file, or URLs with
    /// --protocol, compare clients that stick to the leader with clients that don't
    #[arg(required = true, value_name = "URL|FILE")]
    pub file: Vec<String>,
    /// Number of pairs. A pair is one period of load for each variant [default: 10, or the
    /// experiment file's]
    #[arg(long, value_name = "N")]
    pub pairs: Option<u32>,
    /// Length of a period; its first quarter is not measured [default: 8s, or the experiment
    /// file's]
    #[arg(long, value_name = "TIME", value_parser = whole_seconds(0..=u32::MAX))]
    pub period: Option<u32>,
    /// Print the result as JSON. Everything else goes to standard error
    #[arg(long)]
    pub json: bool,
    #[command(flatten)]
    pub text: TextFlags,
    #[command(flatten)]
    pub metrics: MetricsEndpointFlags,
    #[command(flatten)]
    pub sim_and_save: SimAndSaveFlags,
    #[command(flatten)]
    pub target: TargetFlags,
    #[command(flatten)]
    pub browsers: BrowserFlags,
    #[command(flatten)]
    pub native: NativeLoadFlags,
    #[command(flatten)]
    pub verdict: ExperimentGateFlags,
}

/// Checks of an experiment, and the files to write them to.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "For CI")]
pub struct ExperimentGateFlags {
    /// Fail if a variant is worse than the first one in a metric, or fails a check of the plan
    #[arg(long)]
    pub fail_if_worse: bool,
    #[command(flatten)]
    pub policy: ExitPolicyFlags,
    /// Write the checks as JUnit XML
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Write the result as Markdown, for a pull request
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct ShowFlags {
    /// Runs, experiments, plans, other tools' files, archives, folders; `-` is standard input
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    /// Print each result as one line of JSON
    #[arg(long)]
    pub json: bool,
    #[command(flatten)]
    pub text: TextFlags,
    #[command(flatten)]
    pub read: ImportFlags,
}

#[derive(Debug, Args)]
pub struct CompareFlags {
    /// Files or folders with runs. Runs with equal settings, tags, folders and names are repeats
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    /// Print the comparison as JSON (docs/reference/automation.md describes it)
    #[arg(long, conflicts_with = "markdown")]
    pub json: bool,
    /// Print the comparison as Markdown
    #[arg(long)]
    pub markdown: bool,
    /// Print the table as CSV, with its dimensions
    #[arg(long, conflicts_with_all = ["json", "markdown"])]
    pub csv: bool,
    /// What to compare: a setting, a tag, folder, name or file; `run` compares each run with the
    /// first [default: automatic]
    #[arg(long, value_name = "DIMENSION")]
    pub by: Option<String>,
    /// The dimension that makes the rows, such as clients [default: automatic]
    #[arg(long, value_name = "DIMENSION")]
    pub across: Option<String>,
    /// A tag, folder or name whose values only number the repeats
    #[arg(long, value_name = "DIMENSION")]
    pub repeats: Option<String>,
    /// Group by this pattern of the paths below the folder, such as
    /// '{stack}-{users}/run-{repeat}/*'. Each name is a dimension, and {repeat} marks repeats
    #[arg(long)]
    pub pattern: Option<String>,
    /// The group that the others are compared with [default: one named like before, old or main, or
    /// else the first]
    #[arg(long, value_name = "GROUP")]
    pub baseline: Option<String>,
    /// Compare the operation OTHER of the later runs with the operation FIRST of the first run. May
    /// be repeated
    #[arg(long, num_args = 2, value_names = ["OTHER", "FIRST"])]
    pub pair: Vec<String>,
    #[command(flatten)]
    pub text: TextFlags,
    #[command(flatten)]
    pub read: ImportFlags,
}

/// How to read files of other tools.
#[derive(Clone, Debug, Default, Args)]
pub struct ImportFlags {
    /// How to interpret what another tool's file does not specify: the time unit, the order of day
    /// and month, the decimal separator. May be repeated
    #[arg(long, value_name = "INTERPRETATION", value_parser = read_as_flag_parser())]
    pub read_as: Vec<String>,
}

#[derive(Debug, Args)]
pub struct CheckFlags {
    /// A run file, or the files or the folder of a run's parts
    #[arg(required = true)]
    pub run: Vec<PathBuf>,
    #[command(flatten)]
    pub gate: RunGateFlags,
}

#[derive(Debug, Args)]
pub struct ConvertFlags {
    /// A file with runs, or the files or the folder of a run's parts; `-` is standard input
    #[arg(required = true)]
    pub file: Vec<PathBuf>,
    /// The format [default: by the file extension of --output, otherwise fwit]
    #[arg(long, value_name = "FORMAT", value_parser = export_format_parser())]
    pub to: Option<String>,
    /// Write to this file; in a folder, each run of the file gets its own [default: standard
    /// output]
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// For hgrm: only this operation
    #[arg(long)]
    pub op: Option<String>,
    /// For hgrm and hlog: which latency
    #[arg(long, default_value = "cluster", value_parser = latency_measure_parser())]
    pub measure: String,
    #[command(flatten)]
    pub read: ImportFlags,
}

#[derive(Debug, Args)]
pub struct ReportFlags {
    /// A run or an experiment, or files and folders with runs to compare
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    /// Write to this file; `-` is standard output [default: a file in this folder, named after the
    /// run]
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}

/// The tools that a plan can be exported to.
#[derive(Debug, Subcommand)]
pub enum ExportCommand {
    /// Write a script for k6, and list what it leaves out of the plan
    K6(ScriptExportFlags),
}

#[derive(Debug, Args)]
pub struct ScriptExportFlags {
    /// A plan file, or the name of a plan that `fwit plan` prints
    pub plan: PathBuf,
    /// Write to this file [default: standard output]
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}

/// A duration in any of a plan's spellings.
fn whole_seconds(range: RangeInclusive<u32>) -> impl Fn(&str) -> Result<u32, String> + Clone {
    move |text| {
        let seconds = parse_duration_to_seconds(text).filter(|s| s.fract() == 0.0);
        let seconds = seconds.ok_or("write whole seconds, such as 8, 30s or 2m")? as u32;
        let problem =
            || format!("{seconds} s is out of range: from {} to {}", range.start(), range.end());
        range.contains(&seconds).then_some(seconds).ok_or_else(problem)
    }
}

fn parse_rate(text: &str) -> Result<f64, &'static str> {
    parse_rate_per_second(text).ok_or("write requests per second, such as 500 or 60/m")
}

fn thread_count_parser() -> impl clap::builder::TypedValueParser<Value = usize> {
    use clap::builder::TypedValueParser as _;
    clap::value_parser!(u16).range(1..=256).map(usize::from)
}

fn export_format_parser() -> clap::builder::PossibleValuesParser {
    let names = fwit_export::ExportFormat::ALL.into_iter().map(fwit_export::ExportFormat::name);
    ["fwit"].into_iter().chain(names).collect::<Vec<_>>().into()
}

fn read_as_flag_parser() -> clap::builder::PossibleValuesParser {
    fwit_import::ValueInterpretation::ALL.map(|(name, _)| name).into()
}

fn latency_measure_parser() -> clap::builder::PossibleValuesParser {
    Measure::ALL.map(Measure::name).into()
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
    }

    /// Commands in the manual, split as a shell splits them.
    fn documented_commands() -> Vec<(String, Vec<String>)> {
        let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let folders =
            ["docs", "docs/reference"].map(|dir| std::fs::read_dir(root.join(dir)).unwrap());
        let pages = folders.into_iter().flatten().map(|page| page.unwrap().path());
        let others = ["README.md", "gateway/README.md", "cluster/README.md"].map(|p| root.join(p));
        let pages = pages.chain(others).filter(|page| page.extension().is_some_and(|e| e == "md"));
        let mut found = Vec::new();
        for page in pages {
            let text = std::fs::read_to_string(&page).unwrap().replace("\\\n", " ");
            let blocks = text.split("```").skip(1).step_by(2);
            let commands = blocks.filter(|b| {
                b.starts_with("sh\n") || b.starts_with("sh ignore") || b.starts_with("yaml\n")
            });
            for line in commands.flat_map(str::lines) {
                let line = line.trim_start().trim_start_matches("- run: ");
                if !line.starts_with("fwit ") || line.contains('…') {
                    continue;
                }
                let is_argument = |word: &String| !word.starts_with(['#', '>', '&', '|']);
                let args = shell_words::split(line).unwrap().into_iter().take_while(is_argument);
                found.push((format!("{}: {line}", page.display()), args.collect()));
            }
        }
        found
    }

    #[test]
    fn documented_commands_parse() {
        let all = documented_commands();
        assert!(all.len() > 25, "{}", all.len());
        for (line, args) in all {
            if let Err(error) = parse_command_line(args) {
                panic!("{line}\n{error}");
            }
        }
    }

    #[test]
    fn sim_flag_takes_its_value_after_an_equals_sign() {
        let sim = |args: &[&str]| match Cli::parse_from(args).task {
            CliCommand::Run(flags) => flags.sim_and_save.sim,
            other => panic!("{other:?}"),
        };
        assert_eq!(sim(&["fwit", "run", "--sim", "p.json"]).as_deref(), Some("three regions"));
        assert_eq!(sim(&["fwit", "run", "--sim=drifting", "p"]).as_deref(), Some("drifting"));
        assert_eq!(sim(&["fwit", "run", "p.json"]), None);
    }
}
