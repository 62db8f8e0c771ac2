//! Finds the fault whose effect lasted longest.

use fwit_analysis::run::fault_phases::MAX_FAULT_EFFECT_DELAY_S;
use fwit_analysis::run::view::{EventImpact, RunView, ThroughputRecovery, TimelineEventKind};

/// The faults in the measured window. If the run injected none, elections count as faults.
pub(super) fn list_faults(run: &RunView) -> Vec<&EventImpact> {
    let of_kind = |kind| {
        let measured = run.event_impacts.iter().filter(|e| e.until_s >= run.file.window.warmup_s);
        Vec::from_iter(measured.filter(|e| e.kind == kind))
    };
    let injected = of_kind(Some(TimelineEventKind::Fault));
    if injected.is_empty() { of_kind(None) } else { injected }
}

pub(super) fn longest_write_gap_s(run: &RunView, fault: &EventImpact) -> Option<f64> {
    let gaps = run.file.leadership.iter().flat_map(|leadership| &leadership.gaps);
    let near = gaps.filter(|gap| {
        gap.until_s >= fault.at_s && gap.from_s <= fault.until_s + MAX_FAULT_EFFECT_DELAY_S
    });
    near.map(|gap| gap.until_s - gap.from_s).reduce(f64::max)
}

/// The one whose effect lasted longest.
pub(crate) fn find_worst_fault(run: &RunView) -> Option<&EventImpact> {
    let effect_s = |fault: &EventImpact| {
        let gap_s = longest_write_gap_s(run, fault).unwrap_or_default();
        match fault.recovery {
            ThroughputRecovery::Never => f64::INFINITY,
            ThroughputRecovery::After(s) => s.max(gap_s),
            ThroughputRecovery::Undisturbed | ThroughputRecovery::Unknown => gap_s,
        }
    };
    list_faults(run).into_iter().max_by(|a, b| effect_s(a).total_cmp(&effect_s(b)))
}
