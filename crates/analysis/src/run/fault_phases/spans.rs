//! Finds the seconds that a run's faults have affected.

use fwit_run_file::format::RunFile;
use fwit_run_file::timeline::TimelineEventKind;

use crate::run::outages::{Outage, find_outages};

/// An outage belongs to a fault if it begins at most this long after the fault's end.
pub const MAX_FAULT_EFFECT_DELAY_S: f64 = 2.0;
/// Timers fire a little late, which must not add a second to a fault.
const TIMER_TOLERANCE_S: f64 = 0.05;

/// The seconds in which a fault or its outages lasted.
pub(super) struct FaultSpan {
    pub description: String,
    pub at_s: f64,
    pub from_s: u32,
    pub to_s: u32,
    pub outages: Vec<Outage>,
}

/// In order, and without overlaps.
pub(super) fn list_fault_spans(file: &RunFile) -> Vec<FaultSpan> {
    let outages = find_outages(file);
    let mut faults =
        Vec::from_iter(file.timeline.iter().filter(|event| event.kind == TimelineEventKind::Fault));
    faults.sort_by(|a, b| a.at_s.total_cmp(&b.at_s));
    let mut spans = Vec::<FaultSpan>::new();
    for fault in faults {
        let is_caused = |outage: &&Outage| {
            outage.until_s >= fault.at_s
                && outage.from_s <= fault.until_s + MAX_FAULT_EFFECT_DELAY_S
        };
        let own = Vec::from_iter(outages.iter().filter(is_caused).cloned());
        let from_s = own.iter().map(|outage| outage.from_s).fold(fault.at_s, f64::min);
        let until_s = own.iter().map(|outage| outage.until_s).fold(fault.until_s, f64::max);
        let from_s = (from_s + TIMER_TOLERANCE_S) as u32;
        let to_s = ((until_s - TIMER_TOLERANCE_S).ceil() as u32).max(from_s.saturating_add(1));
        match spans.last_mut().filter(|last| from_s < last.to_s) {
            Some(last) => {
                last.description += &format!(" and {}", fault.description);
                last.to_s = last.to_s.max(to_s);
                last.outages.extend(own);
            }
            None => {
                let description = fault.description.clone();
                spans.push(FaultSpan { description, at_s: fault.at_s, from_s, to_s, outages: own });
            }
        }
    }
    spans
}
