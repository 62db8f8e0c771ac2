//! Merges the parts' histories of leaders.

use std::cmp::Reverse;

use fwit_run_file::format::RunFile;
use fwit_run_file::leadership::{LeaderSpan, LeadershipHistory, WriteGap};

use super::ranked_report::{RankedReport, keep_higher_ranked};
use super::time_range::{TimeRange, intersect_ranges};
use crate::run::merge::run_time::seconds_since;

/// Shorter pauses in the writes of all browsers are ignored, as they are in a single browser, µs.
const MIN_WRITE_GAP_US: i64 = 500_000;

#[derive(Debug, Default)]
pub(in crate::run::merge) struct MergedLeadership {
    leadership: Option<RankedReport<LeadershipHistory>>,
    /// Writes while a leader was known.
    writes: u64,
    /// Those among them that went to the leader.
    writes_to_leader: u64,
    /// Writes while no leader was known.
    writes_without_leader: u64,
    /// Times in which no browser had a write acknowledged.
    gaps: Option<Vec<TimeRange>>,
}

impl MergedLeadership {
    pub(super) fn add_part(&mut self, part: u32, load: TimeRange, run: &mut RunFile) {
        let start_us = load.from_us;
        let gaps = run.leadership.iter().flat_map(|leadership| &leadership.gaps);
        // The browser wrote nothing before and after its load.
        let mut silent = vec![TimeRange::new(i64::MIN, start_us)];
        silent.extend(gaps.map(|gap| TimeRange::within_part(start_us, gap.from_s, gap.until_s)));
        silent.push(TimeRange::new(load.until_us, i64::MAX));
        self.gaps = Some(match self.gaps.take() {
            None => silent,
            Some(gaps) => intersect_ranges(&gaps, &silent),
        });

        if let Some(leadership) = run.leadership.take() {
            self.writes = self.writes.saturating_add(leadership.writes);
            self.writes_to_leader = self.writes_to_leader.saturating_add(leadership.to_leader);
            self.writes_without_leader =
                self.writes_without_leader.saturating_add(leadership.unknown);
            let rank = (leadership.polls, Reverse(part));
            keep_higher_ranked(
                &mut self.leadership,
                RankedReport { rank, start_us, reported: leadership },
            );
        }
    }

    /// Which node led when, in a run that lasted for `run`.
    pub(in crate::run::merge) fn take_leadership(
        &mut self,
        run: TimeRange,
    ) -> Option<LeadershipHistory> {
        let since_start_s = |us: i64| seconds_since(run.from_us, us);
        let mut gaps = Vec::new();
        for gap in self.gaps.take().unwrap_or_default() {
            let gap = gap.intersection(run);
            if gap.length_us() >= MIN_WRITE_GAP_US {
                gaps.push(WriteGap::new(since_start_s(gap.from_us), since_start_s(gap.until_us)));
            }
        }
        let RankedReport { reported, start_us, .. } = self.leadership.take()?;
        let span = |span: LeaderSpan| {
            let time = TimeRange::within_part(start_us, span.from_s, span.until_s);
            LeaderSpan {
                from_s: since_start_s(time.from_us),
                until_s: since_start_s(time.until_us),
                ..span
            }
        };
        let spans = reported.spans.into_iter().map(span).collect();
        Some(LeadershipHistory {
            polls: reported.polls,
            spans,
            gaps,
            writes: self.writes,
            to_leader: self.writes_to_leader,
            unknown: self.writes_without_leader,
        })
    }
}
