//! Annotations of charts over time: highlighted time ranges and moments, with their labels.

use super::axis;
use super::color::{ColorName, Fill};
use super::number::AxisQuantity;
use super::scale::PlotFrame;
use super::scene::{
    DashPattern, MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextSize,
};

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

/// The annotations of a chart over time.
#[derive(Clone, Debug, Default)]
pub struct TimeAnnotations {
    pub highlights: Vec<HighlightedRange>,
}

impl TimeAnnotations {
    /// Returns the highlights to draw behind the data, and adds their labels to `out_unclipped`. If
    /// a raster fills the plot (`over_raster`), ranges are outlined instead, and excluded ranges
    /// fade the raster.
    pub fn draw_highlights(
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
                        fill: Fill::translucent(ColorName::Bad, 0.1),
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
                HighlightKind::Event | HighlightKind::Excluded => {
                    let rects = vec![Rect::new(rect.x, rect.y, rect.w.max(1.0), rect.h)];
                    items.push(SceneItem::Rects {
                        rects,
                        fill: Fill::translucent(ColorName::Muted, 0.12),
                    });
                }
            }
            if matches!(r.kind, HighlightKind::Event | HighlightKind::Excluded) {
                labels.push((rect.x, r.label.as_str(), ColorName::Muted));
            }
        }
        out_unclipped.extend(stacked_labels(labels, plot, over_raster, measure));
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
        out
    }
}

/// Labels at the top of the plot, each right of its x and in the first row that has room. Those
/// that would cover more than half of the plot's height are left out.
pub(crate) fn stacked_labels(
    mut labels: Vec<(f64, &str, ColorName)>,
    plot: Rect,
    has_backdrop: bool,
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
        items.extend(has_backdrop.then(|| SceneItem::Rects {
            rects: vec![Rect::new(left - 2.0, top - 1.0, width + 4.0, ROW_HEIGHT_PX)],
            fill: Fill::translucent(ColorName::Surface, 0.8),
        }));
        let at = PixelPoint::new(left, top);
        items.push(axis::text_item(at, text, TextAnchor::Start, TextBaseline::Top, color));
    }
    items
}

/// The part of the plot between two times. `None` if it has no width.
fn time_range_rect(frame: &PlotFrame, from: f64, to: f64) -> Option<Rect> {
    let plot = frame.plot;
    let [a, b] = [from, to].map(|v| frame.x.to_px(v).clamp(plot.x, plot.right()));
    (b > a || from < to && frame.x.contains(from))
        .then(|| Rect::from_corners(a, plot.y, b, plot.bottom()))
}
