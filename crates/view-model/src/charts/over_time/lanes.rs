//! The chart of compared outages, with a lane for each run.

use fwit_chart::annotations::{HighlightKind, HighlightedRange};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::line::{Lane, LineSeries, lane_plot};
use fwit_chart::number::AxisQuantity;

use super::{ChartedQuantity, ChartedRun, NEW_LEADER_ROW, TimeCharts, list_new_leaders};
use crate::charts::timeline_marks::{MIN_MARK_DURATION_S, describe_outage};
use crate::charts::{ChartWithNote, some_chart};
use crate::number_format::format_count_with_noun;

/// More runs share one chart of their throughput.
const MAX_LANES: usize = 6;

impl TimeCharts<'_> {
    pub fn outage_lanes(&self) -> ChartWithNote {
        if self.runs.len() > MAX_LANES || self.periods().is_empty() {
            return self.throughput();
        }
        let mut common = self.annotations();
        common.highlights.retain(|it| it.kind != HighlightKind::Outage && it.row != NEW_LEADER_ROW);
        let axis = ChartAxis::linear("requests", AxisQuantity::PerSecond);
        let lanes = self.runs.iter().map(|run| self.lane(run)).collect();
        let chart = self
            .build_chart("Successful requests", ChartedQuantity::Errors, axis, &[])
            .and_then(|empty| lane_plot(empty.with_annotations(common), lanes));
        ChartWithNote::new(chart.map(some_chart), self.ignored_filter_notes().join(" "))
    }

    fn lane(&self, run: &ChartedRun) -> Lane {
        let times = self.bucket_starts_s();
        let [rates, errors] = [
            self.line(run, "", &|bucket| Some(bucket.successes_per_s)),
            self.line(run, "", &|bucket| Some(bucket.errors_per_s)),
        ]
        .map(|line| line.values_at(&times, |point| Some(point.value)));

        let origin_s = f64::from(run.origin_s);
        let outages = run.whole.outages.iter().map(|outage| HighlightedRange {
            from: outage.from_s - origin_s,
            to: outage.until_s - origin_s,
            row: "Outage",
            label: format!("outage: {}", describe_outage(outage)),
            kind: HighlightKind::Outage,
        });
        let new_leaders =
            list_new_leaders(run).into_iter().map(|(from, leader)| HighlightedRange {
                from,
                to: from + MIN_MARK_DURATION_S,
                row: NEW_LEADER_ROW,
                label: format!("{leader} becomes leader"),
                kind: HighlightKind::Moment(ColorName::Muted),
            });
        let mut events = Vec::from_iter(outages.chain(new_leaders));
        events.sort_by(|a, b| a.from.total_cmp(&b.from));
        let (label, color) = (run.style.name.clone(), run.style.color());
        Lane {
            rates: LineSeries { label, color, y: rates, band: None },
            errors: errors.to_vec(),
            errors_label: format_count_with_noun(run.selected.total.errors(), "error"),
            events,
        }
    }
}
