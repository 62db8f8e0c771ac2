//! The flags of the commands that send a load: `run`, `capacity` and `experiment`.

use clap::Args;
use fwit_plan::plan::duration::parse_rate_per_second;
use fwit_plan::plan::settings::Setting;

use super::seconds::whole_seconds;
use super::{
    ApiKeyAndNetworkFlags, BrowserFlags, ExitPolicyFlags, ExperimentGateFlags,
    MetricsEndpointFlags, NativeLoadFlags, PartFlags, RequestLogFlags, RunGateFlags,
    SimAndSaveFlags, TargetFlags, TextFlags,
};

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
