//! The `fwit` binary: serves the page, and runs load tests in the terminal and in CI. docs/reference/flags.md
//! lists its commands.
//!
//! This crate is responsible for the command line, terminal output, the embedded page and exit
//! codes. Statistics, result texts and comparisons are in the library crates. The tests in
//! tests/cli/ run the binary.

#![cfg_attr(
    not(unix),
    allow(dead_code, unused_imports, reason = "`ab` and `bisect` exist only on Unix")
)]

#[cfg(unix)]
mod ab;
mod announce;
mod api_key;
mod browsers;
mod capacity;
mod check;
mod checkpoint;
mod compare;
mod convert;
mod cpu_monitor;
#[cfg(feature = "cluster")]
mod demo;
mod exit;
mod experiment;
mod export;
mod faults;
mod file_groups;
mod files;
mod flags;
mod gate;
mod gateway;
#[cfg(test)]
mod generated_docs_tests;
mod inputs;
mod interrupt;
mod load_interrupt;
mod metrics;
mod native;
mod native_engine;
mod native_host;
mod native_load;
mod node_probe;
mod open;
mod opened_runs;
mod page;
mod part;
mod path_conflicts;
mod periods;
mod plan_runner;
mod print_plan;
mod progress;
mod protocol;
mod reorder;
mod report;
mod request_log;
mod result_folder;
mod run;
mod run_metadata;
mod run_totals;
mod runtime;
mod save;
mod scheduler;
mod serve;
mod show;
mod simulate;
mod skipped_files;
mod start_error;
mod status_line;
mod sweep;
mod sweep_end;
mod targets;
mod terminal;
mod trial;
mod trust;
mod unavailable;
mod user_browser;
mod validation;

use std::process::ExitCode;

use anyhow::Result;
use exit::ExitOutcome;
use flags::CliCommand;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    let cli = flags::parse_command_line(std::env::args_os()).unwrap_or_else(|error| error.exit());
    match run_with_request_log(cli.task) {
        Ok(exit) => exit.into(),
        Err(error) => {
            let stopped = browsers::is_stopped_before_start(&error);
            let text = format!("{error:#}");
            // The text may contain a file's name or content.
            let lines: Vec<String> =
                text.lines().map(terminal::replace_control_chars_with_spaces).collect();
            let prefix = terminal::TerminalTone::Bad.paint("fwit:");
            terminal::print_stderr_line(&format!("{prefix} {}", lines.join("\n")));
            if stopped { ExitOutcome::Interrupted.into() } else { ExitCode::FAILURE }
        }
    }
}

fn run_with_request_log(task: CliCommand) -> Result<ExitOutcome> {
    path_conflicts::check_path_conflicts(&task)?;
    let Some(log) = task.request_log().cloned() else { return run_subcommand(task) };
    let outcome = run_subcommand(task);
    let finished = log.finish();
    if let Ok(Some(warning)) = &finished {
        terminal::print_stderr_line(warning);
    }
    outcome.and_then(|outcome| finished.map(|_| outcome))
}

fn run_subcommand(task: CliCommand) -> Result<ExitOutcome> {
    match task {
        CliCommand::Run(flags) => return run::run_plan(flags),
        CliCommand::Capacity(flags) => return capacity::run_capacity_search(flags),
        CliCommand::Experiment(flags) => return experiment::run_experiment(flags),
        #[cfg(unix)]
        CliCommand::Ab(flags) => return ab::run_ab(&flags),
        #[cfg(unix)]
        CliCommand::Bisect(flags) => return ab::run_bisect(&flags),
        #[cfg(not(unix))]
        CliCommand::Ab(_) | CliCommand::Guard(_) => {
            Err(unavailable::posix_shell_error("`fwit ab`"))
        }
        #[cfg(not(unix))]
        CliCommand::Bisect(_) => Err(unavailable::posix_shell_error("`fwit bisect`")),
        CliCommand::Check(flags) => return check::evaluate_saved_run_checks(&flags),
        CliCommand::Serve(flags) => return serve::run_serve(&flags),
        #[cfg(feature = "cluster")]
        CliCommand::Demo(flags) => return demo::run_demo(&flags),
        #[cfg(not(feature = "cluster"))]
        CliCommand::Demo(_) => {
            Err(unavailable::missing_feature_error("the local cluster", "cluster", ""))
        }
        CliCommand::Gateway(flags) => gateway::run_gateway(*flags),
        CliCommand::Open(flags) => open::run_open(&flags),
        CliCommand::Plan(flags) => print_plan::print_plan(&flags),
        CliCommand::Protocol(flags) => protocol::run_protocol_import(&flags),
        CliCommand::Show(flags) => show::run_show(&flags),
        CliCommand::Compare(flags) => compare::run_compare(&flags),
        CliCommand::Convert(flags) => convert::run_convert(&flags),
        CliCommand::Report(flags) => report::run_report(&flags),
        CliCommand::Export(task) => export::export_plan_as_script(&task),
        CliCommand::Completions { shell } => {
            clap_complete::generate(
                shell,
                &mut flags::command_definition(),
                "fwit",
                &mut std::io::stdout(),
            );
            Ok(())
        }
        #[cfg(unix)]
        CliCommand::Guard(flags) => std::process::exit(ab::run_guard(&flags)?),
        #[cfg(feature = "cluster")]
        CliCommand::Node(flags) => {
            runtime::block_on_multi_thread(fwit_cluster::serve::run_node(flags))
        }
    }
    .map(|()| ExitOutcome::Success)
}
