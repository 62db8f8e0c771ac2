//! The layers of a line chart that belong to no single series: its lines with their names, a
//! reference level, and a neutral band.

use std::sync::Arc;

use super::LineChart;
use super::series::{LineKind, LineSeries, PlottedSeries};
use crate::axis::{CAPTION_HEIGHT_PX, PlotMargins};
use crate::color::{ColorName, Fill};
use crate::cursor::nearest_index;
use crate::decimate;
use crate::line_decorations::{isolated_points, spaced_marker_positions};
use crate::number::format_change;
use crate::plot::{Canvas, LabelledValues, Layer};
use crate::scale::{PlotFrame, ScaleKind};
use crate::scene::{
    ChartSize, DashPattern, MeasureText, PixelPoint, Rect, SceneItem, Stroke, StrokeWidth,
    TextAnchor, TextBaseline, TextLabel, TextSize, text_item,
};
use crate::truncation::{truncate_distinctly, truncate_middle, truncate_to_width};
use crate::viewport::{ChartCursor, Viewport};

/// With at most this many points that stand for separate runs, each gets a marker.
const MAX_POINTS_WITH_MARKERS: usize = 30;
/// With more points than this, lines are one device pixel wide.
const HAIRLINE_POINT_THRESHOLD: usize = 3000;

pub(super) struct Lines(pub Arc<LineChart>);

impl Lines {
    fn has_names(&self) -> bool {
        self.0.names_its_lines() && self.0.named_series().count() > 1
    }
}

impl Layer for Lines {
    fn margins(&self, size: ChartSize, measure: MeasureText<'_>) -> PlotMargins {
        let names = self.0.named_series().map(|series| series.label.as_str());
        let right =
            if self.has_names() { margin_for_names(names, size.width, measure) } else { 0.0 };
        PlotMargins { right, ..PlotMargins::default() }
    }

    fn draw(&self, canvas: &mut Canvas) {
        let Canvas { frame, view, size, measure, .. } = *canvas;
        let lines = Vec::from_iter(self.0.visible_series(view).map(|(_, series)| DrawnLine {
            label: series.data.label.clone(),
            color: series.data.color,
            points: self.0.line_points(series, frame),
        }));
        if self.has_names() {
            let margin = self.margins(size, measure).right;
            canvas.margins.extend(draw_line_names(&lines, frame.plot, margin, measure));
        }
        canvas.marks.extend(self.0.line_items(view, lines, frame));
    }

    fn values_at(&self, cursor: ChartCursor) -> LabelledValues {
        match (&self.0.series[..], nearest_index(&self.0.points.x, cursor.x)) {
            ([before, after], Some(at)) if self.0.shows_change => {
                vec![("change".into(), format_change(before.data.y[at], after.data.y[at]))]
            }
            _ => Vec::new(),
        }
    }

    fn cells_at(&self, _: f64) -> LabelledValues {
        Vec::new()
    }
}

impl LineChart {
    fn visible_series<'a>(
        &'a self,
        view: &'a Viewport,
    ) -> impl Iterator<Item = (usize, &'a PlottedSeries)> {
        self.series.iter().enumerate().filter(|(index, _)| view.is_series_visible(*index))
    }

    fn line_points(&self, series: &PlottedSeries, frame: &PlotFrame) -> Vec<PixelPoint> {
        match &series.path {
            Some(path) => path
                .iter()
                .map(|n| frame.to_pixel_point(self.points.x[*n], series.data.y[*n]))
                .collect(),
            None => self.series_points(&series.data, frame),
        }
    }

    fn marker_positions(
        &self,
        series: usize,
        points: &[PixelPoint],
        frame: &PlotFrame,
    ) -> Vec<PixelPoint> {
        let mut drawable = points.iter().copied().filter(|point| point.is_drawable());
        let is_of_runs = !self.points.labels.is_empty() && points.len() <= MAX_POINTS_WITH_MARKERS;
        if !self.series[series].is_named() {
            return Vec::new();
        }
        if is_of_runs || self.series[series].kind == LineKind::Scattered {
            return drawable.collect();
        }
        let mut marked = isolated_points(points);
        if !self.names_its_lines() {
            marked.extend(spaced_marker_positions(points, frame, series));
        } else {
            marked.extend(drawable.next_back());
        }
        marked
    }

    /// The line of a series, interrupted at the breaks.
    pub(super) fn series_points(&self, s: &LineSeries, frame: &PlotFrame) -> Vec<PixelPoint> {
        let mut points = Vec::with_capacity((frame.plot.w as usize * 4).min(s.y.len()) + 2);
        let ends = self.breaks.iter().copied().chain([self.points.x.len()]);
        let mut from = 0;
        for to in ends {
            let x = self.points.x.get(from..to);
            let y = s.y.get(from..to);
            if let (Some(x), Some(y)) = (x, y) {
                if !points.is_empty() {
                    points.push(PixelPoint::BREAK);
                }
                decimate::decimate_line(x, y, &frame.x, &frame.y, &mut points);
            }
            from = to;
        }
        points
    }

    /// `lines` are those of the visible series.
    fn line_items(
        &self,
        view: &Viewport,
        lines: Vec<DrawnLine>,
        frame: &PlotFrame,
    ) -> Vec<SceneItem> {
        let point_count: usize = lines.iter().map(|line| line.points.len()).sum();
        let mut lines =
            Vec::from_iter(self.visible_series(view).map(|(index, _)| index).zip(lines));
        // A dashed line stays visible on top of a solid one.
        lines.sort_by_key(|(index, _)| self.series[*index].kind == LineKind::Dashed);
        let mut items = Vec::new();
        for (index, DrawnLine { color, points, .. }) in lines {
            let marked = self.marker_positions(index, &points, frame);
            let series = &self.series[index];
            let dash = series.dash_pattern();
            let width = match dash {
                _ if point_count > HAIRLINE_POINT_THRESHOLD => StrokeWidth::Hairline,
                DashPattern::Solid => StrokeWidth::Px(2.0),
                _ => StrokeWidth::Px(1.5),
            };
            let stroke = Stroke { width, alpha: series.opacity(), ..Stroke::hairline(color) }
                .with_dash(dash);
            if series.kind != LineKind::Scattered {
                let bands = self.neutral_band.iter();
                let beyond = bands.flat_map(|band| band.draw_beyond(index, &points, stroke, frame));
                let beyond = Vec::from_iter(beyond);
                items.push(SceneItem::Path { points, stroke });
                items.extend(beyond);
            }
            items.push(SceneItem::Markers {
                points: marked,
                shape: series.marker,
                radius: 3.3,
                fill: Fill::translucent(color, series.opacity()),
                hollow: false,
            });
        }
        items
    }
}

const ROW_HEIGHT_PX: f64 = 14.0;
/// Between the plot and the names.
const GAP_PX: f64 = 9.0;
/// The largest share of a chart's width that the names take.
const MAX_WIDTH_SHARE: f64 = 0.27;
const MAX_WIDTH_PX: f64 = 170.0;

struct DrawnLine {
    label: String,
    color: ColorName,
    points: Vec<PixelPoint>,
}

impl DrawnLine {
    /// The height of its rightmost visible point.
    fn end_y(&self, plot: Rect) -> Option<f64> {
        let is_visible = |point: &&PixelPoint| point.is_drawable() && point.x <= plot.right() + 0.5;
        let end = self.points.iter().filter(is_visible).max_by(|a, b| a.x.total_cmp(&b.x))?;
        Some(end.y.clamp(plot.y, plot.bottom()))
    }
}

/// A name in one row, or in two if it is too wide and has a comma, or words that fit into two.
fn wrap<'a>(
    name: &'a str,
    max_width: f64,
    may_wrap: bool,
    measure: MeasureText<'_>,
) -> Vec<&'a str> {
    const SEPARATOR: &str = ", ";
    let is_too_wide = may_wrap && measure(name, TextSize::Strong) > max_width;
    match name.rfind(SEPARATOR).filter(|_| is_too_wide) {
        Some(comma) => vec![&name[..=comma], &name[comma + SEPARATOR.len()..]],
        None if is_too_wide => {
            let mut splits =
                name.rmatch_indices(' ').map(|(space, _)| vec![&name[..space], &name[space + 1..]]);
            splits
                .find(|rows| rows.iter().all(|row| measure(row, TextSize::Strong) <= max_width))
                .unwrap_or(vec![name])
        }
        None => vec![name],
    }
}

/// The margin that these names need in a chart of this width.
fn margin_for_names<'a>(
    names: impl Iterator<Item = &'a str>,
    chart_width: f64,
    measure: MeasureText<'_>,
) -> f64 {
    let max_width = (MAX_WIDTH_SHARE * chart_width).min(MAX_WIDTH_PX);
    let rows = names.flat_map(|name| wrap(name, max_width, true, measure));
    let rows = rows.map(|row| truncate_middle(row, TextSize::Strong, max_width, measure));
    GAP_PX + rows.map(|row| measure(&row, TextSize::Strong)).fold(0.0, f64::max).ceil()
}

struct PlacedName {
    top: f64,
    rows: Vec<String>,
    color: ColorName,
}

impl PlacedName {
    fn height(&self) -> f64 {
        ROW_HEIGHT_PX * self.rows.len() as f64
    }
}

/// Names of lines that end close together keep their order, and move apart.
fn draw_line_names(
    lines: &[DrawnLine],
    plot: Rect,
    margin: f64,
    measure: MeasureText<'_>,
) -> Vec<SceneItem> {
    let mut items = Vec::new();
    let names = place_names(lines, plot, margin - GAP_PX, measure);
    for PlacedName { top, rows, color } in names.into_iter().filter(|name| name.top >= 0.0) {
        for (index, text) in rows.into_iter().enumerate() {
            let y = top + ROW_HEIGHT_PX * (index as f64 + 0.5);
            items.push(SceneItem::Text(TextLabel {
                position: PixelPoint::new(plot.right() + GAP_PX, y),
                text,
                anchor: TextAnchor::Start,
                baseline: TextBaseline::Middle,
                size: TextSize::Strong,
                color,
            }));
        }
    }
    items
}

/// The names from top to bottom, without overlaps. If there are too many, the first ones are above
/// the chart.
fn place_names(
    lines: &[DrawnLine],
    plot: Rect,
    max_width: f64,
    measure: MeasureText<'_>,
) -> Vec<PlacedName> {
    let may_wrap = 2.0 * ROW_HEIGHT_PX * lines.len() as f64 <= plot.h + ROW_HEIGHT_PX;
    let mut ends = Vec::from_iter(
        lines
            .iter()
            .filter(|line| !line.label.is_empty())
            .filter_map(|line| Some((line.end_y(plot)?, line))),
    );
    ends.sort_by(|(a, _), (b, _)| a.total_cmp(b));
    let all_rows = Vec::from_iter(
        lines.iter().flat_map(|line| wrap(&line.label, max_width, may_wrap, measure)),
    );

    // Each name is at the end of its line, or else below the previous name.
    let mut names = Vec::new();
    let mut free_from = plot.y - ROW_HEIGHT_PX / 2.0;
    for (end_y, line) in ends {
        let truncate = |row| {
            truncate_distinctly(row, all_rows.iter().copied(), TextSize::Strong, max_width, measure)
        };
        let rows =
            wrap(&line.label, max_width, may_wrap, measure).into_iter().map(truncate).collect();
        let mut name = PlacedName { top: 0.0, rows, color: line.color };
        name.top = (end_y - name.height() / 2.0).max(free_from);
        free_from = name.top + name.height();
        names.push(name);
    }

    // Names that were pushed below the plot move back up, and push the others.
    let mut free_until = plot.bottom() + ROW_HEIGHT_PX / 2.0;
    for name in names.iter_mut().rev() {
        name.top = name.top.min(free_until - name.height());
        free_until = name.top;
    }
    names
}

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

impl Layer for Level {
    fn margins(&self, _: ChartSize, _: MeasureText<'_>) -> PlotMargins {
        PlotMargins { caption: CAPTION_HEIGHT_PX, ..PlotMargins::default() }
    }

    fn draw(&self, canvas: &mut Canvas) {
        let PlotFrame { plot, y: scale, .. } = *canvas.frame;
        let y = scale.to_px(self.value).clamp(plot.y, plot.bottom());
        canvas.marks.push(self.draw_in(Rect::from_corners(plot.x, y, plot.right(), plot.bottom())));
        canvas.margins.extend(self.draw_caption(scale.kind(), canvas.size, canvas.measure));
    }
}

impl Level {
    /// A sample of the level and its name, above the plot at the right.
    fn draw_caption(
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

/// The values around zero at which a line of changes has no colour.
#[derive(Clone, Debug)]
pub struct NeutralBand {
    /// The lower and the upper end for each series. Those of the first are shaded.
    pub limits: Vec<[f64; 2]>,
    pub color_below: ColorName,
    pub color_above: ColorName,
}

impl Layer for NeutralBand {
    fn draw(&self, canvas: &mut Canvas) {
        canvas.marks.extend(self.draw_background(canvas.frame));
    }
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
    fn draw_beyond(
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
