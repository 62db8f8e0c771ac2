//! End-to-end tests of the `fwit` binary. They form one test program, so that their waits overlap.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

mod ab;
mod benchmark;
mod broken_server;
mod checks;
mod ci_reports;
mod client_certificates;
#[cfg(unix)]
mod connections;
mod contract;
#[cfg(unix)]
mod curl;
mod data_files;
mod failed_requests;
mod faults;
mod flow_loads;
mod flows;
#[cfg(unix)]
mod folders;
mod help;
mod insi;
#[cfg(unix)]
mod interruptions;
mod irregular_folders;
mod k6_verdicts;
mod manual_examples;
mod native;
#[cfg(unix)]
mod native_engine;
mod other_pages;
#[cfg(unix)]
mod output_files;
mod own_api;
mod own_outputs;
mod parts;
mod pem;
#[cfg(unix)]
mod recipes;
#[cfg(unix)]
mod secrets;
mod server_log;
mod settings;
mod shell;
mod stickiness;
mod summaries;
#[cfg(unix)]
mod sweeps;
mod url_lists;
mod urls;

use std::path::Path;
use std::process::{Command, Stdio};

/// A command that runs `fwit` with these arguments in this folder.
fn fwit_command(folder: impl AsRef<Path>, args: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_fwit"));
    // Tests that run on GitHub must not write a summary there.
    command.args(args).current_dir(folder).env_remove("GITHUB_STEP_SUMMARY").stdin(Stdio::null());
    command
}

/// What a command has printed, with all white space as single spaces.
#[derive(Debug)]
struct Printed {
    code: i32,
    text: String,
}

/// Runs a command line with shell quoting.
fn run_line(folder: &Path, line: &str) -> Printed {
    let args = shell_words::split(line).unwrap();
    let output =
        fwit_command(folder, &Vec::from_iter(args.iter().map(String::as_str))).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    Printed {
        code: output.status.code().unwrap(),
        text: Vec::from_iter(text.split_whitespace()).join(" "),
    }
}

/// The rows of a file of `--log`, each by the names of the columns.
fn read_request_log(path: &Path) -> Vec<std::collections::HashMap<String, String>> {
    csv::Reader::from_path(path).unwrap().deserialize().map(Result::unwrap).collect()
}
