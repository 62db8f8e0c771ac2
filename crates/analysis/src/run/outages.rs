//! Finds the outages of a run. Each has one duration, which all views report.

use std::collections::BTreeSet;

use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::format::{PerSecondRecord, RunFile};
use fwit_run_file::health::DisturbanceKind;
use fwit_run_file::leadership::WriteGap;
use serde::{Deserialize, Serialize};

use super::measured_seconds::{count_successes, end_of_complete_seconds, first_measured_second};
use super::second_state::{SecondState, find_unserved_ranges, is_unlikely_by_chance};

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outage {
    /// Seconds since the start of the run, warm-up included.
    pub from_s: f64,
    pub until_s: f64,
    /// Whether some reads succeeded in each of its whole seconds.
    pub is_writes_only: bool,
    /// If not, only its whole seconds are known, or pauses of fwit were subtracted.
    pub is_exact: bool,
}

impl Outage {
    pub fn duration(&self) -> Micros {
        Micros::from_secs((self.until_s - self.from_s).max(0.0))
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

    pub fn label(&self) -> &'static str {
        if self.is_writes_only { "write outage" } else { "outage" }
    }

    pub fn to_warning(&self) -> String {
        let start_s = self.from_s as u64;
        format!(
            "The run had an outage of {}, from {}:{:02} on.",
            self.describe_duration(),
            start_s / 60,
            start_s % 60
        )
    }
}

/// The outages that reach into the measured window, in order. Gaps between acknowledged writes are
/// timed exactly, so they replace the whole seconds without a success that they overlap.
pub(super) fn find_outages(file: &RunFile) -> Vec<Outage> {
    let overlaps = |a: &Outage, b: &Outage| a.from_s < b.until_s && b.from_s < a.until_s;
    let mut idle = idle_periods(file);
    let gaps = write_gaps_of_cluster(file).into_iter();
    let mut outages: Vec<Outage> = gaps
        .filter(|gap| gap.until_s > file.window.warmup_s)
        .map(|gap| {
            let outage = Outage {
                from_s: gap.from_s,
                until_s: gap.until_s,
                is_writes_only: true,
                is_exact: !gap.is_lower_bound,
            };
            Outage { is_writes_only: !idle.iter().any(|other| overlaps(&outage, other)), ..outage }
        })
        .collect();
    idle.retain(|period| !outages.iter().any(|gap| overlaps(gap, period)));
    outages.extend(idle);
    outages.sort_by(|a, b| a.from_s.total_cmp(&b.from_s));
    outages
}

/// Periods without a successful request, although requests were waiting or failing.
fn idle_periods(file: &RunFile) -> Vec<Outage> {
    let measured = first_measured_second(file)..end_of_complete_seconds(file);
    let seconds = file.series.seconds.iter().filter(|second| measured.contains(&second.t_s));
    let seconds = Vec::from_iter(seconds);
    let active =
        Vec::from_iter(seconds.iter().copied().filter(|second| count_successes(second) > 0));
    let max_scattered = max_scattered_timeouts(&active);
    let operations = active.iter().flat_map(|second| &second.ops);
    let working =
        BTreeSet::from_iter(operations.filter(|(_, op)| op.successes > 0).map(|(name, _)| name));
    let states =
        seconds.iter().map(|second| state_of_second(file, second, max_scattered, &working));
    let mut periods =
        Vec::from_iter(find_unserved_ranges(states).into_iter().map(|range| Outage {
            from_s: seconds[range.start].t_s.into(),
            until_s: f64::from(seconds[range.end - 1].t_s) + 1.0,
            is_writes_only: false,
            is_exact: false,
        }));
    let successes: u64 = active.iter().map(|second| count_successes(second)).sum();
    let usual_per_s = successes as f64 / active.len().max(1) as f64;
    periods.retain(|period| is_unlikely_by_chance(usual_per_s, period.until_s - period.from_s));
    periods
}

/// Scattered timeouts don't count as failures, because they still expire after the load has paused.
/// Nor do the errors of an operation that never works.
fn state_of_second(
    file: &RunFile,
    second: &PerSecondRecord,
    max_scattered_timeouts: u64,
    working: &BTreeSet<&String>,
) -> SecondState {
    let operations = second.ops.iter().filter(|(name, _)| working.contains(name));
    let errors: u64 = operations.map(|(_, op)| u64::from(op.errors)).sum();
    let failures = errors.saturating_sub(count_timeouts(second).min(max_scattered_timeouts));
    if is_explained_by_freeze(file, second.t_s, failures) {
        return SecondState::Unobserved;
    }
    SecondState::new(count_successes(second), failures, second.in_flight + second.waiting)
}

/// The most timeouts in a second that are normal for this run: a multiple of their upper quartile
/// in the seconds with successful requests.
fn max_scattered_timeouts(active: &[&PerSecondRecord]) -> u64 {
    const QUARTILE_FACTOR: u64 = 3;
    let mut counts = Vec::from_iter(active.iter().map(|second| count_timeouts(second)));
    counts.sort_unstable();
    counts.get(counts.len() * 3 / 4).map_or(0, |quartile| QUARTILE_FACTOR * quartile)
}

fn count_timeouts(second: &PerSecondRecord) -> u64 {
    let counts = second.ops.values().filter_map(|op| op.kinds.get(&RequestOutcome::Timeout));
    counts.map(|count| u64::from(*count)).sum()
}

/// While fwit itself does not run, nobody waits for the cluster, but failures are still evidence. A
/// late timer does not count, since it leaves a part of the second for requests.
pub(super) fn is_explained_by_freeze(file: &RunFile, t_s: u32, failures: u64) -> bool {
    let mut pauses = file.health.pauses_between(t_s.into(), f64::from(t_s) + 1.0);
    failures == 0 && pauses.any(|span| span.kind != DisturbanceKind::Late)
}

/// The gaps between acknowledged writes, without fwit's own pauses.
pub(super) fn write_gaps_of_cluster(file: &RunFile) -> Vec<WriteGap> {
    let gaps = file.leadership.iter().flat_map(|leadership| &leadership.gaps);
    gaps.filter_map(without_own_pauses).collect()
}

fn without_own_pauses(gap: &WriteGap) -> Option<WriteGap> {
    /// The recorder ignores shorter gaps too.
    const MIN_GAP_S: f64 = 0.5;
    let Some(paused_s) = gap.paused_s.filter(|paused_s| *paused_s > 0.0) else { return Some(*gap) };
    let until_s = gap.until_s - paused_s;
    // No pause is left to subtract.
    let rest = WriteGap { until_s, paused_s: Some(0.0), is_lower_bound: true, ..*gap };
    (rest.length_s() >= MIN_GAP_S).then_some(rest)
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
        assert_eq!(
            found,
            [Outage { from_s: 7.0, until_s: 10.0, is_writes_only: false, is_exact: false }]
        );
        assert_eq!(find_outages(&run_with_idle_seconds(1)), []);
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
        assert_eq!(found, ["outage 4.50 s", "write outage 1.50 s"]);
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
