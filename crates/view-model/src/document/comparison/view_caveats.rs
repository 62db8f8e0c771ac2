//! The caveats of a comparison that follow from the reader's filters or from the layout.

use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::run::view::{Percentile, RunView};

use super::ComparisonInput;
use crate::comparison::leaders::describe_other_leaders;
use crate::document::{Cause, Caveats};
use crate::number_format::format_count_with_noun;
use crate::page::view_state::percentile_label;
use crate::run::selection::NODES_IGNORED_NOTE;

pub(super) fn add_caveats_of_view(
    caveats: &mut Caveats,
    input: ComparisonInput,
    table: &GroupTable,
) {
    let has_percentile = |run: &&RunView| {
        run.total.latency(input.comparison.measure).has_percentile(input.percentile)
    };
    if input.percentile != Percentile::P50 && !input.whole_runs.iter().any(has_percentile) {
        caveats.add(
            Cause::MissingValues,
            format!("These runs have no {}.", percentile_label(input.percentile)),
        );
    }
    if input.selection.seconds.is_some() && !input.selection.nodes.is_empty() {
        caveats.add(Cause::MissingValues, NODES_IGNORED_NOTE.to_owned());
    }
    if let count @ 1.. = table.cells.iter().flatten().map(|cell| cell.failed_runs).sum::<usize>() {
        let runs = format_count_with_noun(count as u64, "run");
        caveats.add(
            Cause::MissingValues,
            format!("Most requests failed in {runs}, of which only the errors count."),
        );
    }
    // The facts say so.
    caveats.remove(Cause::Simulated);
    caveats.add(Cause::OtherLeaders, describe_other_leaders(input.whole_runs));
}
