//! The shapes of markers.

/// The shape of a marker, so that series and groups can be distinguished without colours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkerShape {
    /// A disc.
    Circle,
    Square,
    /// A square standing on a corner.
    Diamond,
    TriangleUp,
    TriangleDown,
    /// A plus sign.
    Plus,
    /// A diagonal cross, which marks excluded data.
    Cross,
}

/// A corner of a marker's outline, relative to its centre, in pixels.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct OutlineVertex {
    pub dx: f64,
    pub dy: f64,
    /// Whether the path moves here without drawing a line.
    pub starts_subpath: bool,
}

impl MarkerShape {
    /// The marker of the n-th series or group, from 0. There are six, which repeat. `Cross` is
    /// reserved for excluded data.
    pub const fn for_series(n: usize) -> Self {
        match n % 6 {
            0 => Self::Circle,
            1 => Self::Square,
            2 => Self::TriangleUp,
            3 => Self::Diamond,
            4 => Self::TriangleDown,
            _ => Self::Plus,
        }
    }

    /// The outline for radius `r`. A circle has no corners. For [stroked](Self::is_stroked) shapes,
    /// these are the ends of their two bars.
    pub fn outline_vertices(self, r: f64) -> Vec<OutlineVertex> {
        let s = r * 0.886; // squares and discs of the same radius have the same area
        let corners: &[[f64; 2]] = match self {
            Self::Circle => &[],
            Self::Square => &[[-s, -s], [s, -s], [s, s], [-s, s]],
            Self::Diamond => {
                &[[0.0, -1.25 * r], [1.25 * r, 0.0], [0.0, 1.25 * r], [-1.25 * r, 0.0]]
            }
            Self::TriangleUp => &[[0.0, -1.3 * r], [1.16 * r, 0.8 * r], [-1.16 * r, 0.8 * r]],
            Self::TriangleDown => &[[0.0, 1.3 * r], [1.16 * r, -0.8 * r], [-1.16 * r, -0.8 * r]],
            Self::Plus => &[[-1.2 * r, 0.0], [1.2 * r, 0.0], [0.0, -1.2 * r], [0.0, 1.2 * r]],
            Self::Cross => &[[-r, -r], [r, r], [-r, r], [r, -r]],
        };
        let vertex = |(index, &[dx, dy]): (usize, &[f64; 2])| {
            let starts_subpath =
                if self.is_stroked() { index.is_multiple_of(2) } else { index == 0 };
            OutlineVertex { dx, dy, starts_subpath }
        };
        corners.iter().enumerate().map(vertex).collect()
    }

    /// Whether the shape consists of bars to be stroked, instead of an outline to be filled.
    pub const fn is_stroked(self) -> bool {
        matches!(self, Self::Plus | Self::Cross)
    }
}
