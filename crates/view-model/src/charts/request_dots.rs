//! The chart with one dot for each sampled request, coloured by groups.

use fwit_analysis::run::explain::groups::group_index;
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::number::AxisQuantity;
use fwit_chart::plot::Plot;
use fwit_chart::scatter::{Dot, DotSeries, scatter_plot};
use fwit_chart::scene::MarkerShape;
use fwit_quantities::units::Micros;
use fwit_run_file::explanation::{RequestGroup, Term};
use fwit_run_file::sampled_requests::SampledRequest;

use crate::wording::explanation::{describe_test, group_name, naming_terms};

/// The indexes of series. They leave the first two to compared runs.
const GROUP_COLORS: [usize; 4] = [4, 3, 5, 2];
const GREY: usize = 8;

/// A request with its index in the run's sample.
pub(crate) type Numbered<'a> = (usize, &'a SampledRequest);

/// The last of several groups is grey, because the ones that matter come first.
pub(crate) fn group_color(index: usize, count: usize) -> usize {
    GROUP_COLORS.get(index).copied().filter(|_| index + 1 < count).unwrap_or(GREY)
}

pub(crate) fn position_of(request: &SampledRequest) -> [f64; 2] {
    [request.at_us as f64 / 1e6, request.took_us.max(1) as f64]
}

pub(crate) struct RequestDots<'a> {
    pub title: &'a str,
    pub requests: &'a [Numbered<'a>],
    pub groups: &'a [RequestGroup],
    pub time_axis: ChartAxis,
    /// Since the start of the run.
    pub range_s: [f64; 2],
    pub opened: Option<usize>,
}

impl RequestDots<'_> {
    pub fn plot(self) -> Plot {
        let series = self.series();
        let RequestDots { title, requests, time_axis, range_s, opened, .. } = self;
        let origin_s = time_axis.origin;
        let requests =
            Vec::from_iter(requests.iter().map(|(id, it)| {
                (*id, position_of(it), it.op.clone(), it.node.clone(), it.outcome)
            }));
        let describe = move |id: usize| {
            let Some((_, [at_s, us], op, node, outcome)) =
                requests.get(requests.partition_point(|it| it.0 < id))
            else {
                return Default::default();
            };
            let values = [
                ("latency", &*Micros(*us as u64).to_string()),
                ("operation", op),
                ("node", node),
                ("outcome", outcome.label()),
            ]
            .map(|(label, value)| (label.to_owned(), value.to_owned()));
            (format!("{:.3} s", at_s - origin_s), values.into())
        };
        let axes = [time_axis, ChartAxis::log("latency", AxisQuantity::Micros)];
        scatter_plot(title, axes, range_s, series, opened, describe)
    }

    /// One for each group, and one for the failed requests.
    fn series(&self) -> Vec<DotSeries> {
        let new = |label: String, short_label: String, color, marker| DotSeries {
            label,
            short_label,
            color,
            marker,
            dots: Vec::new(),
        };
        let named = self.groups.iter().filter(|group| !group.condition.is_empty());
        let conditions = Vec::from_iter(named.map(|group| group.condition.clone()));
        let of_group = |(index, condition): (usize, &Vec<Term>)| {
            let values =
                Vec::from_iter(naming_terms(condition).map(|term| describe_test(&term.test)));
            let color = ColorName::for_series(group_color(index, self.groups.len()));
            new(
                group_name(condition),
                values.join(", "),
                color,
                MarkerShape::for_series((index + 1) % self.groups.len()),
            )
        };
        let mut series = Vec::from_iter(conditions.iter().enumerate().map(of_group));
        let others = if series.is_empty() { "successful" } else { "other" };
        series.push(new(
            others.into(),
            others.into(),
            ColorName::for_series(GREY),
            MarkerShape::Circle,
        ));
        series.push(new("failed".into(), "failed".into(), ColorName::Bad, MarkerShape::Cross));
        for (id, request) in self.requests {
            let index = if request.outcome.is_error() {
                conditions.len() + 1
            } else {
                group_index(request, &conditions)
            };
            let [x, y] = position_of(request);
            series[index].dots.push(Dot { x, y, weight: request.weight, id: *id });
        }
        series.retain(|series| !series.dots.is_empty());
        series
    }
}
