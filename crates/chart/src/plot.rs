//! The one kind of chart: axes, and layers. A layer draws something and knows its values. The plot has
//! the layout, the cursor, the readout, the legend and the table.

mod items;
mod layer;
mod layout;
mod points;
mod range_details;
mod stops;

use self::layout::Space;
use self::range_details::RangeDetails;
use self::stops::Stop;
use crate::annotations::TimeAnnotations;
use crate::axis::{self, ChartAxis, PlotMargins};
use crate::color::{ColorName, Fill};
use crate::event_track::EventTrack;
use crate::figure::{ChartTable, DrawnChart};
use crate::legend::LegendEntry;
use crate::number::AxisQuantity;
use crate::readout::{CursorReadout, ReadoutValue};
use crate::scale::{PlotFrame, sanitize_domain};
use crate::scene::{ChartSize, MeasureText, PixelPoint, Rect, Scene, SceneItem, Stroke};
use crate::tooltip::Tooltip;
use crate::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

pub(crate) use self::items::{Item, Items};
pub use self::layer::LabelledValues;
pub(crate) use self::layer::{Canvas, Layer};
pub(crate) use self::layout::{Layout, YDomain};
pub(crate) use self::points::Points;
pub use self::range_details::PeriodDetails;
pub(crate) use self::stops::Stops;

pub struct Plot {
    title: String,
    /// The start of the text for screen readers, which the layers continue.
    pub(crate) introduction: String,
    x_axis: ChartAxis,
    x_domain: [f64; 2],
    layout: Layout,
    stops: Stops,
    layers: Vec<Box<dyn Layer>>,
    /// Entries of the legend that belong to no layer. They follow those that do.
    keys: Vec<LegendEntry>,
    /// Whether the layers write the names of their series.
    pub(crate) names_series: bool,
    annotations: TimeAnnotations,
    selects_area: bool,
    range_details: Option<RangeDetails>,
    pub(crate) size_limits: SizeLimits,
}

/// CSS pixels.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SizeLimits {
    pub max_height: Option<f64>,
    pub static_width: Option<f64>,
    pub extra_height: f64,
}

impl std::fmt::Debug for Plot {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Plot").field("title", &self.title).finish_non_exhaustive()
    }
}

impl Plot {
    pub(crate) fn with_layout(
        title: &str,
        x_axis: ChartAxis,
        x_domain: [f64; 2],
        layout: Layout,
        stops: Stops,
    ) -> Plot {
        Plot {
            title: title.into(),
            introduction: format!("{title}."),
            x_domain: sanitize_domain(x_axis.kind, x_domain),
            x_axis,
            layout,
            stops,
            layers: Vec::new(),
            keys: Vec::new(),
            names_series: false,
            annotations: TimeAnnotations::default(),
            selects_area: false,
            range_details: None,
            size_limits: SizeLimits::default(),
        }
    }

    /// Its y axis has the visible values, and 0 if it is linear.
    pub(crate) fn new(
        title: &str,
        [x_axis, y_axis]: [ChartAxis; 2],
        x_domain: [f64; 2],
        stops: Stops,
    ) -> Plot {
        let y_domain = YDomain::Fitted { always_shown: None, from_zero: true };
        Plot::with_layout(title, x_axis, x_domain, Layout::Values { y_axis, y_domain }, stops)
    }

    /// A plot without axes, whose layers draw into the margins. Each row has a cell for each header.
    pub(crate) fn diagram(title: &str, headers: &[&str], rows: Vec<Vec<String>>) -> Plot {
        let stops = Stops::Items(Items::from_table(headers, rows));
        let x_axis = ChartAxis::linear("", AxisQuantity::Plain);
        Plot::with_layout(title, x_axis, [0.0, 1.0], Layout::Diagram, stops)
    }

    pub(crate) fn with_layers<L: Layer + 'static>(
        mut self,
        layers: impl IntoIterator<Item = L>,
    ) -> Plot {
        self.layers.extend(layers.into_iter().map(|layer| Box::new(layer) as Box<dyn Layer>));
        self
    }

    pub(crate) fn with_keys(mut self, keys: impl IntoIterator<Item = LegendEntry>) -> Plot {
        self.keys.extend(keys);
        self
    }

    #[must_use]
    pub fn with_y_domain(mut self, domain: [f64; 2]) -> Plot {
        if let Layout::Values { y_domain, .. } = &mut self.layout {
            *y_domain = YDomain::Fixed(domain);
        }
        self
    }

    #[must_use]
    pub fn with_annotations(self, annotations: TimeAnnotations) -> Plot {
        Plot { annotations, ..self }
    }

    /// For a plot whose colours something else explains.
    #[must_use]
    pub fn without_legend(self) -> Plot {
        Plot { names_series: true, ..self }
    }

    /// A drag then selects an area, and does not zoom.
    #[must_use]
    pub fn selecting_area(self) -> Plot {
        Plot { selects_area: true, ..self }
    }

    pub fn title(&self) -> &str {
        &self.title
    }

    /// What it shows, for screen readers.
    pub fn summary_text(&self) -> String {
        let sentences =
            self.layers.iter().map(|layer| layer.describe()).filter(|it| !it.is_empty());
        let sentences = String::from_iter(sentences.map(|sentence| format!(" {sentence}")));
        format!("{}{sentences}{}", self.introduction, self.annotations.describe(&self.x_axis))
    }

    /// Its series, which can be hidden, and symbols that need an explanation.
    pub fn legend(&self) -> Vec<LegendEntry> {
        let entries = self.layers.iter().filter_map(|layer| layer.legend_entry());
        entries.chain(self.keys.clone()).collect()
    }

    /// Whether the drawing names its series, or has only one, so that the legend need not be shown.
    pub fn has_direct_labels(&self) -> bool {
        self.names_series || self.legend().len() <= 1
    }

    /// The most that it fills, px. `None` if it fills any height.
    pub fn max_height(&self) -> Option<f64> {
        self.size_limits.max_height
    }

    /// The most that it fills in a report, which narrow screens can only scale down, px.
    pub fn static_width(&self) -> Option<f64> {
        self.size_limits.static_width
    }

    /// The height that it needs beyond that of a plain chart, px.
    pub fn extra_height(&self) -> f64 {
        EventTrack::new(&self.annotations).height() + self.size_limits.extra_height
    }

    /// The index of the point under the cursor, or the ID of the item.
    pub fn item_index_at_cursor(&self, view: &Viewport, frame: &PlotFrame) -> Option<usize> {
        self.stop_at_cursor(view, frame)?.index
    }

    pub fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        match &self.range_details {
            Some(details) => details.draw(self, view, size, measure),
            None => self.draw_within(view, size, PlotMargins::default(), measure),
        }
    }

    fn draw_within(
        &self,
        view: &Viewport,
        size: ChartSize,
        least: PlotMargins,
        measure: MeasureText<'_>,
    ) -> DrawnChart {
        let track = EventTrack::new(&self.annotations);
        let of_track = PlotMargins {
            min_left: track.name_width(measure),
            track: track.height(),
            ..PlotMargins::default()
        };
        let of_layers = self.layers.iter().map(|layer| layer.margins(size, measure));
        let margins = of_layers.fold(least.max(of_track), PlotMargins::max);
        let x_domain = view.visible_domain(self.x_domain);
        let space = Space { size, margins, x_axis: &self.x_axis, x_domain, measure };
        let (frame, mut items) = self.layout.draw_axes(space, &|extent| {
            self.visible_layers(view).for_each(|layer| layer.include_in(extent, x_domain));
        });

        let [background, marks, margins] = Default::default();
        let mut canvas = Canvas { frame: &frame, view, size, measure, background, marks, margins };
        // Dots and rasters would hide highlights behind them.
        let are_highlights_behind = self.stops.points().is_some();
        let mut highlights = self.annotations.draw_highlights(&frame, !are_highlights_behind);
        if are_highlights_behind {
            canvas.marks.append(&mut highlights);
        }
        self.visible_layers(view).for_each(|layer| layer.draw(&mut canvas));
        let clipped = [
            (frame.plot, canvas.background),
            (axis::data_clip_rect(&frame, view), canvas.marks),
            (frame.plot, highlights),
        ];
        let clipped = clipped.into_iter().filter(|(_, items)| !items.is_empty());
        items.extend(clipped.map(|(rect, items)| SceneItem::Clip { rect, items }));
        items.extend(canvas.margins.into_iter().chain(track.draw(&frame, measure)));
        DrawnChart { scene: Scene { items, ..Scene::new(size) }, frame }
    }

    /// Draws the cursor and the selection. `frame` comes from the chart drawn underneath.
    pub fn draw_overlay(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> Scene {
        let mut items = Vec::new();
        if self.selects_area {
            let corners = view.area.map(|area| area.map(|[x, y]| frame.to_pixel_point(x, y)));
            items.extend(corners.into_iter().flat_map(|corners| draw_area(corners, frame)));
        } else if self.range_details.is_none() {
            axis::draw_selection(view, frame, &mut items);
        }
        match (self.stop_at_cursor(view, frame), &self.stops) {
            (Some(Stop { index, .. }), Stops::Items(all)) => {
                let own = all.visible(view, frame).into_iter().filter(|it| Some(it.id) == index);
                items.extend(own.map(|item| item.draw_ring(frame)));
            }
            (Some(Stop { cursor: Some(cursor), label, .. }), stops) => {
                // The tooltip of a chart over time has its position.
                if stops.points().is_some() || self.x_axis.quantity == AxisQuantity::Elapsed {
                    items.extend(axis::cursor_line(frame, cursor.x));
                } else {
                    axis::draw_crosshair(view, frame, &label, size, measure, &mut items);
                }
                items
                    .extend(self.visible_layers(view).flat_map(|it| it.draw_cursor(cursor, frame)));
            }
            _ => {}
        }
        Scene { items, ..Scene::new(size) }
    }

    /// The values at the cursor. Empty if it is on nothing.
    pub fn readout(&self, view: &Viewport, frame: &PlotFrame) -> CursorReadout {
        if self.range_details.is_some() {
            return self.tooltip(view, frame).to_readout();
        }
        let Some(stop) = self.stop_at_cursor(view, frame) else { return CursorReadout::default() };
        let of_layers = self.visible_layers(view).flat_map(|layer| {
            let values = stop.cursor.map(|cursor| layer.values_at(cursor)).unwrap_or_default();
            values.into_iter().map(|pair| (layer.series(), pair))
        });
        let plain = |pair| (None, pair);
        let values = stop.values.iter().cloned().map(plain).chain(of_layers);
        let values = values
            .chain(self.events_at(&stop).into_iter().map(plain))
            .map(|(series, (label, value))| ReadoutValue { series, label, value })
            .collect();
        CursorReadout { position_label: stop.label, values }
    }

    /// The readout as a table.
    pub fn tooltip(&self, view: &Viewport, frame: &PlotFrame) -> Tooltip {
        let Some(details) = &self.range_details else {
            return Tooltip::from_readout(self.readout(view, frame), &self.legend());
        };
        let tooltip =
            |stop: Stop| Some(details.tooltip(stop.index?, self.events_at(&stop), stop.label));
        self.stop_at_cursor(view, frame).and_then(tooltip).unwrap_or_default()
    }

    pub fn data_table(&self) -> ChartTable<'_> {
        if let Some(details) = &self.range_details {
            return details.data_table();
        }
        let row = |index: usize| {
            let Stop { cursor, label, mut values, .. } = self.stops.row(index, &self.x_axis);
            if let Some(ChartCursor { x, .. }) = cursor {
                values.extend(self.layers.iter().flat_map(|layer| layer.cells_at(x)));
            }
            (label, values)
        };
        let (header, count) = self.stops.table_outline(&self.x_axis);
        let first_row = if count > 0 { row(0).1 } else { Vec::new() };
        let headers = [header].into_iter().chain(first_row.into_iter().map(|(header, _)| header));
        ChartTable::new(headers.collect(), count, move |index| {
            let (label, values) = row(index);
            [label].into_iter().chain(values.into_iter().map(|(_, cell)| cell)).collect()
        })
    }

    fn visible_layers<'a>(&'a self, view: &'a Viewport) -> impl Iterator<Item = &'a dyn Layer> {
        let layers = self.layers.iter().map(Box::as_ref);
        layers.filter(|layer| layer.series().is_none_or(|series| view.is_series_visible(series)))
    }

    fn stop_at_cursor(&self, view: &Viewport, frame: &PlotFrame) -> Option<Stop> {
        self.stops.at_cursor(view, frame, &self.x_axis)
    }

    /// The rows and the labels of a point's events.
    fn events_at(&self, stop: &Stop) -> LabelledValues {
        let Some((points, index)) = self.stops.points().zip(stop.index) else { return Vec::new() };
        let [from, to] = points.range_of_events(index);
        self.annotations.between(from, to).map(|it| (it.row.into(), it.label.clone())).collect()
    }
}

impl CursorNavigation for Plot {
    fn x_domain(&self) -> [f64; 2] {
        self.x_domain
    }

    fn step_cursor(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        let next = self.stops.step(view, frame, step)?;
        let from = ChartCursor { y: view.cursor.and_then(|cursor| cursor.y), ..next };
        Some(ChartCursor {
            y: next.y.or_else(|| self.layers.iter().find_map(|layer| layer.step_y(from, step))),
            ..next
        })
    }

    fn extend_to_periods(&self, range: [f64; 2]) -> [f64; 2] {
        self.stops.points().map_or(range, |points| points.extend_to_periods(range))
    }

    fn snap_range(&self, [from, to]: [f64; 2]) -> Option<[f64; 2]> {
        self.range_details.as_ref()?;
        Some(self.periods_in([from, to.max(from.next_up())])?.extent)
    }

    fn selects_area(&self) -> bool {
        self.selects_area
    }
}

fn draw_area([a, b]: [PixelPoint; 2], frame: &PlotFrame) -> [SceneItem; 1] {
    let corners = [(a.x, a.y), (b.x, a.y), (b.x, b.y), (a.x, b.y), (a.x, a.y)];
    let points = corners.map(|(x, y)| PixelPoint::new(x, y)).into();
    let rects = vec![Rect::from_corners(a.x, a.y, b.x, b.y)];
    let items = vec![
        SceneItem::Rects { rects, fill: Fill::translucent(ColorName::Accent, 0.1) },
        SceneItem::Path { points, stroke: Stroke::solid(ColorName::Accent, 1.0) },
    ];
    [SceneItem::Clip { rect: frame.plot, items }]
}
