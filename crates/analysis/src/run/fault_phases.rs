//! The figures of a run before, during and after each of its faults. Figures of the whole run would
//! blend these phases.

mod phase;
mod section;
mod spans;

use fwit_run_file::format::RunFile;
use fwit_run_file::timeline::TimelineEventKind;
use serde::{Deserialize, Serialize};

pub use self::phase::{Phase, PhaseChange};
pub use self::section::{FigureValue, PhaseFigure, Section};
pub use self::spans::MAX_FAULT_EFFECT_DELAY_S;
use self::spans::{FaultSpan, list_fault_spans};
use super::measured_seconds::{end_of_complete_seconds, first_measured_second};
use super::outages::Outage;
use super::selection::RunSelection;

/// Later faults are not listed.
const MAX_FAULTS: usize = 100;

/// A fault, or several that overlap. Its phases are whole seconds, and end at the next fault.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FaultPhases {
    pub description: String,
    /// Since the start of the run, s.
    pub at_s: f64,
    pub before: Option<Phase>,
    /// Until the fault and its outages have ended.
    pub during: Phase,
    pub after: Option<Phase>,
    /// The longest one.
    pub outage: Option<Outage>,
}

/// Empty for a selection of seconds or nodes, and if a fault was not injected, because its apparent
/// effect would be coincidence.
pub fn list_fault_phases(file: &RunFile, selection: &RunSelection) -> Vec<FaultPhases> {
    let has_faults = file.timeline.iter().any(|event| event.kind == TimelineEventKind::Fault);
    let has_failed = file.faults.iter().any(|fault| fault.failed > 0);
    let is_whole = selection.seconds.is_none() && selection.nodes.is_empty();
    let were_all_injected = has_faults && !has_failed;
    let has_whole_series = is_whole && !file.series.seconds.is_empty();
    if !(were_all_injected && has_whole_series) {
        return Vec::new();
    }
    let start_s = first_measured_second(file);
    let end_s = end_of_complete_seconds(file);
    let ops = selection.selected_operations(file);
    let phase = |from_s: u32, to_s: u32| {
        Phase::new(file, ops.as_deref(), from_s.max(start_s), to_s.min(end_s))
    };
    let spans = list_fault_spans(file);
    let phases_of = |(index, span): (usize, &FaultSpan)| {
        let previous_end_s = index.checked_sub(1).map_or(start_s, |previous| spans[previous].to_s);
        let next_start_s = spans.get(index + 1).map_or(end_s, |next| next.from_s);
        Some(FaultPhases {
            description: span.description.clone(),
            at_s: span.at_s,
            during: phase(span.from_s, span.to_s)?,
            before: phase(previous_end_s, span.from_s),
            after: phase(span.to_s, next_start_s),
            outage: span.outages.iter().max_by_key(|outage| outage.duration()).cloned(),
        })
    };
    spans.iter().enumerate().filter_map(phases_of).take(MAX_FAULTS).collect()
}
