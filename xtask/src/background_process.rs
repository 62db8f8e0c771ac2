//! A program that runs in the background until it is stopped.
//!
//! The program must exit when its standard input is closed. This process holds the other end of
//! that pipe, so the program also exits if this process is killed.

use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};

use crate::process::{self, OutputTail};

/// Interval between checks for a stop signal while waiting.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A program that runs until it is stopped or dropped.
#[derive(Debug)]
pub struct BackgroundProcess {
    /// The program's name for messages: "the cluster".
    label: &'static str,
    child: Child,
    stdin: Option<ChildStdin>,
    lines: Receiver<String>,
    tail: OutputTail,
}

impl BackgroundProcess {
    /// Starts a command and reads its output until `on_line` reports that it is ready.
    ///
    /// # Errors
    /// If the program is missing, exits before it is ready (the error has its last lines), is not
    /// ready within `timeout`, or prints a line that `on_line` rejects, or if this process receives
    /// a stop signal. The program is stopped in each case.
    pub fn start_and_wait_until_ready(
        label: &'static str,
        command: &mut Command,
        timeout: Duration,
        mut on_line: impl FnMut(&str) -> Result<bool>,
    ) -> Result<Self> {
        let name = process::format_command(command);
        let mut child = process::spawn_in_process_group(
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()),
        )
        .with_context(|| format!("cannot start {}", command.get_program().to_string_lossy()))?;
        let stdin = child.stdin.take();
        let lines = process::read_output_lines(&mut child);
        let mut service = Self { label, child, stdin, lines, tail: OutputTail::default() };
        let deadline = Instant::now() + timeout;
        loop {
            let remaining = deadline.saturating_duration_since(Instant::now());
            match service.lines.recv_timeout(remaining.min(POLL_INTERVAL)) {
                Ok(line) => {
                    let ready = on_line(&line).with_context(|| format!("{label} said `{line}`"));
                    service.tail.push(line);
                    if ready? {
                        return Ok(service);
                    }
                }
                Err(RecvTimeoutError::Timeout) if process::is_stop_requested() => bail!("stopped"),
                Err(RecvTimeoutError::Timeout) if !remaining.is_zero() => {}
                Err(RecvTimeoutError::Timeout) => {
                    let seconds = timeout.as_secs();
                    let log = service.log_tail();
                    bail!("`{name}` was not ready after {seconds} s; it said:\n{log}");
                }
                Err(RecvTimeoutError::Disconnected) => {
                    bail!("`{name}` ended before it was ready; it said:\n{}", service.log_tail());
                }
            }
        }
    }

    /// Waits up to `timeout` for the next line of the program's log. Returns `false` if the program
    /// has exited.
    pub(crate) fn poll_log_and_check_running(
        &mut self,
        timeout: Duration,
        on_line: impl FnOnce(&str),
    ) -> bool {
        match self.lines.recv_timeout(timeout) {
            Ok(line) => {
                on_line(&line);
                self.tail.push(line);
                true
            }
            Err(RecvTimeoutError::Timeout) => true,
            Err(RecvTimeoutError::Disconnected) => false,
        }
    }

    /// The last lines of the program's log.
    pub(crate) fn log_tail(&mut self) -> String {
        while let Ok(line) = self.lines.try_recv() {
            self.tail.push(line);
        }
        self.tail.to_string()
    }

    /// Stops the program and waits for it to exit.
    pub(crate) fn stop(mut self) -> Result<()> {
        if self.close_stdin_and_wait() {
            return Ok(());
        }
        let label = self.label;
        let seconds = process::STOP_GRACE_PERIOD.as_secs();
        bail!("{label} did not stop within {seconds} s and was killed:\n{}", self.log_tail())
    }

    fn close_stdin_and_wait(&mut self) -> bool {
        drop(self.stdin.take());
        process::wait_or_kill(&mut self.child, process::STOP_GRACE_PERIOD)
    }
}

impl Drop for BackgroundProcess {
    fn drop(&mut self) {
        self.close_stdin_and_wait();
    }
}
