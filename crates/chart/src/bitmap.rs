//! Encodes a raster as a BMP file that can be embedded in an SVG.

use crate::color::ColorPalette;
use crate::scene::Raster;

const FILE_HEADER_BYTES: u32 = 14;
/// The size of a BITMAPV4HEADER.
const INFO_HEADER_BYTES: u32 = 108;
const PIXEL_DATA_OFFSET: u32 = FILE_HEADER_BYTES + INFO_HEADER_BYTES;
/// Uncompressed, with a mask for each channel.
const BI_BITFIELDS: u32 = 3;
/// 72 pixels per inch.
const PIXELS_PER_METRE: u32 = 2835;
/// Red, green, blue and alpha.
const CHANNEL_MASKS: [u32; 4] = [0x00ff_0000, 0x0000_ff00, 0x0000_00ff, 0xff00_0000];
const SRGB_COLOR_SPACE: u32 = u32::from_be_bytes(*b"sRGB");

/// The raster as a bitmap file (BITMAPV4HEADER, 32 bits with alpha). `None` if it is empty, or if
/// its levels do not match its size.
pub(crate) fn encode_bmp(raster: &Raster, palette: &ColorPalette) -> Option<Vec<u8>> {
    let width = u32::try_from(raster.width).ok()?;
    let height = u32::try_from(raster.height).ok()?;
    if width == 0 || height == 0 || raster.levels.len() != raster.width * raster.height {
        return None;
    }
    let pixel_bytes = width.checked_mul(height)?.checked_mul(4)?;
    let file_bytes = PIXEL_DATA_OFFSET + pixel_bytes;

    let mut out = Vec::with_capacity(file_bytes as usize);
    out.extend_from_slice(b"BM");
    let reserved = 0;
    append_fields(&mut out, &[file_bytes, reserved, PIXEL_DATA_OFFSET]);

    append_fields(&mut out, &[INFO_HEADER_BYTES, width, height]);
    // One plane and 32 bits per pixel, as 16-bit fields.
    out.extend_from_slice(&[1, 0, 32, 0]);
    append_fields(&mut out, &[BI_BITFIELDS, pixel_bytes, PIXELS_PER_METRE, PIXELS_PER_METRE]);
    // There is no colour table, so both of its counts are zero.
    append_fields(&mut out, &[0, 0]);
    append_fields(&mut out, &CHANNEL_MASKS);
    append_fields(&mut out, &[SRGB_COLOR_SPACE]);
    // The remaining fields are ignored for sRGB.
    out.resize(PIXEL_DATA_OFFSET as usize, 0);

    // The bottom row comes first.
    for row in raster.levels.chunks_exact(raster.width).rev() {
        for &level in row {
            let color = palette.ramp().color(level);
            let alpha = if level == 0 { 0 } else { 255 };
            out.extend_from_slice(&[color.b, color.g, color.r, alpha]);
        }
    }
    Some(out)
}

fn append_fields(out: &mut Vec<u8>, fields: &[u32]) {
    for field in fields {
        out.extend_from_slice(&field.to_le_bytes());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bmp_has_expected_size_and_bottom_up_rows() {
        let raster = Raster { width: 1, height: 2, levels: vec![255, 0] };
        let b = encode_bmp(&raster, &ColorPalette::light()).unwrap();
        assert_eq!((b.len(), &b[..2]), (122 + 8, &b"BM"[..]));
        assert_eq!((b[125], b[129]), (0, 255), "the lower row comes first, and is empty");
        assert_eq!(
            encode_bmp(&Raster { width: 2, height: 2, levels: vec![1] }, &ColorPalette::light()),
            None
        );
    }
}
