//! The distribution of values: logarithmic bins as bars or outlines. Several distributions can be
//! overlaid, and modes can be marked.

use std::ops::Range;

use crate::axis::{self, ChartAxis, PlotMargins};
use crate::color::{ColorName, Fill};
use crate::cursor::step_cursor_through;
use crate::figure::{Chart, ChartError, ChartTable, DrawnChart, check_ascending, check_length};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::number::AxisQuantity;
use crate::readout::{CursorReadout, ReadoutValue};
use crate::scale::{PlotFrame, ScaleKind, sanitize_domain};
use crate::scene::{
    ChartSize, DashPattern, MeasureText, PixelPoint, Rect, Scene, SceneItem, Stroke, TextAnchor,
    TextBaseline, TextSize, text_item,
};
use crate::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

/// Wider bars are separated by a gap of one pixel.
const MAX_TOUCHING_BAR_WIDTH_PX: f64 = 5.0;
/// Between the names of neighbouring marks.
const MARK_LABEL_GAP_PX: f64 = 8.0;

/// One distribution.
#[derive(Clone, Debug, PartialEq)]
pub struct HistogramSeries {
    pub label: String,
    pub color: ColorName,
    /// Number of values in each bin.
    pub counts: Vec<u64>,
}

/// A marked value, such as a mode or the centre of a latency group.
#[derive(Clone, Debug, PartialEq)]
pub struct ValueMark {
    /// The value, in the unit of the x axis.
    pub value: f64,
    pub label: String,
    pub color: ColorName,
}

/// What the height of a bar represents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BarHeightMode {
    /// The number of values.
    Count,
    /// The bin's fraction of all values in its distribution. Use it to compare distributions with
    /// different sample sizes.
    Fraction,
}

/// A chart of distributions with common bins.
#[derive(Clone, Debug)]
pub struct HistogramChart {
    title: String,
    x_axis: ChartAxis,
    y_axis: ChartAxis,
    edges: Vec<f64>,
    bin_centers: Vec<f64>,
    series: Vec<HistogramSeries>,
    marks: Vec<ValueMark>,
    height: BarHeightMode,
}

impl HistogramChart {
    /// Creates a chart of distributions. `edges` are the ascending bin boundaries, one more than
    /// there are bins. On a log axis they must be above zero.
    ///
    /// # Errors
    /// The edges are not ascending, or not above zero on a log axis, or a distribution does not
    /// have one count for each bin.
    pub fn new(
        title: &str,
        axis: ChartAxis,
        edges: Vec<f64>,
        series: Vec<HistogramSeries>,
        height: BarHeightMode,
    ) -> Result<Self, ChartError> {
        check_ascending("bin edges", &edges)?;
        if let (ScaleKind::Log, Some(&value)) = (axis.kind, edges.first().filter(|e| **e <= 0.0)) {
            let needed = "above zero on a logarithmic axis";
            return Err(ChartError::InvalidValue {
                subject: "first bin edge".into(),
                needed,
                value,
            });
        }
        for s in &series {
            check_length(&s.label, s.counts.len(), edges.len().saturating_sub(1))?;
        }
        let middle = |w: &[f64]| match axis.kind {
            ScaleKind::Log => (w[0] * w[1]).sqrt(),
            _ => f64::midpoint(w[0], w[1]),
        };
        let bin_centers = edges.windows(2).map(middle).collect();
        let y_axis = match height {
            BarHeightMode::Count => ChartAxis::linear("requests", AxisQuantity::Count),
            BarHeightMode::Fraction => {
                ChartAxis::linear("share of requests", AxisQuantity::Fraction)
            }
        };
        let title = title.to_owned();
        let marks = Vec::new();
        Ok(Self { title, x_axis: axis, y_axis, edges, bin_centers, series, marks, height })
    }

    /// Marks a value.
    pub fn with_mark(mut self, mark: ValueMark) -> Self {
        self.marks.push(mark);
        self
    }

    fn bar_values(&self, s: &HistogramSeries) -> Vec<f64> {
        let total: u64 = s.counts.iter().sum();
        let unit = if self.height == BarHeightMode::Fraction { total.max(1) as f64 } else { 1.0 };
        s.counts.iter().map(|c| *c as f64 / unit).collect()
    }

    fn visible_series<'a>(
        &'a self,
        view: &'a Viewport,
    ) -> impl Iterator<Item = (usize, &'a HistogramSeries)> {
        self.series.iter().enumerate().filter(|(i, _)| view.is_series_visible(*i))
    }

    /// The bins in which any series has a value, ascending.
    fn occupied_bins(&self) -> impl DoubleEndedIterator<Item = usize> {
        (0..self.bin_centers.len()).filter(|bin| self.series.iter().any(|s| s.counts[*bin] > 0))
    }

    /// A count, or a fraction with its count: `12.5 % (40)`.
    fn format_bar(&self, series: &HistogramSeries, bin: usize) -> String {
        let count = AxisQuantity::Count.format_value(series.counts[bin] as f64);
        match self.height {
            BarHeightMode::Count => count,
            BarHeightMode::Fraction => {
                let fraction = AxisQuantity::Fraction.format_value(self.bar_values(series)[bin]);
                format!("{fraction} ({count})")
            }
        }
    }

    /// Draws a histogram chart.
    fn draw_chart(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let x_domain = view.visible_domain(self.x_domain());
        let bins = self.bins_in_domain(x_domain);
        let max_value = self.highest_bar(view, &bins);
        let caption = if self.marks.is_empty() { 0.0 } else { axis::CAPTION_HEIGHT_PX };
        let margins = PlotMargins { caption, ..PlotMargins::default() };
        let height = axis::plot_height(size, &self.x_axis, &self.y_axis, margins);
        let y_domain = self.y_axis.nice_domain([0.0, max_value], height);
        let (frame, axis_items) = axis::layout_xy_axes(
            size,
            &self.x_axis,
            x_domain,
            &self.y_axis,
            y_domain,
            margins,
            measure,
        );
        let data = self.distribution_items(view, &bins, &frame);

        let mut scene = Scene::new(size);
        scene.items = axis_items;
        scene.items.push(SceneItem::Clip { rect: frame.plot, items: data });
        scene.items.extend(self.value_mark_items(&frame, size, measure));
        DrawnChart { scene, frame }
    }

    /// The bins that overlap the domain.
    fn bins_in_domain(&self, [lo, hi]: [f64; 2]) -> Range<usize> {
        let bins = self.bin_centers.len();
        let from = self.edges.partition_point(|e| *e <= lo).saturating_sub(1).min(bins);
        let to = self.edges.partition_point(|e| *e < hi).min(bins);
        from..to.max(from)
    }

    /// The highest of these bins in the visible series; 1 if they are all empty.
    fn highest_bar(&self, view: &Viewport, bins: &Range<usize>) -> f64 {
        let mut highest = 0.0;
        for (_, series) in self.visible_series(view) {
            let values = self.bar_values(series);
            highest = values[bins.clone()].iter().copied().fold(highest, f64::max);
        }
        if highest > 0.0 { highest } else { 1.0 }
    }

    fn bar_rects(
        &self,
        series: &HistogramSeries,
        bins: Range<usize>,
        frame: &PlotFrame,
    ) -> Vec<Rect> {
        let values = self.bar_values(series);
        let base = frame.y.to_px(0.0);
        let bar = |bin: usize| {
            let left = frame.x.to_px(self.edges[bin]);
            let right = frame.x.to_px(self.edges[bin + 1]);
            let gap = if right - left > MAX_TOUCHING_BAR_WIDTH_PX { 1.0 } else { 0.0 };
            Rect::from_corners(left, frame.y.to_px(values[bin]), right - gap, base)
        };
        bins.map(bar).collect()
    }

    /// A line along the tops of the bars. It begins and ends on the x axis.
    fn outline(
        &self,
        series: &HistogramSeries,
        bins: Range<usize>,
        frame: &PlotFrame,
    ) -> Vec<PixelPoint> {
        let values = self.bar_values(series);
        let on_axis =
            |edge: usize| frame.to_pixel_point(self.edges.get(edge).copied().unwrap_or(1.0), 0.0);
        let mut points = Vec::with_capacity(bins.len() * 2 + 2);
        points.push(on_axis(bins.start));
        for bin in bins.clone() {
            points.push(frame.to_pixel_point(self.edges[bin], values[bin]));
            points.push(frame.to_pixel_point(self.edges[bin + 1], values[bin]));
        }
        points.push(on_axis(bins.end));
        points
    }

    /// A single distribution has bars. Several have outlines, so that none hides another.
    fn distribution_items(
        &self,
        view: &Viewport,
        bins: &Range<usize>,
        frame: &PlotFrame,
    ) -> Vec<SceneItem> {
        let mut items = Vec::new();
        for (index, series) in self.visible_series(view) {
            if self.series.len() == 1 {
                let rects = self.bar_rects(series, bins.clone(), frame);
                items.push(SceneItem::Rects { rects, fill: Fill::translucent(series.color, 0.85) });
                continue;
            }
            let points = self.outline(series, bins.clone(), frame);
            let fill = Fill::translucent(series.color, 0.16);
            let stroke = Stroke::solid(series.color, 1.5).with_dash(DashPattern::for_series(index));
            items.push(SceneItem::Area { points: points.clone(), fill });
            items.push(SceneItem::Path { points, stroke });
        }
        items
    }

    /// A line at each mark, with its name above the plot.
    fn value_mark_items(
        &self,
        frame: &PlotFrame,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> Vec<SceneItem> {
        let plot = frame.plot;
        let mut marks =
            Vec::from_iter(self.marks.iter().filter(|mark| frame.x.contains(mark.value)));
        marks.sort_by(|a, b| a.value.total_cmp(&b.value));
        let mut items = Vec::new();
        let mut free_from = plot.x;
        for mark in marks {
            let x = frame.x.to_px(mark.value);
            let ends = vec![[PixelPoint::new(x, plot.y), PixelPoint::new(x, plot.bottom())]];
            let stroke = Stroke::solid(mark.color, 1.0).with_dash(DashPattern::Dashed);
            items.push(SceneItem::Segments { ends, stroke });
            let width = measure(&mark.label, TextSize::Small);
            let left = (x - width / 2.0).min(size.width - width).max(free_from);
            if left + width <= size.width {
                free_from = left + width + MARK_LABEL_GAP_PX;
                let at = PixelPoint::new(left, plot.y - axis::CAPTION_HEIGHT_PX);
                let label = mark.label.clone();
                items.push(text_item(at, label, TextAnchor::Start, TextBaseline::Top, mark.color));
            }
        }
        items
    }
}

impl CursorNavigation for HistogramChart {
    fn x_domain(&self) -> [f64; 2] {
        // Empty bins at both ends are not shown.
        let first = self.occupied_bins().next();
        let last = self.occupied_bins().next_back();
        let d = match (first, last) {
            (Some(a), Some(b)) => [self.edges[a], self.edges[b + 1]],
            _ => [1.0, 10.0],
        };
        sanitize_domain(self.x_axis.kind, d)
    }

    fn step_cursor(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        step_cursor_through(&self.bin_centers, view, frame, step)
    }
}

impl Chart for HistogramChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        let q = self.x_axis.quantity;
        let mut out = format!("{}.", self.title);
        for s in &self.series {
            let total: u64 = s.counts.iter().sum();
            let mode = (0..s.counts.len()).max_by_key(|i| s.counts[*i]).filter(|_| total > 0);
            out += &match mode {
                Some(i) => format!(
                    " {}: {} values, with a peak between {} and {}.",
                    s.label,
                    AxisQuantity::Count.format_value(total as f64),
                    q.format_value(self.edges[i]),
                    q.format_value(self.edges[i + 1])
                ),
                None => format!(" {}: no values.", s.label),
            };
        }
        for m in &self.marks {
            out += &format!(" Marked: {}.", m.label);
        }
        out
    }

    fn legend(&self) -> Vec<LegendEntry> {
        let entry = |(i, s): (usize, &HistogramSeries)| {
            let sign = if self.series.len() > 1 {
                LegendSymbol::Line(DashPattern::for_series(i))
            } else {
                LegendSymbol::Patch
            };
            LegendEntry { label: s.label.clone(), color: s.color, symbol: sign, series: Some(i) }
        };
        self.series.iter().enumerate().map(entry).collect()
    }

    fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        self.draw_chart(view, size, measure)
    }

    fn readout(&self, view: &Viewport, _: &PlotFrame) -> CursorReadout {
        let (Some(cursor), Some(last)) = (view.cursor, self.bin_centers.len().checked_sub(1))
        else {
            return CursorReadout::default();
        };
        let bin = self.edges.partition_point(|edge| *edge <= cursor.x).saturating_sub(1).min(last);
        let values = self.visible_series(view).map(|(index, series)| ReadoutValue {
            series: Some(index),
            label: series.label.clone(),
            value: self.format_bar(series, bin),
        });
        let from = self.x_axis.quantity.format_value(self.edges[bin]);
        let to = self.x_axis.quantity.format_value(self.edges[bin + 1]);
        CursorReadout { position_label: format!("{from} to {to}"), values: values.collect() }
    }

    fn data_table(&self) -> ChartTable<'_> {
        let mut headers = vec![format!("{} from", self.x_axis.column_header()), "to".to_owned()];
        headers.extend(self.series.iter().map(|s| s.label.clone()));
        let q = self.x_axis.quantity;
        let filled = Vec::from_iter(self.occupied_bins());
        ChartTable::new(headers, filled.len(), move |row| {
            let i = filled[row];
            let mut out = vec![q.format_value(self.edges[i]), q.format_value(self.edges[i + 1])];
            out.extend(
                self.series.iter().map(|s| AxisQuantity::Count.format_value(s.counts[i] as f64)),
            );
            out
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::axis;
    use crate::scene::estimate_text_width;

    fn two_series_histogram(height: BarHeightMode) -> HistogramChart {
        let edges = (0..=10).map(|i| 100.0 * 2f64.powi(i)).collect();
        let spread = |n: usize, counts: [u64; 10]| HistogramSeries {
            label: ["A", "B"][n].into(),
            color: ColorName::for_series(n),
            counts: counts.to_vec(),
        };
        let a = spread(0, [0, 0, 5, 20, 5, 0, 0, 0, 0, 0]);
        let b = spread(1, [0, 0, 0, 0, 0, 200, 600, 200, 0, 0]);
        let axis = ChartAxis::log("latency", AxisQuantity::Micros);
        HistogramChart::new("Latency of get", axis, edges, vec![a, b], height).unwrap()
    }

    #[test]
    fn empty_bins_at_the_ends_are_not_shown() {
        let [lo, hi] = two_series_histogram(BarHeightMode::Count).x_domain();
        assert!((lo - 400.0).abs() < 1e-9 && (hi - 25_600.0).abs() < 1e-9);
    }

    #[test]
    fn fraction_mode_normalizes_each_series() {
        let c = two_series_histogram(BarHeightMode::Fraction);
        let view =
            Viewport { cursor: Some(ChartCursor { x: 1000.0, y: None }), ..Viewport::default() };
        let f = c.draw(&view, ChartSize::new(400.0, 200.0), &estimate_text_width);
        let r = c.readout(&view, &f.frame);
        assert_eq!(
            (r.position_label.as_str(), r.value_for_series(0)),
            ("800 µs to 1.60 ms", Some("66.7 % (20)"))
        );
        assert!(f.frame.y.domain()[1] <= 1.0);
    }

    #[test]
    fn labels_of_nearby_marks_do_not_overlap() {
        let mark = |at| ValueMark {
            value: at,
            label: "a group of clients".into(),
            color: ColorName::Text,
        };
        let c = two_series_histogram(BarHeightMode::Count)
            .with_mark(mark(1000.0))
            .with_mark(mark(1100.0))
            .with_mark(mark(20_000.0));
        let f = c.draw(&Viewport::default(), ChartSize::new(500.0, 240.0), &estimate_text_width);
        let labels = f.scene.labels();
        let marks: Vec<_> = labels
            .iter()
            .filter(|l| l.text.contains("group"))
            .map(|l| axis::estimate_label_bounds(l))
            .collect();
        assert_eq!(marks.len(), 3);
        for (i, a) in marks.iter().enumerate() {
            assert!(a[2] <= 500.0);
            for b in &marks[..i] {
                assert!(a[2] <= b[0] || b[2] <= a[0] || a[3] <= b[1] || b[3] <= a[1]);
            }
        }
    }

    #[test]
    fn rejects_invalid_edges_and_draws_empty_histogram() {
        let axis = || ChartAxis::log("latency", AxisQuantity::Micros);
        assert!(
            HistogramChart::new("", axis(), vec![0.0, 1.0], vec![], BarHeightMode::Count).is_err()
        );
        assert!(
            HistogramChart::new("", axis(), vec![2.0, 1.0], vec![], BarHeightMode::Count).is_err()
        );
        let c = HistogramChart::new("", axis(), vec![], vec![], BarHeightMode::Count).unwrap();
        let view =
            Viewport { cursor: Some(ChartCursor { x: 2.0, y: None }), ..Viewport::default() };
        let f = c.draw(&view, ChartSize::new(300.0, 200.0), &estimate_text_width);
        assert_eq!(c.readout(&view, &f.frame), CursorReadout::default());
    }

    #[test]
    fn zoom_rescales_y_axis_to_visible_bins() {
        let view = Viewport { x_range: Some([400.0, 3000.0]), ..Viewport::default() };
        let f = two_series_histogram(BarHeightMode::Count).draw(
            &view,
            ChartSize::new(400.0, 200.0),
            &estimate_text_width,
        );
        assert!(f.frame.y.domain()[1] < 100.0);
    }
}
