//! Finds the times in which some part's writes were pending or failing, and no part's succeeded.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::RunFile;
use fwit_run_file::leadership::{MIN_OUTAGE, WriteGap};

use super::seconds_since;
use super::time_range::{TimeRange, intersect_ranges, unite_ranges};
use crate::run::outages::write_gaps_of_cluster;

#[derive(Debug, Default)]
pub(super) struct MergedWriteGaps {
    /// The outages of the single parts.
    listed: Vec<TimeRange>,
    /// Times in which no part had a write acknowledged.
    unacknowledged: Option<Vec<TimeRange>>,
    has_shortened_gap: bool,
}

impl MergedWriteGaps {
    pub(super) fn add_part(&mut self, load: TimeRange, run: &RunFile) {
        let range = |from_s, until_s| TimeRange::within_part(load.from_us, from_s, until_s);
        let mut unacknowledged =
            vec![TimeRange::new(i64::MIN, load.from_us), TimeRange::new(load.until_us, i64::MAX)];
        // A part whose clients only pause lists no outage, but does not disprove one either.
        unacknowledged
            .extend(seconds_without_acknowledged_write(run).map(|t_s| range(t_s, t_s + 1.0)));
        for gap in write_gaps_of_cluster(run) {
            self.has_shortened_gap |= gap.is_lower_bound;
            self.listed.push(range(gap.from_s, gap.until_s));
            unacknowledged.push(range(gap.from_s, gap.until_s));
        }
        let unacknowledged = unite_ranges(unacknowledged);
        self.unacknowledged = Some(match &self.unacknowledged {
            None => unacknowledged,
            Some(known) => intersect_ranges(known, &unacknowledged),
        });
    }

    pub(super) fn to_write_gaps(&self, run: TimeRange) -> Vec<WriteGap> {
        let common = intersect_ranges(
            &unite_ranges(self.listed.clone()),
            self.unacknowledged.as_deref().unwrap_or_default(),
        );
        let gaps = common
            .into_iter()
            .filter(|gap| gap.intersection(run).length_us() >= MIN_OUTAGE.0 as i64);
        gaps.map(|gap| WriteGap {
            from_s: seconds_since(run.from_us, gap.from_us),
            until_s: seconds_since(run.from_us, gap.until_us.min(run.until_us)),
            paused_s: Some(0.0),
            is_lower_bound: self.has_shortened_gap || !self.has_exact_ends(gap),
        })
        .collect()
    }

    /// Otherwise, only the second is known in which another part had a write acknowledged.
    fn has_exact_ends(&self, gap: TimeRange) -> bool {
        self.listed.iter().any(|listed| listed.from_us == gap.from_us)
            && self.listed.iter().any(|listed| listed.until_us == gap.until_us)
    }
}

fn seconds_without_acknowledged_write(run: &RunFile) -> impl Iterator<Item = f64> {
    let seconds = run.series.seconds.iter().filter(|second| {
        let writes = run.operations.iter().filter(|op| op.kind != OperationKind::Read);
        writes
            .filter_map(|op| second.ops.get(&op.name))
            .all(|op| op.successes <= op.not_found.saturating_add(op.conflict))
    });
    seconds.map(|second| f64::from(second.t_s))
}

#[cfg(test)]
mod tests {
    use fwit_run_file::format::{OperationRecord, PerSecondRecord};
    use fwit_run_file::leadership::LeadershipHistory;

    use super::*;
    use crate::run::sample::sample_run_view;

    /// `writes` has a `w` for each second with an acknowledged write.
    fn part(writes: &str, gaps: Vec<WriteGap>) -> RunFile {
        let mut run = sample_run_view("part", 1.0).file;
        run.operations = vec![OperationRecord::new("put".into(), OperationKind::Write)];
        run.series.seconds.clear();
        for (mark, t_s) in writes.chars().zip(0..) {
            let mut second = PerSecondRecord { t_s, ..PerSecondRecord::default() };
            second.ops.entry(run.operations[0].name.clone()).or_default().successes =
                u32::from(mark == 'w');
            run.series.seconds.push(second);
        }
        run.leadership = Some(LeadershipHistory { gaps, ..LeadershipHistory::default() });
        run
    }

    #[test]
    fn only_an_acknowledged_write_shortens_the_outage_of_another_part() {
        let beside = |other: RunFile| {
            let load = TimeRange::new(0, 10_000_000);
            let mut merged = MergedWriteGaps::default();
            merged.add_part(load, &part("www.....ww", vec![WriteGap::new(2.5, 8.5)]));
            merged.add_part(load, &other);
            Vec::from_iter(
                merged
                    .to_write_gaps(load)
                    .iter()
                    .map(|gap| (gap.from_s, gap.until_s, gap.is_lower_bound)),
            )
        };
        assert_eq!(beside(part("w........w", vec![])), [(2.5, 8.5, false)]);
        assert_eq!(
            beside(part("w.......ww", vec![WriteGap::new(6.5, 8.25)])),
            [(2.5, 8.25, false)]
        );
        assert_eq!(beside(part("w.....wwww", vec![])), [(2.5, 6.0, true)]);
        assert_eq!(beside(part("wwwwwwwwww", vec![])), []);
    }
}
