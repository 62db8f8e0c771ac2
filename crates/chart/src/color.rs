//! Named colours. In the page, each name is a CSS custom property.

/// The name of a colour. In pages it is a CSS custom property, in exports it comes from a
/// [`ColorPalette`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ColorName {
    /// Colour of the n-th series, from 0. There are twelve, which repeat.
    Series(u8),
    /// Axis lines and ticks.
    Axis,
    /// Grid lines.
    Grid,
    Text,
    /// Secondary text and lines, and data that is not significant.
    Muted,
    /// The background of the picture.
    Surface,
    /// Links and the focus.
    Accent,
    /// A warning.
    Warn,
    /// A bad outcome.
    Bad,
    /// A good outcome.
    Good,
    /// The mark of a caveat.
    Band,
    /// Hatching over excluded data.
    Hatch,
    /// The heat map's colour for the lowest counts.
    RampLow,
    /// The heat map's colour for the middle.
    RampMid,
    /// The heat map's colour for the highest counts.
    RampHigh,
}

pub const SERIES_COLOR_COUNT: usize = 12;

impl ColorName {
    /// Every colour once, in the order of a palette's table.
    pub const ALL: [Self; 26] = [
        Self::Series(0),
        Self::Series(1),
        Self::Series(2),
        Self::Series(3),
        Self::Series(4),
        Self::Series(5),
        Self::Series(6),
        Self::Series(7),
        Self::Series(8),
        Self::Series(9),
        Self::Series(10),
        Self::Series(11),
        Self::Axis,
        Self::Grid,
        Self::Text,
        Self::Muted,
        Self::Surface,
        Self::Accent,
        Self::Warn,
        Self::Bad,
        Self::Good,
        Self::Band,
        Self::Hatch,
        Self::RampLow,
        Self::RampMid,
        Self::RampHigh,
    ];

    /// The colour of the n-th series, from 0.
    pub const fn for_series(n: usize) -> Self {
        Self::Series((n % SERIES_COLOR_COUNT) as u8)
    }

    /// The index that selects a series' marker and dash pattern. It is the index of the colour, so
    /// that all three always match. Returns `fallback` if this is not a series colour.
    pub(crate) const fn series_index_or(self, fallback: usize) -> usize {
        match self {
            Self::Series(n) => n as usize,
            _ => fallback,
        }
    }

    /// Its index in [`ColorName::ALL`].
    pub const fn index(self) -> usize {
        match self {
            Self::Series(n) => n as usize % SERIES_COLOR_COUNT,
            Self::Axis => 12,
            Self::Grid => 13,
            Self::Text => 14,
            Self::Muted => 15,
            Self::Surface => 16,
            Self::Accent => 17,
            Self::Warn => 18,
            Self::Bad => 19,
            Self::Good => 20,
            Self::Band => 21,
            Self::Hatch => 22,
            Self::RampLow => 23,
            Self::RampMid => 24,
            Self::RampHigh => 25,
        }
    }

    pub const fn css_property(self) -> &'static str {
        const CSS_PROPERTIES: [&str; 26] = [
            "--series-1",
            "--series-2",
            "--series-3",
            "--series-4",
            "--series-5",
            "--series-6",
            "--series-7",
            "--series-8",
            "--series-9",
            "--series-10",
            "--series-11",
            "--series-12",
            "--axis",
            "--grid",
            "--text",
            "--muted",
            "--surface",
            "--accent",
            "--warn",
            "--bad",
            "--good",
            "--band",
            "--hatch",
            "--ramp-low",
            "--ramp-mid",
            "--ramp-high",
        ];
        CSS_PROPERTIES[self.index()]
    }
}

/// A fill: a colour and its opacity.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Fill {
    pub color: ColorName,
    /// Opacity, 0 to 1.
    pub alpha: f64,
}

impl Fill {
    /// An opaque fill.
    pub const fn solid(color: ColorName) -> Self {
        Self { color, alpha: 1.0 }
    }

    /// A translucent fill.
    pub const fn translucent(color: ColorName, alpha: f64) -> Self {
        Self { color, alpha }
    }
}

/// The values of all colours, and the ramp made from three of them.
#[derive(Clone, Debug, PartialEq)]
pub struct ColorPalette {
    colors: [RgbColor; ColorName::ALL.len()],
    ramp: ColorRamp,
}

impl ColorPalette {
    /// The palette of these colours, in the order of [`ColorName::ALL`].
    pub fn new(colors: [RgbColor; ColorName::ALL.len()]) -> Self {
        let lookup = |color: ColorName| colors[color.index()];
        let ramp = ColorRamp::new(
            lookup(ColorName::RampLow),
            lookup(ColorName::RampMid),
            lookup(ColorName::RampHigh),
        );
        Self { colors, ramp }
    }

    /// The palette for a light background. `style/tokens.css` has the same values.
    pub fn light() -> Self {
        Self::new(LIGHT_COLORS.map(RgbColor::from_hex))
    }

    /// The palette for a dark background. `style/tokens.css` has the same values.
    pub fn dark() -> Self {
        Self::new(DARK_COLORS.map(RgbColor::from_hex))
    }

    /// The value of a colour.
    pub fn color(&self, color: ColorName) -> RgbColor {
        self.colors[color.index()]
    }

    /// The colours for the levels of a raster.
    pub fn ramp(&self) -> &ColorRamp {
        &self.ramp
    }
}

/// No series is green or red, because those colours are for verdicts.
const LIGHT_COLORS: [u32; ColorName::ALL.len()] = [
    0x1c64d8, 0xb25600, 0x8043c9, 0x0e7c94, 0xb03a9a, 0x86700a, 0x27408b, 0x6b4b2a, 0x4f5b66,
    0x5e2370, 0x6166a8, 0x14181f, // series
    0xc9cfd8, 0xeef0f3, 0x14181f, 0x5f6978, 0xffffff, 0x1c64d8, 0x8a6200, 0xbe1f48, 0x0b7545,
    0xb98600, 0x8a9099, // axes, text and states
    0xdfecf5, 0x3f8fc4, 0x081d58, // ramp
];

const DARK_COLORS: [u32; ColorName::ALL.len()] = [
    0x6aa9ff, 0xf5a54f, 0xb98cff, 0x4fd0e8, 0xf28ae0, 0xe3d25a, 0x5f86d6, 0xbb8f68, 0x9aa7b5,
    0xc060d8, 0xc5c8ff, 0xeef1f5, // series
    0x414a58, 0x232932, 0xeef1f5, 0x99a3b2, 0x161a21, 0x6aa9ff, 0xe5c257, 0xff8aa1, 0x58d39a,
    0xe5c257, 0x7d8692, // axes, text and states
    0x1b2a3f, 0x2f8f9d, 0xfdf3a8, // ramp
];

/// An opaque sRGB colour.
///
/// Colour space: OKLab (Ottosson 2020, "A perceptual color space for image processing"). Contrast:
/// WCAG 2.2.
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
    const fn from_hex(v: u32) -> Self {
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
    fn to_oklab(self) -> [f64; 3] {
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
    fn from_oklab([l, a, b]: [f64; 3]) -> Self {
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

/// Colours of the raster levels. Level 0 is empty; 1 to 255 are for low to high counts.
#[derive(Clone, Debug, PartialEq)]
pub struct ColorRamp(Box<[RgbColor; 256]>);

impl ColorRamp {
    /// The ramp through three colours. Lightness changes linearly from the first to the last. `mid`
    /// determines only the hue, so that lightness is monotonic for every theme.
    fn new(low: RgbColor, mid: RgbColor, high: RgbColor) -> Self {
        let a = low.to_oklab();
        let m = mid.to_oklab();
        let z = high.to_oklab();
        let mix = |p: f64, q: f64, t: f64| p + (q - p) * t;
        let mut colors = Box::new([low; 256]);
        for (i, c) in colors.iter_mut().enumerate().skip(1) {
            let t = (i - 1) as f64 / 254.0;
            let (from, to, u) = if t < 0.5 { (a, m, t * 2.0) } else { (m, z, t * 2.0 - 1.0) };
            *c = RgbColor::from_oklab([
                mix(a[0], z[0], t),
                mix(from[1], to[1], u),
                mix(from[2], to[2], u),
            ]);
        }
        Self(colors)
    }

    /// The colour of a level.
    pub(crate) fn color(&self, level: u8) -> RgbColor {
        self.0[usize::from(level)]
    }

    /// Writes the levels as RGBA bytes, four per level; level 0 becomes transparent.
    pub fn write_rgba(&self, levels: &[u8], out: &mut Vec<u8>) {
        out.clear();
        out.reserve(levels.len() * 4);
        for &level in levels {
            let c = self.0[usize::from(level)];
            out.extend_from_slice(&[c.r, c.g, c.b, if level == 0 { 0 } else { 255 }]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_color_has_a_unique_index_and_css_property() {
        for (i, color) in ColorName::ALL.into_iter().enumerate() {
            assert_eq!(color.index(), i);
            assert_eq!(
                ColorName::ALL.iter().filter(|o| o.css_property() == color.css_property()).count(),
                1
            );
        }
        assert_eq!(ColorName::for_series(12).css_property(), "--series-1");
        assert_eq!(ColorName::Series(200).index(), 200 % 12);
    }

    #[test]
    fn colors_have_enough_contrast_with_the_background() {
        for (name, p) in [("light", ColorPalette::light()), ("dark", ColorPalette::dark())] {
            let background = p.color(ColorName::Surface);
            for color in ColorName::ALL {
                let min_contrast = match color {
                    ColorName::Text
                    | ColorName::Muted
                    | ColorName::Accent
                    | ColorName::Warn
                    | ColorName::Bad
                    | ColorName::Good => 4.5,
                    // The names of runs are also set on the page's grey background.
                    ColorName::Series(_) => 4.75,
                    _ => continue,
                };
                let contrast = p.color(color).contrast_ratio(background);
                assert!(
                    contrast >= min_contrast,
                    "{name} {}: {contrast:.2} < {min_contrast}",
                    color.css_property()
                );
            }
        }
    }

    #[test]
    fn css_tokens_match_built_in_palettes() {
        let css = include_str!("../../../style/tokens.css");
        let light = ColorPalette::light();
        let dark = ColorPalette::dark();
        for color in ColorName::ALL {
            let [light, dark] = [&light, &dark].map(|palette| palette.color(color).to_css_hex());
            let line = format!("  {}: light-dark({light}, {dark});\n", color.css_property());
            assert!(css.contains(&line), "there is no line `{}`", line.trim());
        }
    }

    #[test]
    fn series_colors_differ_visibly() {
        for p in [ColorPalette::light(), ColorPalette::dark()] {
            for i in 0..SERIES_COLOR_COUNT {
                for j in 0..i {
                    let d = p
                        .color(ColorName::for_series(i))
                        .perceptual_distance(p.color(ColorName::for_series(j)));
                    assert!(d > 0.05, "series {} and {}: {d:.3}", i + 1, j + 1);
                }
            }
        }
    }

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

    #[test]
    fn lightness_is_monotone_and_even_in_both_schemes() {
        for (p, sign) in [(ColorPalette::light(), -1.0), (ColorPalette::dark(), 1.0)] {
            let l: Vec<f64> = (1..=255).map(|i| p.ramp().color(i).to_oklab()[0]).collect();
            let span = (l[254] - l[0]) * sign;
            assert!(span > 0.5, "{span}");
            for w in l.windows(8) {
                let step = (w[7] - w[0]) * sign / span * 254.0 / 7.0;
                assert!((0.4..1.6).contains(&step), "{step}");
            }
        }
    }

    #[test]
    fn an_empty_level_is_transparent() {
        let mut out = Vec::new();
        ColorPalette::light().ramp().write_rgba(&[0, 255], &mut out);
        assert_eq!((out[3], out[7], out.len()), (0, 255, 8));
    }
}
