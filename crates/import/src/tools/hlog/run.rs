//! Adds the intervals of one log to a draft.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::tags::operation_kind_from_tag;
use super::unit::UnitChoice;
use crate::draft::{LatencyDefinition, OpNodeIndex, RunDraft, SourceInfo};
use crate::overrides::ValueInterpretation;
use crate::request_classification::UNNAMED_OPERATION;
use crate::time_span::TimeSpan;
use crate::tools::hdr_encoding::HdrBucket;
use crate::tools::skipped_rows::SkippedRows;
use crate::units::{MAX_LATENCY_US, to_micros};

/// Counts up to this are exact as floating-point numbers.
const MAX_COUNT: u64 = 1 << 53;

/// Longer intervals are not spread over the per-second series.
const MAX_SPREAD_INTERVAL_S: f64 = 60.0;

/// Sums over the intervals of one operation.
#[derive(Default)]
struct LatencyTotals {
    sum_us: f64,
    count: u64,
    max_us: u64,
}

/// One run of a log, as far as it was read.
pub(super) struct HistogramLogRun {
    pub draft: RunDraft,
    unit_us: f64,
    sums: BTreeMap<OpNodeIndex, LatencyTotals>,
    count: u64,
    span: Option<TimeSpan>,
    pub skipped: SkippedRows,
}

impl HistogramLogRun {
    pub(super) fn new(choice: &UnitChoice) -> HistogramLogRun {
        let mut draft = RunDraft::new(SourceInfo {
            tool: "HdrHistogram",
            format: "log",
            unit: choice.unit.name,
            carries: LatencyDetail::Histogram,
            corrected: OmissionCorrection::Unknown,
            latency: LatencyDefinition::without_scope(
                "whatever was recorded: the file does not say what",
            ),
        });
        draft.warn(&choice.warning);
        draft.alternatives = ValueInterpretation::TimeUnit(choice.unit).alternatives();
        draft.warn("The file does not say which requests failed: all count as successful.");
        HistogramLogRun {
            draft,
            unit_us: choice.unit.length_us,
            sums: BTreeMap::new(),
            count: 0,
            span: None,
            skipped: SkippedRows::default(),
        }
    }

    pub(super) fn has_intervals(&self) -> bool {
        self.span.is_some()
    }

    /// Counts the requests of an interval. Returns `false`, and counts none, if the run would have
    /// too many.
    pub(super) fn try_count(&mut self, buckets: &[HdrBucket]) -> bool {
        let count = buckets.iter().fold(self.count, |sum, bucket| sum.saturating_add(bucket.count));
        let is_valid = count <= MAX_COUNT;
        if is_valid {
            self.count = count;
        }
        is_valid
    }

    /// Adds an interval. `began_us`: µs since 1970.
    pub(super) fn add_interval(
        &mut self,
        tag: &str,
        began_us: i64,
        length_s: f64,
        buckets: &[HdrBucket],
    ) {
        let ended_us = began_us.saturating_add((length_s * 1e6) as i64);
        self.span = Some(TimeSpan { first_us: began_us, last_us: ended_us }.union(self.span));
        self.draft.extend_time_range(began_us, ended_us);
        let name = if tag.is_empty() { UNNAMED_OPERATION } else { tag };
        let kind = Some(operation_kind_from_tag(tag));
        let op = (name, kind);
        let op_node = self.draft.op_node_index(name, kind, "");

        let seconds = length_s.round().max(1.0);
        if seconds > MAX_SPREAD_INTERVAL_S {
            self.draft.warn(
                "Intervals longer than a minute are not in the charts over time, only in the sums.",
            );
        }
        let parts = if seconds > MAX_SPREAD_INTERVAL_S { 0 } else { seconds as u64 };
        // Uses the middle of each part, so that intervals that start slightly off a full second
        // stay in their second.
        let part_us = |i: u64| {
            let at = length_s * 1e6 * (i as f64 + 0.5) / parts as f64;
            began_us.saturating_add(at as i64)
        };
        let mut first = 0;
        let mut successes = vec![0; parts as usize];
        for bucket in buckets {
            let Some(high) = to_micros(bucket.high as f64, self.unit_us) else {
                self.draft.warn_of_loss("Values longer than a week were left out.");
                continue;
            };
            let n = bucket.count;
            self.draft.add_requests(op_node, RequestOutcome::Ok, n);
            self.draft.add_latencies(op_node, high, n);
            let sums = self.sums.entry(op_node).or_default();
            sums.sum_us += (bucket.low as f64 + bucket.high as f64) / 2.0 * self.unit_us * n as f64;
            sums.count += n;
            sums.max_us = sums.max_us.max(high);
            // Spreads the requests evenly. The remainder starts where that of the last bucket
            // ended.
            for i in 0..parts.min(n) {
                let at = (first + i) % parts;
                let share = n / parts + u64::from(i < n % parts);
                if let Some(sum) = successes.get_mut(at as usize) {
                    *sum += share;
                }
                let saturated = u32::try_from(share).unwrap_or(u32::MAX);
                self.draft.add_latencies_to_second(part_us(at), op, high, saturated);
            }
            first = if parts == 0 { 0 } else { (first + n % parts) % parts };
        }
        for (i, n) in (0..).zip(successes) {
            self.draft.add_counts_to_second(part_us(i), op, n, 0, None);
        }
    }

    pub(super) fn into_draft(mut self) -> Option<RunDraft> {
        self.draft.duration_s = Some(self.span?.length_us() as f64 / 1e6);
        for (op_node, sums) in self.sums {
            // Computes means like the library: from the middle of each bucket.
            let mean = sums.sum_us / sums.count as f64;
            let mean = (sums.count > 0 && mean <= MAX_LATENCY_US).then_some(mean);
            self.draft.set_exact_mean_and_max(op_node, mean, Some(sums.max_us));
        }
        self.skipped.warn_with_reason(
            &mut self.draft,
            "it is not an interval, or its histogram is damaged",
        );
        Some(self.draft)
    }
}
