//! Things in a plot that the cursor reads one at a time, such as requests or clients.

use super::LabelledValues;
use crate::color::ColorName;
use crate::scale::PlotFrame;
use crate::scene::{PixelPoint, SceneItem, Stroke};
use crate::viewport::{ChartCursor, CursorStep, Viewport};

/// A pointer or a finger this near to an item is on it.
const HIT_RADIUS_PX: f64 = 16.0;

type PlaceItems = dyn Fn(&Viewport, &PlotFrame) -> Vec<Item> + Send + Sync;

pub(crate) struct Items {
    /// Of the table's first column.
    pub header: String,
    /// In the order of the table.
    pub ids: Vec<usize>,
    /// The name and the values for an ID. All have the same labels.
    pub describe: Box<dyn Fn(usize) -> (String, LabelledValues) + Send + Sync>,
    /// The places of those that are not hidden. An ID may have one in each row.
    pub place: Box<PlaceItems>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Item {
    pub id: usize,
    /// 0 in a plot without rows.
    pub row: usize,
    pub x: f64,
    /// Where it ends. That of a dot is its `x`.
    pub x_end: f64,
    pub y: f64,
}

impl Item {
    pub fn dot(id: usize, x: f64, y: f64) -> Item {
        Item { id, row: 0, x, x_end: x, y }
    }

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

impl Items {
    /// Those of a diagram, which only its table lists. Each row has a cell for each header.
    pub fn from_table(headers: &[&str], rows: Vec<Vec<String>>) -> Items {
        let mut headers = Vec::from_iter(headers.iter().map(|header| (*header).to_owned()));
        Items {
            header: headers.remove(0),
            ids: (0..rows.len()).collect(),
            describe: Box::new(move |id| {
                let mut cells = rows[id].iter().cloned();
                (cells.next().unwrap_or_default(), headers.iter().cloned().zip(cells).collect())
            }),
            place: Box::new(|_, _| Vec::new()),
        }
    }

    pub(super) fn visible(&self, view: &Viewport, frame: &PlotFrame) -> Vec<Item> {
        let mut items = (self.place)(view, frame);
        items.retain(|item| frame.x.contains(item.x.max(frame.x.domain()[0]).min(item.x_end)));
        items
    }

    pub(super) fn at_cursor(&self, view: &Viewport, frame: &PlotFrame) -> Option<Item> {
        nearest_item(&self.visible(view, frame), view.cursor?, frame)
    }

    /// Left and right go through a row by x. Up and down go to the next row, or if there is only one,
    /// through the items by y. Up then begins at the highest.
    pub(super) fn step(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        use CursorStep::{Down, First, Last, Next, Previous, Up};
        let mut items = self.visible(view, frame);
        let current = view.cursor.and_then(|cursor| nearest_item(&items, cursor, frame));
        let row = current.map(|item| item.row).or(items.iter().map(|item| item.row).min())?;
        let to_cursor = |item: &Item| ChartCursor { x: item.x, y: Some(item.y) };
        let is_vertical = matches!(step, Up | Down);
        if is_vertical && items.iter().any(|item| item.row != row) {
            let Some(at) = current else { return self.step(view, frame, First) };
            let beyond =
                items.iter().filter(|it| it.row != row && (it.row > row) == (step == Down));
            let distance = |it: &Item| (it.row.abs_diff(row), (it.x - at.x).abs().to_bits());
            return Some(to_cursor(beyond.min_by_key(|it| distance(it)).unwrap_or(&at)));
        }
        items.retain(|item| item.row == row);
        let place_of = |item: &Item| if is_vertical { [item.y, item.x] } else { [item.x, item.y] };
        items.sort_by(|a, b| {
            let ([a0, a1], [b0, b1]) = (place_of(a), place_of(b));
            a0.total_cmp(&b0).then(a1.total_cmp(&b1))
        });
        let next = match (step, &current) {
            (First, _) | (Next, None) => items.first(),
            (Last, _) | (_, None) => items.last(),
            (Previous | Down, Some(at)) => items.iter().rfind(|it| place_of(it) < place_of(at)),
            (Next | Up, Some(at)) => items.iter().find(|it| place_of(it) > place_of(at)),
        };
        next.or(current.as_ref()).map(to_cursor)
    }
}

/// Of overlapping spans, the one that begins nearest to the cursor.
fn nearest_item(items: &[Item], cursor: ChartCursor, frame: &PlotFrame) -> Option<Item> {
    let at = frame.to_pixel_point(cursor.x, cursor.y?);
    let distances = |item: &Item| {
        let own = frame.to_pixel_point(cursor.x.max(item.x).min(item.x_end), item.y);
        [(own.x - at.x).hypot(own.y - at.y), (item.x - cursor.x).abs()]
    };
    let near = items.iter().filter(|item| distances(item)[0] <= HIT_RADIUS_PX);
    // The bits of numbers that are not negative are in their order.
    near.min_by_key(|item| distances(item).map(f64::to_bits)).copied()
}
