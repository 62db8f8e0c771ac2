//! The values of the named colours in the light and the dark theme.

use super::ColorName;
use crate::ramp::ColorRamp;
use crate::rgb::RgbColor;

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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::color::SERIES_COLOR_COUNT;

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
        let css = include_str!("../../../../style/tokens.css");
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
}
