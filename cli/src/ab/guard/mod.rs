//! `fwit guard`: runs a build's command, and terminates all of its processes when `fwit ab` exits,
//! even if `fwit ab` was killed.

mod terminate;

use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::{fs, io, thread};

use anyhow::{Context as _, Result};
use fwit_process::{shell_command, use_new_process_group};
use rustix::process::Pid;

use self::terminate::terminate_process_group;
use crate::flags::ProcessGuardFlags;

/// Wraps a command in `fwit guard`. The guard has its own process group, so that Ctrl-C does not
/// reach it. The parent stops it by closing its standard input.
pub fn wrap_in_guard_process(command: &str, data_folder: &std::path::Path) -> Result<Command> {
    let mut guard = Command::new(std::env::current_exe()?);
    guard.arg("guard").arg("--data").arg(data_folder).arg("--").arg(command);
    use_new_process_group(&mut guard).stdin(Stdio::piped());
    Ok(guard)
}

/// Runs the command, with an empty data folder, until it exits or standard input is closed. Returns
/// the command's exit code, or 1 if there is none.
///
/// # Errors
/// When the folder can't be created, or there is no shell.
pub fn run_guard(flags: &ProcessGuardFlags) -> Result<i32> {
    #[cfg(target_os = "linux")]
    rustix::process::set_child_subreaper(Some(rustix::process::getpid()))
        .context("cannot watch processes")?;
    // The folder usually does not exist.
    let _ = fs::remove_dir_all(&flags.data);
    fs::create_dir_all(&flags.data).context("cannot make the folder for data")?;
    let mut command = shell_command(&flags.command);
    let mut child = use_new_process_group(&mut command).spawn().context("cannot run sh")?;
    let group = Pid::from_child(&child);
    let (exit_sender, exit_receiver) = mpsc::channel();
    let stdin_closed_sender = exit_sender.clone();
    thread::spawn(move || {
        // A read error counts as the end of the input.
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        stdin_closed_sender.send(None)
    });
    thread::spawn(move || exit_sender.send(child.wait().ok().and_then(|status| status.code())));
    let code = exit_receiver.recv().ok().flatten();
    terminate_process_group(group);
    // Removed last, because a process that is still writing would leave data behind.
    let _ = fs::remove_dir_all(&flags.data);
    Ok(code.unwrap_or(1))
}
