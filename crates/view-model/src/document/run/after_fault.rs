//! The change that remains after a fault.

use fwit_analysis::run::fault_phases::{FaultPhases, PhaseChange, PhaseFigure};
use fwit_quantities::ratio::{ChangeWording, describe_ratio};

use super::ShownRun;
use super::fault_selection::{latency_figures, shown_fault};
use crate::document::tile::kind_heading;
use crate::page::view_state::percentile_label;
use crate::tone::ColorTone;

/// From before a fault to after it.
pub(super) fn lasting_change(fault: &FaultPhases, figure: PhaseFigure) -> Option<PhaseChange> {
    fault.after.as_ref()?.change_from(fault.before.as_ref()?, figure)
}

pub(super) fn describe_change(ratio: f64, figure: PhaseFigure) -> (String, ColorTone) {
    let (wording, is_better) = match figure {
        PhaseFigure::Throughput => (ChangeWording::Magnitude, ratio > 1.0),
        PhaseFigure::Latency { .. } => (ChangeWording::Latency, ratio < 1.0),
    };
    (describe_ratio(ratio, wording), if is_better { ColorTone::Good } else { ColorTone::Bad })
}

/// The figure and the ratio of the largest clear change of a latency that remains after a fault.
fn find_lasting_change(shown: &ShownRun, fault: &FaultPhases) -> Option<(PhaseFigure, f64)> {
    let changes = latency_figures(shown).into_iter().filter_map(|(_, figure)| {
        let change = lasting_change(fault, figure).filter(|change| change.is_clear)?;
        Some((figure, change.ratio))
    });
    changes.max_by(|(_, a), (_, b)| a.ln().abs().total_cmp(&b.ln().abs()))
}

/// What remains after the headline's fault.
pub(super) fn describe_lasting_change(shown: &ShownRun) -> Option<String> {
    let fault = shown.selected.faults.get(shown_fault(shown.whole, None))?;
    let (figure, ratio) = find_lasting_change(shown, fault)?;
    let subject = match figure {
        PhaseFigure::Latency { kind: Some(kind), .. } => kind_heading(kind).to_lowercase(),
        _ => "requests".into(),
    };
    let (change, _) = describe_change(ratio, figure);
    Some(format!("Afterwards, {subject} are {change} ({}).", percentile_label(shown.percentile)))
}
