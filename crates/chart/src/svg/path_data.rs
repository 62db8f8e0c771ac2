//! Writes shapes in the syntax of the `d` attribute of an SVG path.

use crate::number::trim_trailing_zeros;
use crate::scene::{MarkerShape, PixelPoint};

/// A coordinate with at most two decimals. Numbers that are not finite become 0.
pub(super) fn format_coord(v: f64) -> String {
    if !v.is_finite() {
        return "0".to_owned();
    }
    let text = format!("{v:.2}");
    let text = trim_trailing_zeros(&text);
    if text == "-0" { "0".to_owned() } else { text.to_owned() }
}

fn append_vertex(d: &mut String, starts_subpath: bool, point: PixelPoint) {
    let command = if starts_subpath { 'M' } else { 'L' };
    *d += &format!("{command}{} {}", format_coord(point.x), format_coord(point.y));
}

pub(super) fn polyline_path_data(points: &[PixelPoint], close: bool) -> String {
    let mut d = String::with_capacity(points.len() * 12);
    for segment in points.split(|p| !p.is_drawable()).filter(|s| s.len() > 1) {
        for (i, p) in segment.iter().enumerate() {
            append_vertex(&mut d, i == 0, *p);
        }
        if close {
            d.push('Z');
        }
    }
    d
}

pub(super) fn segments_path_data(ends: &[[PixelPoint; 2]]) -> String {
    let mut d = String::new();
    for [from, to] in ends.iter().filter(|[from, to]| from.is_drawable() && to.is_drawable()) {
        append_vertex(&mut d, true, *from);
        append_vertex(&mut d, false, *to);
    }
    d
}

pub(super) fn markers_path_data(centres: &[PixelPoint], shape: MarkerShape, radius: f64) -> String {
    let outline = shape.outline_vertices(radius);
    let mut d = String::new();
    for centre in centres.iter().filter(|centre| centre.is_drawable()) {
        if shape == MarkerShape::Circle {
            d += &circle_path_data(*centre, radius);
            continue;
        }
        for vertex in &outline {
            let point = PixelPoint::new(centre.x + vertex.dx, centre.y + vertex.dy);
            append_vertex(&mut d, vertex.starts_subpath, point);
        }
        if !shape.is_stroked() {
            d.push('Z');
        }
    }
    d
}

/// Two half circles, because an arc can't end where it begins.
fn circle_path_data(centre: PixelPoint, radius: f64) -> String {
    let [x, y, r, across] = [centre.x - radius, centre.y, radius, 2.0 * radius].map(format_coord);
    format!("M{x} {y}a{r} {r} 0 1 0 {across} 0a{r} {r} 0 1 0 -{across} 0Z")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_breaks_where_its_points_do() {
        let p = |x| PixelPoint::new(x, 0.0);
        assert_eq!(
            polyline_path_data(&[p(0.0), p(1.0), PixelPoint::BREAK, p(2.0), p(3.0)], false),
            "M0 0L1 0M2 0L3 0"
        );
        assert_eq!(polyline_path_data(&[p(0.0), p(1.25)], true), "M0 0L1.25 0Z");
    }

    #[test]
    fn coordinates_have_at_most_two_decimals() {
        assert_eq!(
            [format_coord(1.0), format_coord(0.126), format_coord(-0.001), format_coord(f64::NAN)],
            ["1", "0.13", "0", "0"]
        );
    }
}
