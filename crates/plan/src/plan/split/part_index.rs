//! Divides numbers among the parts of a run, so that their sums are exact.

use std::ops::Range;

/// One of several parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartIndex {
    /// From 0, and below `count`.
    pub index: u32,
    pub count: u32,
}

impl PartIndex {
    /// Its share of a number. If that can't be divided evenly, the first parts get one more.
    pub fn share_of(self, total: u32) -> u32 {
        total / self.count + u32::from(self.index < total % self.count)
    }

    /// Its share of the numbers below `total`.
    pub fn range_of(self, total: u32) -> Range<u32> {
        let start = total / self.count * self.index + self.index.min(total % self.count);
        start..start + self.share_of(total)
    }

    /// Its share of a level, in whole clients or arrivals per second. The first part also gets the
    /// fraction. The sum of all parts is exactly the level.
    pub(super) fn share_of_level(self, level: f64) -> f64 {
        let rest = if self.index == 0 { level.fract() } else { 0.0 };
        f64::from(self.share_of(level as u32)) + rest
    }
}
