//! The marks on the charts over time: the warm-up, faults, outages and leader changes.

use fwit_analysis::run::view::HealthVerdict;
use fwit_chart::annotations::{HighlightKind, HighlightedRange, TimeAnnotations};

use super::{ChartedRun, TimeCharts};
use crate::charts::timeline_marks::{MIN_MARK_DURATION_S, TimelineMarks, WARMUP_ROW};

impl TimeCharts<'_> {
    /// In a comparison, each mark is named after its run.
    pub(super) fn annotations(&self) -> TimeAnnotations {
        let is_alone = self.runs.len() == 1;
        let mut highlights = Vec::new();
        for (index, run) in self.runs.iter().enumerate() {
            let origin_s = f64::from(run.origin_s);
            let marks = TimelineMarks::from_run(run.whole);
            for mut range in marks.to_time_annotations().highlights {
                range.from = (range.from - origin_s).max(0.0);
                range.to -= origin_s;
                if range.to <= f64::from(self.from_s) {
                    continue;
                }
                let is_shown = if range.row == WARMUP_ROW {
                    // The runs share one warm-up on the time axis.
                    index == 0
                } else if range.row == marks.disturbance_row() {
                    // Brief delays that did not affect the result are marked only in Details.
                    is_alone && run.whole.file.health.verdict != HealthVerdict::Healthy
                } else {
                    is_alone || range.kind != HighlightKind::State
                };
                if !is_shown {
                    continue;
                }
                if !is_alone && range.row != WARMUP_ROW {
                    range.label = format!("{}: {}", run.style.name, range.label);
                }
                highlights.push(range);
            }
            if !is_alone {
                highlights.extend(leader_changes(run));
            }
        }
        TimeAnnotations { highlights }
    }
}

/// A comparison has no room for the times of all leaders.
fn leader_changes(run: &ChartedRun) -> Vec<HighlightedRange> {
    let elections = run.whole.file.leadership.iter().flat_map(|history| history.elections());
    let changes = elections.filter_map(|election| {
        let leader = election.to.filter(|to| *to != election.from)?;
        let from = election.at_s + election.no_leader_s - f64::from(run.origin_s);
        let label = format!("{}: {leader}", run.style.name);
        Some(HighlightedRange {
            from,
            to: from + MIN_MARK_DURATION_S,
            row: "New leader",
            label,
            kind: HighlightKind::Event,
        })
    });
    changes.collect()
}
