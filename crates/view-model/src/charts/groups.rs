//! Charts of grouped runs: curves across a number, latency against throughput, and dot plots.

use fwit_analysis::judgement::Scope;
use fwit_analysis::judgement::groups::{GroupTable, GroupValue};
use fwit_analysis::run::view::{OperationKind, RunView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{Curve, CurvePoint, LineChart};
use fwit_chart::number::AxisQuantity;
use fwit_chart::strip::{StripChart, StripClient, StripClientGroup, StripRow};
use fwit_quantities::units::capitalize;

use super::time_series::latency_axis;
use super::{OptionalChart, some_chart};
use crate::comparison::change::format_value;

/// The part of a table that fits into one chart. Methods take indexes of metrics with one unit.
#[derive(Clone, Copy, Debug)]
pub struct ChartedGroups<'a> {
    pub table: &'a GroupTable<'a>,
    pub rows: &'a [usize],
    pub groups: &'a [usize],
}

impl ChartedGroups<'_> {
    fn value(&self, row: usize, group: usize, metric: usize) -> &GroupValue {
        &self.table.cells[row][group].metrics[metric]
    }

    fn title_and_axis(&self, metrics: &[usize]) -> (String, ChartAxis) {
        let first = &self.table.metrics[metrics[0]];
        if !first.is_latency() {
            return (
                capitalize(&first.name),
                ChartAxis::linear("requests", AxisQuantity::PerSecond),
            );
        }
        let cells = self.rows.iter().flat_map(|row| &self.table.cells[*row]);
        (
            format!("{} latency", first.name.rsplit(' ').next().unwrap_or_default()),
            latency_axis(cells.flat_map(|cell| {
                metrics.iter().filter_map(|metric| cell.metrics[*metric].typical)
            })),
        )
    }

    /// `reads` or `writes` after a label, if the metric is for one of them.
    fn with_kind(&self, label: &str, metric: usize) -> String {
        match self.table.metrics[metric].scope {
            Scope::Kind(OperationKind::Read) => format!("{label}: reads"),
            Scope::Kind(_) => format!("{label}: writes"),
            _ => label.into(),
        }
    }

    /// `position` gives the x value and its label for a row and a group.
    fn curves(
        &self,
        metrics: &[usize],
        position: &dyn Fn(usize, usize) -> Option<(f64, String)>,
    ) -> Vec<Curve> {
        let mut curves = Vec::new();
        for (color, group) in self.groups.iter().enumerate() {
            for metric in metrics {
                let point = |row: &usize| {
                    let ((x, label), value) =
                        (position(*row, *group)?, self.value(*row, *group, *metric));
                    Some(CurvePoint {
                        x,
                        y: value.typical.unwrap_or(f64::NAN),
                        range: value.range().filter(|_| value.values.len() > 1),
                        label,
                    })
                };
                // A failed group interrupts its line; one that was not run does not.
                let points = self
                    .rows
                    .iter()
                    .filter(|row| !self.table.grouping.rows[**row].runs[*group].is_empty())
                    .filter_map(point)
                    .collect();
                curves.push(Curve {
                    label: self.with_kind(&self.table.grouping.names[*group], *metric),
                    color: ColorName::for_series(color),
                    is_dashed: self.table.metrics[*metric].scope
                        == Scope::Kind(OperationKind::Read),
                    points,
                });
            }
        }
        curves
    }

    pub fn across_number(&self, metrics: &[usize]) -> Result<OptionalChart, ChartError> {
        let (grouping, (title, y_axis)) = (self.table.grouping, self.title_and_axis(metrics));
        let across = grouping.across.as_deref().unwrap_or_default();
        let positions =
            Vec::from_iter(self.rows.iter().filter_map(|row| grouping.rows[*row].position));
        let is_geometric = matches!(positions[..], [first, second, .., last] if first > 0.0 && last - first > 1.5 * positions.len() as f64 * (second - first));
        let x_axis = if is_geometric { ChartAxis::log } else { ChartAxis::linear }(
            across,
            AxisQuantity::Plain,
        );
        let x_axis = ChartAxis { ticks: positions, ..x_axis };
        let curves = self.curves(metrics, &|row, _| {
            Some((grouping.rows[row].position?, grouping.rows[row].label.clone()))
        });
        LineChart::from_curves(&format!("{title} by {across}"), x_axis, y_axis, curves)
            .map(some_chart)
    }

    pub fn against_throughput(
        &self,
        metrics: &[usize],
        throughput: usize,
    ) -> Result<OptionalChart, ChartError> {
        let (title, y_axis) = self.title_and_axis(metrics);
        let curves = self.curves(metrics, &|row, group| {
            let rate = self.value(row, group, throughput).typical?;
            Some((
                rate,
                format!(
                    "{} at {}",
                    format_value(&self.table.metrics[throughput], rate),
                    self.table.grouping.rows[row].label
                ),
            ))
        });
        LineChart::from_curves(
            &format!("{title} against throughput"),
            ChartAxis::linear("throughput", AxisQuantity::PerSecond),
            y_axis,
            curves,
        )
        .map(some_chart)
    }

    /// One dot per run. A table with one row gets a line for each group instead.
    pub fn dot_plot(&self, metrics: &[usize]) -> Result<OptionalChart, ChartError> {
        let (grouping, (title, axis)) = (self.table.grouping, self.title_and_axis(metrics));
        let (mut dots, mut lines) = (Vec::new(), Vec::<StripRow>::new());
        for metric in metrics {
            for row in self.rows {
                for (color, group) in self.groups.iter().enumerate() {
                    let label = self.with_kind(
                        if grouping.rows.len() > 1 {
                            &grouping.rows[*row].label
                        } else {
                            &grouping.names[*group]
                        },
                        *metric,
                    );
                    let mut line = lines
                        .pop_if(|last| last.label == label)
                        .unwrap_or(StripRow { label, means: vec![f64::NAN; dots.len()] });
                    line.means.extend(&self.value(*row, *group, *metric).values);
                    dots.resize(
                        line.means.len(),
                        StripClient { label: line.label.clone(), group: color },
                    );
                    lines.push(line);
                }
            }
        }
        lines.iter_mut().for_each(|line| line.means.resize(dots.len(), f64::NAN));
        let groups = self.groups.iter().enumerate().map(|(color, group)| StripClientGroup {
            label: grouping.names[*group].clone(),
            color: ColorName::for_series(color),
        });
        StripChart::new(&format!("{title} (one dot per run)"), axis, groups.collect(), dots, lines)
            .map(|chart| some_chart(chart.with_dot_noun("run")))
    }

    /// The steps of the capacity searches in the first row.
    pub fn capacity_curves(&self, runs: &[&RunView]) -> Result<OptionalChart, ChartError> {
        let curve = |(color, group): (usize, &usize)| {
            let searches = self.table.grouping.rows[self.rows[0]].runs[*group]
                .iter()
                .filter_map(|run| runs[*run].file.capacity.as_ref());
            let steps = searches
                .flat_map(|search| &search.steps)
                .filter(|step| step.p99_us > 0 && step.rate_per_s.is_finite());
            let mut points = Vec::from_iter(steps.map(|step| CurvePoint {
                x: step.rate_per_s,
                y: step.p99_us as f64,
                range: None,
                label: AxisQuantity::PerSecond.format_value(step.rate_per_s),
            }));
            points.sort_by(|a, b| a.x.total_cmp(&b.x).then(a.y.total_cmp(&b.y)));
            Curve {
                label: self.table.grouping.names[*group].clone(),
                color: ColorName::for_series(color),
                is_dashed: false,
                points,
            }
        };
        LineChart::from_curves(
            "p99 latency by rate",
            ChartAxis::linear("requests", AxisQuantity::PerSecond),
            ChartAxis::log("latency", AxisQuantity::Micros),
            self.groups.iter().enumerate().map(curve).collect(),
        )
        .map(some_chart)
    }
}
