//! Builds the enlarged chart that the reader has chosen.

use std::sync::Arc;

use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, LineSeries, SeriesStyle};
use fwit_chart::line_decorations::NeutralBand;
use fwit_chart::number::AxisQuantity;
use fwit_chart::plot::Plot;
use fwit_chart::readout::{LegendEntry, LegendSymbol};
use fwit_chart::scale::ScaleKind;
use fwit_chart::scene::DashPattern;
use fwit_quantities::sides::Sides;

use super::details::Details;
use super::{
    ChangeLimits, ExploredQuantity, ExploredSide, PercentileWindows, Reading, Samples, SideSamples,
    TimeExplorer, values_of,
};
use crate::charts::value_axis::{extent_of, latency_axis};
use crate::page::view_state::{EnlargedView, percentile_label};

/// The least range of a chart of changes whose noise is unknown.
const DEFAULT_CHANGE_EXTENT: [f64; 2] = [-0.05, 0.05];

#[derive(Clone)]
pub struct ExploredChart {
    pub chart: Arc<Plot>,
    /// Explain its dashes and bands.
    pub keys: Vec<LegendEntry>,
    pub offers_difference: bool,
    pub shows_difference: bool,
    pub is_log: bool,
}

impl std::fmt::Debug for ExploredChart {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ExploredChart").field("keys", &self.keys).finish_non_exhaustive()
    }
}

pub fn explore(
    explorer: &Arc<TimeExplorer>,
    view: &EnlargedView,
) -> Result<ExploredChart, ChartError> {
    let samples = Samples::new(explorer);
    let limits = ChangeLimits::new(explorer, &samples);
    let shows_difference = view.shows_difference && explorer.has_change();
    let is_latency = matches!(explorer.quantity, ExploredQuantity::Latency { .. });
    let typical_extent = extent_of(samples.sides.iter().flat_map(|side| values_of(&side.typical)));
    let suggests_log = is_latency && latency_axis(typical_extent).kind == ScaleKind::Log;
    let is_log = !shows_difference && view.is_log.unwrap_or(suggests_log);
    let (lines, y_caption) = match shows_difference {
        true if is_latency => (change_lines(explorer, &samples, limits)?, "slower"),
        true => (change_lines(explorer, &samples, limits)?, "higher"),
        false => (value_lines(explorer, &samples, is_log)?, ""),
    };
    let keys = list_keys(explorer, &samples, shows_difference.then_some(limits));
    let details = Details { explorer: explorer.clone(), samples, limits, shows_difference };
    let chart = Plot::from(lines).with_range_details(y_caption, Box::new(details));
    Ok(ExploredChart {
        chart: Arc::new(chart),
        keys,
        offers_difference: explorer.has_change(),
        shows_difference,
        is_log,
    })
}

fn empty_chart(
    explorer: &TimeExplorer,
    title: &str,
    y_axis: ChartAxis,
) -> Result<LineChart, ChartError> {
    let [start, end] = explorer.x_domain;
    let chart =
        LineChart::over_periods(title, explorer.x_axis.clone(), y_axis, explorer.periods.clone())?;
    Ok(chart.with_x_start(start).with_x_end(end).with_annotations(explorer.annotations.clone()))
}

fn value_lines(
    explorer: &TimeExplorer,
    samples: &Samples,
    is_log: bool,
) -> Result<LineChart, ChartError> {
    let new_axis = if is_log { ChartAxis::log } else { ChartAxis::linear };
    let y_axis = match explorer.quantity {
        ExploredQuantity::Latency { .. } => new_axis("latency", AxisQuantity::Micros),
        _ => new_axis("requests", AxisQuantity::PerSecond),
    };
    let mut chart = empty_chart(explorer, explorer.title, y_axis)?;
    for (side, values) in explorer.sides.iter().zip(&samples.sides) {
        for SideLine { series, is_dashed } in side_lines(side, values) {
            chart =
                chart.with_styled_series(series, SeriesStyle::line(side.line_style, is_dashed))?;
        }
    }
    // A log axis would otherwise begin at the lowest median, and cut off half of a distribution.
    let whole =
        samples.sides.iter().filter_map(|side| side.histogram_of(0..explorer.periods.len()));
    let low_ends =
        whole.filter_map(|histogram| Some(histogram.value_at_quantile(0.01)?.max(1) as f64));
    Ok(chart.with_y_extent(extent_of(low_ends)).with_y_from_zero(true))
}

struct SideLine {
    series: LineSeries,
    is_dashed: bool,
}

/// One line, or one for each group of clients. The first has the band.
fn side_lines(side: &ExploredSide, values: &SideSamples) -> Vec<SideLine> {
    let with_band = |label: String, y: Arc<[f64]>| {
        let band = (!values.tail.is_empty()).then(|| band_up_to(&y, &values.tail));
        LineSeries { label, color: side.color, y, band }
    };
    if !side.has_groups() {
        let series = with_band(side.label.clone(), values_of(&values.typical).collect());
        return vec![SideLine { series, is_dashed: side.is_dashed }];
    }
    let lines = side.client_medians.iter().enumerate().map(|(index, group)| {
        let label = format!("{}, {}", side.label, group.label);
        let series = with_band(label, group.by_period_us[..].into());
        let band = series.band.filter(|_| index == 0);
        SideLine { series: LineSeries { band, ..series }, is_dashed: index > 0 }
    });
    lines.collect()
}

/// Both edges have the same gaps. A window's tail may be below the median of one of its periods.
fn band_up_to(line: &[f64], tail: &[Option<Reading>]) -> [Arc<[f64]>; 2] {
    let mut lower = Vec::new();
    let mut upper = Vec::new();
    for (&low, high) in line.iter().zip(values_of(tail)) {
        let is_gap = !low.is_finite() || !high.is_finite();
        lower.push(if is_gap { f64::NAN } else { low });
        upper.push(if is_gap { f64::NAN } else { high.max(low) });
    }
    [lower.into(), upper.into()]
}

fn change_lines(
    explorer: &TimeExplorer,
    samples: &Samples,
    limits: ChangeLimits,
) -> Result<LineChart, ChartError> {
    let title = format!("{}: change", explorer.title);
    let mut chart =
        empty_chart(explorer, &title, ChartAxis::linear("change", AxisQuantity::Change))?;
    let [baseline, candidate] = &samples.sides[..] else { return Ok(chart) };
    let series = |label: String, values: Sides<Vec<f64>>| {
        let pairs = values.baseline.into_iter().zip(values.candidate);
        let changes = pairs.map(|(before, after)| after / before - 1.0);
        let y = changes.map(|change| if change.is_finite() { change } else { f64::NAN }).collect();
        LineSeries { label, color: ColorName::Muted, y, band: None }
    };
    let sides = Sides::new(baseline, candidate);
    let mut band = NeutralBand { limits: Vec::new(), ..limits.to_band() };
    for (index, (label, values)) in typical_values(explorer, sides).into_iter().enumerate() {
        chart = chart.with_styled_series(series(label, values), SeriesStyle::line(index, false))?;
        band.limits.extend(limits.typical);
    }
    if let Some(windows) = samples.tail {
        let values = sides.map(|side| values_of(&side.tail).collect());
        let tail = series(percentile_label(windows.percentile), values);
        chart = chart.with_styled_series(tail, SeriesStyle::line(0, true))?;
        band.limits.extend(limits.tail);
    }
    let extent = limits.typical.unwrap_or(DEFAULT_CHANGE_EXTENT);
    Ok(chart.with_neutral_band(Some(band)).with_y_extent(Some(extent)))
}

/// The rates or the medians of both sides, with their label. Groups of clients have their own. A side
/// without groups has the same for each.
fn typical_values(
    explorer: &TimeExplorer,
    samples: Sides<&SideSamples>,
) -> Vec<(String, Sides<Vec<f64>>)> {
    let of_all = samples.map(|side| Vec::from_iter(values_of(&side.typical)));
    let Some(grouped) = explorer.sides.iter().find(|side| side.has_groups()) else {
        let is_rate = explorer.quantity == ExploredQuantity::Throughput;
        return vec![(if is_rate { "throughput" } else { "p50" }.into(), of_all)];
    };
    let of_group = |label: &str| {
        let sides = Sides::new(&explorer.sides[0], &explorer.sides[1]).zip(of_all.clone());
        let values = sides.map(|(side, of_all)| {
            let own = side.client_medians.iter().find(|group| group.label == label);
            own.map(|own| own.by_period_us.clone()).or((!side.has_groups()).then_some(of_all))
        });
        Some((format!("p50, began {label}"), values.transpose()?))
    };
    grouped.client_medians.iter().filter_map(|group| of_group(&group.label)).collect()
}

/// `p99`, or `p99 per 6 s` if several periods share a value.
fn label_of(windows: PercentileWindows, explorer: &TimeExplorer) -> String {
    let name = percentile_label(windows.percentile);
    if windows.length == 1 {
        return name;
    }
    let [start, end] = explorer.periods[0];
    let length_s = (end - start) * windows.length as f64;
    format!("{name} per {}", AxisQuantity::Elapsed.format_value(length_s))
}

/// `limits` are those of a chart of changes.
fn list_keys(
    explorer: &TimeExplorer,
    samples: &Samples,
    limits: Option<ChangeLimits>,
) -> Vec<LegendEntry> {
    let key = |label: String, symbol| {
        let color = if symbol == LegendSymbol::Patch { ColorName::Axis } else { ColorName::Muted };
        LegendEntry { label, color, symbol, series: None }
    };
    let is_latency = matches!(explorer.quantity, ExploredQuantity::Latency { .. });
    let mut keys =
        Vec::from_iter(is_latency.then(|| {
            key(label_of(samples.median, explorer), LegendSymbol::Line(DashPattern::Solid))
        }));
    if let Some(windows) = samples.tail {
        let name = label_of(windows, explorer);
        keys.push(match limits {
            Some(_) => key(name, LegendSymbol::Line(DashPattern::Dashed)),
            None => key(format!("up to {name}"), LegendSymbol::Patch),
        });
    }
    if let Some(limits) = limits {
        keys.push(match limits.typical {
            Some(_) if explorer.delay_us > 0.0 => {
                key("within noise or client-side delay".into(), LegendSymbol::Patch)
            }
            Some(_) => key("within noise".into(), LegendSymbol::Patch),
            None => key("not judged".into(), LegendSymbol::Line(DashPattern::Solid)),
        });
    }
    keys
}
