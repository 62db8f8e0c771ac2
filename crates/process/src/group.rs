//! Process groups, with which a command can be stopped together with its children.

use std::process::Command;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupSignal {
    /// SIGTERM.
    Terminate,
    /// SIGKILL.
    Kill,
}

/// Makes the command the leader of a new process group, whose ID is the child's process ID. Ctrl-C
/// in the terminal does not reach that group. Does nothing on systems other than Unix.
pub fn use_new_process_group(command: &mut Command) -> &mut Command {
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(command, 0);
    command
}

/// Signals all processes of a group. A group that has already exited is ignored. Does nothing on
/// systems other than Unix.
#[cfg_attr(not(unix), allow(unused_variables, reason = "only Unix has process groups"))]
pub fn signal_process_group(group_id: u32, signal: GroupSignal) {
    #[cfg(unix)]
    if let Some(group) = i32::try_from(group_id).ok().and_then(rustix::process::Pid::from_raw) {
        let signal = match signal {
            GroupSignal::Terminate => rustix::process::Signal::TERM,
            GroupSignal::Kill => rustix::process::Signal::KILL,
        };
        let _ = rustix::process::kill_process_group(group, signal);
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::io::{BufRead as _, BufReader};
    use std::os::unix::process::ExitStatusExt as _;
    use std::process::Stdio;

    use super::*;
    use crate::shell_command;

    #[test]
    fn signal_reaches_the_children_of_a_command() {
        for (signal, number) in [(GroupSignal::Terminate, 15), (GroupSignal::Kill, 9)] {
            let mut command = shell_command("(echo started; sleep 20; echo survived) & wait");
            let command = use_new_process_group(&mut command).stdout(Stdio::piped());
            let mut child = command.spawn().unwrap();
            let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
            assert_eq!(lines.next().unwrap().unwrap(), "started");
            signal_process_group(child.id(), signal);
            assert_eq!(child.wait().unwrap().signal(), Some(number));
            assert!(lines.next().is_none(), "the background process survived");
        }
    }
}
