//! Converts values to pixels and back, on linear and logarithmic axes, and on the percentile axis
//! of HdrHistogram.

use crate::scene::{PixelPoint, Rect};

/// The type of a scale.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScaleKind {
    /// Equal differences have equal lengths.
    Linear,
    /// Equal ratios have equal lengths. Values must be above zero.
    Log,
    /// Ranks `p` in 0..1, at log10(1/(1-p)): each additional nine takes the same length (Tene's
    /// HdrHistogram plots).
    Percentile,
}

impl ScaleKind {
    /// Whether the value has a position on such a scale.
    pub(crate) fn can_show(self, value: f64) -> bool {
        value.is_finite() && (self != ScaleKind::Log || value > 0.0)
    }
}

/// The highest rank that the percentile axis shows.
const MAX_RANK: f64 = 1.0 - 1e-9;

/// Maps a domain of values to a range of pixels. An empty or invalid domain is widened, so that the
/// scale is always usable.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct AxisScale {
    kind: ScaleKind,
    domain: [f64; 2],
    range: [f64; 2],
    factor: f64,
    offset: f64,
}

fn transform(kind: ScaleKind, v: f64) -> f64 {
    match kind {
        ScaleKind::Linear => v,
        ScaleKind::Log => libm::log(v.max(f64::MIN_POSITIVE)),
        ScaleKind::Percentile => -(1.0 - v.min(MAX_RANK)).log10(),
    }
}

fn inverse_transform(kind: ScaleKind, t: f64) -> f64 {
    match kind {
        ScaleKind::Linear => t,
        ScaleKind::Log => libm::exp(t),
        ScaleKind::Percentile => 1.0 - 10f64.powf(-t),
    }
}

/// The domain, changed as little as necessary so that it can be drawn.
pub(crate) fn sanitize_domain(kind: ScaleKind, [a, b]: [f64; 2]) -> [f64; 2] {
    let (mut lo, mut hi) = if a <= b { (a, b) } else { (b, a) };
    if !lo.is_finite() || !hi.is_finite() {
        lo = 0.0;
        hi = 1.0;
    }
    match kind {
        ScaleKind::Log => {
            if hi <= 0.0 {
                lo = 1.0;
                hi = 10.0;
            } else if lo <= 0.0 {
                lo = hi / 1000.0;
            }
            if hi / lo < 1.0 + 1e-9 {
                lo /= 2.0;
                hi *= 2.0;
            }
        }
        ScaleKind::Percentile => {
            lo = lo.clamp(0.0, 0.999_999);
            hi = hi.clamp(0.0, MAX_RANK);
            if hi - lo < 1e-9 {
                hi = 1.0 - (1.0 - lo) / 10.0;
            }
        }
        ScaleKind::Linear => {
            if hi - lo <= f64::EPSILON * 64.0 * lo.abs().max(hi.abs()) {
                let pad = if lo == 0.0 { 1.0 } else { lo.abs() * 0.5 };
                // If all values are zero, the domain is 0 to 1, not -1 to 1.
                lo = if lo == 0.0 { 0.0 } else { lo - pad };
                hi += pad;
            }
        }
    }
    [lo, hi]
}

impl AxisScale {
    /// A scale from `domain` (values) to `range` (pixels, where the second may be smaller, as on a
    /// vertical axis). A domain that is not finite, empty or, on a log scale, not positive is
    /// replaced by a usable one.
    pub(crate) fn new(kind: ScaleKind, domain: [f64; 2], range: [f64; 2]) -> Self {
        let domain = sanitize_domain(kind, domain);
        let [a, b] = domain.map(|v| transform(kind, v));
        let factor = (range[1] - range[0]) / (b - a);
        Self { kind, domain, range, factor, offset: range[0] - a * factor }
    }

    pub(crate) fn kind(&self) -> ScaleKind {
        self.kind
    }

    /// The values at both ends, the smaller first.
    pub(crate) fn domain(&self) -> [f64; 2] {
        self.domain
    }

    /// The pixels at both ends of the domain.
    pub(crate) fn range(&self) -> [f64; 2] {
        self.range
    }

    /// Length of the range in pixels.
    pub(crate) fn length_px(&self) -> f64 {
        (self.range[1] - self.range[0]).abs()
    }

    /// The pixel of a value. A value outside the domain is outside the range. NaN remains NaN. On a
    /// log scale, zero and negative values are far below the low end.
    pub fn to_px(&self, v: f64) -> f64 {
        self.offset + transform(self.kind, v) * self.factor
    }

    /// The value at a pixel.
    pub(crate) fn to_value(self, px: f64) -> f64 {
        inverse_transform(self.kind, (px - self.offset) / self.factor)
    }

    /// Whether the value lies in the domain, ends included.
    pub(crate) fn contains(&self, v: f64) -> bool {
        v >= self.domain[0] && v <= self.domain[1]
    }

    /// The value at a pixel, limited to the domain.
    pub(crate) fn to_clamped_value(self, px: f64) -> f64 {
        self.to_value(px).clamp(self.domain[0], self.domain[1])
    }
}

/// The position of a chart's data: the rectangle between the axes, and the two scales.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct PlotFrame {
    /// The rectangle between the axes.
    pub plot: Rect,
    /// The horizontal scale.
    pub x: AxisScale,
    /// The vertical scale.
    pub y: AxisScale,
}

impl PlotFrame {
    /// The position of a pair of values.
    pub(crate) fn to_pixel_point(self, x: f64, y: f64) -> PixelPoint {
        PixelPoint::new(self.x.to_px(x), self.y.to_px(y))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn percentile_scale_spaces_nines_evenly() {
        let s = AxisScale::new(ScaleKind::Percentile, [0.0, 0.9999], [0.0, 400.0]);
        for (p, px) in [(0.0, 0.0), (0.9, 100.0), (0.99, 200.0), (0.999, 300.0), (0.9999, 400.0)] {
            assert!((s.to_px(p) - px).abs() < 1e-6, "{p}: {}", s.to_px(p));
        }
        assert!(s.to_px(1.0).is_finite());
    }

    #[test]
    fn invalid_domains_are_sanitized() {
        for kind in [ScaleKind::Linear, ScaleKind::Log, ScaleKind::Percentile] {
            for d in [
                [f64::NAN, 1.0],
                [3.0, 3.0],
                [0.0, 0.0],
                [-5.0, -5.0],
                [0.0, f64::INFINITY],
                [7.0, 2.0],
            ] {
                let s = AxisScale::new(kind, d, [0.0, 100.0]);
                let [a, b] = s.domain();
                assert!(
                    a < b && s.to_px(a).is_finite() && s.to_px(b).is_finite(),
                    "{kind:?} {d:?}"
                );
            }
        }
    }

    proptest! {
        #[test]
        fn pixel_to_value_round_trips(
            kind in prop::sample::select(vec![ScaleKind::Linear, ScaleKind::Log, ScaleKind::Percentile]),
            a in 1e-3..1e9f64, span in 1.01..1e4f64, t in 0.0..1.0f64, flip: bool,
        ) {
            let domain = if kind == ScaleKind::Percentile { [0.0, 1.0 - 1.0 / (span * 10.0)] } else { [a, a * span] };
            let range = if flip { [300.0, 10.0] } else { [10.0, 300.0] };
            let s = AxisScale::new(kind, domain, range);
            let px = 10.0 + 290.0 * t;
            let v = s.to_value(px);
            prop_assert!((s.to_px(v) - px).abs() < 1e-6);
            prop_assert!(v >= s.domain()[0] * (1.0 - 1e-9) - 1e-9 && v <= s.domain()[1] * (1.0 + 1e-9));
        }
    }
}
