//! Charts of grouped runs: curves across a number, latency against throughput, and capacity steps.

use fwit_analysis::judgement::Metric;
use fwit_analysis::judgement::comparison::{Comparison, MetricValue};
use fwit_analysis::run::view::RunView;
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{Curve, CurvePoint, LineChart};
use fwit_chart::number::AxisQuantity;
use fwit_quantities::statistic::ValueUnit;

use super::value_axis::{extent_of, latency_axis};
use super::{OptionalChart, some_chart};
use crate::comparison::change::{capitalize_metric, format_value};
use crate::comparison::compared_runs::RunStyle;
use crate::comparison::figures::Figures;

/// The part of a table that fits into one chart.
#[derive(Clone, Debug)]
pub struct ChartedGroups<'a> {
    pub figures: &'a Figures<'a>,
    pub rows: Vec<usize>,
    pub groups: Vec<usize>,
}

impl ChartedGroups<'_> {
    fn table(&self) -> &Comparison<'_> {
        self.figures.table
    }

    fn curve(&self, group: usize, points: Vec<CurvePoint>) -> Curve {
        let style: &RunStyle = &self.figures.styles[group];
        Curve { label: style.name.clone(), color: style.color(), is_dashed: false, points }
    }

    /// Of the typical values of a metric.
    pub(crate) fn extent(&self, metric: &Metric) -> Option<[f64; 2]> {
        let cells =
            self.rows.iter().flat_map(|row| self.groups.iter().map(move |group| (*row, *group)));
        extent_of(cells.filter_map(|(row, group)| self.figures.value(row, group, metric).typical))
    }

    /// `position` gives the x value and its label for a row and a group.
    fn chart(
        &self,
        title: &str,
        x_axis: ChartAxis,
        metric: &Metric,
        position: &dyn Fn(usize, usize) -> Option<(f64, String)>,
    ) -> Result<OptionalChart, ChartError> {
        // With groups of clients, the slowest has the solid line, and the fastest a dashed one.
        let curve = |group: &usize, is_fastest: bool| {
            let point = |row: &usize| {
                let (x, label) = position(*row, *group)?;
                if let [fastest, .., slowest] = self.figures.group_medians(*row, *group, metric)[..]
                {
                    return Some(CurvePoint {
                        x,
                        y: if is_fastest { fastest } else { slowest },
                        range: None,
                        label,
                    });
                }
                let value: MetricValue = self.figures.value(*row, *group, metric);
                let range = value.range().filter(|_| value.values.len() > 1);
                Some(CurvePoint { x, y: value.typical.unwrap_or(f64::NAN), range, label })
            };
            // A failed group interrupts its line; one that was not run does not.
            let rows = self
                .rows
                .iter()
                .filter(|row| !self.table().grouping.rows[**row].runs[*group].is_empty());
            self.curve(*group, rows.filter_map(point).collect())
        };
        let y_axis = match metric.unit {
            ValueUnit::Micros => latency_axis(self.extent(metric)),
            ValueUnit::Share => ChartAxis::linear("errors", AxisQuantity::Fraction),
            _ => ChartAxis::linear("requests", AxisQuantity::PerSecond),
        };
        let mut curves = Vec::from_iter(self.groups.iter().map(|group| curve(group, false)));
        for (index, group) in self.groups.iter().enumerate() {
            if self
                .rows
                .iter()
                .any(|row| self.figures.group_medians(*row, *group, metric).len() > 1)
            {
                let [fastest, slowest] = self.labels_of_clients(*group, metric);
                let label = format!("{}, {fastest}", curves[index].label);
                curves[index].label += &format!(", {slowest}");
                curves.push(Curve { label, is_dashed: true, ..curve(group, true) });
            }
        }
        let chart = LineChart::from_curves(title, x_axis, y_axis, curves)?;
        Ok(some_chart(chart))
    }

    /// Of the fastest and of the slowest, by their places if those are the same in all rows.
    fn labels_of_clients(&self, group: usize, metric: &Metric) -> [String; 2] {
        let mut places = self.rows.iter().filter_map(|row| {
            let groups = self.table().cells[*row][group].clients.groups_of(metric.scope.requests());
            Some([&groups.first()?.place, &groups.last()?.place])
        });
        match places.next().filter(|first| places.all(|other| other == *first)) {
            Some(common) => common.map(|place| format!("on {place}")),
            None => ["fastest".into(), "slowest".into()],
        }
    }

    pub fn across_number(&self, metric: &Metric) -> Result<OptionalChart, ChartError> {
        let grouping = self.table().grouping;
        let across = grouping.across.as_deref().unwrap_or_default();
        let positions =
            Vec::from_iter(self.rows.iter().filter_map(|row| grouping.rows[*row].position));
        let x_axis = if is_geometric(&positions) {
            ChartAxis::log(across, AxisQuantity::Plain)
        } else {
            ChartAxis::linear(across, AxisQuantity::Plain)
        };
        let title = format!("{} by {across}", capitalize_metric(metric));
        self.chart(&title, ChartAxis { ticks: positions, ..x_axis }, metric, &|row, _| {
            Some((grouping.rows[row].position?, grouping.rows[row].label.clone()))
        })
    }

    pub(crate) fn against_throughput(
        &self,
        metric: &Metric,
        throughput: &Metric,
    ) -> Result<OptionalChart, ChartError> {
        let title = format!("{} against throughput", capitalize_metric(metric));
        let x_axis = ChartAxis::linear("throughput", AxisQuantity::PerSecond);
        self.chart(&title, x_axis, metric, &|row, group| {
            let rate = self.figures.value(row, group, throughput).typical?;
            let load = &self.table().grouping.rows[row].label;
            Some((rate, format!("{} at {load}", format_value(throughput, rate))))
        })
    }

    /// The steps of the capacity searches in the first row.
    pub(crate) fn capacity_curves(&self, runs: &[&RunView]) -> Result<OptionalChart, ChartError> {
        let curve = |group: &usize| {
            let members = self.table().grouping.rows[self.rows[0]].runs[*group].iter();
            let steps = members
                .filter_map(|run| runs[*run].file.capacity.as_ref())
                .flat_map(|search| &search.steps)
                .filter(|step| step.p99_us > 0 && step.rate_per_s.is_finite());
            let mut points = Vec::from_iter(steps.map(|step| CurvePoint {
                x: step.rate_per_s,
                y: step.p99_us as f64,
                range: None,
                label: AxisQuantity::PerSecond.format_value(step.rate_per_s),
            }));
            points.sort_by(|a, b| a.x.total_cmp(&b.x).then(a.y.total_cmp(&b.y)));
            self.curve(*group, points)
        };
        LineChart::from_curves(
            "p99 latency by rate",
            ChartAxis::linear("requests", AxisQuantity::PerSecond),
            ChartAxis::log("latency", AxisQuantity::Micros),
            self.groups.iter().map(curve).collect(),
        )
        .map(some_chart)
    }
}

/// Whether ascending positions spread much further than steps like the first one would take them,
/// as 1, 4 and 16 do.
fn is_geometric(positions: &[f64]) -> bool {
    const MIN_SPREAD_RATIO: f64 = 1.5;
    let &[first, second, .., last] = positions else { return false };
    first > 0.0 && last - first > MIN_SPREAD_RATIO * positions.len() as f64 * (second - first)
}
