//! How a line is drawn.

use crate::color::ColorName;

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
    pub const fn with_dash(self, dash: DashPattern) -> Self {
        Self { dash, ..self }
    }

    /// The same line with another opacity.
    pub const fn with_alpha(self, alpha: f64) -> Self {
        Self { alpha, ..self }
    }
}
