//! `fwit`: serves the page, and does its work in the terminal and in CI. docs/cli.md is the manual.
//!
//! Owns: the command line, terminal output, the embedded page, exit codes.
//! Does not contain: figures, texts and comparisons, which are in the crates.
//! Tests: beside the code; tests/cli/ runs the program.

#[cfg(unix)]
mod ab;
mod about;
mod browsers;
mod capacity;
mod compare;
mod convert;
mod exit;
mod export;
mod faults;
mod files;
mod flags;
mod gate;
mod groups;
mod interrupt;
mod live;
mod metrics;
mod native;
mod open;
mod page;
mod periods;
mod progress;
mod protocol;
#[cfg(test)]
mod reference;
mod run;
mod serve;
mod show;
mod simulate;
mod terminal;

use std::process::ExitCode;

use anyhow::Result;
use clap::{CommandFactory as _, Parser as _};
use fwit_drive::DriveError;

use exit::Exit;
use flags::{Cli, Task};

fn main() -> ExitCode {
    match carry_out(Cli::parse().task) {
        Ok(exit) => exit.into(),
        Err(error) => {
            let stopped = matches!(error.downcast_ref(), Some(DriveError::Stopped));
            let text = format!("{error:#}");
            // The text may contain a file's name or content.
            let lines: Vec<String> = text.lines().map(terminal::clean).collect();
            let mark = terminal::Tone::Bad.paint("fwit:");
            terminal::tell(&format!("{mark} {}", lines.join("\n")));
            if stopped { Exit::Stopped.into() } else { ExitCode::FAILURE }
        }
    }
}

fn carry_out(task: Task) -> Result<Exit> {
    match task {
        Task::Run(flags) => return run::run(&flags),
        Task::Capacity(flags) => return capacity::carry_out(flags),
        Task::Experiment(flags) => return run::experiment(&flags),
        #[cfg(unix)]
        Task::Ab(flags) => return ab::carry_out(&flags),
        #[cfg(unix)]
        Task::Bisect(flags) => return ab::bisect(&flags),
        Task::Check(flags) => return run::check(&flags),
        Task::Serve(flags) => serve::serve(&flags),
        Task::Demo(flags) => serve::demo(&flags),
        Task::Gateway(flags) => serve::gateway(*flags),
        Task::Open(flags) => open::carry_out(&flags),
        Task::Plan(flags) => run::plan(&flags),
        Task::Protocol(flags) => protocol::carry_out(&flags),
        Task::Show(flags) => show::carry_out(&flags),
        Task::Compare(flags) => compare::carry_out(&flags),
        Task::Convert(flags) => convert::convert(&flags),
        Task::Report(flags) => convert::report(&flags),
        Task::Export(task) => export::carry_out(&task),
        Task::Completions { shell } => {
            clap_complete::generate(shell, &mut Cli::command(), "fwit", &mut std::io::stdout());
            Ok(())
        }
        #[cfg(unix)]
        Task::Guard(flags) => std::process::exit(ab::guard(&flags)?),
        Task::Node(flags) => serve::until_done(fwit_cluster::serve::run(flags)),
    }
    .map(|()| Exit::Done)
}
