//! The geometry of what is drawn along a line: markers, bands and error bars.

use std::sync::Arc;

use crate::decimate;
use crate::scale::PlotFrame;
use crate::scene::PixelPoint;

pub use crate::line::drawing::NeutralBand;

/// Distance between the markers of a long line.
const MARKER_SPACING_PX: f64 = 110.0;
/// From the left edge of the plot.
const FIRST_MARKER_PX: f64 = 14.0;
/// Of the line across each end of an error bar.
const CAP_HALF_WIDTH_PX: f64 = 3.0;
/// This many series have their markers at different positions.
const MARKER_PHASES: usize = 7;

/// Positions for some markers along the line of the n-th series, each at one of its points. Markers
/// of neighbouring series are at different positions, even if the lines are the same.
pub(super) fn spaced_marker_positions(
    points: &[PixelPoint],
    frame: &PlotFrame,
    series_index: usize,
) -> Vec<PixelPoint> {
    let phase = (series_index % MARKER_PHASES) as f64;
    let mut next =
        frame.plot.x + FIRST_MARKER_PX + MARKER_SPACING_PX * phase / MARKER_PHASES as f64;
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
            let cap = |p: PixelPoint| {
                [p.x - CAP_HALF_WIDTH_PX, p.x + CAP_HALF_WIDTH_PX].map(|x| PixelPoint::new(x, p.y))
            };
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
