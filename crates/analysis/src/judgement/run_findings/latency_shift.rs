//! Finds an event after which the median latency was different.

use fwit_quantities::units::Micros;

use super::ratio;
use crate::run::view::RunView;

/// From this ratio on, the medians before and after an event are reported separately.
const MIN_LATENCY_SHIFT_RATIO: f64 = 2.0;

/// The first event that has changed the median substantially.
#[derive(Clone, Copy, Debug)]
pub struct LatencyShift<'a> {
    pub event: &'a str,
    pub before: Micros,
    pub after: Micros,
}

impl LatencyShift<'_> {
    pub fn find(run: &RunView) -> Option<LatencyShift<'_>> {
        let mut shifts = run.event_impacts.iter().filter_map(|impact| {
            let [before_us, _p99] = impact.before?.cluster_us?;
            let [after_us, _p99] = impact.after?.cluster_us?;
            Some(LatencyShift {
                event: &impact.description,
                before: Micros(before_us.into()),
                after: Micros(after_us.into()),
            })
        });
        shifts.find(|shift| ratio(shift.before, shift.after) >= MIN_LATENCY_SHIFT_RATIO)
    }
}
