//! A drawing as data: the items to draw, in CSS pixels, with named colours.

mod geometry;
mod marker;
mod stroke;
mod text;

pub use geometry::{ChartSize, PixelPoint, Rect};
pub use marker::{MarkerShape, OutlineVertex};
pub use stroke::{DashPattern, Stroke, StrokeWidth};
pub use text::{MeasureText, TextAnchor, TextBaseline, TextLabel, TextSize, estimate_text_width};

use crate::color::{ColorName, Fill};

/// A small image with a colour level for each cell. It is coloured with the ramp of the palette.
#[derive(Clone, Debug, PartialEq)]
pub struct Raster {
    /// Cells per row.
    pub width: usize,
    /// Number of rows, the first on top.
    pub height: usize,
    /// `width * height` levels row by row; 0 is empty (transparent), 1 to 255 is the ramp.
    pub levels: Vec<u8>,
}

/// An item to draw.
#[derive(Clone, Debug, PartialEq)]
pub enum SceneItem {
    /// A line through points, which breaks may interrupt.
    Path {
        /// Its corners.
        points: Vec<PixelPoint>,
        /// How it is drawn.
        stroke: Stroke,
    },
    /// Separate lines between two points. Vertical and horizontal ones are aligned to device
    /// pixels.
    Segments {
        /// Ends of the lines, in pairs.
        ends: Vec<[PixelPoint; 2]>,
        /// How they are drawn.
        stroke: Stroke,
    },
    /// A filled outline, which breaks may divide into several.
    Area {
        /// Its corners.
        points: Vec<PixelPoint>,
        /// How it is filled.
        fill: Fill,
    },
    /// Filled rectangles.
    Rects {
        rects: Vec<Rect>,
        /// How they are filled.
        fill: Fill,
    },
    /// Hatched rectangles, for excluded data.
    Hatch {
        rects: Vec<Rect>,
        /// Colour of the slanted lines.
        color: ColorName,
    },
    /// A raster, scaled to a rectangle without smoothing.
    Image { rect: Rect, raster: Raster },
    /// A line of text.
    Text(TextLabel),
    /// Markers with the same appearance.
    Markers {
        /// The centre of each marker.
        points: Vec<PixelPoint>,
        /// Their outline.
        shape: MarkerShape,
        /// Their radius in CSS pixels.
        radius: f64,
        /// Their fill. Bars are stroked in its colour.
        fill: Fill,
        /// Whether only the outline is drawn, filled with the background.
        hollow: bool,
    },
    /// Items that are visible only inside a rectangle.
    Clip {
        /// The visible area.
        rect: Rect,
        items: Vec<SceneItem>,
    },
}

/// Creates a scene item for one line of small text.
pub(crate) fn text_item(
    position: PixelPoint,
    text: String,
    anchor: TextAnchor,
    baseline: TextBaseline,
    color: ColorName,
) -> SceneItem {
    SceneItem::Text(TextLabel { position, text, anchor, baseline, size: TextSize::Small, color })
}

/// A complete drawing.
#[derive(Clone, Debug, PartialEq)]
pub struct Scene {
    /// Width in CSS pixels.
    pub width: f64,
    /// Height in CSS pixels.
    pub height: f64,
    /// The items to draw, from bottom to top.
    pub items: Vec<SceneItem>,
}

impl Scene {
    /// An empty scene.
    pub fn new(size: ChartSize) -> Self {
        Self { width: size.width, height: size.height, items: Vec::new() }
    }

    /// All texts, including those in clip groups, in drawing order.
    pub fn labels(&self) -> Vec<&TextLabel> {
        fn collect_labels<'a>(items: &'a [SceneItem], out: &mut Vec<&'a TextLabel>) {
            for item in items {
                match item {
                    SceneItem::Text(label) => out.push(label),
                    SceneItem::Clip { items, .. } => collect_labels(items, out),
                    _ => {}
                }
            }
        }
        let mut out = Vec::new();
        collect_labels(&self.items, &mut out);
        out
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neighbouring_series_differ_by_dash_and_by_shape() {
        for n in 0..24 {
            assert_ne!(DashPattern::for_series(n + 1), DashPattern::for_series(n + 2));
            assert_ne!(MarkerShape::for_series(n), MarkerShape::for_series(n + 1));
            assert_ne!(MarkerShape::for_series(n), MarkerShape::Cross);
        }
    }

    #[test]
    fn labels_are_found_inside_clip_groups() {
        let label = TextLabel {
            position: PixelPoint::new(0.0, 0.0),
            text: "a".into(),
            anchor: TextAnchor::Start,
            baseline: TextBaseline::Top,
            size: TextSize::Small,
            color: ColorName::Text,
        };
        let mut scene = Scene::new(ChartSize::new(10.0, 10.0));
        scene.items.push(SceneItem::Clip {
            rect: Rect::new(0.0, 0.0, 1.0, 1.0),
            items: vec![SceneItem::Text(label.clone())],
        });
        scene.items.push(SceneItem::Text(label));
        assert_eq!(scene.labels().len(), 2);
    }
}
