//! The flags that build a plan for URLs, or change a plan.

use clap::Args;
use fwit_plan::plan::settings::Setting;
use fwit_plan::protocol::HttpMethod;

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
    /// Requests per second in total: 500, 60/m. They are sent whether or not earlier ones have a
    /// response
    #[arg(long, value_name = "PER_SECOND")]
    pub rate: Option<String>,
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
    /// Afterwards, delete what the run created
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
