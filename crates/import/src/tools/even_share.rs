//! Spreads a count evenly over the seconds of a period.

/// The part of `total` in the second with this index. All parts add up to `total`.
/// `index` is in `0..seconds`.
pub(super) fn even_share(total: u64, index: i64, seconds: i64) -> u64 {
    let until = |index: i64| i128::from(total) * i128::from(index) / i128::from(seconds);
    (until(index + 1) - until(index)) as u64
}
