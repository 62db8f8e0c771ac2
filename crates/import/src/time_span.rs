//! The time from the first to the last of several events.

/// Both ends are in µs, on the same clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TimeSpan {
    pub first_us: i64,
    pub last_us: i64,
}

impl TimeSpan {
    pub fn instant(at_us: i64) -> TimeSpan {
        TimeSpan { first_us: at_us, last_us: at_us }
    }

    /// The smallest span that covers this one and `other`, if there is one.
    pub fn union(self, other: Option<TimeSpan>) -> TimeSpan {
        let other = other.unwrap_or(self);
        TimeSpan {
            first_us: self.first_us.min(other.first_us),
            last_us: self.last_us.max(other.last_us),
        }
    }

    pub fn length_us(self) -> i64 {
        self.last_us.saturating_sub(self.first_us)
    }
}
