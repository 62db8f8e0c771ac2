//! Lets a follower's reads lag behind what it has applied, so that some of them are stale.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// The states that were replaced within the lag.
#[derive(Debug)]
pub(crate) struct ReadLag<State> {
    lag: Duration,
    /// Each with the time when it was replaced. The oldest comes first.
    replaced: VecDeque<(Instant, State)>,
}

impl<State: Clone> ReadLag<State> {
    pub fn new(lag: Duration) -> Self {
        Self { lag, replaced: VecDeque::new() }
    }

    /// Called before an entry is applied to `state`. A leader's reads never lag.
    pub fn record_change(&mut self, state: &State, is_leading: bool, now: Instant) {
        let lag = if is_leading { Duration::ZERO } else { self.lag };
        self.replaced.retain(|(at, _)| now - *at < lag);
        if !lag.is_zero() {
            self.replaced.push_back((now, state.clone()));
        }
    }

    /// `None` if reads see the current state.
    pub fn visible_state(&self, now: Instant) -> Option<&State> {
        self.replaced.iter().find(|(at, _)| now - *at < self.lag).map(|(_, state)| state)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_follower_shows_each_change_after_the_lag_and_a_leader_at_once() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut lag = ReadLag::new(Duration::from_millis(100));
        lag.record_change(&"a", false, at(0));
        lag.record_change(&"b", false, at(60));
        let seen = [70, 100, 159, 160].map(|ms| lag.visible_state(at(ms)).copied());
        assert_eq!(seen, [Some("a"), Some("b"), Some("b"), None]);

        lag.record_change(&"c", true, at(70));
        assert_eq!(lag.visible_state(at(71)), None);
    }
}
