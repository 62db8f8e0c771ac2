//! Encodes a raster as a BMP file that can be embedded in an SVG.

use super::color::ColorPalette;
use super::scene::Raster;

/// The raster as a bitmap file (BITMAPV4HEADER, 32 bits with alpha). `None` if it is empty, or if
/// its levels do not match its size.
pub(crate) fn encode_bmp(raster: &Raster, palette: &ColorPalette) -> Option<Vec<u8>> {
    let w = u32::try_from(raster.width).ok()?;
    let h = u32::try_from(raster.height).ok()?;
    if w == 0 || h == 0 || raster.levels.len() != raster.width * raster.height {
        return None;
    }
    let header_len = 14 + 108;
    let pixel_bytes = w.checked_mul(h)?.checked_mul(4)?;
    let mut out = Vec::with_capacity((header_len + pixel_bytes) as usize);
    out.extend_from_slice(b"BM");
    for v in [header_len + pixel_bytes, 0, header_len, 108, w, h] {
        out.extend_from_slice(&v.to_le_bytes());
    }
    out.extend_from_slice(&[1, 0, 32, 0]);
    // Compression (BI_BITFIELDS), image size, resolution, colour counts; the red, green, blue and
    // alpha masks; "sRGB".
    for v in [
        3,
        pixel_bytes,
        2835,
        2835,
        0,
        0,
        0x00ff_0000,
        0x0000_ff00,
        0x0000_00ff,
        0xff00_0000,
        0x7352_4742,
    ] {
        out.extend_from_slice(&v.to_le_bytes());
    }
    out.resize(header_len as usize, 0);
    for row in raster.levels.chunks_exact(raster.width).rev() {
        for &level in row {
            let c = palette.ramp().color(level);
            out.extend_from_slice(&[c.b, c.g, c.r, if level == 0 { 0 } else { 255 }]);
        }
    }
    Some(out)
}
