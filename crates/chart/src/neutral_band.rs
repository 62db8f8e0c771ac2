//! Colours a line of changes where it leaves the band of irrelevant ones.

use crate::color::{ColorName, Fill};
use crate::scale::PlotFrame;
use crate::scene::{PixelPoint, Rect, SceneItem, Stroke};

/// The values around zero at which a line of changes has no colour.
#[derive(Clone, Debug)]
pub struct NeutralBand {
    /// The lower and the upper end for each series. Those of the first are shaded.
    pub limits: Vec<[f64; 2]>,
    pub color_below: ColorName,
    pub color_above: ColorName,
}

impl NeutralBand {
    /// The shading, and the line at zero.
    pub(crate) fn draw_background(&self, frame: &PlotFrame) -> Vec<SceneItem> {
        let plot = frame.plot;
        let shading = self.limits.first().map(|limits| {
            let [bottom, top] = limits.map(|end| frame.y.to_px(end).clamp(plot.y, plot.bottom()));
            let rects = vec![Rect::from_corners(plot.x, top, plot.right(), bottom)];
            SceneItem::Rects { rects, fill: Fill::translucent(ColorName::Muted, 0.14) }
        });
        let ends = [plot.x, plot.right()].map(|x| PixelPoint::new(x, frame.y.to_px(0.0)));
        let zero =
            SceneItem::Segments { ends: vec![ends], stroke: Stroke::hairline(ColorName::Muted) };
        shading.into_iter().chain([zero]).collect()
    }

    /// The parts of a series' line that are outside its limits, with the area up to them.
    pub(crate) fn draw_beyond(
        &self,
        series: usize,
        points: &[PixelPoint],
        stroke: Stroke,
        frame: &PlotFrame,
    ) -> Vec<SceneItem> {
        let Some(limits) = self.limits.get(series) else { return Vec::new() };
        let plot = frame.plot;
        let zero_y = frame.y.to_px(0.0);
        let mut outline = Vec::new();
        for part in points.split(|point| !point.is_drawable()) {
            if let [first, .., last] = part {
                outline.extend_from_slice(part);
                outline.extend([last.x, first.x].map(|x| PixelPoint::new(x, zero_y)));
                outline.push(PixelPoint::BREAK);
            }
        }
        let [bottom, top] = limits.map(|end| frame.y.to_px(end).clamp(plot.y, plot.bottom()));
        let side = |(from_y, to_y, color)| SceneItem::Clip {
            rect: Rect::from_corners(plot.x, from_y, plot.right(), to_y),
            items: vec![
                SceneItem::Area { points: outline.clone(), fill: Fill::translucent(color, 0.12) },
                SceneItem::Path { points: points.to_vec(), stroke: Stroke { color, ..stroke } },
            ],
        };
        [(plot.y, top, self.color_above), (bottom, plot.bottom(), self.color_below)]
            .map(side)
            .into()
    }
}
