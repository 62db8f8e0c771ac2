//! Rates over time with one lane for each run, so that their outages and errors don't overlap.

use super::{LineChart, LineSeries};
use crate::annotations::{HighlightKind, HighlightedRange, TimeAnnotations};
use crate::axis::{self, LABEL_GAP_PX, RIGHT_MARGIN_PX};
use crate::color::{ColorName, Fill};
use crate::event_track::EventTrack;
use crate::figure::{Chart, ChartError, ChartTable, DrawnChart};
use crate::legend::LegendEntry;
use crate::readout::CursorReadout;
use crate::scale::{AxisScale, PlotFrame, ScaleKind};
use crate::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, Scene, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextLabel, TextSize, text_item,
};
use crate::truncation::truncate_middle;
use crate::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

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

#[derive(Clone, Debug)]
pub struct LaneChart {
    /// Has the rates and the errors of all lanes, and the events that they share.
    lines: LineChart,
    lanes: Vec<Lane>,
}

impl LaneChart {
    /// `empty` has the periods, the axes and the common events, but no series.
    ///
    /// # Errors
    /// A lane does not have one value for each period.
    pub fn new(empty: LineChart, lanes: Vec<Lane>) -> Result<LaneChart, ChartError> {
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
        Ok(LaneChart { lines, lanes })
    }

    /// The upper end of all lanes' scales.
    fn highest_rate(&self) -> f64 {
        let values = self.lines.series.iter().flat_map(|series| series.data.y.iter().copied());
        let [_, high] = self.lines.y_axis.nice_domain([0.0, values.fold(1.0, f64::max)], 200.0);
        high
    }

    fn draw_lane(&self, lane: &Lane, frame: &PlotFrame, view: &Viewport) -> SceneItem {
        let events = TimeAnnotations { highlights: lane.events.clone() };
        let mut items = events.draw_highlights(frame, false);
        items.push(SceneItem::Rects {
            rects: self.error_bars(lane, frame),
            fill: Fill::solid(ColorName::Bad),
        });
        let points = self.lines.series_points(&lane.rates, frame);
        items.push(SceneItem::Path { points, stroke: Stroke::solid(lane.rates.color, 2.0) });
        SceneItem::Clip { rect: axis::data_clip_rect(frame, view), items }
    }

    /// Those that are visible.
    fn error_bars(&self, lane: &Lane, frame: &PlotFrame) -> Vec<Rect> {
        let periods = self.lines.periods.iter().zip(&lane.errors);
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
    fn errors_label(
        &self,
        lane: &Lane,
        frame: &PlotFrame,
        measure: MeasureText<'_>,
    ) -> Option<SceneItem> {
        let bars = self.error_bars(lane, frame);
        let width = measure(&lane.errors_label, TextSize::Strong);
        let places = [bars.last()?.right() + LABEL_GAP_PX, bars.first()?.x - LABEL_GAP_PX - width];
        let x =
            places.into_iter().find(|x| *x >= frame.plot.x && x + width <= frame.plot.right())?;
        let at = PixelPoint::new(x, frame.plot.bottom() - LABEL_GAP_PX - 1.0);
        Some(strong_text(at, lane.errors_label.clone(), ColorName::Bad))
    }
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

impl CursorNavigation for LaneChart {
    fn x_domain(&self) -> [f64; 2] {
        self.lines.x_domain()
    }

    fn step_cursor(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        self.lines.step_cursor(view, frame, step)
    }

    fn extend_to_periods(&self, range: [f64; 2]) -> [f64; 2] {
        self.lines.extend_to_periods(range)
    }
}

impl Chart for LaneChart {
    fn title(&self) -> &str {
        self.lines.title()
    }

    fn summary_text(&self) -> String {
        let mut text = self.lines.summary_text();
        for lane in &self.lanes {
            for event in &lane.events {
                let time = self.lines.x_axis.format_value(event.from);
                text += &format!(" {}, at {time}: {}.", lane.rates.label, event.label);
            }
        }
        text
    }

    fn legend(&self) -> Vec<LegendEntry> {
        self.lines.legend()
    }

    fn has_direct_labels(&self) -> bool {
        true
    }

    fn extra_height(&self) -> f64 {
        self.lines.extra_height() + LANE_HEIGHT_PX * self.lanes.len().saturating_sub(1) as f64
    }

    fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let LineChart { x_axis, annotations, .. } = &self.lines;
        let track = EventTrack::new(annotations);
        let highest = self.highest_rate();
        let highest_label = format!("{highest}/s");
        let has_names_beside = size.width >= MIN_WIDTH_FOR_NAMES_BESIDE_PX;
        let max_name_width = size.width * if has_names_beside { MAX_NAME_WIDTH_SHARE } else { 0.5 };
        let names = Vec::from_iter(self.lanes.iter().map(|lane| {
            truncate_middle(&lane.rates.label, TextSize::Strong, max_name_width, measure)
        }));
        let name_width = |name: &String| measure(name, TextSize::Strong) + LABEL_GAP_PX;
        let names_width = names.iter().filter(|_| has_names_beside).map(name_width);
        let scale_width = measure(&highest_label, TextSize::Small) + LABEL_GAP_PX;
        let left = (names_width.fold(0.0, f64::max) + scale_width).max(track.name_width(measure));

        let bottom = size.height - track.height() - x_axis.bottom_margin_px();
        let plot = Rect::new(left.ceil(), 0.0, size.width - left - RIGHT_MARGIN_PX, bottom);
        let x_domain = view.visible_domain(self.x_domain());
        let frame_of = |plot: Rect| PlotFrame {
            plot,
            x: AxisScale::new(x_axis.kind, x_domain, [plot.x, plot.right()]),
            y: AxisScale::new(ScaleKind::Linear, [0.0, highest], [plot.bottom(), plot.y]),
        };
        let frame = frame_of(plot);
        let mut scene = Scene::new(size);
        axis::draw_x_axis(&frame, x_axis, size, track.height(), measure, &mut scene.items);
        scene.items.extend(annotations.draw_highlights(&frame, false));

        let pitch = plot.h / self.lanes.len().max(1) as f64;
        for (index, (lane, name)) in self.lanes.iter().zip(names).enumerate() {
            let y = plot.y + pitch * index as f64 + CAPTION_HEIGHT_PX;
            let own = frame_of(Rect::new(plot.x, y, plot.w, pitch - CAPTION_HEIGHT_PX));
            let (name_at, free_from) = if has_names_beside {
                (PixelPoint::new(0.0, y + own.plot.h / 2.0), plot.x)
            } else {
                (PixelPoint::new(plot.x, y - CAPTION_RISE_PX), plot.x + name_width(&name))
            };
            scene.items.extend(scale_items(own.plot, &highest_label));
            scene.items.push(self.draw_lane(lane, &own, view));
            scene.items.push(strong_text(name_at, name, lane.rates.color));
            scene.items.extend(event_labels(lane, &own, free_from, measure));
            scene.items.extend(self.errors_label(lane, &own, measure));
        }
        scene.items.extend(track.draw(&frame, measure));
        DrawnChart { scene, frame }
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
        let position = self.lines.index_at_cursor(view);
        scene.items.extend(position.and_then(|at| axis::cursor_line(frame, self.lines.x[at])));
        scene
    }

    fn readout(&self, view: &Viewport, frame: &PlotFrame) -> CursorReadout {
        self.lines.readout(view, frame)
    }

    fn data_table(&self) -> ChartTable<'_> {
        self.lines.data_table()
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
        let chart = LaneChart::new(empty, lanes).unwrap();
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
