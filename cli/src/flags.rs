//! The subcommands and their flags.

mod ab;
mod help;
mod load;
mod results;

use std::ffi::OsString;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use clap::error::ErrorKind;
use clap::{Arg, Args, Command, CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use clap_complete::Shell;
use fwit_plan::plan::duration::parse_duration_to_seconds;

use self::help::{find_hint, with_examples, with_hints, with_output_hint, with_short_help};
use crate::files::STDIO_PATH;
use crate::request_log::RequestLogFile;
use crate::targets::{COMPARE_URLS_HINT, is_short_plan_file, is_url, is_url_file, is_url_list};

pub use self::ab::{AbFlags, BenchmarkFlags, BisectFlags, ComparedBuildsFlags, ProcessGuardFlags};
pub use self::load::{
    BrowserFlags, CapacityFlags, DataFlags, ExperimentFlags, NativeEngineFlags, NativeLoadFlags,
    NativeSenderFlags, NetworkFlags, PartChoice, PartFlags, RequestLogFlags, RunFlags, TargetFlags,
};
pub use self::results::{
    CheckFlags, CompareFlags, ConvertFlags, ImportFlags, ReportFlags, ShowFlags,
};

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
    /// Let each request take 40 ms at its node, without delays in the network
    #[arg(long)]
    pub busy_leader: bool,
    /// Give the leader a round-trip time of 400 ms, instead of slowing the nodes
    #[arg(long, conflicts_with = "busy_leader")]
    pub distant_leader: bool,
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
    /// Port of the page on 127.0.0.1 and [::1]; 0 chooses a free port [default: 8737 if it is free]
    #[arg(long)]
    pub port: Option<u16>,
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
    /// cluster: three regions, busy leader, drifting, no difference, loses values, saturated leader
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
    /// Write a whole plan as YAML. A flow gets the short form, if it fits
    #[arg(long, conflicts_with = "list")]
    pub yaml: bool,
    /// Keep the order: make the commands or the recording one flow, with a login for each client
    #[arg(long, conflicts_with_all = ["only", "list"])]
    pub flow: bool,
    /// Switch on a step that the import has switched off, or `all`. It may change existing records.
    /// May be repeated
    #[arg(long, value_name = "NAME", requires = "flow")]
    pub allow_step: Vec<String>,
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

/// The commands whose flags describe a load, as those of other load testers do.
const LOAD_COMMANDS: [&str; 4] = ["run", "plan", "capacity", "experiment"];

/// The definition of the command line, with its examples.
pub fn command_definition() -> Command {
    // So that the error about `--rate -5` is about the rate, and not about a flag `-5`.
    let allow_negative = |flag: Arg| {
        let has_value = !flag.is_positional() && flag.get_action().takes_values();
        flag.allow_negative_numbers(has_value)
    };
    with_examples(Cli::command())
        .mut_subcommands(|command| with_short_help(command).mut_args(allow_negative))
}

pub fn parse_command_line(
    os_args: impl IntoIterator<Item = impl Into<OsString>>,
) -> Result<Cli, clap::Error> {
    let mut os_args: Vec<OsString> = os_args.into_iter().map(Into::into).collect();
    let mut command = command_definition();
    let args = Vec::from_iter(os_args.iter().skip(1).map(|arg| arg.to_string_lossy().into_owned()));
    if implies_run(&command, &args) {
        os_args.insert(1, "run".into());
    }

    let describes_load =
        os_args.get(1).is_some_and(|name| LOAD_COMMANDS.iter().any(|known| name == known));
    reject_comparison_of_urls(&args)?;
    if describes_load {
        reject_flags_mistaken_for_help(&args)?;
    }
    let matches = command.try_get_matches_from_mut(os_args).map_err(|error| {
        if describes_load {
            with_hints(error, &args)
        } else {
            with_output_hint(error, args.first().map(String::as_str))
        }
    })?;

    let mut cli = Cli::from_arg_matches(&matches)?;
    resolve_implied_flags(&mut cli.task)?;
    Ok(cli)
}

/// Whether the arguments have no subcommand, but a URL or the flag of a load tester.
fn implies_run(command: &Command, args: &[String]) -> bool {
    let has_subcommand =
        args.first().is_some_and(|arg| arg == "help" || command.find_subcommand(arg).is_some());
    let is_load_flag =
        |arg: &str| arg == "-n" || (arg.starts_with("--") && find_hint(arg).is_some());
    !has_subcommand && args.iter().any(|arg| is_url(arg) || is_load_flag(arg))
}

fn reject_comparison_of_urls(args: &[String]) -> Result<(), clap::Error> {
    if args.first().is_some_and(|arg| arg == "compare") && args.iter().any(|arg| is_url(arg)) {
        let hint = format!("compare reads saved results. For URLs, {COMPARE_URLS_HINT}\n");
        return Err(clap::Error::raw(ErrorKind::InvalidValue, hint));
    }
    Ok(())
}

/// clap would read hey's `-h2` and `-host` as `-h`, and send no load.
fn reject_flags_mistaken_for_help(args: &[String]) -> Result<(), clap::Error> {
    for arg in args {
        if arg.starts_with("-h")
            && arg != "-h"
            && let Some((flag, hint)) = find_hint(arg)
        {
            let message = format!("for {flag}, {hint}\n");
            return Err(clap::Error::raw(ErrorKind::UnknownArgument, message));
        }
    }
    Ok(())
}

/// Sets the flags that others imply, and rejects the combinations that clap can't express.
fn resolve_implied_flags(task: &mut CliCommand) -> Result<(), clap::Error> {
    let flag_needing_native = match task {
        CliCommand::Run(flags) => {
            let is_for_urls = is_url_list(&flags.plan) || is_url_file(&flags.plan);
            if is_for_urls {
                infer_load_for_urls(flags);
            }
            let is_implied = is_for_urls
                || is_short_plan_file(&flags.plan)
                || flags.trial
                || flags.part.part.is_some();
            resolve_native(
                &mut flags.native,
                is_implied,
                flags.sim_and_save.sim.is_some(),
                &flags.browsers,
            )
        }
        CliCommand::Experiment(flags) => resolve_native(
            &mut flags.native,
            is_url_list(&flags.file) || is_short_plan_file(&flags.file),
            flags.sim_and_save.sim.is_some(),
            &flags.browsers,
        ),
        CliCommand::Serve(ServeCommandFlags { engine, address: Some(address), .. })
            if engine.native
                && *address != Ipv4Addr::LOCALHOST
                && *address != Ipv6Addr::LOCALHOST =>
        {
            let message = "with --native, fwit listens only on 127.0.0.1 and ::1. From another machine, use a tunnel: ssh -L 8080:127.0.0.1:8080 HOST\n";
            return Err(clap::Error::raw(ErrorKind::ArgumentConflict, message));
        }
        CliCommand::Serve(ServeCommandFlags { engine, .. })
        | CliCommand::Demo(DemoFlags { engine, .. }) => {
            engine.sender.first_set_flag().filter(|_| !engine.native)
        }
        CliCommand::Ab(flags) => {
            flags.network.connection.first_set_flag().filter(|_| flags.browsers.names_browser())
        }
        _ => None,
    };
    match flag_needing_native {
        Some(flag) => Err(clap::Error::raw(
            ErrorKind::MissingRequiredArgument,
            format!("{flag} needs --native, and no browser\n"),
        )),
        None => Ok(()),
    }
}

fn infer_load_for_urls(flags: &mut RunFlags) {
    // With `--vary rate=…`, each value gets the load of `--rate`.
    if flags.target.rate.is_none()
        && let Some(rates) = flags.sweep.vary.iter().find(|list| list.is_for("rate"))
    {
        flags.target.rate = rates.split_values().into_iter().next().map(|setting| setting.value);
    }
    if flags.target.rate.is_none() {
        // As in wrk, each connection has a client.
        flags.target.clients = flags.target.clients.or(flags.native.sender.connections);
    }
}

/// Turns `--native` on if it `is_implied` and no other engine is named. Returns a flag that needs
/// it and can't be ignored. A simulation ignores all such flags, so a script can add `--sim`.
fn resolve_native(
    flags: &mut NativeLoadFlags,
    is_implied: bool,
    is_simulated: bool,
    browsers: &BrowserFlags,
) -> Option<&'static str> {
    let names_other_engine = browsers.names_browser() || is_simulated;
    let implying_flag = flags.first_implying_flag();
    flags.native |= (is_implied || implying_flag.is_some()) && !names_other_engine;
    // A browser would send the load to another address, or in another way.
    if implying_flag.is_some() && browsers.names_browser() {
        return implying_flag;
    }
    let flag = implying_flag.or(flags.sender.first_set_flag()).filter(|_| !flags.native)?;
    if !names_other_engine {
        return Some(flag);
    }
    crate::terminal::print_stderr_line(&format!("{flag} has no effect without --native."));
    None
}

/// The files of `--junit` and `--markdown`.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReportPaths<'a> {
    pub junit: Option<&'a Path>,
    pub markdown: Option<&'a Path>,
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

/// Checks of an experiment, and the files to write them to.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "For CI")]
pub struct ExperimentGateFlags {
    /// Also fail if a variant is worse than the first one in a metric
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

impl RunGateFlags {
    pub fn report_paths(&self) -> ReportPaths<'_> {
        ReportPaths { junit: self.junit.as_deref(), markdown: self.markdown.as_deref() }
    }
}

impl ExperimentGateFlags {
    pub fn report_paths(&self) -> ReportPaths<'_> {
        ReportPaths { junit: self.junit.as_deref(), markdown: self.markdown.as_deref() }
    }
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

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::flags::help::HINTS;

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

    #[test]
    fn one_error_has_the_hints_for_all_flags() {
        let error = |line: &str| parse_command_line(line.split(' ')).unwrap_err().to_string();
        let wrk = error("fwit -t2 -c4 -d1s --latency http://a:1/");
        assert!(
            ["for -t, ", "for -d, ", "for --latency, "].iter().all(|hint| wrk.contains(hint)),
            "{wrk}"
        );
        assert!(error("fwit compare -n 5 http://a:1/x http://a:1/y").contains("fwit experiment"));
        assert!(error("fwit compare a.json b.json --threshold 10%").contains("--fail-on"));
        assert!(error("fwit --runs 5 http://a:1/x http://a:1/y").contains("fwit experiment"));
        assert!(!error("fwit --stages 2s:10 http://a:1/").contains("fwit experiment"));
        assert!(error("fwit report a.json --html r.html").contains("-o FILE"));
        assert!(error("fwit -c -5 http://a:1/").contains("'-5' for '--clients"));
        assert!(error("fwit -h2 http://a:1/").contains("HTTP/2"));
        assert!(error("fwit -disable-keepalive http://a:1/").contains("write --disable-keepalive"));
        assert!(error("fwit -n 20 --urls-from-file urls.txt").contains("fwit run FILE"));
    }

    #[test]
    fn every_hint_is_shown_for_its_flags() {
        for (flags, hint) in HINTS {
            for flag in *flags {
                let error = parse_command_line(["fwit", flag, "1", "http://a:1/"]).unwrap_err();
                assert!(error.to_string().contains(hint), "{flag}: {error}");
            }
        }
    }
}
