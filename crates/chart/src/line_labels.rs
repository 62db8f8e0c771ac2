//! The names of a few lines, in the margin right of the plot, each near the end of its line.

use crate::color::ColorName;
use crate::scene::{
    MeasureText, PixelPoint, Rect, SceneItem, TextAnchor, TextBaseline, TextLabel, TextSize,
};
use crate::truncation::{truncate_distinctly, truncate_middle};

const ROW_HEIGHT_PX: f64 = 14.0;
/// Between the plot and the names.
const GAP_PX: f64 = 9.0;
/// The largest share of a chart's width that the names take.
const MAX_WIDTH_SHARE: f64 = 0.27;
const MAX_WIDTH_PX: f64 = 170.0;

pub(super) struct DrawnLine {
    pub label: String,
    pub color: ColorName,
    pub points: Vec<PixelPoint>,
}

impl DrawnLine {
    /// The height of its rightmost visible point.
    fn end_y(&self, plot: Rect) -> Option<f64> {
        let is_visible = |point: &&PixelPoint| point.is_drawable() && point.x <= plot.right() + 0.5;
        let end = self.points.iter().filter(is_visible).max_by(|a, b| a.x.total_cmp(&b.x))?;
        Some(end.y.clamp(plot.y, plot.bottom()))
    }
}

/// A name in one row, or in two if it is too wide and has a comma.
fn wrap<'a>(
    name: &'a str,
    max_width: f64,
    may_wrap: bool,
    measure: MeasureText<'_>,
) -> Vec<&'a str> {
    const SEPARATOR: &str = ", ";
    let is_too_wide = may_wrap && measure(name, TextSize::Strong) > max_width;
    match name.rfind(SEPARATOR).filter(|_| is_too_wide) {
        Some(comma) => vec![&name[..=comma], &name[comma + SEPARATOR.len()..]],
        None => vec![name],
    }
}

/// The margin that these names need in a chart of this width.
pub(super) fn margin_for_names<'a>(
    names: impl Iterator<Item = &'a str>,
    chart_width: f64,
    measure: MeasureText<'_>,
) -> f64 {
    let max_width = (MAX_WIDTH_SHARE * chart_width).min(MAX_WIDTH_PX);
    let rows = names.flat_map(|name| wrap(name, max_width, true, measure));
    let rows = rows.map(|row| truncate_middle(row, TextSize::Strong, max_width, measure));
    GAP_PX + rows.map(|row| measure(&row, TextSize::Strong)).fold(0.0, f64::max).ceil()
}

struct PlacedName {
    top: f64,
    rows: Vec<String>,
    color: ColorName,
}

impl PlacedName {
    fn height(&self) -> f64 {
        ROW_HEIGHT_PX * self.rows.len() as f64
    }
}

/// Names of lines that end close together keep their order, and move apart.
pub(super) fn draw_line_names(
    lines: &[DrawnLine],
    plot: Rect,
    margin: f64,
    measure: MeasureText<'_>,
) -> Vec<SceneItem> {
    let mut items = Vec::new();
    let names = place_names(lines, plot, margin - GAP_PX, measure);
    for PlacedName { top, rows, color } in names.into_iter().filter(|name| name.top >= 0.0) {
        for (index, text) in rows.into_iter().enumerate() {
            let y = top + ROW_HEIGHT_PX * (index as f64 + 0.5);
            items.push(SceneItem::Text(TextLabel {
                position: PixelPoint::new(plot.right() + GAP_PX, y),
                text,
                anchor: TextAnchor::Start,
                baseline: TextBaseline::Middle,
                size: TextSize::Strong,
                color,
            }));
        }
    }
    items
}

/// The names from top to bottom, without overlaps. If there are too many, the first ones are above
/// the chart.
fn place_names(
    lines: &[DrawnLine],
    plot: Rect,
    max_width: f64,
    measure: MeasureText<'_>,
) -> Vec<PlacedName> {
    let may_wrap = 2.0 * ROW_HEIGHT_PX * lines.len() as f64 <= plot.h + ROW_HEIGHT_PX;
    let mut ends = Vec::from_iter(
        lines
            .iter()
            .filter(|line| !line.label.is_empty())
            .filter_map(|line| Some((line.end_y(plot)?, line))),
    );
    ends.sort_by(|(a, _), (b, _)| a.total_cmp(b));
    let all_rows = Vec::from_iter(
        lines.iter().flat_map(|line| wrap(&line.label, max_width, may_wrap, measure)),
    );

    // Each name is at the end of its line, or else below the previous name.
    let mut names = Vec::new();
    let mut free_from = plot.y - ROW_HEIGHT_PX / 2.0;
    for (end_y, line) in ends {
        let truncate = |row| {
            truncate_distinctly(row, all_rows.iter().copied(), TextSize::Strong, max_width, measure)
        };
        let rows =
            wrap(&line.label, max_width, may_wrap, measure).into_iter().map(truncate).collect();
        let mut name = PlacedName { top: 0.0, rows, color: line.color };
        name.top = (end_y - name.height() / 2.0).max(free_from);
        free_from = name.top + name.height();
        names.push(name);
    }

    // Names that were pushed below the plot move back up, and push the others.
    let mut free_until = plot.bottom() + ROW_HEIGHT_PX / 2.0;
    for name in names.iter_mut().rev() {
        name.top = name.top.min(free_until - name.height());
        free_until = name.top;
    }
    names
}
