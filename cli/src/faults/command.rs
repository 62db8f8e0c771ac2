//! Runs a command with `sh -c`, for a limited time.

use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use fwit_engine::environment::FAULT_MAX;
use tokio::process::Child;
use tokio::time::timeout;

use crate::terminal;

/// Time limit of a command.
const COMMAND_TIMEOUT: Duration = Duration::from_micros(FAULT_MAX.0);
/// How much of the end of the output is read, bytes.
const END: i64 = 2_000;
/// Most characters of the output that are shown.
const WORDS_MAX: usize = 100;

/// The processes of a command. They are killed when this is dropped before the command has ended.
struct Group(Option<u32>);

impl Drop for Group {
    fn drop(&mut self) {
        self.0.into_iter().for_each(kill_group);
    }
}

/// Kills the processes of the command with this id.
pub fn kill_group(id: u32) {
    #[cfg(unix)]
    if let Some(group) = i32::try_from(id).ok().and_then(rustix::process::Pid::from_raw) {
        // If it has ended in the meantime, there is nothing to kill.
        let _ = rustix::process::kill_process_group(group, rustix::process::Signal::KILL);
    }
}

/// The command, with a process group of its own, so that Ctrl-C does not end it.
fn shell(text: &str) -> Command {
    let mut command = Command::new("sh");
    command.arg("-c").arg(text).stdin(Stdio::null());
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    command
}

/// A command that was started. What it leaves in the background goes on after its end, such as a
/// node that it has started.
pub struct RunningCommand {
    child: Child,
    group: Group,
    output: File,
}

fn not_started(error: &std::io::Error) -> String {
    format!("the command can't be started: {error}")
}

impl RunningCommand {
    pub fn spawn(text: &str) -> Result<RunningCommand, String> {
        let spawn = || {
            // A file, because a pipe would end with this program, and with it what writes to it.
            let output = tempfile::tempfile()?;
            let mut command = shell(text);
            command.stdout(output.try_clone()?).stderr(output.try_clone()?);
            let child = tokio::process::Command::from(command).spawn()?;
            Ok(RunningCommand { group: Group(child.id()), child, output })
        };
        spawn().map_err(|error| not_started(&error))
    }

    /// The id of its process group.
    pub fn id(&self) -> Option<u32> {
        self.group.0
    }

    /// # Errors
    /// When it fails or takes too long, with the last line of its output.
    pub async fn wait(mut self) -> Result<(), String> {
        let Ok(ended) = timeout(COMMAND_TIMEOUT, self.child.wait()).await else {
            drop(self.group);
            let _ = self.child.wait().await;
            return Err(format!("the command did not end within {} s", COMMAND_TIMEOUT.as_secs()));
        };
        self.group.0 = None;
        match ended {
            Ok(status) if status.success() => Ok(()),
            Ok(status) => Err(failed(status, &last_line(&mut self.output))),
            Err(error) => Err(not_started(&error)),
        }
    }
}

/// Starts a command whose end nobody waits for.
pub fn start(text: &str) {
    if let Err(error) = shell(text).stdout(Stdio::null()).stderr(Stdio::null()).spawn() {
        terminal::tell(&format!("fwit: a fault stays: {error}"));
    }
}

/// Checks a command's syntax, without running it.
pub fn check(text: &str) -> Result<(), String> {
    let output = Command::new("sh").arg("-n").arg("-c").arg(text).stdin(Stdio::null()).output();
    let output = output.map_err(|error| format!("sh can't be started: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    Err(terminal::clean(String::from_utf8_lossy(&output.stderr).trim()))
}

fn failed(status: ExitStatus, line: &str) -> String {
    let how = status.code().map_or_else(|| status.to_string(), |code| format!("exit code {code}"));
    let colon = if line.is_empty() { "" } else { ": " };
    format!("the command failed ({how}){colon}{line}")
}

fn last_line(output: &mut File) -> String {
    let mut end = Vec::new();
    let length = output.seek(SeekFrom::End(0)).unwrap_or_default();
    let from = length.saturating_sub(END.unsigned_abs());
    let _ = output.seek(SeekFrom::Start(from)).and_then(|_| output.read_to_end(&mut end));
    let text = String::from_utf8_lossy(&end);
    let line = text.lines().rfind(|line| !line.trim().is_empty()).unwrap_or_default();
    terminal::clean(line.trim()).chars().take(WORDS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;
    use crate::native::here;

    async fn run(text: &str) -> Result<(), String> {
        RunningCommand::spawn(text)?.wait().await
    }

    #[test]
    fn a_failure_has_the_code_and_the_last_line() {
        let run = |text: &'static str| here(run(text)).unwrap();
        assert_eq!(run("echo fine"), Ok(()));
        let message =
            run("echo first; echo 'No such container: n1' >&2; echo; exit 3").unwrap_err();
        assert_eq!(message, "the command failed (exit code 3): No such container: n1");
        assert_eq!(run("exit 1").unwrap_err(), "the command failed (exit code 1)");
        let long = run("head -c 100000 /dev/zero | tr '\\0' x; false").unwrap_err();
        assert!(long.len() < 200, "{long}");
    }

    #[test]
    fn a_command_ends_with_the_run_and_what_it_left_in_the_background_goes_on() {
        let folder = tempfile::TempDir::new().unwrap();
        let (begun, ended) = (folder.path().join("begun"), folder.path().join("ended"));
        let until = |holds: &dyn Fn() -> bool| {
            let deadline = Instant::now() + Duration::from_secs(30);
            while !holds() {
                assert!(Instant::now() < deadline, "it takes too long");
                std::thread::yield_now();
            }
        };
        // `exec`: the process that is looked for is the one that waits.
        let text = format!("echo $$ > {}; exec sleep 1000", begun.display());
        here(async {
            let task = tokio::spawn(async move { run(&text).await });
            while !std::fs::read_to_string(&begun).is_ok_and(|text| text.ends_with('\n')) {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
            drop(task);
        })
        .unwrap();
        let id: i32 = std::fs::read_to_string(&begun).unwrap().trim().parse().unwrap();
        let is_there = || {
            let state = std::fs::read_to_string(format!("/proc/{id}/stat")).unwrap_or_default();
            !state.is_empty() && !state.contains(") Z ")
        };
        until(&|| !is_there());
        let text =
            format!("(while ! [ -e {0}.go ]; do sleep 0.01; done; echo > {0}) &", ended.display());
        here(run(&text)).unwrap().unwrap();
        std::fs::write(format!("{}.go", ended.display()), "").unwrap();
        until(&|| ended.exists());
    }
}
