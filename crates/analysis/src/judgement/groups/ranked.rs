//! Chooses the groups that a headline may name.

use super::GroupTable;
use crate::grouping::run_names::has_injected_fault;
use crate::judgement::conclusion::Conclusion;
use crate::run::view::RunView;

impl GroupTable<'_> {
    /// The groups besides the baseline that a headline may name. Among several, one with a fault or
    /// an outage can only be worse.
    pub fn ranked_groups(&self, whole_runs: &[&RunView]) -> Vec<usize> {
        let all = Vec::from_iter(1..self.grouping.names.len());
        let is_undisturbed = |run: &usize| {
            whole_runs[*run].outages.is_empty() && !has_injected_fault(whole_runs[*run])
        };
        let is_ranked = |group: &usize| {
            let mut runs = self.grouping.rows.iter().flat_map(|row| &row.runs[*group]);
            Conclusion::new(&self.judgements_of(*group)).has_cost() || runs.any(is_undisturbed)
        };
        let ranked = Vec::from_iter(all.iter().copied().filter(is_ranked));
        if ranked.is_empty() { all } else { ranked }
    }
}
