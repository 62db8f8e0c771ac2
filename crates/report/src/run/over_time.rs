//! Converts the seconds of a run's file for display: by node, and as a heat map.

use std::collections::BTreeMap;

use super::log_bins::{BINS_A_DECADE, log_bin};
use super::view::{HeatMap, NodeSeries};
use fwit_run::wire::RunFile;
use fwit_stats::sparse::{Sparse, bucket_range};

/// Most columns of a heat map.
const HEAT_COLUMNS: usize = 300;

/// The seconds of each node that was asked, in the order of the file's nodes.
pub(super) fn by_node(file: &RunFile) -> Vec<NodeSeries> {
    let seconds = &file.series.seconds;
    let mut all: BTreeMap<&str, Vec<[u32; 3]>> = BTreeMap::new();
    for (i, second) in seconds.iter().enumerate() {
        for (node, counts) in &second.nodes {
            let list = all.entry(node).or_insert_with(|| vec![[0; 3]; seconds.len()]);
            if let Some(place) = list.get_mut(i) {
                *place = *counts;
            }
        }
    }
    let known = file.nodes.iter().filter_map(|n| {
        let seconds = all.remove(n.name.as_str())?;
        Some(NodeSeries { node: n.name.clone(), seconds })
    });
    known.collect()
}

/// A heat map of latencies over time. `times` are those of each second.
pub(super) fn heat(file: &RunFile, times: &[Sparse]) -> HeatMap {
    let seconds = || file.series.seconds.iter().map(|second| second.t_s as usize);
    let length = seconds().map(|t_s| t_s + 1).max().unwrap_or_default().min(90_000);
    let column_s = length.div_ceil(HEAT_COLUMNS).max(1);
    // Other tools give a latency of 0 to requests that were never sent.
    let sent = |(bucket, _): &&(_, u32)| bucket_range(*bucket).0 > 1;
    let ends =
        times.iter().flat_map(|t| [t.cells().iter().find(sent), t.cells().last().filter(sent)]);
    let ends = ends.flatten().map(|(bucket, _)| *bucket);
    let (Some(lowest), Some(highest)) = (ends.clone().min(), ends.max()) else {
        return HeatMap::default();
    };
    // Logarithms are slow, so they are computed once per bucket, not once per cell.
    let bin = |bucket| {
        let (low, width) = bucket_range(bucket);
        log_bin(low as f64 + width as f64 / 2.0)
    };
    let (first, last) = (bin(lowest), bin(highest));
    let row_of: Vec<usize> =
        (lowest..=highest).map(|bucket| (bin(bucket) - first) as usize).collect();
    let rows = (last - first + 1) as usize;
    let mut counts = vec![0_u32; rows * length.div_ceil(column_s)];
    for (t_s, latencies) in seconds().zip(times) {
        for (bucket, count) in latencies.cells().iter().filter(sent) {
            let row = row_of.get(usize::from(bucket - lowest)).copied().unwrap_or_default();
            if let Some(cell) = counts.get_mut(t_s / column_s * rows + row) {
                *cell = cell.saturating_add(*count);
            }
        }
    }
    let edges_us = (first..=last + 1).map(|b| 10_f64.powf(b as f64 / BINS_A_DECADE)).collect();
    HeatMap { column_s: column_s as u32, edges_us, counts }
}
