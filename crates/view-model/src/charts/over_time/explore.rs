//! Collects the data of the enlarged versions of the charts over time.

use fwit_analysis::judgement::single_run::median_client_delay;
use fwit_analysis::run::time_buckets::{BucketLatency, TimeBucket};
use fwit_analysis::run::view::{OperationKind, Percentile};

use super::{
    ChartedRun, ERRORS_TITLE, Line, THROUGHPUT_TITLE, TimeCharts, latency_title, merge_repeats,
};
use crate::charts::explorer::{ExploredQuantity, ExploredSide, SideData, TimeExplorer};
use crate::page::view_state::OPERATION_KINDS;

impl TimeCharts<'_> {
    /// Of one kind of operations, or of all, in each run. Repeats are pooled.
    pub fn explore_latency(&self, kind: Option<OperationKind>) -> Option<TimeExplorer> {
        let sides =
            self.groups().map(|repeats| self.latency_side(repeats, &repeats[0].style.name, kind));
        self.latency_explorer(latency_title(kind), sides.collect::<Option<_>>()?)
    }

    /// For one run: its reads and writes, or else all operations.
    pub fn explore_latency_of_run(&self, is_split: bool) -> Option<TimeExplorer> {
        let run = &self.runs[0];
        let kinds = OPERATION_KINDS
            .iter()
            .filter(|(kind, _)| is_split && run.selected.summary_of_kind(*kind).is_some());
        let mut sides = Vec::new();
        for (kind, name) in kinds {
            let mut side = self.latency_side(&self.runs, name, Some(*kind))?;
            if *kind == OperationKind::Write {
                side.color = run.style.second_tone();
                side.is_dashed = true;
            }
            sides.push(side);
        }
        if sides.is_empty() {
            sides.push(self.latency_side(&self.runs, "all", None)?);
        }
        self.latency_explorer(latency_title(None), sides)
    }

    pub fn explore_throughput(&self) -> Option<TimeExplorer> {
        self.rate_explorer(THROUGHPUT_TITLE, ExploredQuantity::Throughput, &self.throughput_lines())
    }

    pub fn explore_errors(&self) -> Option<TimeExplorer> {
        self.rate_explorer(ERRORS_TITLE, ExploredQuantity::Errors, &self.error_lines())
    }

    /// One value for each start of a bucket, NaN if the line has none.
    fn values_of(&self, line: &Line) -> Vec<f64> {
        let value = |start_s| line.points.get(&start_s).map_or(f64::NAN, |point| point.value);
        self.bucket_starts_s().into_iter().map(value).collect()
    }

    /// `None` if the files have neither distributions nor percentiles over time.
    fn latency_side(
        &self,
        repeats: &[ChartedRun],
        label: &str,
        kind: Option<OperationKind>,
    ) -> Option<ExploredSide> {
        let first = &repeats[0];
        let values = |value: &dyn Fn(&TimeBucket) -> Option<u32>| {
            let lines = repeats
                .iter()
                .map(|run| self.line(run, "", &|bucket| value(bucket).map(f64::from)));
            self.values_of(&merge_repeats(&Vec::from_iter(lines))[0])
        };
        let all_have = |latency| repeats.iter().all(|run| run.selected.buckets.latency == latency);
        let data = if all_have(BucketLatency::Histograms) {
            let histograms_at = |start_s: u32| {
                let buckets = repeats.iter().filter_map(|run| {
                    let list = &run.selected.buckets.list;
                    let index = list
                        .binary_search_by_key(&(start_s + run.origin_s), |bucket| bucket.from_s);
                    Some(list[index.ok()?].histograms.clone())
                });
                buckets.collect()
            };
            let periods = self.bucket_starts_s().into_iter().map(histograms_at).collect();
            SideData::Histograms { periods, measure: self.measure, kind }
        } else if all_have(BucketLatency::HighestReported) && kind.is_none() {
            let [medians, p99] = [Percentile::P50, Percentile::P99]
                .map(|percentile| values(&|bucket| bucket.percentile_us(self.measure, percentile)));
            SideData::Reported { medians, p99 }
        } else {
            return None;
        };
        let has_groups = self.shows_client_groups(first, kind);
        Some(ExploredSide {
            label: label.into(),
            color: first.style.color(),
            line_style: first.style.line_style,
            is_dashed: false,
            data,
            client_medians: has_groups
                .then(|| [0, 1].map(|group| values(&|bucket| bucket.group_medians_us[group]))),
        })
    }

    fn latency_explorer(
        &self,
        title: &'static str,
        sides: Vec<ExploredSide>,
    ) -> Option<TimeExplorer> {
        let tail =
            if self.percentile == Percentile::P50 { Percentile::P99 } else { self.percentile };
        let delays = self.runs.iter().filter(|_| self.is_pair());
        let delay_us =
            delays.map(|run| median_client_delay(run.selected, self.measure).1).fold(0.0, f64::max);
        Some(TimeExplorer {
            delay_us,
            ..self.explorer(title, ExploredQuantity::Latency { tail }, sides)?
        })
    }

    fn rate_explorer(
        &self,
        title: &'static str,
        quantity: ExploredQuantity,
        lines: &[Line],
    ) -> Option<TimeExplorer> {
        let side = |line: Line| ExploredSide {
            data: SideData::Rates(self.values_of(&line)),
            label: line.label,
            color: line.color,
            line_style: line.line_style,
            is_dashed: line.is_secondary,
            client_medians: None,
        };
        self.explorer(title, quantity, merge_repeats(lines).into_iter().map(side).collect())
    }

    fn explorer(
        &self,
        title: &'static str,
        quantity: ExploredQuantity,
        sides: Vec<ExploredSide>,
    ) -> Option<TimeExplorer> {
        let starts = self.bucket_starts_s();
        let ends = self.runs.iter().filter_map(|run| {
            let last = run.selected.buckets.list.last()?;
            (last.from_s + last.length_s).checked_sub(run.origin_s)
        });
        let last_end = ends.max().filter(|_| !starts.is_empty())?;
        let period = |(index, start): (usize, &u32)| {
            [*start, starts.get(index + 1).copied().unwrap_or(last_end)].map(f64::from)
        };
        Some(TimeExplorer {
            title,
            quantity,
            sides,
            periods: starts.iter().enumerate().map(period).collect(),
            x_axis: self.x_axis.clone(),
            x_domain: [self.from_s, self.end_s()].map(f64::from),
            annotations: self.annotations(),
            is_pair: self.is_pair(),
            is_comparable: false,
            delay_us: 0.0,
            is_approximate: self
                .runs
                .iter()
                .any(|run| run.whole.file.series.resolution().bucket_step > 1),
        })
    }
}
