//! A strip plot with one row per operation: each client is a dot at its mean latency, in the colour
//! of its group.

use std::sync::Arc;

use crate::axis::{ChartAxis, RowDataArea};
use crate::color::{ColorName, Fill};
use crate::figure::{ChartError, check_length};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::plot::{Canvas, Item, Items, LabelledValues, Layer, Layout, Plot, Stops};
use crate::scale::{PlotFrame, sanitize_domain};
use crate::scene::{MarkerShape, PixelPoint, SceneItem};
use crate::viewport::Viewport;

/// A group of clients, for example those of one node. Groups are the chart's series.
#[derive(Clone, Debug, PartialEq)]
pub struct StripClientGroup {
    pub label: String,
    pub color: ColorName,
    pub marker: MarkerShape,
}

/// One row: the mean of each client for one operation.
#[derive(Clone, Debug, PartialEq)]
pub struct StripRow {
    /// Name of the operation.
    pub label: String,
    /// One value for each client, in the unit of the axis. NaN if the client did not use the
    /// operation.
    pub means: Vec<f64>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct StripClient {
    pub label: String,
    /// The index of its group.
    pub group: usize,
}

#[derive(Clone, Debug)]
pub struct StripChart {
    title: String,
    x_axis: ChartAxis,
    groups: Vec<StripClientGroup>,
    clients: Vec<StripClient>,
    strips: Vec<StripRow>,
}

struct RowDots {
    /// The centre of each client's dot. A break if the client has no value or is hidden.
    dots: Vec<PixelPoint>,
    radius: f64,
}

/// Decides how finely the ends of the axis are rounded. It is fixed, so that the domain does not
/// change with the chart's size.
const NOMINAL_AXIS_LENGTH_PX: f64 = 300.0;
/// Between the outermost dots and the edges of their row.
const ROW_PADDING_PX: f64 = 2.0;
/// Dots are drawn smaller than they are laid out, so that neighbours don't touch.
const DRAWN_RADIUS_SHARE: f64 = 0.88;

impl StripChart {
    /// A chart of these strips. `axis` may be linear or logarithmic.
    ///
    /// # Errors
    /// A strip does not have one value for each client, or a client's group does not exist.
    pub fn new(
        title: &str,
        axis: ChartAxis,
        groups: Vec<StripClientGroup>,
        clients: Vec<StripClient>,
        strips: Vec<StripRow>,
    ) -> Result<Self, ChartError> {
        for s in &strips {
            check_length(&s.label, s.means.len(), clients.len())?;
        }
        if let Some(e) = clients.iter().find(|e| e.group >= groups.len()) {
            let subject = format!("{} (group)", e.label);
            return Err(ChartError::InvalidValue {
                subject,
                needed: "the number of a group",
                value: e.group as f64,
            });
        }
        let title = title.to_owned();
        Ok(Self { title, x_axis: axis, groups, clients, strips })
    }

    fn layout_dots(&self, row: usize, view: &Viewport, frame: &PlotFrame) -> RowDots {
        let RowDataArea { middle, height_px: height } = RowDataArea::from_frame(frame);
        let radius = dot_radius(self.clients.len(), frame.plot.w, height);
        let xs: Vec<f64> = self.strips[row]
            .means
            .iter()
            .zip(&self.clients)
            .map(|(v, e)| {
                if self.x_axis.kind.can_show(*v) && view.is_series_visible(e.group) {
                    frame.x.to_px(*v)
                } else {
                    f64::NAN
                }
            })
            .collect();
        let y = frame.y.to_px(row as f64 + middle);
        let offsets = beeswarm_offsets(&xs, radius, height / 2.0 - ROW_PADDING_PX);
        let dots = xs.iter().zip(offsets).map(|(x, offset)| PixelPoint::new(*x, y + offset));
        RowDots { dots: dots.collect(), radius }
    }

    fn place_items(&self, view: &Viewport, frame: &PlotFrame) -> Vec<Item> {
        let of_row = |(row, strip): (usize, &StripRow)| {
            let dots = self.layout_dots(row, view, frame).dots.into_iter().enumerate();
            Vec::from_iter(dots.filter(|(_, dot)| dot.is_drawable()).map(|(client, dot)| Item {
                row,
                ..Item::dot(client, strip.means[client], frame.y.to_value(dot.y))
            }))
        };
        self.strips.iter().enumerate().flat_map(of_row).collect()
    }

    fn describe_client(&self, index: usize) -> (String, LabelledValues) {
        let client = &self.clients[index];
        let value =
            |it: &StripRow| (it.label.clone(), self.x_axis.quantity.format_value(it.means[index]));
        let name = format!("{} ({})", client.label, self.groups[client.group].label);
        (name, self.strips.iter().map(value).collect())
    }

    /// Those that the axis can show, in ascending order.
    fn sorted_means(&self, strips: &[StripRow]) -> Vec<f64> {
        let means = strips.iter().flat_map(|strip| strip.means.iter().copied());
        let mut means = Vec::from_iter(means.filter(|mean| self.x_axis.kind.can_show(*mean)));
        means.sort_by(f64::total_cmp);
        means
    }
}

impl From<StripChart> for Plot {
    fn from(chart: StripChart) -> Plot {
        let (axis, means) = (chart.x_axis.clone(), chart.sorted_means(&chart.strips));
        let ends = means.first().zip(means.last()).map_or([1.0, 10.0], |(low, high)| [*low, *high]);
        let x_domain = axis.nice_domain(sanitize_domain(axis.kind, ends), NOMINAL_AXIS_LENGTH_PX);
        let names = chart.strips.iter().map(|strip| strip.label.clone()).collect();
        let layout = Layout::Rows { names, min_width_for_names_beside_px: 0.0 };
        let chart = Arc::new(chart);
        let (described, placed) = (chart.clone(), chart.clone());
        let items = Items {
            header: "client".into(),
            ids: (0..chart.clients.len()).collect(),
            describe: Box::new(move |client| described.describe_client(client)),
            place: Box::new(move |view, frame| placed.place_items(view, frame)),
        };
        let mut plot = Plot::with_layout(&chart.title, axis, x_domain, layout, Stops::Items(items));
        plot.introduction =
            format!("{}: one dot for each of {} clients.", chart.title, chart.clients.len());
        let entries = chart.groups.iter().enumerate().map(|(index, group)| LegendEntry {
            label: group.label.clone(),
            color: group.color,
            symbol: LegendSymbol::Marker(group.marker),
            series: Some(index),
        });
        let rows = (0..chart.strips.len()).map(|row| RowLayer { chart: chart.clone(), row });
        plot.with_keys(entries).with_layers(rows)
    }
}

struct RowLayer {
    chart: Arc<StripChart>,
    row: usize,
}

impl Layer for RowLayer {
    fn draw(&self, canvas: &mut Canvas) {
        let RowDots { dots, radius } = self.chart.layout_dots(self.row, canvas.view, canvas.frame);
        for (index, group) in self.chart.groups.iter().enumerate() {
            let own = dots.iter().zip(&self.chart.clients);
            let own = own.filter(|(dot, client)| client.group == index && dot.is_drawable());
            let points = Vec::from_iter(own.map(|(dot, _)| *dot));
            canvas.marks.extend((!points.is_empty()).then(|| SceneItem::Markers {
                points,
                shape: group.marker,
                radius: radius * DRAWN_RADIUS_SHARE,
                fill: Fill::translucent(group.color, 0.85),
                hollow: false,
            }));
        }
    }

    fn describe(&self) -> String {
        let means = self.chart.sorted_means(&self.chart.strips[self.row..=self.row]);
        let Some(last) = means.len().checked_sub(1) else { return String::new() };
        let [low, middle, high] = [0, means.len() / 2, last]
            .map(|index| self.chart.x_axis.quantity.format_value(means[index]));
        format!("{}: {low} to {high}, middle {middle}.", self.chart.strips[self.row].label)
    }
}

/// Number of previous dots that are checked for overlaps. It limits the work if thousands share a
/// pixel.
const MAX_OVERLAP_CHECKS: usize = 256;

/// Beeswarm layout: places dots with similar values side by side, so that their number is visible.
/// The result is deterministic.
///
/// Vertical offsets, within `±half_height`, for dots of this `radius` at the positions `xs`
/// (pixels, in any order).
///
/// Dots are placed in ascending order, as near to the centre line as the earlier ones allow (a
/// beeswarm, Eklund). If no space is left, dots overlap, and are spread evenly by their index.
/// Nothing is random.
fn beeswarm_offsets(xs: &[f64], radius: f64, half_height: f64) -> Vec<f64> {
    let mut order: Vec<usize> = (0..xs.len()).filter(|i| xs[*i].is_finite()).collect();
    order.sort_by(|a, b| xs[*a].total_cmp(&xs[*b]));
    let mut out = vec![0.0; xs.len()];
    let diameter = radius * 2.0;
    let max_offset = (half_height - radius).max(0.0);
    let step = radius.max(0.5);
    let max_steps = (max_offset / step).floor() as i32;
    let mut placed: Vec<(f64, f64)> = Vec::with_capacity(order.len());
    for (n, &i) in order.iter().enumerate() {
        let x = xs[i];
        let overlaps = |y: f64| {
            placed
                .iter()
                .rev()
                .take(MAX_OVERLAP_CHECKS)
                .take_while(|(px, _)| x - px < diameter)
                .any(|(px, py)| (x - px).powi(2) + (y - py).powi(2) < diameter * diameter * 0.98)
        };
        let candidates = (0..=2 * max_steps).map(|k| {
            let offset = f64::from((k + 1) / 2) * step;
            if k % 2 == 0 { offset } else { -offset }
        });
        // The golden ratio spreads any number of dots evenly.
        let spread = || ((n as f64 * 0.618_033_988_749_895).fract() * 2.0 - 1.0) * max_offset;
        let y = candidates.into_iter().find(|y| !overlaps(*y)).unwrap_or_else(spread);
        placed.push((x, y));
        out[i] = y;
    }
    out
}

/// A radius, from 2 to 4.5, at which `n` dots over `length` pixels are likely to fit into `height`
/// pixels.
fn dot_radius(dot_count: usize, length: f64, height: f64) -> f64 {
    // Assumes that most dots are within a tenth of the axis.
    (0.1 * length * height / (4.0 * dot_count.max(1) as f64))
        .sqrt()
        .clamp(2.0, 4.5)
        .min(height / 2.0)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::number::AxisQuantity;
    use crate::scene::{ChartSize, estimate_text_width};
    use crate::viewport::{ChartCursor, CursorNavigation, CursorStep};

    fn sample_chart() -> StripChart {
        let groups = ["n1", "n2"]
            .map(|l| StripClientGroup {
                label: l.into(),
                color: ColorName::for_series(0),
                marker: MarkerShape::Circle,
            })
            .to_vec();
        let clients: Vec<_> = (0..50)
            .map(|i| StripClient { label: format!("e{i}"), group: usize::from(i % 3 == 0) })
            .collect();
        let means = |fast: f64| {
            (0..50)
                .map(|i| if i % 3 == 0 { fast } else { fast * 8.0 } * (1.0 + f64::from(i) / 500.0))
                .collect()
        };
        let strip = |l: &str, fast| StripRow { label: l.into(), means: means(fast) };
        let strips = vec![strip("get", 1e3), strip("set", 5e3)];
        let axis = ChartAxis::log("mean service time", AxisQuantity::Micros);
        StripChart::new("Clients", axis, groups, clients, strips).unwrap()
    }

    fn drawn_frame(c: &StripChart, view: &Viewport) -> PlotFrame {
        Plot::from(c.clone()).draw(view, ChartSize::new(800.0, 300.0), &estimate_text_width).frame
    }

    #[test]
    fn hit_test_finds_each_dot_at_its_position() {
        let c = sample_chart();
        let mut view = Viewport::default();
        let frame = drawn_frame(&c, &view);
        for row in 0..2 {
            let RowDots { dots, radius } = c.layout_dots(row, &view, &frame);
            assert!(radius >= 2.0);
            for (client, p) in dots.iter().enumerate() {
                view.cursor =
                    Some(ChartCursor { x: frame.x.to_value(p.x), y: Some(frame.y.to_value(p.y)) });
                assert_eq!(Plot::from(c.clone()).item_index_at_cursor(&view, &frame), Some(client));
            }
        }
        view.cursor = Some(ChartCursor { x: frame.x.to_value(frame.plot.x + 1.0), y: Some(0.01) });
        assert_eq!(Plot::from(c).item_index_at_cursor(&view, &frame), None);
    }

    #[test]
    fn arrows_visit_all_dots_of_a_row_by_value() {
        let c = sample_chart();
        let mut view = Viewport::default();
        let frame = drawn_frame(&c, &view);
        let (plot, mut seen) = (Plot::from(c.clone()), Vec::new());
        for _ in 0..50 {
            view.cursor = plot.step_cursor(&view, &frame, CursorStep::Next);
            seen.push(plot.item_index_at_cursor(&view, &frame).unwrap());
        }
        let values: Vec<f64> = seen.iter().map(|e| c.strips[0].means[*e]).collect();
        assert!(values.windows(2).all(|w| w[0] <= w[1]), "{values:?}");
        seen.sort_unstable();
        seen.dedup();
        assert_eq!(seen.len(), 50);
        view.cursor = plot.step_cursor(&view, &frame, CursorStep::Down);
        assert_eq!(view.cursor.unwrap().y.unwrap().floor(), 1.0);
    }

    #[test]
    fn a_hidden_group_is_neither_drawn_nor_hit() {
        let c = sample_chart();
        let view = Viewport { hidden_series: [0].into(), ..Viewport::default() };
        let frame = drawn_frame(&c, &view);
        let RowDots { dots, .. } = c.layout_dots(0, &view, &frame);
        assert_eq!(dots.iter().filter(|p| p.is_drawable()).count(), 17);
    }

    #[test]
    fn rejects_unknown_group_index() {
        let e = vec![StripClient { label: "e".into(), group: 0 }];
        let axis = ChartAxis::log("", AxisQuantity::Micros);
        assert!(StripChart::new("", axis, vec![], e, vec![]).is_err());
    }

    #[test]
    fn empty_chart_does_not_panic() {
        let axis = ChartAxis::log("", AxisQuantity::Micros);
        let c = StripChart::new("", axis, vec![], vec![], vec![]).unwrap();
        let view =
            Viewport { cursor: Some(ChartCursor { x: 2.0, y: Some(0.5) }), ..Viewport::default() };
        let frame = drawn_frame(&c, &view);
        let plot = Plot::from(c);
        assert_eq!(
            (
                plot.item_index_at_cursor(&view, &frame),
                plot.step_cursor(&view, &frame, CursorStep::Down)
            ),
            (None, None)
        );
    }

    #[test]
    fn dots_with_equal_values_stack_vertically() {
        let y = beeswarm_offsets(&[10.0; 5], 3.0, 50.0);
        for (i, a) in y.iter().enumerate() {
            assert!(y[..i].iter().all(|b| (a - b).abs() >= 5.9), "{y:?}");
        }
    }

    #[test]
    fn a_dot_without_a_value_is_left_in_the_middle() {
        assert_eq!(beeswarm_offsets(&[f64::NAN, 1.0], 3.0, 50.0), [0.0, 0.0]);
        assert!(beeswarm_offsets(&[], 3.0, 50.0).is_empty());
    }

    proptest! {
        #[test]
        fn dots_stay_in_their_row_and_do_not_touch_where_there_is_room(
            along in prop::collection::vec(0.0..400.0f64, 1..60),
        ) {
            let y = beeswarm_offsets(&along, 3.0, 200.0);
            for i in 0..y.len() {
                prop_assert!(y[i].abs() <= 197.0);
                for j in 0..i {
                    let d = (along[i] - along[j]).hypot(y[i] - y[j]);
                    prop_assert!(d >= 5.9, "{d}");
                }
            }
            prop_assert_eq!(&y, &beeswarm_offsets(&along, 3.0, 200.0));
        }

        #[test]
        fn overcrowded_dots_stay_in_their_row(n in 1usize..2000) {
            prop_assert!(beeswarm_offsets(&vec![5.0; n], 3.0, 20.0).iter().all(|y| y.abs() <= 17.0 + 1e-9));
        }
    }
}
