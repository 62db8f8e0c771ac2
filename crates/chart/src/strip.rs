//! A strip plot with one row per operation: each client is a dot at its mean latency, in the colour
//! of its group.

use crate::axis::{self, ChartAxis, RowDataArea};
use crate::color::{ColorName, Fill};
use crate::figure::{Chart, ChartError, ChartTable, DrawnChart, check_length};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::readout::{CursorReadout, ReadoutValue};
use crate::scale::{PlotFrame, sanitize_domain};
use crate::scene::{ChartSize, MarkerShape, MeasureText, PixelPoint, Scene, SceneItem};
use crate::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

/// Between a dot and the ring around it.
const RING_GAP_PX: f64 = 2.5;
/// With less room below a dot's centre, its badge is above it.
const BADGE_ROOM_PX: f64 = 30.0;
/// From the edge of a dot to the top of its badge.
const BADGE_ABOVE_PX: f64 = 22.0;
const BADGE_BELOW_PX: f64 = 5.0;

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

/// The dot under the cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct DotAtCursor {
    /// Index of the row.
    strip: usize,
    /// Index of the client.
    client: usize,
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

/// A client's mean in one row.
#[derive(Clone, Copy)]
struct ClientValue {
    client: usize,
    value: f64,
}

/// Decides how finely the ends of the axis are rounded. It is fixed, so that the domain does not
/// change with the chart's size.
const NOMINAL_AXIS_LENGTH_PX: f64 = 300.0;
/// Largest distance between the pointer and the centre of a dot that selects it, pixels.
const HIT_RADIUS_PX: f64 = 14.0;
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

    /// The dot nearest to the cursor, if it is near enough.
    fn dot_at_cursor(&self, view: &Viewport, frame: &PlotFrame) -> Option<DotAtCursor> {
        let c = view.cursor?;
        let row = (c.y?.floor() as usize).min(self.strips.len().checked_sub(1)?);
        let at = frame.to_pixel_point(c.x, c.y?);
        let distance = |p: &PixelPoint| (p.x - at.x).hypot(p.y - at.y);
        let RowDots { dots, .. } = self.layout_dots(row, view, frame);
        let (client, p) = dots
            .iter()
            .enumerate()
            .filter(|(_, p)| p.is_drawable())
            .min_by(|(_, a), (_, b)| distance(a).total_cmp(&distance(b)))?;
        (distance(p) <= HIT_RADIUS_PX).then_some(DotAtCursor { strip: row, client })
    }

    /// The clients in a row with their values, in ascending order.
    fn clients_sorted_by_value(&self, row: usize, view: &Viewport) -> Vec<ClientValue> {
        let Some(strip) = self.strips.get(row) else { return Vec::new() };
        let mut visible = Vec::new();
        for (client, &value) in strip.means.iter().enumerate() {
            if self.x_axis.kind.can_show(value)
                && view.is_series_visible(self.clients[client].group)
            {
                visible.push(ClientValue { client, value });
            }
        }
        visible.sort_by(|a, b| a.value.total_cmp(&b.value));
        visible
    }

    /// Draws a ring around the client's dot in every row, and labels the dot under the cursor.
    fn highlight_client(
        &self,
        hit: DotAtCursor,
        view: &Viewport,
        frame: &PlotFrame,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> Vec<SceneItem> {
        let client = &self.clients[hit.client];
        let mut items = Vec::new();
        for (row, strip) in self.strips.iter().enumerate() {
            let RowDots { dots, radius } = self.layout_dots(row, view, frame);
            let Some(&dot) = dots.get(hit.client) else { continue };
            if !(dot.is_drawable() && frame.plot.contains(dot)) {
                continue;
            }
            let color = if row == hit.strip { ColorName::Text } else { ColorName::Muted };
            items.push(SceneItem::Markers {
                points: vec![dot],
                shape: self.groups[client.group].marker,
                radius: radius + RING_GAP_PX,
                fill: Fill::solid(color),
                hollow: true,
            });
            if row == hit.strip {
                let value = self.x_axis.quantity.format_value(strip.means[hit.client]);
                let text = format!("{} {value}", client.label);
                let is_near_bottom = dot.y + BADGE_ROOM_PX > size.height;
                let top = if is_near_bottom {
                    dot.y - radius - BADGE_ABOVE_PX
                } else {
                    dot.y + radius + BADGE_BELOW_PX
                };
                let position = PixelPoint::new(dot.x, top);
                axis::draw_label_badge(position, &text, size, measure, &mut items);
            }
        }
        items
    }
}

impl CursorNavigation for StripChart {
    fn x_domain(&self) -> [f64; 2] {
        let all = self
            .strips
            .iter()
            .flat_map(|s| s.means.iter().copied())
            .filter(|v| self.x_axis.kind.can_show(*v));
        let (lo, hi) =
            all.fold((f64::INFINITY, f64::NEG_INFINITY), |(a, b), v| (a.min(v), b.max(v)));
        let d = if lo <= hi { [lo, hi] } else { [1.0, 10.0] };
        let d =
            self.x_axis.nice_domain(sanitize_domain(self.x_axis.kind, d), NOMINAL_AXIS_LENGTH_PX);
        sanitize_domain(self.x_axis.kind, d)
    }

    fn step_cursor(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        let rows = self.strips.len();
        let hit = self.dot_at_cursor(view, frame);
        let row = hit.map_or(0, |h| h.strip);
        let row = match step {
            CursorStep::Up => row.saturating_sub(1),
            CursorStep::Down if hit.is_some() => (row + 1).min(rows.checked_sub(1)?),
            _ => row,
        };
        let sorted = self.clients_sorted_by_value(row, view);
        let last = sorted.len().checked_sub(1)?;
        let at = hit
            .and_then(|h| sorted.iter().position(|dot| dot.client == h.client && row == h.strip));
        let i = match (step, at) {
            (CursorStep::Last, _) => last,
            (CursorStep::First, _) => 0,
            (CursorStep::Previous, Some(i)) => i.saturating_sub(1),
            (CursorStep::Next, Some(i)) => (i + 1).min(last),
            // In another row, goes to the dot with the nearest value.
            (_, _) => {
                let x = view.cursor.map_or(sorted[0].value, |cursor| cursor.x);
                let distance = |index: &usize| (sorted[*index].value - x).abs();
                (0..=last).min_by(|a, b| distance(a).total_cmp(&distance(b)))?
            }
        };
        let ClientValue { client, value: x } = sorted[i];
        let RowDots { dots, .. } = self.layout_dots(row, view, frame);
        let p = dots.get(client)?;
        Some(ChartCursor { x, y: Some(frame.y.to_value(p.y)) })
    }
}

impl Chart for StripChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        let mut out =
            format!("{}: one dot for each of {} clients.", self.title, self.clients.len());
        let q = self.x_axis.quantity;
        for (row, s) in self.strips.iter().enumerate() {
            let v = self.clients_sorted_by_value(row, &Viewport::default());
            let (Some(first), Some(last)) = (v.first(), v.last()) else { continue };
            let middle = v[v.len() / 2].value;
            let lo = q.format_value(first.value);
            let mid = q.format_value(middle);
            let hi = q.format_value(last.value);
            out += &format!(" {}: {lo} to {hi}, middle {mid}.", s.label);
        }
        out
    }

    fn legend(&self) -> Vec<LegendEntry> {
        let entry = |(i, g): (usize, &StripClientGroup)| LegendEntry {
            label: g.label.clone(),
            color: g.color,
            symbol: LegendSymbol::Marker(g.marker),
            series: Some(i),
        };
        self.groups.iter().enumerate().map(entry).collect()
    }

    fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let names: Vec<&str> = self.strips.iter().map(|s| s.label.as_str()).collect();
        let rows = axis::layout_rows(
            size,
            &self.x_axis,
            view.visible_domain(self.x_domain()),
            &names,
            0.0,
            true,
            measure,
        );
        let frame = rows.frame;
        let mut data = Vec::new();
        for row in 0..self.strips.len() {
            let RowDots { dots, radius } = self.layout_dots(row, view, &frame);
            for (g, group) in self.groups.iter().enumerate() {
                let points: Vec<PixelPoint> = (dots.iter().zip(&self.clients))
                    .filter(|(dot, client)| client.group == g && dot.is_drawable())
                    .map(|(dot, _)| *dot)
                    .collect();
                if points.is_empty() {
                    continue;
                }
                data.push(SceneItem::Markers {
                    points,
                    shape: group.marker,
                    radius: radius * DRAWN_RADIUS_SHARE,
                    fill: Fill::translucent(group.color, 0.85),
                    hollow: false,
                });
            }
        }
        let mut scene = Scene::new(size);
        scene.items = rows.items;
        scene.items.push(SceneItem::Clip { rect: axis::data_clip_rect(&frame, view), items: data });
        DrawnChart { scene, frame }
    }

    fn draw_overlay(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> Scene {
        let mut scene = Scene::new(size);
        axis::draw_selection(view, frame, &mut scene.items);
        if let Some(hit) = self.dot_at_cursor(view, frame) {
            scene.items.extend(self.highlight_client(hit, view, frame, size, measure));
        } else if let Some(cursor) = view.cursor {
            let label = self.x_axis.quantity.format_value(cursor.x);
            axis::draw_crosshair(view, frame, &label, size, measure, &mut scene.items);
        }
        scene
    }

    fn readout(&self, view: &Viewport, frame: &PlotFrame) -> CursorReadout {
        let Some(hit) = self.dot_at_cursor(view, frame) else { return CursorReadout::default() };
        let client = &self.clients[hit.client];
        let reading = |s: &StripRow| ReadoutValue {
            series: None,
            label: s.label.clone(),
            value: self.x_axis.quantity.format_value(s.means[hit.client]),
        };
        let mut values = vec![reading(&self.strips[hit.strip])];
        values.extend(
            self.strips
                .iter()
                .enumerate()
                .filter(|(i, _)| *i != hit.strip)
                .map(|(_, s)| reading(s)),
        );
        CursorReadout {
            position_label: format!("{} ({})", client.label, self.groups[client.group].label),
            values,
        }
    }

    fn data_table(&self) -> ChartTable<'_> {
        let mut headers = vec!["client".to_owned(), "group".to_owned()];
        headers.extend(self.strips.iter().map(|s| s.label.clone()));
        ChartTable::new(headers, self.clients.len(), |i| {
            let e = &self.clients[i];
            let mut row = vec![e.label.clone(), self.groups[e.group].label.clone()];
            row.extend(self.strips.iter().map(|s| self.x_axis.quantity.format_value(s.means[i])));
            row
        })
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
    use crate::scene::estimate_text_width;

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
        c.draw(view, ChartSize::new(800.0, 300.0), &estimate_text_width).frame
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
                assert_eq!(
                    c.dot_at_cursor(&view, &frame),
                    Some(DotAtCursor { strip: row, client })
                );
            }
        }
        view.cursor = Some(ChartCursor { x: frame.x.to_value(frame.plot.x + 1.0), y: Some(0.01) });
        assert_eq!(c.dot_at_cursor(&view, &frame), None);
    }

    #[test]
    fn arrows_visit_all_dots_of_a_row_by_value() {
        let c = sample_chart();
        let mut view = Viewport::default();
        let frame = drawn_frame(&c, &view);
        let mut seen = Vec::new();
        for _ in 0..50 {
            view.cursor = c.step_cursor(&view, &frame, CursorStep::Next);
            seen.push(c.dot_at_cursor(&view, &frame).unwrap().client);
        }
        let values: Vec<f64> = seen.iter().map(|e| c.strips[0].means[*e]).collect();
        assert!(values.windows(2).all(|w| w[0] <= w[1]), "{values:?}");
        seen.sort_unstable();
        seen.dedup();
        assert_eq!(seen.len(), 50);
        view.cursor = c.step_cursor(&view, &frame, CursorStep::Down);
        assert_eq!(c.dot_at_cursor(&view, &frame).unwrap().strip, 1);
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
        assert_eq!(
            (c.dot_at_cursor(&view, &frame), c.step_cursor(&view, &frame, CursorStep::Down)),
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
