//! The subcommands. The child modules define their flags.

mod ab;
mod browser;
mod connection;
mod data;
mod engine;
mod examples;
mod gate;
mod help;
mod hints;
mod implied;
mod load;
mod output;
mod parse;
mod part;
mod plans;
mod results;
mod seconds;
mod sender;
mod serve;
mod target;

use clap::{Parser, Subcommand};
use clap_complete::Shell;

pub use self::ab::{AbFlags, BenchmarkFlags, BisectFlags, ComparedBuildsFlags, ProcessGuardFlags};
pub use self::browser::BrowserFlags;
pub use self::connection::ConnectionFlags;
pub use self::data::DataFlags;
pub use self::engine::NativeEngineFlags;
pub use self::gate::{ExitPolicyFlags, ExperimentGateFlags, ReportPaths, RunGateFlags};
pub use self::load::{CapacityFlags, ExperimentFlags, RunFlags};
pub use self::output::{MetricsEndpointFlags, SaveFlags, SimAndSaveFlags, TextFlags};
pub use self::parse::{command_definition, parse_command_line};
pub use self::part::{PartChoice, PartFlags};
pub use self::plans::{ExportCommand, PlanFlags, ProtocolImportFlags, ScriptExportFlags};
pub use self::results::{
    CheckFlags, CompareFlags, ConvertFlags, ImportFlags, ReportFlags, ShowFlags,
};
pub use self::sender::{
    ApiKeyAndNetworkFlags, NativeLoadFlags, NativeSenderFlags, NetworkFlags, RequestLogFlags,
};
pub use self::serve::{DemoFlags, OpenFlags, PageServerFlags, ServeCommandFlags};
pub use self::target::TargetFlags;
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
