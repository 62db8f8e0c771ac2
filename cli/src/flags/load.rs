//! The flags of the commands that send a load: `run`, `capacity` and `experiment`.

use std::path::PathBuf;

use anyhow::{Result, anyhow};
use clap::Args;
use fwit_gateway::tls::ClientCertificateFlags;
use fwit_native_transport::options::{ConnectionOptions, HttpVersionChoice, ResolveRule};
use fwit_plan::data::SuppliedInputs;
use fwit_plan::plan::duration::{parse_duration_to_seconds, parse_rate_per_second};
use fwit_plan::plan::serialization::StageEntry;
use fwit_plan::plan::settings::Setting;
use fwit_plan::plan::split::MAX_PARTS;
use fwit_plan::protocol::HttpMethod;
use jiff::Timestamp;

use super::{
    ExitPolicyFlags, ExperimentGateFlags, MetricsEndpointFlags, RunGateFlags, SimAndSaveFlags,
    TextFlags, whole_seconds,
};
use crate::request_log::RequestLogFile;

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
    /// The value of a secret that a saved experiment has only as a mask. May be repeated
    #[arg(long, value_name = "NAME=VALUE")]
    pub secret: Vec<String>,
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

fn parse_rate(text: &str) -> Result<f64, &'static str> {
    parse_rate_per_second(text).ok_or("write requests per second, such as 500 or 60/m")
}

fn parse_stage(text: &str) -> Result<StageEntry, &'static str> {
    let advice = "write a time and a level, such as 30s:100 for clients or 30s:500/s for a rate";
    let (time, level) = text.split_once(':').ok_or(advice)?;
    let is_rate = level.contains('/');
    let level = parse_rate_per_second(level).ok_or(advice)?;
    Ok(StageEntry {
        duration_s: parse_duration_to_seconds(time.trim()).ok_or(advice)?,
        clients: (!is_rate).then_some(level),
        rate_per_s: is_rate.then_some(level),
        ramp: "linear".into(),
    })
}

#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "Load")]
pub struct TargetFlags {
    /// Number of concurrent clients. Each sends its next request after a response [default: 50]
    #[arg(short, long, value_name = "N")]
    pub clients: Option<u32>,
    /// How long to measure: 30s, 2m [default for URLs: 10s]
    #[arg(short = 'z', long, value_name = "TIME")]
    pub duration: Option<String>,
    /// Send exactly this many requests, without a warm-up. With --duration, whichever ends first
    #[arg(short = 'n', long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub requests: Option<u32>,
    /// Requests per second in total, or passes of a flow: 500, 60/m. They start whether or not
    /// earlier ones have ended
    #[arg(long, value_name = "PER_SECOND")]
    pub rate: Option<String>,
    /// Change the load evenly to this level within this time: 30s:100 for clients, 30s:500/s for a
    /// rate. It begins at 0. May be repeated
    #[arg(long, value_name = "TIME:LEVEL", value_parser = parse_stage, conflicts_with_all = ["rate", "duration"])]
    pub stage: Vec<StageEntry>,
    /// A request without a response fails after this time: 500ms, 5s [default: 10s]
    #[arg(long, value_name = "TIME")]
    pub timeout: Option<String>,
    /// The method for URLs [default: GET; POST with --body]
    #[arg(short = 'X', long, value_parser = parse_method)]
    pub method: Option<HttpMethod>,
    /// A header of every request. Credentials such as Authorization and Cookie are never saved or
    /// shown. May be repeated
    #[arg(short = 'H', long, value_name = "'NAME: VALUE'")]
    pub header: Vec<String>,
    /// The body for URLs: a text, which may have placeholders such as ${uuid}, or @FILE. JSON is
    /// sent as application/json
    #[arg(long, value_name = "TEXT|@FILE", allow_hyphen_values = true)]
    pub body: Option<String>,
    /// The URLs are nodes of this built-in protocol, such as etcd, and get its reads and writes.
    /// Also for a preset [default for presets: insi]
    #[arg(long, value_name = "NAME")]
    pub protocol: Option<String>,
    /// Replace the plan's nodes by these addresses, separated by commas
    #[arg(long, value_name = "URLS")]
    pub nodes: Option<String>,
    /// Check for lost writes, stale reads and diverged replicas
    #[arg(long)]
    pub verify: bool,
    /// Afterwards, delete all that the run created, and not only fwit's own keys
    #[arg(long)]
    pub cleanup: bool,
    /// Fail unless this is met: 'p95 < 200ms', 'errors < 1%'. May be repeated
    #[arg(long, value_name = "LIMIT")]
    pub threshold: Vec<String>,
    /// Change a field of the plan: a path such as keys.space, or clients, rate, duration, warmup,
    /// think, timeout, sticky, value_bytes or nodes. May be repeated
    #[arg(long, value_name = "PATH=VALUE")]
    pub set: Vec<Setting>,
}

impl TargetFlags {
    pub fn given_duration(&self) -> Option<Setting> {
        let of_flag = self.duration.as_ref().map(|text| Setting::new("duration", text));
        self.set.iter().rfind(|setting| setting.is_for("duration")).cloned().or(of_flag)
    }
}

fn parse_method(text: &str) -> Result<HttpMethod, String> {
    let found = HttpMethod::ALL.into_iter().find(|method| method.name().eq_ignore_ascii_case(text));
    found.ok_or_else(|| {
        format!("choose one of: {}", HttpMethod::ALL.map(HttpMethod::name).join(", "))
    })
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
    #[arg(long, value_name = "URL", conflicts_with_all = ["driver", "browser"])]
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

impl BrowserFlags {
    /// Whether a flag asks for the load to be sent by browsers.
    pub fn names_browser(&self) -> bool {
        let BrowserFlags { browsers, webdriver, driver, browser, firefox, page, page_url, .. } =
            self;
        let has_path = [driver, browser, page].iter().any(|path| path.is_some());
        browsers.is_some() || webdriver.is_some() || page_url.is_some() || *firefox || has_path
    }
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

#[derive(Clone, Default, Args)]
pub struct ConnectionFlags {
    /// Open a connection with a full handshake for each request, and include that in the latency
    #[arg(long)]
    disable_keepalive: bool,
    /// Use HTTP/1.1, even if a server offers HTTP/2
    #[arg(long = "http1.1")]
    http1_1: bool,
    /// Use HTTP/2 without TLS too
    #[arg(long, conflicts_with = "http1_1")]
    http2_prior_knowledge: bool,
    /// Connect to this address for a name and port. The Host header, SNI and the certificate's
    /// check use the name. May be repeated
    #[arg(long, value_name = "HOST:PORT:ADDRESS")]
    resolve: Vec<ResolveRule>,
    /// Send all requests through this HTTP proxy: http://[USER:PASSWORD@]HOST:PORT
    // It stays text here, because clap quotes an invalid value.
    #[arg(short = 'x', long, value_name = "URL")]
    proxy: Option<String>,
}

impl std::fmt::Debug for ConnectionFlags {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The proxy's URL may contain a password.
        f.debug_struct("ConnectionFlags").finish_non_exhaustive()
    }
}

impl ConnectionFlags {
    pub fn first_set_flag(&self) -> Option<&'static str> {
        let flags = [
            ("--disable-keepalive", self.disable_keepalive),
            ("--http1.1", self.http1_1),
            ("--http2-prior-knowledge", self.http2_prior_knowledge),
            ("--resolve", !self.resolve.is_empty()),
            ("--proxy", self.proxy.is_some()),
        ];
        flags.into_iter().find(|(_, is_set)| *is_set).map(|(name, _)| name)
    }

    pub fn to_options(&self) -> Result<ConnectionOptions> {
        // As in curl, an empty URL means no proxy.
        let proxy = self.proxy.as_deref().filter(|url| !url.is_empty()).map(str::parse).transpose();
        let http_version = match (self.http1_1, self.http2_prior_knowledge) {
            (true, _) => HttpVersionChoice::Http1Only,
            (_, true) => HttpVersionChoice::Http2PriorKnowledge,
            _ => HttpVersionChoice::Negotiated,
        };
        Ok(ConnectionOptions {
            http_version,
            disable_keepalive: self.disable_keepalive,
            resolve: self.resolve.clone(),
            proxy: proxy.map_err(|problem| anyhow!("--proxy: {problem}"))?,
        })
    }
}

const MAX_RUN_ID_CHARS: usize = 100;

#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "Many machines")]
pub struct PartFlags {
    /// Send only this part of the load, natively: 2/8 is the second eighth. `auto` reads it from
    /// Kubernetes, Slurm or GitLab, and `auto/8` only the index
    #[arg(long, value_name = "I/N", value_parser = parse_part, requires_all = ["start_at", "run_id"],
        conflicts_with_all = ["browsers", "webdriver", "driver", "browser", "firefox", "page", "page_url", "sim", "vary", "repeat", "trial", "baseline", "fail_on"])]
    pub part: Option<PartChoice>,
    /// When the load of all parts begins, in RFC 3339 or Unix time. Logins and setups happen before
    #[arg(long, value_name = "TIME", value_parser = parse_start_time, requires = "part")]
    pub start_at: Option<Timestamp>,
    /// The name that all parts of the run have. `fwit check`, `show` and the page join them
    #[arg(long, value_name = "NAME", value_parser = parse_run_id, requires = "part")]
    pub run_id: Option<String>,
}

/// The scheduler supplies what is `None`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartChoice {
    /// From 1.
    pub number: Option<u32>,
    pub count: Option<u32>,
}

fn parse_part(text: &str) -> Result<PartChoice, String> {
    let advice = || {
        format!("write 2/8, auto or auto/8. Parts count from 1, and there are at most {MAX_PARTS}")
    };
    if text == "auto" {
        return Ok(PartChoice { number: None, count: None });
    }
    let up_to =
        |text: &str, max: u32| text.parse().ok().filter(|number| (1..=max).contains(number));
    let (number, count) = text.split_once('/').ok_or_else(advice)?;
    let count = up_to(count, MAX_PARTS).ok_or_else(advice)?;
    let number = match number {
        "auto" => None,
        _ => Some(up_to(number, count).ok_or_else(advice)?),
    };
    Ok(PartChoice { number, count: Some(count) })
}

/// To the millisecond, as in a run's file.
fn parse_start_time(text: &str) -> Result<Timestamp, String> {
    let milliseconds = match text.parse::<f64>() {
        Ok(seconds) => seconds.is_finite().then(|| (seconds * 1e3).round() as i64),
        Err(_) => text.parse().ok().map(Timestamp::as_millisecond),
    };
    milliseconds.and_then(|ms| Timestamp::from_millisecond(ms).ok()).ok_or_else(|| {
        "write a time with its zone, such as 2027-01-04T12:00:00Z, or the seconds since 1970".into()
    })
}

fn parse_run_id(text: &str) -> Result<String, String> {
    let is_valid = (1..=MAX_RUN_ID_CHARS).contains(&text.len())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    match is_valid {
        true => Ok(text.into()),
        false => Err(format!(
            "use up to {MAX_RUN_ID_CHARS} letters, digits, hyphens, underscores and points"
        )),
    }
}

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
