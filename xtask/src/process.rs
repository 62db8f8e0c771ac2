//! Runs, monitors and stops child processes.
//!
//! Every command gets its own process group and no stdin. A signal to this process stops all
//! groups: they get SIGTERM, then SIGKILL after [`STOP_GRACE_PERIOD`] or on a second signal.

use std::collections::VecDeque;
use std::io::{BufRead as _, BufReader, Read};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use fwit_process::{GroupSignal, signal_process_group, use_new_process_group};

/// How long a program may take to stop after it was asked to.
pub const STOP_GRACE_PERIOD: Duration = Duration::from_secs(10);

/// On two cores with empty caches, the longest command takes a third of this.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(90 * 60);

/// After a command has ended, how long to wait for more output if another process still holds the
/// pipe.
const OUTPUT_DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

/// Interval of the "still runs" message while a command prints nothing.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(20);

/// Number of lines of a command's output that are kept for its error.
const MAX_TAIL_LINES: usize = 40;

static STOP_REQUESTED: AtomicBool = AtomicBool::new(false);
static PROCESS_GROUPS: Mutex<Vec<u32>> = Mutex::new(Vec::new());

/// Whether a signal has asked this process to stop.
pub fn is_stop_requested() -> bool {
    STOP_REQUESTED.load(Ordering::SeqCst)
}

/// Installs a handler for SIGINT, SIGTERM and SIGHUP that stops the running commands, and then lets
/// this process exit cleanly.
///
/// # Errors
/// If the system rejects the handler, or one is already installed.
pub fn install_signal_handler() -> Result<()> {
    ctrlc::set_handler(|| {
        let is_repeated = STOP_REQUESTED.swap(true, Ordering::SeqCst);
        signal_all_groups(if is_repeated { GroupSignal::Kill } else { GroupSignal::Terminate });
        if !is_repeated {
            thread::spawn(|| {
                thread::sleep(STOP_GRACE_PERIOD);
                signal_all_groups(GroupSignal::Kill);
            });
        }
    })
    .context("cannot watch for Ctrl-C")
}

/// The outcome of a command.
#[derive(Debug)]
pub struct CommandOutcome {
    pub success: bool,
    /// "exit status: 1" or the like.
    pub status: String,
    /// Wall time.
    pub elapsed: Duration,
    /// The last lines of standard output and standard error, in the order of their arrival.
    pub tail: VecDeque<String>,
}

impl CommandOutcome {
    /// The line that best explains why the command failed: its last error, otherwise its last line.
    pub fn failure_reason(&self) -> String {
        let plain = |line: &String| strip_ansi_codes(line).trim().to_owned();
        let lines: Vec<String> =
            self.tail.iter().map(plain).filter(|line| !line.is_empty()).collect();
        let is_error_line = |line: &&String| {
            line.starts_with("error:")
                || line.starts_with("error[")
                || line.contains("FAILED")
                || line.starts_with("Error")
                || line.contains("panicked at")
        };
        let reason = lines.iter().rfind(is_error_line).or(lines.last());
        reason.map_or_else(|| self.status.clone(), |line| format!("{line} ({})", self.status))
    }
}

/// Runs a command to completion. Calls `on_line` with each line that it prints, and with `None`
/// after each second without output.
///
/// # Errors
/// If it cannot be started, takes longer than 90 minutes, or this process receives a stop signal. A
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
    let (sender, lines) = mpsc::channel();
    if let Some(out) = child.stdout.take() {
        forward_lines(out, sender.clone());
    }
    if let Some(err) = child.stderr.take() {
        forward_lines(err, sender);
    }
    let mut tail = VecDeque::new();
    let mut ended_at = None;
    let mut timed_out = false;
    loop {
        match lines.recv_timeout(Duration::from_secs(1)) {
            Ok(line) => {
                on_line(Some(&line));
                push_tail_line(&mut tail, line);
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
        if ended_at.is_some_and(|outcome: Instant| outcome.elapsed() > OUTPUT_DRAIN_TIMEOUT) {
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
            tail.back().map_or("", |line| line)
        );
    }
    Ok(CommandOutcome {
        success: status.success(),
        status: status.to_string(),
        elapsed: started.elapsed(),
        tail,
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

/// Starts a command in its own process group, which is stopped when this process receives a signal.
/// Wait for it with [`wait_and_unregister`].
pub fn spawn_in_process_group(command: &mut Command) -> std::io::Result<Child> {
    use_new_process_group(command);
    // Hold the lock while spawning, so that a signal sees either no process or a registered one.
    let mut groups = lock_process_groups();
    if is_stop_requested() {
        return Err(std::io::Error::other("stopped"));
    }
    let child = command.spawn()?;
    groups.push(child.id());
    Ok(child)
}

/// Waits for a child of [`spawn_in_process_group`] to exit.
pub fn wait_and_unregister(child: &mut Child) -> std::io::Result<ExitStatus> {
    let status = child.wait();
    lock_process_groups().retain(|group| *group != child.id());
    status
}

/// Waits for a child of [`spawn_in_process_group`] that was asked to stop, and kills its group
/// after `timeout`. Returns whether it exited on its own.
pub fn wait_or_kill(child: &mut Child, timeout: Duration) -> bool {
    let deadline = Instant::now() + timeout;
    let mut exited = true;
    while matches!(child.try_wait(), Ok(None)) {
        if Instant::now() >= deadline {
            exited = false;
            signal_process_group(child.id(), GroupSignal::Kill);
            break;
        }
        thread::sleep(Duration::from_millis(10));
    }
    let _ = wait_and_unregister(child);
    exited
}

/// Sends each line of a stream to a channel, from a thread that ends with the stream.
pub fn forward_lines(stream: impl Read + Send + 'static, lines: mpsc::Sender<String>) {
    thread::spawn(move || {
        let mut stream = BufReader::new(stream);
        let mut line = Vec::new();
        while matches!(stream.read_until(b'\n', &mut line), Ok(n) if n > 0) {
            let text = String::from_utf8_lossy(&line).trim_end_matches(['\n', '\r']).to_owned();
            line.clear();
            // Keep reading even without a receiver: a full pipe would block the child.
            let _ = lines.send(text);
        }
    });
}

/// Appends a line, and drops the oldest beyond [`MAX_TAIL_LINES`].
pub fn push_tail_line(tail: &mut VecDeque<String>, line: String) {
    if tail.len() == MAX_TAIL_LINES {
        tail.pop_front();
    }
    tail.push_back(line);
}

/// Formats a command as it would be typed in a shell.
pub fn format_command(command: &Command) -> String {
    let program = std::path::Path::new(command.get_program());
    let mut parts = vec![program.file_name().unwrap_or_default().to_string_lossy().into_owned()];
    parts.extend(command.get_args().map(|arg| arg.to_string_lossy().into_owned()));
    parts.join(" ")
}

fn lock_process_groups() -> MutexGuard<'static, Vec<u32>> {
    PROCESS_GROUPS.lock().unwrap_or_else(PoisonError::into_inner)
}

fn signal_all_groups(signal: GroupSignal) {
    for group in lock_process_groups().iter() {
        signal_process_group(*group, signal);
    }
}

fn strip_ansi_codes(line: &str) -> String {
    let mut plain = String::with_capacity(line.len());
    let mut rest = line;
    while let Some((before, after)) = rest.split_once("\x1b[") {
        plain.push_str(before);
        rest = after.find(|c: char| c.is_ascii_alphabetic()).map_or("", |end| &after[end + 1..]);
    }
    plain + rest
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

    #[test]
    fn a_program_that_does_not_stop_is_killed_with_its_children() {
        let mut command = shell_command("sleep 1000 & wait");
        let mut child = spawn_in_process_group(command.stdout(Stdio::piped())).unwrap();
        let mut out = child.stdout.take().unwrap();
        assert!(!wait_or_kill(&mut child, Duration::ZERO));
        // The pipe is closed only when the grandchild has ended too.
        assert_eq!(out.read(&mut [0]).unwrap(), 0);
    }
}
