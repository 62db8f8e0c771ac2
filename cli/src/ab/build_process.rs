//! The processes of a build that fwit starts, with the log that they write.

use std::fs::{self, File};
use std::path::PathBuf;
use std::process::{Child, ExitStatus};

use anyhow::{Context as _, Result};
use fwit_process::shell_command;

use super::guard::wrap_in_guard_process;
use super::tail::read_file_tail;

/// Dropping it stops the processes.
#[derive(Debug)]
pub struct BuildProcess {
    command: String,
    /// Where commands run.
    folder: PathBuf,
    /// Has the log and the data. It stays after a failure, because messages refer to the log.
    temp_folder: PathBuf,
    /// `None` before the start, and after a stop or an exit that was noticed.
    guard: Option<Child>,
}

impl BuildProcess {
    /// Creates an empty log, and starts nothing yet.
    pub fn new(letter: char, command: String, folder: PathBuf) -> Result<BuildProcess> {
        let temp_folder = tempfile::TempDir::with_prefix(format!("fwit-ab-{letter}-"));
        let temp_folder = temp_folder.context("cannot make a temporary folder")?.keep();
        let process = BuildProcess { command, folder, temp_folder, guard: None };
        let log = process.log_path();
        File::create(&log).with_context(|| format!("cannot write {}", log.display()))?;
        Ok(process)
    }

    pub fn data_folder(&self) -> PathBuf {
        self.temp_folder.join("data")
    }

    fn log_path(&self) -> PathBuf {
        self.temp_folder.join("output.log")
    }

    fn open_log(&self) -> Result<File> {
        File::options().append(true).open(self.log_path()).context("the build's output")
    }

    pub fn is_started(&self) -> bool {
        self.guard.is_some()
    }

    pub fn start(&mut self, variables: Vec<(&str, String)>) -> Result<()> {
        let log = self.open_log()?;
        let mut guard = wrap_in_guard_process(&self.command, &self.data_folder())?;
        guard.current_dir(&self.folder).envs(variables).stdout(log.try_clone()?).stderr(log);
        self.guard = Some(guard.spawn().context("cannot start the build")?);
        Ok(())
    }

    /// Runs another command to its end. Its output goes to the same log.
    pub fn run_in_folder(
        &self,
        command: &str,
        variables: Vec<(&str, String)>,
    ) -> Result<ExitStatus> {
        let log = self.open_log()?;
        let mut command = shell_command(command);
        command.current_dir(&self.folder).envs(variables).stdout(log.try_clone()?).stderr(log);
        command.status().context("cannot run sh")
    }

    /// Returns the status once, if the build has exited by itself.
    pub fn take_exit_status(&mut self) -> Result<Option<ExitStatus>> {
        let Some(guard) = &mut self.guard else { return Ok(None) };
        let status = guard.try_wait()?;
        if status.is_some() {
            self.guard = None;
        }
        Ok(status)
    }

    pub fn stop(&mut self) {
        if let Some(mut guard) = self.guard.take() {
            // The end of its input makes the guard terminate the build, so the status says nothing.
            drop(guard.stdin.take());
            let _ = guard.wait();
        }
    }

    pub fn describe_log_tail(&self) -> String {
        let log = self.log_path();
        match read_file_tail(&log) {
            Some(last) => format!("Its output is in {}, and ends with:\n{last}", log.display()),
            None => "It printed nothing.".into(),
        }
    }

    pub fn delete_temp_folder(&self) {
        // A temporary folder that remains does no harm.
        let _ = fs::remove_dir_all(&self.temp_folder);
    }
}

impl Drop for BuildProcess {
    fn drop(&mut self) {
        self.stop();
    }
}
