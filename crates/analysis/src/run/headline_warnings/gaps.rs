//! Finds the longest time without a successful request.

use fwit_run_file::format::RunFile;
use fwit_run_file::leadership::WriteGap;

use super::activity::SecondActivity;
use crate::run::outages::{Outage, write_gaps_of_cluster};
use crate::run::view::StatsRow;

/// A gap without successful requests is reported if it lasts at least this many seconds …
const MIN_GAP_S: usize = 3;
/// … and if at least this many successful requests were expected in it.
const MIN_EXPECTED_IN_GAP: f64 = 10.0;

/// The longest gap between acknowledged writes that has several silent seconds, and that ended
/// before the run did.
pub(super) fn longest_exact_outage(file: &RunFile, seconds: &[SecondActivity]) -> Option<Outage> {
    let end_s = file.window.warmup_s + file.window.measured_s;
    let is_outage = |gap: &WriteGap| {
        let inside = seconds.iter().filter(|second| second.begins_between(gap.from_s, gap.until_s));
        gap.until_s + 1.0 < end_s && inside.filter(|second| second.is_silent()).count() >= MIN_GAP_S
    };
    let length_s = |gap: &WriteGap| gap.until_s - gap.from_s;
    let gaps = write_gaps_of_cluster(file).into_iter().filter(is_outage);
    let WriteGap { from_s, until_s, .. } =
        gaps.max_by(|a, b| length_s(a).total_cmp(&length_s(b)))?;
    Some(Outage { from_s, until_s, is_writes_only: false, is_exact: true })
}

/// A warning about the longest gap without a successful request, if some were expected in it.
pub(super) fn no_success_gap_warning(
    total: &StatsRow,
    seconds: &[SecondActivity],
) -> Option<String> {
    let mut longest = 0..0;
    let mut from = 0;
    for (i, second) in seconds.iter().enumerate() {
        if !second.is_silent() {
            from = i + 1;
        } else if i + 1 - from > longest.len() {
            longest = from..i + 1;
        }
    }
    let active_seconds = seconds.len() - longest.len();
    let usual = total.completed as f64 / active_seconds.max(1) as f64;
    if longest.len() < MIN_GAP_S || usual * (longest.len() as f64) < MIN_EXPECTED_IN_GAP {
        return None;
    }
    let length = longest.len();
    if longest.end == seconds.len() {
        return Some(format!("No request succeeded in the last {length} s of the measured time."));
    }
    let start_s = seconds.get(longest.start)?.t_s;
    Some(format!(
        "No request succeeded for at least {length} s, from {}:{:02} on.",
        start_s / 60,
        start_s % 60
    ))
}
