//! The time ranges in which a subscriber may lose events through no fault of the cluster.

use fwit_quantities::units::Micros;

/// Maximum number of separate ranges. Further ones extend the last range, which only excuses more.
const MAX_SPANS: usize = 1_000;

/// A set of inclusive time ranges.
#[derive(Clone, Debug, Default)]
pub struct ExcusedTimeRanges {
    spans: Vec<(Micros, Micros)>,
}

impl ExcusedTimeRanges {
    pub fn add_range(&mut self, from: Micros, until: Micros) {
        let is_full = self.spans.len() >= MAX_SPANS;
        match self.spans.last_mut() {
            Some(last) if is_full || (from <= last.1 && until >= last.0) => {
                *last = (last.0.min(from), last.1.max(until));
            }
            _ => self.spans.push((from, until)),
        }
    }

    pub fn contains(&self, at: Micros) -> bool {
        self.spans.iter().any(|(from, until)| (*from..=*until).contains(&at))
    }
}
