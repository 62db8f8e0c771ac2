//! Parses the value of a flag that takes whole seconds.

use std::ops::RangeInclusive;

use fwit_plan::plan::duration::parse_duration_to_seconds;

/// A duration in any of a plan's spellings.
pub fn whole_seconds(range: RangeInclusive<u32>) -> impl Fn(&str) -> Result<u32, String> + Clone {
    move |text| {
        let seconds = parse_duration_to_seconds(text).filter(|s| s.fract() == 0.0);
        let seconds = seconds.ok_or("write whole seconds, such as 8, 30s or 2m")? as u32;
        let problem =
            || format!("{seconds} s is out of range: from {} to {}", range.start(), range.end());
        range.contains(&seconds).then_some(seconds).ok_or_else(problem)
    }
}
