//! Writes text on the picture.

use fwit_chart::color::ColorName;
use wasm_bindgen::JsValue;
use web_sys::CanvasRenderingContext2d;

use crate::browser::canvas::CanvasPainter;

#[derive(Clone, Copy)]
pub(super) struct Font {
    weight: u16,
    /// CSS pixels.
    pub size: f64,
}

pub(super) const HEADLINE: Font = Font { weight: 700, size: 30.0 };

pub(super) const EARLIER_VALUE: Font = Font { weight: 400, size: 20.0 };

pub(super) const REASON: Font = Font { weight: 400, size: 16.0 };

pub(super) const STRONG: Font = Font { weight: 600, size: 14.0 };

pub(super) const PLAIN: Font = Font { weight: 400, size: 14.0 };

pub(super) struct Pen<'a> {
    pub painter: &'a CanvasPainter,
    pub context: &'a CanvasRenderingContext2d,
}

impl Pen<'_> {
    pub(super) fn width(&self, Font { weight, size }: Font, text: &str) -> f64 {
        self.context.set_font(&format!("{weight} {size}px {}", self.painter.font_family()));
        self.context.measure_text(text).map_or(0.0, |metrics| metrics.width())
    }

    /// Returns where the text ends.
    pub(super) fn write(
        &self,
        font: Font,
        color: ColorName,
        text: &str,
        x: f64,
        y: f64,
    ) -> Result<f64, JsValue> {
        let end = x + self.width(font, text);
        self.context.set_fill_style_str(&self.painter.palette().color(color).to_css_hex());
        self.context.fill_text(text, x, y).map(|()| end)
    }

    pub(super) fn wrap(&self, font: Font, text: &str, max_width: f64) -> Vec<String> {
        let mut lines = Vec::<String>::new();
        for word in text.split_inclusive(' ') {
            match lines.last_mut() {
                Some(line) if self.width(font, &format!("{line}{word}")) <= max_width => {
                    *line += word;
                }
                _ => lines.push(word.into()),
            }
        }
        lines
    }
}
