//! Changes the visible part of the x axis, within the domain of the chart.

use super::Viewport;
use super::navigation::CursorNavigation;
use crate::scale::PlotFrame;

/// Smallest visible part of the x axis, as a fraction of its length in pixels.
const MIN_ZOOM_FRACTION: f64 = 1e-5;

/// Pans the visible range so that it includes the cursor.
pub(super) fn pan_to_cursor<C: CursorNavigation + ?Sized>(
    view: &mut Viewport,
    x: f64,
    frame: &PlotFrame,
    chart: &C,
) {
    let Some([lo, hi]) = view.x_range else { return };
    let a = frame.x.to_px(lo);
    let b = frame.x.to_px(hi);
    let p = frame.x.to_px(x);
    let shift = if p < a {
        p - a
    } else if p > b {
        p - b
    } else {
        return;
    };
    view.x_range =
        clamp_zoom_range(chart, frame, [frame.x.to_value(a + shift), frame.x.to_value(b + shift)]);
}

/// Zooms around the cursor, or the middle, by a factor of the visible length.
pub(super) fn zoom_by<C: CursorNavigation + ?Sized>(
    view: &mut Viewport,
    factor: f64,
    frame: &PlotFrame,
    chart: &C,
) {
    let [a, b] = frame.x.range();
    let middle =
        view.cursor.map_or(f64::midpoint(a, b), |c| frame.x.to_px(c.x).clamp(a.min(b), a.max(b)));
    let ends = [middle - (middle - a) * factor, middle + (b - middle) * factor];
    view.x_range = clamp_zoom_range(chart, frame, ends.map(|p| frame.x.to_value(p)));
}

/// Clamps a zoom range to the chart's domain. `None` if it is the whole domain. If the range is too
/// small, the current one is kept.
pub(super) fn clamp_zoom_range<C: CursorNavigation + ?Sized>(
    chart: &C,
    frame: &PlotFrame,
    [lo, hi]: [f64; 2],
) -> Option<[f64; 2]> {
    let full = chart.x_domain();
    let lo = lo.max(full[0]);
    let hi = hi.min(full[1]);
    let px = |v: f64| frame.x.to_px(v);
    let whole = (px(full[1]) - px(full[0])).abs();
    let part = (px(hi) - px(lo)).abs();
    if !part.is_finite() || hi <= lo || part < whole * MIN_ZOOM_FRACTION {
        return (frame.x.domain() != full).then_some(frame.x.domain());
    }
    (part < whole * (1.0 - 1e-9)).then_some([lo, hi])
}
