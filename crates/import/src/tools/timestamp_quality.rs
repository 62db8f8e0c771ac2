//! What a timestamp may lack, and what that means for a run.

/// How complete and reliable a timestamp is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TimestampQuality {
    /// Date, time and zone are known.
    Exact,
    NoTimeZone,
    /// It has no time zone, and nothing shows which part of the date is the day.
    AmbiguousDateOrder,
    /// It has no date.
    TimeOfDay,
    /// It has only minutes and seconds: `25:21.0`, as Excel shows dates with milliseconds.
    MinutesAndSeconds,
    /// It has no seconds.
    NoSeconds,
    /// It shows that day and month were read in the wrong order.
    WrongDateOrder,
    /// A spreadsheet wrote it with too few digits.
    Rounded,
    /// The text is empty.
    Missing,
}

impl TimestampQuality {
    /// The interval after which such timestamps wrap around, or 0 if they do not.
    pub(super) fn wraparound_us(self) -> i64 {
        match self {
            TimestampQuality::TimeOfDay => 24 * 3_600_000_000,
            TimestampQuality::MinutesAndSeconds => 3_600_000_000,
            _ => 0,
        }
    }

    pub(super) fn warning_message(self) -> Option<&'static str> {
        match self {
            TimestampQuality::Exact => None,
            TimestampQuality::NoTimeZone => {
                Some("Its times do not say their zone: they were taken as UTC.")
            }
            TimestampQuality::AmbiguousDateOrder => Some(
                "Its dates were read as month/day/year, and as UTC: no row shows which part is \
                 the day.",
            ),
            TimestampQuality::TimeOfDay => {
                Some("Its times have no date: they were taken as of 1 January 1970.")
            }
            TimestampQuality::MinutesAndSeconds => Some(
                "Its times have no date and no hour: they were taken as of 1 January 1970, after \
                 midnight.",
            ),
            TimestampQuality::WrongDateOrder => Some(
                "Some of its dates show that day and month come in the other order. Their requests \
                 are not in the charts over time: choose that order.",
            ),
            TimestampQuality::NoSeconds => Some(
                "Its times have no seconds, so that the run has no charts over time. Open the file \
                 that the tool wrote.",
            ),
            TimestampQuality::Rounded => Some(
                "A spreadsheet rounded its times, so that the run has no charts over time. Open \
                 the file that the tool wrote.",
            ),
            TimestampQuality::Missing => {
                Some("It does not say when requests began: the run has no charts over time.")
            }
        }
    }
}
