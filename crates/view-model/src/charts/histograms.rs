//! Histograms of latency.

use std::collections::BTreeMap;

use fwit_analysis::run::view::{LogHistogram, RunView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::histogram::{BarHeightMode, HistogramChart, HistogramSeries, ValueMark};
use fwit_chart::number::AxisQuantity;

use super::distributions::distinct_styles;
use super::{OptionalChart, some_chart};
use crate::comparison::compared_runs::RunStyle;

/// The distribution of latencies, with its modes.
pub fn latency_histogram(run: &RunView) -> Result<OptionalChart, ChartError> {
    let title = "Latency distribution";
    let color = RunStyle::for_run(run).color();
    let Some(h) = run.histograms.iter().find(|h| h.op.is_none()) else { return Ok(None) };
    if h.counts.iter().all(|c| *c == 0) {
        return Ok(None);
    }
    let label = "requests".into();
    let spreads = vec![HistogramSeries { label, color, counts: h.counts.clone() }];
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    let chart =
        HistogramChart::new(title, axis, h.edges_us.clone(), spreads, BarHeightMode::Count)?;
    let mark = |bin: &u32| {
        let bin = *bin as usize;
        let at = (h.edges_us.get(bin)? * h.edges_us.get(bin + 1)?).sqrt();
        Some(ValueMark {
            value: at,
            label: format!("peak ≈{}", AxisQuantity::Micros.format_value(at)),
            color: ColorName::Text,
        })
    };
    let marks = h.modes.iter().filter_map(mark);
    Ok(some_chart(marks.fold(chart, HistogramChart::with_mark)))
}

/// The share of each run's requests by cluster latency.
pub fn comparison_histogram(
    runs: &[&RunView],
    styles: &[RunStyle],
) -> Result<OptionalChart, ChartError> {
    let mut histograms = Vec::new();
    for (run, style) in runs.iter().zip(styles) {
        let total = run.histograms.iter().find(|histogram| histogram.op.is_none());
        histograms.extend(total.map(|histogram| (histogram, style)));
    }
    // All runs have their edges on one logarithmic grid.
    let Some(log_step) = histograms.iter().find_map(|(histogram, _)| log_step_of(histogram)) else {
        return Ok(None);
    };
    let grid_index = |edge_us: &f64| (edge_us.ln() / log_step).round() as i64;
    let indices = histograms.iter().flat_map(|(histogram, _)| &histogram.edges_us).map(grid_index);
    let first = indices.clone().min().unwrap_or_default();
    let last = indices.max().unwrap_or_default();
    let mut series = Vec::new();
    for style in distinct_styles(styles) {
        let repeats = Vec::from_iter(histograms.iter().filter(|(_, other)| *other == style));
        if repeats.is_empty() {
            continue;
        }
        let mut by_index = BTreeMap::<i64, u64>::new();
        for (edge_us, count) in repeats
            .iter()
            .flat_map(|(histogram, _)| histogram.edges_us.iter().zip(&histogram.counts))
        {
            *by_index.entry(grid_index(edge_us)).or_default() += count;
        }
        let counts =
            (first..last).map(|index| by_index.get(&index).copied().unwrap_or_default()).collect();
        series.push(HistogramSeries { label: style.name.clone(), color: style.color(), counts });
    }
    let edges_us = (first..=last).map(|index| (index as f64 * log_step).exp()).collect();
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    HistogramChart::new("Latency distribution", axis, edges_us, series, BarHeightMode::Fraction)
        .map(some_chart)
}

fn log_step_of(histogram: &LogHistogram) -> Option<f64> {
    Some((histogram.edges_us.get(1)? / histogram.edges_us.first()?).ln())
}
