//! Horizontal bars in named rows, each with its value at its end.

use crate::color::{ColorName, Fill};
use crate::plot::{Canvas, Layer, Plot};
use crate::scene::{PixelPoint, Rect, SceneItem, TextLabel, TextSize};
use crate::truncation::{drop_common_start, truncate_to_width};

/// In a high chart, rows and bars grow up to this factor.
const MAX_GROWTH: f64 = 2.0;
const ROOMY_ROW_HEIGHT_PX: f64 = 30.0;
const BAR_PITCH_PX: f64 = 16.0;
const GAP_PX: f64 = 8.0;
/// Names that need more of the chart's width are truncated.
const MAX_NAME_WIDTH_SHARE: f64 = 0.42;
const SINGLE_BAR_THICKNESS_PX: f64 = 14.0;
/// If a row has several bars.
const GROUPED_BAR_THICKNESS_PX: f64 = 9.0;
/// Keeps small values above zero visible.
const MIN_BAR_LENGTH_PX: f64 = 2.0;
const PALE_ALPHA: f64 = 0.45;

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

impl Bar {
    fn draw(&self, rect: Rect) -> SceneItem {
        let rects = vec![rect];
        match self.style {
            BarStyle::Solid => SceneItem::Rects { rects, fill: Fill::solid(self.color) },
            BarStyle::Pale => {
                SceneItem::Rects { rects, fill: Fill::translucent(self.color, PALE_ALPHA) }
            }
            // The thin lines alone would not show where it ends.
            BarStyle::Hatched => SceneItem::Clip {
                rect,
                items: vec![
                    SceneItem::Rects {
                        rects: rects.clone(),
                        fill: Fill::translucent(ColorName::Hatch, PALE_ALPHA),
                    },
                    SceneItem::Hatch { rects, color: ColorName::Text },
                ],
            },
        }
    }
}

#[derive(Clone, Debug)]
pub struct BarRow {
    pub name: String,
    pub bars: Vec<Bar>,
}

impl BarRow {
    /// The name of one of its bars, for texts that can't show rows.
    fn full_name(&self, bar: &Bar) -> String {
        if bar.series.is_empty() {
            self.name.clone()
        } else {
            format!("{}, {}", self.name, bar.series)
        }
    }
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

    pub fn has_hatched_bar(&self) -> bool {
        self.rows.iter().flat_map(|row| &row.bars).any(|bar| bar.style == BarStyle::Hatched)
    }

    fn roomy_row_height(&self) -> f64 {
        ROOMY_ROW_HEIGHT_PX + BAR_PITCH_PX * (self.bars_per_row() - 1.0)
    }

    fn bars_per_row(&self) -> f64 {
        self.rows.iter().map(|row| row.bars.len()).max().unwrap_or(1) as f64
    }

    fn named_bars(&self) -> impl Iterator<Item = (String, &Bar)> {
        self.rows.iter().flat_map(|row| row.bars.iter().map(move |bar| (row.full_name(bar), bar)))
    }
}

impl From<BarChart> for Plot {
    fn from(chart: BarChart) -> Plot {
        let rows = chart.named_bars().map(|(name, bar)| vec![name, bar.text.clone()]).collect();
        let mut plot = Plot::diagram(&chart.title, &["name", "value"], rows);
        plot.size_limits.max_height =
            Some(MAX_GROWTH * chart.rows.len() as f64 * chart.roomy_row_height());
        plot.with_layers([chart])
    }
}

impl Layer for BarChart {
    fn describe(&self) -> String {
        Vec::from_iter(self.named_bars().map(|(name, bar)| format!("{name}: {}.", bar.text)))
            .join(" ")
    }

    fn draw(&self, canvas: &mut Canvas) {
        let Canvas { size, measure, .. } = *canvas;
        let widest = |names: &[&str]| {
            names.iter().map(|name| measure(name, TextSize::Normal)).fold(0.0, f64::max)
        };
        let max_name_width = MAX_NAME_WIDTH_SHARE * size.width;
        let names = self.rows.iter().map(|row| row.name.as_str()).collect();
        let names = drop_common_start(names, |names| widest(names) <= max_name_width);
        let name_width = widest(&names).min(max_name_width);
        let text_widths = self.named_bars().map(|(_, bar)| measure(&bar.text, TextSize::Small));
        let left = name_width + 2.0 * GAP_PX;
        let full_length = (size.width - left - GAP_PX - text_widths.fold(0.0, f64::max)).max(0.0);
        let largest = self.named_bars().map(|(_, bar)| bar.value).fold(f64::MIN_POSITIVE, f64::max);
        let roomy_height = self.roomy_row_height();
        let row_height =
            (size.height / self.rows.len().max(1) as f64).min(MAX_GROWTH * roomy_height);
        let least_thickness = if self.bars_per_row() > 1.0 {
            GROUPED_BAR_THICKNESS_PX
        } else {
            SINGLE_BAR_THICKNESS_PX
        };
        let growth = (row_height / roomy_height).max(1.0);
        let thickness = growth * least_thickness;
        let pitch = growth * BAR_PITCH_PX;

        for (index, row) in self.rows.iter().enumerate() {
            let middle = row_height * (index as f64 + 0.5);
            let name = truncate_to_width(names[index], TextSize::Normal, name_width, measure);
            let start = PixelPoint::new(0.0, middle);
            canvas.margins.push(SceneItem::Text(TextLabel::starting_at(
                start,
                name,
                TextSize::Normal,
                ColorName::Text,
            )));
            for (place, bar) in row.bars.iter().enumerate() {
                let y = middle + pitch * (place as f64 - (row.bars.len() - 1) as f64 / 2.0);
                let length = if bar.value > 0.0 {
                    (full_length * bar.value / largest).max(MIN_BAR_LENGTH_PX)
                } else {
                    0.0
                };
                canvas.margins.push(bar.draw(Rect::new(
                    left,
                    y - thickness / 2.0,
                    length,
                    thickness,
                )));
                let end = PixelPoint::new(left + length + GAP_PX, y);
                canvas.margins.push(SceneItem::Text(TextLabel::starting_at(
                    end,
                    bar.text.clone(),
                    TextSize::Small,
                    ColorName::Muted,
                )));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::{ChartSize, estimate_text_width};
    use crate::viewport::Viewport;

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
        let scene = Plot::from(chart).draw(&Viewport::default(), size, &estimate_text_width).scene;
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

    #[test]
    fn rows_fill_any_height_up_to_the_maximum() {
        let bar = Bar {
            series: String::new(),
            value: 1.0,
            text: "1".into(),
            color: ColorName::Text,
            style: BarStyle::Solid,
        };
        let chart = BarChart {
            title: "Bars".into(),
            rows: vec![BarRow { name: "a".into(), bars: vec![bar] }; 4],
        };
        let (least, chart) = (chart.height(), Plot::from(chart));
        for height in [least, 200.0, chart.max_height().unwrap()] {
            let scene = chart
                .draw(&Viewport::default(), ChartSize::new(300.0, height), &estimate_text_width)
                .scene;
            let bottom =
                scene.labels().into_iter().last().unwrap().bounds(&estimate_text_width).bottom();
            assert!((0.85 * height..=height).contains(&bottom), "{bottom} of {height}");
        }
    }
}
