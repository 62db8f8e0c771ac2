//! The enlarged version of a chart over time: the median with a band up to a tail, or the change
//! from one run to the other, and the distribution of any range.
//!
//! A [`TimeExplorer`] only holds data, so that a result's first screen needs none of this code.

mod change_limits;
mod details;
mod lines;
mod samples;
#[cfg(test)]
mod tests;

use std::ops::Range;
use std::sync::Arc;

use fwit_analysis::judgement::{JudgedMetric, Reason};
use fwit_analysis::run::time_buckets::LatencyHistograms;
use fwit_analysis::run::view::{Measure, OperationKind, Percentile};
use fwit_chart::annotations::TimeAnnotations;
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;

pub use self::lines::{ExploredChart, explore};
use super::timeline_marks::FAULT_ROW;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum ExploredQuantity {
    /// `tail` is the highest percentile that the band may reach.
    Latency {
        tail: Percentile,
    },
    Throughput,
    Errors,
}

/// The lists have one entry for each period. NaN is a gap.
#[derive(Clone, Debug)]
pub(crate) enum SideData {
    /// Each period has the histograms of all repeats.
    Histograms {
        periods: Vec<Vec<Arc<LatencyHistograms>>>,
        measure: Measure,
        kind: Option<OperationKind>,
    },
    /// Another tool's percentiles, µs.
    Reported { medians: Vec<f64>, p99: Vec<f64> },
    /// Per second.
    Rates(Vec<f64>),
}

/// A run, a group of repeats, or a part of one run.
#[derive(Clone, Debug)]
pub(crate) struct ExploredSide {
    pub label: String,
    pub color: ColorName,
    pub line_style: usize,
    pub is_dashed: bool,
    pub data: SideData,
    /// The medians of the fast and of the slow clients in each period, µs.
    pub client_medians: Option<[Vec<f64>; 2]>,
}

#[derive(Clone, Debug)]
pub struct TimeExplorer {
    pub(crate) title: &'static str,
    pub(crate) quantity: ExploredQuantity,
    pub(crate) sides: Vec<ExploredSide>,
    /// The start and the end of each period on the time axis, s.
    pub(crate) periods: Vec<[f64; 2]>,
    pub(crate) x_axis: ChartAxis,
    pub(crate) x_domain: [f64; 2],
    pub(crate) annotations: TimeAnnotations,
    /// Whether the sides are a baseline and one other run or group.
    pub(crate) is_pair: bool,
    /// Whether a change may be called better or worse.
    pub(crate) is_comparable: bool,
    /// The most that the load generator has added to a median.
    pub(crate) delay_us: f64,
    /// By how much the coarse histograms of a link can separate two equal latencies, as a share.
    /// 0 for other runs.
    pub(crate) rounding_error: f64,
}

impl ExploredSide {
    /// How many requests its latencies leave out because they timed out.
    fn timeouts_in(&self, range: Range<usize>) -> u64 {
        let SideData::Histograms { periods, kind, .. } = &self.data else { return 0 };
        periods[range].iter().flatten().map(|repeat| repeat.timeouts(*kind)).sum()
    }

    /// Without the periods before the start and after the end of its runs.
    fn covered_part(&self, periods: Range<usize>) -> Option<Range<usize>> {
        let has_data = |period: &usize| match &self.data {
            SideData::Histograms { periods, .. } => !periods[*period].is_empty(),
            SideData::Reported { medians: values, .. } | SideData::Rates(values) => {
                !values[*period].is_nan()
            }
        };
        let first = periods.clone().find(has_data)?;
        Some(first..periods.rev().find(has_data)? + 1)
    }
}

impl TimeExplorer {
    /// Takes over the doubts about the whole runs' figure. Without a verdict, no change has a colour.
    pub fn judged_as(mut self, judged: Option<&JudgedMetric>) -> TimeExplorer {
        let Some(JudgedMetric { estimate, verdict }) = judged else { return self };
        let is_delayed = verdict.bound().is_some()
            || matches!(verdict.masked_by(), Some(Reason::GeneratorDelay(_)));
        if is_delayed {
            // Only latencies have a bound on the delay in each period.
            self.is_comparable = estimate.metric.is_latency() && !estimate.error.has_wait();
        } else {
            self.is_comparable = verdict.is_comparable();
            self.delay_us = 0.0;
        }
        self
    }

    /// The periods around this one in which no fault begins or ends. A period that a fault touches
    /// belongs to it.
    fn phase_around(&self, period: usize) -> Range<usize> {
        let mut phase = 0..self.periods.len();
        for fault in self.annotations.highlights.iter().filter(|event| event.row == FAULT_ROW) {
            let first = self.periods.partition_point(|[_, end]| *end <= fault.from);
            let first_after = self.periods.partition_point(|[start, _]| *start < fault.to);
            for edge in [first, first_after] {
                if edge <= period {
                    phase.start = phase.start.max(edge);
                } else {
                    phase.end = phase.end.min(edge);
                }
            }
        }
        phase
    }

    fn has_change(&self) -> bool {
        self.is_pair && self.quantity != ExploredQuantity::Errors
    }
}
