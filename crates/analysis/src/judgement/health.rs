//! Chooses which of the load generator's warnings a result quotes as problems of the timing.

use fwit_run_file::health::{GeneratorHealth, HealthVerdict};
use fwit_run_file::text_format::{format_count_with_noun, join_sentences};
use fwit_run_file::warning::{RunWarning, WarningLevel};

use super::caveat::Cause;

/// The health without the limits that have a caveat of their own, so that none is shown twice or
/// as a problem of the timing.
pub fn health_without_caveats(health: &GeneratorHealth) -> GeneratorHealth {
    let has_caveat = |warning: &&RunWarning| {
        warning.level == WarningLevel::Limit && Cause::from_warning(warning.kind).is_some()
    };
    let removed = Vec::from_iter(health.warnings.iter().filter(has_caveat));
    let mut rest = health.clone();
    rest.warnings.retain(|warning| !removed.contains(&warning));
    if !removed.is_empty() && rest.verdict == HealthVerdict::ClientLimited {
        rest.verdict = rest.verdict_from_warnings();
    }
    rest
}

/// A file stores `ClientLimited` for two or more timing warnings too. Users see that verdict only
/// if the load was limited.
pub fn displayed_verdict(health: &GeneratorHealth) -> HealthVerdict {
    match health.verdict {
        HealthVerdict::ClientLimited if health.limits().is_empty() => HealthVerdict::Doubtful,
        other => other,
    }
}

/// The main `reason`, followed by the problems that it does not cover.
pub fn with_other_problems(reason: &str, health: &GeneratorHealth) -> String {
    let others = problems_beside_delays(health).filter(|problem| *problem != reason);
    join_problems([reason].into_iter().chain(others)).unwrap_or_default()
}

/// Leaves out the load generator's own delays, because those matter only above a certain size.
pub fn problems_beside_delays(health: &GeneratorHealth) -> impl Iterator<Item = &str> {
    let delays = health.client_side_warnings();
    health
        .problems()
        .into_iter()
        .filter(move |warning| !delays.contains(warning))
        .map(first_sentence)
}

/// Quotes the first few, and counts the others.
pub fn join_problems<'a>(mut problems: impl Iterator<Item = &'a str>) -> Option<String> {
    const MAX_QUOTED_PROBLEMS: usize = 3;
    let mut sentences =
        Vec::from_iter(problems.by_ref().take(MAX_QUOTED_PROBLEMS).map(String::from));
    if let more @ 1.. = problems.count() {
        let warnings = format_count_with_noun(more as u64, "more warning");
        sentences.push(format!("The run has {warnings}."));
    }
    join_sentences(sentences)
}

/// With its full stop. A file stores a warning as one text, whose first sentence names the problem.
pub fn first_sentence(text: &str) -> &str {
    text.find(". ").map_or(text, |end| &text[..=end])
}
