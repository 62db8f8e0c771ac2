//! The time ranges in which a subscriber may lose events through no fault of the cluster.

use fwit_quantities::units::Micros;

use crate::run_windows::TimeWindow;

/// Maximum number of separate ranges. Further ones extend the last range, which only excuses more.
const MAX_SPANS: usize = 1_000;

/// A set of inclusive time ranges.
#[derive(Clone, Debug, Default)]
pub struct ExcusedTimeRanges {
    spans: Vec<TimeWindow>,
}

impl ExcusedTimeRanges {
    pub fn add_range(&mut self, from: Micros, until: Micros) {
        let is_full = self.spans.len() >= MAX_SPANS;
        match self.spans.last_mut() {
            Some(last) if is_full || (from <= last.to && until >= last.from) => {
                *last = TimeWindow { from: last.from.min(from), to: last.to.max(until) };
            }
            _ => self.spans.push(TimeWindow { from, to: until }),
        }
    }

    pub fn contains(&self, at: Micros) -> bool {
        self.spans.iter().any(|span| (span.from..=span.to).contains(&at))
    }
}
