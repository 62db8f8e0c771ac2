//! One column for each run, with a dot for each client. The dots of a group stand side by side above
//! its label.

use crate::axis::{self, ChartAxis, PlotMargins};
use crate::color::{ColorName, Fill};
use crate::number::AxisQuantity;
use crate::plot::{Canvas, Layer, Plot};
use crate::scale::{PlotFrame, ScaleKind, sanitize_domain};
use crate::scene::{
    ChartSize, MarkerShape, MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextAnchor,
    TextBaseline, TextLabel, TextSize,
};
use crate::truncation::{drop_common_start, truncate_to_width};

const MAX_DOT_PITCH_PX: f64 = 10.5;
/// Closer dots overlap.
const MIN_DOT_RADIUS_PX: f64 = 1.5;
const RADIUS_SHARE_OF_PITCH: f64 = 0.41;
/// The rest of a column's width is left for the lines between groups.
const FILLED_SHARE_OF_COLUMN: f64 = 0.8;
const GAP_PX: f64 = 4.0;
const LINK_SEGMENTS: u8 = 16;

#[derive(Clone, Debug)]
pub struct DotGroup {
    pub label: String,
    /// Positive and finite, and at least one.
    pub values: Vec<f64>,
}

#[derive(Clone, Debug)]
pub struct DotColumn {
    pub name: String,
    pub color: ColorName,
    pub marker: MarkerShape,
    pub groups: Vec<DotGroup>,
}

#[derive(Clone, Debug)]
pub struct DotChart {
    pub title: String,
    pub y_axis: ChartAxis,
    pub columns: Vec<DotColumn>,
}

fn range_of<'a>(values: impl Iterator<Item = &'a f64>) -> [f64; 2] {
    values.fold([f64::INFINITY, 0.0], |[low, high], value| [low.min(*value), high.max(*value)])
}

impl DotChart {
    fn groups(&self) -> impl Iterator<Item = (&DotColumn, &DotGroup)> {
        self.columns
            .iter()
            .flat_map(|column| column.groups.iter().map(move |group| (column, group)))
    }

    fn describe_range(&self, group: &DotGroup) -> String {
        self.y_axis.format_range(range_of(group.values.iter()))
    }

    fn draw_axes(&self, size: ChartSize, measure: MeasureText<'_>) -> (PlotFrame, Vec<SceneItem>) {
        // A name without a tick leaves the axis unlabelled.
        let x_axis = ChartAxis {
            tick_names: vec![String::new()],
            ..ChartAxis::linear("", AxisQuantity::Plain)
        };
        let margins = PlotMargins::default();
        let [low, high] = range_of(self.groups().flat_map(|(_, group)| &group.values));
        let low = if self.y_axis.kind == ScaleKind::Log { low } else { 0.0 };
        let height = axis::plot_height(size, &x_axis, &self.y_axis, margins);
        let domain =
            self.y_axis.nice_domain(sanitize_domain(self.y_axis.kind, [low, high]), height);
        axis::layout_xy_axes(
            size,
            &x_axis,
            [0.0, self.columns.len().max(1) as f64],
            &self.y_axis,
            domain,
            margins,
            measure,
        )
    }

    /// Returns the area of each group, by column.
    fn draw_dots(&self, frame: &PlotFrame, items: &mut Vec<SceneItem>) -> Vec<Vec<Rect>> {
        let largest = self.groups().map(|(_, group)| group.values.len()).max().unwrap_or(1);
        let width = FILLED_SHARE_OF_COLUMN * frame.plot.w / self.columns.len() as f64;
        let pitch = (width / largest as f64).min(MAX_DOT_PITCH_PX);
        let radius = (RADIUS_SHARE_OF_PITCH * pitch).max(MIN_DOT_RADIUS_PX);
        let mut areas = vec![Vec::new(); self.columns.len()];
        for (index, column) in self.columns.iter().enumerate() {
            for group in &column.groups {
                let length = pitch * (group.values.len() as f64 - 1.0);
                let left = frame.x.to_px(index as f64 + 0.5) - length / 2.0;
                let points = group.values.iter().enumerate().map(|(dot, value)| {
                    PixelPoint::new(left + pitch * dot as f64, frame.y.to_px(*value))
                });
                items.push(SceneItem::Markers {
                    points: points.collect(),
                    shape: column.marker,
                    radius,
                    fill: Fill::solid(column.color),
                    hollow: false,
                });
                let [bottom, top] = range_of(group.values.iter()).map(|value| frame.y.to_px(value));
                areas[index].push(Rect::from_corners(
                    left - radius,
                    top - radius,
                    left + length + radius,
                    bottom + radius,
                ));
            }
        }
        areas
    }

    /// A label takes the first free place around its dots. Without one, only the table has it.
    fn draw_group_labels(
        &self,
        areas: &[Rect],
        plot: Rect,
        measure: MeasureText<'_>,
        items: &mut Vec<SceneItem>,
    ) {
        let mut taken = areas.to_vec();
        let height = TextSize::Small.font_size_px();
        for ((_, group), area) in self.groups().zip(areas) {
            let width = measure(&group.label, TextSize::Small);
            let centred = (area.x + (area.w - width) / 2.0).min(plot.right() - width).max(plot.x);
            let beside = area.y + (area.h - height) / 2.0;
            let mut corners = [
                (centred, area.bottom() + GAP_PX),
                (centred, area.y - GAP_PX - height),
                (area.right() + GAP_PX, beside),
                (area.x - GAP_PX - width, beside),
            ];
            // Between many groups, a label could be taken for its neighbour's.
            if self.columns.iter().any(|column| column.groups.len() > 3) {
                corners.rotate_left(2);
                // The curves leave the first column to the right.
                if area.x < plot.x + plot.w / self.columns.len() as f64 {
                    corners.swap(0, 1);
                }
            }
            let is_free = |place: &Rect| {
                let is_inside = place.x >= plot.x
                    && place.right() <= plot.right() + 1.0
                    && place.y >= 0.0
                    && place.bottom() <= plot.bottom() + GAP_PX;
                is_inside && taken.iter().all(|other| !place.overlaps(*other))
            };
            let Some(place) =
                corners.map(|(x, y)| Rect::new(x, y, width, height)).into_iter().find(is_free)
            else {
                continue;
            };
            let start = PixelPoint::new(place.x, place.y + height / 2.0);
            items.push(SceneItem::Text(TextLabel::starting_at(
                start,
                group.label.clone(),
                TextSize::Small,
                ColorName::Muted,
            )));
            taken.push(place);
        }
    }

    /// A long name takes the room that the others leave.
    fn draw_names(
        &self,
        frame: &PlotFrame,
        size: ChartSize,
        measure: MeasureText<'_>,
        items: &mut Vec<SceneItem>,
    ) {
        let width_of = |names: &[&str]| -> f64 {
            names.iter().map(|name| measure(name, TextSize::Strong) + 2.0 * GAP_PX).sum()
        };
        let names = self.columns.iter().map(|column| column.name.as_str()).collect();
        let names = drop_common_start(names, |names| width_of(names) <= size.width);
        let width_from = |index: usize| width_of(&names[index..]);
        let mut free_from = 0.0;
        for (index, column) in self.columns.iter().enumerate() {
            let is_last = index + 1 == self.columns.len();
            let free_to = if is_last || width_from(0) <= size.width {
                size.width - width_from(index + 1)
            } else {
                frame.x.to_px(index as f64 + 1.0)
            };
            let text =
                truncate_to_width(names[index], TextSize::Strong, free_to - free_from, measure);
            let half = measure(&text, TextSize::Strong) / 2.0;
            let x = frame.x.to_px(index as f64 + 0.5).min(free_to - half).max(free_from + half);
            let position = PixelPoint::new(x, frame.plot.bottom() + 2.0 * GAP_PX);
            items.push(SceneItem::Text(TextLabel {
                position,
                text,
                anchor: TextAnchor::Middle,
                baseline: TextBaseline::Top,
                size: TextSize::Strong,
                color: column.color,
            }));
            free_from = x + half + GAP_PX;
        }
    }
}

/// A curve from one group to another that has the same clients.
fn draw_link(from: Rect, to: Rect) -> SceneItem {
    let start = PixelPoint::new(from.right() + GAP_PX, from.y + from.h / 2.0);
    let end = PixelPoint::new(to.x - GAP_PX, to.y + to.h / 2.0);
    let point = |step: u8| {
        let along = f64::from(step) / f64::from(LINK_SEGMENTS);
        let eased = along * along * (3.0 - 2.0 * along);
        PixelPoint::new(start.x + along * (end.x - start.x), start.y + eased * (end.y - start.y))
    };
    SceneItem::Path {
        points: (0..=LINK_SEGMENTS).map(point).collect(),
        stroke: Stroke::solid(ColorName::Axis, 1.25),
    }
}

impl From<DotChart> for Plot {
    fn from(chart: DotChart) -> Plot {
        let rows = chart.groups().map(|(column, group)| {
            vec![column.name.clone(), group.label.clone(), chart.describe_range(group)]
        });
        let headers = ["run", "clients", &chart.y_axis.title];
        Plot::diagram(&chart.title, &headers, rows.collect()).with_layers([chart])
    }
}

impl Layer for DotChart {
    fn describe(&self) -> String {
        let groups = self.groups().map(|(column, group)| {
            format!("{}, {}: {}.", column.name, group.label, self.describe_range(group))
        });
        Vec::from_iter(groups).join(" ")
    }

    fn draw(&self, canvas: &mut Canvas) {
        let Canvas { size, measure, .. } = *canvas;
        let (frame, mut items) = self.draw_axes(size, measure);
        let areas = self.draw_dots(&frame, &mut items);
        // If one of two columns has a single group, that has the clients of all the other's.
        if let [before, after] = &areas[..]
            && before.len().min(after.len()) == 1
        {
            items.extend(
                before.iter().flat_map(|from| after.iter().map(|to| draw_link(*from, *to))),
            );
        }
        self.draw_group_labels(&areas.concat(), frame.plot, measure, &mut items);
        self.draw_names(&frame, size, measure, &mut items);
        canvas.margins.extend(items);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::estimate_text_width;
    use crate::viewport::Viewport;

    #[test]
    fn a_thousand_clients_in_five_groups_have_their_dots_and_labels_that_do_not_touch() {
        let group = |count: usize, ms: f64| DotGroup {
            label: format!("{count} on n1"),
            values: vec![1e3 * ms; count],
        };
        let column = |name: &str, groups| DotColumn {
            name: name.into(),
            color: ColorName::Text,
            marker: MarkerShape::Circle,
            groups,
        };
        let chart = DotChart {
            title: "Reads".into(),
            y_axis: ChartAxis::log("latency", AxisQuantity::Micros),
            columns: vec![
                column(
                    "not sticky",
                    [5.0, 15.0, 40.0, 120.0, 400.0].map(|ms| group(200, ms)).into(),
                ),
                column("sticky", vec![group(1_000, 400.0)]),
            ],
        };
        let scene = Plot::from(chart)
            .draw(&Viewport::default(), ChartSize::new(340.0, 172.0), &estimate_text_width)
            .scene;
        let dots = scene.items.iter().map(|item| {
            if let SceneItem::Markers { points, .. } = item { points.len() } else { 0 }
        });
        assert_eq!(dots.sum::<usize>(), 2_000);
        let labels = scene.labels();
        assert_eq!(labels.iter().filter(|label| label.text.ends_with("on n1")).count(), 6);
        for (index, label) in labels.iter().enumerate() {
            let bounds = label.bounds(&estimate_text_width);
            assert!(
                labels[..index]
                    .iter()
                    .all(|other| !other.bounds(&estimate_text_width).overlaps(bounds)),
                "{label:?}"
            );
        }
    }
}
