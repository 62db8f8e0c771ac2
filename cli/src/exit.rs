//! How the program ends: the codes of docs/ci.md.

use std::process::ExitCode;

/// How a command ended. A command that could not do its work returns an error instead: code 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// Done, and all checks passed.
    Done,
    /// No check failed, but one was not checked.
    NotChecked,
    /// A check failed.
    Failed,
    /// Ctrl-C ended the run. The data measured until then is saved.
    Stopped,
}

impl Exit {
    /// The exit code after Ctrl-C, because checks on a part of the load prove nothing.
    pub fn unless_interrupted(self, is_interrupted: bool) -> Exit {
        if is_interrupted { Exit::Stopped } else { self }
    }

    pub fn code(self) -> u8 {
        match self {
            Exit::Done => 0,
            Exit::NotChecked => 4,
            // The same as in k6.
            Exit::Failed => 99,
            // 128 plus the number of SIGINT, as in shells.
            Exit::Stopped => 130,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> ExitCode {
        ExitCode::from(exit.code())
    }
}
