//! The text above the board of the picture.

use fwit_chart::color::ColorName;
use fwit_view_model::document::{Document, Headline, caveats_line};
use wasm_bindgen::JsValue;

use super::pen::{Font, HEADLINE, PLAIN, Pen, REASON};
use super::{COLUMN_PADDING, LINE_GAP, MARGIN, WIDTH};

struct Paragraph {
    font: Font,
    color: ColorName,
    text: String,
    is_headline: bool,
}

/// A line of the text above the board.
pub(super) struct TextLine {
    font: Font,
    color: ColorName,
    text: String,
    pub baseline: f64,
    is_headline: bool,
}

/// The context, the headline, its reason and the caveats.
pub(super) fn lay_out_text(pen: &Pen<'_>, document: &Document) -> Vec<TextLine> {
    let plain = |font, color, text| Paragraph { font, color, text, is_headline: false };
    let headline = plain(HEADLINE, ColorName::Text, document.headline.text.clone());
    let paragraphs = [
        plain(PLAIN, ColorName::Muted, format!("{} · {}", document.title, document.byline())),
        Paragraph { is_headline: true, ..headline },
        plain(REASON, ColorName::Muted, document.headline.reason.clone()),
        plain(PLAIN, ColorName::Warn, caveats_line(&document.caveats).unwrap_or_default()),
    ];
    let mut lines = Vec::new();
    let mut baseline = COLUMN_PADDING;
    for Paragraph { font, color, text: paragraph, is_headline } in paragraphs {
        for text in pen.wrap(font, &paragraph, WIDTH - 2.0 * MARGIN) {
            baseline += font.size + LINE_GAP;
            lines.push(TextLine { font, color, text, baseline, is_headline });
        }
    }
    lines
}

/// The word that begins a failed headline has a colour of its own.
pub(super) fn write_line(pen: &Pen<'_>, line: &TextLine) -> Result<(), JsValue> {
    let mut x = MARGIN;
    let mut text = line.text.as_str();
    if line.is_headline
        && let Some(rest) = text.strip_prefix(Headline::FAILED)
    {
        x = pen.write(line.font, ColorName::Bad, Headline::FAILED, x, line.baseline)?;
        text = rest;
    }
    pen.write(line.font, line.color, text, x, line.baseline)?;
    Ok(())
}
