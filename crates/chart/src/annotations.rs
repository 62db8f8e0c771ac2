//! Annotations of charts over time: what they shade behind the data. Their names are in the
//! [event track](crate::event_track), because a plot has no text.

use crate::axis::ChartAxis;
use crate::color::{ColorName, Fill};
use crate::scale::PlotFrame;
use crate::scene::{DashPattern, PixelPoint, Rect, SceneItem, Stroke};

/// Keeps the shortest ranges visible.
pub(crate) const MIN_HIGHLIGHT_WIDTH_PX: f64 = 2.0;

/// The meaning of a highlighted time range.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HighlightKind {
    /// An event, such as a fault.
    Event,
    /// A state, such as a node's time as the leader.
    State,
    /// The values are excluded or uncertain, as in the warm-up. The plot is shaded.
    Shaded,
    /// Requests did not succeed. The plot is shaded in red.
    Outage,
    /// A moment, such as a step in a trend. The plot has a vertical line at `from`.
    Moment(ColorName),
}

/// A highlighted time range.
#[derive(Clone, Debug, PartialEq)]
pub struct HighlightedRange {
    /// Its start, in the unit of the x axis.
    pub from: f64,
    /// Its end.
    pub to: f64,
    /// The name of its row in the event track.
    pub row: &'static str,
    /// Empty if the row's name says all.
    pub label: String,
    pub kind: HighlightKind,
}

impl HighlightedRange {
    pub(crate) fn has_label(&self) -> bool {
        !self.label.is_empty()
    }

    /// The part of the plot that it covers. `None` if it is not visible.
    pub(crate) fn rect_in(&self, frame: &PlotFrame) -> Option<Rect> {
        let plot = frame.plot;
        let [left, right] =
            [self.from, self.to].map(|value| frame.x.to_px(value).clamp(plot.x, plot.right()));
        let begins_in_plot = self.from < self.to && frame.x.contains(self.from);
        let is_visible = right > left || begins_in_plot;
        is_visible
            .then(|| Rect::new(left, plot.y, (right - left).max(MIN_HIGHLIGHT_WIDTH_PX), plot.h))
    }
}

/// The annotations of a chart over time.
#[derive(Clone, Debug, Default)]
pub struct TimeAnnotations {
    pub highlights: Vec<HighlightedRange>,
}

impl TimeAnnotations {
    /// The highlights to draw behind the data. If a raster fills the plot (`over_raster`), they are
    /// drawn over it: shaded ranges fade it, and events are outlined.
    pub(crate) fn draw_highlights(&self, frame: &PlotFrame, over_raster: bool) -> Vec<SceneItem> {
        let draw = |range: &HighlightedRange| {
            let rect = range.rect_in(frame)?;
            let edge = |x| [PixelPoint::new(x, rect.y), PixelPoint::new(x, rect.bottom())];
            let shade = |color, alpha| {
                Some(SceneItem::Rects { rects: vec![rect], fill: Fill::translucent(color, alpha) })
            };
            match range.kind {
                HighlightKind::Outage => shade(ColorName::Bad, 0.1),
                HighlightKind::Shaded if over_raster => shade(ColorName::Surface, 0.65),
                HighlightKind::Shaded => shade(ColorName::Muted, 0.12),
                HighlightKind::Moment(color) => Some(SceneItem::Segments {
                    ends: vec![edge(rect.x)],
                    stroke: Stroke::solid(color, 1.0).with_dash(DashPattern::Dashed),
                }),
                HighlightKind::Event if over_raster => Some(SceneItem::Segments {
                    ends: vec![edge(rect.x), edge(rect.right())],
                    stroke: Stroke::hairline(ColorName::Muted),
                }),
                HighlightKind::Event | HighlightKind::State => None,
            }
        };
        self.highlights.iter().filter_map(draw).collect()
    }

    /// Those that overlap a time range.
    pub(crate) fn between(&self, from: f64, to: f64) -> impl Iterator<Item = &HighlightedRange> {
        self.highlights.iter().filter(move |range| range.from < to && range.to > from)
    }

    /// Describes the annotations for the chart's text summary.
    pub(crate) fn describe(&self, x_axis: &ChartAxis) -> String {
        let describe = |range: &HighlightedRange| {
            let name = if range.has_label() {
                format!("{}: {}", range.row, range.label)
            } else {
                range.row.to_owned()
            };
            let [from, to] = [range.from, range.to].map(|value| x_axis.format_value(value));
            format!(" {name} from {from} to {to}.")
        };
        self.highlights.iter().map(describe).collect()
    }
}
