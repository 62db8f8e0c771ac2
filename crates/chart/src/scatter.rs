//! The layers of a plot with one dot for each item of a weighted sample, and their distribution
//! beside it on the same logarithmic axis.

use std::sync::Arc;

use crate::axis::{ChartAxis, LABEL_GAP_PX, PlotMargins};
use crate::color::{ColorName, Fill};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::number::AxisQuantity;
use crate::plot::{Canvas, Item, Items, LabelledValues, Layer, Plot, Stops};
use crate::scale::PlotFrame;
use crate::scene::{
    ChartSize, MarkerShape, MeasureText, PixelPoint, Rect, SceneItem, TextLabel, TextSize,
};
use crate::truncation::truncate_to_width;
use crate::viewport::Viewport;

const DOT_RADIUS_PX: f64 = 2.0;
/// Of a dot with the usual weight, and of those that stand for a third, a ninth and fewer of its items.
const OPACITIES: [f64; 4] = [0.65, 0.45, 0.32, 0.22];
const BAR_HEIGHT_PX: f64 = 6.0;
const MIN_BAR_WIDTH_PX: f64 = 1.5;
/// A narrower chart has shorter bars, and names its groups only in the legend.
const MIN_WIDTH_FOR_LABELS_PX: f64 = 520.0;
const LABEL_HEIGHT_PX: f64 = 16.0;

#[derive(Clone, Copy, Debug)]
pub struct Dot {
    pub x: f64,
    /// Above 0.
    pub y: f64,
    /// How many items it stands for.
    pub weight: f64,
    /// What a click on it reports.
    pub id: usize,
}

impl Dot {
    fn item(&self) -> Item {
        Item::dot(self.id, self.x, self.y)
    }
}

#[derive(Clone, Debug)]
pub struct DotSeries {
    pub label: String,
    /// Beside the plot.
    pub short_label: String,
    pub color: ColorName,
    pub marker: MarkerShape,
    pub dots: Vec<Dot>,
}

/// The range that shows all these values with a little room.
pub fn padded_domain(values: impl Iterator<Item = f64>) -> [f64; 2] {
    const PADDING: f64 = 1.3;
    let [low, high] =
        values.fold([f64::INFINITY, 0.0], |[low, high], value| [low.min(value), high.max(value)]);
    [low / PADDING, high * PADDING]
}

/// `describe` returns the position of a dot as text, and its labels with their values. `marked` is
/// the ID of a dot that gets a ring.
pub fn scatter_plot(
    title: &str,
    axes: [ChartAxis; 2],
    x_domain: [f64; 2],
    series: Vec<DotSeries>,
    marked: Option<usize>,
    describe: impl Fn(usize) -> (String, LabelledValues) + Send + Sync + 'static,
) -> Plot {
    let mut dots = Vec::from_iter(series.iter().flat_map(|series| &series.dots));
    dots.sort_by(|a, b| a.x.total_cmp(&b.x));
    let ids = dots.iter().map(|dot| dot.id).collect();
    let y_domain = padded_domain(dots.iter().map(|dot| dot.y));
    let marked = dots.iter().find(|dot| Some(dot.id) == marked).map(|dot| dot.item());
    let weights = || series.iter().flat_map(|series| &series.dots).map(|dot| dot.weight);
    let usual_weight =
        weights().map(|weight| weight * weight).sum::<f64>() / weights().sum::<f64>();
    let (all, quantity) = (Arc::<[DotSeries]>::from(series), axes[1].quantity);
    let layers =
        (0..all.len()).map(|index| DotLayer { all: all.clone(), index, usual_weight, quantity });
    let placed = all.clone();
    let place = Box::new(move |view: &Viewport, _: &PlotFrame| {
        let visible = placed.iter().enumerate().filter(|(index, _)| view.is_series_visible(*index));
        visible.flat_map(|(_, series)| &series.dots).map(Dot::item).collect()
    });
    let items = Items { header: axes[0].title.clone(), ids, describe: Box::new(describe), place };
    Plot::new(title, axes, x_domain, Stops::Items(items))
        .with_y_domain(y_domain)
        .with_layers(layers)
        .with_layers([SideBars { all: all.clone(), marked }])
}

struct DotLayer {
    all: Arc<[DotSeries]>,
    index: usize,
    /// That of the dot of a random item.
    usual_weight: f64,
    quantity: AxisQuantity,
}

impl Layer for DotLayer {
    fn legend_entry(&self) -> Option<LegendEntry> {
        let DotSeries { label, color, marker, .. } = &self.all[self.index];
        Some(LegendEntry {
            label: label.clone(),
            color: *color,
            symbol: LegendSymbol::Marker(*marker),
            series: Some(self.index),
        })
    }

    fn draw(&self, canvas: &mut Canvas) {
        let DotSeries { color, marker, dots, .. } = &self.all[self.index];
        let mut by_opacity = OPACITIES.map(|_| Vec::new());
        for dot in dots.iter().filter(|dot| canvas.frame.x.contains(dot.x)) {
            let level =
                (libm::log(self.usual_weight / dot.weight) / libm::log(3.0)).round() as usize;
            by_opacity[level.min(OPACITIES.len() - 1)]
                .push(canvas.frame.to_pixel_point(dot.x, dot.y));
        }
        for (points, opacity) in
            by_opacity.into_iter().zip(OPACITIES).filter(|(points, _)| !points.is_empty())
        {
            let fill = Fill::translucent(*color, opacity);
            canvas.marks.push(SceneItem::Markers {
                points,
                shape: *marker,
                radius: DOT_RADIUS_PX,
                fill,
                hollow: false,
            });
        }
    }

    fn describe(&self) -> String {
        let DotSeries { label, dots, .. } = &self.all[self.index];
        let values = || dots.iter().map(|dot| dot.y);
        let [low, high] = [values().fold(f64::INFINITY, f64::min), values().fold(0.0, f64::max)]
            .map(|it| self.quantity.format_value(it));
        format!(
            "{label}: {} dots, from {low} to {high}.",
            AxisQuantity::Count.format_value(dots.len() as f64)
        )
    }
}

/// The weights of the visible dots by their y, stacked, and the name of each series.
struct SideBars {
    all: Arc<[DotSeries]>,
    marked: Option<Item>,
}

impl SideBars {
    /// Of the bars, and of the labels.
    fn widths_px(&self, size: ChartSize, measure: MeasureText<'_>) -> [f64; 2] {
        let has_labels = size.width >= MIN_WIDTH_FOR_LABELS_PX && self.all.len() > 1;
        let labels = self.all.iter().filter(|_| has_labels);
        let widths =
            labels.map(|it| measure(&it.short_label, TextSize::Strong).ceil() + LABEL_GAP_PX);
        [(size.width / 12.0).min(90.0), widths.fold(0.0, f64::max).min(size.width / 4.5)]
    }

    /// Each has the row of its highest bar.
    fn draw_labels(&self, mut labels: Vec<(usize, &DotSeries)>, left: f64, canvas: &mut Canvas) {
        labels.sort_by_key(|(row, _)| *row);
        let width = canvas.size.width - left;
        let mut free_from = canvas.frame.plot.y;
        for (index, (row, series)) in labels.iter().enumerate() {
            let lowest =
                canvas.frame.plot.bottom() - (labels.len() - 1 - index) as f64 * LABEL_HEIGHT_PX;
            let y = (canvas.frame.plot.y + (*row as f64 + 0.5) * BAR_HEIGHT_PX)
                .min(lowest)
                .max(free_from);
            free_from = y + LABEL_HEIGHT_PX;
            let text =
                truncate_to_width(&series.short_label, TextSize::Strong, width, canvas.measure);
            let label = TextLabel::starting_at(
                PixelPoint::new(left, y),
                text,
                TextSize::Strong,
                series.color,
            );
            canvas.margins.push(SceneItem::Text(label));
        }
    }
}

impl Layer for SideBars {
    fn margins(&self, size: ChartSize, measure: MeasureText<'_>) -> PlotMargins {
        let right = self.widths_px(size, measure).iter().sum::<f64>() + LABEL_GAP_PX;
        PlotMargins { right, ..PlotMargins::default() }
    }

    fn draw(&self, canvas: &mut Canvas) {
        let (frame, view) = (canvas.frame, canvas.view);
        let row_count = (frame.plot.h / BAR_HEIGHT_PX) as usize + 1;
        let weigh = |series: &DotSeries| {
            let mut weights = vec![0.0; row_count];
            for dot in
                series.dots.iter().filter(|dot| frame.x.contains(dot.x) && frame.y.contains(dot.y))
            {
                let row = ((frame.y.to_px(dot.y) - frame.plot.y) / BAR_HEIGHT_PX) as usize;
                weights[row.min(row_count - 1)] += dot.weight;
            }
            weights
        };
        let visible =
            self.all.iter().enumerate().filter(|(index, _)| view.is_series_visible(*index));
        let weighed = Vec::from_iter(visible.map(|(_, series)| (series, weigh(series))));
        let totals =
            (0..row_count).map(|row| weighed.iter().map(|(_, weights)| weights[row]).sum::<f64>());
        let [bar_width, label_width] = self.widths_px(canvas.size, canvas.measure);
        let px_per_weight = (bar_width - MIN_BAR_WIDTH_PX) / totals.fold(1.0, f64::max);

        let left = frame.plot.right() + LABEL_GAP_PX;
        let (mut ends, mut labels) = (vec![left; row_count], Vec::new());
        for (series, weights) in &weighed {
            let filled = || (0..row_count).filter(|row| weights[*row] > 0.0);
            let bar = |row: usize| {
                let width = (weights[row] * px_per_weight).max(MIN_BAR_WIDTH_PX);
                ends[row] += width;
                Rect::new(
                    ends[row] - width,
                    frame.plot.y + row as f64 * BAR_HEIGHT_PX,
                    width,
                    BAR_HEIGHT_PX - 1.0,
                )
            };
            canvas.margins.push(SceneItem::Rects {
                rects: filled().map(bar).collect(),
                fill: Fill::solid(series.color),
            });
            labels.extend(
                filled()
                    .max_by(|a, b| weights[*a].total_cmp(&weights[*b]))
                    .map(|row| (row, *series)),
            );
        }
        if label_width > 0.0 {
            self.draw_labels(labels, left + bar_width + LABEL_GAP_PX, canvas);
        }
        canvas.marks.extend(self.marked.map(|item| item.draw_ring(frame)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::estimate_text_width;
    use crate::viewport::{ChartInput, ChartKeyboardKey, apply_input};

    /// The dots have the IDs 0 to 9, one each second. The odd ones are high.
    fn sample_plot() -> (Plot, PlotFrame) {
        let series = [(0, 10.0, 9.0), (1, 1_000.0, 1.0)].map(|(first, y, weight)| DotSeries {
            label: format!("group {first}"),
            short_label: format!("g{first}"),
            color: ColorName::for_series(first),
            marker: MarkerShape::Circle,
            dots: (first..10)
                .step_by(2)
                .map(|id| Dot { x: id as f64, y: y + id as f64, weight, id })
                .collect(),
        });
        let axes = [ChartAxis::time(0.0), ChartAxis::log("latency", AxisQuantity::Micros)];
        let describe = |id: usize| (format!("at {id}"), vec![("ID".into(), id.to_string())]);
        let plot = scatter_plot("Requests", axes, [0.0, 10.0], series.into(), None, describe)
            .selecting_area();
        let frame = plot
            .draw(&Viewport::default(), ChartSize::new(800.0, 300.0), &estimate_text_width)
            .frame;
        (plot, frame)
    }

    fn after(inputs: &[ChartInput]) -> Viewport {
        let (plot, frame) = sample_plot();
        inputs
            .iter()
            .fold(Viewport::default(), |view, input| apply_input(&view, *input, &frame, &plot))
    }

    #[test]
    fn keys_and_the_pointer_reach_a_dot_unless_it_is_hidden() {
        use ChartKeyboardKey::{Down, Right, Up};
        let (plot, frame) = sample_plot();
        let key = |key| ChartInput::Key { key, shift: false };
        let near = ChartInput::PointerMove(frame.to_pixel_point(3.05, 1_000.0));
        for (inputs, id) in [
            (&[key(Up)][..], Some(9)),
            (&[key(Up), key(Down)], Some(7)),
            (&[key(Right), key(Right)], Some(1)),
            (&[near], Some(3)),
            (&[ChartInput::ToggleSeries(1), near], None),
        ] {
            assert_eq!(plot.item_index_at_cursor(&after(inputs), &frame), id, "{inputs:?}");
        }
        assert_eq!(plot.readout(&after(&[near]), &frame).screen_reader_text(), "at 3: ID 3");
        assert_eq!(plot.data_table().rows(9, 5).collect::<Vec<_>>(), [["at 9", "9"]]);
    }

    #[test]
    fn a_drag_or_shift_selects_an_area_and_escape_clears_it() {
        let (_, frame) = sample_plot();
        let [from, to] = [(6.0, 500.0), (2.0, 1_200.0)].map(|(x, y)| frame.to_pixel_point(x, y));
        let drag =
            [ChartInput::PointerDown(from), ChartInput::PointerMove(to), ChartInput::PointerUp(to)];
        let view = after(&drag);
        assert_eq!(
            (view.area.unwrap().map(|corner| corner.map(f64::round)), view.x_range),
            ([[2.0, 500.0], [6.0, 1_200.0]], None)
        );
        let key = |key, shift| ChartInput::Key { key, shift };
        assert_eq!(
            after(&[&drag[..], &[key(ChartKeyboardKey::Escape, false)]].concat()).area,
            None
        );
        let keys = [
            key(ChartKeyboardKey::Up, false),
            key(ChartKeyboardKey::Down, true),
            key(ChartKeyboardKey::Down, true),
        ];
        assert_eq!(after(&keys).area, Some([[5.0, 1_005.0], [9.0, 1_009.0]]));
    }

    #[test]
    fn the_bars_have_the_weights_and_light_dots_are_faint() {
        let (plot, _) = sample_plot();
        let scene = plot
            .draw(&Viewport::default(), ChartSize::new(800.0, 300.0), &estimate_text_width)
            .scene;
        let width_of = |item: &SceneItem| match item {
            SceneItem::Rects { rects, .. } => Some(rects.iter().map(|rect| rect.w).sum::<f64>()),
            _ => None,
        };
        let [heavy, light] = Vec::from_iter(scene.items.iter().filter_map(width_of))[..] else {
            panic!()
        };
        assert!((heavy / light - 9.0).abs() < 0.01, "{heavy} {light}");
        let marks = scene.items.iter().flat_map(|item| {
            if let SceneItem::Clip { items, .. } = item { &items[..] } else { &[] }
        });
        let fills = marks.filter_map(|item| {
            if let SceneItem::Markers { fill, .. } = item { Some(*fill) } else { None }
        });
        assert!(
            fills.eq([(0, 0.65), (1, 0.32)].map(|(series, opacity)| Fill::translucent(
                ColorName::for_series(series),
                opacity
            )))
        );
    }
}
