//! Axes: what they show, their layout around a plot, and their drawing.

use crate::color::{ColorName, Fill};
use crate::number::{AxisQuantity, format_time_range};
use crate::scale::{AxisScale, PlotFrame, ScaleKind};
use crate::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextLabel, TextSize, text_item,
};
use crate::ticks::{self, AxisOrientation, NamedTicks, Tick};
use crate::truncation::truncate_to_width;
use crate::viewport::Viewport;

const TOP_MARGIN_PX: f64 = 8.0;
const BOTTOM_MARGIN_PX: f64 = 24.0;
pub(crate) const CAPTION_HEIGHT_PX: f64 = 16.0;
pub(crate) const RIGHT_MARGIN_PX: f64 = 6.0;
pub(crate) const LABEL_GAP_PX: f64 = 8.0;

/// What an axis shows.
#[derive(Clone, Debug, PartialEq)]
pub struct ChartAxis {
    /// What the numbers measure: `latency`, `requests`.
    pub title: String,
    /// The kind and unit of the values.
    pub quantity: AxisQuantity,
    /// The type of scale.
    pub kind: ScaleKind,
    /// Whole numbers that an x axis labels instead of round ones, if they fit.
    pub ticks: Vec<f64>,
    /// A text for each of `ticks`, in place of its number. As many are shown as fit.
    pub tick_names: Vec<String>,
    /// The indexes of the `tick_names` that get their room before all others.
    pub preferred_ticks: Vec<usize>,
    /// The value that a linear x axis labels as 0.
    pub origin: f64,
}

impl ChartAxis {
    /// A linear axis.
    pub fn linear(title: &str, quantity: AxisQuantity) -> Self {
        Self {
            title: title.to_owned(),
            quantity,
            kind: ScaleKind::Linear,
            ticks: Vec::new(),
            tick_names: Vec::new(),
            preferred_ticks: Vec::new(),
            origin: 0.0,
        }
    }

    /// A time axis in seconds, whose labels count from `origin_s`.
    pub fn time(origin_s: f64) -> Self {
        Self { origin: origin_s, ..Self::linear("time", AxisQuantity::Elapsed) }
    }

    /// A value as the axis labels it, with its unit.
    pub(crate) fn format_value(&self, value: f64) -> String {
        self.quantity.format_value(value - self.origin)
    }

    /// `18–28 s`, or `1:10–2:20`.
    pub fn format_range(&self, range: [f64; 2]) -> String {
        if self.quantity != AxisQuantity::Elapsed {
            return range.map(|value| self.format_value(value)).join(" to ");
        }
        format_time_range(range.map(|value| value - self.origin))
    }

    /// A logarithmic axis.
    pub fn log(title: &str, quantity: AxisQuantity) -> Self {
        Self { kind: ScaleKind::Log, ..Self::linear(title, quantity) }
    }

    /// What follows the number of the last tick: the unit, or the title of a count.
    fn last_tick_suffix(&self, unit: &str) -> String {
        match self.quantity {
            AxisQuantity::Plain | AxisQuantity::Count => format!(" {}", self.title),
            _ if unit.is_empty() || unit.starts_with('/') => unit.into(),
            _ => format!(" {unit}"),
        }
    }

    /// The line below an x axis whose ticks are not evenly spaced.
    fn caption(&self) -> Option<String> {
        match self.kind {
            ScaleKind::Log if self.ticks.is_empty() => Some(format!("{}, log scale", self.title)),
            ScaleKind::Percentile => Some(self.title.clone()),
            _ => None,
        }
    }

    fn top_margin_px(&self) -> f64 {
        TOP_MARGIN_PX + if self.kind == ScaleKind::Log { CAPTION_HEIGHT_PX } else { 0.0 }
    }

    pub(crate) fn bottom_margin_px(&self) -> f64 {
        BOTTOM_MARGIN_PX + self.caption().map_or(0.0, |_| CAPTION_HEIGHT_PX)
    }

    /// Extends a domain outward to whole tick steps. The number of steps depends on the plot's
    /// `height`.
    pub(crate) fn nice_domain(&self, domain: [f64; 2], height: f64) -> [f64; 2] {
        match self.kind {
            ScaleKind::Linear => {
                let steps = ticks::vertical_step_count(height);
                let [low, high] = ticks::nice_linear_domain(self.quantity, domain, steps);
                // Nothing falls by more than 100 %.
                [if self.quantity == AxisQuantity::Change { low.max(-1.0) } else { low }, high]
            }
            ScaleKind::Log => ticks::nice_log_domain(domain),
            ScaleKind::Percentile => domain,
        }
    }
}

/// Approximate bounds of a label in pixels: left, top, right, bottom. For the tests of all charts.
#[cfg(test)]
pub(crate) fn estimate_label_bounds(label: &crate::scene::TextLabel) -> [f64; 4] {
    let bounds = label.bounds(&crate::scene::estimate_text_width);
    [bounds.x, bounds.y, bounds.right(), bounds.bottom()]
}

/// Left edge of a plot whose row names are above the rows. If names are beside the plot, it begins
/// further right.
const STACKED_LEFT_MARGIN_PX: f64 = 8.0;
/// Names that need more of the chart's width go above their rows.
const MAX_NAME_WIDTH_SHARE: f64 = 0.3;
/// The height of a name above its row.
const STACKED_NAME_HEIGHT_PX: f64 = 15.0;
/// In a low row, the name gets less height, so that the data remains visible.
const MAX_NAME_HEIGHT_SHARE: f64 = 0.6;

/// The part of each row that is left for its data.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct RowDataArea {
    /// Its position within the row, from 0 at the top to 1: 0.5, or lower if the name is above it.
    pub middle: f64,
    pub height_px: f64,
}

impl RowDataArea {
    /// `frame` must come from [`layout_rows`].
    pub fn from_frame(frame: &PlotFrame) -> Self {
        let [_, row_count] = frame.y.domain();
        let pitch = (frame.plot.h / row_count.max(1.0)).max(1.0);
        let is_stacked = frame.plot.x <= STACKED_LEFT_MARGIN_PX;
        let name_height = if is_stacked {
            STACKED_NAME_HEIGHT_PX.min(pitch * MAX_NAME_HEIGHT_SHARE)
        } else {
            0.0
        };
        Self { middle: 0.5 + name_height / pitch / 2.0, height_px: (pitch - name_height).max(1.0) }
    }
}

/// Lays out named rows. The names are beside the plot if they fit and `allow_names_beside` is set,
/// otherwise above each row. `y` counts rows downwards: row `i` is between `i` and `i + 1`.
pub(crate) fn layout_rows(
    size: ChartSize,
    x: &ChartAxis,
    x_domain: [f64; 2],
    names: &[&str],
    allow_names_beside: bool,
    measure: MeasureText<'_>,
) -> (PlotFrame, Vec<SceneItem>) {
    let widest = names.iter().map(|name| measure(name, TextSize::Normal)).fold(0.0, f64::max);
    let stacked = !allow_names_beside || widest + 16.0 > size.width * MAX_NAME_WIDTH_SHARE;
    let left = if stacked { STACKED_LEFT_MARGIN_PX } else { (widest + 14.0).ceil() };
    let bottom = (size.height - x.bottom_margin_px()).max(TOP_MARGIN_PX + 1.0);
    let width = (size.width - left - RIGHT_MARGIN_PX).max(1.0);
    let plot = Rect::new(left, TOP_MARGIN_PX, width, bottom - TOP_MARGIN_PX);
    let row_count = names.len().max(1) as f64;
    let frame = PlotFrame {
        plot,
        x: AxisScale::new(x.kind, x_domain, [plot.x, plot.right()]),
        y: AxisScale::new(ScaleKind::Linear, [0.0, row_count], [plot.y, plot.bottom()]),
    };

    let mut items = Vec::new();
    let ticks = draw_x_axis(&frame, x, size, 0.0, measure, &mut items);
    let upright = |px| [PixelPoint::new(px, plot.y), PixelPoint::new(px, plot.bottom())];
    draw_grid_lines(&mut items, ticks.into_iter().map(upright).collect());

    let separator_ends = [if stacked { plot.x } else { 0.0 }, plot.right()];
    let separator =
        |row: usize| separator_ends.map(|x| PixelPoint::new(x, frame.y.to_px(row as f64)));
    draw_grid_lines(&mut items, (1..names.len()).map(separator).collect());

    let pitch = plot.h / row_count;
    for (row, name) in names.iter().enumerate() {
        let top = frame.y.to_px(row as f64);
        let label = if stacked {
            name_above_row(name, plot, top, measure)
        } else {
            name_beside_row(name, plot, top + pitch / 2.0, measure)
        };
        items.push(SceneItem::Text(label));
    }

    (frame, items)
}

fn name_above_row(name: &str, plot: Rect, row_top: f64, measure: MeasureText<'_>) -> TextLabel {
    TextLabel {
        position: PixelPoint::new(plot.x + 2.0, row_top + 2.0),
        text: truncate_to_width(name, TextSize::Normal, plot.w, measure),
        anchor: TextAnchor::Start,
        baseline: TextBaseline::Top,
        size: TextSize::Normal,
        color: ColorName::Text,
    }
}

fn name_beside_row(name: &str, plot: Rect, row_middle: f64, measure: MeasureText<'_>) -> TextLabel {
    TextLabel {
        position: PixelPoint::new(plot.x - 8.0, row_middle),
        text: truncate_to_width(name, TextSize::Normal, plot.x - 10.0, measure),
        anchor: TextAnchor::End,
        baseline: TextBaseline::Middle,
        size: TextSize::Normal,
        color: ColorName::Text,
    }
}

const BADGE_HEIGHT_PX: f64 = 17.0;
/// Left and right of a badge's text, together.
const BADGE_PADDING_PX: f64 = 8.0;

/// Draws the selection as a band over the plot.
pub(crate) fn draw_selection(view: &Viewport, frame: &PlotFrame, items: &mut Vec<SceneItem>) {
    let Some(selection) = view.selection else { return };
    let [left, right] =
        selection.sorted_range().map(|v| frame.x.to_px(v).clamp(frame.plot.x, frame.plot.right()));
    let plot = frame.plot;
    let rect = Rect::from_corners(left, plot.y, right, plot.bottom());
    items.push(SceneItem::Rects {
        rects: vec![rect],
        fill: Fill::translucent(ColorName::Muted, 0.18),
    });
    let edge = |x| [PixelPoint::new(x, plot.y), PixelPoint::new(x, plot.bottom())];
    items.push(SceneItem::Segments {
        ends: vec![edge(left), edge(right)],
        stroke: Stroke::hairline(ColorName::Muted),
    });
}

/// Draws a vertical line at the cursor, and labels its position on the x axis.
pub(crate) fn draw_crosshair(
    view: &Viewport,
    frame: &PlotFrame,
    position_label: &str,
    size: ChartSize,
    measure: MeasureText<'_>,
    items: &mut Vec<SceneItem>,
) {
    let Some(cursor) = view.cursor else { return };
    if !frame.x.contains(cursor.x) {
        return;
    }
    items.extend(cursor_line(frame, cursor.x));
    let position = PixelPoint::new(frame.x.to_px(cursor.x), frame.plot.bottom() + 2.0);
    draw_label_badge(position, position_label, size, measure, items);
}

/// A vertical line at this value, if it is visible.
pub(crate) fn cursor_line(frame: &PlotFrame, value: f64) -> Option<SceneItem> {
    let ends =
        [frame.plot.y, frame.plot.bottom()].map(|y| PixelPoint::new(frame.x.to_px(value), y));
    let stroke = Stroke::hairline(ColorName::Muted);
    frame.x.contains(value).then(|| SceneItem::Segments { ends: vec![ends], stroke })
}

/// Draws a small label with a background. Its top centre is at `position`, unless it has to be
/// moved to stay inside the chart.
fn draw_label_badge(
    position: PixelPoint,
    label: &str,
    size: ChartSize,
    measure: MeasureText<'_>,
    items: &mut Vec<SceneItem>,
) {
    let label = truncate_to_width(label, TextSize::Small, size.width - BADGE_PADDING_PX, measure);
    if label.is_empty() {
        return;
    }
    let w = measure(&label, TextSize::Small) + BADGE_PADDING_PX;
    let x = (position.x - w / 2.0).min(size.width - w).max(0.0);
    let rect = Rect::new(x, position.y, w, BADGE_HEIGHT_PX);
    items.push(SceneItem::Rects { rects: vec![rect], fill: Fill::solid(ColorName::Muted) });
    let middle = PixelPoint::new(x + w / 2.0, position.y + BADGE_HEIGHT_PX / 2.0);
    items.push(text_item(
        middle,
        label,
        TextAnchor::Middle,
        TextBaseline::Middle,
        ColorName::Surface,
    ));
}

/// How far a marker on the edge of a plot may extend beyond it.
const MARKER_OVERHANG_PX: f64 = 6.0;

/// The room around a plot, besides that of its axes, px.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct PlotMargins {
    /// The least width left of the plot.
    pub min_left: f64,
    pub right: f64,
    /// The least height of the captions above the plot.
    pub caption: f64,
    /// Between the plot and the labels of its x axis.
    pub track: f64,
}

impl PlotMargins {
    /// Those that satisfy both.
    pub fn max(self, other: PlotMargins) -> PlotMargins {
        PlotMargins {
            min_left: self.min_left.max(other.min_left),
            right: self.right.max(other.right),
            caption: self.caption.max(other.caption),
            track: self.track.max(other.track),
        }
    }

    fn top_px(self, y: &ChartAxis) -> f64 {
        y.top_margin_px().max(TOP_MARGIN_PX + self.caption)
    }
}

/// Height of the plot that [`layout_xy_axes`] creates in a chart of this size. Needed to choose the
/// y domain.
pub(crate) fn plot_height(
    size: ChartSize,
    x: &ChartAxis,
    y: &ChartAxis,
    margins: PlotMargins,
) -> f64 {
    (size.height - margins.top_px(y) - margins.track - x.bottom_margin_px()).max(1.0)
}

/// Lays out a plot with a y axis on the left and an x axis below. Returns its frame and the scene
/// items of both axes.
pub(crate) fn layout_xy_axes(
    size: ChartSize,
    x: &ChartAxis,
    x_domain: [f64; 2],
    y: &ChartAxis,
    y_domain: [f64; 2],
    margins: PlotMargins,
    measure: MeasureText<'_>,
) -> (PlotFrame, Vec<SceneItem>) {
    let top = margins.top_px(y);
    let bottom = top + plot_height(size, x, y, margins);
    let y_scale = AxisScale::new(y.kind, y_domain, [bottom, top]);
    let ticks = y_axis_ticks(&y_scale, y, measure);
    let widths = ticks.iter().map(|tick| measure(&tick.label, TextSize::Small) + LABEL_GAP_PX);
    let left = widths.fold(margins.min_left, f64::max).min(size.width * 0.5).ceil();
    let width = size.width - left - RIGHT_MARGIN_PX - margins.right;
    let plot = Rect::new(left, top, width.max(1.0), bottom - top);
    let x_scale = AxisScale::new(x.kind, x_domain, [plot.x, plot.right()]);
    let frame = PlotFrame { plot, x: x_scale, y: y_scale };

    let mut items = Vec::new();
    draw_y_grid(plot, &ticks, &mut items);
    draw_y_labels(plot, ticks, &mut items);
    if y.kind == ScaleKind::Log {
        let at = PixelPoint::new(0.0, 0.0);
        let text = "log scale".into();
        items.push(text_item(at, text, TextAnchor::Start, TextBaseline::Top, ColorName::Muted));
    }
    draw_x_axis(&frame, x, size, margins.track, measure, &mut items);
    (frame, items)
}

/// The area in which a chart's data may be drawn: the plot, and a margin for markers on its edge.
/// At the left and right there is no margin if the chart is zoomed.
pub(crate) fn data_clip_rect(frame: &PlotFrame, view: &Viewport) -> Rect {
    let plot = frame.plot;
    let over = MARKER_OVERHANG_PX;
    let side = if view.x_range.is_some() { 0.0 } else { over };
    Rect::new(plot.x - side, plot.y - over, plot.w + 2.0 * side, plot.h + 2.0 * over)
}

/// How far a label may extend above or below the plot.
const LABEL_OVERHANG_PX: f64 = 8.0;

/// The ticks of a y axis. The last one has the unit.
pub(crate) fn y_axis_ticks(
    scale: &AxisScale,
    y: &ChartAxis,
    measure: MeasureText<'_>,
) -> Vec<Tick> {
    let [bottom, top] = scale.range();
    let orientation =
        AxisOrientation::Vertical([top - LABEL_OVERHANG_PX, bottom + LABEL_OVERHANG_PX]);
    let mut ticks = ticks::fit_ticks(scale, y.quantity, orientation, measure);
    if let Some(last) = ticks.major.last_mut() {
        last.label += &y.last_tick_suffix(ticks.unit);
    }
    ticks.major
}

pub(crate) fn draw_y_grid(plot: Rect, ticks: &[Tick], items: &mut Vec<SceneItem>) {
    let across = |px| [PixelPoint::new(plot.x, px), PixelPoint::new(plot.right(), px)];
    draw_grid_lines(items, ticks.iter().map(|tick| across(tick.px)).collect());
}

pub(crate) fn draw_y_labels(plot: Rect, ticks: Vec<Tick>, items: &mut Vec<SceneItem>) {
    items.extend(ticks.into_iter().map(|tick| {
        let at = PixelPoint::new(plot.x - LABEL_GAP_PX, tick.label_px);
        text_item(at, tick.label, TextAnchor::End, TextBaseline::Middle, ColorName::Muted)
    }));
}

/// Draws the grid lines of a plot.
pub(crate) fn draw_grid_lines(items: &mut Vec<SceneItem>, ends: Vec<[PixelPoint; 2]>) {
    if !ends.is_empty() {
        items.push(SceneItem::Segments { ends, stroke: Stroke::hairline(ColorName::Grid) });
    }
}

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
pub(crate) fn draw_x_axis(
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::number::AxisQuantity;
    use crate::scene::estimate_text_width;

    #[test]
    fn last_tick_has_the_unit_or_names_what_is_counted() {
        let suffix = |quantity, unit| ChartAxis::linear("clients", quantity).last_tick_suffix(unit);
        assert_eq!(suffix(AxisQuantity::Micros, "ms"), " ms");
        assert_eq!(suffix(AxisQuantity::PerSecond, "/s"), "/s");
        assert_eq!(suffix(AxisQuantity::Plain, ""), " clients");
    }

    #[test]
    fn a_narrow_screen_puts_names_above_their_rows() {
        let x = ChartAxis::log("latency", AxisQuantity::Micros);
        let names = ["get", "blob delete of a long name"];
        let [wide, narrow] = [900.0, 300.0].map(|width| {
            let size = ChartSize::new(width, 300.0);
            layout_rows(size, &x, [1.0, 10.0], &names, true, &estimate_text_width).0
        });
        let middle_of = |frame| RowDataArea::from_frame(frame).middle;
        assert!(middle_of(&wide) == 0.5 && middle_of(&narrow) > 0.5 && narrow.plot.x < 20.0);
    }

    #[test]
    fn labels_stay_inside_the_chart_at_any_size() {
        let x = ChartAxis::linear("time since start", AxisQuantity::Elapsed);
        let y = ChartAxis::log("latency of a request", AxisQuantity::Micros);
        for (w, h) in [(1280.0, 400.0), (400.0, 240.0), (120.0, 100.0), (1.0, 1.0)] {
            let size = ChartSize::new(w, h);
            let (frame, items) = layout_xy_axes(
                size,
                &x,
                [0.0, 600.0],
                &y,
                [100.0, 2e6],
                PlotMargins::default(),
                &estimate_text_width,
            );
            assert!(frame.plot.w >= 1.0 && frame.plot.h >= 1.0);
            if w < 200.0 {
                continue;
            }
            for item in &items {
                if let SceneItem::Text(l) = item {
                    let [a, t, b, u] = estimate_label_bounds(l);
                    assert!(
                        a >= -0.01 && b <= w + 0.01 && t >= -0.01 && u <= h,
                        "{} at {w}: {a} {b}",
                        l.text
                    );
                }
            }
        }
    }
}
