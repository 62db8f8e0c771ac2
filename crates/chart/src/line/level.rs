//! A horizontal reference line in a line chart, such as a limit.

use crate::color::{ColorName, Fill};
use crate::scale::{PlotFrame, ScaleKind};
use crate::scene::{
    ChartSize, DashPattern, MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextAnchor,
    TextBaseline, TextSize, text_item,
};
use crate::truncation::truncate_to_width;

const SAMPLE_WIDTH_PX: f64 = 20.0;
const SAMPLE_HEIGHT_PX: f64 = 10.0;
/// Between the sample and the name.
const SAMPLE_GAP_PX: f64 = 6.0;
/// Between the caption and the edges of the chart.
const CAPTION_MARGIN_PX: f64 = 2.0;
const NAME_TOP_PX: f64 = 1.0;
/// Left of the caption, a log axis has its own.
const LOG_CAPTION_WIDTH_PX: f64 = 60.0;

/// A horizontal reference line.
#[derive(Clone, Debug)]
pub struct Level {
    pub value: f64,
    pub label: String,
    /// Whether the area below it is shaded instead.
    pub is_band: bool,
}

impl Level {
    /// The line or the band in the plot.
    pub(super) fn draw(&self, frame: &PlotFrame) -> SceneItem {
        let plot = frame.plot;
        let y = frame.y.to_px(self.value).clamp(plot.y, plot.bottom());
        self.draw_in(Rect::from_corners(plot.x, y, plot.right(), plot.bottom()))
    }

    /// A sample of the level and its name, above the plot at the right.
    pub(super) fn draw_caption(
        &self,
        y_scale: ScaleKind,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> [SceneItem; 2] {
        let taken = if y_scale == ScaleKind::Log { LOG_CAPTION_WIDTH_PX } else { 0.0 };
        let room = size.width - taken - SAMPLE_WIDTH_PX - (SAMPLE_GAP_PX + CAPTION_MARGIN_PX);
        let label = truncate_to_width(&self.label, TextSize::Small, room, measure);
        let left = size.width - measure(&label, TextSize::Small) - CAPTION_MARGIN_PX;
        let top = CAPTION_MARGIN_PX + if self.is_band { 0.0 } else { SAMPLE_HEIGHT_PX / 2.0 };
        let sample = Rect::new(
            left - SAMPLE_WIDTH_PX - SAMPLE_GAP_PX,
            top,
            SAMPLE_WIDTH_PX,
            SAMPLE_HEIGHT_PX,
        );
        let at = PixelPoint::new(left, NAME_TOP_PX);
        let text = text_item(at, label, TextAnchor::Start, TextBaseline::Top, ColorName::Muted);
        [self.draw_in(sample), text]
    }

    /// A band that fills `area`, or a line along its top.
    fn draw_in(&self, area: Rect) -> SceneItem {
        if self.is_band {
            return SceneItem::Rects {
                rects: vec![area],
                fill: Fill::translucent(ColorName::Muted, 0.12),
            };
        }
        let ends = vec![[PixelPoint::new(area.x, area.y), PixelPoint::new(area.right(), area.y)]];
        let stroke = Stroke::solid(ColorName::Text, 1.0).with_dash(DashPattern::Dashed);
        SceneItem::Segments { ends, stroke }
    }
}
