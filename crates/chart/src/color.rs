//! Named colours. In the page, each name is a CSS custom property.

mod palette;

pub use palette::ColorPalette;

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
    pub const fn series_index_or(self, fallback: usize) -> usize {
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
}
