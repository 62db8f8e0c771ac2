//! Horizontal bars in named rows, each with its value at its end.

use super::color::{ColorName, Fill};
use super::figure::{Chart, ChartTable, DrawnChart};
use super::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, Scene, SceneItem, TextAnchor, TextBaseline,
    TextLabel, TextSize,
};
use super::truncation::truncate_to_width;
use super::viewport::{CursorNavigation, Viewport};

const MAX_ROW_HEIGHT_PX: f64 = 30.0;
const BAR_PITCH_PX: f64 = 16.0;
const GAP_PX: f64 = 8.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BarStyle {
    Solid,
    Pale,
    /// For a value that does not count.
    Hatched,
}

#[derive(Clone, Debug)]
pub struct Bar {
    /// Empty unless a row has several bars.
    pub series: String,
    pub value: f64,
    pub text: String,
    pub color: ColorName,
    pub style: BarStyle,
}

#[derive(Clone, Debug)]
pub struct BarRow {
    pub name: String,
    pub bars: Vec<Bar>,
}

#[derive(Clone, Debug)]
pub struct BarChart {
    pub title: String,
    pub rows: Vec<BarRow>,
}

impl BarChart {
    /// The least that it needs, CSS pixels.
    pub fn height(&self) -> f64 {
        self.rows.len() as f64 * (GAP_PX + BAR_PITCH_PX * self.bars_per_row())
    }

    fn bars_per_row(&self) -> f64 {
        self.rows.iter().map(|row| row.bars.len()).max().unwrap_or(1) as f64
    }

    fn named_bars(&self) -> impl Iterator<Item = (String, &Bar)> {
        let bars = self.rows.iter().flat_map(|row| row.bars.iter().map(move |bar| (row, bar)));
        bars.map(|(row, bar)| match bar.series.as_str() {
            "" => (row.name.clone(), bar),
            series => (format!("{}, {series}", row.name), bar),
        })
    }
}

impl CursorNavigation for BarChart {}

impl Chart for BarChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn has_fixed_height(&self) -> bool {
        true
    }

    fn summary_text(&self) -> String {
        let values = self.named_bars().map(|(name, bar)| format!(" {name}: {}.", bar.text));
        format!("{}.{}", self.title, String::from_iter(values))
    }

    fn draw(&self, _: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let name_widths = self.rows.iter().map(|row| measure(&row.name, TextSize::Normal));
        let name_width = name_widths.fold(0.0, f64::max).min(0.42 * size.width);
        let text_widths = self.named_bars().map(|(_, bar)| measure(&bar.text, TextSize::Small));
        let left = name_width + 2.0 * GAP_PX;
        let full_length = (size.width - left - GAP_PX - text_widths.fold(0.0, f64::max)).max(0.0);
        let largest = self.named_bars().map(|(_, bar)| bar.value).fold(f64::MIN_POSITIVE, f64::max);
        let roomy_height = MAX_ROW_HEIGHT_PX + BAR_PITCH_PX * (self.bars_per_row() - 1.0);
        let row_height = (size.height / self.rows.len().max(1) as f64).min(roomy_height);
        let thickness = if self.bars_per_row() > 1.0 { 9.0 } else { 14.0 };

        let mut scene = Scene::new(size);
        let text_at = |x, y, text, size, color| {
            let anchor = TextAnchor::Start;
            let baseline = TextBaseline::Middle;
            SceneItem::Text(TextLabel {
                position: PixelPoint::new(x, y),
                text,
                anchor,
                baseline,
                size,
                color,
            })
        };
        for (index, row) in self.rows.iter().enumerate() {
            let middle = row_height * (index as f64 + 0.5);
            let name = truncate_to_width(&row.name, TextSize::Normal, name_width, measure);
            scene.items.push(text_at(0.0, middle, name, TextSize::Normal, ColorName::Text));
            for (place, bar) in row.bars.iter().enumerate() {
                let y = middle + BAR_PITCH_PX * (place as f64 - (row.bars.len() - 1) as f64 / 2.0);
                let length = if bar.value > 0.0 {
                    (full_length * bar.value / largest).max(2.0)
                } else {
                    0.0
                };
                let rects = vec![Rect::new(left, y - thickness / 2.0, length, thickness)];
                scene.items.push(match bar.style {
                    BarStyle::Solid => SceneItem::Rects { rects, fill: Fill::solid(bar.color) },
                    BarStyle::Pale => {
                        SceneItem::Rects { rects, fill: Fill::translucent(bar.color, 0.45) }
                    }
                    BarStyle::Hatched => SceneItem::Hatch { rects, color: ColorName::Hatch },
                });
                let x = left + length + GAP_PX;
                scene.items.push(text_at(
                    x,
                    y,
                    bar.text.clone(),
                    TextSize::Small,
                    ColorName::Muted,
                ));
            }
        }
        DrawnChart::without_plot(scene)
    }

    fn data_table(&self) -> ChartTable<'_> {
        let rows =
            Vec::from_iter(self.named_bars().map(|(name, bar)| vec![name, bar.text.clone()]));
        ChartTable::new(vec!["name".into(), "value".into()], rows.len(), move |row| {
            rows[row].clone()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::estimate_text_width;

    #[test]
    fn bars_start_at_zero_and_their_labels_fit() {
        let row = |(name, value): (&str, f64)| {
            let text = value.to_string();
            let style = BarStyle::Solid;
            let bar = Bar { series: String::new(), value, text, color: ColorName::Text, style };
            BarRow { name: name.into(), bars: vec![bar] }
        };
        let rows = [("a", 3_000.0), (&*"long".repeat(30), 1_000.0), ("none", f64::NAN)].map(row);
        let chart = BarChart { title: "Bars".into(), rows: rows.into() };
        let size = ChartSize::new(300.0, chart.height());
        let scene = chart.draw(&Viewport::default(), size, &estimate_text_width).scene;
        let lengths = Vec::from_iter(scene.items.iter().filter_map(|item| match item {
            SceneItem::Rects { rects, .. } => Some(rects[0].w),
            _ => None,
        }));
        assert!((lengths[0] / lengths[1] - 3.0).abs() < 1e-9 && lengths[2] == 0.0, "{lengths:?}");
        for label in scene.labels() {
            let bounds = label.bounds(&estimate_text_width);
            assert!(bounds.right() <= 300.001 && bounds.bottom() <= size.height, "{label:?}");
        }
    }
}
