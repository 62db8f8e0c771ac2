//! Decides which further pairs the page offers for a finished experiment.

use fwit_analysis::experiment::view::{ExperimentView, ReportedVerdict};

/// Maximum number of pairs that are proposed at once.
const MAX_SUGGESTED_PAIRS: u64 = 40;
/// Proposed if the result does not tell how many pairs are needed.
const DEFAULT_EXTRA_PAIRS: u64 = 10;

#[derive(Clone, Copy)]
pub(super) struct PairsOffer {
    /// The planned pairs that an interrupted experiment has not run; `None` if it can't be resumed.
    pub missing_pairs: Option<u32>,
    /// Whether pairs may be added beyond the planned ones.
    pub is_extendable: bool,
    /// How many to add.
    pub suggested_pairs: u64,
}

impl PairsOffer {
    /// An inconclusive result always gets an offer, so that the page can say why it has no pairs to
    /// add.
    pub fn find(view: &ExperimentView) -> Option<PairsOffer> {
        let primaries = || view.comparisons.iter().flat_map(|comparison| &comparison.primaries);
        let is_inconclusive =
            primaries().any(|metric| metric.verdict == ReportedVerdict::Inconclusive);
        let needed = primaries().filter_map(|metric| metric.more_pairs);
        let suggested = needed.filter(|pairs| *pairs <= MAX_SUGGESTED_PAIRS).max();
        let missing_pairs = view.pairs.saturating_sub(view.pairs_used);
        let was_interrupted = view.ended.is_some() && missing_pairs > 0 && !view.periods.is_empty();
        (is_inconclusive || was_interrupted || view.extendable).then_some(PairsOffer {
            missing_pairs: was_interrupted.then_some(missing_pairs),
            is_extendable: view.extendable,
            suggested_pairs: suggested.unwrap_or(DEFAULT_EXTRA_PAIRS),
        })
    }
}
