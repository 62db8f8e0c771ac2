//! The chart of a capacity search: latency by request rate.

use fwit_analysis::run::view::{CapacityResult, CapacityStep};
use fwit_chart::annotations::{HighlightKind, HighlightedRange, TimeAnnotations};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{Level, LineChart, LineSeries, SeriesStyle};
use fwit_chart::number::AxisQuantity;
use fwit_chart::scene::MarkerShape;
use fwit_plan::plan::threshold::{Threshold, parse_threshold};

use super::value_axis::{extent_of, latency_axis};
use super::{OptionalChart, some_chart};
use crate::run::capacity::format_rate;

/// Keeps the point of the highest rate away from the edge.
const X_AXIS_HEADROOM: f64 = 1.05;

/// Latency by request rate, with the confidence interval of the capacity marked.
pub fn latency_by_rate_chart(capacity: &CapacityResult) -> Result<OptionalChart, ChartError> {
    let mut steps: Vec<CapacityStep> = capacity.steps.clone();
    steps.retain(|step| step.rate_per_s.is_finite() && step.successes_per_s > 0.0);
    steps.sort_by(|a, b| a.rate_per_s.total_cmp(&b.rate_per_s));
    // A repeated rate needs a position of its own.
    for index in 1..steps.len() {
        steps[index].rate_per_s =
            steps[index].rate_per_s.max(steps[index - 1].rate_per_s.next_up());
    }
    if steps.len() < 2 {
        return Ok(None);
    }
    let us = |us: u64| (us > 0).then_some(us as f64);
    let p99_where = |has_passed| {
        steps
            .iter()
            .map(move |step| us(step.p99_us).filter(|_| capacity.has_passed(step) == has_passed))
    };
    let interval = capacity.interval_per_s.map(|[from, to]| HighlightedRange {
        from,
        to,
        row: "Estimate",
        label: format!("{} to {}/s", format_rate(from), format_rate(to)),
        kind: HighlightKind::Shaded,
    });
    let limit = match parse_threshold(&capacity.limit, &[]) {
        Ok(Threshold { statistic, limit, .. }) if statistic.is_latency() => Some(Level {
            value: limit,
            label: format!("limit: {}", capacity.limit),
            is_band: false,
        }),
        _ => None,
    };
    let all_p99 = || steps.iter().map(|step| us(step.p99_us));
    let passed = steps.iter().filter(|step| capacity.has_passed(step)).count();
    let highest_rate = steps.last().map_or(0.0, |step| step.rate_per_s);
    let chart = LineChart::new(
        "p99 latency by rate",
        ChartAxis::linear("requests", AxisQuantity::PerSecond),
        latency_axis(extent_of(all_p99().flatten())),
        steps.iter().map(|step| step.rate_per_s).collect(),
    )?
    .with_styled_series(points("", ColorName::Axis, all_p99()), SeriesStyle::line(0, false))?
    .with_styled_series(
        points(&format!("{passed} passed"), ColorName::Good, p99_where(true)),
        SeriesStyle::scattered(MarkerShape::Circle),
    )?
    .with_styled_series(
        points(&format!("{} failed", steps.len() - passed), ColorName::Bad, p99_where(false)),
        SeriesStyle::scattered(MarkerShape::Cross),
    )?
    .with_x_start(0.0)
    .with_x_end(X_AXIS_HEADROOM * highest_rate)
    .with_y_from_zero(true)
    .with_level(limit)
    .with_annotations(TimeAnnotations { highlights: Vec::from_iter(interval) });
    Ok(some_chart(chart))
}

fn points(label: &str, color: ColorName, values: impl Iterator<Item = Option<f64>>) -> LineSeries {
    LineSeries {
        label: label.into(),
        color,
        y: values.map(|value| value.unwrap_or(f64::NAN)).collect(),
        band: None,
    }
}
