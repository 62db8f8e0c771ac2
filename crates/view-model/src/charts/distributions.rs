//! Charts that compare the latency distributions of several runs: of requests, and of clients.

use std::collections::BTreeMap;

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{RunView, VirtualClientView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::histogram::{BarHeightMode, HistogramChart, HistogramSeries};
use fwit_chart::number::AxisQuantity;
use fwit_chart::strip::{StripChart, StripClient, StripClientGroup, StripRow};

use super::{OptionalChart, some_chart};
use crate::comparison::compared_runs::RunStyle;
use crate::page::view_state::OPERATION_KINDS;

/// The share of each run's requests by cluster latency.
pub fn comparison_histogram(
    runs: &[&RunView],
    styles: &[RunStyle],
) -> Result<OptionalChart, ChartError> {
    let histograms = || {
        let totals = runs.iter().map(|run| run.histograms.iter().find(|h| h.op.is_none()));
        totals.zip(styles).filter_map(|(histogram, style)| Some((histogram?, style)))
    };
    // All runs have their edges on one logarithmic grid.
    let Some(step) =
        histograms().find_map(|(h, _)| Some((h.edges_us.get(1)? / h.edges_us.first()?).ln()))
    else {
        return Ok(None);
    };
    let grid_index = |edge: &f64| (edge.ln() / step).round() as i64;
    let indices = || histograms().flat_map(|(h, _)| h.edges_us.iter().map(grid_index));
    let (first, last) = (indices().min().unwrap_or_default(), indices().max().unwrap_or_default());
    let series = distinct_styles(styles)
        .into_iter()
        .filter(|style| histograms().any(|(_, other)| other == *style))
        .map(|style| {
            let mut counts = BTreeMap::<i64, u64>::new();
            for (edge, count) in histograms()
                .filter(|(_, other)| *other == style)
                .flat_map(|(h, _)| h.edges_us.iter().zip(&h.counts))
            {
                *counts.entry(grid_index(edge)).or_default() += count;
            }
            let counts = (first..last).map(|index| counts.get(&index).copied().unwrap_or_default());
            HistogramSeries {
                label: style.name.clone(),
                color: style.color(),
                counts: counts.collect(),
            }
        });
    let edges = (first..=last).map(|index| (index as f64 * step).exp()).collect();
    let axis = ChartAxis::log("latency", AxisQuantity::Micros);
    HistogramChart::new(
        "Latency distribution",
        axis,
        edges,
        series.collect(),
        BarHeightMode::Fraction,
    )
    .map(some_chart)
}

/// One dot per client at its mean latency, with a row for each run's reads and one for its writes.
/// Groups of fast and slow clients appear as separate clusters. Returns the number of rows too.
pub fn comparison_client_chart(
    runs: &[&RunView],
    styles: &[RunStyle],
    selection: &RunSelection,
) -> (Result<OptionalChart, ChartError>, usize) {
    let is_selected =
        |client: &&VirtualClientView| selection.includes_node(client.sticky_or_home_node());
    let groups = distinct_styles(styles);
    let clients: Vec<(usize, &RunView, &VirtualClientView)> = styles
        .iter()
        .filter_map(|style| groups.iter().position(|group| *group == style))
        .zip(runs)
        .flat_map(|(index, run)| {
            run.clients.iter().filter(is_selected).map(move |client| (index, *run, client))
        })
        .collect();
    let mut rows = Vec::new();
    for (kind, kind_name) in OPERATION_KINDS {
        for (row_run, style) in groups.iter().enumerate() {
            let mean_us = |(index, run, client): &(usize, &RunView, &VirtualClientView)| {
                let ops = run.ops.iter().zip(&client.ops).filter(|((name, op_kind), _)| {
                    *index == row_run
                        && *op_kind == kind
                        && selection.includes_operation(name, kind)
                });
                let (sum_us, count) = ops.fold((0.0, 0.0), |(sum_us, count), (_, op)| {
                    (sum_us + op.mean_us * op.count as f64, count + op.count as f64)
                });
                if count > 0.0 { sum_us / count } else { f64::NAN }
            };
            let means: Vec<f64> = clients.iter().map(mean_us).collect();
            if means.iter().any(|mean| mean.is_finite()) {
                rows.push(StripRow {
                    label: if groups.len() > 1 {
                        format!("{kind_name}, {}", style.name)
                    } else {
                        kind_name.into()
                    },
                    means,
                });
            }
        }
    }
    let row_count = rows.len();
    if rows.is_empty() {
        return (Ok(None), 0);
    }
    let groups = groups
        .iter()
        .map(|style| StripClientGroup { label: style.name.clone(), color: style.color() });
    let clients = clients.iter().map(|(index, _, client)| StripClient {
        label: format!("{} on {}", client.name, client.sticky_or_home_node()),
        group: *index,
    });
    let axis = ChartAxis::log("mean latency", AxisQuantity::Micros);
    let chart = StripChart::new(
        "Fast and slow clients (one dot each)",
        axis,
        groups.collect(),
        clients.collect(),
        rows,
    );
    (chart.map(some_chart), row_count)
}

/// Repeats have the same style, and follow each other.
fn distinct_styles(styles: &[RunStyle]) -> Vec<&RunStyle> {
    let mut distinct = Vec::from_iter(styles);
    distinct.dedup();
    distinct
}
