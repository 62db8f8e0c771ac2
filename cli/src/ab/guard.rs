//! `fwit guard`: runs a build's command, and terminates all of its processes when `fwit ab` exits,
//! even if `fwit ab` was killed.

use std::collections::HashSet;
use std::io;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};
use std::{fs, thread};

use anyhow::{Context as _, Result};
use fwit_process::{ProcessStat, list_process_ids, shell_command, use_new_process_group};
use rustix::process::{
    Pid, Signal, WaitOptions, kill_process, kill_process_group, test_kill_process_group, wait,
};

use crate::flags::ProcessGuardFlags;

/// How long a build may take to exit after SIGTERM before it is killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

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
    let _ = fs::remove_dir_all(&flags.data);
    fs::create_dir_all(&flags.data).context("cannot make the folder for data")?;
    let mut command = shell_command(&flags.command);
    let mut child = use_new_process_group(&mut command).spawn().context("cannot run sh")?;
    let group = Pid::from_child(&child);
    let (exit_sender, exit_receiver) = mpsc::channel();
    let stdin_closed_sender = exit_sender.clone();
    thread::spawn(move || {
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

/// Terminates the process group. On Linux this includes processes that have left the group: when
/// their parent exits, they become children of this process.
fn terminate_process_group(group: Pid) {
    let started = Instant::now();
    for (signal, timeout) in
        [(Signal::TERM, SHUTDOWN_TIMEOUT), (Signal::KILL, 2 * SHUTDOWN_TIMEOUT)]
    {
        if !has_running_processes(group) {
            return;
        }
        let _ = kill_process_group(group, signal);
        let mut signalled = HashSet::new();
        while has_running_processes(group) && started.elapsed() < timeout {
            for orphan in
                children_outside_group(group).into_iter().filter(|orphan| signalled.insert(*orphan))
            {
                let _ = kill_process(orphan, signal);
            }
            thread::sleep(POLL_INTERVAL);
        }
    }
}

/// Whether any process is still running. Reaps those that have exited: zombies stay in the process
/// table until their parent waits for them, which the init process of some containers never does.
fn has_running_processes(group: Pid) -> bool {
    loop {
        match wait(WaitOptions::NOHANG) {
            Ok(Some(_)) => {}
            Ok(None) => return true,
            Err(_) => return !cfg!(target_os = "linux") && test_kill_process_group(group).is_ok(),
        }
    }
}

/// Children of this process in other groups. Only Linux has `/proc`.
fn children_outside_group(group: Pid) -> Vec<Pid> {
    let is_match = |stat: ProcessStat| {
        stat.parent_id == std::process::id() && stat.group_id.cast_signed() != group.as_raw_pid()
    };
    list_process_ids()
        .filter(|id| ProcessStat::from_process_id(*id).is_some_and(is_match))
        .filter_map(|id| Pid::from_raw(id.cast_signed()))
        .collect()
}
