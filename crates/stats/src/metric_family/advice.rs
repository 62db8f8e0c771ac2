//! Advises how many pairs to add to an experiment that is too small for a decision.

use super::SIGNIFICANCE_LEVEL;
use crate::power::{PLANNED_EFFECT_IN_MARGINS, RequiredPairs, pairs_needed};
use crate::randomization::PairedComparison;

/// Advice to add more pairs than this is not shown.
const MAX_ADVISED_PAIRS: u64 = 50;

/// The number of additional pairs needed to show a true difference of a given size.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct SampleSizeAdvice {
    /// The difference as a ratio, minus 1. Always above 0.
    pub effect: f64,
    /// Pairs needed in addition to the existing ones.
    pub additional: RequiredPairs,
}

/// The additional pairs needed to show a difference of 1.5 margins, or the observed difference if
/// that is larger. If there are enough pairs for this already, the advice is for 1 margin, then for
/// half a margin. `None` if more than [`MAX_ADVISED_PAIRS`] pairs are needed.
pub(super) fn advise_sample_size(
    log_margin: f64,
    comparison: &PairedComparison,
    tests: usize,
    min_pairs: u64,
) -> Option<SampleSizeAdvice> {
    let existing_pairs = comparison.log_ratios.len() as u64;
    let plan_for = |margins: f64| {
        let effect = (margins * log_margin).max(comparison.estimate.abs());
        let needed = pairs_needed(
            comparison.sd,
            comparison.degrees_of_freedom,
            effect,
            SIGNIFICANCE_LEVEL / tests as f64,
            min_pairs,
        )
        .ok()?;
        let pairs = needed.pairs.checked_sub(existing_pairs).filter(|more| *more > 0)?;
        let more = RequiredPairs { pairs, upper_bound: needed.upper_bound - existing_pairs };
        Some(SampleSizeAdvice { effect: libm::expm1(effect), additional: more })
    };
    let advice = [PLANNED_EFFECT_IN_MARGINS, 1.0, 0.5].into_iter().find_map(plan_for);
    advice.filter(|advice| advice.additional.pairs <= MAX_ADVISED_PAIRS)
}
