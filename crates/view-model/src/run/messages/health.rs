//! Summarizes the health of the load generator in a label and a reason.

use fwit_analysis::run::view::{
    DisturbanceKind, DisturbanceSpan, GeneratorHealth, HealthVerdict, RunView,
};
use fwit_run_file::warning::WarningKind;

use crate::run::browser_limit::find_browser_limit;

/// A simulation has no measurement to evaluate, but its model may have reached a limit.
pub fn health_label_and_meaning(
    verdict: HealthVerdict,
    simulated: bool,
) -> (&'static str, &'static str) {
    match verdict {
        HealthVerdict::Healthy if simulated => {
            ("Simulated.", "Nothing was sent: these are the model's numbers.")
        }
        _ if simulated => {
            ("Simulated.", "Nothing was sent: these are the model's numbers. To keep in mind:")
        }
        HealthVerdict::Healthy => ("Healthy.", "The load generator did not distort these results."),
        HealthVerdict::Doubtful => {
            ("Timing may be inaccurate.", "One thing may have distorted these results:")
        }
        HealthVerdict::NotJudged => ("Not checked.", "Nothing was measured."),
        HealthVerdict::ClientLimited => {
            ("Limited by the load generator.", "It could not send the planned load:")
        }
    }
}

/// The health of a measurement in one line: its label and the first reason.
pub fn health_label_and_reason(
    health: &GeneratorHealth,
    simulated: bool,
) -> (&'static str, String) {
    let short = health.warnings.iter().find(|warning| warning.kind == WarningKind::TooShort);
    if let (HealthVerdict::Healthy, Some(hint)) = (health.verdict, short) {
        return ("Too short.", hint.text.clone());
    }
    let (label, meaning) = match health.verdict {
        // Several warnings give this verdict too, although none of them limits the load.
        HealthVerdict::ClientLimited if health.limits.is_empty() => {
            health_label_and_meaning(HealthVerdict::Doubtful, simulated)
        }
        other => health_label_and_meaning(other, simulated),
    };
    if let Some(cause) =
        describe_client_side_cause(health).filter(|_| health.limits.is_empty() && !simulated)
    {
        return (label, cause.into());
    }
    let first = health.limits.iter().chain(&health.timing_warnings).next();
    (label, first.map_or(meaning, |warning| first_sentence(warning)).to_string())
}

/// One cause and one action for all warnings about the load generator's own delays, which a busy
/// computer triggers together.
pub fn describe_client_side_cause(health: &GeneratorHealth) -> Option<&'static str> {
    let is_hidden = |span: &DisturbanceSpan| {
        matches!(span.kind, DisturbanceKind::Hidden | DisturbanceKind::Frozen)
    };
    if health.client_side_warnings.is_empty() {
        None
    } else if health.annotations.iter().any(is_hidden) {
        Some("The tab was hidden during the run. Keep it visible and run again.")
    } else {
        Some(
            "The computer that sent the load was busy or paused. Close other programs. If the load \
             is high, lower it.",
        )
    }
}

/// Like [`health_label_and_reason`]. Closing other programs does not help a browser at its limit.
pub fn run_health_label_and_reason(run: &RunView) -> (&'static str, String) {
    let (label, reason) = health_label_and_reason(&run.file.health, run.is_simulated());
    if run.file.health.limits.is_empty() && find_browser_limit(run).is_some() {
        return (label, "Requests were delayed on the computer that sent them.".into());
    }
    (label, reason)
}

/// With its full stop. A file stores a warning as one text, whose first sentence names the problem.
fn first_sentence(text: &str) -> &str {
    text.find(". ").map_or(text, |end| &text[..=end])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn simulated_health_makes_no_claims_about_real_runs() {
        for health in
            [HealthVerdict::Healthy, HealthVerdict::Doubtful, HealthVerdict::ClientLimited]
        {
            let (label, meaning) = health_label_and_meaning(health, true);
            assert_eq!(label, "Simulated.");
            assert!(!meaning.contains("browser") && !meaning.contains("cluster"), "{meaning}");
            assert_ne!(
                health_label_and_meaning(health, false),
                health_label_and_meaning(health, true)
            );
        }
    }
}
