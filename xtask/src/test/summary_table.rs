//! The summary table at the end of a test run.

use std::fmt::Write as _;
use std::time::Duration;

#[derive(Debug)]
pub(super) struct StepResult {
    pub(super) name: &'static str,
    pub(super) outcome: StepOutcome,
    pub(super) elapsed: Duration,
    pub(super) is_build: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum StepOutcome {
    Passed,
    /// With the reason.
    Failed(String),
    /// Interrupted by a signal.
    Stopped,
}

/// Formats one line per step, with the reason below each failed step, and the totals. The total
/// without builds approximates a run in which everything is already built.
pub(super) fn format_summary_table(lines: &[StepResult], total: Duration) -> String {
    let mut text = format!("{:<12} {:<7} {:>9}\n", "step", "result", "time");
    for StepResult { name, outcome, elapsed: took, .. } in lines {
        let (status, reason) = match outcome {
            StepOutcome::Passed => ("ok", None),
            StepOutcome::Failed(reason) => ("FAILED", Some(reason)),
            StepOutcome::Stopped => ("stopped", None),
        };
        // Writing into a string cannot fail.
        let _ = writeln!(text, "{name:<12} {status:<7} {:>9}", format_seconds(*took));
        for line in reason.iter().flat_map(|reason| reason.lines()) {
            let _ = writeln!(text, "             {line}");
        }
    }
    let tests = lines.iter().filter(|line| !line.is_build).map(|line| line.elapsed).sum();
    let _ = writeln!(text, "{:<20} {:>9}", "total without builds", format_seconds(tests));
    let _ = write!(text, "{:<20} {:>9}", "total", format_seconds(total));
    text
}

fn format_seconds(time: Duration) -> String {
    format!("{:.1} s", time.as_secs_f64())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn table_shows_the_reason_of_each_failure() {
        let took = Duration::from_millis(1240);
        let line =
            |name, outcome| StepResult { name, outcome, elapsed: took, is_build: name == "page" };
        let lines = [
            line("page", StepOutcome::Passed),
            line("e2e", StepOutcome::Failed("error: two\nlines".to_owned())),
        ];
        let expected = "\
step         result       time
page         ok          1.2 s
e2e          FAILED      1.2 s
             error: two
             lines
total without builds     1.2 s
total                    3.0 s";
        assert_eq!(format_summary_table(&lines, Duration::from_secs(3)), expected);
    }
}
