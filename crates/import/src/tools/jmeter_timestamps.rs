//! Judges the timestamps of a JMeter file by comparing those of its first rows.

use super::jmeter_sample::JtlSample;
use super::timestamp_unwrapper::TimestampUnwrapper;
use super::timestamps::{self, DayMonthOrder, ParsedTimestamp};
use crate::truncation::truncate_to_line;

/// `times` has the parsed timestamp of each row.
pub(super) fn describe_unusable_timestamps(
    rows: &[JtlSample],
    times: &[Option<ParsedTimestamp>],
) -> Option<String> {
    if let Some(row) = rows.first()
        && times.iter().all(Option::is_none)
    {
        return Some(format!(
            "Its times, such as “{}”, can't be read: the run has no charts over time.",
            truncate_to_line(&row.started)
        ));
    }
    are_wrapping_timestamps_unordered(times).then(|| {
        "Its times repeat, and the rows are not in their order: the run has no charts over time.".into()
    })
}

/// The date order under which the rows cover a much shorter time. `03/04` and `04/04` are
/// consecutive days, not a month apart.
pub(super) fn date_order_with_shorter_span(rows: &[JtlSample]) -> Option<DayMonthOrder> {
    let length = |order| {
        let times = rows.iter().map(|row| {
            timestamps::parse_timestamp(&row.started, Some(order)).and_then(|time| time.epoch_us)
        });
        let times = times.collect::<Option<Vec<i64>>>()?;
        Some(times.iter().max()? - times.iter().min()?)
    };
    let day = length(DayMonthOrder::DayFirst)?;
    let month = length(DayMonthOrder::MonthFirst)?;
    if day < month / 2 {
        Some(DayMonthOrder::DayFirst)
    } else if month < day / 2 {
        Some(DayMonthOrder::MonthFirst)
    } else {
        None
    }
}

/// Whether the timestamps wrap around, and jump so often that the rows must have been sorted by
/// something else.
fn are_wrapping_timestamps_unordered(times: &[Option<ParsedTimestamp>]) -> bool {
    let mut cycle = TimestampUnwrapper::default();
    let mut before = None;
    let mut jumps = 0;
    let mut rows = 0;
    for ParsedTimestamp { epoch_us: at, quality: kind } in times.iter().flatten() {
        let (Some(at), 1..) = (at, kind.wraparound_us()) else { continue };
        let round = cycle.make_continuous(*at, kind.wraparound_us()) - at;
        jumps += usize::from(before.replace(round).is_some_and(|before| before != round));
        rows += 1;
    }
    // A few jumps are those at midnight or at the full hour.
    jumps > 2 && jumps * 10 > rows
}
