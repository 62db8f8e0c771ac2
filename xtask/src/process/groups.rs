//! Keeps track of the process groups of running commands, so that none outlives this process.
//!
//! A signal to this process stops all groups: they get SIGTERM, then SIGKILL after
//! [`STOP_GRACE_PERIOD`] or on a second signal.

use std::process::{Child, Command, ExitStatus};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use fwit_process::{GroupSignal, signal_process_group, use_new_process_group};

/// How long a program may take to stop after it was asked to.
pub const STOP_GRACE_PERIOD: Duration = Duration::from_secs(10);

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

    use fwit_process::shell_command;

    use super::*;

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
