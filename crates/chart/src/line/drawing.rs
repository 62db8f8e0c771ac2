//! Draws a line chart.

use super::LineChart;
use super::series::{LineKind, LineSeries, PlottedSeries};
use crate::axis::{self, CAPTION_HEIGHT_PX, PlotMargins};
use crate::color::Fill;
use crate::decimate;
use crate::event_track::EventTrack;
use crate::figure::{Chart, DrawnChart};
use crate::line_decorations::{
    band_outline, error_bar_segments, isolated_points, spaced_marker_positions,
};
use crate::line_labels::{DrawnLine, draw_line_names, margin_for_names};
use crate::scale::PlotFrame;
use crate::scene::{
    ChartSize, DashPattern, MeasureText, PixelPoint, Scene, SceneItem, Stroke, StrokeWidth,
};
use crate::viewport::{CursorNavigation, Viewport};

/// With at most this many points that stand for separate runs, each gets a marker.
const MAX_POINTS_WITH_MARKERS: usize = 30;
/// With more points than this, lines are one device pixel wide.
const HAIRLINE_POINT_THRESHOLD: usize = 3000;

impl LineChart {
    /// Leaves at least the left margin and the caption height of `least`.
    pub(crate) fn draw_within(
        &self,
        view: &Viewport,
        size: ChartSize,
        least: PlotMargins,
        measure: MeasureText<'_>,
    ) -> DrawnChart {
        let track = EventTrack::new(&self.annotations);
        let has_names = self.has_direct_labels() && self.named_series().count() > 1;
        let names = self.named_series().map(|series| series.label.as_str());
        let margins = PlotMargins {
            min_left: track.name_width(measure).max(least.min_left),
            right: if has_names { margin_for_names(names, size.width, measure) } else { 0.0 },
            caption: least.caption.max(self.level.as_ref().map_or(0.0, |_| CAPTION_HEIGHT_PX)),
            track: track.height(),
        };
        let LineChart { x_axis, y_axis, .. } = self;
        let x_domain = view.visible_domain(self.x_domain());
        let y_domain =
            self.y_domain(view, x_domain, axis::plot_height(size, x_axis, y_axis, margins));
        let (frame, items) =
            axis::layout_xy_axes(size, x_axis, x_domain, y_axis, y_domain, margins, measure);
        let mut scene = Scene { items, ..Scene::new(size) };

        let mut data = self.annotations.draw_highlights(&frame, false);
        if let Some(level) = &self.level {
            data.push(level.draw(&frame));
            scene.items.extend(level.draw_caption(y_axis.kind, size, measure));
        }
        data.extend(self.neutral_band.iter().flat_map(|band| band.draw_background(&frame)));
        data.extend(
            self.visible_series(view).flat_map(|(_, series)| self.band_items(&series.data, &frame)),
        );
        let lines = Vec::from_iter(self.visible_series(view).map(|(_, series)| DrawnLine {
            label: series.data.label.clone(),
            color: series.data.color,
            points: self.line_points(series, &frame),
        }));
        if has_names {
            scene.items.extend(draw_line_names(&lines, frame.plot, margins.right, measure));
        }
        data.extend(self.line_items(view, lines, &frame));
        scene.items.push(SceneItem::Clip { rect: axis::data_clip_rect(&frame, view), items: data });
        scene.items.extend(track.draw(&frame, measure));
        DrawnChart { scene, frame }
    }

    fn band_items(&self, series: &LineSeries, frame: &PlotFrame) -> Option<SceneItem> {
        let band = series.band.as_ref()?;
        if self.has_error_bars {
            let stroke = Stroke::solid(series.color, 1.0).with_alpha(0.7);
            return Some(SceneItem::Segments {
                ends: error_bar_segments(&self.x, band, frame),
                stroke,
            });
        }
        let points = band_outline(&self.x, band, frame);
        Some(SceneItem::Area { points, fill: Fill::translucent(series.color, 0.12) })
    }

    fn line_points(&self, series: &PlottedSeries, frame: &PlotFrame) -> Vec<PixelPoint> {
        match &series.path {
            Some(path) => {
                path.iter().map(|n| frame.to_pixel_point(self.x[*n], series.data.y[*n])).collect()
            }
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
        let is_of_runs = !self.x_labels.is_empty() && points.len() <= MAX_POINTS_WITH_MARKERS;
        if !self.series[series].is_named() {
            return Vec::new();
        }
        if is_of_runs || self.series[series].kind == LineKind::Scattered {
            return drawable.collect();
        }
        let mut marked = isolated_points(points);
        if !self.has_direct_labels() {
            marked.extend(spaced_marker_positions(points, frame, series));
        } else {
            marked.extend(drawable.next_back());
        }
        marked
    }

    /// The line of a series, interrupted at the breaks.
    fn series_points(&self, s: &LineSeries, frame: &PlotFrame) -> Vec<PixelPoint> {
        let mut points = Vec::with_capacity((frame.plot.w as usize * 4).min(s.y.len()) + 2);
        let ends = self.breaks.iter().copied().chain([self.x.len()]);
        let mut from = 0;
        for to in ends {
            let x = self.x.get(from..to);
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

    /// A marker on each visible series, at the position with this index.
    pub(super) fn cursor_markers(
        &self,
        view: &Viewport,
        position: usize,
        frame: &PlotFrame,
    ) -> Vec<SceneItem> {
        let x = self.x[position];
        if !frame.x.contains(x) {
            return Vec::new();
        }
        let mut items = Vec::new();
        for (_, series) in self.visible_series(view) {
            let point = frame.to_pixel_point(x, series.data.y[position]);
            if point.is_drawable() && frame.plot.contains(point) {
                items.push(SceneItem::Markers {
                    points: vec![point],
                    shape: series.marker,
                    radius: 4.5,
                    fill: Fill::solid(series.data.color),
                    hollow: false,
                });
            }
        }
        items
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
            let stroke = Stroke { width, ..Stroke::hairline(color) }.with_dash(dash);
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
                fill: Fill::solid(color),
                hollow: false,
            });
        }
        items
    }
}
