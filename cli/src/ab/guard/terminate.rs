//! Terminates all processes of a guard's command.

use std::collections::HashSet;
use std::thread;
use std::time::{Duration, Instant};

use fwit_process::{ProcessStat, list_process_ids};
use rustix::process::{
    Pid, Signal, WaitOptions, kill_process, kill_process_group, test_kill_process_group, wait,
};

/// How long a build may take to exit after SIGTERM before it is killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Terminates the process group. On Linux this includes processes that have left the group: when
/// their parent exits, they become children of this process.
pub fn terminate_process_group(group: Pid) {
    let started = Instant::now();
    for (signal, timeout) in
        [(Signal::TERM, SHUTDOWN_TIMEOUT), (Signal::KILL, 2 * SHUTDOWN_TIMEOUT)]
    {
        if !has_running_processes(group) {
            return;
        }
        // A process may exit before its signal arrives, here and below.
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
