//! Where the cursor of a plot stops, and which rows its table has.

use crate::color::ColorName;
use crate::cursor::step_cursor_through;
use crate::scale::PlotFrame;
use crate::scene::{PixelPoint, SceneItem, Stroke};
use crate::viewport::{ChartCursor, CursorStep, Viewport};

/// A pointer or a finger this near to an item is on it.
const HIT_RADIUS_PX: f64 = 16.0;

/// Labels and values. All items have the same labels.
pub type ItemValues = Vec<(String, String)>;

pub(crate) enum Stops {
    /// The cursor reads all layers at its x.
    Columns {
        /// Ascending.
        positions: Vec<f64>,
        /// Those that the table lists.
        rows: Vec<f64>,
        label: Box<dyn Fn(f64) -> String + Send + Sync>,
    },
    /// The cursor reads the nearest item. They are in the order of their x.
    Items {
        items: Vec<Item>,
        /// The label of its position, and its values, by its ID.
        describe: Box<dyn Fn(usize) -> (String, ItemValues) + Send + Sync>,
    },
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Item {
    pub x: f64,
    pub y: f64,
    pub layer: usize,
    pub id: usize,
}

impl Item {
    pub fn draw_ring(&self, frame: &PlotFrame) -> SceneItem {
        const RADIUS_PX: f64 = 6.0;
        const CORNERS: u32 = 20;
        let middle = frame.to_pixel_point(self.x, self.y);
        let corner = |index: u32| {
            let (sin, cos) =
                libm::sincos(std::f64::consts::TAU * f64::from(index) / f64::from(CORNERS));
            PixelPoint::new(middle.x + RADIUS_PX * cos, middle.y + RADIUS_PX * sin)
        };
        SceneItem::Path {
            points: (0..=CORNERS).map(corner).collect(),
            stroke: Stroke::solid(ColorName::Text, 1.5),
        }
    }
}

impl Stops {
    pub(super) fn item_at(&self, view: &Viewport, frame: &PlotFrame) -> Option<&Item> {
        let ChartCursor { x, y } = view.cursor?;
        let at = frame.to_pixel_point(x, y?);
        let distance_to = |item: &Item| {
            let own = frame.to_pixel_point(item.x, item.y);
            (own.x - at.x).hypot(own.y - at.y)
        };
        let nearest = self
            .visible_items(view, frame)
            .into_iter()
            .map(|item| (distance_to(item), item))
            .min_by(|a, b| a.0.total_cmp(&b.0));
        nearest.filter(|(distance, _)| *distance <= HIT_RADIUS_PX).map(|(_, item)| item)
    }

    fn visible_items(&self, view: &Viewport, frame: &PlotFrame) -> Vec<&Item> {
        let Stops::Items { items, .. } = self else { return Vec::new() };
        items
            .iter()
            .filter(|item| view.is_series_visible(item.layer) && frame.x.contains(item.x))
            .collect()
    }

    /// Left and right go through the items by time, and up and down by value. Up begins at the highest.
    pub(super) fn step(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        if let Stops::Columns { positions, .. } = self {
            return step_cursor_through(positions, view, frame, step);
        }
        let mut items = self.visible_items(view, frame);
        if matches!(step, CursorStep::Up | CursorStep::Down) {
            items.sort_by(|a, b| a.y.total_cmp(&b.y));
        }
        let last = items.len().checked_sub(1)?;
        let current =
            self.item_at(view, frame).and_then(|at| items.iter().position(|item| item.id == at.id));
        // The cursor can't tell items at one place apart.
        let is_elsewhere = |index: &usize| {
            current
                .is_none_or(|at| (items[at].x, items[at].y) != (items[*index].x, items[*index].y))
        };
        let index = match (step, current) {
            (CursorStep::First, _) | (CursorStep::Next, None) => 0,
            (CursorStep::Last, _) | (_, None) => last,
            (CursorStep::Previous | CursorStep::Down, Some(at)) => {
                (0..at).rfind(is_elsewhere).unwrap_or(at)
            }
            (CursorStep::Next | CursorStep::Up, Some(at)) => {
                (at..=last).find(is_elsewhere).unwrap_or(at)
            }
        };
        Some(ChartCursor { x: items[index].x, y: Some(items[index].y) })
    }

    /// The label of the cursor's position, and the values of its item. `None` if it is on nothing.
    pub(super) fn read(&self, view: &Viewport, frame: &PlotFrame) -> Option<(String, ItemValues)> {
        match self {
            Stops::Columns { positions, label, .. } => view
                .cursor
                .filter(|_| !positions.is_empty())
                .map(|cursor| (label(cursor.x), Vec::new())),
            Stops::Items { describe, .. } => {
                self.item_at(view, frame).map(|item| describe(item.id))
            }
        }
    }

    pub(super) fn row_count(&self) -> usize {
        match self {
            Stops::Columns { rows, .. } => rows.len(),
            Stops::Items { items, .. } => items.len(),
        }
    }

    /// Its x, the label of that, and the values of its item.
    pub(super) fn row(&self, index: usize) -> (f64, String, ItemValues) {
        match self {
            Stops::Columns { rows, label, .. } => (rows[index], label(rows[index]), Vec::new()),
            Stops::Items { items, describe } => {
                let (label, values) = describe(items[index].id);
                (items[index].x, label, values)
            }
        }
    }
}
