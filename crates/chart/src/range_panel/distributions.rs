//! Draws distributions side by side, as histograms along the y axis.

use super::{BAR_ALPHA, COLUMN_LABEL_GAP_PX, text_below};
use crate::color::{ColorName, Fill};
use crate::scale::PlotFrame;
use crate::scene::{MarkerShape, MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextSize};
use crate::truncation::truncate_middle;

const BIN_HEIGHT_PX: f64 = 8.0;
const COLUMN_GAP_PX: f64 = 10.0;
/// Keeps the smallest shares visible.
const MIN_BAR_LENGTH_PX: f64 = 2.0;
const BIN_GAP_PX: f64 = 1.0;
/// From the start of the bars to the arrow for values beyond the plot.
const ARROW_INDENT_PX: f64 = 8.0;
const ARROW_RADIUS_PX: f64 = 3.0;
/// The least distance between the names of neighbouring columns.
const LABEL_SPACING_PX: f64 = 4.0;

#[derive(Clone, Debug, PartialEq)]
pub struct Distribution {
    pub label: String,
    pub color: ColorName,
    pub buckets: Vec<DistributionBucket>,
}

/// The number of values in `low..=high`, which are in the unit of the y axis.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct DistributionBucket {
    pub low: f64,
    pub high: f64,
    pub count: u64,
}

/// The shares of a distribution in equally high bins, from the top of the plot down.
struct BinnedShares {
    bins: Vec<f64>,
    has_higher_values: bool,
    has_lower_values: bool,
}

impl BinnedShares {
    fn new(distribution: &Distribution, frame: &PlotFrame) -> BinnedShares {
        let count = (frame.plot.h / BIN_HEIGHT_PX).floor().max(1.0);
        let total: f64 = distribution.buckets.iter().map(|bucket| bucket.count as f64).sum();
        let mut shares = BinnedShares {
            bins: vec![0.0; count as usize],
            has_higher_values: false,
            has_lower_values: false,
        };
        let [lowest, highest] = frame.y.domain();
        let position = |value: f64| count * (frame.y.to_px(value) - frame.plot.y) / frame.plot.h;
        for DistributionBucket { low, high, count: samples } in &distribution.buckets {
            shares.has_higher_values |= *low > highest;
            shares.has_lower_values |= *high < lowest;
            if *low > highest || *high < lowest {
                continue;
            }
            // A bucket that is higher than a bin is spread over the bins that it covers.
            let [first, last] =
                [*high, *low].map(|value| position(value).clamp(0.0, count - 1.0) as usize);
            let share = *samples as f64 / total / (last + 1 - first) as f64;
            shares.bins[first..=last].iter_mut().for_each(|bin| *bin += share);
        }
        shares
    }
}

pub(super) fn draw_distributions(
    list: &[Distribution],
    frame: &PlotFrame,
    measure: MeasureText<'_>,
    items: &mut Vec<SceneItem>,
) {
    let plot = frame.plot;
    let binned =
        Vec::from_iter(list.iter().map(|distribution| BinnedShares::new(distribution, frame)));
    let largest =
        binned.iter().flat_map(|shares| &shares.bins).fold(f64::MIN_POSITIVE, |a, b| a.max(*b));
    let pitch = plot.w / list.len().max(1) as f64;
    let width = (pitch - COLUMN_GAP_PX).max(MIN_BAR_LENGTH_PX);
    for (index, (distribution, shares)) in list.iter().zip(binned).enumerate() {
        let left = plot.x + pitch * index as f64;
        let ends = vec![[PixelPoint::new(left, plot.y), PixelPoint::new(left, plot.bottom())]];
        items.push(SceneItem::Segments { ends, stroke: Stroke::hairline(ColorName::Axis) });
        let bin_height = plot.h / shares.bins.len() as f64;
        let bars = shares.bins.iter().enumerate().filter(|(_, share)| **share > 0.0).map(
            |(bin, share)| {
                let length = (width * share / largest).max(MIN_BAR_LENGTH_PX);
                Rect::new(left, plot.y + bin_height * bin as f64, length, bin_height - BIN_GAP_PX)
            },
        );
        let fill = Fill::translucent(distribution.color, BAR_ALPHA);
        items.push(SceneItem::Rects { rects: bars.collect(), fill });
        let arrows = [
            (shares.has_higher_values, plot.y, MarkerShape::TriangleUp),
            (shares.has_lower_values, plot.bottom(), MarkerShape::TriangleDown),
        ];
        for (_, y, shape) in arrows.into_iter().filter(|(is_shown, ..)| *is_shown) {
            let points = vec![PixelPoint::new(left + ARROW_INDENT_PX, y)];
            items.push(SceneItem::Markers {
                points,
                shape,
                radius: ARROW_RADIUS_PX,
                fill,
                hollow: false,
            });
        }
        let label = truncate_middle(
            &distribution.label,
            TextSize::Strong,
            pitch - LABEL_SPACING_PX,
            measure,
        );
        items.push(text_below(
            left,
            plot.bottom() + COLUMN_LABEL_GAP_PX,
            label,
            TextSize::Strong,
            distribution.color,
        ));
    }
}
