//! The CLI's exit codes, documented in docs/reference/flags.md.

/// For a command that could not do its work.
pub const ERROR_EXIT_CODE: u8 = 1;

/// How a command ended, from best to worst. A command that could not do its work returns an error
/// instead: code 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ExitOutcome {
    /// The command completed, and all checks passed.
    Success,
    /// No check failed, but at least one could not be evaluated.
    NotChecked,
    /// A check failed.
    Failed,
    /// Ctrl-C ended the run. The data measured until then is saved.
    Interrupted,
}

impl ExitOutcome {
    /// Replaces the outcome after Ctrl-C, because checks on a partial run prove nothing.
    pub fn override_if_interrupted(self, is_interrupted: bool) -> ExitOutcome {
        if is_interrupted { ExitOutcome::Interrupted } else { self }
    }

    pub fn exit_code(self) -> u8 {
        match self {
            ExitOutcome::Success => 0,
            ExitOutcome::NotChecked => 4,
            // The same as in k6.
            ExitOutcome::Failed => 99,
            // 128 plus the number of SIGINT, as in shells.
            ExitOutcome::Interrupted => 130,
        }
    }
}
