//! Finds the rows of a table in which a finding holds.

use super::GroupTable;
use crate::judgement::judge::JudgedMetric;
use crate::judgement::metric::Metric;

impl GroupTable<'_> {
    /// The rows in which a group has this finding's outcome in its metric.
    pub fn rows_with(&self, group: usize, finding: &JudgedMetric) -> Vec<usize> {
        let is_alike = |judged: &JudgedMetric| {
            judged.verdict.outcome() == finding.verdict.outcome()
                && judged.estimate.looks_better() == finding.estimate.looks_better()
        };
        let has_finding = |row: &usize| {
            self.cells[*row][group].judged(&finding.estimate.metric).is_some_and(is_alike)
        };
        (0..self.cells.len()).filter(has_finding).collect()
    }

    /// Whether “from N on” is proven: a change of the metric holds in these rows, which are all the
    /// higher ones, and the intervals of all lower rows exclude its first ratio.
    pub fn begins_at_first_row(&self, group: usize, metric: &Metric, rows: &[usize]) -> bool {
        let all = &self.grouping.rows;
        let Some(first) = rows.first().copied().filter(|first| *first > 0) else { return false };
        let Some(change) = self.cells[first][group].judged(metric) else { return false };
        let ratio = change.estimate.ratio;
        let excludes_change = |row: usize| {
            let lower = self.cells[row][group].judged(metric);
            let interval = lower.filter(|lower| lower.verdict.is_comparable());
            interval
                .and_then(|lower| lower.estimate.interval)
                .is_some_and(|[low, high]| if ratio > 1.0 { high < ratio } else { low > ratio })
        };
        first + rows.len() == all.len()
            && all.iter().all(|row| row.position.is_some() && row.facet.is_empty())
            && (0..first).all(excludes_change)
    }
}
