//! Merges what the parts have recorded along the time axis.
//!
//! Leaders and server metrics are the same for all browsers, so they are taken from the browser
//! that polled most often. Times are in µs since 1970 until the run's start is known.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use fwit_run_file::format::RunFile;
use fwit_run_file::health::{DisturbanceKind, DisturbanceSpan};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::leadership::{LeaderSpan, LeadershipHistory};
use fwit_run_file::server_metrics::ServerMetrics;
use fwit_run_file::timeline::TimelineEvent;

use super::seconds_since;
use super::time_range::TimeRange;
use super::write_gaps::MergedWriteGaps;

/// The merged data so far.
#[derive(Debug, Default)]
pub(super) struct MergedEvents {
    pub leadership: MergedLeadership,
    pub server_metrics: MergedServerMetrics,
    pub timeline: MergedTimeline,
    pub disturbances: MergedDisturbances,
}

impl MergedEvents {
    /// Takes the events out of a part that ran during `load`.
    pub(super) fn add_part(&mut self, part: u32, load: TimeRange, run: &mut RunFile) {
        self.leadership.add_part(part, load, run);
        self.server_metrics.add_part(part, load.from_us, run);
        self.timeline.add_part(load.from_us, run);
        self.disturbances.add_part(part, load.from_us, run);
    }
}

/// Merges the parts' histories of leaders.
#[derive(Debug, Default)]
pub(super) struct MergedLeadership {
    leadership: Option<RankedReport<LeadershipHistory>>,
    /// Writes while a leader was known.
    writes: u64,
    /// Those among them that went to the leader.
    writes_to_leader: u64,
    /// Writes while no leader was known.
    writes_without_leader: u64,
    gaps: MergedWriteGaps,
}

impl MergedLeadership {
    fn add_part(&mut self, part: u32, load: TimeRange, run: &mut RunFile) {
        let start_us = load.from_us;
        self.gaps.add_part(load, run);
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
    pub(super) fn take_leadership(&mut self, run: TimeRange) -> Option<LeadershipHistory> {
        let since_start_s = |us: i64| seconds_since(run.from_us, us);
        let gaps = self.gaps.to_write_gaps(run);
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

/// A browser's report, with the start of its part. It is ranked by the number of polls, then by
/// part number.
#[derive(Debug)]
struct RankedReport<T> {
    rank: (u64, Reverse<u32>),
    start_us: i64,
    reported: T,
}

/// Keeps the report with the higher rank.
fn keep_higher_ranked<T>(best: &mut Option<RankedReport<T>>, report: RankedReport<T>) {
    if best.as_ref().is_none_or(|best| report.rank > best.rank) {
        *best = Some(report);
    }
}

/// Keeps the most complete of the parts' server metrics.
#[derive(Debug, Default)]
pub(super) struct MergedServerMetrics {
    vitals: Option<RankedReport<ServerMetrics>>,
}

impl MergedServerMetrics {
    fn add_part(&mut self, part: u32, start_us: i64, run: &mut RunFile) {
        if let Some(vitals) = run.vitals.take() {
            let rank = (vitals.t_s.len() as u64, Reverse(part));
            keep_higher_ranked(&mut self.vitals, RankedReport { rank, start_us, reported: vitals });
        }
    }

    pub(super) fn take_server_metrics(&mut self, run_start_us: i64) -> Option<ServerMetrics> {
        let RankedReport { mut reported, start_us, .. } = self.vitals.take()?;
        let offset_s = start_us.saturating_sub(run_start_us) as f64 / 1e6;
        for t_s in &mut reported.t_s {
            *t_s = round_to_three_decimals(*t_s + offset_s);
        }
        Some(reported)
    }
}

/// Equal events in several browsers within this time are one event, µs.
const DUPLICATE_EVENT_WINDOW_US: i64 = 2_000_000;
const MAX_TIMELINE_EVENTS: usize = 2_000;

#[derive(Debug)]
struct TimedEvent {
    time: TimeRange,
    event: TimelineEvent,
}

/// Merges the parts' timelines.
#[derive(Debug, Default)]
pub(super) struct MergedTimeline {
    events: Vec<TimedEvent>,
}

impl MergedTimeline {
    fn add_part(&mut self, start_us: i64, run: &mut RunFile) {
        for event in std::mem::take(&mut run.timeline) {
            let time = TimeRange::within_part(start_us, event.at_s, event.until_s);
            self.events.push(TimedEvent { time, event });
        }
    }

    /// Faults, notes and changes of the load. Events that happened in several browsers at once are
    /// listed once.
    pub(super) fn take_timeline(&mut self, run_start_us: i64) -> Vec<TimelineEvent> {
        let mut all = std::mem::take(&mut self.events);
        all.sort_by(|a, b| (&a.event.description, a.time).cmp(&(&b.event.description, b.time)));
        let mut distinct = Vec::<TimedEvent>::new();
        for next in all {
            match distinct.last_mut() {
                Some(last) if is_repetition(last, &next) => {
                    last.time.until_us = last.time.until_us.max(next.time.until_us);
                }
                _ => distinct.push(next),
            }
        }
        distinct
            .sort_by(|a, b| (a.time, &a.event.description).cmp(&(b.time, &b.event.description)));
        distinct.truncate(MAX_TIMELINE_EVENTS);
        let to_event = |TimedEvent { time, event }| TimelineEvent {
            at_s: seconds_since(run_start_us, time.from_us),
            until_s: seconds_since(run_start_us, time.until_us),
            ..event
        };
        distinct.into_iter().map(to_event).collect()
    }
}

/// Whether two events are the same one, as seen by different browsers.
fn is_repetition(earlier: &TimedEvent, later: &TimedEvent) -> bool {
    earlier.event.kind == later.event.kind
        && earlier.event.description == later.event.description
        && later.time.from_us.saturating_sub(earlier.time.from_us) < DUPLICATE_EVENT_WINDOW_US
}

/// They sort by kind, and then by time.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Disturbance {
    kind: DisturbanceKind,
    time: TimeRange,
    /// Those that it has affected.
    parts: BTreeSet<u32>,
}

/// Merges the times at which browsers were disturbed.
#[derive(Debug, Default)]
pub(super) struct MergedDisturbances {
    disturbances: Vec<Disturbance>,
}

impl MergedDisturbances {
    fn add_part(&mut self, part: u32, start_us: i64, run: &mut RunFile) {
        for span in std::mem::take(&mut run.health.annotations) {
            let time = TimeRange::within_part(start_us, span.at_s, span.until_s);
            self.disturbances.push(Disturbance {
                kind: span.kind,
                time,
                parts: BTreeSet::from([part]),
            });
        }
    }

    /// The times at which browsers were disturbed, and how many browsers. Overlapping times are
    /// combined.
    pub(super) fn take_disturbance_spans(
        &mut self,
        run_start_us: i64,
        browser_names: &[String],
    ) -> Vec<DisturbanceSpan> {
        let mut spans = Vec::new();
        for Disturbance { kind, time, parts } in
            combine_overlapping(std::mem::take(&mut self.disturbances))
        {
            let first_name = parts.first().and_then(|part| browser_names.get(*part as usize));
            let source = match parts.len() {
                1 => first_name.cloned().unwrap_or_default(),
                count => format!("{count} browsers"),
            };
            spans.push(DisturbanceSpan {
                at_s: seconds_since(run_start_us, time.from_us),
                until_s: seconds_since(run_start_us, time.until_us),
                kind,
                description: format!("{} ({source})", kind.label()),
            });
        }
        spans.sort_by(|a, b| a.at_s.total_cmp(&b.at_s));
        spans
    }
}

/// Only disturbances of one kind are combined.
fn combine_overlapping(mut all: Vec<Disturbance>) -> Vec<Disturbance> {
    all.sort_unstable();
    let mut combined = Vec::<Disturbance>::new();
    for next in all {
        match combined.last_mut() {
            Some(last) if last.kind == next.kind && next.time.from_us <= last.time.until_us => {
                last.time.until_us = last.time.until_us.max(next.time.until_us);
                last.parts.extend(next.parts);
            }
            _ => combined.push(next),
        }
    }
    combined
}
