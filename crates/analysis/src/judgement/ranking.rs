//! Ranks several variants by their conclusions.

use super::conclusion::Conclusion;
use super::judge::{JudgedMetric, Judgement};

/// Several variants against one baseline. The fields are indexes of variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ranking {
    /// The largest gain without a cost.
    pub best: Option<usize>,
    /// Whether the best is ahead of all others by more than the margin and the noise.
    pub is_clear: bool,
    /// The most important conclusion that has a cost, or else of all.
    pub most_important: usize,
}

impl Ranking {
    /// Each variant has the judgements of its rows.
    pub fn new(variants: &[Vec<&Judgement>]) -> Ranking {
        let conclusions = Vec::from_iter(variants.iter().map(|rows| Conclusion::new(rows)));
        let most_important_where = |matches: fn(Conclusion) -> bool| {
            (0..variants.len()).filter(|variant| matches(conclusions[*variant])).min_by(|a, b| {
                conclusions[*b].importance().total_cmp(&conclusions[*a].importance())
            })
        };
        let best = most_important_where(|conclusion| {
            matches!(conclusion, Conclusion::Changed { .. }) && !conclusion.has_cost()
        });
        let is_clear = best.is_some_and(|best| {
            let rivals = variants.iter().enumerate().filter(|(variant, _)| *variant != best);
            let mut rivals = rivals.flat_map(|(_, rows)| rows).flat_map(|row| row.all());
            let lead = conclusions[best].findings().next();
            lead.is_some_and(|lead| rivals.all(|rival| !is_rival(lead, rival)))
        });
        let most_important = most_important_where(|conclusion| conclusion.has_cost())
            .or(most_important_where(|_| true));
        Ranking { best, is_clear, most_important: most_important.unwrap_or_default() }
    }
}

/// Whether another variant's gain in the same metric may be as large.
fn is_rival(lead: &JudgedMetric, other: &JudgedMetric) -> bool {
    let a = &lead.estimate;
    let b = &other.estimate;
    if a.metric != b.metric || !other.verdict.is_comparable() || !b.looks_better() {
        return false;
    }
    let intervals_overlap = match (a.interval, b.interval) {
        (Some([a_low, a_high]), Some([b_low, b_high])) => a_low <= b_high && b_low <= a_high,
        _ => false,
    };
    intervals_overlap || a.size() <= b.size() + a.metric.log_margin()
}
