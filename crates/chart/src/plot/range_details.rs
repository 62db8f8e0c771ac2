//! The details of an enlarged plot over time. The reader selects a range in it, and a panel beside the
//! plot shows that range.

use std::ops::Range;

use super::{LabelledValues, Layout, Plot};
use crate::axis::{self, CAPTION_HEIGHT_PX, PlotMargins};
use crate::color::{ColorName, Fill};
use crate::figure::{ChartTable, DrawnChart};
use crate::range_panel::{PanelLayout, RangePanel};
use crate::scale::PlotFrame;
use crate::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, Scene, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextLabel, TextSize, text_item,
};
use crate::tooltip::{Tooltip, TooltipCell, TooltipRow};
use crate::viewport::Viewport;

/// In a narrower chart, the panel is below the plot.
const MIN_SIDE_BY_SIDE_WIDTH_PX: f64 = 640.0;
const PANEL_WIDTH_SHARE: f64 = 0.22;
const PANEL_HEIGHT_SHARE: f64 = 0.4;
const PANEL_GAP_PX: f64 = 20.0;
/// Above the title of a panel that is below the lines.
const STACKED_PANEL_GAP_PX: f64 = 12.0;
/// Below such a panel.
const PANEL_LABELS_HEIGHT_PX: f64 = 24.0;
/// Keeps the strip clear of the caption above the y axis.
const MIN_LEFT_MARGIN_PX: f64 = 60.0;

/// What an enlarged plot shows of its periods.
pub trait PeriodDetails: Send + Sync {
    /// The values of the period with this index.
    fn tooltip(&self, period: usize) -> Tooltip;

    /// `periods` is not empty.
    fn panel(&self, periods: Range<usize>) -> RangePanel;

    /// The figures of these periods, as text.
    fn describe(&self, periods: Range<usize>) -> String;

    fn data_table(&self) -> ChartTable<'_>;
}

pub(super) struct RangeDetails {
    y_caption: &'static str,
    periods: Box<dyn PeriodDetails>,
}

/// Some consecutive periods of a plot.
pub(super) struct Periods {
    indices: Range<usize>,
    /// From the start of the first to the end of the last.
    pub extent: [f64; 2],
}

impl Plot {
    /// For lines [over periods](crate::line::LineChart::over_periods). `y_caption` says what the top
    /// of the y axis means, such as `slower`, and is empty on a log scale.
    #[must_use]
    pub fn with_range_details(
        self,
        y_caption: &'static str,
        periods: Box<dyn PeriodDetails>,
    ) -> Plot {
        Plot { range_details: Some(RangeDetails { y_caption, periods }), ..self }
    }

    /// The figures of the selected range. Empty for a plot without such details.
    pub fn describe_range(&self, view: &Viewport) -> String {
        let describe = |(details, shown): (&RangeDetails, Periods)| {
            format!(
                "{}: {}",
                self.x_axis.format_range(shown.extent),
                details.periods.describe(shown.indices)
            )
        };
        self.range_details.as_ref().zip(self.shown_periods(view)).map(describe).unwrap_or_default()
    }

    pub(super) fn periods_in(&self, range: [f64; 2]) -> Option<Periods> {
        let points = self.stops.points()?;
        let indices = points.indices_in(range)?;
        let extent =
            [points.periods.get(indices.start)?[0], points.periods.get(indices.end - 1)?[1]];
        Some(Periods { indices, extent })
    }

    /// The selected periods, or else the visible ones.
    fn shown_periods(&self, view: &Viewport) -> Option<Periods> {
        let selected = view.range.and_then(|range| self.periods_in(range));
        selected.or_else(|| self.periods_in(view.visible_domain(self.x_domain)))
    }
}

fn is_side_by_side(size: ChartSize) -> bool {
    size.width >= MIN_SIDE_BY_SIDE_WIDTH_PX
}

/// The panel's plot is beside or below the lines, and aligned with their plot.
fn panel_plot(size: ChartSize, lines_size: ChartSize, lines_plot: Rect) -> Rect {
    let right = size.width - 1.0;
    if is_side_by_side(size) {
        let left = lines_size.width + PANEL_GAP_PX;
        Rect::from_corners(left, lines_plot.y, right, lines_plot.bottom())
    } else {
        let top = lines_size.height + STRIP_HEIGHT_PX + STACKED_PANEL_GAP_PX;
        Rect::from_corners(lines_plot.x, top, right, size.height - PANEL_LABELS_HEIGHT_PX)
    }
}

impl RangeDetails {
    pub fn draw(
        &self,
        plot: &Plot,
        view: &Viewport,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> DrawnChart {
        let lines_size = if is_side_by_side(size) {
            ChartSize::new(size.width * (1.0 - PANEL_WIDTH_SHARE) - PANEL_GAP_PX, size.height)
        } else {
            let panel_height = PANEL_HEIGHT_SHARE * (size.height - plot.extra_height());
            ChartSize::new(size.width, size.height - panel_height)
        };
        let margins = PlotMargins {
            min_left: MIN_LEFT_MARGIN_PX,
            caption: CAPTION_HEIGHT_PX,
            ..PlotMargins::default()
        };
        let DrawnChart { scene, frame } = plot.draw_within(view, lines_size, margins, measure);
        let mut scene = Scene { items: scene.items, ..Scene::new(size) };

        if !self.y_caption.is_empty() {
            let at = PixelPoint::new(frame.plot.x - axis::LABEL_GAP_PX, 0.0);
            let caption = self.y_caption.into();
            scene.items.push(text_item(
                at,
                caption,
                TextAnchor::End,
                TextBaseline::Top,
                ColorName::Muted,
            ));
        }
        // A link may have wider periods than those in which its range was selected.
        if let Some(Periods { extent, .. }) = view.range.and_then(|range| plot.periods_in(range)) {
            scene.items.extend(draw_range(
                extent,
                plot.x_axis.format_range(extent),
                &frame,
                measure,
            ));
        }
        if let (Some(shown), Layout::Values { y_axis, .. }) =
            (plot.shown_periods(view), &plot.layout)
        {
            let layout = PanelLayout {
                plot: panel_plot(size, lines_size, frame.plot),
                y_axis,
                y_domain: frame.y.domain(),
                has_y_labels: !is_side_by_side(size),
                subtitle: plot.x_axis.format_range(shown.extent),
            };
            scene.items.extend(self.periods.panel(shown.indices).draw(&layout, measure));
        }
        DrawnChart { scene, frame }
    }

    pub fn tooltip(&self, period: usize, events: LabelledValues, heading: String) -> Tooltip {
        let mut tooltip = Tooltip { heading, ..self.periods.tooltip(period) };
        tooltip.rows.extend(events.into_iter().map(|(label, value)| TooltipRow {
            key: None,
            label,
            cells: vec![TooltipCell::plain(value)],
        }));
        tooltip
    }

    pub fn data_table(&self) -> ChartTable<'_> {
        self.periods.data_table()
    }
}

/// Of the strip above the plot that has the range's name and handles.
const STRIP_HEIGHT_PX: f64 = 22.0;
const HANDLE_WIDTH_PX: f64 = 4.0;
/// The room that the range's name needs besides its own width.
const NAME_PADDING_PX: f64 = 12.0;
/// Between the strip and a name that doesn't fit into it.
const NAME_GAP_PX: f64 = 8.0;

/// The shading of the range, and its strip with `text` and a handle at each end.
fn draw_range(
    range: [f64; 2],
    text: String,
    frame: &PlotFrame,
    measure: MeasureText<'_>,
) -> Vec<SceneItem> {
    let plot = frame.plot;
    let [left, right] = range.map(|end| frame.x.to_px(end).clamp(plot.x, plot.right()));
    if right <= left {
        return Vec::new();
    }
    let top = plot.y - STRIP_HEIGHT_PX;
    let grey =
        |rects, alpha| SceneItem::Rects { rects, fill: Fill::translucent(ColorName::Muted, alpha) };
    let edge = |x| [PixelPoint::new(x, plot.y), PixelPoint::new(x, plot.bottom())];
    let handle =
        |x: f64| Rect::new(x - HANDLE_WIDTH_PX / 2.0, top, HANDLE_WIDTH_PX, STRIP_HEIGHT_PX);
    let width = measure(&text, TextSize::Strong);
    let text_left = match width + NAME_PADDING_PX {
        needed if needed <= right - left => (left + right - width) / 2.0,
        needed if needed <= plot.right() - right => right + NAME_GAP_PX,
        _ => (left - NAME_GAP_PX - width).max(plot.x),
    };
    vec![
        grey(vec![Rect::from_corners(left, plot.y, right, plot.bottom())], 0.08),
        grey(vec![Rect::from_corners(left, top, right, plot.y)], 0.16),
        SceneItem::Segments {
            ends: vec![edge(left), edge(right)],
            stroke: Stroke::hairline(ColorName::Axis),
        },
        grey(vec![handle(left), handle(right)], 1.0),
        SceneItem::Text(TextLabel {
            position: PixelPoint::new(text_left, top + STRIP_HEIGHT_PX / 2.0),
            text,
            anchor: TextAnchor::Start,
            baseline: TextBaseline::Middle,
            size: TextSize::Strong,
            color: ColorName::Text,
        }),
    ]
}
