//! What explains a chart in a picture that is shown outside the page.

use crate::color::{ColorName, Fill};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::plot::Plot;
use crate::scene::{
    MarkerShape, MeasureText, PixelPoint, Scene, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextLabel, TextSize,
};
use crate::viewport::Viewport;

const LINE_HEIGHT_PX: f64 = 20.0;
const SYMBOL_WIDTH_PX: f64 = 26.0;
/// Between a symbol and its label.
const LABEL_GAP_PX: f64 = 5.0;
/// The width of an entry beyond its symbol and its label.
const ENTRY_GAP_PX: f64 = 20.0;

#[derive(Clone, Debug, PartialEq)]
pub struct Caption {
    /// Empty if the picture names the chart in another place.
    pub title: String,
    pub legend: Vec<LegendEntry>,
    pub notes: Vec<String>,
}

impl Caption {
    /// `keys` and `note` are those that the page shows beside the chart.
    pub fn new(chart: &Plot, view: &Viewport, keys: &[LegendEntry], note: &str) -> Caption {
        let mut legend = if chart.has_direct_labels() { Vec::new() } else { chart.legend() };
        legend.retain(|entry| entry.series.is_none_or(|series| view.is_series_visible(series)));
        legend.extend_from_slice(keys);
        let mut notes = vec![chart.describe_range(view), note.into()];
        notes.retain(|note| !note.is_empty());
        Caption { title: chart.title().into(), legend, notes }
    }

    /// The scene grows downwards.
    pub fn append_to(self, scene: &mut Scene, measure: MeasureText<'_>) {
        append_paragraph(scene, &self.title, TextSize::Strong, ColorName::Text, measure);
        append_legend(scene, self.legend, measure);
        for note in &self.notes {
            append_paragraph(scene, note, TextSize::Normal, ColorName::Muted, measure);
        }
    }
}

fn append_paragraph(
    scene: &mut Scene,
    text: &str,
    size: TextSize,
    color: ColorName,
    measure: MeasureText<'_>,
) {
    let mut lines = Vec::<String>::new();
    for word in text.split_inclusive(' ') {
        match lines.last_mut() {
            Some(line) if measure(&format!("{line}{word}"), size) <= scene.width => *line += word,
            _ => lines.push(word.into()),
        }
    }
    for text in lines {
        scene.height += LINE_HEIGHT_PX;
        scene.items.push(SceneItem::Text(TextLabel {
            position: PixelPoint::new(0.0, scene.height - LINE_HEIGHT_PX / 2.0),
            text,
            anchor: TextAnchor::Start,
            baseline: TextBaseline::Middle,
            size,
            color,
        }));
    }
}

fn append_legend(scene: &mut Scene, entries: Vec<LegendEntry>, measure: MeasureText<'_>) {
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
