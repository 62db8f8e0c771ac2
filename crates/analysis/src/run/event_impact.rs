//! Compares a run before, during and after each of its events: faults, notes, changes of the load,
//! elections.

use std::ops::Range;

use fwit_run_file::format::{PerSecondRecord, RunFile};
use fwit_run_file::histogram_codec::p50_and_p99;
use fwit_run_file::leadership::LeadershipHistory;
use fwit_run_file::timeline::{TimelineEvent, TimelineEventKind};
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize};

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

/// Measuring recovery needs at least this many seconds before the event, and this many successful
/// requests in them.
const MIN_BASELINE_S: u32 = 3;
const MIN_BASELINE_SUCCESSES: u64 = 30;
/// Throughput has recovered when its mean over this many seconds reaches this share of its value
/// before.
pub(super) const RECOVERY_WINDOW_S: usize = 3;
pub(super) const RECOVERED_SHARE: f64 = 0.9;
/// If the run ends sooner than this after an event, and the rate is above this share of its value
/// before, it is unknown whether the throughput would have recovered.
const MIN_OBSERVED_S: u32 = 10;
const OUTAGE_SHARE: f64 = 0.5;
/// An event may take effect up to this long after its end, s.
pub(super) const MAX_DIP_DELAY_S: u32 = 10;

/// Whether the throughput recovered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub enum ThroughputRecovery {
    /// Not measured: there was too little data before the event, or the load itself was changed.
    #[default]
    Unknown,
    /// No three-second mean fell below 90 % of the earlier throughput.
    Undisturbed,
    /// Throughput was back at 90 % of its earlier value this many seconds after the event began.
    After(f64),
    /// It had not recovered by the end of the measured time.
    Never,
}

/// The mean throughput of [`RECOVERY_WINDOW_S`] seconds.
struct WindowMean {
    from_s: u32,
    is_recovered: bool,
}

/// Time from `at_s` until the throughput recovered. Three-second means are compared with the mean
/// before the event, because single seconds with few requests vary a lot.
fn measure_throughput_recovery(
    seconds: &[&PerSecondRecord],
    before: TimeRangeStats,
    at_s: f64,
    from: u32,
    until: u32,
) -> ThroughputRecovery {
    let enough = before.rate_per_s * f64::from(before.seconds) >= MIN_BASELINE_SUCCESSES as f64;
    if before.seconds < MIN_BASELINE_S || !enough {
        return ThroughputRecovery::Unknown;
    }
    let later: Vec<&&PerSecondRecord> = seconds.iter().filter(|s| s.t_s >= from).collect();
    let limit = RECOVERED_SHARE * before.rate_per_s;
    let means: Vec<WindowMean> = later
        .windows(RECOVERY_WINDOW_S)
        .map(|w| {
            let mean =
                w.iter().map(|s| count_successes(s)).sum::<u64>() as f64 / RECOVERY_WINDOW_S as f64;
            WindowMean { from_s: w[0].t_s, is_recovered: mean >= limit }
        })
        .collect();
    let dip =
        means.iter().position(|mean| !mean.is_recovered && mean.from_s <= until + MAX_DIP_DELAY_S);
    let Some(dip) = dip else {
        return if means.is_empty() {
            ThroughputRecovery::Unknown
        } else {
            ThroughputRecovery::Undisturbed
        };
    };
    if let Some(recovered) = means[dip..].iter().find(|mean| mean.is_recovered) {
        return ThroughputRecovery::After((f64::from(recovered.from_s) - at_s).max(0.0));
    }
    let is_short = later.last().is_some_and(|last| last.t_s < from + MIN_OBSERVED_S);
    let final_rate = later
        .iter()
        .rev()
        .take(RECOVERY_WINDOW_S)
        .map(|s| count_successes(s) as f64 / RECOVERY_WINDOW_S as f64);
    let is_outage = final_rate.sum::<f64>() < OUTAGE_SHARE * before.rate_per_s;
    if is_short && !is_outage { ThroughputRecovery::Unknown } else { ThroughputRecovery::Never }
}

/// Maximum number of events that are analyzed.
const MAX_EVENTS: usize = 100;

/// An entry of the timeline, or an election, which has no kind.
struct Event {
    at_s: f64,
    until_s: f64,
    kind: Option<TimelineEventKind>,
    description: String,
}

impl Event {
    fn first_second(&self) -> u32 {
        floor_seconds(self.at_s)
    }

    fn first_second_after(&self) -> u32 {
        self.until_s.ceil() as u32
    }
}

/// In the order of their starts.
fn list_events(file: &RunFile) -> Vec<Event> {
    let mut events = Vec::new();
    for election in file.leadership.iter().flat_map(LeadershipHistory::elections) {
        let description = match election.to {
            Some(to) if to == election.from => format!("{to} leads again"),
            Some(to) => format!("leader changes from {} to {to}", election.from),
            None => format!("{} is no longer the leader", election.from),
        };
        let until_s = election.at_s + election.no_leader_s;
        events.push(Event { at_s: election.at_s, until_s, kind: None, description });
    }
    for TimelineEvent { at_s, until_s, kind, description, .. } in &file.timeline {
        events.push(Event {
            at_s: *at_s,
            until_s: *until_s,
            kind: Some(*kind),
            description: description.clone(),
        });
    }
    events.retain(|event| event.at_s.is_finite() && event.until_s.is_finite() && event.at_s >= 0.0);
    events.sort_by(|a, b| a.at_s.total_cmp(&b.at_s));
    events.truncate(MAX_EVENTS);
    events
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
