//! Exports HdrHistogram's interval log (`.hlog`, format 1.3): one histogram per operation and
//! second of the measured window, with the operation as its tag. If the run has no histograms by
//! second, there is one interval per operation.
//!
//! Values are µs. The column of the largest value is in ms, as in the libraries' writers.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use fwit_quantities::sample::Measure;
use fwit_run_file::format::{OperationSecondStats, RunFile};
use fwit_run_file::histogram_codec;
use fwit_stats::sparse::{SparseHistogram, bucket_start_and_width};
use hdrhistogram::Histogram;

use crate::error::ExportError;
use crate::run_phase::{RunPhase, phase_of_second};
use crate::{histograms, timestamps};

/// One line of the log.
struct HistogramLogInterval {
    op: String,
    start_s: f64,
    length_s: f64,
    histogram: Histogram<u64>,
}

pub(crate) fn export_hlog(file: &RunFile, measure: Measure) -> Result<String, ExportError> {
    let (intervals, scope) = match per_second_intervals(file, measure) {
        seconds if !seconds.is_empty() => (seconds, "a second and operation"),
        _ => (whole_window_intervals(file, measure), "an operation over the whole measured window"),
    };
    if intervals.is_empty() {
        let name = measure.label();
        return Err(ExportError::MissingData(format!("The run has no {name} times.")));
    }
    let start_s = timestamps::parse_epoch_seconds(&file.started_at).unwrap_or(0.0);
    let mut out = String::new();
    // `write!` to a String never fails.
    let _ = write!(
        out,
        "#[Logged with fwit {}; {} times, an interval {scope}; values in µs, Interval_Max in ms]\n\
         #[Histogram log format version 1.3]\n\
         #[StartTime: {start_s:.3} (seconds since epoch), {}]\n\
         #[BaseTime: {start_s:.3} (seconds since epoch)]\n\
         \"StartTimestamp\",\"Interval_Length\",\"Interval_Max\",\"Interval_Compressed_Histogram\"\n",
        env!("CARGO_PKG_VERSION"),
        measure.label(),
        timestamps::format_time_after_start(&file.started_at, 0),
    );
    let tags = unique_tags(intervals.iter().map(|i| i.op.as_str()));
    for interval in &intervals {
        let tag = tags.get(interval.op.as_str()).map_or("", String::as_str);
        let max_ms = interval.histogram.max() as f64 / 1_000.0;
        let _ = writeln!(
            out,
            "Tag={tag},{:.3},{:.3},{max_ms:.3},{}",
            interval.start_s,
            interval.length_s,
            histogram_codec::encode_histogram(&interval.histogram)
        );
    }
    Ok(out)
}

/// A unique tag for each operation, without commas, blanks and line breaks, which tags must not
/// contain.
fn unique_tags<'a>(ops: impl Iterator<Item = &'a str>) -> BTreeMap<&'a str, String> {
    let names: BTreeSet<&str> = ops.collect();
    let mut used = BTreeSet::new();
    let mut out = BTreeMap::new();
    for name in names {
        let fit = |c: char| {
            if c == ',' || c.is_whitespace() || c.is_control() { '_' } else { c }
        };
        let plain: String = name.chars().map(fit).collect();
        let plain = if plain.is_empty() { "request".to_string() } else { plain };
        let mut tag = plain.clone();
        let mut n = 2;
        while !used.insert(tag.clone()) {
            tag = format!("{plain}-{n}");
            n += 1;
        }
        out.insert(name, tag);
    }
    out
}

/// The seconds of the measured window. Empty if the run has no seconds, or none with this measure.
fn per_second_intervals(file: &RunFile, measure: Measure) -> Vec<HistogramLogInterval> {
    let times: fn(&OperationSecondStats) -> &SparseHistogram = match measure {
        Measure::Cluster => |op| &op.cluster,
        Measure::Response => |op| &op.response,
        _ => return Vec::new(),
    };
    let mut out = Vec::new();
    let measured = file.series.seconds.iter();
    for second in measured.filter(|s| phase_of_second(file, s.t_s) == RunPhase::Measured) {
        for (op, cell) in &second.ops {
            let Some(histogram) = sparse_to_hdr_histogram(times(cell)) else { continue };
            out.push(HistogramLogInterval {
                op: op.clone(),
                start_s: f64::from(second.t_s),
                length_s: 1.0,
                histogram,
            });
        }
    }
    out
}

/// Converts a sparse histogram to an HdrHistogram with two digits, which has the same buckets.
/// `None` if it is empty.
fn sparse_to_hdr_histogram(sparse: &SparseHistogram) -> Option<Histogram<u64>> {
    if sparse.is_empty() {
        return None;
    }
    let mut out = Histogram::new_with_bounds(1, 2, 2).ok()?;
    out.auto(true);
    for &(bucket, count) in sparse.bucket_counts() {
        // Hostile files may have values above the largest possible one.
        let (low, _) = bucket_start_and_width(bucket);
        out.record_n(low.min(MAX_VALUE_US), u64::from(count)).ok();
    }
    Some(out)
}

/// Larger values are clamped to this: about 13 days, the largest value that `hist::decode` accepts.
const MAX_VALUE_US: u64 = 1 << 40;

fn whole_window_intervals(file: &RunFile, measure: Measure) -> Vec<HistogramLogInterval> {
    let by_op = histograms::merge_latencies_by_key(file, measure, |op, _| Some(op.to_string()));
    let non_empty = by_op.into_iter().filter(|(_, merged)| !merged.histogram.is_empty());
    let interval = |(op, merged): (String, histograms::MergedLatencies)| HistogramLogInterval {
        op,
        start_s: file.window.warmup_s,
        length_s: file.window.measured_s,
        histogram: merged.histogram,
    };
    non_empty.map(interval).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_are_unique_and_have_no_commas() {
        let tags = unique_tags(["a b", "a,b", "a_b", "", "get"].into_iter());
        let all: BTreeSet<&String> = tags.values().collect();
        assert_eq!(all.len(), 5);
        assert!(all.iter().all(|t| !t.contains([',', ' ']) && !t.is_empty()), "{all:?}");
        assert_eq!(tags["get"], "get");
    }

    #[test]
    fn sparse_conversion_preserves_counts_and_percentiles() {
        let mut sparse = SparseHistogram::default();
        (0..40_000_u64).step_by(7).for_each(|v| sparse.record(v * v / 9));
        let h = sparse_to_hdr_histogram(&sparse).unwrap();
        assert_eq!(h.len(), sparse.count());
        for p in [0.1, 0.5, 0.9, 0.99, 1.0] {
            assert_eq!(Some(h.value_at_quantile(p)), sparse.value_at_quantile(p), "{p}");
        }
        let mut far = SparseHistogram::default();
        far.record(u64::MAX);
        assert_eq!(sparse_to_hdr_histogram(&far).unwrap().len(), 1);
    }
}
