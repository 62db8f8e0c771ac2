//! Draws the x axis below a plot. Its last label has the unit.

use super::{BOTTOM_MARGIN_PX, ChartAxis, LABEL_GAP_PX};
use crate::color::ColorName;
use crate::scale::{AxisScale, PlotFrame};
use crate::scene::{
    ChartSize, MeasureText, PixelPoint, SceneItem, Stroke, TextAnchor, TextBaseline, TextSize,
    text_item,
};
use crate::ticks::{self, AxisOrientation, NamedTicks, Tick};
use crate::truncation::truncate_to_width;

/// The ticks of an x axis whose labels don't touch. The last number has the unit.
fn x_axis_ticks(
    scale: &AxisScale,
    axis: &ChartAxis,
    chart_width: f64,
    measure: MeasureText<'_>,
) -> Vec<Tick> {
    if !axis.tick_names.is_empty() {
        let named = NamedTicks {
            values: &axis.ticks,
            names: &axis.tick_names,
            preferred: &axis.preferred_ticks,
        };
        return ticks::fit_named_ticks(scale, named, chart_width, measure);
    }
    let labelled =
        AxisScale::new(scale.kind(), scale.domain().map(|end| end - axis.origin), scale.range());
    let orientation = AxisOrientation::Horizontal([0.0, chart_width]);
    let mut ticks =
        ticks::fit_given_ticks(&labelled, axis.quantity, orientation, &axis.ticks, measure)
            .unwrap_or_else(|| ticks::fit_ticks(&labelled, axis.quantity, orientation, measure));
    let half_width = |label: &str| measure(label, TextSize::Small) / 2.0;
    if let Some(mut last) = ticks.major.pop() {
        last.label += &axis.last_tick_suffix(ticks.unit);
        last.label = truncate_to_width(&last.label, TextSize::Small, chart_width / 2.0, measure);
        let half = half_width(&last.label);
        last.label_px = last.label_px.min(chart_width - half).max(half);
        let last_start = last.label_px - half - LABEL_GAP_PX;
        for tick in &mut ticks.major {
            if tick.label_px + half_width(&tick.label) > last_start {
                tick.label.clear();
            }
        }
        ticks.major.push(last);
    }
    ticks.major
}

/// Adds the axis below the plot. Returns the positions of its ticks, px.
pub(super) fn draw_x_axis(
    frame: &PlotFrame,
    axis: &ChartAxis,
    size: ChartSize,
    track_height: f64,
    measure: MeasureText<'_>,
    items: &mut Vec<SceneItem>,
) -> Vec<f64> {
    let plot = frame.plot;
    let ticks = x_axis_ticks(&frame.x, axis, size.width, measure);
    let positions = ticks.iter().map(|tick| tick.px).collect();
    let ends = [plot.x, plot.right()].map(|x| PixelPoint::new(x, plot.bottom()));
    items.push(SceneItem::Segments { ends: vec![ends], stroke: Stroke::hairline(ColorName::Axis) });
    let bottom = plot.bottom() + track_height;
    let mut add_text = |x, y, text| {
        let at = PixelPoint::new(x, y);
        items.push(text_item(at, text, TextAnchor::Middle, TextBaseline::Top, ColorName::Muted));
    };
    for tick in ticks.into_iter().filter(|tick| !tick.label.is_empty()) {
        add_text(tick.label_px, bottom + LABEL_GAP_PX, tick.label);
    }
    if let Some(caption) = axis.caption().filter(|_| size.height > axis.bottom_margin_px()) {
        let caption = truncate_to_width(&caption, TextSize::Small, plot.w, measure);
        add_text(plot.x + plot.w / 2.0, bottom + BOTTOM_MARGIN_PX, caption);
    }
    positions
}
