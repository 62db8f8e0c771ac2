//! The shift function chart, and confidence bands for percentile curves.

use std::sync::Arc;

use crate::charts::OptionalChart;
use crate::comparison::compared_runs::RunStyle;
use fwit_analysis::run::compare::PercentileRatio;
use fwit_analysis::run::intervals::{INTERVAL_QUANTILES, RunIntervalEstimates};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::number::AxisQuantity;
use fwit_chart::percentile::{PercentileChart, PercentileCurve};

/// The difference between each series and `reference` at every percentile: one curve of relative
/// changes per series, with its band. 0 is no change. Series without points are left out.
pub fn comparison_shift_chart(
    reference: &str,
    series: &[(RunStyle, Vec<PercentileRatio>)],
) -> Result<OptionalChart, ChartError> {
    let (mut curves, mut line_styles) = (Vec::new(), Vec::new());
    let (mut first, mut last) = (f64::INFINITY, 0.0_f64);
    for (style, points) in series.iter().filter(|s| !s.1.is_empty()) {
        line_styles.push(style.line_style);
        let list = |value_of: fn(&PercentileRatio) -> f64| {
            points.iter().map(value_of).collect::<Vec<f64>>()
        };
        let ranks = list(|s| s.p);
        first = ranks.first().map_or(first, |p| first.min(*p));
        last = ranks.last().map_or(last, |p| last.max(*p));
        curves.push(PercentileCurve {
            label: style.name.clone(),
            color: style.color(),
            ranks,
            values: list(|s| s.ratio - 1.0),
            band: Some([list(|s| s.interval[0] - 1.0), list(|s| s.interval[1] - 1.0)]),
            max_reliable_rank: 1.0,
        });
    }
    if curves.is_empty() || last <= first {
        return Ok(None);
    }
    curves.push(PercentileCurve {
        label: format!("{reference} (no change)"),
        color: ColorName::Muted,
        ranks: vec![first, last],
        values: vec![0.0, 0.0],
        band: None,
        max_reliable_rank: 1.0,
    });
    let title = format!("Shift function: latency against {reference}, by percentile");
    let axis = ChartAxis::linear("change", AxisQuantity::Change);
    Ok(Some(Arc::new(PercentileChart::new(&title, axis, curves)?.with_style_indices(line_styles))))
}

/// The lower and upper edge of a curve's confidence band. Between percentiles that have a
/// confidence interval, the band is interpolated log-linearly.
pub fn confidence_band(ranks: &[f64], values: &[f64], run: &RunIntervalEstimates) -> [Vec<f64>; 2] {
    let known: Vec<(f64, f64, f64)> = INTERVAL_QUANTILES
        .iter()
        .zip(&run.at)
        .filter_map(|(p, s)| {
            s.filter(|s| s.value > 0.0).map(|s| (*p, s.low / s.value, s.high / s.value))
        })
        .collect();
    let mut out = [Vec::with_capacity(ranks.len()), Vec::with_capacity(ranks.len())];
    for (p, value) in ranks.iter().zip(values) {
        let after = known.partition_point(|k| k.0 < *p);
        let (low, high) = match (after.checked_sub(1).and_then(|i| known.get(i)), known.get(after))
        {
            (Some(a), Some(b)) => {
                let t = (p - a.0) / (b.0 - a.0);
                (a.1.powf(1.0 - t) * b.1.powf(t), a.2.powf(1.0 - t) * b.2.powf(t))
            }
            (None, Some(b)) if b.0 <= *p => (b.1, b.2),
            _ => (f64::NAN, f64::NAN),
        };
        // The curve has steps, but the band is smooth. The band is widened to include the curve.
        out[0].push((value * low).min(*value));
        out[1].push((value * high).max(*value));
        if low.is_nan() {
            out.iter_mut().for_each(|side| {
                side.pop();
                side.push(f64::NAN);
            });
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::intervals::IntervalEstimate;

    #[test]
    fn shift_chart_has_one_curve_per_run_and_a_zero_line() {
        let point =
            |p, ratio: f64| PercentileRatio { p, ratio, interval: [ratio * 0.9, ratio * 1.1] };
        let series = [
            (RunStyle::default_for_index(0), vec![]),
            (
                RunStyle::default_for_index(1),
                vec![point(0.1, 0.8), point(0.5, 0.9), point(0.99, 1.2)],
            ),
        ];
        let chart = comparison_shift_chart("A", &series).unwrap().unwrap();
        let legend: Vec<String> = chart.legend().into_iter().map(|e| e.label).collect();
        assert_eq!(legend, ["B", "A (no change)"]);
        assert!(
            chart.summary_text().contains("B: \u{2212}10.0 % at 50%"),
            "{}",
            chart.summary_text()
        );
        assert!(comparison_shift_chart("A", &series[..1]).unwrap().is_none());
    }

    #[test]
    fn band_exists_only_between_known_percentiles() {
        let at = INTERVAL_QUANTILES.iter().map(|p| {
            (*p <= 0.9).then_some(IntervalEstimate { value: 100.0, low: 80.0, high: 125.0 })
        });
        let run = RunIntervalEstimates { at: at.collect(), ..RunIntervalEstimates::default() };
        let [low, high] =
            confidence_band(&[0.01, 0.1, 0.45, 0.9, 0.99], &[10.0, 10.0, 50.0, 90.0, 200.0], &run);
        assert!(low[0].is_nan() && high[4].is_nan());
        assert!(
            (low[2] - 40.0).abs() < 1e-9
                && (high[3] - 112.5).abs() < 1e-9
                && (low[1] - 8.0).abs() < 1e-9
        );
    }
}
