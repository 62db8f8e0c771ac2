//! An enlarged chart over time. The reader selects a range in it, and a panel beside the plot shows
//! that range in detail.

use crate::axis::{self, CAPTION_HEIGHT_PX, PlotMargins};
use crate::color::{ColorName, Fill};
use crate::figure::{Chart, ChartTable, DrawnChart};
use crate::legend::LegendEntry;
use crate::line::LineChart;
use crate::range_panel::{PanelLayout, RangePanel};
use crate::readout::CursorReadout;
use crate::scale::PlotFrame;
use crate::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, Scene, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextLabel, TextSize, text_item,
};
use crate::tooltip::{Tooltip, TooltipCell, TooltipRow};
use crate::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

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

/// What a [`RangeChart`] shows of its periods.
pub trait PeriodDetails: Send + Sync {
    /// The values of the period with this index.
    fn tooltip(&self, period: usize) -> Tooltip;

    /// `periods` is not empty.
    fn panel(&self, periods: std::ops::Range<usize>) -> RangePanel;

    /// The figures of these periods, as text.
    fn describe(&self, periods: std::ops::Range<usize>) -> String;

    fn data_table(&self) -> ChartTable<'_>;
}

pub struct RangeChart {
    /// Must come from [`LineChart::over_periods`].
    pub lines: LineChart,
    /// Says what the top of the y axis means, such as `slower`. Empty on a log scale.
    pub y_caption: &'static str,
    pub details: Box<dyn PeriodDetails>,
}

impl std::fmt::Debug for RangeChart {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RangeChart").field("lines", &self.lines).finish_non_exhaustive()
    }
}

impl RangeChart {
    fn extent_of(&self, periods: &std::ops::Range<usize>) -> [f64; 2] {
        let [start, _] = self.lines.periods()[periods.start];
        let [_, end] = self.lines.periods()[periods.end - 1];
        [start, end]
    }

    /// The selected periods, or else the visible ones.
    fn shown_periods(&self, view: &Viewport) -> Option<std::ops::Range<usize>> {
        let selected = view.range.and_then(|range| self.lines.indices_in(range));
        selected.or_else(|| self.lines.indices_in(view.visible_domain(self.x_domain())))
    }

    fn format_range(&self, range: [f64; 2]) -> String {
        self.lines.x_axis().format_range(range)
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

impl CursorNavigation for RangeChart {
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

    fn snap_range(&self, [from, to]: [f64; 2]) -> Option<[f64; 2]> {
        Some(self.extent_of(&self.lines.indices_in([from, to.max(from.next_up())])?))
    }
}

impl Chart for RangeChart {
    fn title(&self) -> &str {
        self.lines.title()
    }

    fn summary_text(&self) -> String {
        self.lines.summary_text()
    }

    fn legend(&self) -> Vec<LegendEntry> {
        self.lines.legend()
    }

    fn has_direct_labels(&self) -> bool {
        self.lines.has_direct_labels()
    }

    fn extra_height(&self) -> f64 {
        self.lines.extra_height()
    }

    fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let lines_size = if is_side_by_side(size) {
            ChartSize::new(size.width * (1.0 - PANEL_WIDTH_SHARE) - PANEL_GAP_PX, size.height)
        } else {
            let panel_height = PANEL_HEIGHT_SHARE * (size.height - self.extra_height());
            ChartSize::new(size.width, size.height - panel_height)
        };
        let margins = PlotMargins {
            min_left: MIN_LEFT_MARGIN_PX,
            caption: CAPTION_HEIGHT_PX,
            ..PlotMargins::default()
        };
        let DrawnChart { scene, frame } =
            self.lines.draw_within(view, lines_size, margins, measure);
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
        if let Some(selected) = view.range.and_then(|range| self.lines.indices_in(range)) {
            let range = self.extent_of(&selected);
            scene.items.extend(draw_range(range, self.format_range(range), &frame, measure));
        }
        let Some(periods) = self.shown_periods(view) else { return DrawnChart { scene, frame } };

        let layout = PanelLayout {
            plot: panel_plot(size, lines_size, frame.plot),
            y_axis: self.lines.y_axis(),
            y_domain: frame.y.domain(),
            has_y_labels: !is_side_by_side(size),
            subtitle: self.format_range(self.extent_of(&periods)),
        };
        scene.items.extend(self.details.panel(periods).draw(&layout, measure));
        DrawnChart { scene, frame }
    }

    fn draw_overlay(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> Scene {
        // The drawing itself shows the selection.
        self.lines.draw_overlay(&Viewport { selection: None, ..view.clone() }, frame, size, measure)
    }

    fn tooltip(&self, view: &Viewport, _: &PlotFrame) -> Tooltip {
        let Some(index) = self.lines.index_at_cursor(view) else {
            return Tooltip::default();
        };
        let period = self.lines.periods()[index];
        let mut tooltip = self.details.tooltip(index);
        tooltip.heading = self.format_range(period);
        tooltip.rows.extend(self.lines.events_between(period).map(|event| TooltipRow {
            key: None,
            label: event.label,
            cells: vec![TooltipCell::plain(event.value)],
        }));
        tooltip
    }

    fn readout(&self, view: &Viewport, frame: &PlotFrame) -> CursorReadout {
        self.tooltip(view, frame).to_readout()
    }

    fn describe_range(&self, view: &Viewport) -> String {
        let Some(periods) = self.shown_periods(view) else { return String::new() };
        format!(
            "{}: {}",
            self.format_range(self.extent_of(&periods)),
            self.details.describe(periods)
        )
    }

    fn data_table(&self) -> ChartTable<'_> {
        self.details.data_table()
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
