//! The charts of an experiment, with one curve for each variant.

use std::sync::Arc;

use fwit_analysis::experiment::view::{ExperimentView, PeriodView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{Curve, CurvePoint, LineChart};
use fwit_chart::number::AxisQuantity;
use fwit_chart::percentile::{PercentileChart, PercentileCurve, max_reliable_rank};

use crate::charts::OptionalChart;
use crate::charts::percentiles::MIN_TAIL_SAMPLES;
use crate::comparison::compared_runs::RunStyle;

pub fn variant_styles(view: &ExperimentView) -> Vec<RunStyle> {
    RunStyle::for_names(&Vec::from_iter(view.variants.iter().map(|variant| variant.name.clone())))
}

/// One line for each variant, with a point for each of its included periods.
pub fn pairs_chart(
    view: &ExperimentView,
    title: &str,
    y_axis: ChartAxis,
    value_of: &dyn Fn(&PeriodView) -> Option<f64>,
) -> Result<OptionalChart, ChartError> {
    let point = |period: &PeriodView| {
        let x = f64::from(period.pair + 1);
        let label = format!("pair {}", period.pair + 1);
        CurvePoint { x, y: value_of(period).unwrap_or(f64::NAN), range: None, label }
    };
    let curves = Vec::from_iter((0..).zip(variant_styles(view)).map(|(variant, style)| {
        let periods = view
            .periods
            .iter()
            .filter(|period| period.variant == variant && period.excluded.is_none());
        let mut points = Vec::from_iter(periods.map(point));
        points.sort_by(|a, b| a.x.total_cmp(&b.x));
        Curve { color: style.color(), label: style.name, is_dashed: false, points }
    }));
    let mut ticks = Vec::from_iter(
        curves
            .iter()
            .flat_map(|curve| &curve.points)
            .filter(|point| point.y.is_finite())
            .map(|point| point.x),
    );
    ticks.sort_by(f64::total_cmp);
    ticks.dedup();
    if ticks.is_empty() {
        return Ok(None);
    }
    let x_axis = ChartAxis { ticks, ..ChartAxis::linear("pairs", AxisQuantity::Count) };
    let chart = LineChart::from_curves(&format!("{title}, pair by pair"), x_axis, y_axis, curves)?;
    Ok(Some(Arc::new(chart)))
}

/// Latency by percentile, with one curve per variant: the centre of the percentiles of its periods,
/// and the interval of that centre.
pub fn variant_percentile_chart(
    view: &ExperimentView,
    operation_group: &str,
) -> Result<OptionalChart, ChartError> {
    let styles = variant_styles(view);
    let mut curves = Vec::new();
    for curve in view.curves.iter().filter(|curve| curve.group == operation_group) {
        let style = styles.get(curve.variant as usize);
        let column = |index: usize| {
            Vec::from_iter(curve.points.iter().filter_map(|point| point.get(index).copied()))
        };
        let [ranks, values, lows, highs]: [Vec<f64>; 4] = std::array::from_fn(column);
        let has_band = lows.iter().chain(&highs).all(|value| value.is_finite());
        curves.push(PercentileCurve {
            label: style.map(|style| style.name.clone()).unwrap_or_default(),
            color: style.map_or(ColorName::Text, RunStyle::color),
            ranks,
            values,
            band: has_band.then_some([lows, highs]),
            style_index: None,
            max_reliable_rank: max_reliable_rank(curve.count, MIN_TAIL_SAMPLES),
        });
    }
    if curves.is_empty() {
        return Ok(None);
    }
    let title = format!("Latency by percentile, typical period, {operation_group}");
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    Ok(Some(Arc::new(PercentileChart::new(&title, axis, curves)?)))
}
