//! Rates over time with one lane for each run, so that their outages and errors don't overlap.

use std::sync::Arc;

use super::series::SeriesLayer;
use super::{LineChart, LineSeries};
use crate::annotations::{HighlightKind, HighlightedRange, TimeAnnotations};
use crate::axis::{self, LABEL_GAP_PX, PlotMargins};
use crate::color::{ColorName, Fill};
use crate::figure::ChartError;
use crate::plot::{Canvas, Layer, Layout, Plot};
use crate::scale::{AxisScale, PlotFrame, ScaleKind};
use crate::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextLabel, TextSize, text_item,
};
use crate::truncation::truncate_middle;
use crate::viewport::Viewport;

/// The height that each lane adds to a chart with one.
const LANE_HEIGHT_PX: f64 = 56.0;
/// Above a lane, for its name and the labels of its events.
const CAPTION_HEIGHT_PX: f64 = 26.0;
/// From a lane to the middle of the texts above it.
const CAPTION_RISE_PX: f64 = 9.0;
const MAX_ERROR_BAR_WIDTH_PX: f64 = 10.0;
/// Keeps single errors visible.
const MIN_ERROR_BAR_SIZE_PX: f64 = 3.0;
/// In a narrower chart, the names are above the lanes.
const MIN_WIDTH_FOR_NAMES_BESIDE_PX: f64 = 600.0;
const MAX_NAME_WIDTH_SHARE: f64 = 0.25;

#[derive(Clone, Debug)]
pub struct Lane {
    /// The successful requests per second, with the lane's name and colour.
    pub rates: LineSeries,
    /// Failed requests per second, one value for each rate.
    pub errors: Vec<f64>,
    /// `24 errors`.
    pub errors_label: String,
    /// Outages and moments. Their labels are drawn above the lane, as far as they fit.
    pub events: Vec<HighlightedRange>,
}

/// `empty` has the periods, the axes and the common events, but no series.
///
/// # Errors
/// A lane does not have one value for each period.
pub fn lane_plot(empty: LineChart, lanes: Vec<Lane>) -> Result<Plot, ChartError> {
    let mut lines = empty;
    for lane in &lanes {
        lines = lines.with_series(lane.rates.clone())?;
    }
    for lane in lanes.iter().filter(|lane| lane.errors.iter().any(|per_s| *per_s > 0.0)) {
        lines = lines.with_series(LineSeries {
            label: format!("{}, errors", lane.rates.label),
            color: ColorName::Bad,
            y: lane.errors[..].into(),
            band: None,
        })?;
    }
    let values = lines.series.iter().flat_map(|series| series.data.y.iter().copied());
    let [_, highest] = lines.y_axis.nice_domain([0.0, values.fold(1.0, f64::max)], 200.0);
    let (lines, count) = (Arc::new(lines), lanes.len());
    let mut plot = lines.empty_plot(Layout::Lanes);
    plot.names_series = true;
    plot.size_limits.extra_height = LANE_HEIGHT_PX * count.saturating_sub(1) as f64;
    let layer = |(index, lane)| LaneLayer { lines: lines.clone(), lane, index, count, highest };
    Ok(plot
        .with_layers(SeriesLayer::all(&lines, false))
        .with_layers(lanes.into_iter().enumerate().map(layer)))
}

struct LaneLayer {
    /// Has the rates and the errors of all lanes.
    lines: Arc<LineChart>,
    lane: Lane,
    /// From the top.
    index: usize,
    count: usize,
    /// The upper end of all lanes' scales.
    highest: f64,
}

impl LaneLayer {
    fn highest_label(&self) -> String {
        format!("{}/s", self.highest)
    }

    /// Its name, and the width that this takes.
    fn name(&self, size: ChartSize, measure: MeasureText<'_>) -> (String, f64) {
        let max_width =
            size.width * if has_names_beside(size) { MAX_NAME_WIDTH_SHARE } else { 0.5 };
        let name = truncate_middle(&self.lane.rates.label, TextSize::Strong, max_width, measure);
        let width = measure(&name, TextSize::Strong) + LABEL_GAP_PX;
        (name, width)
    }

    fn draw_lane(&self, frame: &PlotFrame, view: &Viewport) -> SceneItem {
        let lane = &self.lane;
        let events = TimeAnnotations { highlights: lane.events.clone() };
        let mut items = events.draw_highlights(frame, false);
        items.push(SceneItem::Rects {
            rects: self.error_bars(frame),
            fill: Fill::solid(ColorName::Bad),
        });
        let points = self.lines.series_points(&lane.rates, frame);
        items.push(SceneItem::Path { points, stroke: Stroke::solid(lane.rates.color, 2.0) });
        SceneItem::Clip { rect: axis::data_clip_rect(frame, view), items }
    }

    /// Those that are visible.
    fn error_bars(&self, frame: &PlotFrame) -> Vec<Rect> {
        let periods = self.lines.points.periods.iter().zip(&self.lane.errors);
        let bars = periods.filter(|(_, per_s)| **per_s > 0.0).map(|(period, per_s)| {
            let [left, right] = period.map(|end| frame.x.to_px(end));
            let width = (right - left - 1.0).clamp(MIN_ERROR_BAR_SIZE_PX, MAX_ERROR_BAR_WIDTH_PX);
            let height = (frame.plot.bottom() - frame.y.to_px(*per_s)).max(MIN_ERROR_BAR_SIZE_PX);
            let x = left.midpoint(right) - width / 2.0;
            Rect::new(x, frame.plot.bottom() - height, width, height)
        });
        bars.filter(|bar| bar.overlaps(frame.plot)).collect()
    }

    /// After the last bar, or else before the first.
    fn errors_label(&self, frame: &PlotFrame, measure: MeasureText<'_>) -> Option<SceneItem> {
        let bars = self.error_bars(frame);
        let width = measure(&self.lane.errors_label, TextSize::Strong);
        let places = [bars.last()?.right() + LABEL_GAP_PX, bars.first()?.x - LABEL_GAP_PX - width];
        let x =
            places.into_iter().find(|x| *x >= frame.plot.x && x + width <= frame.plot.right())?;
        let at = PixelPoint::new(x, frame.plot.bottom() - LABEL_GAP_PX - 1.0);
        Some(strong_text(at, self.lane.errors_label.clone(), ColorName::Bad))
    }
}

fn has_names_beside(size: ChartSize) -> bool {
    size.width >= MIN_WIDTH_FOR_NAMES_BESIDE_PX
}

fn strong_text(position: PixelPoint, text: String, color: ColorName) -> SceneItem {
    SceneItem::Text(TextLabel {
        position,
        text,
        anchor: TextAnchor::Start,
        baseline: TextBaseline::Middle,
        size: TextSize::Strong,
        color,
    })
}

/// Each begins at its event, or after the label before it. `free_from` is the first free pixel.
fn event_labels(
    lane: &Lane,
    frame: &PlotFrame,
    mut free_from: f64,
    measure: MeasureText<'_>,
) -> Vec<SceneItem> {
    let y = frame.plot.y - CAPTION_RISE_PX;
    let mut items = Vec::new();
    for event in &lane.events {
        let Some(rect) = event.rect_in(frame) else { continue };
        let is_outage = event.kind == HighlightKind::Outage;
        let width =
            measure(&event.label, if is_outage { TextSize::Strong } else { TextSize::Small });
        let x = rect.x.min(frame.plot.right() - width).max(free_from);
        if x + width > frame.plot.right() {
            continue;
        }
        let (at, label) = (PixelPoint::new(x, y), event.label.clone());
        items.push(if is_outage {
            strong_text(at, label, ColorName::Bad)
        } else {
            text_item(at, label, TextAnchor::Start, TextBaseline::Middle, ColorName::Muted)
        });
        free_from = x + width + LABEL_GAP_PX;
    }
    items
}

/// The grid lines at zero and at the top, with their labels.
fn scale_items(plot: Rect, highest_label: &str) -> Vec<SceneItem> {
    let mut items = Vec::new();
    for (y, label) in [(plot.y, highest_label), (plot.bottom(), "0")] {
        let ends = [plot.x, plot.right()].map(|x| PixelPoint::new(x, y));
        axis::draw_grid_lines(&mut items, vec![ends]);
        let at = PixelPoint::new(plot.x - LABEL_GAP_PX, y);
        let (anchor, baseline) = (TextAnchor::End, TextBaseline::Middle);
        items.push(text_item(at, label.into(), anchor, baseline, ColorName::Muted));
    }
    items
}

impl Layer for LaneLayer {
    fn margins(&self, size: ChartSize, measure: MeasureText<'_>) -> PlotMargins {
        let name_width = if has_names_beside(size) { self.name(size, measure).1 } else { 0.0 };
        let scale_width = measure(&self.highest_label(), TextSize::Small) + LABEL_GAP_PX;
        PlotMargins { min_left: name_width + scale_width, ..PlotMargins::default() }
    }

    fn draw(&self, canvas: &mut Canvas) {
        let Canvas { frame: &PlotFrame { plot: all, x, .. }, view, size, measure, .. } = *canvas;
        let pitch = all.h / self.count as f64;
        let top = all.y + pitch * self.index as f64 + CAPTION_HEIGHT_PX;
        let plot = Rect::new(all.x, top, all.w, pitch - CAPTION_HEIGHT_PX);
        let y = AxisScale::new(ScaleKind::Linear, [0.0, self.highest], [plot.bottom(), plot.y]);
        let frame = PlotFrame { plot, x, y };
        let (name, name_width) = self.name(size, measure);
        let (name_at, free_from) = if has_names_beside(size) {
            (PixelPoint::new(0.0, top + plot.h / 2.0), plot.x)
        } else {
            (PixelPoint::new(plot.x, top - CAPTION_RISE_PX), plot.x + name_width)
        };
        canvas.margins.extend(scale_items(plot, &self.highest_label()));
        canvas.margins.push(self.draw_lane(&frame, view));
        canvas.margins.push(strong_text(name_at, name, self.lane.rates.color));
        canvas.margins.extend(event_labels(&self.lane, &frame, free_from, measure));
        canvas.margins.extend(self.errors_label(&frame, measure));
    }

    fn describe(&self) -> String {
        let sentences = self.lane.events.iter().map(|event| {
            let time = self.lines.x_axis.format_value(event.from);
            format!("{}, at {time}: {}.", self.lane.rates.label, event.label)
        });
        Vec::from_iter(sentences).join(" ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::axis::{ChartAxis, estimate_label_bounds};
    use crate::number::AxisQuantity;

    fn lane(name: &str, outage_s: f64) -> Lane {
        let is_down = |t_s: f64| (5.0..5.0 + outage_s).contains(&t_s);
        let seconds = || (0..20).map(f64::from);
        let event =
            |from, to, label: String, kind| HighlightedRange { from, to, row: "", label, kind };
        Lane {
            rates: LineSeries {
                label: name.into(),
                color: ColorName::for_series(0),
                y: seconds().map(|t_s| if is_down(t_s) { 0.0 } else { 23.0 }).collect(),
                band: None,
            },
            errors: seconds().map(|t_s| if is_down(t_s) { 8.0 } else { 0.0 }).collect(),
            errors_label: format!("{} errors", 8.0 * outage_s),
            events: vec![
                event(5.0, 5.0 + outage_s, format!("outage {outage_s} s"), HighlightKind::Outage),
                event(5.2, 5.4, "n2 leads".into(), HighlightKind::Moment(ColorName::Muted)),
            ],
        }
    }

    #[test]
    fn each_lane_names_its_run_its_outage_and_its_errors_without_overlaps() {
        let periods = (0..20).map(|t_s| [t_s, t_s + 1].map(f64::from)).collect();
        let rates = ChartAxis::linear("requests", AxisQuantity::PerSecond);
        let empty = LineChart::over_periods("Rates", ChartAxis::time(0.0), rates, periods).unwrap();
        let lanes = vec![lane("timeout 10 s", 5.0), lane("timeout 1 s", 3.0)];
        let chart = lane_plot(empty, lanes).unwrap();
        for width in [380.0, 1_200.0] {
            let size = ChartSize::new(width, 172.0 + chart.extra_height());
            let scene =
                chart.draw(&Viewport::default(), size, &crate::scene::estimate_text_width).scene;
            let labels = scene.labels();
            for text in ["timeout 10 s", "timeout 1 s", "outage 5 s", "outage 3 s", "24 errors"] {
                assert!(labels.iter().any(|label| label.text == text), "{text} at {width} px");
            }
            let boxes = Vec::from_iter(labels.iter().map(|label| {
                let [left, top, right, bottom] = estimate_label_bounds(label);
                Rect::from_corners(left, top, right, bottom)
            }));
            for (index, own) in boxes.iter().enumerate() {
                assert!(!boxes[..index].iter().any(|it| it.overlaps(*own)), "{:?}", labels[index]);
            }
        }
    }
}
