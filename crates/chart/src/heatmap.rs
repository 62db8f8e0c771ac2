//! The heat map of latencies over time: a logarithmic latency axis, and counts as colours.

mod drawing;
mod grid;

pub use grid::HeatmapGrid;

use self::grid::GridCell;
use crate::annotations::TimeAnnotations;
use crate::axis::{self, ChartAxis};
use crate::color::ColorName;
use crate::event_track::EventTrack;
use crate::figure::{Chart, ChartError, ChartTable, DrawnChart, check_length};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::number::AxisQuantity;
use crate::readout::{CursorReadout, ReadoutValue};
use crate::scale::{PlotFrame, ScaleKind, sanitize_domain};
use crate::scene::{ChartSize, DashPattern, MeasureText, Scene};
use crate::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

/// The colour of lines: the only series colour that is not similar to one in the ramp.
const LINE_COLOR: ColorName = ColorName::Series(1);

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
