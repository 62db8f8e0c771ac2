//! Adds a legend to a drawn chart, for a picture that is shown outside the page.

use crate::color::{ColorName, Fill};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::scene::{
    MarkerShape, MeasureText, PixelPoint, Scene, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextLabel, TextSize,
};

const LINE_HEIGHT_PX: f64 = 20.0;
const SYMBOL_WIDTH_PX: f64 = 26.0;
/// Between a symbol and its label.
const LABEL_GAP_PX: f64 = 5.0;
/// The width of an entry beyond its symbol and its label.
const ENTRY_GAP_PX: f64 = 20.0;

/// The scene grows downwards.
pub fn append_legend(scene: &mut Scene, entries: Vec<LegendEntry>, measure: MeasureText<'_>) {
    let mut x = scene.width;
    for LegendEntry { label, color, symbol, .. } in entries {
        let width = SYMBOL_WIDTH_PX + measure(&label, TextSize::Normal) + ENTRY_GAP_PX;
        if x + width > scene.width {
            x = 0.0;
            scene.height += LINE_HEIGHT_PX;
        }
        let y = scene.height - LINE_HEIGHT_PX / 2.0;
        let at = move |offset| PixelPoint::new(x + offset, y);
        let (dash, shape) = match symbol {
            LegendSymbol::Line(dash) => (Some(dash), None),
            LegendSymbol::LineWithMarker(dash, shape) => (Some(dash), Some(shape)),
            LegendSymbol::Marker(shape) => (None, Some(shape)),
            LegendSymbol::Patch | LegendSymbol::Hatch => (None, Some(MarkerShape::Square)),
        };
        scene.items.extend(dash.map(|dash| SceneItem::Path {
            points: vec![at(0.0), at(SYMBOL_WIDTH_PX)],
            stroke: Stroke::solid(color, 2.0).with_dash(dash),
        }));
        scene.items.extend(shape.map(|shape| SceneItem::Markers {
            points: vec![at(SYMBOL_WIDTH_PX / 2.0)],
            shape,
            radius: 3.5,
            fill: Fill::solid(color),
            hollow: false,
        }));
        scene.items.push(SceneItem::Text(TextLabel {
            position: at(SYMBOL_WIDTH_PX + LABEL_GAP_PX),
            text: label,
            anchor: TextAnchor::Start,
            baseline: TextBaseline::Middle,
            size: TextSize::Normal,
            color: ColorName::Text,
        }));
        x += width;
    }
}
