//! The charts of latency over time.

use fwit_analysis::run::time_buckets::{
    BucketLatency, ClientGap, TimeBucket, first_measured_second,
};
use fwit_analysis::run::view::{
    OperationKind, Percentile, PercentileVisibility, RunView, percentile_visibility,
};
use fwit_chart::line::Level;

use super::{ChartedQuantity, ChartedRun, Line, TimeCharts};
use crate::charts::value_axis::{extent_of, latency_axis};
use crate::charts::{ChartWithNote, some_chart};
use crate::filter_names::OPERATION_KINDS;
use crate::page::view_state::percentile_label;
use crate::run::stickiness::{dividing_kind, mean_of_kind_us};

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
        if percentile == Percentile::P50 && self.shows_client_groups(run, kind) {
            let line = |side: usize, clients| {
                self.line(run, &format!("{label}, {clients}"), &|bucket| {
                    bucket.group_medians_us[side].map(f64::from)
                })
            };
            return vec![
                line(0, "fast clients"),
                Line { is_secondary: true, ..line(1, "slow clients") },
            ];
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
        let lines = if self.has_only_means() {
            self.latency_lines(run, "mean", None, self.percentile)
        } else if is_split && !run.selected.by_kind.is_empty() {
            self.lines_by_kind(run)
        } else {
            self.lines_by_percentile(run)
        };
        self.latency_chart(latency_title(None), None, &lines, self.percentile, level)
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
        let title = match kind {
            None if percentile != self.percentile => {
                format!("{} over time", percentile_label(percentile))
            }
            _ => latency_title(kind).into(),
        };
        self.latency_chart(&title, kind, &Vec::from_iter(lines), percentile, None)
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

    /// Whether the first run's median of this kind has a line for each of two groups of clients.
    pub fn splits_clients(&self, kind: Option<OperationKind>) -> bool {
        self.runs.first().is_some_and(|run| self.shows_client_groups(run, kind))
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
        if has_timeouts {
            notes.push("The lines leave out timeouts.".into());
        }
        notes.dedup();
        let axis = latency_axis(extent_of(lines.iter().flat_map(Line::values)));
        let chart = self.build_chart(title, ChartedQuantity::Latency, axis, lines);
        ChartWithNote::new(
            chart.map(|chart| some_chart(chart.with_level(level.cloned()))),
            notes.join(" "),
        )
    }

    /// More than two runs or groups would have too many lines. All repeats must agree.
    pub(super) fn shows_client_groups(
        &self,
        run: &ChartedRun,
        kind: Option<OperationKind>,
    ) -> bool {
        let mut repeats = self.runs.iter().filter(|other| other.style == run.style);
        self.groups().count() <= 2
            && kind.is_some()
            && repeats.all(|repeat| group_cut(repeat) == kind)
    }
}

/// The kind of operations whose requests the buckets split between the run's two groups of clients.
fn group_cut(run: &ChartedRun) -> Option<OperationKind> {
    let buckets = &run.selected.buckets;
    let ClientGap { kind, cut_us } = buckets.client_gap?;
    let [fast, slow] = &run.whole.latency_groups.groups[..] else { return None };
    let is_selected = buckets.list.iter().any(|bucket| bucket.group_medians_us != [None; 2]);
    // With stages, the clients ran at different times.
    let has_stages = !run.whole.file.plan.load.stages.is_empty();
    if !is_selected || has_stages || dividing_kind(run.whole)? != kind {
        return None;
    }
    let between_groups_us = mean_of_kind_us(fast, kind)?..mean_of_kind_us(slow, kind)?;
    between_groups_us.contains(&(cut_us as f64)).then_some(kind)
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_file;
    use fwit_analysis::run::select::RunSelection;
    use fwit_analysis::run::summary::build_run_view;
    use fwit_analysis::run::view::Measure;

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
