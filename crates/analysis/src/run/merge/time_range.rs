//! Times on the clock that all parts share.

/// Since 1970. Ranges sort by their starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TimeRange {
    pub from_us: i64,
    pub until_us: i64,
}

impl TimeRange {
    pub(super) fn new(from_us: i64, until_us: i64) -> TimeRange {
        TimeRange { from_us, until_us }
    }

    /// Converts the times of a part that began at `start_us`.
    pub(super) fn within_part(start_us: i64, from_s: f64, until_s: f64) -> TimeRange {
        let since_1970 = |s: f64| start_us.saturating_add((s * 1e6) as i64);
        TimeRange::new(since_1970(from_s), since_1970(until_s))
    }

    /// It ends before it begins if the two don't overlap.
    pub(super) fn intersection(self, other: TimeRange) -> TimeRange {
        TimeRange::new(self.from_us.max(other.from_us), self.until_us.min(other.until_us))
    }

    pub(super) fn length_us(self) -> i64 {
        self.until_us.saturating_sub(self.from_us)
    }
}

/// The intersection of two lists of time spans, each in rising order.
pub(super) fn intersect_ranges(a: &[TimeRange], b: &[TimeRange]) -> Vec<TimeRange> {
    let mut next_a: usize = 0;
    let mut next_b: usize = 0;
    let mut found = Vec::new();
    while let (Some(of_a), Some(of_b)) = (a.get(next_a), b.get(next_b)) {
        let common = of_a.intersection(*of_b);
        if common.length_us() > 0 {
            found.push(common);
        }
        if of_a.until_us < of_b.until_us {
            next_a += 1;
        } else {
            next_b += 1;
        }
    }
    found
}

/// Sorts ranges, and joins those that overlap or touch.
pub(super) fn unite_ranges(mut ranges: Vec<TimeRange>) -> Vec<TimeRange> {
    ranges.sort_unstable();
    let mut united = Vec::<TimeRange>::new();
    for next in ranges {
        match united.last_mut() {
            Some(last) if next.from_us <= last.until_us => {
                last.until_us = last.until_us.max(next.until_us);
            }
            _ => united.push(next),
        }
    }
    united
}
