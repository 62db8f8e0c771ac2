//! Determines the time that an imported run covers.

use crate::draft::RunDraft;
use crate::units::MAX_DURATION_S;

/// The moment from which a run file counts its times.
#[derive(Clone, Copy, Debug)]
pub(super) struct TimeOrigin {
    /// On the same clock as the samples.
    pub start_us: i64,
    /// The draft's index of the second that becomes second 0.
    pub shift_s: i64,
}

impl RunDraft {
    pub(super) fn time_origin(&self) -> TimeOrigin {
        let base = self.base_us.or(self.started_us).unwrap_or_default();
        let first = self.first_us.saturating_sub(base).div_euclid(1_000_000);
        let shift = first.min(self.seconds.keys().next().copied().unwrap_or(first));
        let shift = if self.base_us.is_none() { 0 } else { shift };
        TimeOrigin {
            start_us: base.saturating_add(shift.saturating_mul(1_000_000)),
            shift_s: shift,
        }
    }

    pub(super) fn measured_duration_s(&self) -> f64 {
        let spanned = self.last_us.saturating_sub(self.first_us).max(0) as f64 / 1e6;
        // A duration below a microsecond is ignored: rates would be infinite.
        let reported_s = self.duration_s.filter(|s| s.is_finite() && *s >= 1e-6);
        reported_s.unwrap_or(spanned).min(MAX_DURATION_S)
    }
}
