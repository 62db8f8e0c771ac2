//! Compares a run before, during and after each of its events: faults, notes, changes of the load,
//! elections.

mod events;
mod recovery;

use std::ops::Range;

use fwit_run_file::format::{PerSecondRecord, RunFile};
use fwit_run_file::histogram_codec::p50_and_p99;
use fwit_run_file::timeline::{TimelineEvent, TimelineEventKind};
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize};

use self::events::{Event, list_events};
pub use self::recovery::ThroughputRecovery;
use self::recovery::measure_throughput_recovery;
use super::measured_seconds::count_successes;

/// Longest time span before and after an event, s.
const MAX_CONTEXT_S: u32 = 30;

/// An event, with the statistics before, during and after it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct EventImpact {
    /// What happened.
    #[serde(rename = "words")]
    pub description: String,
    /// `None` for an election.
    pub kind: Option<TimelineEventKind>,
    /// Since the start, s.
    pub at_s: f64,
    /// Since the start, s; for a single moment, the same as `at_s`.
    pub until_s: f64,
    /// Up to half a minute before it, but not before the previous event.
    pub before: Option<TimeRangeStats>,
    /// While it lasted; `None` for a single moment.
    pub during: Option<TimeRangeStats>,
    /// Up to half a minute after it, but not beyond the next event.
    pub after: Option<TimeRangeStats>,
    /// Whether the throughput recovered.
    pub recovery: ThroughputRecovery,
}

/// Statistics of a range of whole seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TimeRangeStats {
    /// Number of seconds.
    pub seconds: u32,
    /// Successful requests per second.
    pub rate_per_s: f64,
    /// Failed requests.
    pub errors: u64,
    /// p50 and p99 of the latency at the cluster, µs.
    pub cluster_us: Option<[u32; 2]>,
}

/// The events of a run, in order.
pub(super) fn compute_event_impacts(file: &RunFile) -> Vec<EventImpact> {
    let events = list_events(file);
    let end = floor_seconds(file.window.warmup_s + file.window.measured_s);
    let run = RunWithEvents {
        file,
        events: &events,
        seconds: file.series.seconds.iter().filter(|second| second.t_s < end).collect(),
        write_gaps_s: Vec::from_iter(
            super::outages::write_gaps_of_cluster(file).iter().map(|gap| gap.from_s..gap.until_s),
        ),
        end,
    };
    (0..events.len()).map(|index| run.impact_of(index)).collect()
}

/// Whole numbers are seconds since the start of the run.
struct RunWithEvents<'a> {
    file: &'a RunFile,
    events: &'a [Event],
    /// The complete ones.
    seconds: Vec<&'a PerSecondRecord>,
    /// When no write was acknowledged.
    write_gaps_s: Vec<Range<f64>>,
    end: u32,
}

impl RunWithEvents<'_> {
    fn impact_of(&self, index: usize) -> EventImpact {
        /// A shorter event has no figures of its own.
        const MIN_DURATION_S: f64 = 0.5;
        let Event { at_s, until_s, kind, ref description } = self.events[index];
        let before = self.seconds_before(index);
        let after = self.seconds_after(index);
        let stats_before = time_range_stats(&self.seconds, before.start, before.end);
        // Only the seconds that lie within it.
        let during = time_range_stats(
            &self.seconds,
            at_s.ceil() as u32,
            floor_seconds(until_s).min(self.end),
        );
        let may_recover = matches!(kind, None | Some(TimelineEventKind::Fault))
            && !self.has_load_changed_since(before.start);
        EventImpact {
            description: description.clone(),
            kind,
            at_s,
            until_s,
            before: stats_before,
            during: during.filter(|_| until_s - at_s >= MIN_DURATION_S),
            after: time_range_stats(&self.seconds, after.start, after.end),
            recovery: match stats_before {
                Some(before) if may_recover => self.recovery_from(index, before),
                _ => ThroughputRecovery::Unknown,
            },
        }
    }

    /// The seconds that the event touches.
    fn seconds_of(&self, index: usize) -> Range<u32> {
        let event = &self.events[index];
        event.first_second().min(self.end)..event.first_second_after().min(self.end)
    }

    /// If the event happens during others, the time before it ends where the first of them began.
    fn seconds_before(&self, index: usize) -> Range<u32> {
        let from = self.seconds_of(index).start;
        let warmup_end = self.file.window.warmup_s.ceil().max(0.0) as u32;
        let mut range = from.saturating_sub(MAX_CONTEXT_S).max(warmup_end)..from;
        for earlier in &self.events[..index] {
            if earlier.first_second_after() <= from {
                range.start = range.start.max(earlier.first_second_after());
            } else {
                range.end = range.end.min(earlier.first_second());
            }
        }
        range
    }

    fn seconds_after(&self, index: usize) -> Range<u32> {
        let until = self.seconds_of(index).end;
        let mut later_starts = self.events[index + 1..].iter().map(Event::first_second);
        let next = later_starts.find(|start| *start > until).unwrap_or(self.end);
        until..(until + MAX_CONTEXT_S).min(next).min(self.end)
    }

    /// If the load itself changes, throughput says nothing about the cluster.
    fn has_load_changed_since(&self, second: u32) -> bool {
        let is_later_change = |event: &TimelineEvent| {
            event.kind == TimelineEventKind::Level && event.at_s >= f64::from(second)
        };
        !self.file.plan.load.stages.is_empty() || self.file.timeline.iter().any(is_later_change)
    }

    fn recovery_from(&self, index: usize, before: TimeRangeStats) -> ThroughputRecovery {
        let at_s = self.events[index].at_s;
        let own = self.seconds_of(index);
        // A later dip belongs to the next fault.
        let faults = self.events[index + 1..]
            .iter()
            .filter(|event| event.kind == Some(TimelineEventKind::Fault));
        let next_fault =
            faults.map(Event::first_second).find(|start| *start >= own.end && *start > own.start);
        let own_count =
            self.seconds.partition_point(|second| second.t_s < next_fault.unwrap_or(u32::MAX));
        match measure_throughput_recovery(
            &self.seconds[..own_count],
            before,
            at_s,
            own.start,
            own.end,
        ) {
            ThroughputRecovery::Never if next_fault.is_some() => ThroughputRecovery::Unknown,
            // Reads alone may reach the earlier rate, and a mean over seconds reaches it early.
            ThroughputRecovery::After(delay_s) => {
                let gaps = self.write_gaps_s.iter().filter(|gap| gap.start <= at_s + delay_s);
                ThroughputRecovery::After(gaps.map(|gap| gap.end - at_s).fold(delay_s, f64::max))
            }
            other => other,
        }
    }
}

fn floor_seconds(s: f64) -> u32 {
    /// A whole second may be short by a rounding error.
    const TOLERANCE_S: f64 = 1e-6;
    (s + TOLERANCE_S).floor().clamp(0.0, f64::from(u32::MAX)) as u32
}

/// Statistics of the seconds `from..to`; `None` if there are none.
fn time_range_stats(seconds: &[&PerSecondRecord], from: u32, to: u32) -> Option<TimeRangeStats> {
    let list: Vec<_> = seconds.iter().filter(|s| (from..to).contains(&s.t_s)).collect();
    let length = to.saturating_sub(from);
    if list.is_empty() || length == 0 {
        return None;
    }
    let mut cluster = SparseHistogram::default();
    let (mut sum, mut errors) = (0, 0);
    for second in list {
        sum += count_successes(second);
        for op in second.ops.values() {
            errors += u64::from(op.errors);
            cluster.merge(&op.cluster);
        }
    }
    Some(TimeRangeStats {
        seconds: length,
        rate_per_s: sum as f64 / f64::from(length),
        errors,
        cluster_us: p50_and_p99(&cluster),
    })
}

#[cfg(test)]
mod tests {
    use fwit_run_file::format::OperationSecondStats;

    use super::*;

    fn second_with_successes(t_s: u32, successes: u32) -> PerSecondRecord {
        let op = OperationSecondStats { successes, ..OperationSecondStats::default() };
        let ops = [("get".to_string(), op)].into();
        PerSecondRecord { t_s, ops, ..PerSecondRecord::default() }
    }

    fn recovery_for_rates(rates: &[u32], at_s: f64, until: u32) -> ThroughputRecovery {
        let list: Vec<PerSecondRecord> =
            (0..).zip(rates).map(|(t, n)| second_with_successes(t, *n)).collect();
        let list: Vec<&PerSecondRecord> = list.iter().collect();
        let from = floor_seconds(at_s);
        measure_throughput_recovery(
            &list,
            time_range_stats(&list, 0, from).unwrap(),
            at_s,
            from,
            until,
        )
    }

    #[test]
    fn measures_recovery_to_90_percent_of_prior_throughput() {
        let mut rates = [100; 30];
        rates[10..14].copy_from_slice(&[40, 0, 0, 50]);
        assert_eq!(recovery_for_rates(&rates, 10.5, 12), ThroughputRecovery::After(3.5));
        assert_eq!(recovery_for_rates(&[100; 30], 10.0, 10), ThroughputRecovery::Undisturbed);
        rates[10..].fill(60);
        assert_eq!(recovery_for_rates(&rates, 10.0, 12), ThroughputRecovery::Never);
        // Five seconds are too short to say that a dip will stay, unless it is an outage.
        assert_eq!(recovery_for_rates(&rates[..15], 10.0, 10), ThroughputRecovery::Unknown);
        rates[10..].fill(0);
        assert_eq!(recovery_for_rates(&rates[..15], 10.0, 10), ThroughputRecovery::Never);
        assert_eq!(recovery_for_rates(&[1; 30], 10.0, 12), ThroughputRecovery::Unknown);
        assert_eq!(recovery_for_rates(&[100, 100, 0, 0, 0], 2.0, 3), ThroughputRecovery::Unknown);
    }

    #[test]
    fn a_dip_after_the_next_fault_belongs_to_that_one() {
        let mut file = RunFile::new(Default::default());
        file.window.measured_s = 40.0;
        file.series.seconds =
            (0..40).map(|t| second_with_successes(t, if t < 20 { 100 } else { 0 })).collect();
        let fault = |at_s| TimelineEvent {
            at_s,
            until_s: at_s + 1.0,
            kind: TimelineEventKind::Fault,
            description: "kill".into(),
        };
        file.timeline = vec![fault(10.0), fault(20.0)];
        let recoveries =
            Vec::from_iter(compute_event_impacts(&file).iter().map(|impact| impact.recovery));
        assert_eq!(recoveries, [ThroughputRecovery::Undisturbed, ThroughputRecovery::Never]);
    }

    #[test]
    fn computes_stats_of_a_time_range() {
        let list = [
            second_with_successes(0, 10),
            second_with_successes(1, 30),
            second_with_successes(2, 5),
        ];
        let list: Vec<&PerSecondRecord> = list.iter().collect();
        let two = time_range_stats(&list, 0, 2).unwrap();
        assert_eq!((two.seconds, two.rate_per_s), (2, 20.0));
        assert!(time_range_stats(&list, 3, 9).is_none() && time_range_stats(&list, 2, 2).is_none());
    }
}
