//! Bars on one scale that are divided into named parts. The largest part has its name inside, and
//! the others below.

use super::axis::text_item;
use super::color::{ColorName, Fill};
use super::figure::{Chart, ChartTable, DrawnChart};
use super::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, Scene, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextLabel, TextSize,
};
use super::truncation::{truncate_middle, truncate_to_width};
use super::viewport::{CursorNavigation, Viewport};

const BAR_HEIGHT_PX: f64 = 22.0;
const LABEL_ROW_HEIGHT_PX: f64 = 15.0;
/// Parts beyond these rows have no label. The data table has them.
const LABEL_ROWS: usize = 3;
const GAP_PX: f64 = 8.0;

#[derive(Clone, Debug, PartialEq)]
pub struct BarPart {
    pub name: &'static str,
    pub value: f64,
    pub text: String,
}

#[derive(Clone, Debug, PartialEq)]
pub struct StackedBar {
    /// Empty if it is the only bar.
    pub name: String,
    pub color: ColorName,
    pub parts: Vec<BarPart>,
    pub total_text: String,
}

impl StackedBar {
    fn total(&self) -> f64 {
        self.parts.iter().map(|part| part.value).sum()
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct StackedBarChart {
    pub title: String,
    pub bars: Vec<StackedBar>,
}

impl StackedBarChart {
    const PITCH_PX: f64 = BAR_HEIGHT_PX + LABEL_ROW_HEIGHT_PX * LABEL_ROWS as f64 + 1.5 * GAP_PX;

    /// CSS pixels.
    pub fn height(&self) -> f64 {
        Self::PITCH_PX * self.bars.len() as f64
    }
}

impl CursorNavigation for StackedBarChart {}

impl Chart for StackedBarChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        let describe = |bar: &StackedBar| {
            let parts =
                Vec::from_iter(bar.parts.iter().map(|part| format!("{} {}", part.name, part.text)));
            format!(" {} {}, of which {}.", bar.name, bar.total_text, parts.join(", "))
        };
        format!("{}.{}", self.title, String::from_iter(self.bars.iter().map(describe)))
    }

    fn draw(&self, _: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let widest = |text_of: fn(&StackedBar) -> &str| {
            self.bars.iter().map(|bar| measure(text_of(bar), TextSize::Strong)).fold(0.0, f64::max)
        };
        let name_width = widest(|bar| &bar.name).min(0.25 * size.width);
        let left = if name_width > 0.0 { name_width + GAP_PX } else { 1.0 };
        let full_length = (size.width - left - GAP_PX - widest(|bar| &bar.total_text)).max(1.0);
        let largest = self.bars.iter().map(StackedBar::total).fold(f64::MIN_POSITIVE, f64::max);
        let mut scene = Scene::new(size);
        for (index, bar) in self.bars.iter().enumerate() {
            let top = Self::PITCH_PX * index as f64 + 2.0;
            let area = Rect::new(left, top, full_length * bar.total() / largest, BAR_HEIGHT_PX);
            let name = truncate_middle(&bar.name, TextSize::Strong, name_width, measure);
            scene.items.push(strong_text(0.0, area, name, bar.color));
            scene.items.push(strong_text(
                area.right() + GAP_PX,
                area,
                bar.total_text.clone(),
                ColorName::Text,
            ));
            draw_parts(bar, area, size.width, measure, &mut scene.items);
        }
        DrawnChart::without_plot(scene)
    }

    fn data_table(&self) -> ChartTable<'_> {
        let rows = Vec::from_iter(self.bars.iter().flat_map(|bar| {
            bar.parts.iter().map(|part| vec![bar.name.clone(), part.name.into(), part.text.clone()])
        }));
        let headers = ["name", "part", "value"].map(str::to_owned).into();
        ChartTable::new(headers, rows.len(), move |row| rows[row].clone())
    }
}

fn strong_text(x: f64, bar: Rect, text: String, color: ColorName) -> SceneItem {
    SceneItem::Text(TextLabel {
        position: PixelPoint::new(x, bar.y + bar.h / 2.0),
        text,
        anchor: TextAnchor::Start,
        baseline: TextBaseline::Middle,
        size: TextSize::Strong,
        color,
    })
}

/// Labels below the bar are placed from right to left, each in the first row in which it touches
/// neither a label nor the line to a lower one.
fn draw_parts(
    bar: &StackedBar,
    area: Rect,
    chart_width: f64,
    measure: MeasureText<'_>,
    items: &mut Vec<SceneItem>,
) {
    let largest = bar.parts.iter().map(|part| part.value).fold(0.0, f64::max);
    let total = bar.total().max(f64::MIN_POSITIVE);
    let mut right = area.right();
    // The left end of what each row has so far.
    let mut taken_from = [chart_width + GAP_PX; LABEL_ROWS];
    for part in bar.parts.iter().rev() {
        let length = area.w * part.value / total;
        right -= length;
        let rect = Rect::new(right, area.y, (length - 1.0).max(1.0), area.h);
        let is_largest = part.value == largest;
        let fill = Fill::translucent(bar.color, if is_largest { 1.0 } else { 0.4 });
        items.push(SceneItem::Rects { rects: vec![rect], fill });
        let label = format!("{} {}", part.name, part.text);
        let inner_width = measure(&label, TextSize::Strong);
        if is_largest && inner_width + GAP_PX <= rect.w {
            items.push(strong_text(
                rect.x + (rect.w - inner_width) / 2.0,
                area,
                label,
                ColorName::Surface,
            ));
            continue;
        }
        let label = truncate_to_width(&label, TextSize::Small, chart_width - GAP_PX, measure);
        let width = measure(&label, TextSize::Small);
        let line_x = rect.x + rect.w / 2.0;
        let fits_right = line_x + 4.0 + width <= chart_width;
        let left = if fits_right { line_x + 4.0 } else { (line_x - 4.0 - width).max(0.0) };
        let Some(row) = taken_from.iter().position(|start| left + width + GAP_PX <= *start) else {
            continue;
        };
        taken_from[..row].iter_mut().for_each(|start| *start = start.min(line_x));
        taken_from[row] = left.min(line_x);
        let top = area.bottom() + 4.0 + LABEL_ROW_HEIGHT_PX * row as f64;
        let ends = vec![[area.bottom(), top + 10.0].map(|y| PixelPoint::new(line_x, y))];
        items.push(SceneItem::Segments { ends, stroke: Stroke::hairline(ColorName::Axis) });
        let at = PixelPoint::new(left, top);
        items.push(text_item(at, label, TextAnchor::Start, TextBaseline::Top, ColorName::Muted));
    }
}
