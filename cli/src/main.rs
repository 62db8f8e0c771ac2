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
mod browsers;
mod capacity;
mod check;
mod checkpoint;
mod ci_reports;
mod compare;
mod convert;
#[cfg(feature = "cluster")]
mod demo;
#[cfg(feature = "cluster")]
mod demo_latency;
mod exit;
mod experiment;
mod experiment_secrets;
mod export;
mod faults;
mod file_groups;
mod files;
mod flags;
mod gate;
mod gateway;
mod inputs;
mod interrupt;
mod junit;
mod metrics;
mod native;
mod native_engine;
mod native_load;
mod node_probe;
mod open;
mod opened_runs;
mod page;
mod part;
mod part_outputs;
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
mod serve;
mod show;
mod simulate;
mod skipped_files;
mod start_error;
mod sweep;
mod targets;
mod terminal;
mod trial;
mod unavailable;
mod user_browser;
mod validation;

use std::process::ExitCode;

use anyhow::Result;

use self::exit::ExitOutcome;
use self::flags::CliCommand;
use crate::ci_reports::CiReports;
use crate::exit::ERROR_EXIT_CODE;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    let cli = flags::parse_command_line(std::env::args_os()).unwrap_or_else(|error| error.exit());
    let mut task = cli.task;
    let prepared = prepare_outputs(&mut task);
    let reports = CiReports::new(&task);
    let outcome = prepared
        .and_then(|()| reports.invalidate_earlier_files())
        .and_then(|()| run_with_request_log(task, &reports));
    let exit_code = match &outcome {
        Ok(exit) => exit.exit_code(),
        Err(error) if browsers::is_stopped_before_start(error) => {
            ExitOutcome::Interrupted.exit_code()
        }
        Err(_) => ERROR_EXIT_CODE,
    };
    let cause = outcome.inspect_err(print_error).err().map(|error| format!("{error:#}"));
    let errors = reports.finish(exit_code, cause.as_deref());
    errors.iter().for_each(print_error);
    ExitCode::from(if errors.is_empty() { exit_code } else { ERROR_EXIT_CODE })
}

fn print_error(error: &anyhow::Error) {
    // The text may contain a file's name or content.
    let lines = Vec::from_iter(
        format!("{error:#}").lines().map(terminal::replace_control_chars_with_spaces),
    );
    let prefix = terminal::TerminalTone::Bad.paint("fwit:");
    terminal::print_stderr_line(&format!("{prefix} {}", lines.join("\n")));
}

fn prepare_outputs(task: &mut CliCommand) -> Result<()> {
    path_conflicts::check_path_conflicts(task)?;
    let CliCommand::Run(flags) = task else { return Ok(()) };
    part_outputs::claim_output_names(flags)?;
    // A part's own name may be that of an input.
    path_conflicts::check_path_conflicts(task)
}

fn run_with_request_log(task: CliCommand, reports: &CiReports) -> Result<ExitOutcome> {
    let Some(log) = task.request_log().cloned() else { return run_subcommand(task, reports) };
    let outcome = run_subcommand(task, reports);
    let finished = log.finish();
    if let Ok(Some(warning)) = &finished {
        terminal::print_stderr_line(warning);
    }
    match (outcome, finished) {
        (Err(error), Err(of_log)) => Err(anyhow::anyhow!("{error:#}\n{of_log:#}")),
        (outcome, finished) => finished.and(outcome),
    }
}

fn run_subcommand(task: CliCommand, reports: &CiReports) -> Result<ExitOutcome> {
    match task {
        CliCommand::Run(flags) => return run::run_plan(flags, reports),
        CliCommand::Capacity(flags) => return capacity::run_capacity_search(flags, reports),
        CliCommand::Experiment(flags) => return experiment::run_experiment(flags, reports),
        #[cfg(unix)]
        CliCommand::Ab(flags) => return ab::run_ab(&flags, reports),
        #[cfg(unix)]
        CliCommand::Bisect(flags) => return ab::run_bisect(&flags, reports),
        #[cfg(not(unix))]
        CliCommand::Ab(_) | CliCommand::Guard(_) => {
            Err(unavailable::posix_shell_error("`fwit ab`"))
        }
        #[cfg(not(unix))]
        CliCommand::Bisect(_) => Err(unavailable::posix_shell_error("`fwit bisect`")),
        CliCommand::Check(flags) => return check::evaluate_saved_run_checks(&flags, reports),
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

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use clap::{Arg, Command};

    use crate::flags::command_definition;

    /// Checks the generated tables of the manual. `UPDATE_GOLDEN=1` writes them.
    fn assert_docs_table_current(page: &str, table: &str) {
        const GENERATED_MARKER: &str = "<!-- generated -->\n";
        let path = format!("{}/../docs/reference/{page}", env!("CARGO_MANIFEST_DIR"));
        let text = std::fs::read_to_string(&path).unwrap();
        let (before, old) = text.split_once(GENERATED_MARKER).unwrap();
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            std::fs::write(path, [before, GENERATED_MARKER, table].concat()).unwrap();
        } else {
            assert_eq!(old, table, "UPDATE_GOLDEN=1 cargo test --workspace the_manual_has");
        }
    }

    fn flag_table_row(flag: &Arg) -> String {
        let takes_value = flag.get_action().takes_values();
        let default = flag.get_default_values().first().filter(|_| takes_value);
        let default =
            default.map(|value| format!(" [default: {}]", value.display())).unwrap_or_default();
        let values: Vec<_> =
            flag.get_possible_values().iter().map(|v| v.get_name().to_owned()).collect();
        let values =
            if values.is_empty() { String::new() } else { format!(" [{}]", values.join(", ")) };
        let short = flag.get_short().map(|letter| format!("-{letter}, ")).unwrap_or_default();
        let help = flag
            .get_long_help()
            .or(flag.get_help())
            .map(ToString::to_string)
            .unwrap_or_default()
            .replace('<', "\\<")
            .replace('*', "\\*");
        let aliases = flag.get_visible_aliases().unwrap_or_default();
        let aliases = String::from_iter(aliases.iter().flat_map(|alias| [", `--", alias, "`"]));
        let cells = [format!("`{short}{flag}`{aliases}"), help + &values + &default];
        format!("| {} |\n", cells.map(|cell| cell.replace('|', "\\|")).join(" | "))
    }

    /// The visible commands below this one, each with its words after `fwit`.
    fn list_subcommands<'a>(parent: &'a Command, prefix: &str) -> Vec<(String, &'a Command)> {
        let mut commands = Vec::new();
        for command in
            parent.get_subcommands().filter(|c| !c.is_hide_set() && c.get_name() != "help")
        {
            let name = format!("{prefix}{}", command.get_name());
            let nested = list_subcommands(command, &format!("{name} "));
            commands.push((name, command));
            commands.extend(nested);
        }
        commands
    }

    fn visible_flags(command: &Command) -> impl Iterator<Item = &Arg> {
        command.get_arguments().filter(|flag| {
            !flag.is_hide_set() && !["help", "version"].contains(&flag.get_id().as_str())
        })
    }

    /// A flag that has the same help in several commands is described once, at the end.
    fn render_flag_reference(cli: &Command) -> String {
        let commands = list_subcommands(cli, "");
        let mut commands_by_row: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        for (name, command) in &commands {
            for flag in visible_flags(command) {
                commands_by_row.entry(flag_table_row(flag)).or_default().push(name);
            }
        }
        let mut text = String::new();
        let mut shared_rows = BTreeMap::new();
        for (name, command) in &commands {
            let mut own_rows = String::new();
            let mut shared_names = Vec::new();
            for flag in visible_flags(command) {
                let row = flag_table_row(flag);
                let users = &commands_by_row[&row];
                let Some(long) = flag.get_long().filter(|_| users.len() > 1) else {
                    own_rows += &row;
                    continue;
                };
                shared_names.push(format!("`--{long}`"));
                shared_rows
                    .insert((long, users), format!("{} {} |\n", row.trim_end(), users.join(", ")));
            }
            text += &format!("\n## fwit {name}\n\n{}.\n", command.get_about().unwrap());
            if !own_rows.is_empty() {
                text += &format!("\n| flag | meaning |\n| --- | --- |\n{own_rows}");
            }
            if !shared_names.is_empty() {
                text += &format!("\n[Shared flags](#shared-flags): {}.\n", shared_names.join(", "));
            }
        }
        text += "\n## Shared flags\n\n| flag | meaning | commands |\n| --- | --- | --- |\n";
        text.extend(shared_rows.into_values());
        text
    }

    #[test]
    fn the_manual_has_every_flag() {
        let mut cli = command_definition();
        cli.build();
        assert_docs_table_current("flags.md", &render_flag_reference(&cli));
    }

    #[test]
    fn the_manual_has_every_metric() {
        let row = |family: fwit_export::openmetrics::MetricFamily| {
            let labels = family.labels.join(", ");
            format!("| `{}` | {} | {labels} | {} |\n", family.name, family.kind.name(), family.help)
        };
        let rows = fwit_export::openmetrics::METRIC_FAMILIES.map(row).concat();
        assert_docs_table_current(
            "export.md",
            &format!("\n| name | type | labels | meaning |\n| --- | --- | --- | --- |\n{rows}"),
        );
    }
}
