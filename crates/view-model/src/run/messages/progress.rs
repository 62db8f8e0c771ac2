//! Says how far a run has got.

use fwit_analysis::run::view::{LiveRunPhase, LiveSnapshot, RunEndReason};
use fwit_quantities::units::capitalize;

pub fn end_reason_label(ended: RunEndReason) -> &'static str {
    match ended {
        RunEndReason::Completed => "completed",
        RunEndReason::Stopped => "stopped early",
        RunEndReason::Recovered => "recovered",
    }
}

/// What a run is currently doing. `verify`: whether it checks correctness.
pub fn phase_label(phase: LiveRunPhase, verify: bool) -> &'static str {
    match phase {
        LiveRunPhase::Starting => "starting",
        LiveRunPhase::Warmup => "warming up",
        LiveRunPhase::Measuring => "measuring",
        LiveRunPhase::Draining if verify => "reading every key back, to check correctness",
        LiveRunPhase::Draining => "waiting for the last responses and events",
    }
}

/// The state of a running test for screen readers: short, and rarely changing.
pub fn accessible_progress_message(live: &LiveSnapshot) -> String {
    // Rounded down to tens, so that a screen reader does not announce every percent.
    let done =
        (10 * live.elapsed_us.min(live.total_us)).checked_div(live.total_us).unwrap_or(0) * 10;
    let errors = match live.view.total.errors() {
        0 => "no errors".to_string(),
        n => format!("{n} errors"),
    };
    let phase = capitalize(phase_label(live.phase, live.view.file.plan.verify));
    format!("{phase}, {done} percent done, {errors}.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_changes_in_steps_of_ten() {
        let at = |elapsed_us| {
            accessible_progress_message(&LiveSnapshot {
                elapsed_us,
                total_us: 100,
                phase: LiveRunPhase::Measuring,
                ..LiveSnapshot::default()
            })
        };
        assert_eq!(at(31), "Measuring, 30 percent done, no errors.");
        assert_eq!(at(31), at(39));
        assert_eq!(
            accessible_progress_message(&LiveSnapshot::default()),
            "Starting, 0 percent done, no errors."
        );
    }
}
