//! The heat map of latencies over time: a logarithmic latency axis, and counts as colours.

use std::ops::Range;

use crate::annotations::TimeAnnotations;
use crate::axis::{self, ChartAxis, PlotMargins};
use crate::color::{ColorName, Fill};
use crate::event_track::EventTrack;
use crate::figure::{Chart, ChartError, ChartTable, DrawnChart, check_length};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::number::AxisQuantity;
use crate::readout::{CursorReadout, ReadoutValue};
use crate::scale::{PlotFrame, ScaleKind, sanitize_domain};
use crate::scene::{
    ChartSize, DashPattern, MeasureText, PixelPoint, Raster, Rect, Scene, SceneItem, Stroke,
    TextAnchor, TextBaseline, TextSize, text_item,
};
use crate::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

/// The colour of lines: the only series colour that is not similar to one in the ramp.
const LINE_COLOR: ColorName = ColorName::Series(1);

/// The levels of counts up to this one are precomputed, which saves a logarithm for most cells.
const MAX_TABULATED_COUNT: u32 = 4095;
const COLOR_SCALE_WIDTH_PX: usize = 80;
/// Between the colour scale and its labels.
const COLOR_SCALE_GAP_PX: f64 = 6.0;
/// A narrower chart has no colour scale.
const MIN_WIDTH_FOR_COLOR_SCALE_PX: f64 = 260.0;
/// In a narrower chart, the colour scale has only numbers.
const MIN_WIDTH_FOR_SCALE_TITLE_PX: f64 = 420.0;

/// A chart of counts by time and latency.
#[derive(Clone, Debug)]
pub struct Heatmap {
    title: String,
    x_axis: ChartAxis,
    y_axis: ChartAxis,
    grid: HeatmapGrid,
    counts: Vec<u32>,
    max_count: u32,
    occupied_bins: Option<[usize; 2]>,
    annotations: TimeAnnotations,
    lines: Vec<HeatmapLine>,
}

/// A line over the counts, such as a percentile.
#[derive(Clone, Debug)]
pub struct HeatmapLine {
    pub label: String,
    pub dash: DashPattern,
    /// Points in the units of the axes, in ascending order of x.
    pub points: Vec<[f64; 2]>,
}

impl Heatmap {
    /// A chart of `counts`, column by column, each starting with the lowest bin.
    ///
    /// # Errors
    /// The number of counts does not match the grid, or the grid is not above zero.
    pub fn new(
        title: &str,
        x: ChartAxis,
        y: ChartAxis,
        grid: HeatmapGrid,
        counts: Vec<u32>,
    ) -> Result<Self, ChartError> {
        check_length("counts", counts.len(), grid.columns.saturating_mul(grid.bins))?;
        grid.validate()?;
        let max_count = counts.iter().copied().max().unwrap_or(0);
        let occupied_bins = occupied_bin_range(&counts, grid.bins);
        Ok(Self {
            title: title.to_owned(),
            x_axis: x,
            y_axis: ChartAxis { kind: ScaleKind::Log, ..y },
            grid,
            counts,
            max_count,
            occupied_bins,
            annotations: TimeAnnotations::default(),
            lines: Vec::new(),
        })
    }

    /// Annotates time ranges.
    pub fn with_annotations(mut self, annotations: TimeAnnotations) -> Self {
        self.annotations = annotations;
        self
    }

    /// Derives the latency range only from the counts at time `x` and later, because earlier ones
    /// may be outliers.
    pub fn with_y_range_from_counts_after(mut self, time: f64) -> Self {
        let skipped = ((time - self.grid.start) / self.grid.step).ceil().max(0.0) as usize;
        let later = self.counts.get(skipped * self.grid.bins..).unwrap_or_default();
        self.occupied_bins = occupied_bin_range(later, self.grid.bins).or(self.occupied_bins);
        self
    }

    /// Draws a line over the counts.
    pub fn with_line(mut self, line: HeatmapLine) -> Self {
        self.lines.push(line);
        self
    }

    fn column_counts(&self, column: usize) -> &[u32] {
        self.counts.get(column * self.grid.bins..(column + 1) * self.grid.bins).unwrap_or_default()
    }

    fn format_bin_range(&self, bin: usize) -> String {
        let q = self.y_axis.quantity;
        format!(
            "{} to {}",
            q.format_value(self.grid.bin_lower_edge(bin)),
            q.format_value(self.grid.bin_lower_edge(bin + 1))
        )
    }

    fn draw_chart(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let [low, high] = self.occupied_bins.unwrap_or([0, self.grid.bins.saturating_sub(1)]);
        let x_domain = view.visible_domain(self.x_domain());
        let y_domain = [self.grid.bin_lower_edge(low), self.grid.bin_lower_edge(high + 1)];
        let track = EventTrack::new(&self.annotations);
        let margins = PlotMargins {
            min_left: track.name_width(measure),
            track: track.height(),
            ..PlotMargins::default()
        };
        let (frame, mut items) = axis::layout_xy_axes(
            size,
            &self.x_axis,
            x_domain,
            &self.y_axis,
            y_domain,
            margins,
            measure,
        );

        self.draw_color_scale(size, measure, &mut items);
        let within_plot = |items| SceneItem::Clip { rect: frame.plot, items };
        if let Some(image) = self.visible_cells_image(&frame) {
            items.push(within_plot(vec![image]));
            items.push(within_plot(self.line_items(&frame)));
        }
        items.push(within_plot(self.annotations.draw_highlights(&frame, true)));
        items.extend(track.draw(&frame, measure));
        DrawnChart { scene: Scene { items, ..Scene::new(size) }, frame }
    }

    /// `None` if there are no counts, or no column is visible.
    fn visible_cells_image(&self, frame: &PlotFrame) -> Option<SceneItem> {
        let grid = &self.grid;
        let [low, high] = self.occupied_bins?;
        let [start, end] = frame.x.domain().map(|x| (x - grid.start) / grid.step);
        let from = (start.floor().max(0.0) as usize).min(grid.columns);
        let to = (end.ceil().max(0.0) as usize).min(grid.columns);
        if from >= to {
            return None;
        }
        let rect = self.cells_rect(from..to, low..high + 1, frame);
        let raster = self.rasterize_columns(from, to, frame.plot.w.round() as usize);
        Some(SceneItem::Image { rect, raster })
    }

    fn cells_rect(&self, columns: Range<usize>, bins: Range<usize>, frame: &PlotFrame) -> Rect {
        Rect::from_corners(
            frame.x.to_px(self.grid.column_start(columns.start)),
            frame.y.to_px(self.grid.bin_lower_edge(bins.end)),
            frame.x.to_px(self.grid.column_start(columns.end)),
            frame.y.to_px(self.grid.bin_lower_edge(bins.start)),
        )
    }

    /// The raster of the columns `from..to`, at most `width` wide. If columns share a pixel, it
    /// shows the largest count.
    fn rasterize_columns(&self, from: usize, to: usize, width: usize) -> Raster {
        let [low, high] = self.occupied_bins.unwrap_or([0, 0]);
        let columns = to - from;
        let bins = high + 1 - low;
        let width = columns.min(width.max(1));
        let mut levels = vec![0u8; width * bins];
        let level = self.count_to_color_level_fn();
        for i in 0..columns {
            let x = i * width / columns;
            for (row, count) in self.column_counts(from + i)[low..=high].iter().enumerate() {
                let cell = &mut levels[(bins - 1 - row) * width + x];
                *cell = (*cell).max(level(*count));
            }
        }
        Raster { width, height: bins, levels }
    }

    /// Returns the function that maps a count to a colour level. It is logarithmic, so that one
    /// request among thousands is visible.
    fn count_to_color_level_fn(&self) -> impl Fn(u32) -> u8 + use<> {
        let log_max = libm::log1p(f64::from(self.max_count)).max(f64::MIN_POSITIVE);
        let level = move |c: u32| {
            if c == 0 {
                0
            } else {
                1 + (254.0 * libm::log1p(f64::from(c)) / log_max).round().min(254.0) as u8
            }
        };
        let table: Vec<u8> = (0..=self.max_count.min(MAX_TABULATED_COUNT)).map(level).collect();
        move |c| table.get(c as usize).copied().unwrap_or_else(|| level(c))
    }

    /// The lines, interrupted at gaps of more than two columns.
    fn line_items(&self, frame: &PlotFrame) -> Vec<SceneItem> {
        let mut items = Vec::new();
        for line in &self.lines {
            let near = |a: &[f64; 2], b: &[f64; 2]| b[0] - a[0] <= 2.0 * self.grid.step;
            for segment in line.points.chunk_by(near) {
                let project =
                    |[x, y]: &[f64; 2]| PixelPoint::new(frame.x.to_px(*x), frame.y.to_px(*y));
                let points: Vec<PixelPoint> = segment.iter().map(project).collect();
                // A light border keeps the line visible on dark cells.
                let edge = Stroke::solid(ColorName::Surface, 4.0).with_alpha(0.7);
                items.push(SceneItem::Path { points: points.clone(), stroke: edge });
                let stroke = Stroke::solid(LINE_COLOR, 2.0).with_dash(line.dash);
                items.push(SceneItem::Path { points, stroke });
            }
        }
        items
    }

    /// Draws the colour scale at the top right, above the plot.
    fn draw_color_scale(
        &self,
        size: ChartSize,
        measure: MeasureText<'_>,
        items: &mut Vec<SceneItem>,
    ) {
        if self.max_count == 0 || size.width < MIN_WIDTH_FOR_COLOR_SCALE_PX {
            return;
        }
        let label_ending_at = |x: f64, text: String| {
            let at = PixelPoint::new(x, 3.0);
            text_item(at, text, TextAnchor::End, TextBaseline::Top, ColorName::Muted)
        };

        let max_label = AxisQuantity::Count.format_value(f64::from(self.max_count));
        let max_label_width = measure(&max_label, TextSize::Small);
        let right = size.width - 14.0;
        items.push(label_ending_at(right, max_label));

        let width = COLOR_SCALE_WIDTH_PX;
        let left = right - max_label_width - COLOR_SCALE_GAP_PX - width as f64;
        let rect = Rect::new(left, 4.0, width as f64, 9.0);
        let levels = (1..=width).map(|pixel| (pixel * 255 / width).max(1) as u8).collect();
        items.push(SceneItem::Image { rect, raster: Raster { width, height: 1, levels } });

        let min_label = if size.width < MIN_WIDTH_FOR_SCALE_TITLE_PX { "1" } else { "requests: 1" };
        items.push(label_ending_at(left - COLOR_SCALE_GAP_PX, min_label.to_owned()));
    }

    /// A vertical line at the cursor. If the cursor is on a cell, also the cell's shading and a
    /// horizontal line through its middle.
    fn cursor_items(&self, cursor: ChartCursor, frame: &PlotFrame) -> Vec<SceneItem> {
        let Some(GridCell { column, bin }) = self.grid.cell_at(cursor) else { return Vec::new() };
        let mut items = Vec::from_iter(axis::cursor_line(frame, cursor.x));
        let Some(bin) = bin else { return items };

        let shading = SceneItem::Rects {
            rects: vec![self.cells_rect(column..column + 1, bin..bin + 1, frame)],
            fill: Fill::translucent(ColorName::Muted, 0.5),
        };
        let middle = frame.y.to_px(self.grid.bin_lower_edge(bin) * self.grid.ratio.sqrt());
        let line = SceneItem::Segments {
            ends: vec![[frame.plot.x, frame.plot.right()].map(|x| PixelPoint::new(x, middle))],
            stroke: Stroke::hairline(ColorName::Muted),
        };
        items.push(SceneItem::Clip { rect: frame.plot, items: vec![shading, line] });
        items
    }
}

fn total_count(counts: &[u32]) -> u64 {
    counts.iter().map(|count| u64::from(*count)).sum()
}

/// The lowest and the highest bin that are not empty.
fn occupied_bin_range(counts: &[u32], bins: usize) -> Option<[usize; 2]> {
    let mut occupied_bins: Option<[usize; 2]> = None;
    for column in counts.chunks_exact(bins.max(1)) {
        let first = column.iter().position(|c| *c > 0);
        let last = column.iter().rposition(|c| *c > 0);
        if let (Some(a), Some(b)) = (first, last) {
            occupied_bins = Some(occupied_bins.map_or([a, b], |[x, y]| [x.min(a), y.max(b)]));
        }
    }
    occupied_bins
}

impl CursorNavigation for Heatmap {
    fn x_domain(&self) -> [f64; 2] {
        let grid = &self.grid;
        sanitize_domain(self.x_axis.kind, [grid.start, grid.column_start(grid.columns)])
    }

    fn step_cursor(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        let grid = &self.grid;
        let [low, high] = self.occupied_bins?;
        let [from, to] = frame.x.domain();
        let first = self.grid.cell_at(ChartCursor { x: from, y: None })?.column;
        // The end of the domain belongs to the next column.
        let last = self.grid.cell_at(ChartCursor { x: to - grid.step * 1e-6, y: None })?.column;
        let current = view.cursor.and_then(|c| self.grid.cell_at(c));
        let GridCell { column, bin } = current.unwrap_or(GridCell { column: first, bin: None });
        let fullest =
            |c: usize| (low..=high).max_by_key(|b| self.column_counts(c)[*b]).unwrap_or(low);
        let column = match step {
            CursorStep::First => first,
            CursorStep::Last => last,
            CursorStep::Previous if current.is_some() => column.saturating_sub(1),
            CursorStep::Next if current.is_some() => (column + 1).min(grid.columns - 1),
            _ => column,
        };
        let bin = match (step, bin) {
            (CursorStep::Up, Some(b)) => (b + 1).min(high),
            (CursorStep::Down, Some(b)) => b.saturating_sub(1).max(low),
            (_, Some(b)) => b,
            (_, None) => fullest(column),
        };
        let y = grid.lowest * grid.ratio.powf(bin as f64 + 0.5);
        Some(ChartCursor { x: grid.column_start(column) + grid.step / 2.0, y: Some(y) })
    }
}

impl Chart for Heatmap {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        let [a, b] = self.x_domain().map(|v| self.x_axis.format_value(v));
        // The plot may leave out early outliers, but this text is about all requests.
        let Some([low, high]) = occupied_bin_range(&self.counts, self.grid.bins) else {
            return format!("{}: no requests.", self.title);
        };
        let total = total_count(&self.counts);
        let per_bin = |bin: usize| {
            self.counts.iter().skip(bin).step_by(self.grid.bins).map(|c| u64::from(*c)).sum::<u64>()
        };
        let mode = (low..=high).max_by_key(|b| per_bin(*b)).unwrap_or(low);
        let q = self.y_axis.quantity;
        format!(
            "{}, from {a} to {b}: {} requests between {} and {}, most of them at {}.{}",
            self.title,
            AxisQuantity::Count.format_value(total as f64),
            q.format_value(self.grid.bin_lower_edge(low)),
            q.format_value(self.grid.bin_lower_edge(high + 1)),
            self.format_bin_range(mode),
            self.annotations.describe(&self.x_axis),
        )
    }

    fn extra_height(&self) -> f64 {
        EventTrack::new(&self.annotations).height()
    }

    fn legend(&self) -> Vec<LegendEntry> {
        let entry = |line: &HeatmapLine| LegendEntry {
            label: line.label.clone(),
            color: LINE_COLOR,
            symbol: LegendSymbol::Line(line.dash),
            series: None,
        };
        self.lines.iter().map(entry).collect()
    }

    fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        self.draw_chart(view, size, measure)
    }

    fn draw_overlay(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        size: ChartSize,
        _: MeasureText<'_>,
    ) -> Scene {
        let mut scene = Scene::new(size);
        axis::draw_selection(view, frame, &mut scene.items);
        if let Some(cursor) = view.cursor {
            scene.items.extend(self.cursor_items(cursor, frame));
        }
        scene
    }

    fn readout(&self, view: &Viewport, _: &PlotFrame) -> CursorReadout {
        let Some(GridCell { column, bin }) = view.cursor.and_then(|c| self.grid.cell_at(c)) else {
            return CursorReadout::default();
        };
        let count = |v: u64| AxisQuantity::Count.format_value(v as f64);
        let total = total_count(self.column_counts(column));
        let mut values = Vec::new();
        if let Some(b) = bin {
            let value = count(u64::from(self.column_counts(column)[b]));
            values.push(ReadoutValue {
                series: None,
                label: format!("requests of {}", self.format_bin_range(b)),
                value,
            });
        }
        values.push(ReadoutValue {
            series: None,
            label: "all requests".to_owned(),
            value: count(total),
        });
        let time_range = self.grid.column_start(column)..self.grid.column_start(column + 1);
        for line in &self.lines {
            if let Some([_, y]) = line.points.iter().find(|[x, _]| time_range.contains(x)) {
                let value = self.y_axis.quantity.format_value(*y);
                values.push(ReadoutValue { series: None, label: line.label.clone(), value });
            }
        }
        CursorReadout {
            position_label: self.x_axis.format_value(self.grid.column_start(column)),
            values,
        }
    }

    fn data_table(&self) -> ChartTable<'_> {
        let headers = [self.x_axis.column_header(), "requests", "least", "most common", "greatest"];
        let q = self.y_axis.quantity;
        ChartTable::new(headers.map(str::to_owned).to_vec(), self.grid.columns, move |i| {
            let column = self.column_counts(i);
            let total = total_count(column);
            let occupied = occupied_bin_range(column, column.len());
            let mode = (0..column.len()).max_by_key(|b| column[*b]).filter(|_| total > 0);
            let text = |v: Option<f64>| v.map_or("–".to_owned(), |v| q.format_value(v));
            vec![
                self.x_axis.format_value(self.grid.column_start(i)),
                AxisQuantity::Count.format_value(total as f64),
                text(occupied.map(|[low, _]| self.grid.bin_lower_edge(low))),
                mode.map_or("–".to_owned(), |b| self.format_bin_range(b)),
                text(occupied.map(|[_, high]| self.grid.bin_lower_edge(high + 1))),
            ]
        })
    }
}

/// Keeps a value on the edge of a cell from being rounded into the previous cell.
const CELL_EDGE_TOLERANCE: f64 = 1e-9;

/// The grid of a heatmap: columns of equal duration, and logarithmic bins.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct HeatmapGrid {
    /// Start of the first column, in the unit of the x axis.
    pub start: f64,
    /// Length of a column.
    pub step: f64,
    /// Number of columns.
    pub columns: usize,
    /// Lower end of the lowest bin, above zero, in the unit of the y axis.
    pub lowest: f64,
    /// Ratio of a bin's upper end to its lower end, above 1.
    pub ratio: f64,
    /// Number of bins.
    pub bins: usize,
}

/// A place in the grid.
#[derive(Clone, Copy)]
struct GridCell {
    column: usize,
    /// `None` for the whole column.
    bin: Option<usize>,
}

impl HeatmapGrid {
    fn validate(&self) -> Result<(), ChartError> {
        let positive = [
            ("column length", self.step),
            ("lowest bin", self.lowest),
            ("bin ratio", self.ratio - 1.0),
        ];
        for (subject, value) in positive {
            if !(value > 0.0 && value.is_finite()) {
                return Err(ChartError::InvalidValue {
                    subject: subject.into(),
                    needed: "above zero and finite",
                    value,
                });
            }
        }
        if !self.start.is_finite() {
            return Err(ChartError::InvalidValue {
                subject: "start".into(),
                needed: "finite",
                value: self.start,
            });
        }
        Ok(())
    }

    /// The cell nearest to the cursor. It has a bin if the cursor has a vertical position.
    fn cell_at(&self, cursor: ChartCursor) -> Option<GridCell> {
        if self.columns == 0 || self.bins == 0 || cursor.x.is_nan() {
            return None;
        }
        let index = |position: f64, count: usize| {
            ((position + CELL_EDGE_TOLERANCE).floor().max(0.0) as usize).min(count - 1)
        };
        let column = index((cursor.x - self.start) / self.step, self.columns);
        let bin =
            cursor.y.map(|y| index(libm::log(y / self.lowest) / libm::log(self.ratio), self.bins));
        Some(GridCell { column, bin })
    }

    fn bin_lower_edge(&self, bin: usize) -> f64 {
        self.lowest * self.ratio.powf(bin as f64)
    }

    fn column_start(&self, column: usize) -> f64 {
        self.start + self.step * column as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::estimate_text_width;

    fn heatmap_from_fn(columns: usize, bins: usize, f: impl Fn(usize, usize) -> u32) -> Heatmap {
        let grid = HeatmapGrid { start: 0.0, step: 1.0, columns, lowest: 100.0, ratio: 1.2, bins };
        let counts = (0..columns)
            .flat_map(|c| (0..bins).map(move |b| (c, b)))
            .map(|(c, b)| f(c, b))
            .collect();
        let x = ChartAxis::linear("time", AxisQuantity::Elapsed);
        let y = ChartAxis::log("latency", AxisQuantity::Micros);
        Heatmap::new("Latency", x, y, grid, counts).unwrap()
    }

    #[test]
    fn level_increases_with_count_and_unused_bins_are_cropped() {
        let m = heatmap_from_fn(4, 3, |c, b| if b == 1 { 10u32.pow(c as u32) } else { 0 });
        let r = m.rasterize_columns(0, 4, 100);
        assert_eq!((r.width, r.height), (4, 1), "unused bins are cropped");
        assert!(r.levels.windows(2).all(|w| w[0] < w[1]) && r.levels[0] >= 1 && r.levels[3] == 255);
    }

    #[test]
    fn the_highest_bin_is_the_top_row() {
        let m = heatmap_from_fn(1, 3, |_, b| b as u32 + 1);
        let r = m.rasterize_columns(0, 1, 1);
        assert!(r.levels[0] > r.levels[1] && r.levels[1] > r.levels[2]);
    }

    #[test]
    fn columns_sharing_a_pixel_show_their_maximum() {
        let m = heatmap_from_fn(1000, 2, |c, b| u32::from(b == 0) + if c == 777 { 500 } else { 0 });
        let r = m.rasterize_columns(0, 1000, 50);
        assert_eq!((r.width, r.levels[50 + 777 * 50 / 1000]), (50, 255));
        assert_eq!(r.levels.iter().filter(|l| **l == 255).count(), 2);
    }

    #[test]
    fn cursor_reads_its_cell_and_arrow_keys_move_by_cell() {
        let m = heatmap_from_fn(10, 5, |c, b| (c * 10 + b) as u32);
        let mut view = Viewport {
            cursor: Some(ChartCursor { x: 3.5, y: Some(125.0) }),
            ..Viewport::default()
        };
        let frame = m.draw(&view, ChartSize::new(400.0, 200.0), &estimate_text_width).frame;
        let r = m.readout(&view, &frame);
        assert_eq!(
            (r.position_label.as_str(), r.values[0].value.as_str(), r.values[1].value.as_str()),
            ("3 s", "31", "160")
        );
        view.cursor = m.step_cursor(&view, &frame, CursorStep::Next);
        assert_eq!(m.readout(&view, &frame).values[0].value, "41");
        view.cursor = m.step_cursor(&view, &frame, CursorStep::Up);
        assert_eq!(m.readout(&view, &frame).values[0].value, "42");
    }

    #[test]
    fn rejects_invalid_grid_and_draws_empty_grid() {
        let x = ChartAxis::linear("", AxisQuantity::Elapsed);
        let y = ChartAxis::log("", AxisQuantity::Micros);
        let grid =
            HeatmapGrid { start: 0.0, step: 1.0, columns: 2, lowest: 0.0, ratio: 1.2, bins: 2 };
        assert!(Heatmap::new("", x.clone(), y.clone(), grid, vec![0; 4]).is_err());
        assert!(Heatmap::new("", x, y, HeatmapGrid { lowest: 1.0, ..grid }, vec![0; 3]).is_err());
        for m in [heatmap_from_fn(0, 0, |_, _| 0), heatmap_from_fn(5, 5, |_, _| 0)] {
            let view = Viewport {
                cursor: Some(ChartCursor { x: 1.0, y: Some(1.0) }),
                ..Viewport::default()
            };
            let f = m.draw(&view, ChartSize::new(300.0, 200.0), &estimate_text_width);
            m.draw_overlay(&view, &f.frame, ChartSize::new(300.0, 200.0), &estimate_text_width);
            assert!(m.step_cursor(&view, &f.frame, CursorStep::Next).is_none());
            assert!(m.summary_text().contains("no requests"));
            assert_eq!(m.data_table().rows(0, 99).count(), m.grid.columns);
        }
    }

    #[test]
    fn the_summary_includes_outliers_that_the_plot_leaves_out() {
        let heatmap = || heatmap_from_fn(2, 9, |column, bin| u32::from(column == 0 || bin == 1));
        let cropped = heatmap().with_y_range_from_counts_after(1.0);
        assert_eq!(cropped.summary_text(), heatmap().summary_text());
    }
}
