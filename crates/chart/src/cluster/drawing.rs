//! Draws the picture of a cluster. Lengths are in CSS pixels.

use std::f64::consts::FRAC_PI_2;

use super::columns::Column;
use super::layout::{Layout, MIN_ARROW_HEIGHT};
use super::text::TextLine;
use super::{
    ClusterChart, ClusterHeading, ClusterNode, NodeReads, NodeRole, format_clients, format_rate,
    format_share,
};
use crate::color::{ColorName, Fill};
use crate::scene::{
    ChartSize, DashPattern, MeasureText, PixelPoint, Rect, Scene, SceneItem, Stroke, TextSize,
};
use crate::truncation::truncate_to_width;

const ARROW: Stroke = Stroke::solid(ColorName::Muted, 1.3);
const ARROW_HEAD: f64 = 4.0;
const CROWN_WIDTH: f64 = 14.0;
/// Within a node's box, left and right together.
const TEXT_PADDING: f64 = 8.0;

/// Arrows of one meaning, from some columns to the leader's.
struct Link<'a> {
    label: &'a str,
    stroke: Stroke,
    /// Their positions, each with the text below its arrow.
    sources: Vec<(usize, String)>,
}

pub(super) struct Drawing<'a> {
    chart: &'a ClusterChart,
    layout: Layout,
    measure: MeasureText<'a>,
    scene: Scene,
}

impl<'a> Drawing<'a> {
    pub fn new(chart: &'a ClusterChart, size: ChartSize, measure: MeasureText<'a>) -> Drawing<'a> {
        Drawing { chart, layout: Layout::new(chart, size), measure, scene: Scene::new(size) }
    }

    pub fn finish(mut self) -> Scene {
        if let Some(heading) = &self.chart.heading {
            self.draw_heading(heading);
        }
        let columns = self.layout.columns.clone();
        let requests_at = |position: &usize| columns[*position].sum.in_progress.unwrap_or_default();
        let busiest = (0..columns.len()).max_by(|a, b| requests_at(a).total_cmp(&requests_at(b)));
        let rows = columns.iter().map(|column| self.marker_rows(&column.sum).len()).max();
        let extra_rows = rows.unwrap_or_default().saturating_sub(1) as f64;
        let ceiling = self.layout.clients_bottom + extra_rows * self.min_marker_pitch();
        for (position, column) in columns.iter().enumerate() {
            self.draw_reads(position, column);
            let clients_bottom = self.draw_clients(position, &column.sum);
            let pile_top =
                self.draw_pile(position, &column.sum, ceiling, busiest == Some(position));
            if let Some(bottom) = clients_bottom.filter(|bottom| bottom + 10.0 < pile_top) {
                let x = self.layout.centre_of(position);
                let ends = [bottom + 3.0, pile_top - 3.0].map(|y| PixelPoint::new(x, y));
                self.draw_arrow(ends.into(), Stroke { color: ColorName::Axis, ..ARROW });
            }
            self.draw_node(position, column);
        }
        self.draw_links(&columns);
        self.draw_scale_note();
        self.scene
    }

    fn write(&mut self, line: TextLine, x: f64, y: f64) {
        self.scene.items.extend(line.into_items(PixelPoint::new(x, y), self.measure));
    }

    /// It stays within the picture. Returns where it begins.
    fn write_centred(&mut self, line: TextLine, x: f64, y: f64) -> f64 {
        let width = line.width(self.measure);
        let left = (x - width / 2.0).min(self.layout.size.width - width).max(0.0);
        self.write(line, left, y);
        left
    }

    fn shorten(&self, text: &str, size: TextSize, width: f64) -> String {
        truncate_to_width(text, size, width, self.measure)
    }

    fn draw_heading(&mut self, heading: &ClusterHeading) {
        const MARKER_ROOM: f64 = 16.0;
        let ClusterChart { color, marker, .. } = *self.chart;
        let (width, centre) = (self.layout.size.width, self.layout.size.width / 2.0);
        let note_color = if heading.is_note_bad { ColorName::Bad } else { ColorName::Muted };
        let note_width = (self.measure)(&heading.note, TextSize::Normal);
        let room = width - note_width - 2.0 * MARKER_ROOM;
        let line = TextLine::default()
            .with(self.shorten(&heading.name, TextSize::Strong, room), TextSize::Strong, color)
            .with(&heading.note, TextSize::Normal, note_color);
        let left = self.write_centred(line, centre + MARKER_ROOM / 2.0, 10.0);
        self.scene.items.push(SceneItem::Markers {
            points: vec![PixelPoint::new(left - 10.0, 10.0)],
            shape: marker,
            radius: 4.5,
            fill: Fill::solid(color),
            hollow: false,
        });
        let caption = self.shorten(&heading.caption, TextSize::Small, width);
        self.write_centred(TextLine::default().muted(caption), centre, 29.0);
    }

    fn draw_reads(&mut self, position: usize, column: &Column) {
        let Layout { top, column_width, is_wide, .. } = self.layout;
        let x = self.layout.centre_of(position);
        let count = column.sum.clients.filter(|count| *count > 0);
        let clients = count.map(format_clients).unwrap_or_default();
        let (NodeReads::MedianUs(fastest), NodeReads::MedianUs(slowest)) =
            (column.sum.reads, column.slowest_reads)
        else {
            let is_idle = column.sum.share == 0.0 && count.is_none();
            let note = self.chart.describe_reads(column.sum.reads);
            self.write_centred(TextLine::default().muted(clients), x, top + 8.0);
            let note = TextLine::default().muted(if is_idle { "" } else { &note });
            self.write_centred(note, x, top + 30.0);
            return;
        };

        let mut figures = Vec::from([fastest, slowest].map(self.chart.format_ms));
        figures.dedup();
        let figure = figures.join("–");
        let subject = match count {
            None => "reads in".into(),
            Some(1) => format!("{clients} reads in"),
            Some(_) => format!("{clients} read in"),
        };
        let with_figure =
            |line: TextLine, size| line.with(&figure, size, ColorName::Text).muted("ms");
        if is_wide {
            let subject = TextLine::default().with(subject, TextSize::Normal, ColorName::Muted);
            self.write_centred(with_figure(subject, TextSize::Huge), x, top + 24.0);
            return;
        }
        let subjects = [subject, clients, String::new()].map(|it| TextLine::default().muted(it));
        let sizes = [TextSize::Large, TextSize::Strong];
        let figures = sizes.map(|size| with_figure(TextLine::default(), size));
        for (lines, y) in [(Vec::from(subjects), 8.0), (figures.into(), 29.0)] {
            let line = TextLine::first_fitting(&lines, column_width - 4.0, self.measure);
            self.write_centred(line, x, top + y);
        }
    }

    fn min_marker_pitch(&self) -> f64 {
        if self.layout.is_wide { 15.0 } else { 8.0 }
    }

    /// The number of markers in each row.
    fn marker_rows(&self, node: &ClusterNode) -> Vec<u32> {
        let count = self.chart.scale.markers_for(node.clients.unwrap_or_default());
        let per_row = (((self.layout.column_width - 8.0) / self.min_marker_pitch()) as u32).max(1);
        (0..count.div_ceil(per_row)).map(|row| per_row.min(count - row * per_row)).collect()
    }

    /// Returns the lower edge of the markers, if there are any.
    fn draw_clients(&mut self, position: usize, node: &ClusterNode) -> Option<f64> {
        let rows = self.marker_rows(node);
        let max_pitch = if self.layout.is_wide { 22.0 } else { 13.0 };
        let pitch = match rows[..] {
            [] => return None,
            [count] => ((self.layout.column_width - 8.0) / f64::from(count)).min(max_pitch),
            _ => self.min_marker_pitch(),
        };
        let (centre, first_y) = (self.layout.centre_of(position), self.layout.clients_bottom - 8.0);
        let mut points = Vec::new();
        for (row, count) in rows.iter().enumerate() {
            let left = centre - pitch * f64::from(count - 1) / 2.0;
            let y = first_y + pitch * row as f64;
            points.extend((0..*count).map(|it| PixelPoint::new(left + pitch * f64::from(it), y)));
        }
        let radius = 0.36 * pitch;
        let bottom = points.last()?.y + radius;
        let (shape, fill) = (self.chart.marker, Fill::solid(self.chart.color));
        self.scene.items.push(SceneItem::Markers { points, shape, radius, fill, hollow: false });
        Some(bottom)
    }

    /// The piles stay below `ceiling`. Returns the top of this one.
    fn draw_pile(
        &mut self,
        position: usize,
        node: &ClusterNode,
        ceiling: f64,
        is_busiest: bool,
    ) -> f64 {
        let Layout { is_wide, .. } = self.layout;
        let (x, floor) = (self.layout.centre_of(position), self.layout.box_at(position).y - 2.0);
        let requests = node.in_progress.unwrap_or_default();
        let blocks = self.chart.scale.blocks_for(requests);
        if blocks == 0 {
            return floor;
        }
        let (width, max_pitch) = if is_wide { (72.0, 13.0) } else { (28.0, 9.0) };
        let room = floor - ceiling - MIN_ARROW_HEIGHT + 2.0;
        let pitch = (room / f64::from(self.chart.scale.blocks.max(1))).clamp(2.0, max_pitch);
        let fill = Fill { alpha: 0.55, ..Fill::solid(self.chart.color) };
        for block in 1..=blocks {
            let rect =
                Rect::new(x - width / 2.0, floor - pitch * f64::from(block), width, 0.7 * pitch);
            self.scene.items.push(SceneItem::Area { points: rounded(rect, rect.h / 2.0), fill });
        }

        let top = floor - pitch * f64::from(blocks);
        let (left, y) = (x + width / 2.0 + 5.0, (top + 4.0).min(floor - 7.0));
        let number = TextLine::default().strong(self.chart.format_in_progress(requests));
        let whole = number.clone().muted("in progress");
        let right = (x + self.layout.column_width - width / 2.0).min(self.layout.size.width);
        let words = TextLine::default().muted("in progress");
        if (is_busiest || is_wide) && left + whole.width(self.measure) <= right {
            self.write(whole, left, y);
        } else if is_busiest && left + words.width(self.measure) <= right {
            let y = y.min(floor - 21.0);
            self.write(number, left, y);
            self.write(words, left, y + 14.0);
        } else {
            self.write(number, left, y);
        }
        top
    }

    fn draw_node(&mut self, position: usize, column: &Column) {
        let (rect, node) = (self.layout.box_at(position), &column.sum);
        let is_leader = node.role == NodeRole::Leader;
        let stroke = match (node.problem.is_empty(), is_leader) {
            (false, _) => Stroke::solid(ColorName::Bad, 1.5),
            (true, true) => Stroke::solid(ColorName::Text, 1.5),
            (true, false) => Stroke::solid(ColorName::Axis, 1.0),
        };
        self.scene.items.push(SceneItem::Path { points: rounded(rect, 8.0), stroke });

        let crown_room = if is_leader { CROWN_WIDTH + 4.0 } else { 0.0 };
        let [first, second] = self.node_lines(column, rect.w - TEXT_PADDING, crown_room);
        let (left, y) = if self.layout.is_wide {
            let left = rect.x + 14.0;
            self.write(first, left + crown_room, rect.y + 21.0);
            self.write(second, left, rect.y + 47.0);
            (left + crown_room, rect.y + 21.0)
        } else {
            let x = self.layout.centre_of(position);
            self.write_centred(second, x, rect.y + 30.0);
            (self.write_centred(first, x + crown_room / 2.0, rect.y + 13.0), rect.y + 13.0)
        };
        if is_leader {
            let outline =
                [(1., 4.), (0., -4.), (4., 0.), (7., -6.), (10., 0.), (14., -4.), (13., 4.)];
            let points = outline.map(|(dx, dy)| PixelPoint::new(left - crown_room + dx, y + dy));
            let fill = Fill::solid(ColorName::Text);
            self.scene.items.push(SceneItem::Area { points: points.into(), fill });
        }
    }

    /// The name with the role or the problem, and the share.
    fn node_lines(&self, column: &Column, width: f64, crown_room: f64) -> [TextLine; 2] {
        let node = &column.sum;
        let room = width - crown_room;
        let (name, role) = match (column.member_count(), node.role) {
            (1, role) => (self.shorten(&node.name, TextSize::Strong, room), role.label()),
            (count, NodeRole::Unknown) => (count.to_string(), "nodes"),
            (count, _) => (count.to_string(), "followers"),
        };
        let name = TextLine::default().strong(name);
        let fit =
            |lines: Vec<TextLine>, width| TextLine::first_fitting(&lines, width, self.measure);
        let share = TextLine::default().strong(format_share(node.share));
        let share = match node.share > 0.0 {
            true => fit(vec![share.clone().muted(self.chart.share_label()), share], width),
            false => TextLine::default().muted(if node.problem.is_empty() { "idle" } else { "" }),
        };
        let with_role = fit(vec![name.clone().muted(role), name.clone()], room);
        if node.problem.is_empty() {
            return [with_role, share];
        }
        let problem = self.shorten(&node.problem, TextSize::Small, width);
        let with_problem = |line: TextLine| line.with(&problem, TextSize::Small, ColorName::Bad);
        match with_problem(name) {
            line if column.member_count() == 1 && line.width(self.measure) <= room => [line, share],
            _ => [with_role, with_problem(TextLine::default())],
        }
    }

    fn draw_links(&mut self, columns: &[Column]) {
        let chart = self.chart;
        let leader = columns.iter().position(|column| column.sum.role == NodeRole::Leader);
        let Some(leader) = leader.filter(|_| chart.alert.is_empty()) else {
            let alert = TextLine::default().with(&chart.alert, TextSize::Strong, ColorName::Bad);
            let y = self.layout.box_at(0).bottom() + 17.0;
            self.write_centred(alert, self.layout.size.width / 2.0, y);
            return;
        };
        let sources = |note_of: fn(&ClusterNode) -> Option<String>| {
            let others = columns.iter().enumerate().filter(|(position, _)| *position != leader);
            others.filter_map(|(position, it)| Some((position, note_of(&it.sum)?))).collect()
        };
        let redirects = Link {
            label: &chart.redirect_label,
            stroke: ARROW,
            sources: sources(|it| {
                (it.redirects_per_s > 0.0).then(|| format_rate(it.redirects_per_s))
            }),
        };
        let forwarding = Link {
            label: &chart.forward_label,
            stroke: ARROW.with_dash(DashPattern::Dashed),
            sources: sources(|it| it.forwards.then(String::new)),
        };
        let mut links = vec![redirects, forwarding];
        links.retain(|link| !link.sources.is_empty());
        let is_beside = |link: &Link| link.sources.iter().all(|(it, _)| it.abs_diff(leader) == 1);
        if self.layout.is_wide && links.first().is_some_and(is_beside) {
            self.draw_side_arrows(&links.remove(0), leader);
        }
        self.draw_rail(&links, leader);
    }

    fn draw_side_arrows(&mut self, link: &Link, leader: usize) {
        let target = self.layout.box_at(leader);
        let y = target.y + target.h / 2.0;
        for (position, note) in &link.sources {
            let source = self.layout.box_at(*position);
            let [from, to] = match *position < leader {
                true => [source.right() + 8.0, target.x - 8.0],
                false => [source.x - 8.0, target.right() + 8.0],
            };
            self.draw_arrow([from, to].map(|x| PixelPoint::new(x, y)).into(), link.stroke);
            let x = f64::midpoint(from, to);
            self.write_centred(TextLine::default().muted(link.label), x, y - 13.0);
            self.write_centred(TextLine::default().muted(note), x, y + 14.0);
        }
    }

    /// The links share one rail below the nodes, so a solid arrow hides a dashed one.
    fn draw_rail(&mut self, links: &[Link], leader: usize) {
        let (target, top) =
            (self.layout.centre_of(leader), self.layout.box_at(leader).bottom() + 3.0);
        let bottom = top + 11.0;
        for link in links {
            for (position, _) in &link.sources {
                let x = self.layout.centre_of(*position);
                let corners = [(x, top), (x, bottom), (target, bottom), (target, top)];
                self.draw_arrow(corners.map(|(x, y)| PixelPoint::new(x, y)).into(), link.stroke);
            }
        }
        let label = Vec::from_iter(links.iter().map(|link| link.label)).join(", ");
        self.write_centred(TextLine::default().muted(label), target, bottom + 10.0);
    }

    fn draw_scale_note(&mut self) {
        let note = TextLine::default().muted(self.chart.scale.describe());
        let ChartSize { width, height } = self.layout.size;
        if self.layout.is_wide {
            self.write(note, 16.0, height - 8.0);
        } else {
            self.write_centred(note, width / 2.0, height - 8.0);
        }
    }

    /// The last segment is horizontal or vertical, and ends in the head.
    fn draw_arrow(&mut self, points: Vec<PixelPoint>, stroke: Stroke) {
        let [.., from, tip] = points[..] else { return };
        let length = (tip.x - from.x).abs() + (tip.y - from.y).abs();
        let [dx, dy] = [tip.x - from.x, tip.y - from.y].map(|it| ARROW_HEAD * it / length);
        let wing = |side: f64| PixelPoint::new(tip.x - dx + side * dy, tip.y - dy + side * dx);
        self.scene.items.push(SceneItem::Path { points, stroke });
        self.scene.items.push(SceneItem::Path {
            points: vec![wing(-1.0), tip, wing(1.0)],
            stroke: stroke.with_dash(DashPattern::Solid),
        });
    }
}

/// The closed outline of a rectangle with round corners.
fn rounded(rect: Rect, radius: f64) -> Vec<PixelPoint> {
    const STEPS: u8 = 4;
    let [left, right] = [rect.x + radius, rect.right() - radius];
    let [top, bottom] = [rect.y + radius, rect.bottom() - radius];
    let mut points = Vec::new();
    for (quarter, (x, y)) in
        (0_u8..).zip([(right, bottom), (left, bottom), (left, top), (right, top)])
    {
        points.extend((0..=STEPS).map(|step| {
            let angle = FRAC_PI_2 * (f64::from(quarter) + f64::from(step) / f64::from(STEPS));
            PixelPoint::new(x + radius * angle.cos(), y + radius * angle.sin())
        }));
    }
    points.extend(points.first().copied());
    points
}
