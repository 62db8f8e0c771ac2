//! The values of each side by period. A percentile is shown only if it has enough samples, so a
//! tail is computed over several periods if one has too few.

use std::ops::Range;

use fwit_analysis::run::view::{Percentile, PercentileVisibility, percentile_visibility};
use fwit_stats::sparse::SparseHistogram;

use super::{ExploredQuantity, SideData, TimeExplorer};

/// With fewer windows than this, a lower percentile says more about the course of a tail.
const MIN_TAIL_WINDOWS: usize = 4;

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
pub(super) struct TailWindows {
    pub percentile: Percentile,
    /// The number of periods that share a value.
    pub length: usize,
}

impl TailWindows {
    /// The highest tail up to `highest` for which windows of typical periods have enough samples.
    fn choose(histograms: &[Vec<SparseHistogram>], highest: Percentile) -> Option<TailWindows> {
        let typical_count = |periods: &Vec<SparseHistogram>| {
            let mut counts = Vec::from_iter(
                periods.iter().map(SparseHistogram::count).filter(|count| *count > 0),
            );
            counts.sort_unstable();
            counts.get(counts.len() / 4).copied()
        };
        let count = histograms.iter().filter_map(typical_count).min()?;
        let max_length = (histograms.iter().map(Vec::len).max()? / MIN_TAIL_WINDOWS).max(1);
        let tails = Percentile::ALL.into_iter().rev().filter(|tail| *tail != Percentile::P50);
        tails.filter(|tail| tail.quantile() <= highest.quantile()).find_map(|percentile| {
            let has_enough = |length: &usize| {
                percentile_visibility(percentile.quantile(), count * *length as u64)
                    != PercentileVisibility::Hidden
            };
            Some(TailWindows { percentile, length: (1..=max_length).find(has_enough)? })
        })
    }

    /// The periods that share the tail of this one. The last window takes the remaining periods.
    pub fn around(self, period: usize, period_count: usize) -> Range<usize> {
        let last_window = (period_count / self.length).max(1) - 1;
        let window = (period / self.length).min(last_window);
        let end = if window == last_window { period_count } else { (window + 1) * self.length };
        window * self.length..end
    }

    fn readings(self, histograms: &[SparseHistogram]) -> Vec<Option<Reading>> {
        let mut readings = Vec::new();
        while readings.len() < histograms.len() {
            let window = &histograms[self.around(readings.len(), histograms.len())];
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
    /// `None` if there is no tail to show.
    pub tail: Option<TailWindows>,
}

impl Samples {
    pub fn new(explorer: &TimeExplorer) -> Samples {
        let histograms =
            Vec::from_iter(explorer.sides.iter().map(|side| histograms_by_period(&side.data)));
        let has_reported =
            explorer.sides.iter().any(|side| matches!(side.data, SideData::Reported { .. }));
        let tail = match explorer.quantity {
            ExploredQuantity::Latency { .. } if has_reported => {
                Some(TailWindows { percentile: Percentile::P99, length: 1 })
            }
            ExploredQuantity::Latency { tail } => TailWindows::choose(&histograms, tail),
            _ => None,
        };
        let exact = |values: &[f64]| values.iter().copied().map(Reading::exact).collect();
        let sides = explorer.sides.iter().zip(histograms).map(|(side, histograms)| {
            let (typical, tail) = match &side.data {
                SideData::Histograms { .. } => (
                    histograms
                        .iter()
                        .map(|histogram| Reading::of_histogram(histogram, 0.5))
                        .collect(),
                    tail.map(|windows| windows.readings(&histograms)).unwrap_or_default(),
                ),
                SideData::Reported { medians, p99 } => (exact(medians), exact(p99)),
                SideData::Rates(rates) => (exact(rates), Vec::new()),
            };
            SideSamples { histograms, typical, tail }
        });
        Samples { sides: sides.collect(), tail }
    }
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
