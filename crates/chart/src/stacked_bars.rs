//! Bars on one scale that are divided into named parts. The largest part has its name inside, and
//! the others below.

use crate::color::{ColorName, Fill};
use crate::plot::{Canvas, Layer, Plot};
use crate::scene::{
    MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextAnchor, TextBaseline, TextLabel,
    TextSize, text_item,
};
use crate::truncation::{truncate_middle, truncate_to_width};

const BAR_HEIGHT_PX: f64 = 22.0;
const LABEL_ROW_HEIGHT_PX: f64 = 15.0;
/// Parts beyond these rows have no label. The data table has them.
const LABEL_ROWS: usize = 3;
const GAP_PX: f64 = 8.0;
/// Names that need more of the chart's width are truncated.
const MAX_NAME_WIDTH_SHARE: f64 = 0.25;
const TOP_MARGIN_PX: f64 = 2.0;
/// Separates neighbouring parts.
const PART_GAP_PX: f64 = 1.0;
const SMALLER_PART_ALPHA: f64 = 0.4;
/// Between a label and its leader line, and between the bar and the first row of labels.
const LABEL_OFFSET_PX: f64 = 4.0;
/// How far a leader line extends beyond the top of its label.
const LEADER_OVERLAP_PX: f64 = 10.0;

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

impl From<StackedBarChart> for Plot {
    fn from(chart: StackedBarChart) -> Plot {
        let rows = chart.bars.iter().flat_map(|bar| {
            bar.parts.iter().map(|part| vec![bar.name.clone(), part.name.into(), part.text.clone()])
        });
        Plot::diagram(&chart.title, &["name", "part", "value"], rows.collect()).with_layers([chart])
    }
}

impl Layer for StackedBarChart {
    fn describe(&self) -> String {
        let describe = |bar: &StackedBar| {
            let parts =
                Vec::from_iter(bar.parts.iter().map(|part| format!("{} {}", part.name, part.text)));
            format!("{} {}, of which {}.", bar.name, bar.total_text, parts.join(", "))
        };
        Vec::from_iter(self.bars.iter().map(describe)).join(" ")
    }

    fn draw(&self, canvas: &mut Canvas) {
        let Canvas { size, measure, .. } = *canvas;
        let widest = |text_of: fn(&StackedBar) -> &str| {
            self.bars.iter().map(|bar| measure(text_of(bar), TextSize::Strong)).fold(0.0, f64::max)
        };
        let name_width = widest(|bar| &bar.name).min(MAX_NAME_WIDTH_SHARE * size.width);
        let left = if name_width > 0.0 { name_width + GAP_PX } else { 1.0 };
        let full_length = (size.width - left - GAP_PX - widest(|bar| &bar.total_text)).max(1.0);
        let largest = self.bars.iter().map(StackedBar::total).fold(f64::MIN_POSITIVE, f64::max);
        for (index, bar) in self.bars.iter().enumerate() {
            let top = Self::PITCH_PX * index as f64 + TOP_MARGIN_PX;
            let area = Rect::new(left, top, full_length * bar.total() / largest, BAR_HEIGHT_PX);
            let name = truncate_middle(&bar.name, TextSize::Strong, name_width, measure);
            canvas.margins.push(strong_text(0.0, area, name, bar.color));
            canvas.margins.push(strong_text(
                area.right() + GAP_PX,
                area,
                bar.total_text.clone(),
                ColorName::Text,
            ));
            draw_parts(bar, area, size.width, measure, &mut canvas.margins);
        }
    }
}

/// A text at the height of the bar's middle.
fn strong_text(x: f64, bar: Rect, text: String, color: ColorName) -> SceneItem {
    let position = PixelPoint::new(x, bar.y + bar.h / 2.0);
    SceneItem::Text(TextLabel::starting_at(position, text, TextSize::Strong, color))
}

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
    let mut labels_below = LabelRows::new(area.bottom(), chart_width);
    for part in bar.parts.iter().rev() {
        let length = area.w * part.value / total;
        right -= length;
        let rect = Rect::new(right, area.y, (length - PART_GAP_PX).max(1.0), area.h);
        let is_largest = part.value == largest;
        let fill = Fill::translucent(bar.color, if is_largest { 1.0 } else { SMALLER_PART_ALPHA });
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
        } else {
            items.extend(labels_below.place(&label, rect.x + rect.w / 2.0, measure));
        }
    }
}

/// The rows of labels below a bar. Labels must be placed from right to left.
struct LabelRows {
    bar_bottom: f64,
    chart_width: f64,
    /// The left end of what each row has so far.
    taken_from: [f64; LABEL_ROWS],
}

impl LabelRows {
    fn new(bar_bottom: f64, chart_width: f64) -> Self {
        Self { bar_bottom, chart_width, taken_from: [chart_width + GAP_PX; LABEL_ROWS] }
    }

    /// The label and its leader line at `line_x`, in the first row in which it touches neither a
    /// label nor the line to a lower one. Empty if there is no such row.
    fn place(&mut self, label: &str, line_x: f64, measure: MeasureText<'_>) -> Vec<SceneItem> {
        let label = truncate_to_width(label, TextSize::Small, self.chart_width - GAP_PX, measure);
        let width = measure(&label, TextSize::Small);
        let left = if line_x + LABEL_OFFSET_PX + width <= self.chart_width {
            line_x + LABEL_OFFSET_PX
        } else {
            (line_x - LABEL_OFFSET_PX - width).max(0.0)
        };
        let is_free = |start: &f64| left + width + GAP_PX <= *start;
        let Some(row) = self.taken_from.iter().position(is_free) else { return Vec::new() };
        self.taken_from[..row].iter_mut().for_each(|start| *start = start.min(line_x));
        self.taken_from[row] = left.min(line_x);

        let top = self.bar_bottom + LABEL_OFFSET_PX + LABEL_ROW_HEIGHT_PX * row as f64;
        let ends = [self.bar_bottom, top + LEADER_OVERLAP_PX].map(|y| PixelPoint::new(line_x, y));
        let at = PixelPoint::new(left, top);
        vec![
            SceneItem::Segments { ends: vec![ends], stroke: Stroke::hairline(ColorName::Axis) },
            text_item(at, label, TextAnchor::Start, TextBaseline::Top, ColorName::Muted),
        ]
    }
}
