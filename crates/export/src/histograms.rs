//! Merges the latency histograms of a run file by operation or node.

use std::collections::BTreeMap;

use fwit_quantities::sample::Measure;
use fwit_run_file::format::RunFile;
use fwit_stats::histogram::new_latency_histogram;
use hdrhistogram::Histogram;

/// The latencies of the successful requests of some operations and nodes.
#[derive(Clone, Debug)]
pub(crate) struct MergedLatencies {
    /// Number of successful requests by latency, µs.
    pub(crate) histogram: Histogram<u64>,
    /// Sum of all latencies, µs: from the file's means, which are more exact than buckets.
    pub(crate) sum_us: f64,
    /// The longest latency, µs, from the file.
    pub(crate) max_us: u64,
}

impl Default for MergedLatencies {
    fn default() -> MergedLatencies {
        MergedLatencies { histogram: new_latency_histogram(), sum_us: 0.0, max_us: 0 }
    }
}

/// Merges the latencies of one measure, grouped by `key(operation, node)`. Entries whose key is
/// `None` are excluded.
pub(crate) fn merge_latencies_by_key<K: Ord>(
    file: &RunFile,
    measure: Measure,
    key: impl Fn(&str, &str) -> Option<K>,
) -> BTreeMap<K, MergedLatencies> {
    let mut out = BTreeMap::new();
    let all = file.latency.iter().flat_map(|entry| {
        let matching = entry.histograms().find(|(known_measure, _)| *known_measure == measure);
        matching.map(|(_, latencies)| (entry, latencies))
    });
    for (entry, latencies) in all {
        let Some(key) = key(&entry.op, &entry.node) else { continue };
        let (mean_us, max_us) = if measure == entry.measure {
            (entry.mean_us, entry.max_us)
        } else {
            let times = latencies.to_histogram();
            (times.mean(), times.max())
        };
        let sum: &mut MergedLatencies = out.entry(key).or_default();
        latencies.add_to(&mut sum.histogram);
        if mean_us.is_finite() {
            sum.sum_us += mean_us * latencies.count() as f64;
        }
        sum.max_us = sum.max_us.max(max_us);
    }
    out
}
