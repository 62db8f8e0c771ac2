//! Merges the events of the parts: leaders, faults and notes, server metrics, and disturbances of
//! the browsers.
//!
//! Leaders and server metrics are the same for all browsers, so they are taken from the browser
//! that polled most often. Times are in µs since 1970 until the run's start is known.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use fwit_run_file::format::RunFile;
use fwit_run_file::health::{DisturbanceKind, DisturbanceSpan};
use fwit_run_file::leadership::{LeaderSpan, LeadershipHistory, WriteGap};
use fwit_run_file::server_metrics::ServerMetrics;
use fwit_run_file::timeline::TimelineEvent;

use super::fixed_point::seconds_since;

/// Shorter pauses in the writes of all browsers are ignored, as they are in a single browser, µs.
const MIN_WRITE_GAP_US: i64 = 500_000;
/// Equal events in several browsers within this time are one event, µs.
const DUPLICATE_EVENT_WINDOW_US: i64 = 2_000_000;
const MAX_TIMELINE_EVENTS: usize = 2_000;

/// Start and end.
type TimeRangeUs = (i64, i64);

/// A browser's report, with the start of its part. It is ranked by the number of polls, then by
/// part number.
#[derive(Debug)]
struct RankedReport<T> {
    rank: (u64, Reverse<u32>),
    start_us: i64,
    reported: T,
}

/// The merged data so far.
#[derive(Debug, Default)]
pub(super) struct MergedEvents {
    leadership: Option<RankedReport<LeadershipHistory>>,
    /// Writes while a leader was known.
    writes: u64,
    /// Those among them that went to the leader.
    writes_to_leader: u64,
    /// Writes while no leader was known.
    writes_without_leader: u64,
    /// Times in which no browser had a write acknowledged.
    gaps: Option<Vec<TimeRangeUs>>,
    vitals: Option<RankedReport<ServerMetrics>>,
    events: Vec<(TimeRangeUs, TimelineEvent)>,
    disturbances: Vec<(DisturbanceKind, TimeRangeUs, u32)>,
}

impl MergedEvents {
    /// Adds the data of a part with this start and end.
    pub(super) fn add_part(
        &mut self,
        part: u32,
        (start_us, end_us): TimeRangeUs,
        run: &mut RunFile,
    ) {
        let absolute_us = |s: f64| start_us.saturating_add((s * 1e6) as i64);
        // The browser wrote nothing before and after its load.
        let mut silent = vec![(i64::MIN, start_us)];
        if let Some(leadership) = run.leadership.take() {
            silent.extend(
                leadership
                    .gaps
                    .iter()
                    .map(|gap| (absolute_us(gap.from_s), absolute_us(gap.until_s))),
            );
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
        silent.push((end_us, i64::MAX));
        self.gaps = Some(match self.gaps.take() {
            None => silent,
            Some(gaps) => intersect_ranges(&gaps, &silent),
        });
        if let Some(vitals) = run.vitals.take() {
            let rank = (vitals.t_s.len() as u64, Reverse(part));
            keep_higher_ranked(&mut self.vitals, RankedReport { rank, start_us, reported: vitals });
        }
        let events = std::mem::take(&mut run.timeline).into_iter();
        self.events.extend(events.map(|e| ((absolute_us(e.at_s), absolute_us(e.until_s)), e)));
        let disturbances = std::mem::take(&mut run.health.annotations).into_iter();
        self.disturbances.extend(
            disturbances.map(|a| (a.kind, (absolute_us(a.at_s), absolute_us(a.until_s)), part)),
        );
    }

    /// Which node led when, in a run with this start and end.
    pub(super) fn take_leadership(
        &mut self,
        (run_start_us, end_us): TimeRangeUs,
    ) -> Option<LeadershipHistory> {
        let gaps = self.gaps.take().unwrap_or_default().into_iter();
        let gaps = gaps.map(|(from, until)| (from.max(run_start_us), until.min(end_us)));
        let gaps = gaps.filter(|(from, until)| until.saturating_sub(*from) >= MIN_WRITE_GAP_US);
        let gaps: Vec<WriteGap> = gaps
            .map(|(from, until)| {
                WriteGap::new(seconds_since(run_start_us, from), seconds_since(run_start_us, until))
            })
            .collect();
        let RankedReport { reported, start_us, .. } = self.leadership.take()?;
        let later = |s: f64| seconds_since(run_start_us, start_us.saturating_add((s * 1e6) as i64));
        let span = |span: LeaderSpan| LeaderSpan {
            from_s: later(span.from_s),
            until_s: later(span.until_s),
            ..span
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

    pub(super) fn take_server_metrics(&mut self, run_start_us: i64) -> Option<ServerMetrics> {
        let RankedReport { mut reported, start_us, .. } = self.vitals.take()?;
        let later = start_us.saturating_sub(run_start_us) as f64 / 1e6;
        reported
            .t_s
            .iter_mut()
            .for_each(|t| *t = fwit_run_file::histogram_codec::round_to_three_decimals(*t + later));
        Some(reported)
    }

    /// Faults, notes and changes of the load. Events that happened in several browsers at once are
    /// listed once.
    pub(super) fn take_timeline(&mut self, run_start_us: i64) -> Vec<TimelineEvent> {
        let mut events = std::mem::take(&mut self.events);
        events.sort_by(|(a_time, a), (b_time, b)| {
            (&a.description, a_time).cmp(&(&b.description, b_time))
        });
        events.dedup_by(|((later_from, later_until), later), ((from, until), earlier)| {
            let is_same = (later.kind, &later.description) == (earlier.kind, &earlier.description);
            let is_repeated =
                is_same && later_from.saturating_sub(*from) < DUPLICATE_EVENT_WINDOW_US;
            if is_repeated {
                *until = (*until).max(*later_until);
            }
            is_repeated
        });
        events.sort_by(|(a_time, a), (b_time, b)| {
            (a_time, &a.description).cmp(&(b_time, &b.description))
        });
        events.truncate(MAX_TIMELINE_EVENTS);
        let event = |((from, until), event): (TimeRangeUs, TimelineEvent)| TimelineEvent {
            at_s: seconds_since(run_start_us, from),
            until_s: seconds_since(run_start_us, until),
            ..event
        };
        events.into_iter().map(event).collect()
    }

    /// The times at which browsers were disturbed, and how many browsers. Overlapping times are
    /// combined.
    pub(super) fn take_disturbance_spans(
        &mut self,
        run_start_us: i64,
        browser_names: &[String],
    ) -> Vec<DisturbanceSpan> {
        let mut list = std::mem::take(&mut self.disturbances);
        list.sort_unstable();
        let mut merged: Vec<(DisturbanceKind, TimeRangeUs, BTreeSet<u32>)> = Vec::new();
        for (kind, (from, until), part) in list {
            match merged.last_mut() {
                Some((last_kind, (_, last_until), parts))
                    if *last_kind == kind && from <= *last_until =>
                {
                    *last_until = until.max(*last_until);
                    parts.insert(part);
                }
                _ => merged.push((kind, (from, until), BTreeSet::from([part]))),
            }
        }
        let annotation = |(kind, (from, until), parts): (_, TimeRangeUs, BTreeSet<u32>)| {
            let first = parts.first().and_then(|part| browser_names.get(*part as usize));
            let source = match parts.len() {
                1 => first.cloned().unwrap_or_default(),
                n => format!("{n} browsers"),
            };
            let at_s = seconds_since(run_start_us, from);
            let until_s = seconds_since(run_start_us, until);
            DisturbanceSpan {
                at_s,
                until_s,
                kind,
                description: format!("{} ({source})", kind.label()),
            }
        };
        let mut list: Vec<DisturbanceSpan> = merged.into_iter().map(annotation).collect();
        list.sort_by(|a, b| a.at_s.total_cmp(&b.at_s));
        list
    }
}

/// Keeps the report with the higher rank.
fn keep_higher_ranked<T>(best: &mut Option<RankedReport<T>>, report: RankedReport<T>) {
    if best.as_ref().is_none_or(|best| report.rank > best.rank) {
        *best = Some(report);
    }
}

/// The intersection of two lists of time spans, each in rising order.
fn intersect_ranges(a: &[TimeRangeUs], b: &[TimeRangeUs]) -> Vec<TimeRangeUs> {
    let (mut i, mut j) = (0, 0);
    let mut found = Vec::new();
    while let (Some(x), Some(y)) = (a.get(i), b.get(j)) {
        let from = x.0.max(y.0);
        let until = x.1.min(y.1);
        if from < until {
            found.push((from, until));
        }
        if x.1 < y.1 { i += 1 } else { j += 1 }
    }
    found
}
