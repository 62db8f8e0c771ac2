//! `fwit guard`: runs a build's command, and terminates all of its processes when `fwit ab` exits,
//! even if `fwit ab` was killed.

use std::collections::HashSet;
use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};
use std::{fs, thread};

use anyhow::{Context as _, Result};
use rustix::process::{
    Pid, Signal, WaitOptions, getpid, kill_process, kill_process_group, test_kill_process_group,
    wait,
};

use crate::flags::GuardFlags;

/// How long a build may take to exit after SIGTERM before it is killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Wraps a command in `fwit guard`. The guard has its own process group, so that Ctrl-C does not
/// reach it. The parent stops it by closing its standard input.
pub fn guarded_command(command: &str, data: &std::path::Path) -> Result<Command> {
    let mut guard = Command::new(std::env::current_exe()?);
    guard.arg("guard").arg("--data").arg(data).arg("--").arg(command);
    guard.process_group(0).stdin(Stdio::piped());
    Ok(guard)
}

/// Runs the command, with an empty data folder, until it exits or standard input is closed. Returns
/// the command's exit code, or 1 if there is none.
///
/// # Errors
/// When the folder can't be created, or there is no shell.
pub fn run_guard(flags: &GuardFlags) -> Result<i32> {
    #[cfg(target_os = "linux")]
    rustix::process::set_child_subreaper(Some(getpid())).context("cannot watch processes")?;
    let _ = fs::remove_dir_all(&flags.data);
    fs::create_dir_all(&flags.data).context("cannot make the folder for data")?;
    let mut command = Command::new("sh");
    command.arg("-c").arg(&flags.command).stdin(Stdio::null()).process_group(0);
    let mut child = command.spawn().context("cannot run sh")?;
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
    let ids = fs::read_dir("/proc").into_iter().flatten().flatten();
    let ids = ids.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    let own_id = getpid().as_raw_pid();
    ids.filter(|id| {
        let stat = fs::read_to_string(format!("/proc/{id}/stat")).unwrap_or_default();
        // `7 (name) S parent group …`. The name may contain any characters.
        let fields = stat.rsplit_once(')').map_or("", |(_, rest)| rest).split_whitespace();
        let ids: Vec<i32> = fields.skip(1).take(2).filter_map(|id| id.parse().ok()).collect();
        matches!(ids[..], [parent, group_id] if parent == own_id && group_id != group.as_raw_pid())
    })
    .filter_map(Pid::from_raw)
    .collect()
}
