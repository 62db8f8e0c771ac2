//! A line of text whose parts have different sizes and colours.

use crate::color::ColorName;
use crate::scene::{MeasureText, PixelPoint, SceneItem, TextLabel, TextSize};

/// Between two parts, CSS pixels.
const GAP: f64 = 4.0;
/// How far the baseline is below the middle of a text, as a share of its size.
const BASELINE_SHARE: f64 = 0.35;

#[derive(Clone, Default)]
pub(super) struct TextLine(Vec<(String, TextSize, ColorName)>);

impl TextLine {
    /// An empty text adds nothing.
    pub fn with(mut self, text: impl Into<String>, size: TextSize, color: ColorName) -> TextLine {
        self.0.extend(Some((text.into(), size, color)).filter(|(text, ..)| !text.is_empty()));
        self
    }

    pub fn muted(self, text: impl Into<String>) -> TextLine {
        self.with(text, TextSize::Small, ColorName::Muted)
    }

    pub fn strong(self, text: impl Into<String>) -> TextLine {
        self.with(text, TextSize::Strong, ColorName::Text)
    }

    pub fn width(&self, measure: MeasureText<'_>) -> f64 {
        let widths = self.0.iter().map(|(text, size, _)| measure(text, *size) + GAP);
        (widths.sum::<f64>() - GAP).max(0.0)
    }

    /// The first of the lines that fits, or else the last.
    pub fn first_fitting(lines: &[TextLine], width: f64, measure: MeasureText<'_>) -> TextLine {
        let fitting = lines.iter().find(|line| line.width(measure) <= width);
        fitting.or(lines.last()).cloned().unwrap_or_default()
    }

    /// `start` is at the middle of the height of its largest part.
    pub fn into_items(self, start: PixelPoint, measure: MeasureText<'_>) -> Vec<SceneItem> {
        let largest = self.0.iter().map(|(_, size, _)| size.font_size_px()).fold(0.0, f64::max);
        let mut x = start.x;
        let item = |(text, size, color): (String, TextSize, ColorName)| {
            let y = start.y + BASELINE_SHARE * (largest - size.font_size_px());
            let position = PixelPoint::new(x, y);
            x += measure(&text, size) + GAP;
            SceneItem::Text(TextLabel::starting_at(position, text, size, color))
        };
        self.0.into_iter().map(item).collect()
    }
}
