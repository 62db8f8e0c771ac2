//! Identifies a run's figures in the terms in which a link stores its sender's view.

use fwit_run_file::format::RunFile;
use fwit_run_file::shared_view::{RequestScope, RunPart};

use super::selection::RunSelection;
use super::view::{LatencySummary, Measure, RunView};

pub(super) fn resolve_selection(file: &RunFile, selection: &RunSelection) -> RunPart {
    let ops = file.operations.iter().enumerate().filter(|(_, op)| selection.includes_record(op));
    RunPart {
        seconds: selection.seconds,
        ops: selection.filters_operations().then(|| ops.map(|(index, _)| index).collect()),
        nodes: selection.nodes.clone(),
    }
}

pub(super) fn scope_of_operation(file: &RunFile, op: Option<&str>) -> RequestScope {
    file.operations
        .iter()
        .position(|known| Some(known.name.as_str()) == op)
        .map_or(RequestScope::All, RequestScope::Operation)
}

/// Visits the latencies that a filtered view shows.
pub(super) fn visit_latencies(
    file: &RunFile,
    view: &mut RunView,
    visit: &mut dyn FnMut(RequestScope, Measure, &mut LatencySummary),
) {
    for row in view.by_op.iter_mut().chain([&mut view.total]) {
        let scope = scope_of_operation(file, row.op.as_deref());
        Measure::ALL
            .into_iter()
            .for_each(|measure| visit(scope, measure, row.latency_mut(measure)));
    }
    view.by_kind
        .iter_mut()
        .for_each(|(kind, summary)| visit(RequestScope::Kind(*kind), Measure::Cluster, summary));
}
