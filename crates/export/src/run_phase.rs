//! Assigns each second of a run to a phase.

use fwit_run_file::format::RunFile;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RunPhase {
    /// Before the measured window.
    WarmUp,
    /// In the measured window. The last such second may be only partly inside it.
    Measured,
    /// After the measured window, waiting for the last responses.
    Drain,
}

impl RunPhase {
    pub(crate) fn name(self) -> &'static str {
        match self {
            RunPhase::WarmUp => "warm-up",
            RunPhase::Measured => "measured",
            RunPhase::Drain => "drain",
        }
    }
}

/// The phase in which a second begins.
pub(crate) fn phase_of_second(file: &RunFile, t_s: u32) -> RunPhase {
    let at = f64::from(t_s);
    let window = file.window;
    if at < window.warmup_s {
        RunPhase::WarmUp
    } else if at < window.warmup_s + window.measured_s {
        RunPhase::Measured
    } else {
        RunPhase::Drain
    }
}
