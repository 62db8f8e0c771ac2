//! Runs a command to completion, with a time limit and without standard input.

mod groups;
mod outcome;
mod output;
mod panics;

use std::process::{Command, Stdio};
use std::sync::mpsc::RecvTimeoutError;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use fwit_process::{GroupSignal, signal_process_group};

pub use self::groups::{
    STOP_GRACE_PERIOD, install_signal_handler, is_stop_requested, spawn_in_process_group,
    wait_and_unregister, wait_or_kill,
};
pub use self::outcome::CommandOutcome;
pub use self::output::{OutputTail, read_output_lines};
use self::panics::PanicMessages;

/// On two cores with empty caches, the longest command takes a third of this.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(90 * 60);

/// After a command has ended, how long to wait for more output if another process still holds the
/// pipe.
const OUTPUT_DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

/// Interval of the "still runs" message while a command prints nothing.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(20);

/// Runs a command to completion. Calls `on_line` with each line that it prints, and with `None`
/// after each second without output.
///
/// # Errors
/// If it cannot be started, exceeds [`COMMAND_TIMEOUT`], or this process receives a stop signal. A
/// command that fails is not an error: its [`CommandOutcome`] has `success` set to `false`.
pub fn run_command(
    command: &mut Command,
    on_line: impl FnMut(Option<&str>),
) -> Result<CommandOutcome> {
    run_with_timeout(COMMAND_TIMEOUT, command, on_line)
}

fn run_with_timeout(
    timeout: Duration,
    command: &mut Command,
    mut on_line: impl FnMut(Option<&str>),
) -> Result<CommandOutcome> {
    let name = format_command(command);
    let started = Instant::now();
    let mut child = spawn_in_process_group(
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()),
    )
    .with_context(|| format!("cannot start `{name}`"))?;
    let lines = read_output_lines(&mut child);
    let mut tail = OutputTail::default();
    let mut panics = PanicMessages::default();
    let mut ended_at = None;
    let mut timed_out = false;
    loop {
        match lines.recv_timeout(Duration::from_secs(1)) {
            Ok(line) => {
                on_line(Some(&line));
                panics.read_line(&line);
                tail.push(line);
            }
            Err(RecvTimeoutError::Disconnected) => break,
            Err(RecvTimeoutError::Timeout) => on_line(None),
        }
        if started.elapsed() > timeout && !timed_out {
            timed_out = true;
            signal_process_group(child.id(), GroupSignal::Kill);
        }
        if ended_at.is_none() && !matches!(child.try_wait(), Ok(None)) {
            ended_at = Some(Instant::now());
        }
        if ended_at.is_some_and(|ended: Instant| ended.elapsed() > OUTPUT_DRAIN_TIMEOUT) {
            break;
        }
    }
    let status =
        wait_and_unregister(&mut child).with_context(|| format!("lost sight of `{name}`"))?;
    if is_stop_requested() {
        bail!("stopped");
    }
    if timed_out {
        bail!(
            "`{name}` was killed after {} s; its last line: {}",
            timeout.as_secs(),
            tail.lines().last().unwrap_or_default()
        );
    }
    Ok(CommandOutcome {
        success: status.success(),
        status: status.to_string(),
        elapsed: started.elapsed(),
        tail,
        panics,
    })
}

/// Runs a command that must succeed. Shows its output, and a periodic message while there is none.
///
/// # Errors
/// As [`run_command`], and if the command fails. The error includes the line that explains why.
pub fn run_checked(command: &mut Command) -> Result<Duration> {
    let name = format_command(command);
    let started = Instant::now();
    let mut last_output = started;
    let outcome = run_command(command, |line| match line {
        Some(line) => {
            last_output = Instant::now();
            eprintln!("{line}");
        }
        None if last_output.elapsed() >= HEARTBEAT_INTERVAL => {
            last_output = Instant::now();
            eprintln!("... {} and `{name}` still runs", format_minutes(started.elapsed()));
        }
        None => {}
    })?;
    if !outcome.success {
        bail!("`{name}` failed: {}", outcome.failure_reason());
    }
    Ok(outcome.elapsed)
}

/// Like [`run_checked`], but prints the command line first.
pub fn echo_and_run(command: &mut Command) -> Result<()> {
    eprintln!("$ {}", format_command(command));
    run_checked(command).map(drop)
}

/// Formats a duration: 75 s become `1:15 min`.
pub fn format_minutes(time: Duration) -> String {
    format!("{}:{:02} min", time.as_secs() / 60, time.as_secs() % 60)
}

/// The standard output of a short command; `None` if it is missing or fails.
pub fn capture_stdout(command: &mut Command) -> Option<String> {
    let output = command.stdin(Stdio::null()).stderr(Stdio::null()).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// Formats a command as it would be typed in a shell.
pub fn format_command(command: &Command) -> String {
    let program = std::path::Path::new(command.get_program());
    let mut parts = vec![program.file_name().unwrap_or_default().to_string_lossy().into_owned()];
    parts.extend(command.get_args().map(|arg| arg.to_string_lossy().into_owned()));
    parts.join(" ")
}

#[cfg(unix)]
#[cfg(test)]
mod tests {
    use super::*;

    fn shell_command(script: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        command
    }

    #[test]
    fn captures_both_streams_and_reports_the_error_line() {
        let mut seen = Vec::new();
        let outcome = run_command(
            &mut shell_command(
                "echo one; printf '\\033[31merror: two\\033[0m\\n' >&2; sleep 0; echo \
                        three; exit 3",
            ),
            |line| seen.extend(line.map(str::to_owned)),
        )
        .unwrap();
        assert_eq!(seen.len(), 3);
        assert!(!outcome.success);
        assert_eq!(outcome.failure_reason(), "error: two (exit status: 3)");
    }

    #[test]
    fn failure_repeats_a_panic_from_early_in_the_output() {
        let script = "echo 'thread a panicked at a.rs:1:2:'; echo 'left: 1'; \
                      echo 'stack backtrace:'; seq 100; echo 'error: test failed'; exit 101";
        assert_eq!(
            run_command(&mut shell_command(script), |_| ()).unwrap().failure_reason(),
            "error: test failed (exit status: 101)\nthread a panicked at a.rs:1:2:\nleft: 1"
        );
    }

    #[test]
    fn failure_without_output_reports_the_exit_status() {
        assert_eq!(
            run_command(&mut shell_command("exit 7"), |_| ()).unwrap().failure_reason(),
            "exit status: 7"
        );
    }

    #[test]
    fn hanging_command_is_killed_after_the_timeout() {
        let error = run_with_timeout(
            Duration::ZERO,
            &mut shell_command("echo here; exec sleep 1000"),
            |_| (),
        )
        .unwrap_err();
        assert!(error.to_string().contains("killed after 0 s"), "{error}");
    }

    #[test]
    fn callback_is_called_while_a_command_is_silent() {
        // The command exits only after the callback has been called without a line, because the
        // callback writes to the pipe.
        let fifo = std::env::temp_dir().join(format!("fwit-quiet-{}", std::process::id()));
        let created = Command::new("mkfifo").arg(&fifo).status().unwrap();
        assert!(created.success());
        let mut quiet = 0;
        let outcome =
            run_command(&mut shell_command(&format!("read line < {}", fifo.display())), |line| {
                if line.is_none() && quiet == 0 {
                    quiet += 1;
                    std::fs::write(&fifo, "go\n").unwrap();
                }
            });
        std::fs::remove_file(&fifo).unwrap();
        assert!(outcome.unwrap().success && quiet == 1);
    }

    #[test]
    fn does_not_wait_for_detached_grandchildren() {
        // In its own session, where signals to the group don't reach it.
        let script = "setsid sleep 30 & echo $!";
        let mut left = String::new();
        let outcome = run_command(&mut shell_command(script), |line| left.extend(line)).unwrap();
        assert!(outcome.success && outcome.elapsed < Duration::from_secs(30));
        let _ = Command::new("kill").arg(left).status();
    }

    #[test]
    fn error_names_the_missing_program() {
        let error = run_checked(&mut Command::new("fwit-no-such-program")).unwrap_err();
        assert!(format!("{error:#}").contains("fwit-no-such-program"), "{error:#}");
    }
}
