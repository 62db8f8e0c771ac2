//! Finds the outages of a run. Checks, warnings, charts and the live view only put this list into words.

mod silence;

use std::collections::BTreeSet;
use std::ops::Range;

use fwit_quantities::units::Micros;
use fwit_run_file::format::{PerSecondRecord, RunFile};
use fwit_run_file::leadership::{MIN_OUTAGE, WriteGap};
use fwit_stats::bounds::Bounds;
use serde::{Deserialize, Serialize};

pub use self::silence::SecondActivity;
use self::silence::find_silences;
use super::measured_seconds::{end_of_complete_seconds, first_measured_second, seconds_between};

/// From this length on, a time without a successful request gets a warning, s.
pub(super) const MIN_WARNED_S: u32 = 3;
/// The longest run, s: a day.
const MAX_RUN_S: usize = 86_400;

/// The requests of which none succeeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OutageScope {
    All,
    Reads,
    Writes,
}

impl OutageScope {
    /// `None` for all requests.
    pub fn plural(self) -> Option<&'static str> {
        match self {
            OutageScope::All => None,
            OutageScope::Reads => Some("reads"),
            OutageScope::Writes => Some("writes"),
        }
    }

    pub fn noun(self) -> &'static str {
        match self {
            OutageScope::All => "request",
            OutageScope::Reads => "read",
            OutageScope::Writes => "write",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outage {
    /// Seconds since the start of the run, warm-up included.
    pub from_s: f64,
    pub until_s: f64,
    pub scope: OutageScope,
    /// Whether it lasts until the end of the run, or of its seconds so far.
    pub is_ongoing: bool,
    /// If not, only its whole seconds are known, pauses of fwit were subtracted, or the end cut it
    /// off.
    pub is_exact: bool,
    /// How much longer it may have been if it is not exact, s. `None` if that is unknown.
    #[serde(default)]
    pub uncertainty_s: Option<f64>,
}

impl Outage {
    pub fn duration(&self) -> Micros {
        Micros::from_secs((self.until_s - self.from_s).max(0.0))
    }

    pub fn bounds_us(&self) -> Bounds {
        let low = self.duration().0 as f64;
        match self.uncertainty_s {
            _ if self.is_ongoing => Bounds::at_least(low),
            _ if self.is_exact => Bounds::exact(low),
            Some(seconds) => Bounds { low, high: low + Micros::from_secs(seconds).0 as f64 },
            None => Bounds::at_least(low),
        }
    }

    /// `5.17 s`, `at least 11 s`.
    pub fn describe_duration(&self) -> String {
        if self.is_exact {
            self.duration().to_string()
        } else if (self.until_s - self.from_s).fract() > 0.0 {
            format!("at least {}", self.duration())
        } else {
            format!("at least {:.0} s", self.until_s - self.from_s)
        }
    }

    /// With its article.
    pub fn label(&self) -> &'static str {
        match self.scope {
            OutageScope::All => "an outage",
            OutageScope::Reads => "a read outage",
            OutageScope::Writes => "a write outage",
        }
    }

    pub fn to_warning(&self) -> String {
        let (noun, duration) = (self.scope.noun(), self.describe_duration());
        let start = format!("{}:{:02}", self.from_s as u64 / 60, self.from_s as u64 % 60);
        if self.is_ongoing {
            let length_s = (self.until_s - self.from_s) as u64;
            format!("No {noun} succeeded in the last {length_s} s of the measured time.")
        } else if self.is_exact {
            format!("The run had {} of {duration}, from {start} on.", self.label())
        } else {
            format!("No {noun} succeeded for {duration}, from {start} on.")
        }
    }

    fn overlaps(&self, other: &Outage) -> bool {
        self.from_s < other.until_s && other.from_s < self.until_s
    }
}

/// The outages that reach into the measured window, in order.
pub fn find_outages(file: &RunFile) -> Vec<Outage> {
    find_outages_in(file, &list_measured_seconds(file))
}

/// The same for a run in progress, whose `file` has no seconds. Gaps between acknowledged writes are
/// timed exactly, so they replace the whole seconds without a success that they overlap.
pub fn find_outages_in(file: &RunFile, seconds: &[SecondActivity]) -> Vec<Outage> {
    let end_s = seconds.last().map_or(f64::INFINITY, |last| f64::from(last.t_s) + 1.0);
    let outage = |from_s, until_s, scope| Outage {
        from_s,
        until_s,
        scope,
        is_exact: false,
        // Up to a second at each end.
        uncertainty_s: Some(2.0),
        is_ongoing: until_s >= end_s,
    };
    let silences = |seconds: &[SecondActivity], scope| {
        let is_continuous = scope == OutageScope::All && has_continuous_demand(file);
        let ranges = find_silences(file, seconds, is_continuous).into_iter();
        let to_outage = |it: Range<u32>| outage(it.start.into(), it.end.into(), scope);
        Vec::from_iter(ranges.map(to_outage))
    };
    let of_all = silences(seconds, OutageScope::All);
    let of_reads = silences(
        &Vec::from_iter(seconds.iter().map(SecondActivity::only_reads)),
        OutageScope::Reads,
    );

    let mut outages = Vec::new();
    for recorded in file.leadership.iter().flat_map(|leadership| &leadership.gaps) {
        let gap = without_own_pauses(recorded).filter(|gap| gap.until_s > file.window.warmup_s);
        let Some(gap) = gap else { continue };
        let of_gap = outage(gap.from_s, gap.until_s, OutageScope::Writes);
        let is_cut_off = is_cut_off(&gap, file);
        let of_writes = Outage {
            is_exact: !gap.is_lower_bound && !is_cut_off,
            is_ongoing: of_gap.is_ongoing || is_cut_off,
            uncertainty_s: recorded.paused_s.filter(|_| !recorded.is_lower_bound),
            ..of_gap
        };
        let is_of_all = of_all.iter().any(|silence| silence.overlaps(&of_writes));
        outages.push(if is_of_all {
            Outage { scope: OutageScope::All, ..of_writes }
        } else {
            of_writes
        });
    }
    for silence in of_all.into_iter().chain(of_reads) {
        if !outages
            .iter()
            .any(|known| known.scope != OutageScope::Writes && known.overlaps(&silence))
        {
            outages.push(silence);
        }
    }
    outages.sort_by(|a, b| a.from_s.total_cmp(&b.from_s));
    outages
}

fn list_measured_seconds(file: &RunFile) -> Vec<SecondActivity> {
    let end_s = end_of_complete_seconds(file);
    let records = seconds_between(file, first_measured_second(file), end_s);
    let operations = records.iter().flat_map(|second| &second.ops);
    let working =
        BTreeSet::from_iter(operations.filter(|(_, op)| op.successes > 0).map(|(name, _)| name));
    let to_activity = |record: &PerSecondRecord| {
        let mut second = SecondActivity::new(record.t_s, record.in_flight + record.waiting);
        for (name, stats) in record.ops.iter().filter(|(name, _)| working.contains(name)) {
            let operation = file.operations.iter().find(|op| op.name == *name);
            second.add(operation.and_then(|op| op.known_kind()), stats);
        }
        second
    };
    let mut seconds = Vec::from_iter(records.iter().map(to_activity));
    // A file has no seconds after its last request.
    let next_s = records.last().map_or(end_s, |last| last.t_s + 1);
    seconds.extend((next_s..end_s).take(MAX_RUN_S).map(|t_s| SecondActivity::new(t_s, 0.0)));
    seconds
}

/// Whether only failures can keep the clients quiet for a second.
fn has_continuous_demand(file: &RunFile) -> bool {
    let load = &file.plan.load;
    let longest_think_ms: f64 = load.think_ms.iter().chain(&load.think_jitter_ms).sum();
    let flows = file.plan.cluster.custom.iter().flat_map(|protocol| &protocol.flows);
    let has_planned_pauses = longest_think_ms > 1_000.0
        || flows.flat_map(|(_, steps)| steps).any(|step| step.has_think_time())
        || load.stages.iter().any(|stage| stage.clients == Some(0.0));
    file.source.is_none() && !load.is_open() && !has_planned_pauses
}

/// The gaps between acknowledged writes, without fwit's own pauses.
pub(super) fn write_gaps_of_cluster(file: &RunFile) -> Vec<WriteGap> {
    let gaps = file.leadership.iter().flat_map(|leadership| &leadership.gaps);
    gaps.filter_map(without_own_pauses).collect()
}

/// Like [`write_gaps_of_cluster`]. A gap that the end cut off is a lower bound.
pub(super) fn shown_write_gaps(file: &RunFile) -> Vec<WriteGap> {
    let mut gaps = write_gaps_of_cluster(file);
    for gap in &mut gaps {
        gap.is_lower_bound |= is_cut_off(gap, file);
    }
    gaps
}

/// Whether it lasted until the end of the measured time.
pub fn is_cut_off(gap: &WriteGap, file: &RunFile) -> bool {
    /// A file rounds each of the three times to a millisecond.
    const ROUNDING_S: f64 = 0.002;
    gap.until_s + ROUNDING_S >= file.window.warmup_s + file.window.measured_s
}

fn without_own_pauses(gap: &WriteGap) -> Option<WriteGap> {
    let Some(paused_s) = gap.paused_s.filter(|paused_s| *paused_s > 0.0) else { return Some(*gap) };
    let until_s = gap.until_s - paused_s;
    // No pause is left to subtract.
    let rest = WriteGap { until_s, paused_s: Some(0.0), is_lower_bound: true, ..*gap };
    (rest.length_s() >= MIN_OUTAGE.as_secs()).then_some(rest)
}

#[cfg(test)]
mod tests {
    use fwit_run_file::health::{DisturbanceKind, DisturbanceSpan};
    use fwit_run_file::leadership::{LeadershipHistory, WriteGap};

    use super::super::sample::sample_run_file;
    use super::*;

    fn run_with_idle_seconds(requests_per_operation: usize) -> RunFile {
        let count = |t_s| if (7..10).contains(&t_s) { 0 } else { requests_per_operation };
        sample_run_file("a", 20, |t_s, _| vec![5; count(t_s)])
    }

    #[test]
    fn idle_seconds_are_an_outage_unless_the_load_is_sparse() {
        let found = find_outages(&run_with_idle_seconds(20));
        assert_eq!(warnings(&found), ["No request succeeded for at least 3 s, from 0:07 on."]);
        assert_eq!(find_outages(&run_with_idle_seconds(1)), []);
    }

    fn warnings(outages: &[Outage]) -> Vec<String> {
        outages.iter().map(Outage::to_warning).collect()
    }

    #[test]
    fn reads_have_an_outage_while_writes_succeed() {
        let mut file = sample_run_file("a", 20, |_, _| vec![5; 20]);
        for second in file.series.seconds.iter_mut().filter(|second| second.t_s >= 16) {
            let reads = second.ops.get_mut("get").unwrap();
            reads.errors = std::mem::take(&mut reads.successes);
        }
        let length_s = end_of_complete_seconds(&file) - 16;
        let expected = format!("No read succeeded in the last {length_s} s of the measured time.");
        assert_eq!(warnings(&find_outages(&file)), [expected]);
    }

    #[test]
    fn a_back_off_belongs_to_an_outage_but_a_think_time_does_not() {
        for (think_ms, outages) in [(0.0, 1), (20_000.0, 0)] {
            let mut file = run_with_idle_seconds(20);
            file.plan.load.think_ms = Some(think_ms);
            for second in &mut file.series.seconds {
                second.in_flight = 0.0;
                second.ops.entry("get".into()).or_default().errors = u32::from(second.t_s == 6);
            }
            assert_eq!(find_outages(&file).len(), outages, "{think_ms}");
        }
    }

    #[test]
    fn pauses_of_fwit_are_subtracted_from_a_gap() {
        let mut file = sample_run_file("a", 20, |_, _| vec![5; 20]);
        let at_s = 14.157;
        let until_s = 17.0;
        let kind = DisturbanceKind::Late;
        file.health.annotations.push(DisturbanceSpan {
            at_s,
            until_s,
            kind,
            description: String::new(),
        });
        let mut durations = |until_s, paused_s| {
            let gaps = vec![WriteGap { from_s: 14.157, until_s, paused_s, is_lower_bound: false }];
            file.leadership = Some(LeadershipHistory { gaps, ..Default::default() });
            file.version = 4;
            fwit_run_file::upgrade_run(&mut file);
            Vec::from_iter(find_outages(&file).iter().map(Outage::describe_duration))
        };
        assert_eq!(durations(14.666, Some(0.0)), ["509 ms"]);
        assert_eq!(durations(16.157, Some(0.4)), ["at least 1.60 s"]);
        assert!(durations(14.666, Some(0.43)).is_empty());
        // An older file.
        assert!(durations(14.666, None).is_empty());
        assert_eq!(durations(16.157, None), ["2.00 s"]);
    }

    #[test]
    fn a_write_gap_gives_the_exact_duration() {
        let mut file = run_with_idle_seconds(20);
        let gaps =
            [(6.4, 10.9), (15.0, 16.5)].map(|(from_s, until_s)| WriteGap::new(from_s, until_s));
        file.leadership = Some(LeadershipHistory { gaps: gaps.into(), ..Default::default() });
        let describe = |outage: &Outage| format!("{} {}", outage.label(), outage.duration());
        let found: Vec<String> = find_outages(&file).iter().map(describe).collect();
        assert_eq!(found, ["an outage 4.50 s", "a write outage 1.50 s"]);
    }

    #[test]
    fn errors_of_an_operation_that_always_fails_show_no_outage() {
        for (failing, outages) in [("get", 1), ("broken", 0)] {
            let mut file = run_with_idle_seconds(20);
            for second in &mut file.series.seconds {
                second.in_flight = 0.0;
                second.ops.entry(failing.into()).or_default().errors = 6;
            }
            assert_eq!(find_outages(&file).len(), outages, "{failing}");
        }
    }
}
