//! Positions and sizes in a picture, in CSS pixels.

/// A position in the picture, in CSS pixels from its top left corner. In a list of points, one that
/// is not finite interrupts the line.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct PixelPoint {
    /// Pixels to the right.
    pub x: f64,
    /// Pixels down.
    pub y: f64,
}

impl PixelPoint {
    /// Interrupts a line.
    pub const BREAK: Self = Self { x: f64::NAN, y: f64::NAN };

    pub const fn new(x: f64, y: f64) -> Self {
        Self { x, y }
    }

    /// Whether this point can be drawn; a break cannot.
    pub fn is_drawable(self) -> bool {
        self.x.is_finite() && self.y.is_finite()
    }
}

/// A rectangle in CSS pixels.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Rect {
    /// Left edge.
    pub x: f64,
    /// Top edge.
    pub y: f64,
    /// Width, not negative.
    pub w: f64,
    /// Height, not negative.
    pub h: f64,
}

impl Rect {
    /// A rectangle with this corner and size. Negative sizes become 0.
    pub fn new(x: f64, y: f64, w: f64, h: f64) -> Self {
        Self { x, y, w: w.max(0.0), h: h.max(0.0) }
    }

    /// A rectangle between two corners, in any order.
    pub fn from_corners(x0: f64, y0: f64, x1: f64, y1: f64) -> Self {
        Self::new(x0.min(x1), y0.min(y1), (x1 - x0).abs(), (y1 - y0).abs())
    }

    /// Right edge.
    pub fn right(self) -> f64 {
        self.x + self.w
    }

    /// Bottom edge.
    pub fn bottom(self) -> f64 {
        self.y + self.h
    }

    pub fn overlaps(self, other: Rect) -> bool {
        self.x < other.right()
            && other.x < self.right()
            && self.y < other.bottom()
            && other.y < self.bottom()
    }

    /// Whether the point is inside, including the edges.
    pub fn contains(self, p: PixelPoint) -> bool {
        p.x >= self.x && p.x <= self.right() && p.y >= self.y && p.y <= self.bottom()
    }
}

/// Width and height of a picture, in CSS pixels.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ChartSize {
    pub width: f64,
    pub height: f64,
}

impl ChartSize {
    /// A size of at least one pixel in each direction.
    pub fn new(width: f64, height: f64) -> Self {
        let sane = |v: f64| if v.is_finite() { v.clamp(1.0, 32_768.0) } else { 1.0 };
        Self { width: sane(width), height: sane(height) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rectangles_never_have_a_negative_size() {
        assert_eq!(Rect::new(5.0, 5.0, -3.0, 2.0).w, 0.0);
        let r = Rect::from_corners(10.0, 8.0, 2.0, 4.0);
        assert_eq!((r.x, r.y, r.w, r.h), (2.0, 4.0, 8.0, 4.0));
        assert!(r.contains(PixelPoint::new(10.0, 8.0)) && !r.contains(PixelPoint::BREAK));
    }

    #[test]
    fn invalid_sizes_become_one_pixel() {
        for odd in [f64::NAN, f64::INFINITY, -3.0, 0.0] {
            let s = ChartSize::new(odd, odd);
            assert_eq!((s.width, s.height), (1.0, 1.0));
        }
    }
}
