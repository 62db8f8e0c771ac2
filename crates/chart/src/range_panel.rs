//! The panel beside an enlarged plot, which shows a range of it on the same y axis.

use crate::axis::{self, ChartAxis};
use crate::color::{ColorName, Fill};
use crate::line::drawing::NeutralBand;
use crate::scale::{AxisScale, PlotFrame, ScaleKind};
use crate::scene::{
    MarkerShape, MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextLabel, TextSize, text_item,
};
use crate::truncation::{truncate_middle, truncate_to_width};

/// From the top of the title to the plot.
const TITLE_OFFSET_PX: f64 = 20.0;
const SUBTITLE_GAP_PX: f64 = 7.0;
/// Between the plot and the labels below it.
const COLUMN_LABEL_GAP_PX: f64 = 8.0;
const BAR_ALPHA: f64 = 0.85;

#[derive(Clone, Debug)]
pub enum RangePanel {
    /// Side by side, each as shares of its own total.
    Distributions(Vec<Distribution>),
    Changes {
        title: &'static str,
        bars: Vec<ChangeBar>,
        band: Option<NeutralBand>,
    },
    /// Why there is nothing to show.
    Empty(&'static str),
}

pub(crate) struct PanelLayout<'a> {
    pub plot: Rect,
    pub y_axis: &'a ChartAxis,
    pub y_domain: [f64; 2],
    pub has_y_labels: bool,
    pub subtitle: String,
}

/// A text whose top left corner is at this position.
fn text_below(x: f64, y: f64, text: String, size: TextSize, color: ColorName) -> SceneItem {
    let position = PixelPoint::new(x, y);
    let anchor = TextAnchor::Start;
    let baseline = TextBaseline::Top;
    SceneItem::Text(TextLabel { position, text, anchor, baseline, size, color })
}

impl RangePanel {
    pub(crate) fn draw(&self, layout: &PanelLayout, measure: MeasureText<'_>) -> Vec<SceneItem> {
        let plot = layout.plot;
        let frame = PlotFrame {
            plot,
            x: AxisScale::new(ScaleKind::Linear, [0.0, 1.0], [plot.x, plot.right()]),
            y: AxisScale::new(layout.y_axis.kind, layout.y_domain, [plot.bottom(), plot.y]),
        };
        let title_y = plot.y - TITLE_OFFSET_PX;
        let title = match self {
            RangePanel::Distributions(_) => "Distribution",
            RangePanel::Changes { title, .. } => title,
            RangePanel::Empty(reason) => {
                let reason = truncate_to_width(reason, TextSize::Small, plot.w, measure);
                return vec![text_below(
                    plot.x,
                    title_y,
                    reason,
                    TextSize::Small,
                    ColorName::Muted,
                )];
            }
        };
        let subtitle_x = plot.x + measure(title, TextSize::Strong) + SUBTITLE_GAP_PX;
        let subtitle = truncate_to_width(
            &layout.subtitle,
            TextSize::Normal,
            plot.right() - subtitle_x,
            measure,
        );
        let mut items = vec![
            text_below(plot.x, title_y, title.into(), TextSize::Strong, ColorName::Text),
            text_below(subtitle_x, title_y, subtitle, TextSize::Normal, ColorName::Muted),
        ];
        let ticks = axis::y_axis_ticks(&frame.y, layout.y_axis, measure);
        axis::draw_y_grid(plot, &ticks, &mut items);
        if layout.has_y_labels {
            axis::draw_y_labels(plot, ticks, &mut items);
        }
        match self {
            RangePanel::Distributions(list) => {
                draw_distributions(list, &frame, measure, &mut items);
            }
            RangePanel::Changes { bars, band, .. } => {
                items.extend(band.iter().flat_map(|band| band.draw_background(&frame)));
                draw_change_bars(bars, &frame, measure, &mut items);
            }
            RangePanel::Empty(_) => {}
        }
        items
    }
}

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

fn draw_distributions(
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

const CHANGE_BAR_WIDTH_PX: f64 = 12.0;
/// Of the arrow on a bar that ends above the plot.
const CHANGE_ARROW_RADIUS_PX: f64 = 5.0;

#[derive(Clone, Debug, PartialEq)]
pub struct ChangeBar {
    pub label: String,
    /// 0 for no change.
    pub change: f64,
    pub color: ColorName,
}

fn draw_change_bars(
    bars: &[ChangeBar],
    frame: &PlotFrame,
    measure: MeasureText<'_>,
    items: &mut Vec<SceneItem>,
) {
    let plot = frame.plot;
    let pitch = plot.w / bars.len().max(1) as f64;
    for (index, ChangeBar { label, change, color }) in bars.iter().enumerate() {
        let middle = plot.x + pitch * (index as f64 + 0.5);
        let end_y = frame.y.to_px(*change).clamp(plot.y, plot.bottom());
        let half_width = CHANGE_BAR_WIDTH_PX / 2.0;
        let bar =
            Rect::from_corners(middle - half_width, frame.y.to_px(0.0), middle + half_width, end_y);
        let fill = Fill::translucent(*color, BAR_ALPHA);
        items.push(SceneItem::Rects { rects: vec![bar], fill });
        if *change > frame.y.domain()[1] {
            let points = vec![PixelPoint::new(middle, plot.y)];
            let shape = MarkerShape::TriangleUp;
            items.push(SceneItem::Markers {
                points,
                shape,
                radius: CHANGE_ARROW_RADIUS_PX,
                fill,
                hollow: false,
            });
        }
        let label = truncate_to_width(label, TextSize::Small, pitch, measure);
        let at = PixelPoint::new(middle, plot.bottom() + COLUMN_LABEL_GAP_PX);
        items.push(text_item(at, label, TextAnchor::Middle, TextBaseline::Top, ColorName::Muted));
    }
}
