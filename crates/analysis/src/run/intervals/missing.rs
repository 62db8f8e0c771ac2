//! The message that says why a run lacks confidence intervals.

use fwit_stats::sections::{MIN_SECONDS_FOR_INTERVAL, RunEstimates, SECTION_COUNT};

use crate::run::compare::run_letter;

/// Why a run has no intervals, or not all of them, and what to do about it.
pub(super) fn missing_interval_message(
    label: &str,
    seconds: usize,
    estimates: Option<&RunEstimates>,
) -> Option<String> {
    const ADVICE: &str =
        "A longer run has confidence intervals, and an interleaved experiment is more reliable.";
    if seconds == 0 {
        return Some(format!(
            "{label} has no confidence intervals: they need {MIN_SECONDS_FOR_INTERVAL} s of per-second \
             data, and its file has none."
        ));
    }
    let Some(estimates) = estimates else {
        return Some(format!(
            "{label} has no confidence intervals: it measured {seconds} s, and \
             {MIN_SECONDS_FOR_INTERVAL} s are needed. {ADVICE}"
        ));
    };
    if estimates.count == 0 {
        return Some(format!(
            "{label} has no confidence intervals: its seconds have no latencies."
        ));
    }
    let affected = match (estimates.rate_correction.factor, estimates.median_correction.factor) {
        (Some(_), Some(_)) => return None,
        (None, Some(_)) => "throughput",
        (Some(_), None) => "latencies",
        (None, None) => "throughput and latencies",
    };
    let r = [estimates.rate_correction, estimates.median_correction]
        .iter()
        .filter(|w| w.factor.is_none())
        .fold(0.0, |max_correlation, w| f64::max(max_correlation, w.correlation));
    Some(format!(
        "{label} has no confidence intervals for {affected}: it drifted too slowly for its \
         {seconds} s to average that out (correlation of one second with the next {r:.2}, longer \
         than a section of {} s). {ADVICE}",
        seconds / SECTION_COUNT
    ))
}

/// Replaces the letter at the start of a [`missing_interval_message`] with that run's label. The
/// worker does not know the labels, and its results carry the messages as text.
pub(super) fn with_run_label(message: &str, labels: &[&str]) -> String {
    let labelled = labels.iter().enumerate().find_map(|(run, label)| {
        let rest = message.strip_prefix(&format!("{} ", run_letter(run)))?;
        Some(format!("{label} {rest}"))
    });
    labelled.unwrap_or_else(|| message.to_owned())
}
