//! Runs a command with `sh -c`, with a timeout.

use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use fwit_process::{GroupSignal, signal_process_group, use_new_process_group};
use tokio::process::Child;
use tokio::time::timeout;

use crate::terminal;

/// How much of the end of the output is read.
const TAIL_BYTES: u64 = 2_000;
/// Limit on the output that an error message shows.
const MAX_MESSAGE_CHARS: usize = 100;

/// Kills a command's process group when dropped, unless the command has already exited.
struct KillGroupOnDrop(Option<u32>);

impl Drop for KillGroupOnDrop {
    fn drop(&mut self) {
        self.0.into_iter().for_each(kill_process_group);
    }
}

pub fn kill_process_group(id: u32) {
    signal_process_group(id, GroupSignal::Kill);
}

/// Builds the command with its own process group, so that Ctrl-C does not reach it.
fn shell_command_in_own_group(text: &str) -> Command {
    let mut command = fwit_process::shell_command(text);
    use_new_process_group(&mut command);
    command
}

/// A command that was started. Background processes that it spawns, such as a restarted node, keep
/// running after it exits.
pub struct RunningCommand {
    child: Child,
    group: KillGroupOnDrop,
    output: File,
}

fn spawn_error_message(error: &std::io::Error) -> String {
    format!("the command can't be started: {error}")
}

impl RunningCommand {
    pub fn spawn(text: &str) -> Result<RunningCommand, String> {
        let spawn = || {
            // Use a file: a pipe would close when fwit exits, which would kill the processes that
            // write to it.
            let output = tempfile::tempfile()?;
            let mut command = shell_command_in_own_group(text);
            command.stdout(output.try_clone()?).stderr(output.try_clone()?);
            let child = tokio::process::Command::from(command).spawn()?;
            Ok(RunningCommand { group: KillGroupOnDrop(child.id()), child, output })
        };
        spawn().map_err(|error| spawn_error_message(&error))
    }

    pub fn process_group_id(&self) -> Option<u32> {
        self.group.0
    }

    /// # Errors
    /// When it fails or takes too long, with the last line of its output.
    pub async fn wait(mut self, limit: Duration) -> Result<(), String> {
        let Ok(result) = timeout(limit, self.child.wait()).await else {
            drop(self.group);
            // Only reaps the killed command: the timeout is the error.
            let _ = self.child.wait().await;
            return Err(format!(
                "the command did not end within {} s (--fault-timeout)",
                limit.as_secs()
            ));
        };
        self.group.0 = None;
        match result {
            Ok(status) if status.success() => Ok(()),
            Ok(status) => Err(failure_message(status, &read_last_line(&mut self.output))),
            Err(error) => Err(spawn_error_message(&error)),
        }
    }
}

/// Starts a command without waiting for it.
pub fn spawn_detached(text: &str) {
    if let Err(error) =
        shell_command_in_own_group(text).stdout(Stdio::null()).stderr(Stdio::null()).spawn()
    {
        terminal::print_stderr_line(&format!("fwit: a fault could not be undone: {error}"));
    }
}

/// Checks a command's syntax, without running it.
pub fn check_shell_syntax(text: &str) -> Result<(), String> {
    let output = Command::new("sh").arg("-n").arg("-c").arg(text).stdin(Stdio::null()).output();
    let output = output.map_err(|error| format!("sh can't be started: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    Err(terminal::replace_control_chars_with_spaces(String::from_utf8_lossy(&output.stderr).trim()))
}

fn failure_message(status: ExitStatus, line: &str) -> String {
    let cause =
        status.code().map_or_else(|| status.to_string(), |code| format!("exit code {code}"));
    let colon = if line.is_empty() { "" } else { ": " };
    format!("the command failed ({cause}){colon}{line}")
}

fn read_last_line(output: &mut File) -> String {
    let mut tail = Vec::new();
    let length = output.seek(SeekFrom::End(0)).unwrap_or_default();
    let from = length.saturating_sub(TAIL_BYTES);
    // Output that can't be read only makes the message shorter.
    let _ = output.seek(SeekFrom::Start(from)).and_then(|_| output.read_to_end(&mut tail));
    let text = String::from_utf8_lossy(&tail);
    let line = text.lines().rfind(|line| !line.trim().is_empty()).unwrap_or_default();
    terminal::replace_control_chars_with_spaces(line.trim())
        .chars()
        .take(MAX_MESSAGE_CHARS)
        .collect()
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;
    use crate::runtime::block_on_local;

    async fn run_to_completion(text: &str) -> Result<(), String> {
        RunningCommand::spawn(text)?.wait(Duration::from_secs(600)).await
    }

    #[test]
    fn failure_reports_exit_code_and_last_line() {
        let run = |text: &'static str| block_on_local(run_to_completion(text)).unwrap();
        assert_eq!(run("echo fine"), Ok(()));
        let message =
            run("echo first; echo 'No such container: n1' >&2; echo; exit 3").unwrap_err();
        assert_eq!(message, "the command failed (exit code 3): No such container: n1");
        assert_eq!(run("exit 1").unwrap_err(), "the command failed (exit code 1)");
        let long = run("head -c 100000 /dev/zero | tr '\\0' x; false").unwrap_err();
        assert!(long.len() < 200, "{long}");
    }

    #[test]
    fn kills_unfinished_command_but_keeps_background_processes() {
        let folder = tempfile::TempDir::new().unwrap();
        let begun = folder.path().join("begun");
        let ended = folder.path().join("ended");
        let wait_until = |condition: &dyn Fn() -> bool| {
            let deadline = Instant::now() + Duration::from_secs(30);
            while !condition() {
                assert!(Instant::now() < deadline, "it takes too long");
                std::thread::yield_now();
            }
        };
        // With `exec`, the recorded process id belongs to the process that sleeps.
        let text = format!("echo $$ > {}; exec sleep 1000", begun.display());
        block_on_local(async {
            let task = tokio::spawn(async move { run_to_completion(&text).await });
            while !std::fs::read_to_string(&begun).is_ok_and(|text| text.ends_with('\n')) {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
            drop(task);
        })
        .unwrap();
        let id: i32 = std::fs::read_to_string(&begun).unwrap().trim().parse().unwrap();
        let is_running = || {
            let state = std::fs::read_to_string(format!("/proc/{id}/stat")).unwrap_or_default();
            !state.is_empty() && !state.contains(") Z ")
        };
        wait_until(&|| !is_running());
        let text =
            format!("(while ! [ -e {0}.go ]; do sleep 0.01; done; echo > {0}) &", ended.display());
        block_on_local(run_to_completion(&text)).unwrap().unwrap();
        std::fs::write(format!("{}.go", ended.display()), "").unwrap();
        wait_until(&|| ended.exists());
    }

    #[test]
    fn a_command_ends_at_its_timeout() {
        let wait =
            async { RunningCommand::spawn("sleep 1000")?.wait(Duration::from_millis(1)).await };
        assert!(block_on_local(wait).unwrap().unwrap_err().contains("--fault-timeout"));
    }
}
