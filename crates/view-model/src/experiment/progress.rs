//! Describes an experiment in progress.

use fwit_analysis::experiment::view::{ExperimentProgress, ReportedVerdict};

/// Conclusions that are valid at any time during the experiment. Empty if there are none yet.
pub fn anytime_valid_claims(p: &ExperimentProgress) -> Vec<String> {
    let decided = p.claims.iter().filter(|c| c.verdict != ReportedVerdict::Inconclusive);
    decided.map(|c| fwit_quantities::units::capitalize(&c.description)).collect()
}

/// The current pair and variant, and the number of valid pairs.
pub fn experiment_progress_message(p: &ExperimentProgress, variants: &[String]) -> String {
    format!(
        "{} of {} pairs finished; now pair {}: {}",
        p.finished_pairs,
        p.pairs,
        p.pair + 1,
        variants.get(p.variant as usize).map_or("", String::as_str)
    )
}
