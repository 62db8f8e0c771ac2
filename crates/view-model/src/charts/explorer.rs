//! The enlarged version of a chart over time: the median with a band up to a tail, or the change
//! from one run to the other, and the distribution of any range.
//!
//! A [`TimeExplorer`] only holds data, so that a result's first screen needs none of this code.

mod details;
mod lines;

use std::ops::Range;
use std::sync::Arc;

use fwit_analysis::judgement::{JudgedMetric, Reason, Statistic};
use fwit_analysis::run::time_buckets::LatencyHistograms;
use fwit_analysis::run::view::{
    Measure, OperationKind, Percentile, PercentileVisibility, percentile_visibility,
};
use fwit_chart::annotations::TimeAnnotations;
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::line_decorations::NeutralBand;
use fwit_quantities::sides::Sides;
use fwit_stats::descriptive::upper_median;
use fwit_stats::sparse::SparseHistogram;

use super::timeline_marks::FAULT_ROW;
use crate::page::view_state::ChartSubject;

pub use self::lines::{ExploredChart, explore};

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ExploredQuantity {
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
    /// They take the place of the median of all clients. Empty without groups.
    pub client_medians: Vec<GroupMedians>,
}

#[derive(Clone, Debug)]
pub(crate) struct GroupMedians {
    /// `on followers`.
    pub label: String,
    /// NaN is a gap.
    pub by_period_us: Vec<f64>,
}

#[derive(Clone, Debug)]
pub struct TimeExplorer {
    pub(crate) subject: ChartSubject,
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
    fn has_groups(&self) -> bool {
        !self.client_medians.is_empty()
    }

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
    pub(crate) fn judged_as(mut self, judged: Option<&JudgedMetric>) -> TimeExplorer {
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

/// A chart has up to 200 periods, so a few would exceed two standard deviations by chance.
const NOISE_MULTIPLE: f64 = 3.0;
/// Fewer values don't show their noise.
const MIN_VALUES: usize = 4;
/// Converts the median of absolute differences between neighbours into a standard deviation.
const DEVIATION_PER_MEDIAN_STEP: f64 = 1.4826 / std::f64::consts::SQRT_2;

/// The lowest and the highest change that may be noise or client-side delay. 0 is no change.
type Limits = [f64; 2];

/// `None` stands for limits that are unknown.
#[derive(Clone, Copy, Debug, Default)]
struct ChangeLimits {
    typical: Option<Limits>,
    tail: Option<Limits>,
    is_higher_better: bool,
}

impl ChangeLimits {
    fn new(explorer: &TimeExplorer, samples: &Samples) -> ChangeLimits {
        let [baseline, candidate] = &samples.sides[..] else { return ChangeLimits::default() };
        if !explorer.has_change() || !explorer.is_comparable {
            return ChangeLimits::default();
        }
        let is_higher_better = explorer.quantity == ExploredQuantity::Throughput;
        let medians = Sides::new(&baseline.typical[..], &candidate.typical[..]);
        let typical =
            noise_limits(medians, Statistic::Percentile(0.5), samples.median.length, explorer);

        let mut tail = None;
        if let (Some(windows), Some([typical_low, typical_high])) = (samples.tail, typical) {
            let statistic = Statistic::Percentile(windows.percentile.quantile());
            let tails = Sides::new(&baseline.tail[..], &candidate.tail[..]);
            let limits = noise_limits(tails, statistic, windows.length, explorer);
            // The chart shades only the limits of the median, so nothing within them has a colour.
            tail = limits.map(|[low, high]| [low.min(typical_low), high.max(typical_high)]);
        }
        ChangeLimits { typical, tail, is_higher_better }
    }

    fn colors(self) -> [ColorName; 2] {
        if self.is_higher_better {
            [ColorName::Bad, ColorName::Good]
        } else {
            [ColorName::Good, ColorName::Bad]
        }
    }

    fn color_of(self, change: f64, limits: Option<Limits>) -> ColorName {
        let [below, above] = self.colors();
        match limits {
            Some([low, _]) if change < low => below,
            Some([_, high]) if change > high => above,
            _ => ColorName::Muted,
        }
    }

    /// For a chart whose first series is the typical value, and whose second is the tail.
    fn to_band(self) -> NeutralBand {
        let [color_below, color_above] = self.colors();
        NeutralBand {
            limits: self.typical.into_iter().chain(self.tail).collect(),
            color_below,
            color_above,
        }
    }
}

/// A change must exceed the noise of both runs and the statistic's margin, and then the rounding
/// and the client-side delay. Readings that are `stride` apart share no requests.
fn noise_limits(
    readings: Sides<&[Option<Reading>]>,
    statistic: Statistic,
    stride: usize,
    explorer: &TimeExplorer,
) -> Option<Limits> {
    let noise = log_noise(readings.baseline, stride)?.hypot(log_noise(readings.candidate, stride)?);
    let factor = (NOISE_MULTIPLE * noise).exp().max(1.0 + statistic.default_margin());
    let factor = factor * (1.0 + explorer.rounding_error);
    let delay_share = explorer.delay_us / median_of_finite(values_of(readings.baseline))?;
    let largest_fall = (1.0 / factor - 1.0 - delay_share).max(-1.0);
    let largest_rise = factor - 1.0 + delay_share;
    Some([largest_fall, largest_rise])
}

fn median_of_finite(values: impl Iterator<Item = f64>) -> Option<f64> {
    upper_median(values.filter(|value| value.is_finite()))
}

/// The standard deviation of the logarithms of every `stride`-th value. It comes from the steps
/// between neighbours, so that a shift to another level does not count as noise.
fn log_noise(readings: &[Option<Reading>], stride: usize) -> Option<f64> {
    let values = Vec::from_iter(values_of(readings).step_by(stride).filter(|value| *value > 0.0));
    let steps = values.windows(2).map(|pair| (pair[1] / pair[0]).ln().abs());
    Some(
        DEVIATION_PER_MEDIAN_STEP
            * median_of_finite(steps).filter(|_| values.len() >= MIN_VALUES)?,
    )
}

/// With fewer windows than this, a lower percentile says more about the course of a tail.
const MIN_WINDOWS: usize = 5;
/// A window is chosen so that it has enough samples even this many standard deviations below its
/// expected count. Otherwise about half of the windows would be gaps.
const SPARE_DEVIATIONS: f64 = 2.0;

#[derive(Clone, Copy, Debug, PartialEq)]
struct Reading {
    value: f64,
    /// Whether it rests on few samples.
    is_rough: bool,
}

impl Reading {
    fn of_histogram(histogram: &SparseHistogram, quantile: f64) -> Option<Reading> {
        // A low percentile needs as many samples below it as a high one above it.
        let visibility = percentile_visibility(quantile.max(1.0 - quantile), histogram.count());
        let value = histogram
            .value_at_quantile(quantile)
            .filter(|_| visibility != PercentileVisibility::Hidden)?;
        Some(Reading { value: value as f64, is_rough: visibility == PercentileVisibility::Greyed })
    }

    fn exact(value: f64) -> Option<Reading> {
        value.is_finite().then_some(Reading { value, is_rough: false })
    }
}

/// The values of each side by period. A percentile is shown only if it has enough samples, so it
/// is computed over several periods if one has too few.
///
/// The lists have one entry for each period, or none.
struct SideSamples {
    histograms: Vec<SparseHistogram>,
    /// Medians, or rates.
    typical: Vec<Option<Reading>>,
    tail: Vec<Option<Reading>>,
}

impl SideSamples {
    /// `None` if the file has no distributions.
    fn histogram_of(&self, periods: Range<usize>) -> Option<SparseHistogram> {
        Some(SparseHistogram::sum(self.histograms.get(periods)?.iter()))
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct PercentileWindows {
    percentile: Percentile,
    /// The number of periods that share a value.
    length: usize,
}

impl PercentileWindows {
    /// The highest tail up to `highest` that has enough samples.
    fn for_tail(
        histograms: &[Vec<SparseHistogram>],
        highest: Percentile,
    ) -> Option<PercentileWindows> {
        let tails = Percentile::ALL.into_iter().rev().filter(|tail| *tail != Percentile::P50);
        tails
            .filter(|tail| tail.quantile() <= highest.quantile())
            .find_map(|tail| PercentileWindows::shortest(histograms, tail))
    }

    /// The shortest windows in which each side has enough samples for a percentile.
    fn shortest(
        histograms: &[Vec<SparseHistogram>],
        percentile: Percentile,
    ) -> Option<PercentileWindows> {
        let count =
            histograms.iter().filter_map(|side| low_count_per_period(side)).reduce(f64::min)?;
        let max_length = (histograms.iter().map(Vec::len).max()? / MIN_WINDOWS).max(1);
        let has_enough = |length: &usize| {
            let expected = count * *length as f64;
            let least = expected - SPARE_DEVIATIONS * expected.sqrt();
            percentile_visibility(percentile.quantile(), least as u64)
                != PercentileVisibility::Hidden
        };
        Some(PercentileWindows { percentile, length: (1..=max_length).find(has_enough)? })
    }

    /// The periods that share the value of this one. A window stays within one phase of a fault, and
    /// the last of each phase takes its remaining periods.
    fn around(self, period: usize, explorer: &TimeExplorer) -> Range<usize> {
        let phase = explorer.phase_around(period);
        let last_window = (phase.len() / self.length).max(1) - 1;
        let window = ((period - phase.start) / self.length).min(last_window);
        let start = phase.start + window * self.length;
        start..if window == last_window { phase.end } else { start + self.length }
    }

    fn readings(
        self,
        histograms: &[SparseHistogram],
        explorer: &TimeExplorer,
    ) -> Vec<Option<Reading>> {
        let mut readings = Vec::new();
        while readings.len() < histograms.len() {
            let window = &histograms[self.around(readings.len(), explorer)];
            let reading = Reading::of_histogram(
                &SparseHistogram::sum(window.iter()),
                self.percentile.quantile(),
            );
            readings.extend(window.iter().map(|period| reading.filter(|_| !period.is_empty())));
        }
        readings
    }
}

struct Samples {
    sides: Vec<SideSamples>,
    median: PercentileWindows,
    /// `None` if there is no tail to show.
    tail: Option<PercentileWindows>,
}

impl Samples {
    fn new(explorer: &TimeExplorer) -> Samples {
        let histograms =
            Vec::from_iter(explorer.sides.iter().map(|side| histograms_by_period(&side.data)));
        let has_reported =
            explorer.sides.iter().any(|side| matches!(side.data, SideData::Reported { .. }));
        let tail = match explorer.quantity {
            ExploredQuantity::Latency { .. } if has_reported => {
                Some(PercentileWindows { percentile: Percentile::P99, length: 1 })
            }
            ExploredQuantity::Latency { tail } => PercentileWindows::for_tail(&histograms, tail),
            _ => None,
        };
        let median = PercentileWindows::shortest(&histograms, Percentile::P50)
            .filter(|_| !has_reported)
            .unwrap_or(PercentileWindows { percentile: Percentile::P50, length: 1 });
        let exact = |values: &[f64]| values.iter().copied().map(Reading::exact).collect();
        let sides = explorer.sides.iter().zip(histograms).map(|(side, histograms)| {
            let (typical, tail) = match &side.data {
                SideData::Histograms { .. } => (
                    median.readings(&histograms, explorer),
                    tail.map(|windows| windows.readings(&histograms, explorer)).unwrap_or_default(),
                ),
                SideData::Reported { medians, p99 } => (exact(medians), exact(p99)),
                SideData::Rates(rates) => (exact(rates), Vec::new()),
            };
            SideSamples { histograms, typical, tail }
        });
        Samples { sides: sides.collect(), median, tail }
    }
}

/// The requests in one of the quieter periods. `None` without any request.
fn low_count_per_period(periods: &[SparseHistogram]) -> Option<f64> {
    let last = periods.iter().rposition(|period| !period.is_empty())?;
    let mut counts =
        Vec::from_iter(periods.iter().map(SparseHistogram::count).filter(|count| *count > 0));
    counts.sort_unstable();
    let lower_quartile = counts[counts.len() / 4] as f64;
    // It is lower if requests are so rare that many periods have none.
    let mean = counts.iter().sum::<u64>() as f64 / (last + 1) as f64;
    Some(lower_quartile.min(mean))
}

fn histograms_by_period(data: &SideData) -> Vec<SparseHistogram> {
    let SideData::Histograms { periods, measure, kind } = data else { return Vec::new() };
    let sums = periods.iter().map(|repeats| {
        SparseHistogram::sum(repeats.iter().flat_map(|repeat| repeat.parts(*measure, *kind)))
    });
    sums.collect()
}

/// NaN stands for a missing reading.
fn values_of(readings: &[Option<Reading>]) -> impl Iterator<Item = f64> + Clone {
    readings.iter().map(|reading| reading.map_or(f64::NAN, |reading| reading.value))
}

#[cfg(test)]
mod tests;
