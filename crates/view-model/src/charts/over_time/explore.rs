//! Collects the data of the enlarged charts over time.

use std::sync::Arc;

use fwit_analysis::judgement::single_run::median_client_delay;
use fwit_analysis::run::time_buckets::{BucketLatency, LatencyHistograms, TimeBucket};
use fwit_analysis::run::view::{OperationKind, Percentile};

use super::latency::latency_title;
use super::{
    ChartedRun, ERRORS_TITLE, Line, Points, THROUGHPUT_TITLE, TimeCharts, median_points,
    merge_repeats,
};
use crate::charts::explorer::{
    ExploredQuantity, ExploredSide, GroupMedians, SideData, TimeExplorer,
};
use crate::filter_names::OPERATION_KINDS;
use crate::page::view_state::ChartSubject;

impl TimeCharts<'_> {
    /// One value for each start of a bucket, NaN where there is no point.
    fn values_by_period(&self, points: &Points) -> Vec<f64> {
        let value = |start_s| points.get(&start_s).map_or(f64::NAN, |point| point.value);
        self.bucket_starts_s().into_iter().map(value).collect()
    }

    /// `None` if no run has a bucket on the time axis.
    fn explorer(&self, subject: ChartSubject, sides: Vec<ExploredSide>) -> Option<TimeExplorer> {
        let tail =
            if self.percentile == Percentile::P50 { Percentile::P99 } else { self.percentile };
        let (title, quantity) = match subject {
            ChartSubject::Latency(kind) => {
                (latency_title(kind), ExploredQuantity::Latency { tail })
            }
            ChartSubject::Throughput => (THROUGHPUT_TITLE, ExploredQuantity::Throughput),
            ChartSubject::Errors => (ERRORS_TITLE, ExploredQuantity::Errors),
        };
        let periods = Some(self.periods()).filter(|periods| !periods.is_empty())?;
        Some(TimeExplorer {
            subject,
            title,
            quantity,
            sides,
            periods,
            x_axis: self.x_axis.clone(),
            x_domain: [self.from_s, self.end_s()].map(f64::from),
            annotations: self.annotations(),
            is_pair: self.is_pair(),
            is_comparable: false,
            delay_us: 0.0,
            rounding_error: 0.0,
        })
    }

    /// Of one kind of operations, or of all, in each run. Repeats are pooled.
    pub fn explore_latency(&self, kind: Option<OperationKind>) -> Option<TimeExplorer> {
        let sides = self.groups().map(|repeats| self.latency_side(repeats, kind));
        self.latency_explorer(kind, sides.collect::<Option<_>>()?)
    }

    /// For one run: its reads and writes, or else all operations.
    pub fn explore_latency_of_run(&self, is_split: bool) -> Option<TimeExplorer> {
        let run = self.runs.first()?;
        let kinds = OPERATION_KINDS
            .iter()
            .filter(|(kind, _)| is_split && run.selected.summary_of_kind(*kind).is_some());
        let mut sides = Vec::new();
        for (kind, name) in kinds {
            let mut side = self.latency_side(&self.runs, Some(*kind))?;
            side.label = (*name).into();
            if *kind == OperationKind::Write {
                side.color = run.style.second_tone();
                side.is_dashed = true;
            }
            sides.push(side);
        }
        if sides.is_empty() {
            sides
                .push(ExploredSide { label: "all".into(), ..self.latency_side(&self.runs, None)? });
        }
        self.latency_explorer(None, sides)
    }

    /// The median of the repeats in each period, µs.
    fn median_by_period(
        &self,
        repeats: &[ChartedRun],
        value_us: &dyn Fn(&TimeBucket) -> Option<u32>,
    ) -> Vec<f64> {
        let of_each = Vec::from_iter(
            repeats.iter().map(|run| self.points(run, &|bucket| value_us(bucket).map(f64::from))),
        );
        self.values_by_period(&median_points(&Vec::from_iter(&of_each)))
    }

    /// `None` if the files have neither distributions nor percentiles over time.
    fn latency_data(
        &self,
        repeats: &[ChartedRun],
        kind: Option<OperationKind>,
    ) -> Option<SideData> {
        let all_have = |latency| repeats.iter().all(|run| run.selected.buckets.latency == latency);
        if all_have(BucketLatency::Histograms) {
            let starts = self.bucket_starts_s().into_iter();
            let periods = starts.map(|start_s| histograms_at(repeats, start_s)).collect();
            Some(SideData::Histograms { periods, measure: self.measure, kind })
        } else if all_have(BucketLatency::HighestReported) && kind.is_none() {
            let [medians, p99] = [Percentile::P50, Percentile::P99].map(|percentile| {
                self.median_by_period(repeats, &|bucket| {
                    bucket.percentile_us(self.measure, percentile)
                })
            });
            Some(SideData::Reported { medians, p99 })
        } else {
            None
        }
    }

    /// It is named after its runs.
    fn latency_side(
        &self,
        repeats: &[ChartedRun],
        kind: Option<OperationKind>,
    ) -> Option<ExploredSide> {
        let first = repeats.first()?;
        let data = self.latency_data(repeats, kind)?;
        let lines = Vec::from_iter(repeats.iter().flat_map(|run| self.group_lines(run, kind)));
        let medians_of = |line: Line| GroupMedians {
            by_period_us: self.values_by_period(&line.points),
            label: line.label,
        };
        Some(ExploredSide {
            label: first.style.name.clone(),
            color: first.style.color(),
            line_style: first.style.line_style,
            is_dashed: false,
            data,
            client_medians: merge_repeats(&lines).into_iter().map(medians_of).collect(),
        })
    }

    /// The most that the load generator has added to a median. It matters only for a pair's change.
    fn largest_client_delay_us(&self) -> f64 {
        if !self.is_pair() {
            return 0.0;
        }
        let delays = self.runs.iter().map(|run| median_client_delay(run.selected, self.measure));
        delays.map(|(_, delay_us)| delay_us).fold(0.0, f64::max)
    }

    fn latency_explorer(
        &self,
        kind: Option<OperationKind>,
        sides: Vec<ExploredSide>,
    ) -> Option<TimeExplorer> {
        let delay_us = self.largest_client_delay_us();
        Some(TimeExplorer {
            delay_us,
            rounding_error: self.runs.iter().map(rounding_error).fold(0.0, f64::max),
            ..self.explorer(ChartSubject::Latency(kind), sides)?
        })
    }

    pub fn explore_throughput(&self) -> Option<TimeExplorer> {
        self.rate_explorer(ChartSubject::Throughput, &self.throughput_lines())
    }

    pub fn explore_errors(&self) -> Option<TimeExplorer> {
        self.rate_explorer(ChartSubject::Errors, &self.error_lines())
    }

    fn rate_explorer(&self, subject: ChartSubject, lines: &[Line]) -> Option<TimeExplorer> {
        let side = |line: Line| ExploredSide {
            data: SideData::Rates(self.values_by_period(&line.points)),
            label: line.label,
            color: line.color,
            line_style: line.line_style,
            is_dashed: line.is_secondary,
            client_medians: Vec::new(),
        };
        self.explorer(subject, merge_repeats(lines).into_iter().map(side).collect())
    }
}

/// A link merges neighbouring buckets of its histograms to stay short.
fn rounding_error(run: &ChartedRun) -> f64 {
    const MAX_RELATIVE_BUCKET_WIDTH: f64 = 1.0 / 128.0;
    match run.whole.file.series.resolution().bucket_step {
        1 => 0.0,
        step => f64::from(step) * MAX_RELATIVE_BUCKET_WIDTH,
    }
}

/// Those of each repeat that has a bucket at this second of the time axis.
fn histograms_at(repeats: &[ChartedRun], start_s: u32) -> Vec<Arc<LatencyHistograms>> {
    let of_run = |run: &ChartedRun| {
        let list = &run.selected.buckets.list;
        let index = list.binary_search_by_key(&(start_s + run.origin_s), |bucket| bucket.from_s);
        Some(list[index.ok()?].histograms.clone())
    };
    repeats.iter().filter_map(of_run).collect()
}
