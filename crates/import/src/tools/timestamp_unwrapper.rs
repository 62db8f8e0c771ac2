//! Restores the order of timestamps that lack their date or their hour.

/// Makes timestamps that wrap around every hour or day continuous.
#[derive(Debug, Default)]
pub(super) struct TimestampUnwrapper {
    last_us: Option<i64>,
}

impl TimestampUnwrapper {
    /// Shifts a timestamp by whole cycles so that it is nearest to the previous one.
    pub(super) fn make_continuous(&mut self, us: i64, wraparound_us: i64) -> i64 {
        let last = self.last_us.unwrap_or(us);
        let cycles = match wraparound_us {
            0 => 0,
            cycle_us => (last - us + cycle_us / 2).div_euclid(cycle_us),
        };
        let us = us + cycles * wraparound_us;
        self.last_us = Some(us);
        us
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tools::timestamp_quality::TimestampQuality;

    #[test]
    fn unwraps_timestamps_across_midnight() {
        let mut clock = TimestampUnwrapper::default();
        let day = TimestampQuality::TimeOfDay.wraparound_us();
        let late = day - 1_000_000;
        let times = [late, 500_000, late + 900_000, 2_000_000];
        let found = times.map(|us| clock.make_continuous(us, day));
        assert_eq!(found, [late, day + 500_000, late + 900_000, day + 2_000_000]);
    }
}
