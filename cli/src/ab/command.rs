//! Runs a command of `--load`, `--ready` or `--prepare` to its end.

use std::fs::{self, File};
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, ensure};
use tempfile::TempDir;

use super::guard;
use super::output::{OutputReader, PeriodOutput};
use crate::interrupt::Interrupt;
use crate::terminal;

/// Lines of output that an error shows, and the most bytes that are read for them.
const LAST_LINES: usize = 15;
const LAST_BYTES: u64 = 4_096;

/// The most output of one command, bytes.
const OUTPUT_MAX: u64 = 1 << 30;

const BETWEEN_LOOKS: Duration = Duration::from_millis(20);

/// The files that may have a command's numbers, in the order in which they are tried.
const OUTPUTS: [&str; 3] = ["result", "out", "err"];

/// What a command wrote.
pub struct Output(TempDir);

/// Runs the command in this folder. Its processes end with it, or with this program.
pub fn run(
    command: &str,
    variables: &[(&str, String)],
    timeout: Duration,
    interrupt: &Interrupt,
) -> Result<Output> {
    let output =
        Output(TempDir::with_prefix("fwit-load-").context("cannot make a temporary folder")?);
    let [result, out, err] = OUTPUTS.map(|name| output.0.path().join(name));
    let mut guard = guard::command(command, &output.0.path().join("data"))?;
    guard.envs(variables.iter().cloned()).env("FWIT_RESULT", &result);
    let mut guard = guard.stdout(File::create(&out)?).stderr(File::create(&err)?).spawn()?;
    let began = Instant::now();
    let mut wait = || loop {
        let status = guard.try_wait()?;
        let size: u64 =
            [&result, &out, &err].iter().flat_map(fs::metadata).map(|file| file.len()).sum();
        ensure!(size <= OUTPUT_MAX, "it wrote more than 1 GB. Let it print a summary");
        if let Some(status) = status {
            ensure!(status.success(), "it ended with {status}");
            return Ok(());
        }
        ensure!(!interrupt.is_asked(), "it was stopped");
        ensure!(began.elapsed() < timeout, "it took more than {} s (--timeout)", timeout.as_secs());
        thread::sleep(BETWEEN_LOOKS);
    };
    let ended = wait();
    // This closes the guard's input, which ends the command.
    guard.wait()?;
    ended.map_err(|error| output.explain(&error))?;
    Ok(output)
}

impl Output {
    /// Reads the result file if the command wrote one. Otherwise it reads standard output, and then
    /// standard error.
    pub fn read(&self, reader: &OutputReader) -> Result<PeriodOutput> {
        let [result, out, err] =
            OUTPUTS.map(|name| fs::read(self.0.path().join(name)).unwrap_or_default());
        let outputs: &[&[u8]] = if result.is_empty() { &[&out, &err] } else { &[&result] };
        reader.read(outputs).map_err(|error| self.explain(&error))
    }

    /// The reason in the first line, and the end of the output below it.
    fn explain(&self, error: &anyhow::Error) -> anyhow::Error {
        let ends: Vec<String> =
            OUTPUTS[1..].iter().filter_map(|name| last_lines(&self.0.path().join(name))).collect();
        match ends.as_slice() {
            [] => anyhow!("{error:#}\nIt printed nothing."),
            ends => anyhow!("{error:#}\nIts output ends with:\n{}", ends.join("\n")),
        }
    }
}

/// The end of a file, for an error message. `None` if it is empty.
pub fn last_lines(path: &Path) -> Option<String> {
    let (mut file, mut bytes) = (File::open(path).ok()?, Vec::new());
    file.seek(SeekFrom::Start(file.metadata().ok()?.len().saturating_sub(LAST_BYTES))).ok()?;
    file.take(LAST_BYTES).read_to_end(&mut bytes).ok()?;
    let lines: Vec<String> = String::from_utf8_lossy(&bytes).lines().map(terminal::clean).collect();
    (!lines.is_empty()).then(|| lines[lines.len().saturating_sub(LAST_LINES)..].join("\n"))
}
