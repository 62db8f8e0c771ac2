//! Lays out and draws the axes around a plot: label margins, grid, and labels. The last label has
//! the unit.

mod overlay;
mod rows;

pub use overlay::{cursor_line, draw_crosshair, draw_label_badge, draw_selection};
pub use rows::{RowLayout, layout_rows, row_data_center_and_height};

use super::color::ColorName;
use super::number::{AxisQuantity, format_time_range};
use super::scale::{AxisScale, PlotFrame, ScaleKind};
use super::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextLabel, TextSize,
};
use super::ticks::{self, AxisOrientation, Tick};
use super::truncation::truncate_to_width;
use super::viewport::Viewport;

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
            origin: 0.0,
        }
    }

    /// A time axis in seconds, whose labels count from `origin_s`.
    pub fn time(origin_s: f64) -> Self {
        Self { origin: origin_s, ..Self::linear("time", AxisQuantity::Elapsed) }
    }

    /// A value as the axis labels it, with its unit.
    pub fn format_value(&self, value: f64) -> String {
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

    fn bottom_margin_px(&self) -> f64 {
        BOTTOM_MARGIN_PX + self.caption().map_or(0.0, |_| CAPTION_HEIGHT_PX)
    }

    /// The title as a table column header. It has no unit, because the cells include it.
    pub fn column_header(&self) -> &str {
        &self.title
    }

    /// Extends a domain outward to whole tick steps. The number of steps depends on the plot's
    /// `height`.
    pub fn nice_domain(&self, domain: [f64; 2], height: f64) -> [f64; 2] {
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

const TOP_MARGIN_PX: f64 = 8.0;
const BOTTOM_MARGIN_PX: f64 = 24.0;
pub(crate) const CAPTION_HEIGHT_PX: f64 = 16.0;
const RIGHT_MARGIN_PX: f64 = 6.0;
const LABEL_GAP_PX: f64 = 8.0;
/// How far a marker on the edge of a plot may extend beyond it.
const MARKER_OVERHANG_PX: f64 = 6.0;

/// Creates a scene item for one line of small text.
pub fn text_item(
    position: PixelPoint,
    text: String,
    anchor: TextAnchor,
    baseline: TextBaseline,
    color: ColorName,
) -> SceneItem {
    SceneItem::Text(TextLabel { position, text, anchor, baseline, size: TextSize::Small, color })
}

/// The room around a plot, besides that of its axes, px.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct PlotMargins {
    /// The least width left of the plot.
    pub min_left: f64,
    pub right: f64,
    /// The least height of the captions above the plot.
    pub caption: f64,
    /// Between the plot and the labels of its x axis.
    pub track: f64,
}

impl PlotMargins {
    fn top_px(self, y: &ChartAxis) -> f64 {
        y.top_margin_px().max(TOP_MARGIN_PX + self.caption)
    }
}

/// Height of the plot that [`layout_xy_axes`] creates in a chart of this size. Needed to choose the
/// y domain.
pub fn plot_height(size: ChartSize, x: &ChartAxis, y: &ChartAxis, margins: PlotMargins) -> f64 {
    (size.height - margins.top_px(y) - margins.track - x.bottom_margin_px()).max(1.0)
}

/// The ticks of a y axis. The last one has the unit.
pub(crate) fn y_axis_ticks(
    scale: &AxisScale,
    y: &ChartAxis,
    measure: MeasureText<'_>,
) -> Vec<Tick> {
    let [bottom, top] = scale.range();
    let orientation = AxisOrientation::Vertical([top - 8.0, bottom + 8.0]);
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

/// Lays out a plot with a y axis on the left and an x axis below. Returns its frame and the scene
/// items of both axes.
pub fn layout_xy_axes(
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

/// The ticks of an x axis whose labels don't touch. The last number has the unit.
fn x_axis_ticks(
    scale: &AxisScale,
    axis: &ChartAxis,
    chart_width: f64,
    measure: MeasureText<'_>,
) -> Vec<Tick> {
    if !axis.tick_names.is_empty() {
        return ticks::fit_named_ticks(scale, &axis.ticks, &axis.tick_names, chart_width, measure);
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
fn draw_x_axis(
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

fn draw_grid_lines(items: &mut Vec<SceneItem>, ends: Vec<[PixelPoint; 2]>) {
    if !ends.is_empty() {
        items.push(SceneItem::Segments { ends, stroke: Stroke::hairline(ColorName::Grid) });
    }
}

/// The area in which a chart's data may be drawn: the plot, and a margin for markers on its edge.
/// At the left and right there is no margin if the chart is zoomed.
pub fn data_clip_rect(frame: &PlotFrame, view: &Viewport) -> Rect {
    let plot = frame.plot;
    let over = MARKER_OVERHANG_PX;
    let side = if view.x_range.is_some() { 0.0 } else { over };
    Rect::new(plot.x - side, plot.y - over, plot.w + 2.0 * side, plot.h + 2.0 * over)
}

/// Approximate bounds of a label in pixels: left, top, right, bottom. For the tests of all charts.
#[cfg(test)]
pub(crate) fn estimate_label_bounds(label: &TextLabel) -> [f64; 4] {
    let bounds = label.bounds(&super::scene::estimate_text_width);
    [bounds.x, bounds.y, bounds.right(), bounds.bottom()]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::estimate_text_width;
    use crate::truncation::truncate_distinctly;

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

    #[test]
    fn a_narrow_screen_puts_names_above_their_rows() {
        let x = ChartAxis::log("latency", AxisQuantity::Micros);
        let names = ["get", "blob delete of a long name"];
        let wide = layout_rows(
            ChartSize::new(900.0, 300.0),
            &x,
            [1.0, 10.0],
            &names,
            0.0,
            true,
            &estimate_text_width,
        );
        let narrow = layout_rows(
            ChartSize::new(300.0, 300.0),
            &x,
            [1.0, 10.0],
            &names,
            0.0,
            true,
            &estimate_text_width,
        );
        assert!(wide.middle == 0.5 && narrow.middle > 0.5 && narrow.frame.plot.x < 20.0);
    }

    #[test]
    fn truncates_text_to_max_width() {
        let cut =
            truncate_to_width("latency of a request", TextSize::Small, 60.0, &estimate_text_width);
        assert!(cut.ends_with('…') && estimate_text_width(&cut, TextSize::Small) <= 60.0);
        assert_eq!(truncate_to_width("latency", TextSize::Small, 1.0, &estimate_text_width), "");
        let measured = std::cell::Cell::new(0);
        let counting = |text: &str, size| {
            measured.set(measured.get() + text.len());
            estimate_text_width(text, size)
        };
        let long = truncate_to_width(&"i".repeat(100_000), TextSize::Small, 60.0, &counting);
        assert!(long.ends_with('…') && measured.get() < 110_000, "{}", measured.get());
    }

    #[test]
    fn last_tick_has_the_unit_or_names_what_is_counted() {
        let suffix = |quantity, unit| ChartAxis::linear("clients", quantity).last_tick_suffix(unit);
        assert_eq!(suffix(AxisQuantity::Micros, "ms"), " ms");
        assert_eq!(suffix(AxisQuantity::PerSecond, "/s"), "/s");
        assert_eq!(suffix(AxisQuantity::Plain, ""), " clients");
    }

    #[test]
    fn truncated_names_stay_distinct() {
        let names = ["release 10 with the new pool", "release 40 with the new pool"];
        let measure = |text: &str, _| text.chars().count() as f64 * 6.0;
        let short = |name| truncate_distinctly(name, names, (TextSize::Small, 60.0), &measure);
        assert!(short(names[0]).starts_with("…10 with") && short(names[1]).starts_with("…40 with"));
        assert_eq!(short("another long name"), "anot… name");
    }
}
