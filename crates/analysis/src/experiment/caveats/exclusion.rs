//! Explains why a period is excluded from the comparison.

use crate::experiment::compare::VariantComparisons;
use crate::experiment::format::{ExperimentFile, PeriodRecord};

/// Why a period is excluded from the comparison: it is invalid itself, or its pair is unusable.
pub(in crate::experiment) fn exclusion_reason(
    file: &ExperimentFile,
    compared: &VariantComparisons,
    period: &PeriodRecord,
) -> Option<String> {
    let of_pair = |p: &&PeriodRecord| (p.pair, p.attempt) == (period.pair, period.attempt);
    let used =
        compared.pairs.iter().flatten().filter_map(|i| file.periods.get(*i)).any(|p| of_pair(&p));
    if used {
        return None;
    }
    let other = || file.periods.iter().filter(of_pair).find_map(|p| p.invalid.as_ref());
    Some(period.invalid.clone().unwrap_or_else(|| match other() {
        Some(_) => "the other period of its pair is excluded".into(),
        None => "its pair was not finished".into(),
    }))
}
