//! Places the names of a few lines next to them, where they cover no line and no other label.

use super::axis::truncate_to_width;
use super::color::{ColorName, Fill};
use super::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, SceneItem, TextAnchor, TextBaseline, TextLabel,
    TextSize,
};

const LABEL_HEIGHT_PX: f64 = 14.0;
/// Between a label and its line.
const GAP_PX: f64 = 6.0;
/// Between the positions that are tried along a line.
const STEP_PX: f64 = 24.0;

pub(super) struct DrawnLine {
    pub label: String,
    pub color: ColorName,
    pub points: Vec<PixelPoint>,
}

impl DrawnLine {
    /// The top and the bottom of its part between two x positions.
    fn extent_between(&self, left: f64, right: f64) -> Option<[f64; 2]> {
        let crossings = self.points.windows(2).flat_map(|ends| {
            let (a, b) = (ends[0], ends[1]);
            [left, right].map(|x| {
                ((a.x - x) * (b.x - x) < 0.0).then(|| a.y + (b.y - a.y) * (x - a.x) / (b.x - a.x))
            })
        });
        let inside = self.points.iter().filter(|point| (left..=right).contains(&point.x));
        let ys = inside.map(|point| point.y).chain(crossings.flatten()).filter(|y| y.is_finite());
        ys.map(|y| [y, y]).reduce(|[top, bottom], [y, _]| [top.min(y), bottom.max(y)])
    }

    fn crosses(&self, rect: Rect) -> bool {
        self.extent_between(rect.x - 3.0, rect.right() + 3.0)
            .is_some_and(|[top, bottom]| top - 2.0 < rect.bottom() && bottom + 2.0 > rect.y)
    }

    /// In the order of preference: after its end, then above or below it from right to left.
    fn label_positions(&self, width: f64, plot: Rect) -> Vec<Rect> {
        let is_visible = |point: &&PixelPoint| point.is_drawable() && point.x <= plot.right() + 0.5;
        let Some(end) = self.points.iter().filter(is_visible).max_by(|a, b| a.x.total_cmp(&b.x))
        else {
            return Vec::new();
        };
        let at = |x, y| Rect::new(x, y, width, LABEL_HEIGHT_PX);
        let after_end = [0.0, -7.0, 7.0, -15.0, 15.0]
            .map(|shift| at(end.x + GAP_PX + 3.0, end.y - LABEL_HEIGHT_PX / 2.0 + shift));
        let mut positions = Vec::from(after_end);
        for gap in [GAP_PX, GAP_PX + LABEL_HEIGHT_PX + 1.0] {
            // Half a pixel further, so that rounding never leaves out the last point.
            let mut left = (end.x - width + 0.5).max(plot.x);
            while left >= plot.x {
                if let Some([top, bottom]) = self.extent_between(left, left + width) {
                    positions
                        .extend([at(left, top - gap - LABEL_HEIGHT_PX), at(left, bottom + gap)]);
                }
                left -= STEP_PX;
            }
        }
        positions
    }

    /// The vertical distance from the middle of a label.
    fn distance_to(&self, label: Rect) -> Option<f64> {
        let [top, bottom] = self.extent_between(label.x, label.right())?;
        let middle = label.y + label.h / 2.0;
        Some((top - middle).max(middle - bottom))
    }
}

/// `annotations` has the labels that are already placed. If no position is free, a label hides a
/// line, but never another label.
pub(super) fn place_line_labels(
    lines: &[DrawnLine],
    plot: Rect,
    size: ChartSize,
    annotations: &[SceneItem],
    measure: MeasureText<'_>,
) -> Vec<SceneItem> {
    let mut taken = Vec::from_iter(annotations.iter().filter_map(|item| match item {
        SceneItem::Text(label) => Some(label.bounds(measure)),
        _ => None,
    }));
    let mut items = Vec::new();
    for line in lines.iter().filter(|line| !line.label.is_empty()) {
        let text = truncate_to_width(&line.label, TextSize::Strong, 0.6 * plot.w, measure);
        let width = measure(&text, TextSize::Strong);
        let mut positions = line.label_positions(width, plot);
        if positions.is_empty() {
            continue;
        }
        let rows = (0..(plot.h / LABEL_HEIGHT_PX) as u32)
            .map(|row| plot.y + LABEL_HEIGHT_PX * f64::from(row));
        let beside_line = positions.len();
        positions.extend(rows.map(|y| Rect::new(plot.right() - width, y, width, LABEL_HEIGHT_PX)));
        let is_free = |(_, rect): &(usize, Rect)| {
            let is_inside =
                rect.right() <= size.width && rect.y >= 0.0 && rect.bottom() <= plot.bottom() + 4.0;
            is_inside && taken.iter().all(|other| !other.overlaps(*rect))
        };
        let hides_line = |rect: Rect| lines.iter().any(|other| other.crosses(rect));
        let is_nearer_to_other = |rect: Rect| {
            let Some(own) = line.distance_to(rect) else { return false };
            // Only where this line is, which may be a single point.
            let start = line.points.iter().map(|point| point.x).fold(f64::MAX, f64::min) - 1.0;
            let left = rect.x.max(start);
            let part = Rect::new(left, rect.y, rect.right() - left, rect.h);
            lines.iter().filter_map(|other| other.distance_to(part)).any(|other| other + 0.3 < own)
        };
        let free = positions.into_iter().enumerate().filter(is_free);
        let best = free.min_by_key(|(index, rect)| {
            // A single point has no line that leads the eye to its label.
            let misleads = line.points.len() == 1 && is_nearer_to_other(*rect);
            (*index >= beside_line, misleads, hides_line(*rect), is_nearer_to_other(*rect))
        });
        let Some((_, rect)) = best else { continue };
        taken.push(rect);
        items.push(SceneItem::Rects {
            rects: vec![rect],
            fill: Fill::translucent(ColorName::Surface, 0.85),
        });
        items.push(SceneItem::Text(TextLabel {
            position: PixelPoint::new(rect.x, rect.y + rect.h / 2.0),
            text,
            anchor: TextAnchor::Start,
            baseline: TextBaseline::Middle,
            size: TextSize::Strong,
            color: line.color,
        }));
    }
    items
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::estimate_text_width;

    const PLOT: Rect = Rect { x: 40.0, y: 8.0, w: 300.0, h: 170.0 };

    fn label_bounds(lines: &[DrawnLine]) -> Vec<Rect> {
        let size = ChartSize::new(346.0, 202.0);
        let items = place_line_labels(lines, PLOT, size, &[], &estimate_text_width);
        let bounds = items.iter().filter_map(|item| match item {
            SceneItem::Text(label) => Some(label.bounds(&estimate_text_width)),
            _ => None,
        });
        bounds.collect()
    }

    fn wavy_line(label: &str, middle: f64, amplitude: f64) -> DrawnLine {
        let point = |step: u32| {
            let step = f64::from(step);
            PixelPoint::new(PLOT.x + 15.0 * step, middle + amplitude * (step + middle).sin())
        };
        DrawnLine {
            label: label.into(),
            color: ColorName::Text,
            points: (0..=20).map(point).collect(),
        }
    }

    #[test]
    fn each_line_gets_a_label_that_covers_no_other() {
        for (spacing, amplitude) in [(0.0, 0.0), (2.0, 1.0), (12.0, 30.0), (40.0, 5.0)] {
            let names =
                ["a", "not sticky", "a name that is far too long for so small a chart", "d"];
            let middles = [0.0, 1.0, 2.0, 3.0].map(|index| 40.0 + spacing * index);
            let lines = Vec::from_iter(
                names.iter().zip(middles).map(|(name, middle)| wavy_line(name, middle, amplitude)),
            );
            let bounds = label_bounds(&lines);
            assert_eq!(bounds.len(), 4);
            for (index, rect) in bounds.iter().enumerate() {
                assert!(rect.x >= PLOT.x && rect.right() <= 346.0 && rect.y >= 0.0, "{rect:?}");
                assert!(bounds[..index].iter().all(|other| !other.overlaps(*rect)), "{bounds:?}");
            }
        }
    }

    #[test]
    fn labels_of_close_lines_are_on_their_outer_sides() {
        let bounds = label_bounds(&[wavy_line("lower", 100.0, 0.0), wavy_line("upper", 92.0, 0.0)]);
        assert!(bounds[0].y > 100.0 && bounds[1].bottom() < 92.0, "{bounds:?}");
    }

    #[test]
    fn a_single_point_has_its_label_on_its_outer_side() {
        let point = |y| DrawnLine {
            points: vec![PixelPoint::new(PLOT.right() - 0.1, y)],
            ..wavy_line("a single point", 0.0, 0.0)
        };
        let bounds = label_bounds(&[point(100.0), point(96.0)]);
        assert!(bounds[0].y > 100.0 && bounds[1].bottom() < 96.0, "{bounds:?}");
        let mut rising = point(96.0);
        rising.points.insert(0, PixelPoint::new(PLOT.right() - 150.0, 140.0));
        let bounds = label_bounds(&[point(100.0), rising]);
        assert!(bounds[0].y > 100.0, "{bounds:?}");
    }
}
