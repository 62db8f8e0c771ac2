//! Runs a `--load`, `--ready` or `--prepare` command to completion.

use std::fs::{self, File};
use std::path::PathBuf;
use std::process::Child;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, ensure};
use tempfile::TempDir;

use super::guard;
use super::output::{BenchmarkOutputParser, ParsedBenchmarkOutput};
use super::tail::read_file_tail;
use crate::interrupt::InterruptFlag;

/// Output limit of one command.
const MAX_OUTPUT_BYTES: u64 = 1 << 30;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The command may write its metrics to this file, whose path is in `FWIT_RESULT`.
const RESULT_FILE: &str = "result";
const STDOUT_FILE: &str = "out";
const STDERR_FILE: &str = "err";

/// A temporary folder with a command's result file, standard output and standard error.
pub struct CommandOutputFolder(TempDir);

/// Runs the command in the current directory. Its child processes are terminated when it or `fwit`
/// exits.
pub fn run_shell_command(
    command: &str,
    variables: &[(&str, String)],
    timeout: Duration,
    interrupt: &InterruptFlag,
) -> Result<CommandOutputFolder> {
    let output = CommandOutputFolder(
        TempDir::with_prefix("fwit-load-").context("cannot make a temporary folder")?,
    );
    let mut guard = guard::wrap_in_guard_process(command, &output.path_of("data"))?;
    guard.envs(variables.iter().cloned()).env("FWIT_RESULT", output.path_of(RESULT_FILE));
    guard.stdout(File::create(output.path_of(STDOUT_FILE))?);
    guard.stderr(File::create(output.path_of(STDERR_FILE))?);
    let mut guard = guard.spawn()?;

    let outcome = wait_for_success(&mut guard, &output, timeout, interrupt);
    // Waiting closes the guard's standard input, which terminates the command.
    guard.wait()?;
    outcome.map_err(|error| output.append_tail_to_error(&error))?;
    Ok(output)
}

/// Polls until the command exits, exceeds a limit, or is interrupted.
fn wait_for_success(
    guard: &mut Child,
    output: &CommandOutputFolder,
    timeout: Duration,
    interrupt: &InterruptFlag,
) -> Result<()> {
    let started = Instant::now();
    loop {
        let status = guard.try_wait()?;
        ensure!(
            output.total_bytes() <= MAX_OUTPUT_BYTES,
            "it wrote more than 1 GB. Make it print a summary"
        );
        if let Some(status) = status {
            ensure!(status.success(), "it ended with {status}");
            return Ok(());
        }
        ensure!(!interrupt.is_interrupted(), "it was stopped");
        ensure!(
            started.elapsed() < timeout,
            "it took more than {} s (--timeout)",
            timeout.as_secs()
        );
        thread::sleep(POLL_INTERVAL);
    }
}

impl CommandOutputFolder {
    fn path_of(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn total_bytes(&self) -> u64 {
        let paths = [RESULT_FILE, STDOUT_FILE, STDERR_FILE].map(|name| self.path_of(name));
        paths.iter().flat_map(fs::metadata).map(|file| file.len()).sum()
    }

    /// Reads the result file if the command wrote one. Otherwise it reads standard output, and then
    /// standard error.
    pub fn parse_metrics(&self, reader: &BenchmarkOutputParser) -> Result<ParsedBenchmarkOutput> {
        let [result, out, err] = [RESULT_FILE, STDOUT_FILE, STDERR_FILE]
            .map(|name| fs::read(self.path_of(name)).unwrap_or_default());
        let outputs: &[&[u8]] = if result.is_empty() { &[&out, &err] } else { &[&result] };
        reader.parse_command_output(outputs).map_err(|error| self.append_tail_to_error(&error))
    }

    /// Returns an error with the reason in the first line and the tail of the output below it.
    fn append_tail_to_error(&self, error: &anyhow::Error) -> anyhow::Error {
        let tails: Vec<String> = [STDOUT_FILE, STDERR_FILE]
            .iter()
            .filter_map(|name| read_file_tail(&self.path_of(name)))
            .collect();
        match tails.as_slice() {
            [] => anyhow!("{error:#}\nIt printed nothing."),
            tails => anyhow!("{error:#}\nIts output ends with:\n{}", tails.join("\n")),
        }
    }
}
