//! A line of text in a picture, and the room that it takes.

use super::geometry::{PixelPoint, Rect};
use crate::color::ColorName;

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
}

impl TextSize {
    /// Font size in CSS pixels.
    pub const fn font_size_px(self) -> f64 {
        match self {
            Self::Small => 12.0,
            Self::Normal | Self::Strong => 13.0,
            Self::Large => 20.0,
        }
    }

    pub const fn font_weight(self) -> u16 {
        if matches!(self, Self::Strong | Self::Large) { 600 } else { 400 }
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
