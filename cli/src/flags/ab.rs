//! The flags of `fwit ab` and `fwit bisect`.

use std::path::PathBuf;

use clap::Args;
use fwit_plan::plan::settings::Setting;

use super::{
    BrowserFlags, DataFlags, ExperimentGateFlags, MetricsEndpointFlags, NetworkFlags, SaveFlags,
    TextFlags, whole_seconds,
};

#[derive(Debug, Args)]
pub struct AbFlags {
    /// A plan file, or the name of a plan that `fwit plan` prints. Its nodes are expected at
    /// FWIT_PORT, FWIT_PORT+1 and so on
    #[arg(required_unless_present = "load")]
    pub plan: Option<PathBuf>,
    /// Print the result as JSON. Everything else goes to standard error
    #[arg(long)]
    pub json: bool,

    #[command(flatten)]
    pub text: TextFlags,
    #[command(flatten)]
    pub metrics: MetricsEndpointFlags,

    /// Number of pairs. A pair is one period of load on A and one on B
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u32).range(2..=200))]
    pub pairs: u32,
    /// Length of a period (one turn of load on one build); its first fifth is not measured
    #[arg(long, value_name = "TIME", default_value_t = 5, value_parser = whole_seconds(2..=3600))]
    pub period: u32,
    /// Change a field of the plan, as for `run`. May be repeated
    #[arg(long, value_name = "PATH=VALUE", conflicts_with = "load")]
    pub set: Vec<Setting>,
    /// Compare the builds at each value, and save the results in the folder of --output:
    /// clients=2,8,32. --load gets the value as FWIT_CLIENTS. May be repeated
    #[arg(long, value_name = "PATH=VALUES")]
    pub vary: Vec<Setting>,
    /// Start and stop the builds for each period, if both need the same ports or most of the memory
    #[arg(long, conflicts_with_all = ["browsers", "webdriver"])]
    pub one_at_a_time: bool,
    #[command(flatten)]
    pub save: SaveFlags,
    #[command(flatten)]
    pub network: NetworkFlags,
    #[command(flatten)]
    pub builds: ComparedBuildsFlags,
    #[command(flatten)]
    pub load: BenchmarkFlags,
    /// Browsers that send the load instead of this program.
    #[command(flatten)]
    pub browsers: BrowserFlags,
    #[command(flatten)]
    pub verdict: ExperimentGateFlags,
}

/// Two builds: two commands, two revisions, or two running clusters.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "Builds")]
pub struct ComparedBuildsFlags {
    /// Starts build A: a command for `sh -c` that stays in the foreground. It gets FWIT_PORT (the
    /// first of twenty free ports), FWIT_DATA (an empty folder) and FWIT_SIDE (a or b)
    #[arg(long, value_name = "COMMAND", required_unless_present_any = ["git", "a_nodes"], requires = "b")]
    pub a: Option<String>,
    /// Starts build B
    #[arg(long, value_name = "COMMAND", requires = "a")]
    pub b: Option<String>,
    /// Compare revision A with revision B, or with the working tree if B is missing
    #[arg(long, value_name = "A[..B]", conflicts_with_all = ["a", "b"], requires = "run")]
    pub git: Option<String>,
    /// Builds a revision, in its folder
    #[arg(long, value_name = "COMMAND", requires = "git")]
    pub build: Option<String>,
    /// Starts a revision, in its folder, as --a does
    #[arg(long, value_name = "COMMAND", requires = "git")]
    pub run: Option<String>,
    /// The addresses of cluster A, which is already running, separated by commas
    #[arg(long, value_name = "ADDRESSES", value_delimiter = ',', requires = "b_nodes", conflicts_with_all = ["a", "b", "git", "one_at_a_time"])]
    pub a_nodes: Vec<String>,
    /// The addresses of cluster B
    #[arg(long, value_name = "ADDRESSES", value_delimiter = ',', requires = "a_nodes")]
    pub b_nodes: Vec<String>,
}

#[derive(Debug, Args)]
pub struct BisectFlags {
    #[command(flatten)]
    pub data: DataFlags,
    /// The environment variable that contains the nodes' API key, or the credentials for the
    /// protocol's login
    #[arg(long, value_name = "VARIABLE")]
    pub key_env: Option<String>,
    /// A plan file, as for `ab`
    #[arg(required_unless_present = "load")]
    pub plan: Option<PathBuf>,
    /// Print the result as JSON. Everything else goes to standard error
    #[arg(long)]
    pub json: bool,

    /// A revision that is fast
    #[arg(long, value_name = "REVISION")]
    pub good: String,
    /// A later revision that is slow
    #[arg(long, value_name = "REVISION", default_value = "HEAD")]
    pub bad: String,
    /// Builds a revision, in its folder
    #[arg(long, value_name = "COMMAND")]
    pub build: Option<String>,
    /// Starts a revision, in its folder, as `ab --run` does
    #[arg(long, value_name = "COMMAND")]
    pub run: String,
    /// Length of a period (one turn of load on one build); its first fifth is not measured
    #[arg(long, value_name = "TIME", default_value_t = 5, value_parser = whole_seconds(2..=3600))]
    pub period: u32,
    /// Start and stop the builds for each period
    #[arg(long)]
    pub one_at_a_time: bool,
    /// Exit with code 4 if the commit is not confirmed
    #[arg(long)]
    pub strict: bool,
    #[command(flatten)]
    pub network: NetworkFlags,
    #[command(flatten)]
    pub load: BenchmarkFlags,
}

#[derive(Debug, Args)]
pub struct ProcessGuardFlags {
    /// A folder to remove at the end.
    #[arg(long)]
    pub data: PathBuf,
    /// The command for `sh -c`.
    pub command: String,
}

/// A benchmark that sends the load in place of a plan, and what comes before any load.
#[derive(Debug, Args, Hash)]
#[command(next_help_heading = "Your own benchmark")]
pub struct BenchmarkFlags {
    /// Send the load of each period with this command for `sh -c`, and compare the numbers that it
    /// prints. It gets FWIT_HOST, FWIT_PORT, FWIT_NODES, FWIT_SIDE, FWIT_PERIOD and FWIT_RESULT
    #[arg(long, value_name = "COMMAND", conflicts_with = "plan")]
    pub load: Option<String>,
    /// Read a number with a regular expression that has one group: 'p99=([0-9.]+) ms'. May be
    /// repeated
    #[arg(long, value_name = "NAME=REGEX", requires = "load")]
    pub number: Vec<String>,
    /// Whether lower or higher is better for a number that is not a time, a rate or a count of
    /// errors. May be repeated
    #[arg(long, value_name = "NAME=lower|higher", requires = "load")]
    pub better: Vec<String>,
    /// A build is ready when this command succeeds [default: when its nodes respond; with --load,
    /// when its port accepts connections]
    #[arg(long, value_name = "COMMAND")]
    pub ready: Option<String>,
    /// Run this command for each build when it is ready, for example to write data
    #[arg(long, value_name = "COMMAND")]
    pub prepare: Option<String>,
    /// Stop a --load or --prepare command that takes longer than this
    #[arg(long, value_name = "TIME", default_value_t = 3600, value_parser = whole_seconds(0..=u32::MAX))]
    pub timeout: u32,
}
