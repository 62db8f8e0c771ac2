//! Draws a histogram chart.

use std::ops::Range;

use super::{HistogramChart, HistogramSeries};
use crate::axis::{self, PlotMargins};
use crate::color::Fill;
use crate::figure::DrawnChart;
use crate::scale::PlotFrame;
use crate::scene::{
    ChartSize, DashPattern, MeasureText, PixelPoint, Rect, Scene, SceneItem, Stroke, TextAnchor,
    TextBaseline, TextSize, text_item,
};
use crate::viewport::{CursorNavigation, Viewport};

/// Wider bars are separated by a gap of one pixel.
const MAX_TOUCHING_BAR_WIDTH_PX: f64 = 5.0;
/// Between the names of neighbouring marks.
const MARK_LABEL_GAP_PX: f64 = 8.0;

impl HistogramChart {
    pub(super) fn draw_chart(
        &self,
        view: &Viewport,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> DrawnChart {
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
