//! Draws a heat map: its cells, the lines over them, its colour scale and its cursor.

use std::ops::Range;

use super::grid::GridCell;
use super::{Heatmap, LINE_COLOR};
use crate::axis::{self, PlotMargins};
use crate::color::{ColorName, Fill};
use crate::event_track::EventTrack;
use crate::figure::DrawnChart;
use crate::number::AxisQuantity;
use crate::scale::PlotFrame;
use crate::scene::{
    ChartSize, MeasureText, PixelPoint, Raster, Rect, Scene, SceneItem, Stroke, TextAnchor,
    TextBaseline, TextSize, text_item,
};
use crate::viewport::{ChartCursor, CursorNavigation, Viewport};

/// The levels of counts up to this one are precomputed, which saves a logarithm for most cells.
const MAX_TABULATED_COUNT: u32 = 4095;
const COLOR_SCALE_WIDTH_PX: usize = 80;
/// Between the colour scale and its labels.
const COLOR_SCALE_GAP_PX: f64 = 6.0;
/// A narrower chart has no colour scale.
const MIN_WIDTH_FOR_COLOR_SCALE_PX: f64 = 260.0;
/// In a narrower chart, the colour scale has only numbers.
const MIN_WIDTH_FOR_SCALE_TITLE_PX: f64 = 420.0;

impl Heatmap {
    pub(super) fn draw_chart(
        &self,
        view: &Viewport,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> DrawnChart {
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
    pub(super) fn rasterize_columns(&self, from: usize, to: usize, width: usize) -> Raster {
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
    pub(super) fn cursor_items(&self, cursor: ChartCursor, frame: &PlotFrame) -> Vec<SceneItem> {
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
