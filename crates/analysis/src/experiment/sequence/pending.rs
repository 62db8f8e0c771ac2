//! Lists the pairs that an experiment has yet to run.

use crate::experiment::format::PeriodRecord;
use crate::experiment::model::Experiment;

#[derive(Clone, Copy)]
pub(super) struct PendingPair {
    pub pair: usize,
    /// From 1.
    pub attempt: u32,
}

/// The pairs without a complete attempt. Older files may have excluded periods, and pairs of which
/// only a part was run.
pub(super) fn list_pending_pairs(
    experiment: &Experiment,
    finished: &[PeriodRecord],
) -> Vec<PendingPair> {
    let mut pending = Vec::new();
    for pair in 0..experiment.pair_count() {
        let periods = || finished.iter().filter(|period| period.pair as usize == pair);
        let is_complete = |attempt: u32| {
            let valid =
                periods().filter(|period| period.attempt == attempt && period.invalid.is_none());
            valid.count() == experiment.variants.len()
        };
        let last_attempt = periods().map(|period| period.attempt).max().unwrap_or(0);
        if !(1..=last_attempt).any(is_complete) {
            pending.push(PendingPair { pair, attempt: last_attempt + 1 });
        }
    }
    pending
}
