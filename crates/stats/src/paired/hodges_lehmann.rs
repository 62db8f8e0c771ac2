//! The Hodges-Lehmann estimate of the typical log ratio of pairs, with its Wilcoxon interval.

use super::LogRatioInterval;
use crate::descriptive::median_of_sorted;
use crate::error::{StatsError, require_enough_finite_values, require_in_range};
use crate::signed_rank::{WalshRank, walsh_rank_and_coverage};

/// Hodges-Lehmann estimate: the median of all Walsh averages.
///
/// Source: Hodges and Lehmann, Ann. Math. Statist. 34, 1963.
pub fn hodges_lehmann_estimate(d: &[f64]) -> Result<f64, StatsError> {
    require_enough_finite_values("Hodges-Lehmann estimate", d, 1)?;
    Ok(median_of_sorted(&walsh_averages(d)))
}

/// The Wilcoxon interval of the Hodges-Lehmann estimate at a level; `None` when the sample is too
/// small for it.
///
/// # Errors
/// No value, one that is not finite, or a level outside (0, 1).
pub fn hodges_lehmann_interval(
    d: &[f64],
    level: f64,
) -> Result<Option<LogRatioInterval>, StatsError> {
    require_enough_finite_values("Hodges-Lehmann interval", d, 1)?;
    require_in_range("a confidence level", level, 1e-9, 1.0 - 1e-9)?;
    Ok(walsh_interval(&walsh_averages(d), d.len(), level))
}

/// (d_i + d_j) / 2 for i <= j, ascending.
pub(super) fn walsh_averages(d: &[f64]) -> Vec<f64> {
    let mut out = Vec::with_capacity(d.len() * (d.len() + 1) / 2);
    for (i, a) in d.iter().enumerate() {
        out.extend(d[i..].iter().map(|b| f64::midpoint(*a, *b)));
    }
    out.sort_unstable_by(f64::total_cmp);
    out
}

fn walsh_interval(walsh: &[f64], n: usize, level: f64) -> Option<LogRatioInterval> {
    let WalshRank { rank: k, coverage } = walsh_rank_and_coverage(n, level)?;
    Some(LogRatioInterval {
        low: *walsh.get(k - 1)?,
        high: *walsh.get(walsh.len().checked_sub(k)?)?,
        coverage,
    })
}
