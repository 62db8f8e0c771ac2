//! A plot with two axes and layers. A layer draws one series and knows its values. The plot has the
//! layout, the cursor, the readout, the legend and the table.

mod stops;

use crate::annotations::TimeAnnotations;
use crate::axis::{self, ChartAxis, PlotMargins};
use crate::color::{ColorName, Fill};
use crate::event_track::EventTrack;
use crate::figure::{Chart, ChartTable, DrawnChart};
use crate::legend::LegendEntry;
use crate::number::AxisQuantity;
use crate::readout::{CursorReadout, ReadoutValue};
use crate::scale::{PlotFrame, sanitize_domain};
use crate::scene::{ChartSize, MeasureText, PixelPoint, Rect, Scene, SceneItem, Stroke};
use crate::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};
use crate::y_domain::ValueExtent;

pub(crate) use self::stops::{Item, Stops};

/// What a layer is drawn into.
pub(crate) struct Canvas<'a> {
    pub frame: &'a PlotFrame,
    pub view: &'a Viewport,
    pub size: ChartSize,
    pub measure: MeasureText<'a>,
    /// Below the marks of all layers.
    pub background: Vec<SceneItem>,
    pub marks: Vec<SceneItem>,
    /// They may be outside the plot.
    pub margins: Vec<SceneItem>,
}

pub(crate) trait Layer: Send + Sync {
    /// Its entry in the legend. If that names a series, which is the layer's index, it can be hidden.
    fn legend_entry(&self) -> Option<LegendEntry> {
        None
    }

    /// Adds the values that the y axis must show.
    fn include_in(&self, _extent: &mut ValueExtent, _x_domain: [f64; 2]) {}

    fn draw(&self, canvas: &mut Canvas);

    /// Labels and values.
    fn values_at(&self, _cursor: ChartCursor) -> Vec<(String, String)> {
        Vec::new()
    }

    /// Its cells in the table's row for `x`, each with the header of its column.
    fn cells_at(&self, x: f64) -> Vec<(String, String)> {
        self.values_at(ChartCursor { x, y: None })
    }

    fn draw_cursor(&self, _cursor: ChartCursor, _frame: &PlotFrame) -> Vec<SceneItem> {
        Vec::new()
    }

    /// For a layer with rows: the cursor's y after a step that has led to `cursor`.
    fn step_y(&self, _cursor: ChartCursor, _step: CursorStep) -> Option<f64> {
        None
    }

    /// The width that it needs right of the plot, px.
    fn right_margin(&self, _size: ChartSize) -> f64 {
        0.0
    }

    /// A sentence for screen readers. It may be empty.
    fn describe(&self) -> String {
        String::new()
    }
}

pub struct Plot {
    title: String,
    x_axis: ChartAxis,
    y_axis: ChartAxis,
    x_domain: [f64; 2],
    /// `None` to fit the visible values.
    y_domain: Option<[f64; 2]>,
    stops: Stops,
    layers: Vec<Box<dyn Layer>>,
    /// They explain a symbol, and follow those of the layers.
    keys: Vec<LegendEntry>,
    annotations: TimeAnnotations,
    selects_area: bool,
}

impl std::fmt::Debug for Plot {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Plot").field("title", &self.title).finish_non_exhaustive()
    }
}

impl Plot {
    pub(crate) fn new(
        title: &str,
        [x_axis, y_axis]: [ChartAxis; 2],
        x_domain: [f64; 2],
        stops: Stops,
    ) -> Plot {
        Plot {
            title: title.into(),
            x_domain: sanitize_domain(x_axis.kind, x_domain),
            x_axis,
            y_axis,
            y_domain: None,
            stops,
            layers: Vec::new(),
            keys: Vec::new(),
            annotations: TimeAnnotations::default(),
            selects_area: false,
        }
    }

    pub(crate) fn with_layers<L: Layer + 'static>(
        mut self,
        layers: impl IntoIterator<Item = L>,
    ) -> Plot {
        self.layers.extend(layers.into_iter().map(|layer| Box::new(layer) as Box<dyn Layer>));
        self
    }

    pub(crate) fn with_key(mut self, key: Option<LegendEntry>) -> Plot {
        self.keys.extend(key);
        self
    }

    #[must_use]
    pub fn with_y_domain(self, domain: [f64; 2]) -> Plot {
        Plot { y_domain: Some(domain), ..self }
    }

    #[must_use]
    pub fn with_annotations(self, annotations: TimeAnnotations) -> Plot {
        Plot { annotations, ..self }
    }

    /// A drag then selects an area, and does not zoom.
    #[must_use]
    pub fn selecting_area(self) -> Plot {
        Plot { selects_area: true, ..self }
    }

    fn visible_layers<'a>(
        &'a self,
        view: &'a Viewport,
    ) -> impl Iterator<Item = (usize, &'a dyn Layer)> {
        self.layers
            .iter()
            .map(Box::as_ref)
            .enumerate()
            .filter(|(index, _)| view.is_series_visible(*index))
    }

    fn fit_y_domain(&self, view: &Viewport, x_domain: [f64; 2], height: f64) -> [f64; 2] {
        let mut extent = ValueExtent::new(&self.y_axis, None);
        self.visible_layers(view).for_each(|(_, layer)| layer.include_in(&mut extent, x_domain));
        extent.to_domain(true, height)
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

    fn selects_area(&self) -> bool {
        self.selects_area
    }
}

impl Chart for Plot {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        let sentences =
            self.layers.iter().map(|layer| layer.describe()).filter(|it| !it.is_empty());
        let sentences = String::from_iter(sentences.map(|sentence| format!(" {sentence}")));
        format!("{}.{sentences}{}", self.title, self.annotations.describe(&self.x_axis))
    }

    fn legend(&self) -> Vec<LegendEntry> {
        self.layers
            .iter()
            .filter_map(|layer| layer.legend_entry())
            .chain(self.keys.clone())
            .collect()
    }

    fn extra_height(&self) -> f64 {
        EventTrack::new(&self.annotations).height()
    }

    fn item_index_at_cursor(&self, view: &Viewport, frame: &PlotFrame) -> Option<usize> {
        self.stops.item_at(view, frame).map(|item| item.id)
    }

    fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let track = EventTrack::new(&self.annotations);
        let margins = PlotMargins {
            min_left: track.name_width(measure),
            right: self.layers.iter().map(|layer| layer.right_margin(size)).fold(0.0, f64::max),
            track: track.height(),
            ..PlotMargins::default()
        };
        let x_domain = view.visible_domain(self.x_domain);
        let height = axis::plot_height(size, &self.x_axis, &self.y_axis, margins);
        let y_domain = self.y_domain.unwrap_or_else(|| self.fit_y_domain(view, x_domain, height));
        let (frame, mut items) = axis::layout_xy_axes(
            size,
            &self.x_axis,
            x_domain,
            &self.y_axis,
            y_domain,
            margins,
            measure,
        );

        let [background, marks, margins] = Default::default();
        let mut canvas = Canvas { frame: &frame, view, size, measure, background, marks, margins };
        self.visible_layers(view).for_each(|(_, layer)| layer.draw(&mut canvas));
        items.push(SceneItem::Clip { rect: frame.plot, items: canvas.background });
        items.push(SceneItem::Clip {
            rect: axis::data_clip_rect(&frame, view),
            items: canvas.marks,
        });
        items.push(SceneItem::Clip {
            rect: frame.plot,
            items: self.annotations.draw_highlights(&frame, true),
        });
        items.extend(canvas.margins.into_iter().chain(track.draw(&frame, measure)));
        DrawnChart { scene: Scene { items, ..Scene::new(size) }, frame }
    }

    fn draw_overlay(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> Scene {
        let mut items = Vec::new();
        match view.area.filter(|_| self.selects_area) {
            Some(area) => {
                items.extend(draw_area(area.map(|[x, y]| frame.to_pixel_point(x, y)), frame));
            }
            None if self.selects_area => {}
            None => axis::draw_selection(view, frame, &mut items),
        }
        if let Some(item) = self.stops.item_at(view, frame) {
            items.push(item.draw_ring(frame));
        } else if let Some(cursor) = view.cursor.filter(|_| !self.selects_area) {
            // The tooltip of a chart over time has its position.
            match self.x_axis.quantity {
                AxisQuantity::Elapsed => items.extend(axis::cursor_line(frame, cursor.x)),
                _ => axis::draw_crosshair(
                    view,
                    frame,
                    &self.readout(view, frame).position_label,
                    size,
                    measure,
                    &mut items,
                ),
            }
            items.extend(
                self.visible_layers(view).flat_map(|(_, layer)| layer.draw_cursor(cursor, frame)),
            );
        }
        Scene { items, ..Scene::new(size) }
    }

    fn readout(&self, view: &Viewport, frame: &PlotFrame) -> CursorReadout {
        let Some((position_label, of_item)) = self.stops.read(view, frame) else {
            return CursorReadout::default();
        };
        let of_layers = self.visible_layers(view).flat_map(|(index, layer)| {
            let series = layer.legend_entry().and_then(|entry| entry.series).map(|_| index);
            view.cursor
                .into_iter()
                .flat_map(|cursor| layer.values_at(cursor))
                .map(move |pair| (series, pair))
        });
        let values = of_item.into_iter().map(|pair| (None, pair)).chain(of_layers);
        CursorReadout {
            position_label,
            values: values
                .map(|(series, (label, value))| ReadoutValue { series, label, value })
                .collect(),
        }
    }

    fn data_table(&self) -> ChartTable<'_> {
        let row = |index: usize| {
            let (x, label, mut cells) = self.stops.row(index);
            cells.extend(self.layers.iter().flat_map(|layer| layer.cells_at(x)));
            [(self.x_axis.column_header().to_owned(), label)].into_iter().chain(cells)
        };
        let count = self.stops.row_count();
        let headers = match count {
            0 => vec![self.x_axis.column_header().into()],
            _ => row(0).map(|(header, _)| header).collect(),
        };
        ChartTable::new(headers, count, move |index| row(index).map(|(_, cell)| cell).collect())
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
