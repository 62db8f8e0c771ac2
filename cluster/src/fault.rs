//! The faults that can be injected into a node.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// Stops all traffic until `Resume`.
    Pause,
    Resume,
    /// The leader transfers its leadership.
    StepDown,
    /// The process aborts.
    Crash,
}

impl Fault {
    const ALL: [Self; 4] = [Self::Pause, Self::Resume, Self::StepDown, Self::Crash];

    /// The last segment of its path, `/fault/NAME`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Pause => "pause",
            Self::Resume => "resume",
            Self::StepDown => "step-down",
            Self::Crash => "crash",
        }
    }

    pub(crate) fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|fault| fault.name() == name)
    }
}
