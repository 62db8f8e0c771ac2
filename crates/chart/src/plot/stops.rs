//! Where the cursor of a plot stops, and which rows its table has.

use super::{Items, LabelledValues, Points};
use crate::axis::ChartAxis;
use crate::cursor::step_cursor_through;
use crate::scale::PlotFrame;
use crate::viewport::{ChartCursor, CursorStep, Viewport};

pub(crate) enum Stops {
    /// The cursor reads all layers at its x.
    Columns {
        /// Where the keys move it. Ascending.
        positions: Vec<f64>,
        /// Those that the table lists.
        rows: Vec<f64>,
        label: Box<dyn Fn(f64) -> String + Send + Sync>,
    },
    /// It reads all layers at the nearest point.
    Points(Points),
    /// It reads the nearest item.
    Items(Items),
}

/// A place of the cursor, or a row of the table.
pub(super) struct Stop {
    /// Where the layers are read. `None` for an item.
    pub cursor: Option<ChartCursor>,
    /// The index of its point, or the ID of its item.
    pub index: Option<usize>,
    pub label: String,
    /// Those of its item.
    pub values: LabelledValues,
}

impl Stop {
    fn column(cursor: ChartCursor, label: String) -> Stop {
        Stop { cursor: Some(cursor), index: None, label, values: Vec::new() }
    }

    fn point(points: &Points, index: usize, x_axis: &ChartAxis) -> Stop {
        let cursor = ChartCursor { x: points.x[index], y: None };
        Stop { index: Some(index), ..Stop::column(cursor, points.label(index, x_axis)) }
    }

    fn item(items: &Items, id: usize) -> Stop {
        let (label, values) = (items.describe)(id);
        Stop { cursor: None, index: Some(id), label, values }
    }
}

impl Stops {
    pub(crate) fn points(&self) -> Option<&Points> {
        if let Stops::Points(points) = self { Some(points) } else { None }
    }

    pub(super) fn step(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        match self {
            Stops::Columns { positions, .. } => step_cursor_through(positions, view, frame, step),
            Stops::Points(points) => step_cursor_through(&points.x, view, frame, step),
            Stops::Items(items) => items.step(view, frame, step),
        }
    }

    /// `None` if the cursor is on nothing.
    pub(super) fn at_cursor(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        x_axis: &ChartAxis,
    ) -> Option<Stop> {
        let cursor = view.cursor?;
        match self {
            Stops::Columns { positions, label, .. } => {
                (!positions.is_empty()).then(|| Stop::column(cursor, label(cursor.x)))
            }
            Stops::Points(points) => {
                let index =
                    points.nearest_visible(cursor.x, view.visible_domain(frame.x.domain()))?;
                Some(Stop::point(points, index, x_axis))
            }
            Stops::Items(items) => Some(Stop::item(items, items.at_cursor(view, frame)?.id)),
        }
    }

    /// The header of the table's first column, and the number of its rows.
    pub(super) fn table_outline(&self, x_axis: &ChartAxis) -> (String, usize) {
        match self {
            Stops::Columns { rows, .. } => (x_axis.title.clone(), rows.len()),
            Stops::Points(points) => (x_axis.title.clone(), points.x.len()),
            Stops::Items(items) => (items.header.clone(), items.ids.len()),
        }
    }

    pub(super) fn row(&self, index: usize, x_axis: &ChartAxis) -> Stop {
        match self {
            Stops::Columns { rows, label, .. } => {
                Stop::column(ChartCursor { x: rows[index], y: None }, label(rows[index]))
            }
            Stops::Points(points) => Stop::point(points, index, x_axis),
            Stops::Items(items) => Stop::item(items, items.ids[index]),
        }
    }
}
