//! Decides which periods are included in a comparison.

use crate::experiment::format::{ExperimentFile, PeriodCounts};

pub(super) fn count_periods(file: &ExperimentFile, variant: usize) -> PeriodCounts {
    let periods = || file.periods.iter().filter(|p| p.variant as usize == variant);
    PeriodCounts {
        excluded: periods().filter(|p| p.invalid.is_some()).count() as u32,
        total: periods().count() as u32,
    }
}

/// The pairs without an excluded period, in time order.
pub(super) fn period_indexes_of_included_pairs(file: &ExperimentFile) -> Vec<Vec<usize>> {
    let mut attempts: Vec<(u32, u32)> = Vec::new();
    for period in &file.periods {
        if !attempts.contains(&(period.pair, period.attempt)) {
            attempts.push((period.pair, period.attempt));
        }
    }
    let period_index = |attempt: (u32, u32), variant: usize| {
        file.periods.iter().position(|p| {
            (p.pair, p.attempt) == attempt && p.variant as usize == variant && p.invalid.is_none()
        })
    };
    attempts
        .into_iter()
        .filter_map(|attempt| {
            (0..file.variants.len()).map(|variant| period_index(attempt, variant)).collect()
        })
        .collect()
}
