//! The heat map of latencies over time: a logarithmic latency axis, and counts as colours.

use std::ops::Range;

use crate::axis::ChartAxis;
use crate::color::{ColorName, Fill};
use crate::figure::{ChartError, check_length};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::number::AxisQuantity;
use crate::plot::{Canvas, LabelledValues, Layer, Plot, Stops};
use crate::scale::{PlotFrame, ScaleKind};
use crate::scene::{
    ChartSize, DashPattern, MeasureText, PixelPoint, Raster, Rect, SceneItem, Stroke, TextAnchor,
    TextBaseline, TextSize, text_item,
};
use crate::viewport::{ChartCursor, CursorStep};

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

/// Counts by time and latency, as a layer.
#[derive(Clone, Debug)]
pub struct Heatmap {
    quantity: AxisQuantity,
    grid: HeatmapGrid,
    counts: Vec<u32>,
    max_count: u32,
    occupied_bins: Option<[usize; 2]>,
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
    /// The `counts` are column by column, each starting with the lowest bin.
    ///
    /// # Errors
    /// The number of counts does not match the grid, or the grid is not above zero.
    pub fn new(
        quantity: AxisQuantity,
        grid: HeatmapGrid,
        counts: Vec<u32>,
    ) -> Result<Self, ChartError> {
        check_length("counts", counts.len(), grid.columns.saturating_mul(grid.bins))?;
        grid.validate()?;
        let max_count = counts.iter().copied().max().unwrap_or(0);
        let occupied_bins = occupied_bin_range(&counts, grid.bins);
        Ok(Self { quantity, grid, counts, max_count, occupied_bins })
    }

    /// Derives the latency range only from the counts at time `x` and later, because earlier ones
    /// may be outliers.
    pub fn with_y_range_from_counts_after(mut self, time: f64) -> Self {
        let skipped = ((time - self.grid.start) / self.grid.step).ceil().max(0.0) as usize;
        let later = self.counts.get(skipped * self.grid.bins..).unwrap_or_default();
        self.occupied_bins = occupied_bin_range(later, self.grid.bins).or(self.occupied_bins);
        self
    }

    /// A plot of the counts, with these lines over them.
    pub fn into_plot(
        self,
        title: &str,
        [x_axis, y_axis]: [ChartAxis; 2],
        lines: Vec<HeatmapLine>,
    ) -> Plot {
        let (grid, quantity) = (self.grid, self.quantity);
        let [low, high] = self.occupied_bins.unwrap_or([0, grid.bins.saturating_sub(1)]);
        let rows = Vec::from_iter(
            (0..grid.columns).map(|column| grid.column_start(column) + grid.step / 2.0),
        );
        let positions = if self.occupied_bins.is_some() { rows.clone() } else { Vec::new() };
        let time_axis = x_axis.clone();
        let label = Box::new(move |x| time_axis.format_value(grid.column_start(grid.column_at(x))));
        let axes = [x_axis, ChartAxis { kind: ScaleKind::Log, ..y_axis }];
        Plot::new(
            title,
            axes,
            [grid.start, grid.column_start(grid.columns)],
            Stops::Columns { positions, rows, label },
        )
        .with_y_domain([low, high + 1].map(|bin| grid.bin_lower_edge(bin)))
        .with_layers([self])
        .with_layers(lines.into_iter().map(|line| LineLayer { line, grid, quantity }))
    }

    fn column_counts(&self, column: usize) -> &[u32] {
        self.counts.get(column * self.grid.bins..(column + 1) * self.grid.bins).unwrap_or_default()
    }

    fn format_bin_range(&self, bin: usize) -> String {
        let q = self.quantity;
        format!(
            "{} to {}",
            q.format_value(self.grid.bin_lower_edge(bin)),
            q.format_value(self.grid.bin_lower_edge(bin + 1))
        )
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

impl Layer for Heatmap {
    fn draw(&self, canvas: &mut Canvas) {
        self.draw_color_scale(canvas.size, canvas.measure, &mut canvas.margins);
        canvas.background.extend(self.visible_cells_image(canvas.frame));
    }

    fn values_at(&self, cursor: ChartCursor) -> LabelledValues {
        let Some(GridCell { column, bin }) = self.grid.cell_at(cursor) else { return Vec::new() };
        let (counts, format) = (self.column_counts(column), |count: u64| {
            AxisQuantity::Count.format_value(count as f64)
        });
        let of_cell = bin.map(|bin| {
            (format!("requests of {}", self.format_bin_range(bin)), format(counts[bin].into()))
        });
        of_cell.into_iter().chain([("all requests".into(), format(total_count(counts)))]).collect()
    }

    fn cells_at(&self, x: f64) -> LabelledValues {
        let counts = self.column_counts(self.grid.column_at(x));
        let occupied = occupied_bin_range(counts, counts.len());
        let fullest = occupied.and_then(|_| (0..counts.len()).max_by_key(|bin| counts[*bin]));
        let edge = |bin: usize| self.quantity.format_value(self.grid.bin_lower_edge(bin));
        let cells = [
            ("requests", Some(AxisQuantity::Count.format_value(total_count(counts) as f64))),
            ("least", occupied.map(|[low, _]| edge(low))),
            ("most common", fullest.map(|bin| self.format_bin_range(bin))),
            ("greatest", occupied.map(|[_, high]| edge(high + 1))),
        ];
        cells.map(|(header, text)| (header.into(), text.unwrap_or("–".into()))).into()
    }

    /// The shading of the cursor's cell, and a line through its middle.
    fn draw_cursor(&self, cursor: ChartCursor, frame: &PlotFrame) -> Vec<SceneItem> {
        let Some(GridCell { column, bin: Some(bin) }) = self.grid.cell_at(cursor) else {
            return Vec::new();
        };
        let shading = SceneItem::Rects {
            rects: vec![self.cells_rect(column..column + 1, bin..bin + 1, frame)],
            fill: Fill::translucent(ColorName::Muted, 0.5),
        };
        let middle = frame.y.to_px(self.grid.bin_middle(bin));
        let line = SceneItem::Segments {
            ends: vec![[frame.plot.x, frame.plot.right()].map(|x| PixelPoint::new(x, middle))],
            stroke: Stroke::hairline(ColorName::Muted),
        };
        vec![SceneItem::Clip { rect: frame.plot, items: vec![shading, line] }]
    }

    fn step_y(&self, cursor: ChartCursor, step: CursorStep) -> Option<f64> {
        let ([low, high], GridCell { column, bin }) =
            self.occupied_bins.zip(self.grid.cell_at(cursor))?;
        Some(self.grid.bin_middle(match (step, bin) {
            (CursorStep::Up, Some(bin)) => (bin + 1).min(high),
            (CursorStep::Down, Some(bin)) => bin.saturating_sub(1).max(low),
            (_, Some(bin)) => bin,
            (_, None) => (low..=high).max_by_key(|bin| self.column_counts(column)[*bin])?,
        }))
    }

    fn describe(&self) -> String {
        // The plot may leave out early outliers, but this text is about all requests.
        let Some([low, high]) = occupied_bin_range(&self.counts, self.grid.bins) else {
            return "It has no requests.".into();
        };
        let in_bin = |bin: &usize| {
            self.counts
                .iter()
                .skip(*bin)
                .step_by(self.grid.bins)
                .map(|it| u64::from(*it))
                .sum::<u64>()
        };
        let [least, greatest] =
            [low, high + 1].map(|bin| self.quantity.format_value(self.grid.bin_lower_edge(bin)));
        format!(
            "{} requests between {least} and {greatest}, most of them at {}.",
            AxisQuantity::Count.format_value(total_count(&self.counts) as f64),
            self.format_bin_range((low..=high).max_by_key(in_bin).unwrap_or(low)),
        )
    }
}

struct LineLayer {
    line: HeatmapLine,
    grid: HeatmapGrid,
    quantity: AxisQuantity,
}

impl Layer for LineLayer {
    fn legend_entry(&self) -> Option<LegendEntry> {
        Some(LegendEntry {
            symbol: LegendSymbol::Line(self.line.dash),
            ..LegendEntry::patch(self.line.label.clone(), LINE_COLOR)
        })
    }

    /// It is interrupted at gaps of more than two columns.
    fn draw(&self, canvas: &mut Canvas) {
        for segment in self.line.points.chunk_by(|a, b| b[0] - a[0] <= 2.0 * self.grid.step) {
            let points =
                Vec::from_iter(segment.iter().map(|[x, y]| canvas.frame.to_pixel_point(*x, *y)));
            // A light border keeps the line visible on dark cells.
            let edge = Stroke::solid(ColorName::Surface, 4.0).with_alpha(0.7);
            canvas.background.push(SceneItem::Path { points: points.clone(), stroke: edge });
            canvas.background.push(SceneItem::Path {
                points,
                stroke: Stroke::solid(LINE_COLOR, 2.0).with_dash(self.line.dash),
            });
        }
    }

    fn values_at(&self, cursor: ChartCursor) -> LabelledValues {
        let column = self.grid.column_at(cursor.x);
        let times = self.grid.column_start(column)..self.grid.column_start(column + 1);
        let point = self.line.points.iter().find(|[x, _]| times.contains(x));
        vec![(
            self.line.label.clone(),
            point.map_or("–".into(), |[_, y]| self.quantity.format_value(*y)),
        )]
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

    fn column_at(&self, x: f64) -> usize {
        self.cell_at(ChartCursor { x, y: None }).map_or(0, |cell| cell.column)
    }

    fn bin_middle(&self, bin: usize) -> f64 {
        self.bin_lower_edge(bin) * self.ratio.sqrt()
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
    use crate::viewport::{CursorNavigation, Viewport};

    fn plot_of(heatmap: Heatmap) -> Plot {
        let axes = [ChartAxis::time(0.0), ChartAxis::log("latency", AxisQuantity::Micros)];
        heatmap.into_plot("Latency", axes, Vec::new())
    }

    fn heatmap_from_fn(columns: usize, bins: usize, f: impl Fn(usize, usize) -> u32) -> Heatmap {
        let grid = HeatmapGrid { start: 0.0, step: 1.0, columns, lowest: 100.0, ratio: 1.2, bins };
        let counts = (0..columns)
            .flat_map(|c| (0..bins).map(move |b| (c, b)))
            .map(|(c, b)| f(c, b))
            .collect();
        Heatmap::new(AxisQuantity::Micros, grid, counts).unwrap()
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
        let m = plot_of(heatmap_from_fn(10, 5, |c, b| (c * 10 + b) as u32));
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
        let grid =
            HeatmapGrid { start: 0.0, step: 1.0, columns: 2, lowest: 0.0, ratio: 1.2, bins: 2 };
        assert!(Heatmap::new(AxisQuantity::Micros, grid, vec![0; 4]).is_err());
        assert!(
            Heatmap::new(AxisQuantity::Micros, HeatmapGrid { lowest: 1.0, ..grid }, vec![0; 3])
                .is_err()
        );
        for m in [heatmap_from_fn(0, 0, |_, _| 0), heatmap_from_fn(5, 5, |_, _| 0)] {
            let (columns, m) = (m.grid.columns, plot_of(m));
            let view = Viewport {
                cursor: Some(ChartCursor { x: 1.0, y: Some(1.0) }),
                ..Viewport::default()
            };
            let f = m.draw(&view, ChartSize::new(300.0, 200.0), &estimate_text_width);
            m.draw_overlay(&view, &f.frame, ChartSize::new(300.0, 200.0), &estimate_text_width);
            assert!(m.step_cursor(&view, &f.frame, CursorStep::Next).is_none());
            assert!(m.summary_text().contains("no requests"));
            assert_eq!(m.data_table().rows(0, 99).count(), columns);
        }
    }

    #[test]
    fn the_summary_includes_outliers_that_the_plot_leaves_out() {
        let heatmap = || heatmap_from_fn(2, 9, |column, bin| u32::from(column == 0 || bin == 1));
        let cropped = heatmap().with_y_range_from_counts_after(1.0);
        assert_eq!(cropped.describe(), heatmap().describe());
    }
}
