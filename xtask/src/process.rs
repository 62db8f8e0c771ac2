//! Runs a command to completion, with a time limit and without standard input.

use std::collections::VecDeque;
use std::io::{BufRead as _, BufReader, Read};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use std::{fmt, iter, thread};

use anyhow::{Context as _, Result, bail};
use fwit_process::{GroupSignal, signal_process_group, use_new_process_group};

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
pub(crate) fn echo_and_run(command: &mut Command) -> Result<()> {
    eprintln!("$ {}", format_command(command));
    run_checked(command).map(drop)
}

/// Formats a duration: 75 s become `1:15 min`.
pub(crate) fn format_minutes(time: Duration) -> String {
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

/// The outcome of a command.
#[derive(Debug)]
pub struct CommandOutcome {
    pub success: bool,
    /// "exit status: 1" or the like.
    status: String,
    /// Wall time.
    elapsed: Duration,
    pub tail: OutputTail,
    panics: PanicMessages,
}

impl CommandOutcome {
    /// The line that best explains why the command failed: its last error, otherwise its last line.
    /// Panics follow on their own lines, because Cargo's error does not say which assertion failed.
    pub(crate) fn failure_reason(&self) -> String {
        let plain = |line: &str| anstream::adapter::strip_str(line).to_string().trim().to_owned();
        let lines: Vec<String> =
            self.tail.lines().map(plain).filter(|line| !line.is_empty()).collect();
        let reason = lines.iter().rfind(|line| is_error_line(line)).or(lines.last());
        let reason =
            reason.map_or_else(|| self.status.clone(), |line| format!("{line} ({})", self.status));
        Vec::from_iter(iter::once(reason).chain(self.panics.lines().map(plain))).join("\n")
    }
}

/// Whether a line reports an error of cargo, rustc, the test harness or a Rust program. Their
/// output is the only source of the reason.
fn is_error_line(line: &str) -> bool {
    ["error:", "error[", "Error"].iter().any(|start| line.starts_with(start))
        || line.contains("FAILED")
        || line.contains("panicked at")
}

/// Number of lines of a command's output that are kept for its error.
const MAX_TAIL_LINES: usize = 40;

/// The last lines of standard output and standard error, in the order of their arrival. It is
/// displayed with one line each.
#[derive(Debug, Default)]
pub struct OutputTail(VecDeque<String>);

impl OutputTail {
    /// Appends a line, and drops the oldest beyond [`MAX_TAIL_LINES`].
    pub(crate) fn push(&mut self, line: String) {
        if self.0.len() == MAX_TAIL_LINES {
            self.0.pop_front();
        }
        self.0.push_back(line);
    }

    fn lines(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }
}

impl fmt::Display for OutputTail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Vec::from_iter(self.lines()).join("\n"))
    }
}

/// Takes the child's piped standard output and standard error, and returns the lines of both. The
/// channel disconnects when both have ended.
pub(crate) fn read_output_lines(child: &mut Child) -> mpsc::Receiver<String> {
    let (sender, lines) = mpsc::channel();
    if let Some(out) = child.stdout.take() {
        forward_lines(out, sender.clone());
    }
    if let Some(err) = child.stderr.take() {
        forward_lines(err, sender);
    }
    lines
}

/// Sends each line of a stream to a channel, from a thread that ends with the stream.
fn forward_lines(stream: impl Read + Send + 'static, lines: mpsc::Sender<String>) {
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

/// The location, and the three lines of a failed `assert_eq!`.
const MAX_LINES_PER_PANIC: usize = 4;
const MAX_LINES: usize = 5 * MAX_LINES_PER_PANIC;
/// An assertion may print a whole run.
const MAX_LINE_CHARS: usize = 800;

/// The first panics, each with its location and the start of its message.
#[derive(Debug, Default)]
struct PanicMessages {
    lines: Vec<String>,
    /// How many more lines of the current panic may be kept.
    remaining_lines: usize,
}

impl PanicMessages {
    fn read_line(&mut self, line: &str) {
        if line.contains("panicked at") {
            self.remaining_lines = MAX_LINES_PER_PANIC;
        } else if self.remaining_lines > 0 && ends_message(line) {
            self.remaining_lines = 0;
        }
        if self.remaining_lines == 0 || self.lines.len() == MAX_LINES {
            return;
        }
        self.remaining_lines -= 1;
        self.lines.push(line.chars().take(MAX_LINE_CHARS).collect());
    }

    fn lines(&self) -> impl Iterator<Item = &str> {
        self.lines.iter().map(String::as_str)
    }
}

/// A message is followed by its backtrace, a hint on `RUST_BACKTRACE`, or an empty line.
fn ends_message(line: &str) -> bool {
    line.is_empty() || line.to_lowercase().contains("backtrace")
}

/// How long a program may take to stop after it was asked to.
pub(crate) const STOP_GRACE_PERIOD: Duration = Duration::from_secs(10);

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

/// Starts a command in its own process group, which is stopped when this process receives a signal.
/// Wait for it with [`wait_and_unregister`].
///
/// A signal to this process stops all groups: they get SIGTERM, then SIGKILL after
/// [`STOP_GRACE_PERIOD`] or on a second signal.
pub(crate) fn spawn_in_process_group(command: &mut Command) -> std::io::Result<Child> {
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
fn wait_and_unregister(child: &mut Child) -> std::io::Result<ExitStatus> {
    let status = child.wait();
    lock_process_groups().retain(|group| *group != child.id());
    status
}

/// Waits for a child of [`spawn_in_process_group`] that was asked to stop, and kills its group
/// after `timeout`. Returns whether it exited on its own.
pub(crate) fn wait_or_kill(child: &mut Child, timeout: Duration) -> bool {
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
    // The status of a program that was asked to stop is of no interest.
    let _ = wait_and_unregister(child);
    exited
}

fn lock_process_groups() -> MutexGuard<'static, Vec<u32>> {
    PROCESS_GROUPS.lock().unwrap_or_else(PoisonError::into_inner)
}

fn signal_all_groups(signal: GroupSignal) {
    for group in lock_process_groups().iter() {
        signal_process_group(*group, signal);
    }
}

#[cfg(unix)]
#[cfg(test)]
mod tests {
    use std::io::Read as _;
    use std::process::Stdio;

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

    #[test]
    fn a_program_that_does_not_stop_is_killed_with_its_children() {
        let mut command = fwit_process::shell_command("sleep 1000 & wait");
        let mut child = spawn_in_process_group(command.stdout(Stdio::piped())).unwrap();
        let mut out = child.stdout.take().unwrap();
        assert!(!wait_or_kill(&mut child, Duration::ZERO));
        // The pipe is closed only when the grandchild has ended too.
        assert_eq!(out.read(&mut [0]).unwrap(), 0);
    }
}
