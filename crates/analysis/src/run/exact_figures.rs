//! Replaces what was computed from a link's coarse histograms with the sender's figures, or marks
//! it as approximate.

use fwit_run_file::format::RunFile;
use fwit_run_file::shared_view::{RunPart, SharedView};

use super::selection::RunSelection;
use super::shared_scope::{resolve_selection, visit_latencies};
use super::view::{Measure, RunView};

/// The entry of `left_out` in a part of a linked run. The file format has that list only as texts,
/// so this one also marks the part as coarse.
const OMITTED_EXACT_FIGURES: &str = "exact figures for other filters";

/// The sender's figures, if they are for all of this file.
pub(super) fn applicable_shared_view(file: &RunFile) -> Option<&SharedView> {
    file.shared_view.as_ref().filter(|shared| shared.part == RunPart::default())
}

/// Prepares the copy of a run that is about to be reduced to a selection.
pub(super) fn select_shared_view(part: &mut RunFile, selection: &RunSelection) {
    let selected = resolve_selection(part, selection);
    part.shared_view = part
        .shared_view
        .take()
        .filter(|shared| shared.part == selected)
        .map(|shared| SharedView { part: RunPart::default(), ..shared });
    if !selection.is_whole_run() {
        part.explanations =
            part.shared_view.as_ref().map(|it| it.explanations.clone()).unwrap_or_default();
    }
    let is_coarse = if selection.seconds.is_some() {
        part.series.coarse.is_some()
    } else {
        !part.left_out.is_empty() && !selection.is_whole_run()
    };
    part.left_out.extend(is_coarse.then(|| OMITTED_EXACT_FIGURES.into()));
}

pub(super) fn apply_exact_figures(file: &RunFile, view: &mut RunView) {
    // A link has exact percentiles for each operation and each node, but not for their combinations.
    if !file.left_out.is_empty() && file.nodes.len() > 1 {
        for row in &mut view.by_op_node {
            for measure in Measure::ALL {
                row.latency_mut(measure).is_approximate = true;
            }
        }
    }
    if !file.left_out.iter().any(|label| label == OMITTED_EXACT_FIGURES) {
        return;
    }
    let of_sender = applicable_shared_view(file).map_or(&[][..], |shared| &shared.latencies);
    if of_sender.is_empty() {
        view.client_groups.mark_medians_as_coarse();
    }
    visit_latencies(file, view, &mut |scope, measure, summary| {
        let exact = of_sender
            .iter()
            .find(|(own_scope, own_measure, _)| *own_scope == scope && *own_measure == measure);
        match exact {
            Some((.., exact)) => *summary = *exact,
            None => summary.is_approximate = summary.reported.is_none(),
        }
    });
}
