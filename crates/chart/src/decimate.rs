//! Reduces the points of a line without changing the picture: keeps the first, smallest, largest
//! and last value of each pixel column.

use crate::scale::{AxisScale, ScaleKind};
use crate::scene::PixelPoint;

/// Appends the line through `(x[i], y[i])` to `out`, with at most four points per pixel column of
/// `sx`. NaN in `y` makes a gap, at most one per column. `x` must be ascending. Of the points
/// outside the domain of `sx`, only one on each side is kept, so that the line extends to the edge.
/// Allocates nothing apart from growing `out`.
///
/// Keeps the first, smallest, largest and last point of each column in order (M4: Jugel et al.
/// 2014), which draws the same pixels as the whole line.
pub(crate) fn decimate_line(
    x: &[f64],
    y: &[f64],
    sx: &AxisScale,
    sy: &AxisScale,
    out: &mut Vec<PixelPoint>,
) {
    let n = x.len().min(y.len());
    let x = &x[..n];
    let y = &y[..n];
    let [lo, hi] = sx.domain();
    let from = x.partition_point(|v| *v < lo).saturating_sub(1);
    let to = (x.partition_point(|v| *v <= hi) + 1).min(n);
    if from >= to {
        return;
    }
    let columns = sx.length_px().max(1.0);
    if ((to - from) as f64) <= columns * 2.0 {
        for i in from..to {
            push_point_merging_breaks(out, project_point(sx, sy, x[i], y[i]));
        }
        return;
    }
    let mut column = PixelColumn::EMPTY;
    for i in from..to {
        let p = project_point(sx, sy, x[i], y[i]);
        if !p.is_drawable() {
            column.has_gap = true;
            continue;
        }
        let pixel_x = p.x.floor() as i64;
        if pixel_x != column.pixel_x {
            column.flush(out);
            column.pixel_x = pixel_x;
        }
        if column.has_gap && column.count == 0 {
            push_point_merging_breaks(out, PixelPoint::BREAK);
            column.has_gap = false;
        }
        column.add_point(p);
    }
    column.flush(out);
}

fn project_point(sx: &AxisScale, sy: &AxisScale, x: f64, y: f64) -> PixelPoint {
    // A log axis can't show zero and negative values, so they are a gap.
    if y.is_nan() || (sy.kind() == ScaleKind::Log && y <= 0.0) {
        return PixelPoint::BREAK;
    }
    PixelPoint::new(sx.to_px(x), sy.to_px(y))
}

/// Adds a point; several breaks in a row become one.
fn push_point_merging_breaks(out: &mut Vec<PixelPoint>, p: PixelPoint) {
    if p.is_drawable() || out.last().is_some_and(|l| l.is_drawable()) {
        out.push(p);
    }
}

struct PixelColumn {
    pixel_x: i64,
    count: u32,
    /// Whether a value is missing in or after this column. One break is drawn for all of them.
    has_gap: bool,
    first: PixelPoint,
    last: PixelPoint,
    min: Extreme,
    max: Extreme,
}

/// The point of a column with the smallest or the largest y.
#[derive(Clone, Copy)]
struct Extreme {
    /// Its position among the points of the column, from 0.
    index: u32,
    point: PixelPoint,
}

impl PixelColumn {
    const EMPTY: Self = Self {
        pixel_x: i64::MIN,
        count: 0,
        has_gap: false,
        first: PixelPoint::BREAK,
        last: PixelPoint::BREAK,
        min: Extreme { index: 0, point: PixelPoint::BREAK },
        max: Extreme { index: 0, point: PixelPoint::BREAK },
    };

    fn add_point(&mut self, point: PixelPoint) {
        let candidate = Extreme { index: self.count, point };
        if self.count == 0 {
            self.first = point;
            self.min = candidate;
            self.max = candidate;
        } else {
            if point.y < self.min.point.y {
                self.min = candidate;
            }
            if point.y > self.max.point.y {
                self.max = candidate;
            }
        }
        self.last = point;
        self.count += 1;
    }

    fn flush(&mut self, out: &mut Vec<PixelPoint>) {
        if self.count == 0 {
            return;
        }
        out.push(self.first);
        let extremes = if self.min.index <= self.max.index {
            [self.min, self.max]
        } else {
            [self.max, self.min]
        };
        let last = self.count - 1;
        for Extreme { index, point } in extremes {
            if index != 0 && index != last && out.last() != Some(&point) {
                out.push(point);
            }
        }
        if last > 0 {
            out.push(self.last);
        }
        if std::mem::take(&mut self.has_gap) {
            push_point_merging_breaks(out, PixelPoint::BREAK);
        }
        self.count = 0;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn test_scales(n: usize) -> (AxisScale, AxisScale) {
        let x = AxisScale::new(ScaleKind::Linear, [0.0, (n - 1) as f64], [0.0, 100.0]);
        (x, AxisScale::new(ScaleKind::Linear, [-1000.0, 1000.0], [2000.0, 0.0]))
    }

    #[test]
    fn consecutive_gaps_merge_into_one_break() {
        let x: Vec<f64> = (0..6).map(f64::from).collect();
        let y = [1.0, 2.0, f64::NAN, f64::NAN, 5.0, 6.0];
        let (sx, sy) = test_scales(6);
        let mut out = Vec::new();
        decimate_line(&x, &y, &sx, &sy, &mut out);
        assert_eq!(
            out.iter().map(|p| p.is_drawable()).collect::<Vec<_>>(),
            [true, true, false, true, true]
        );
    }

    #[test]
    fn a_gap_survives_decimation() {
        let x: Vec<f64> = (0..5000).map(f64::from).collect();
        let y: Vec<f64> =
            x.iter().map(|v| if *v == 2500.0 { f64::NAN } else { *v % 7.0 }).collect();
        let (sx, sy) = test_scales(5000);
        let mut out = Vec::new();
        decimate_line(&x, &y, &sx, &sy, &mut out);
        assert_eq!(out.iter().filter(|p| !p.is_drawable()).count(), 1);
    }

    #[test]
    fn zoomed_line_extends_to_the_plot_edges() {
        let x: Vec<f64> = (0..10).map(f64::from).collect();
        let sx = AxisScale::new(ScaleKind::Linear, [3.5, 5.5], [0.0, 100.0]);
        let mut out = Vec::new();
        decimate_line(&x, &x, &sx, &test_scales(10).1, &mut out);
        assert_eq!(out.len(), 4, "3, 4, 5 and 6");
        assert!(out[0].x < 0.0 && out[3].x > 100.0);
    }

    #[test]
    fn handles_empty_input_and_mismatched_lengths() {
        let (sx, sy) = test_scales(10);
        let mut out = Vec::new();
        decimate_line(&[], &[], &sx, &sy, &mut out);
        decimate_line(&[0.0, 1.0], &[1.0], &sx, &sy, &mut out);
        assert_eq!(out.len(), 1);
    }

    proptest! {
        #[test]
        fn extremes_of_each_column_are_kept(y in prop::collection::vec(-900.0..900.0f64, 300..3000)) {
            let x: Vec<f64> = (0..y.len()).map(|i| i as f64).collect();
            let (sx, sy) = test_scales(y.len());
            let mut out = Vec::new();
            decimate_line(&x, &y, &sx, &sy, &mut out);
            prop_assert!(out.len() <= 4 * 101);
            prop_assert!(out.windows(2).all(|w| w[0].x <= w[1].x));
            for column in 0..100i64 {
                let all = || y.iter().enumerate().filter(|(i, _)| sx.to_px(*i as f64).floor() as i64 == column)
                    .map(|(_, v)| sy.to_px(*v));
                let retained = || out.iter().filter(|p| p.x.floor() as i64 == column).map(|p| p.y);
                prop_assert_eq!(all().fold(f64::MAX, f64::min), retained().fold(f64::MAX, f64::min));
                prop_assert_eq!(all().fold(f64::MIN, f64::max), retained().fold(f64::MIN, f64::max));
                prop_assert_eq!(all().next(), retained().next());
                prop_assert_eq!(all().next_back(), retained().next_back());
            }
        }
    }
}
