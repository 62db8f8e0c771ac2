//! The charts of latency over time.

use fwit_analysis::run::time_buckets::{BucketLatency, TimeBucket, first_measured_second};
use fwit_analysis::run::view::{
    Measure, OperationKind, Percentile, PercentileVisibility, RunView, percentile_visibility,
};
use fwit_chart::line::Level;

use super::{ChartedQuantity, ChartedRun, Line, TimeCharts};
use crate::charts::value_axis::{extent_of, latency_axis};
use crate::charts::{ChartWithNote, some_chart};
use crate::filter_names::OPERATION_KINDS;
use crate::page::view_state::percentile_label;

/// The histograms of seconds round a latency by less than this factor.
const HISTOGRAM_TOLERANCE: f64 = 1.05;

pub(crate) fn latency_title(kind: Option<OperationKind>) -> &'static str {
    match kind {
        None => "Latency over time",
        Some(OperationKind::Read) => "Read latency over time",
        Some(_) => "Write latency over time",
    }
}

impl TimeCharts<'_> {
    /// A line is drawn only if its tile has a value. The median of two groups of clients would jump
    /// between them, so each gets a line.
    fn latency_lines(
        &self,
        run: &ChartedRun,
        label: &str,
        kind: Option<OperationKind>,
        percentile: Percentile,
    ) -> Vec<Line> {
        if self.has_only_means() {
            return Vec::from_iter(
                kind.is_none().then(|| self.line(run, label, &|bucket| bucket.mean_us)),
            );
        }
        let summary = match kind {
            Some(kind) => run.selected.summary_of_kind(kind),
            None => Some(run.selected.total.latency(self.measure)),
        };
        let count = summary.map_or(0, |summary| summary.count_including_censored());
        if percentile_visibility(percentile.quantile(), count) == PercentileVisibility::Hidden {
            return Vec::new();
        }
        let of_groups = self.group_lines(run, kind);
        if percentile == Percentile::P50 && !of_groups.is_empty() {
            let named = |line: Line| Line { label: format!("{label}, {}", line.label), ..line };
            return of_groups.into_iter().map(named).collect();
        }
        let value = |bucket: &TimeBucket| match kind {
            Some(kind) => bucket.percentile_of_kind_us(kind, percentile),
            None => bucket.percentile_us(self.measure, percentile),
        };
        // Seconds count responses, so the first ones include those to requests of the warm-up.
        let max_us = summary.map_or(0, |summary| summary.max_us);
        let is_of_warmup = |bucket: &TimeBucket, us: u32| {
            let since_warmup_s = bucket.from_s.checked_sub(first_measured_second(&run.whole.file));
            let was_sent_in_warmup = since_warmup_s.is_some_and(|s| s <= us / 1_000_000);
            was_sent_in_warmup && max_us > 0 && f64::from(us) > HISTOGRAM_TOLERANCE * max_us as f64
        };
        let measured = |bucket: &TimeBucket| value(bucket).filter(|us| !is_of_warmup(bucket, *us));
        vec![self.line(run, label, &|bucket| measured(bucket).map(f64::from))]
    }

    /// For one run: its reads and writes, or else the chosen percentile, with p99 above the median.
    pub fn latency_of_run(&self, is_split: bool, level: Option<&Level>) -> ChartWithNote {
        let run = &self.runs[0];
        let (lines, percentile) = if self.has_only_means() {
            (self.latency_lines(run, "mean", None, self.percentile), None)
        } else if is_split && !run.selected.by_kind.is_empty() {
            (self.lines_by_kind(run), Some(self.percentile))
        } else {
            (self.lines_by_percentile(run), None)
        };
        let chart = self.latency_chart(latency_title(None), None, &lines, self.percentile, level);
        ChartWithNote { percentile, ..chart }
    }

    fn lines_by_kind(&self, run: &ChartedRun) -> Vec<Line> {
        let mut lines = Vec::new();
        for (kind, name) in OPERATION_KINDS {
            let mut of_kind = self.latency_lines(run, name, Some(kind), self.percentile);
            if kind == OperationKind::Write {
                for line in &mut of_kind {
                    line.color = run.style.second_tone();
                }
                if let Some(last) = of_kind.last_mut() {
                    last.is_secondary = true;
                }
            }
            lines.extend(of_kind);
        }
        lines
    }

    fn lines_by_percentile(&self, run: &ChartedRun) -> Vec<Line> {
        let lines_at =
            |percentile| self.latency_lines(run, &percentile_label(percentile), None, percentile);
        let mut lines = lines_at(self.percentile);
        if self.percentile == Percentile::P50 {
            let tail = lines_at(Percentile::P99).into_iter();
            lines.extend(tail.map(|line| Line { is_secondary: true, ..line }));
        }
        lines
    }

    /// Of one kind of operations, or of all, in each run.
    pub fn latency(&self, kind: Option<OperationKind>, percentile: Percentile) -> ChartWithNote {
        let lines = self
            .runs
            .iter()
            .flat_map(|run| self.latency_lines(run, &run.style.name, kind, percentile));
        let is_in_title = kind.is_none() && percentile != self.percentile;
        let title = match is_in_title {
            true => format!("{} over time", percentile_label(percentile)),
            false => latency_title(kind).into(),
        };
        let chart = self.latency_chart(&title, kind, &Vec::from_iter(lines), percentile, None);
        let percentile = (!is_in_title && !self.has_only_means()).then_some(percentile);
        ChartWithNote { percentile, ..chart }
    }

    fn is_filtered_out(&self, kind: OperationKind) -> bool {
        let has_sent = |run: &RunView| {
            run.by_op.iter().any(|row| {
                row.issued > 0
                    && run
                        .ops
                        .iter()
                        .any(|(name, other)| *other == kind && row.op.as_ref() == Some(name))
            })
        };
        self.runs.iter().all(|run| has_sent(run.whole) && !has_sent(run.selected))
    }

    /// The median of each group of clients, labelled `on followers`. Empty without groups.
    pub(super) fn group_lines(&self, run: &ChartedRun, kind: Option<OperationKind>) -> Vec<Line> {
        let buckets = &run.selected.buckets;
        let mut lines = Vec::new();
        for (index, charted) in buckets.client_groups.iter().enumerate() {
            if charted.kind == kind && self.measure == Measure::Cluster {
                let label = format!("on {}", charted.group.place);
                let line = self.line(run, &label, &|bucket| buckets.group_median_us(index, bucket));
                lines.push(Line { is_secondary: !lines.is_empty(), ..line });
            }
        }
        lines
    }

    fn has_timeouts(&self, run: &ChartedRun, kind: Option<OperationKind>) -> bool {
        let buckets = run.selected.buckets.list.iter();
        let mut drawn = buckets.filter(|bucket| self.start_on_axis_s(run, bucket).is_some());
        drawn.any(|bucket| bucket.histograms.timeouts(kind) > 0)
    }

    fn latency_chart(
        &self,
        title: &str,
        kind: Option<OperationKind>,
        lines: &[Line],
        percentile: Percentile,
        level: Option<&Level>,
    ) -> ChartWithNote {
        let mut notes = self.ignored_filter_notes();
        let has_timeouts = self.runs.iter().any(|run| self.has_timeouts(run, kind));
        if lines.iter().all(|line| line.points.is_empty()) {
            let note = if self.has_only_means() {
                "For single nodes, see Nodes and clients.".into()
            } else if kind.is_some_and(|kind| self.is_filtered_out(kind)) {
                "Left out by the filter.".into()
            } else if lines.is_empty() || has_timeouts {
                format!("Too few successful requests for {}.", percentile_label(percentile))
            } else {
                format!("The files have no {} over time.", percentile_label(percentile))
            };
            return ChartWithNote::missing(note);
        }
        for run in &self.runs {
            let buckets = &run.selected.buckets;
            if buckets.latency == BucketLatency::HighestReported && buckets.grid.width_s > 1 {
                notes.push(format!("Each point of “{}” is its slowest second.", run.style.name));
            }
        }
        notes.extend(
            self.has_only_means()
                .then(|| "Means: files have no percentiles by node over time.".into()),
        );
        if percentile == Percentile::P50
            && self.runs.iter().any(|run| run.selected.buckets.lacks_groups_over_time())
        {
            notes.push(
                "A flat line is a group's median of the whole run: the file has no other.".into(),
            );
        }
        if has_timeouts {
            notes.push("The lines leave out timeouts.".into());
        }
        notes.dedup();
        let axis = latency_axis(extent_of(lines.iter().flat_map(Line::values)));
        let title = if self.has_only_means() { "Mean latency over time" } else { title };
        let chart = self.build_chart(title, ChartedQuantity::Latency, axis, lines);
        ChartWithNote::new(
            chart.map(|chart| some_chart(chart.with_level(level.cloned()))),
            notes.join(" "),
        )
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_file;
    use fwit_analysis::run::select::RunSelection;
    use fwit_analysis::run::summary::build_run_view;

    use super::*;
    use crate::comparison::compared_runs::RunStyle;

    #[test]
    fn responses_to_the_warm_up_are_not_drawn_above_the_measured_maximum() {
        let file = sample_run_file("a", 5, |t_s, _| vec![if t_s == 2 { 900 } else { 10 }; 50]);
        let drawn_seconds = |max_us| {
            let mut run = build_run_view(&file);
            run.total.cluster.max_us = max_us;
            let styles = [RunStyle::for_run(&run)];
            let all = RunSelection::default();
            let charts =
                TimeCharts::new(&[&run], &[&run], &styles, &all, Measure::Cluster, Percentile::P50);
            let lines = charts.latency_lines(&charts.runs[0], "", None, Percentile::P50);
            Vec::from_iter(lines[0].points.keys().copied())
        };
        assert_eq!(drawn_seconds(900_000), [2, 3, 4, 5, 6]);
        assert_eq!(drawn_seconds(10_000), [3, 4, 5, 6]);
    }
}
