//! The tiles of the picture. Lengths are in CSS pixels.

use fwit_chart::color::ColorName;
use fwit_view_model::document::MetricTile;
use fwit_view_model::tone::ColorTone;
use wasm_bindgen::JsValue;

use super::pen::{EARLIER_VALUE, HEADLINE, PLAIN, Pen, STRONG};

const TILE_GAP: f64 = 48.0;

/// From the top of the board to the baselines of a tile's two lines.
const TILE_NAME_BASELINE: f64 = 32.0;

const TILE_VALUE_BASELINE: f64 = 68.0;

/// The space before these parts of a tile.
const QUALIFIER_GAP: f64 = 6.0;

const UNIT_GAP: f64 = 4.0;

const CHANGE_GAP: f64 = 12.0;

pub(super) fn write_tiles(
    pen: &Pen<'_>,
    tiles: &[MetricTile],
    mut x: f64,
    top: f64,
    right: f64,
) -> Result<(), JsValue> {
    for tile in tiles {
        x = write_tile(pen, tile, x, top, right)? + TILE_GAP;
    }
    Ok(())
}

/// Returns where the tile ends. A change that would cross `right` follows the name instead.
fn write_tile(
    pen: &Pen<'_>,
    tile: &MetricTile,
    x: f64,
    top: f64,
    right: f64,
) -> Result<f64, JsValue> {
    let name_end = pen.write(STRONG, ColorName::Text, &tile.name, x, top + TILE_NAME_BASELINE)?;
    let title_end = pen.write(
        PLAIN,
        ColorName::Muted,
        &tile.qualifier,
        name_end + QUALIFIER_GAP,
        top + TILE_NAME_BASELINE,
    )?;
    let before = tile.before.as_ref().map(|before| format!("{before} → ")).unwrap_or_default();
    let y = top + TILE_VALUE_BASELINE;
    let mut end = pen.write(EARLIER_VALUE, ColorName::Muted, &before, x, y)?;
    end = pen.write(HEADLINE, color_of(tile.tone), &tile.value, end, y)?;
    end = pen.write(PLAIN, ColorName::Muted, &tile.unit, end + UNIT_GAP, y)?;
    if let Some((tone, change)) = &tile.change {
        let fits = end + pen.width(STRONG, change) + 2.0 * CHANGE_GAP <= right;
        let (left, y) = if fits { (end, y) } else { (title_end, top + TILE_NAME_BASELINE) };
        end = end.max(pen.write(STRONG, color_of(*tone), change, left + CHANGE_GAP, y)?);
    }
    Ok(end.max(title_end))
}

fn color_of(tone: ColorTone) -> ColorName {
    match tone {
        ColorTone::Plain => ColorName::Text,
        ColorTone::Faint => ColorName::Muted,
        ColorTone::Good => ColorName::Good,
        ColorTone::Warn => ColorName::Warn,
        ColorTone::Bad => ColorName::Bad,
    }
}
