//! Selects the fault and the figures that a run's phases are shown for.

use fwit_analysis::run::fault_phases::PhaseFigure;
use fwit_analysis::run::view::{Measure, RunView};

use super::ShownRun;
use crate::charts::time_series_measure;
use crate::document::tile::kind_heading;
use crate::filter_names::OPERATION_KINDS;
use crate::run::latency_choice::has_reads_and_writes;
use crate::run::worst_fault::find_worst_fault;

/// The index of the chosen fault, or else of the one that the headline is about.
pub(super) fn shown_fault(whole: &RunView, chosen: Option<usize>) -> usize {
    let worst = || {
        let at_s = find_worst_fault(whole)?.at_s;
        whole.faults.iter().rposition(|fault| fault.at_s <= at_s)
    };
    chosen.filter(|index| *index < whole.faults.len()).or_else(worst).unwrap_or_default()
}

/// Reads and writes, or all operations.
pub(super) fn latency_figures(shown: &ShownRun) -> Vec<(&'static str, PhaseFigure)> {
    let percentile = shown.percentile;
    if !has_reads_and_writes(shown.whole, shown.measure) {
        let measure = time_series_measure(shown.measure);
        return vec![("Latency", PhaseFigure::Latency { measure, kind: None, percentile })];
    }
    let figure =
        |kind| PhaseFigure::Latency { measure: Measure::Cluster, kind: Some(kind), percentile };
    OPERATION_KINDS.map(|(kind, _)| (kind_heading(kind), figure(kind))).into()
}
