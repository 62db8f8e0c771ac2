//! The values of each side by period. A percentile is shown only if it has enough samples, so it
//! is computed over several periods if one has too few.

use std::ops::Range;

use fwit_analysis::run::view::{Percentile, PercentileVisibility, percentile_visibility};
use fwit_stats::sparse::SparseHistogram;

use super::{ExploredQuantity, SideData, TimeExplorer};

/// With fewer windows than this, a lower percentile says more about the course of a tail.
const MIN_WINDOWS: usize = 5;
/// A window is chosen so that it has enough samples even this many standard deviations below its
/// expected count. Otherwise about half of the windows would be gaps.
const SPARE_DEVIATIONS: f64 = 2.0;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Reading {
    pub value: f64,
    /// Whether it rests on few samples.
    pub is_rough: bool,
}

impl Reading {
    pub fn of_histogram(histogram: &SparseHistogram, quantile: f64) -> Option<Reading> {
        // A low percentile needs as many samples below it as a high one above it.
        let visibility = percentile_visibility(quantile.max(1.0 - quantile), histogram.count());
        let value = histogram
            .value_at_quantile(quantile)
            .filter(|_| visibility != PercentileVisibility::Hidden)?;
        Some(Reading { value: value as f64, is_rough: visibility == PercentileVisibility::Greyed })
    }

    pub fn exact(value: f64) -> Option<Reading> {
        value.is_finite().then_some(Reading { value, is_rough: false })
    }
}

/// The lists have one entry for each period, or none.
pub(super) struct SideSamples {
    pub histograms: Vec<SparseHistogram>,
    /// Medians, or rates.
    pub typical: Vec<Option<Reading>>,
    pub tail: Vec<Option<Reading>>,
}

impl SideSamples {
    /// `None` if the file has no distributions.
    pub fn histogram_of(&self, periods: Range<usize>) -> Option<SparseHistogram> {
        Some(SparseHistogram::sum(self.histograms.get(periods)?.iter()))
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct PercentileWindows {
    pub percentile: Percentile,
    /// The number of periods that share a value.
    pub length: usize,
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
    pub fn around(self, period: usize, explorer: &TimeExplorer) -> Range<usize> {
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

pub(super) struct Samples {
    pub sides: Vec<SideSamples>,
    pub median: PercentileWindows,
    /// `None` if there is no tail to show.
    pub tail: Option<PercentileWindows>,
}

impl Samples {
    pub fn new(explorer: &TimeExplorer) -> Samples {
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
pub(super) fn values_of(readings: &[Option<Reading>]) -> impl Iterator<Item = f64> + Clone {
    readings.iter().map(|reading| reading.map_or(f64::NAN, |reading| reading.value))
}
