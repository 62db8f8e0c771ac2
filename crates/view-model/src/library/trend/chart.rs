//! The chart of one metric from run to run.

use std::ops::Range;

use fwit_analysis::judgement::{Metric, Outcome};
use fwit_analysis::run::columns::ValueUnit;
use fwit_chart::annotations::{HighlightKind, HighlightedRange, TimeAnnotations};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, LineSeries};
use fwit_chart::number::AxisQuantity;

use super::card_metric::CardMetric;
use super::{RunTrend, TrendRun};
use crate::charts::value_axis::{extent_of, latency_axis};
use crate::charts::{OptionalChart, some_chart};
use crate::comparison::change::capitalize_metric;
use crate::comparison::tags::commit_of;
use crate::run::import_source::has_start_time;

/// The bytes of `2026-12-18` and of `14:03:10` in [`super::LocalTime::text`].
const DAY_IN_TEXT: Range<usize> = 0..10;
const TIME_OF_DAY_IN_TEXT: Range<usize> = 11..19;
/// In units of the x axis, on which two runs are at least 1 apart.
const MARK_WIDTH: f64 = 0.01;
/// How far before its first run a step is marked, in the same units.
const STEP_MARK_OFFSET: f64 = 0.5;

impl RunTrend {
    /// What tells the runs apart: their commits, days or times of day, or else their names.
    fn axis_names(&self) -> Vec<String> {
        let started = |run: &TrendRun, part: Range<usize>| {
            run.start_time
                .text
                .get(part)
                .filter(|_| has_start_time(&run.card.started_at))
                .map(String::from)
        };
        let commit = |run: &TrendRun| commit_of(&run.card.labels);
        let day = |run: &TrendRun| started(run, DAY_IN_TEXT);
        let time = |run: &TrendRun| started(run, TIME_OF_DAY_IN_TEXT);
        let varying_names = |name_of: &dyn Fn(&TrendRun) -> Option<String>| {
            let names: Vec<String> = self.runs.iter().map(name_of).collect::<Option<_>>()?;
            names.iter().any(|name| *name != names[0]).then_some(names)
        };
        let varying =
            varying_names(&commit).or_else(|| varying_names(&day)).or_else(|| varying_names(&time));
        varying.unwrap_or_else(|| self.runs.iter().map(|run| run.card.name.clone()).collect())
    }

    /// One metric from run to run, with its steps. Runs with confidence intervals get error bars.
    pub fn metric_chart(&self, metric: &Metric) -> Result<OptionalChart, ChartError> {
        let values =
            Vec::from_iter(self.runs.iter().map(|run| run.value_of(metric).unwrap_or(f64::NAN)));
        let (Some(of_card), extent @ Some(_)) =
            (CardMetric::from_metric(metric), extent_of(values.iter().copied()))
        else {
            return Ok(None);
        };
        let x_axis = if self.by_time {
            ChartAxis::linear("began", AxisQuantity::Date)
        } else {
            ChartAxis {
                ticks: self.runs.iter().map(|run| run.x).collect(),
                tick_names: self.axis_names(),
                preferred_ticks: self.steps.iter().map(|step| step.run_after).collect(),
                ..ChartAxis::linear("runs", AxisQuantity::Count)
            }
        };
        let y_axis = match metric.unit {
            ValueUnit::Micros => latency_axis(extent),
            ValueUnit::Share => ChartAxis::linear("failed", AxisQuantity::Fraction),
            _ => ChartAxis::linear("requests", AxisQuantity::PerSecond),
        };
        let ends = |run: &TrendRun| of_card.interval_in(&run.card);
        let edge = |side: usize| {
            self.runs.iter().map(|run| ends(run).map_or(f64::NAN, |ends| ends[side])).collect()
        };
        let band = self.runs.iter().any(|run| ends(run).is_some()).then(|| [edge(0), edge(1)]);
        let series = LineSeries {
            label: metric.name.clone(),
            color: ColorName::for_series(0),
            y: values.into(),
            band,
        };
        let title = format!("{} from run to run", capitalize_metric(metric));
        let chart =
            LineChart::new(&title, x_axis, y_axis, self.runs.iter().map(|run| run.x).collect())?
                .with_y_from_zero(true)
                .with_x_labels(self.runs.iter().map(TrendRun::label).collect())?
                .with_annotations(self.marks(metric))
                .with_breaks(self.plan_change_points().map(|(n, _)| n).collect())
                .with_error_bars();
        chart.with_series(series).map(some_chart)
    }

    /// A line between two runs where the plan changes, or where this metric steps.
    fn marks(&self, metric: &Metric) -> TimeAnnotations {
        let mark = |row, at: f64, label, color| HighlightedRange {
            from: at,
            to: at + MARK_WIDTH,
            row,
            label,
            kind: HighlightKind::Moment(color),
        };
        let changes = self
            .plan_change_points()
            .map(|(_, at)| mark("New plan", at, String::new(), ColorName::Muted));
        let steps = self.steps.iter().filter_map(|step| {
            let judged = step.judgement.all().find(|judged| judged.estimate.metric == *metric)?;
            let color = match judged.verdict.outcome() {
                Outcome::Worse => ColorName::Bad,
                Outcome::Better => ColorName::Good,
                _ => ColorName::Muted,
            };
            Some(mark(
                "Step",
                self.runs[step.run_after].x - STEP_MARK_OFFSET,
                judged.describe(""),
                color,
            ))
        });
        TimeAnnotations { highlights: changes.chain(steps).collect() }
    }

    /// Where the plan changes: the index of the run, and the middle between its position and that
    /// of the run before.
    fn plan_change_points(&self) -> impl Iterator<Item = (usize, f64)> {
        let pairs = self.runs.iter().zip(self.runs.iter().skip(1)).enumerate();
        pairs
            .filter(|(_, (a, b))| a.group != b.group)
            .map(|(n, (a, b))| (n + 1, f64::midpoint(a.x, b.x)))
    }
}
