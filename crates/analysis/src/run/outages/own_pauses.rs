//! Keeps the times in which fwit itself did not run from counting as outages.

use fwit_run_file::format::RunFile;
use fwit_run_file::health::{DisturbanceKind, DisturbanceSpan};
use fwit_run_file::leadership::WriteGap;

/// One late timer lasts at most this long. A longer span consists of several short delays.
const MAX_SINGLE_DELAY_S: f64 = 1.0;

/// The times in which fwit itself did not run: freezes, and single late timers.
fn pauses_between(
    file: &RunFile,
    from_s: f64,
    until_s: f64,
) -> impl Iterator<Item = &DisturbanceSpan> {
    file.health.annotations.iter().filter(move |span| {
        span.at_s < until_s
            && from_s < span.until_s
            && match span.kind {
                DisturbanceKind::Frozen | DisturbanceKind::StoodStill => true,
                DisturbanceKind::Late => span.until_s - span.at_s <= MAX_SINGLE_DELAY_S,
                _ => false,
            }
    })
}

/// A late timer does not count here, since it leaves a part of the second for requests.
pub(in crate::run) fn was_frozen_in_second(file: &RunFile, t_s: u32) -> bool {
    pauses_between(file, t_s.into(), f64::from(t_s) + 1.0)
        .any(|span| span.kind != DisturbanceKind::Late)
}

/// The gaps between acknowledged writes, without fwit's own pauses.
pub(in crate::run) fn write_gaps_of_cluster(file: &RunFile) -> Vec<WriteGap> {
    let gaps = file.leadership.iter().flat_map(|leadership| &leadership.gaps);
    gaps.filter_map(|gap| without_own_pauses(file, gap)).collect()
}

/// Two corrections apply to the whole gap, and the shorter result counts: its part beside the known
/// pauses, and its length less the sum of the delays in it. They are not added, because the delays
/// include those pauses.
fn without_own_pauses(file: &RunFile, gap: &WriteGap) -> Option<WriteGap> {
    /// The recorder ignores shorter gaps too.
    const MIN_GAP_S: f64 = 0.5;
    let rest = part_beside_freezes(file, *gap)?;
    let paused_s = gap.paused_s.unwrap_or_else(|| assumed_pause_s(file, gap));
    if paused_s <= 0.0 {
        return Some(rest);
    }
    let remaining_s = gap.until_s - gap.from_s - paused_s;
    if remaining_s < MIN_GAP_S {
        return None;
    }
    let until_s = rest.until_s.min(rest.from_s + remaining_s);
    // No pause is left to subtract.
    Some(WriteGap { until_s, paused_s: Some(0.0), ..rest })
}

/// Older files have only the spans in which fwit was late repeatedly. One such delay lasts up to a
/// second, so it may explain a shorter gap.
fn assumed_pause_s(file: &RunFile, gap: &WriteGap) -> f64 {
    if gap.until_s - gap.from_s > MAX_SINGLE_DELAY_S {
        return 0.0;
    }
    let late = file.health.annotations.iter().filter(|span| span.kind == DisturbanceKind::Late);
    late.map(|span| (span.until_s.min(gap.until_s) - span.at_s.max(gap.from_s)).max(0.0)).sum()
}

/// If a freeze of fwit explains much of a gap, only the longer part beside it remains.
fn part_beside_freezes(file: &RunFile, gap: WriteGap) -> Option<WriteGap> {
    const MIN_FROZEN_SHARE: f64 = 0.25;
    const MIN_REMAINING_S: f64 = 1.0;
    let shorten = |gap: WriteGap, freeze: &DisturbanceSpan| {
        let before_s = (freeze.at_s - gap.from_s).max(0.0);
        let after_s = (gap.until_s - freeze.until_s).max(0.0);
        if before_s + after_s > (1.0 - MIN_FROZEN_SHARE) * (gap.until_s - gap.from_s) {
            return Some(gap);
        }
        let rest = if before_s > after_s {
            WriteGap { until_s: freeze.at_s, ..gap }
        } else {
            WriteGap { from_s: freeze.until_s, ..gap }
        };
        (before_s.max(after_s) >= MIN_REMAINING_S).then_some(rest)
    };
    pauses_between(file, gap.from_s, gap.until_s).try_fold(gap, shorten)
}
