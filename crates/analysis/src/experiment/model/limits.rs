//! The limits of an experiment's size.

/// The smallest number of pairs of an experiment: a pilot, which shows how many are needed.
pub const PILOT_PAIRS: u32 = 2;
/// The smallest number of pairs that gives a 95 % confidence interval.
pub const MIN_PAIRS: u32 = 6;
pub const MAX_PAIRS: u32 = 200;
pub const PERIOD_RANGE_S: std::ops::RangeInclusive<f64> = 2.0..=3_600.0;
pub const MAX_VARIANTS: usize = 8;
