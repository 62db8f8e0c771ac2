//! sRGB colours, with their conversion to a perceptual colour space.
//!
//! Colour space: OKLab (Ottosson 2020, "A perceptual color space for image processing"). Contrast:
//! WCAG 2.2.

/// An opaque sRGB colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RgbColor {
    /// Red, 0 to 255.
    pub r: u8,
    /// Green, 0 to 255.
    pub g: u8,
    /// Blue, 0 to 255.
    pub b: u8,
}

impl RgbColor {
    /// The colour `0xRRGGBB`.
    pub const fn from_hex(v: u32) -> Self {
        Self { r: (v >> 16) as u8, g: (v >> 8) as u8, b: v as u8 }
    }

    /// Formats the colour for CSS and SVG: `#rrggbb`.
    pub fn to_css_hex(self) -> String {
        format!("#{:02x}{:02x}{:02x}", self.r, self.g, self.b)
    }

    fn to_linear_rgb(self) -> [f64; 3] {
        [self.r, self.g, self.b].map(|c| {
            let c = f64::from(c) / 255.0;
            if c <= 0.040_45 { c / 12.92 } else { ((c + 0.055) / 1.055).powf(2.4) }
        })
    }

    /// OKLab coordinates: lightness 0 to 1, then green-red, then blue-yellow.
    pub fn to_oklab(self) -> [f64; 3] {
        let [r, g, b] = self.to_linear_rgb();
        let l = libm::cbrt(0.412_221_470_8 * r + 0.536_332_536_3 * g + 0.051_445_992_9 * b);
        let m = libm::cbrt(0.211_903_498_2 * r + 0.680_699_545_1 * g + 0.107_396_956_6 * b);
        let s = libm::cbrt(0.088_302_461_9 * r + 0.281_718_837_6 * g + 0.629_978_700_5 * b);
        [
            0.210_454_255_3 * l + 0.793_617_785_0 * m - 0.004_072_046_8 * s,
            1.977_998_495_1 * l - 2.428_592_205_0 * m + 0.450_593_709_9 * s,
            0.025_904_037_1 * l + 0.782_771_766_2 * m - 0.808_675_766_0 * s,
        ]
    }

    /// The sRGB colour nearest to these OKLab coordinates.
    pub fn from_oklab([l, a, b]: [f64; 3]) -> Self {
        let x = (l + 0.396_337_777_4 * a + 0.215_803_757_3 * b).powi(3);
        let y = (l - 0.105_561_345_8 * a - 0.063_854_172_8 * b).powi(3);
        let z = (l - 0.089_484_177_5 * a - 1.291_485_548_0 * b).powi(3);
        let gamma = |c: f64| {
            let c = if c <= 0.003_130_8 { 12.92 * c } else { 1.055 * c.powf(1.0 / 2.4) - 0.055 };
            (c * 255.0).round().clamp(0.0, 255.0) as u8
        };
        Self {
            r: gamma(4.076_741_662_1 * x - 3.307_711_591_3 * y + 0.230_969_929_2 * z),
            g: gamma(-1.268_438_004_6 * x + 2.609_757_401_1 * y - 0.341_319_396_5 * z),
            b: gamma(-0.004_196_086_3 * x - 0.703_418_614_7 * y + 1.707_614_701_0 * z),
        }
    }

    /// Contrast between the two colours, 1 to 21 (WCAG 2.2, relative luminance).
    #[cfg(test)]
    pub(crate) fn contrast_ratio(self, other: Self) -> f64 {
        let lum = |c: Self| {
            let [r, g, b] = c.to_linear_rgb();
            0.2126 * r + 0.7152 * g + 0.0722 * b + 0.05
        };
        let a = lum(self);
        let b = lum(other);
        a.max(b) / a.min(b)
    }

    /// Distance of the two colours in OKLab; about 0.02 is just visible.
    #[cfg(test)]
    pub(crate) fn perceptual_distance(self, other: Self) -> f64 {
        let a = self.to_oklab();
        let b = other.to_oklab();
        a.iter().zip(b).map(|(x, y)| (x - y).powi(2)).sum::<f64>().sqrt()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn oklab_conversion_round_trips() {
        for v in [0, 0xff_ff_ff, 0x12_34_56, 0xfe_dc_ba, 0x00_ff_00] {
            assert_eq!(
                RgbColor::from_oklab(RgbColor::from_hex(v).to_oklab()),
                RgbColor::from_hex(v)
            );
        }
        assert_eq!(RgbColor::from_hex(0x0a_0b_0c).to_css_hex(), "#0a0b0c");
    }

    #[test]
    fn contrast_ratio_matches_wcag() {
        let white = RgbColor::from_hex(0xff_ff_ff);
        let black = RgbColor::from_hex(0);
        assert!((white.contrast_ratio(black) - 21.0).abs() < 1e-9);
        assert!((RgbColor::from_hex(0x76_76_76).contrast_ratio(white) - 4.54).abs() < 0.01);
    }
}
