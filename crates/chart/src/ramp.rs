//! The colour ramp of a heat map, whose lightness changes monotonically in perceptually equal
//! steps.

pub use crate::rgb::RgbColor;

/// Colours of the raster levels. Level 0 is empty; 1 to 255 are for low to high counts.
#[derive(Clone, Debug, PartialEq)]
pub struct ColorRamp(Box<[RgbColor; 256]>);

impl ColorRamp {
    /// The ramp through three colours. Lightness changes linearly from the first to the last. `mid`
    /// determines only the hue, so that lightness is monotonic for every theme.
    pub fn new(low: RgbColor, mid: RgbColor, high: RgbColor) -> Self {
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
    pub fn color(&self, level: u8) -> RgbColor {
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
    use crate::color::ColorPalette;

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
