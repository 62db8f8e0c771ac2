//! The panel of a [range chart](crate::range_chart). It has the same y axis as the plot.

mod change_bars;
mod distributions;

pub use change_bars::ChangeBar;
pub use distributions::{Distribution, DistributionBucket};

use self::change_bars::draw_change_bars;
use self::distributions::draw_distributions;
use crate::axis::{self, ChartAxis};
use crate::color::ColorName;
use crate::neutral_band::NeutralBand;
use crate::scale::{AxisScale, PlotFrame, ScaleKind};
use crate::scene::{
    MeasureText, PixelPoint, Rect, SceneItem, TextAnchor, TextBaseline, TextLabel, TextSize,
};
use crate::truncation::truncate_to_width;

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
