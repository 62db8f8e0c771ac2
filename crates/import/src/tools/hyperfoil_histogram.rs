//! Reconstructs single latencies from the wide buckets of Hyperfoil's histogram.

use serde::Deserialize;

use crate::draft::{OpNodeIndex, RunDraft};
use crate::units::nanos_to_micros;

/// Largest accepted number of requests.
pub(super) const MAX_COUNT: i64 = 1_000_000_000_000;

/// Number of values over which the requests of a histogram bucket are spread.
const SLICES_PER_BUCKET: u64 = 20;

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct PercentileBucket {
    from: f64,
    to: f64,
    percentile: f64,
    count: i64,
}

/// A valid bucket of the histogram.
struct HistogramStep {
    upper_us: u64,
    width_us: u64,
    /// At least 1.
    count: u64,
}

/// Adds the requests of each histogram bucket: one at its upper bound, and the rest spread evenly
/// below it. The depth of the spread is derived from the mean, so that the mean and the percentiles
/// at bucket bounds match the file.
pub(super) fn add_histogram_latencies(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    buckets: &[PercentileBucket],
    mean_ns: f64,
) {
    let mut steps = Vec::new();
    for bucket in buckets.iter().filter(|b| b.count != 0) {
        let count = (1..=MAX_COUNT).contains(&bucket.count).then_some(bucket.count as u64);
        let (Some(to), Some(from), Some(count)) =
            (nanos_to_micros(bucket.to), nanos_to_micros(bucket.from), count)
        else {
            draft.warn_of_loss("Invalid histogram buckets were left out.");
            continue;
        };
        // The first bucket has a single value, although it starts at 0.
        let width = if bucket.percentile > 0.0 { to.saturating_sub(from) } else { 0 };
        steps.push(HistogramStep { upper_us: to, width_us: width, count });
    }
    let sum = |value: fn(&HistogramStep) -> f64| steps.iter().map(value).sum::<f64>();
    let latency_count = sum(|step| step.count as f64);
    let upper = sum(|step| step.upper_us as f64 * step.count as f64);
    let max_reduction = sum(|step| step.width_us as f64 * (step.count - 1) as f64 / 2.0);
    let mean_ns = Some(mean_ns).filter(|ns| *ns > 0.0);
    let sum_us = mean_ns.and_then(nanos_to_micros).map(|us| us as f64 * latency_count);
    let depth = match sum_us {
        Some(sum_us) if max_reduction > 0.0 => ((upper - sum_us) / max_reduction).clamp(0.0, 1.0),
        _ => 1.0,
    };
    let before = *draft.latency_sum_us_mut(op_node);
    for HistogramStep { upper_us, width_us, count } in steps {
        let rest = count - 1;
        let slices = rest.min(SLICES_PER_BUCKET);
        draft.add_latencies(op_node, upper_us, 1);
        for slice in 0..slices {
            let share = rest / slices + u64::from(slice < rest % slices);
            let down = width_us as f64 * depth * (slice as f64 + 0.5) / slices as f64;
            draft.add_latencies(op_node, upper_us.saturating_sub(down as u64), share);
        }
    }
    if let Some(sum_us) = sum_us {
        *draft.latency_sum_us_mut(op_node) = before + sum_us;
    }
}
