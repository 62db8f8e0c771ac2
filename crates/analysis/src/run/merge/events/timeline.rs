//! Merges the parts' timelines.

use fwit_run_file::format::RunFile;
use fwit_run_file::timeline::TimelineEvent;

use super::time_range::TimeRange;
use crate::run::merge::run_time::seconds_since;

/// Equal events in several browsers within this time are one event, µs.
const DUPLICATE_EVENT_WINDOW_US: i64 = 2_000_000;
const MAX_TIMELINE_EVENTS: usize = 2_000;

#[derive(Debug)]
struct TimedEvent {
    time: TimeRange,
    event: TimelineEvent,
}

#[derive(Debug, Default)]
pub(in crate::run::merge) struct MergedTimeline {
    events: Vec<TimedEvent>,
}

impl MergedTimeline {
    pub(super) fn add_part(&mut self, start_us: i64, run: &mut RunFile) {
        for event in std::mem::take(&mut run.timeline) {
            let time = TimeRange::within_part(start_us, event.at_s, event.until_s);
            self.events.push(TimedEvent { time, event });
        }
    }

    /// Faults, notes and changes of the load. Events that happened in several browsers at once are
    /// listed once.
    pub(in crate::run::merge) fn take_timeline(&mut self, run_start_us: i64) -> Vec<TimelineEvent> {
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
