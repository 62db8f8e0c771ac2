//! Decides which changes between two runs are clear at a time or in a range.

use fwit_analysis::judgement::Statistic;
use fwit_chart::color::ColorName;
use fwit_chart::line_decorations::NeutralBand;
use fwit_quantities::sides::Sides;
use fwit_stats::descriptive::upper_median;

use super::samples::{Reading, Samples, values_of};
use super::{ExploredQuantity, TimeExplorer};

/// A chart has up to 200 periods, so a few would exceed two standard deviations by chance.
const NOISE_MULTIPLE: f64 = 3.0;
/// Fewer values don't show their noise.
const MIN_VALUES: usize = 4;
/// Converts the median of absolute differences between neighbours into a standard deviation.
const DEVIATION_PER_MEDIAN_STEP: f64 = 1.4826 / std::f64::consts::SQRT_2;

/// The lowest and the highest change that may be noise or client-side delay. 0 is no change.
pub(super) type Limits = [f64; 2];

/// `None` stands for limits that are unknown.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ChangeLimits {
    pub typical: Option<Limits>,
    pub tail: Option<Limits>,
    is_higher_better: bool,
}

impl ChangeLimits {
    pub fn new(explorer: &TimeExplorer, samples: &Samples) -> ChangeLimits {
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

    pub fn color_of(self, change: f64, limits: Option<Limits>) -> ColorName {
        let [below, above] = self.colors();
        match limits {
            Some([low, _]) if change < low => below,
            Some([_, high]) if change > high => above,
            _ => ColorName::Muted,
        }
    }

    /// For a chart whose first series is the typical value, and whose second is the tail.
    pub fn to_band(self) -> NeutralBand {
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
