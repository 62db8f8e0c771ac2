//! A drawing as data: the items to draw, in CSS pixels, with named colours.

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

/// A position in the picture, in CSS pixels from its top left corner. In a list of points, one that
/// is not finite interrupts the line.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct PixelPoint {
    /// Pixels to the right.
    pub x: f64,
    /// Pixels down.
    pub y: f64,
}

impl PixelPoint {
    /// Interrupts a line.
    pub(crate) const BREAK: Self = Self { x: f64::NAN, y: f64::NAN };

    pub const fn new(x: f64, y: f64) -> Self {
        Self { x, y }
    }

    /// Whether this point can be drawn; a break cannot.
    pub fn is_drawable(self) -> bool {
        self.x.is_finite() && self.y.is_finite()
    }
}

/// A rectangle in CSS pixels.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Rect {
    /// Left edge.
    pub x: f64,
    /// Top edge.
    pub y: f64,
    /// Width, not negative.
    pub w: f64,
    /// Height, not negative.
    pub h: f64,
}

impl Rect {
    /// A rectangle with this corner and size. Negative sizes become 0.
    pub fn new(x: f64, y: f64, w: f64, h: f64) -> Self {
        Self { x, y, w: w.max(0.0), h: h.max(0.0) }
    }

    /// A rectangle between two corners, in any order.
    pub(crate) fn from_corners(x0: f64, y0: f64, x1: f64, y1: f64) -> Self {
        Self::new(x0.min(x1), y0.min(y1), (x1 - x0).abs(), (y1 - y0).abs())
    }

    /// Right edge.
    pub fn right(self) -> f64 {
        self.x + self.w
    }

    /// Bottom edge.
    pub fn bottom(self) -> f64 {
        self.y + self.h
    }

    pub fn overlaps(self, other: Rect) -> bool {
        self.x < other.right()
            && other.x < self.right()
            && self.y < other.bottom()
            && other.y < self.bottom()
    }

    /// Whether the point is inside, including the edges.
    pub(crate) fn contains(self, p: PixelPoint) -> bool {
        p.x >= self.x && p.x <= self.right() && p.y >= self.y && p.y <= self.bottom()
    }
}

/// Width and height of a picture, in CSS pixels.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ChartSize {
    pub width: f64,
    pub height: f64,
}

impl ChartSize {
    /// A size of at least one pixel in each direction.
    pub fn new(width: f64, height: f64) -> Self {
        let sane = |v: f64| if v.is_finite() { v.clamp(1.0, 32_768.0) } else { 1.0 };
        Self { width: sane(width), height: sane(height) }
    }
}

/// The width of a line.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum StrokeWidth {
    /// One device pixel. This is the only width that software rasterizers draw fast, so it is used
    /// for lines with many points.
    Hairline,
    /// A number of CSS pixels. For lines with few points.
    Px(f64),
}

/// The pattern of a line, so that lines can be distinguished without colours.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DashPattern {
    /// Unbroken.
    #[default]
    Solid,
    /// Long strokes.
    Dashed,
    /// Dots.
    Dotted,
    /// Alternating strokes and dots.
    DashDot,
}

impl DashPattern {
    /// Lengths of strokes and gaps in CSS pixels; empty for solid lines.
    pub const fn dash_array(self) -> &'static [f64] {
        match self {
            Self::Solid => &[],
            Self::Dashed => &[4.0, 4.0],
            Self::Dotted => &[2.0, 3.0],
            Self::DashDot => &[8.0, 3.0, 2.0, 3.0],
        }
    }

    /// The pattern of the n-th series, from 0. The first two series are solid. After them, four
    /// patterns repeat.
    pub const fn for_series(n: usize) -> Self {
        match n % 4 {
            _ if n == 1 => Self::Solid,
            0 => Self::Solid,
            1 => Self::Dashed,
            2 => Self::DashDot,
            _ => Self::Dotted,
        }
    }
}

/// How a line is drawn.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Stroke {
    pub color: ColorName,
    pub width: StrokeWidth,
    pub dash: DashPattern,
    /// Its opacity, 0 to 1.
    pub alpha: f64,
}

impl Stroke {
    /// A solid line of one device pixel.
    pub const fn hairline(color: ColorName) -> Self {
        Self { color, width: StrokeWidth::Hairline, dash: DashPattern::Solid, alpha: 1.0 }
    }

    /// A solid line of `width` CSS pixels.
    pub const fn solid(color: ColorName, width: f64) -> Self {
        Self { color, width: StrokeWidth::Px(width), dash: DashPattern::Solid, alpha: 1.0 }
    }

    /// The same line with another pattern.
    pub(crate) const fn with_dash(self, dash: DashPattern) -> Self {
        Self { dash, ..self }
    }

    /// The same line with another opacity.
    pub const fn with_alpha(self, alpha: f64) -> Self {
        Self { alpha, ..self }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum TextSize {
    /// Tick labels.
    Small,
    /// Row names.
    Normal,
    /// Direct labels, in bold.
    Strong,
    /// A key figure, in bold.
    Large,
    /// The key figure of a picture that fills the window, in bold.
    Huge,
}

impl TextSize {
    /// Font size in CSS pixels.
    pub const fn font_size_px(self) -> f64 {
        match self {
            Self::Small => 12.0,
            Self::Normal | Self::Strong => 13.0,
            Self::Large => 20.0,
            Self::Huge => 30.0,
        }
    }

    pub const fn font_weight(self) -> u16 {
        if matches!(self, Self::Strong | Self::Large | Self::Huge) { 600 } else { 400 }
    }
}

/// The horizontal alignment of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TextAnchor {
    /// The position is the start of the text.
    Start,
    /// The position is the centre of the text.
    Middle,
    /// The position is the end of the text.
    End,
}

/// The vertical alignment of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TextBaseline {
    /// The position is the top of the letters.
    Top,
    /// The position is the middle of the letters.
    Middle,
}

/// One line of text.
#[derive(Clone, Debug, PartialEq)]
pub struct TextLabel {
    pub position: PixelPoint,
    pub text: String,
    /// Horizontal alignment relative to `position`.
    pub anchor: TextAnchor,
    /// Vertical alignment relative to `position`.
    pub baseline: TextBaseline,
    pub size: TextSize,
    pub color: ColorName,
}

impl TextLabel {
    /// A text that begins at `position`, which is at the middle of its height.
    pub(crate) fn starting_at(
        position: PixelPoint,
        text: String,
        size: TextSize,
        color: ColorName,
    ) -> Self {
        Self {
            position,
            text,
            anchor: TextAnchor::Start,
            baseline: TextBaseline::Middle,
            size,
            color,
        }
    }

    pub fn bounds(&self, measure: MeasureText<'_>) -> Rect {
        let width = measure(&self.text, self.size);
        let height = self.size.font_size_px();
        let left = match self.anchor {
            TextAnchor::Start => 0.0,
            TextAnchor::Middle => width / 2.0,
            TextAnchor::End => width,
        };
        let above = match self.baseline {
            TextBaseline::Top => 0.0,
            TextBaseline::Middle => height / 2.0,
        };
        Rect::new(self.position.x - left, self.position.y - above, width, height)
    }
}

/// Returns the width of a text in CSS pixels, in the font that is used for drawing.
pub type MeasureText<'a> = &'a dyn Fn(&str, TextSize) -> f64;

/// Estimates the width of a text where no font is available (native exports, tests). It assumes a
/// wide sans-serif font, so that the text also fits in most other fonts.
pub fn estimate_text_width(text: &str, size: TextSize) -> f64 {
    let em: f64 = text
        .chars()
        .map(|c| match c {
            'i' | 'l' | 'j' | '.' | ',' | ':' | '|' | '\'' => 0.3,
            ' ' | 't' | 'f' | 'r' | '(' | ')' | '[' | ']' | '/' => 0.38,
            'm' | 'w' | 'M' | 'W' | '%' => 0.92,
            c if c.is_uppercase() => 0.7,
            _ => 0.6,
        })
        .sum();
    em * size.font_size_px()
}

/// The shape of a marker, so that series and groups can be distinguished without colours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkerShape {
    /// A disc.
    Circle,
    Square,
    /// A square standing on a corner.
    Diamond,
    TriangleUp,
    TriangleDown,
    /// A plus sign.
    Plus,
    /// A diagonal cross, which marks excluded data.
    Cross,
}

/// A corner of a marker's outline, relative to its centre, in pixels.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct OutlineVertex {
    pub dx: f64,
    pub dy: f64,
    /// Whether the path moves here without drawing a line.
    pub starts_subpath: bool,
}

impl MarkerShape {
    /// The marker of the n-th series or group, from 0. There are six, which repeat. `Cross` is
    /// reserved for excluded data.
    pub const fn for_series(n: usize) -> Self {
        match n % 6 {
            0 => Self::Circle,
            1 => Self::Square,
            2 => Self::TriangleUp,
            3 => Self::Diamond,
            4 => Self::TriangleDown,
            _ => Self::Plus,
        }
    }

    /// The outline for radius `r`. A circle has no corners. For [stroked](Self::is_stroked) shapes,
    /// these are the ends of their two bars.
    pub fn outline_vertices(self, r: f64) -> Vec<OutlineVertex> {
        let s = r * 0.886; // squares and discs of the same radius have the same area
        let corners: &[[f64; 2]] = match self {
            Self::Circle => &[],
            Self::Square => &[[-s, -s], [s, -s], [s, s], [-s, s]],
            Self::Diamond => {
                &[[0.0, -1.25 * r], [1.25 * r, 0.0], [0.0, 1.25 * r], [-1.25 * r, 0.0]]
            }
            Self::TriangleUp => &[[0.0, -1.3 * r], [1.16 * r, 0.8 * r], [-1.16 * r, 0.8 * r]],
            Self::TriangleDown => &[[0.0, 1.3 * r], [1.16 * r, -0.8 * r], [-1.16 * r, -0.8 * r]],
            Self::Plus => &[[-1.2 * r, 0.0], [1.2 * r, 0.0], [0.0, -1.2 * r], [0.0, 1.2 * r]],
            Self::Cross => &[[-r, -r], [r, r], [-r, r], [r, -r]],
        };
        let vertex = |(index, &[dx, dy]): (usize, &[f64; 2])| {
            let starts_subpath =
                if self.is_stroked() { index.is_multiple_of(2) } else { index == 0 };
            OutlineVertex { dx, dy, starts_subpath }
        };
        corners.iter().enumerate().map(vertex).collect()
    }

    /// Whether the shape consists of bars to be stroked, instead of an outline to be filled.
    pub const fn is_stroked(self) -> bool {
        matches!(self, Self::Plus | Self::Cross)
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

    #[test]
    fn rectangles_never_have_a_negative_size() {
        assert_eq!(Rect::new(5.0, 5.0, -3.0, 2.0).w, 0.0);
        let r = Rect::from_corners(10.0, 8.0, 2.0, 4.0);
        assert_eq!((r.x, r.y, r.w, r.h), (2.0, 4.0, 8.0, 4.0));
        assert!(r.contains(PixelPoint::new(10.0, 8.0)) && !r.contains(PixelPoint::BREAK));
    }

    #[test]
    fn invalid_sizes_become_one_pixel() {
        for odd in [f64::NAN, f64::INFINITY, -3.0, 0.0] {
            let s = ChartSize::new(odd, odd);
            assert_eq!((s.width, s.height), (1.0, 1.0));
        }
    }
}
