//! Annotations of charts over time: highlighted time ranges, and the lanes below the axis that show
//! events and the leader.

use super::axis;
use super::color::{ColorName, Fill};
use super::number::AxisQuantity;
use super::scale::PlotFrame;
use super::scene::{
    ChartSize, DashPattern, MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextAnchor,
    TextBaseline, TextSize,
};

/// Height of one lane below the axis.
const LANE_HEIGHT_PX: f64 = 16.0;

/// The meaning of a highlighted time range.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HighlightKind {
    /// An event, such as a fault.
    Event,
    /// Excluded values, such as those of the warm-up.
    Excluded,
    /// Timing may be inaccurate because the browser was overloaded or throttled. Drawn as a thin
    /// line above the data, without a label.
    InaccurateTiming,
    /// Requests did not succeed. Labelled inside the plot.
    Outage,
    /// A moment, such as a leader change. A vertical line at `from`, labelled inside the plot.
    Moment(ColorName),
}

/// A highlighted time range.
#[derive(Clone, Debug, PartialEq)]
pub struct HighlightedRange {
    /// Its start, in the unit of the x axis.
    pub from: f64,
    /// Its end.
    pub to: f64,
    pub label: String,
    pub kind: HighlightKind,
}

/// A time range in the lane below the axis.
#[derive(Clone, Debug, PartialEq)]
pub struct LaneSegment {
    /// Its start, in the unit of the x axis.
    pub from: f64,
    /// Its end.
    pub to: f64,
    pub label: String,
    /// Its colour; `None` for an absence, such as a time without a leader.
    pub color: Option<ColorName>,
}

/// The annotations of a chart over time.
#[derive(Clone, Debug, Default)]
pub struct TimeAnnotations {
    pub highlights: Vec<HighlightedRange>,
    /// The lane's name and its segments. Without segments there is no lane.
    pub lane: (String, Vec<LaneSegment>),
}

impl TimeAnnotations {
    /// The size that remains for the plot and its axes above the lanes.
    pub fn size_above_lanes(&self, size: ChartSize) -> ChartSize {
        let has_events = self.highlights.iter().any(|r| r.kind == HighlightKind::Event);
        let lanes = u8::from(has_events) + u8::from(!self.lane.1.is_empty());
        ChartSize::new(size.width, size.height - LANE_HEIGHT_PX * f64::from(lanes))
    }

    /// Adds the lanes below the axis, where they hide no data.
    fn draw_lanes(&self, frame: &PlotFrame, measure: MeasureText<'_>, items: &mut Vec<SceneItem>) {
        let mut top = frame.plot.bottom() + axis::BOTTOM_MARGIN_PX;
        let band =
            |span: Rect, top| vec![Rect::new(span.x, top, span.w.max(2.0), LANE_HEIGHT_PX - 2.0)];
        let events = self.highlights.iter().filter(|r| r.kind == HighlightKind::Event);
        let events: Vec<_> =
            events.filter_map(|r| Some((time_range_rect(frame, r.from, r.to)?, r))).collect();
        for (i, (span, event)) in events.iter().enumerate() {
            items.push(SceneItem::Rects {
                rects: band(*span, top),
                fill: Fill::solid(ColorName::Band),
            });
            // A label begins at its own event, and ends before the next one.
            let later =
                events.iter().enumerate().filter(|(j, (other, _))| (other.x, *j) > (span.x, i));
            let right = later.map(|(_, (other, _))| other.x).fold(frame.plot.right(), f64::min);
            items.extend(truncated_label(&event.label, span.x + 3.0, right, top + 1.0, measure));
        }
        top += if events.is_empty() { 0.0 } else { LANE_HEIGHT_PX };
        let (name, segments) = &self.lane;
        for s in segments {
            let Some(span) = time_range_rect(frame, s.from, s.to) else { continue };
            let rects = band(span, top);
            items.push(match s.color {
                Some(color) => SceneItem::Rects { rects, fill: Fill::translucent(color, 0.25) },
                None => SceneItem::Hatch { rects, color: ColorName::Bad },
            });
            items.extend(truncated_label(&s.label, span.x + 3.0, span.right(), top + 1.0, measure));
        }
        if !segments.is_empty() && measure(name, TextSize::Small) < frame.plot.x - 2.0 {
            items.extend(truncated_label(name, 0.0, frame.plot.x, top + 1.0, measure));
        }
    }

    /// Returns the highlights to draw behind the data, and adds labels and lanes to
    /// `out_unclipped`. If a raster fills the plot (`over_raster`), ranges are outlined instead,
    /// and excluded ranges fade the raster.
    pub fn draw_highlights_and_lanes(
        &self,
        frame: &PlotFrame,
        measure: MeasureText<'_>,
        over_raster: bool,
        out_unclipped: &mut Vec<SceneItem>,
    ) -> Vec<SceneItem> {
        let plot = frame.plot;
        let mut items = Vec::new();
        let mut labels = Vec::new();
        for r in &self.highlights {
            let Some(rect) = time_range_rect(frame, r.from, r.to) else { continue };
            match r.kind {
                HighlightKind::Outage => {
                    let rects = vec![Rect::new(rect.x, rect.y, rect.w.max(2.0), rect.h)];
                    items.push(SceneItem::Rects {
                        rects,
                        fill: Fill::translucent(ColorName::Bad, 0.16),
                    });
                    labels.push((rect.x, r.label.as_str(), ColorName::Bad));
                }
                HighlightKind::Moment(color) => {
                    let ends = vec![[
                        PixelPoint::new(rect.x, plot.y),
                        PixelPoint::new(rect.x, plot.bottom()),
                    ]];
                    let stroke = Stroke::solid(color, 1.0).with_dash(DashPattern::Dashed);
                    items.push(SceneItem::Segments { ends, stroke });
                    labels.push((rect.x, r.label.as_str(), color));
                }
                HighlightKind::InaccurateTiming => {
                    let line = Rect::from_corners(rect.x, plot.y, rect.right(), plot.y + 3.0);
                    let fill = Fill::translucent(ColorName::Muted, 0.6);
                    items.push(SceneItem::Rects { rects: vec![line], fill });
                }
                _ if over_raster => {
                    if r.kind == HighlightKind::Excluded {
                        let fill = Fill::translucent(ColorName::Surface, 0.65);
                        items.push(SceneItem::Rects { rects: vec![rect], fill });
                    }
                    let edge = |x| [PixelPoint::new(x, plot.y), PixelPoint::new(x, plot.bottom())];
                    let ends = vec![edge(rect.x), edge(rect.right())];
                    items.push(SceneItem::Segments {
                        ends,
                        stroke: Stroke::hairline(ColorName::Muted),
                    });
                }
                HighlightKind::Event => {
                    let fill = Fill::translucent(ColorName::Band, 0.2);
                    items.push(SceneItem::Rects { rects: vec![rect], fill });
                }
                HighlightKind::Excluded => {
                    let fill = Fill::translucent(ColorName::Muted, 0.12);
                    items.push(SceneItem::Rects { rects: vec![rect], fill });
                }
            }
            if r.kind == HighlightKind::Excluded {
                // On a raster, the label is readable only where the raster is faded.
                let right = if over_raster { rect.right() } else { plot.right() };
                out_unclipped.extend(truncated_label(
                    &r.label,
                    rect.x + 3.0,
                    right,
                    plot.y + 2.0,
                    measure,
                ));
            }
        }
        out_unclipped.extend(stacked_labels(labels, plot, measure));
        self.draw_lanes(frame, measure, out_unclipped);
        items
    }

    /// The labels of the events, outages and moments that overlap a time range.
    pub fn labels_between(&self, from: f64, to: f64) -> impl Iterator<Item = &str> {
        let overlapping = self.highlights.iter().filter(move |r| r.from < to && r.to > from);
        overlapping.filter(|r| r.kind != HighlightKind::Excluded).map(|r| r.label.as_str())
    }

    /// Describes the annotations for the chart's text summary.
    pub fn describe(&self, x: AxisQuantity) -> String {
        let mut out = String::new();
        for r in &self.highlights {
            out += &format!(
                " {} from {} to {}.",
                r.label,
                x.format_value(r.from),
                x.format_value(r.to)
            );
        }
        let (name, segments) = &self.lane;
        for s in segments {
            out += &format!(
                " {name}: {} from {} to {}.",
                s.label,
                x.format_value(s.from),
                x.format_value(s.to)
            );
        }
        out
    }
}

/// Labels at the top of the plot, each right of its x and in the first row that has room. Those
/// that would cover more than half of the plot's height are left out.
pub(crate) fn stacked_labels(
    mut labels: Vec<(f64, &str, ColorName)>,
    plot: Rect,
    measure: MeasureText<'_>,
) -> Vec<SceneItem> {
    const ROW_HEIGHT_PX: f64 = 14.0;
    labels.sort_by(|a, b| a.0.total_cmp(&b.0));
    // The right end of each row's last label.
    let mut row_ends = vec![f64::NEG_INFINITY; (plot.h / 2.0 / ROW_HEIGHT_PX) as usize];
    let mut items = Vec::new();
    for (x, label, color) in labels {
        let text = axis::truncate_to_width(label, TextSize::Small, plot.w, measure);
        let width = measure(&text, TextSize::Small);
        let left = (x + 4.0).min(plot.right() - width).max(plot.x);
        let free_row = row_ends.iter().position(|end| end + 6.0 <= left);
        let Some(row) = free_row.filter(|_| !text.is_empty()) else { continue };
        row_ends[row] = left + width;
        let top = plot.y + 2.0 + ROW_HEIGHT_PX * row as f64;
        items.push(SceneItem::Rects {
            rects: vec![Rect::new(left - 2.0, top - 1.0, width + 4.0, ROW_HEIGHT_PX)],
            fill: Fill::translucent(ColorName::Surface, 0.8),
        });
        let at = PixelPoint::new(left, top);
        items.push(axis::text_item(at, text, TextAnchor::Start, TextBaseline::Top, color));
    }
    items
}

/// The part of the plot between two times. `None` if it has no width.
fn time_range_rect(frame: &PlotFrame, from: f64, to: f64) -> Option<Rect> {
    let plot = frame.plot;
    let [a, b] = [from, to].map(|v| frame.x.to_px(v).clamp(plot.x, plot.right()));
    (b > a).then(|| Rect::from_corners(a, plot.y, b, plot.bottom()))
}

/// A small label, shortened to the available width.
fn truncated_label(
    text: &str,
    x: f64,
    right: f64,
    top: f64,
    measure: MeasureText<'_>,
) -> Option<SceneItem> {
    let text = axis::truncate_to_width(text, TextSize::Small, right - x, measure);
    (!text.is_empty()).then(|| {
        let at = PixelPoint::new(x, top);
        axis::text_item(at, text, TextAnchor::Start, TextBaseline::Top, ColorName::Text)
    })
}
