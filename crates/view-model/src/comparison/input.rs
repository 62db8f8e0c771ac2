//! What the headline and the caveats of a comparison are made from.

use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::run::explain::group_changes::{GroupChanges, choose_split};
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_quantities::sides::Sides;

/// What the reader's filters show.
#[derive(Clone, Copy, Debug)]
pub struct ShownFigures {
    pub percentile: Percentile,
    pub is_of_one_node: bool,
}

impl ShownFigures {
    pub const UNFILTERED: ShownFigures =
        ShownFigures { percentile: Percentile::P50, is_of_one_node: false };
}

/// The lists have one entry for each run of the table.
#[derive(Clone, Copy, Debug)]
pub struct HeadlineInput<'a> {
    pub table: &'a Comparison<'a>,
    /// The selected parts of `whole_runs`.
    pub runs: &'a [&'a RunView],
    pub whole_runs: &'a [&'a RunView],
    pub names: &'a [String],
    pub measure: Measure,
}

impl<'a> HeadlineInput<'a> {
    /// `None` unless it has two sides without groups of clients.
    pub(crate) fn request_groups(self) -> Option<GroupChanges> {
        let [row] = &self.table.grouping.rows[..] else { return None };
        let [baseline, candidate] = &row.runs[..] else { return None };
        let runs = Sides::new(baseline, candidate)
            .map(|members| members.iter().filter_map(|run| self.runs.get(*run).copied()).collect());
        let is_plain = self.measure == Measure::Cluster
            && self.runs.iter().all(|run| !run.client_groups.has_groups());
        GroupChanges::find(&choose_split(self.runs).filter(|_| is_plain)?, runs)
    }

    /// The whole runs of a cell. A benchmark has none.
    pub(super) fn runs_of(
        self,
        row: usize,
        group: usize,
    ) -> impl Iterator<Item = &'a RunView> + Clone {
        let members = self.table.grouping.rows[row].runs[group].iter();
        members.filter_map(move |run| self.whole_runs.get(*run).copied())
    }

    pub(super) fn is_unfiltered(self) -> bool {
        let mut runs = self.runs.iter().zip(self.whole_runs);
        runs.all(|(part, whole)| part.total.issued == whole.total.issued)
    }

    /// The last of three groups, if only it routes its reads. Unless one of them is best, it is
    /// compared with the first.
    pub(crate) fn added_routing(self) -> Option<usize> {
        let [row] = &self.table.grouping.rows[..] else { return None };
        let routes_reads =
            |group| self.runs_of(0, group).any(|run| run.file.plan.routing().routes_reads());
        (0..row.runs.len()).map(routes_reads).eq([false, false, true]).then(|| row.runs.len() - 1)
    }
}
