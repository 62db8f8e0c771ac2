//! Finds the longest time without a successful request.

use std::ops::Range;

use super::activity::SecondActivity;

/// A gap without successful requests is reported if it lasts at least this many seconds …
pub(super) const MIN_GAP_S: usize = 3;
/// … and if at least this many successful requests were expected in it.
const MIN_EXPECTED_IN_GAP: f64 = 10.0;

#[derive(Clone, Copy)]
pub(super) struct SilentGap {
    start_s: u32,
    length_s: usize,
    lasts_until_end: bool,
}

impl SilentGap {
    /// The longest gap, if successes were expected in it. `completed` counts those of the run.
    pub(super) fn find(completed: u64, seconds: &[SecondActivity]) -> Option<SilentGap> {
        let longest = longest_silence(seconds);
        let length_s = longest.len();
        let usual_per_s = completed as f64 / (seconds.len() - length_s).max(1) as f64;
        if length_s < MIN_GAP_S || usual_per_s * (length_s as f64) < MIN_EXPECTED_IN_GAP {
            return None;
        }
        let start_s = seconds.get(longest.start)?.t_s;
        Some(SilentGap { start_s, length_s, lasts_until_end: longest.end == seconds.len() })
    }

    pub(super) fn to_warning(self) -> String {
        let SilentGap { start_s, length_s, lasts_until_end } = self;
        if lasts_until_end {
            return format!("No request succeeded in the last {length_s} s of the measured time.");
        }
        let start = format!("{}:{:02}", start_s / 60, start_s % 60);
        format!("No request succeeded for at least {length_s} s, from {start} on.")
    }
}

/// The indexes of the longest series of silent seconds; of equally long ones, the first.
fn longest_silence(seconds: &[SecondActivity]) -> Range<usize> {
    let mut longest = 0..0;
    let mut from = 0;
    for (index, second) in seconds.iter().enumerate() {
        if !second.is_silent() {
            from = index + 1;
        } else if index + 1 - from > longest.len() {
            longest = from..index + 1;
        }
    }
    longest
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds_with_successes(successes: &[u32]) -> Vec<SecondActivity> {
        let second = |(t, successes): (usize, &u32)| SecondActivity {
            t_s: t as u32,
            successes: *successes,
            pending_requests: 2.0,
        };
        successes.iter().enumerate().map(second).collect()
    }

    fn gap_warning(completed: u64, successes: &[u32]) -> Option<String> {
        SilentGap::find(completed, &seconds_with_successes(successes)).map(SilentGap::to_warning)
    }

    #[test]
    fn reports_a_long_response_gap_with_its_start() {
        let mut successes = [100; 24];
        assert_eq!(gap_warning(2_400, &successes), None);
        successes[16..].fill(0);
        let text = gap_warning(1_600, &successes).unwrap();
        assert_eq!(text, "No request succeeded in the last 8 s of the measured time.");
        successes[20] = 1;
        let text = gap_warning(1_601, &successes).unwrap();
        assert_eq!(text, "No request succeeded for at least 4 s, from 0:16 on.");
        // At about one response per second, three seconds without one are not unusual.
        let slow = [1, 1, 0, 0, 0, 1, 1, 2, 1];
        assert_eq!(gap_warning(7, &slow), None);
    }
}
