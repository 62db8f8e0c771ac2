//! Markers, bands and error bars of a line.

use std::sync::Arc;

use super::color::{ColorName, Fill};
use super::decimate;
use super::scale::PlotFrame;
use super::scene::{PixelPoint, Rect, SceneItem, Stroke};

/// Distance between the markers of a long line.
const MARKER_SPACING_PX: f64 = 110.0;

/// Positions for some markers along the line of the n-th series, each at one of its points. Markers
/// of neighbouring series are at different positions, even if the lines are the same.
pub(super) fn spaced_marker_positions(
    points: &[PixelPoint],
    frame: &PlotFrame,
    series_index: usize,
) -> Vec<PixelPoint> {
    let mut next = frame.plot.x + 14.0 + MARKER_SPACING_PX * (series_index % 7) as f64 / 7.0;
    let mut out = Vec::new();
    for p in points.iter().filter(|p| p.is_drawable()) {
        if p.x >= next {
            out.push(*p);
            next = p.x + MARKER_SPACING_PX;
        }
    }
    out
}

/// The outline of the band between two lines, in separate parts where values are missing.
pub(super) fn band_outline(
    x: &[f64],
    [low, high]: &[Arc<[f64]>; 2],
    frame: &PlotFrame,
) -> Vec<PixelPoint> {
    let mut top = Vec::new();
    let mut bottom = Vec::new();
    let mut out = Vec::new();
    decimate::decimate_line(x, high, &frame.x, &frame.y, &mut top);
    decimate::decimate_line(x, low, &frame.x, &frame.y, &mut bottom);
    let tops = top.split(|p| !p.is_drawable()).filter(|s| !s.is_empty());
    let bottoms = bottom.split(|p| !p.is_drawable()).filter(|s| !s.is_empty());
    for (t, b) in tops.zip(bottoms) {
        out.extend_from_slice(t);
        out.extend(b.iter().rev());
        out.push(PixelPoint::BREAK);
    }
    out
}

/// An error bar at each value, from the lower to the upper bound of its confidence interval.
pub(super) fn error_bar_segments(
    x: &[f64],
    [low, high]: &[Arc<[f64]>; 2],
    frame: &PlotFrame,
) -> Vec<[PixelPoint; 2]> {
    let mut out = Vec::new();
    for (x, (low, high)) in x.iter().zip(low.iter().zip(high.iter())) {
        let [a, b] = [frame.to_pixel_point(*x, *low), frame.to_pixel_point(*x, *high)];
        if a.is_drawable() && b.is_drawable() {
            let cap =
                |p: PixelPoint| [PixelPoint::new(p.x - 3.0, p.y), PixelPoint::new(p.x + 3.0, p.y)];
            out.extend([[a, b], cap(a), cap(b)]);
        }
    }
    out
}

/// Values with a gap on both sides, which a line would not show.
pub(super) fn isolated_points(points: &[PixelPoint]) -> Vec<PixelPoint> {
    let drawn = |i: Option<usize>| i.and_then(|i| points.get(i)).is_some_and(|p| p.is_drawable());
    (0..points.len())
        .filter(|i| points[*i].is_drawable() && !drawn(i.checked_sub(1)) && !drawn(Some(i + 1)))
        .map(|i| points[i])
        .collect()
}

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
