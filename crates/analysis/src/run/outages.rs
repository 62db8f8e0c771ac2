//! Finds the outages of a run. Each has one duration, which all views report.

mod idle_seconds;
mod own_pauses;

use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use serde::{Deserialize, Serialize};

use self::idle_seconds::idle_periods;
pub(super) use self::own_pauses::{was_frozen_in_second, write_gaps_of_cluster};

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outage {
    /// Seconds since the start of the run, warm-up included.
    pub from_s: f64,
    pub until_s: f64,
    /// Whether some reads succeeded in each of its whole seconds.
    pub is_writes_only: bool,
    /// If not, only its whole seconds are known.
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
            self.duration(),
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
                is_exact: true,
            };
            Outage { is_writes_only: !idle.iter().any(|other| overlaps(&outage, other)), ..outage }
        })
        .collect();
    idle.retain(|period| !outages.iter().any(|gap| overlaps(gap, period)));
    outages.extend(idle);
    outages.sort_by(|a, b| a.from_s.total_cmp(&b.from_s));
    outages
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
            let gaps = vec![WriteGap { from_s: 14.157, until_s, paused_s }];
            file.leadership = Some(LeadershipHistory { gaps, ..Default::default() });
            Vec::from_iter(find_outages(&file).iter().map(Outage::describe_duration))
        };
        assert_eq!(durations(14.666, Some(0.0)), ["509 ms"]);
        assert_eq!(durations(16.157, Some(0.4)), ["1.60 s"]);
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
