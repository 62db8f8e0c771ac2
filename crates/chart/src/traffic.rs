//! A flow diagram: clients on the left, the nodes that they contact first in the middle, and the
//! nodes that serve them on the right. A band is as wide as its rate, and grey if it is redirected.

use crate::color::{ColorName, Fill};
use crate::figure::{Chart, ChartTable, DrawnChart};
use crate::number::AxisQuantity;
use crate::scene::{
    ChartSize, MarkerShape, MeasureText, PixelPoint, Rect, Scene, SceneItem, TextAnchor,
    TextBaseline, TextLabel, TextSize,
};
use crate::truncation::truncate_to_width;
use crate::viewport::{CursorNavigation, Viewport};

const HEADER_PX: f64 = 24.0;
/// A row has room for two lines of text.
const MIN_ROW_PX: f64 = 36.0;
const ROW_GAP_PX: f64 = 10.0;
const MAX_BANDS_PX: f64 = 136.0;
/// Of a node's bar in the middle column, and in the right one.
const FIRST_BAR_WIDTH_PX: f64 = 3.0;
const LAST_BAR_WIDTH_PX: f64 = 7.0;

/// Rates are per second.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TrafficNode {
    pub name: String,
    pub role: &'static str,
    /// Its round-trip time, or its problem.
    pub detail: String,
    pub has_problem: bool,
    /// The clients that contact it first.
    pub clients: usize,
    /// Of the requests that were sent to it first.
    pub first_rate: f64,
    /// Of those that ended at it.
    pub last_rate: f64,
}

impl TrafficNode {
    fn outflow(&self) -> f64 {
        (self.first_rate - self.last_rate).max(0.0)
    }

    fn inflow(&self) -> f64 {
        (self.last_rate - self.first_rate).max(0.0)
    }
}

#[derive(Clone, Debug)]
pub struct TrafficChart {
    pub title: String,
    /// `Served`, or `Received` if nodes may pass requests on without a redirect.
    pub last_heading: &'static str,
    pub color: ColorName,
    pub nodes: Vec<TrafficNode>,
}

fn format_rate(per_s: f64) -> String {
    AxisQuantity::PerSecond.format_value(per_s)
}

/// The top of each band, if they are stacked around the middle of the diagram.
fn stack(widths: &[f64], size: ChartSize) -> Vec<f64> {
    let row_height = |width: f64| (width + ROW_GAP_PX).max(MIN_ROW_PX);
    let used: f64 = widths.iter().map(|width| row_height(*width)).sum();
    let spare = (size.height - HEADER_PX - used).max(0.0) / widths.len().max(1) as f64;
    let mut y = HEADER_PX;
    let top = |width: &f64| {
        let height = row_height(*width) + spare;
        y += height;
        y - f64::midpoint(height, *width)
    };
    widths.iter().map(top).collect()
}

/// For each node, the y at which its bands begin in the two columns.
struct BandTops {
    /// In the column of the nodes that are contacted first.
    first: Vec<f64>,
    /// In the column of the nodes at which requests end.
    last: Vec<f64>,
}

impl TrafficChart {
    /// In CSS pixels.
    pub fn height(&self) -> f64 {
        HEADER_PX + MAX_BANDS_PX + (MIN_ROW_PX * (self.nodes.len() as f64 - 1.0)).max(ROW_GAP_PX)
    }

    fn total_rate(&self) -> f64 {
        self.nodes.iter().map(|node| node.last_rate).sum::<f64>().max(f64::MIN_POSITIVE)
    }

    fn band_width(&self, rate: f64) -> f64 {
        (MAX_BANDS_PX - ROW_GAP_PX) * rate / self.total_rate()
    }

    /// Bands leave and arrive in the order of the nodes, so that they cross as little as possible.
    fn draw_bands(&self, tops: &BandTops, drawing: &mut Drawing<'_>) {
        // What a node redirects is divided among the others in proportion to their inflow.
        let all_inflow: f64 = self.nodes.iter().map(TrafficNode::inflow).sum();
        let redirected = |from: &TrafficNode, to: &TrafficNode| {
            if all_inflow > 0.0 { from.outflow() * to.inflow() / all_inflow } else { 0.0 }
        };

        let mut arrivals = tops.last.clone();
        for (row, node) in self.nodes.iter().enumerate() {
            let mut departure = PixelPoint::new(drawing.fork, tops.first[row]);
            let clients = PixelPoint::new(drawing.left, departure.y);
            drawing.add_band(
                clients,
                departure,
                self.band_width(node.first_rate),
                BandKind::Sent.fill(self.color),
            );

            for (target_row, target) in self.nodes.iter().enumerate() {
                let (rate, kind, prefix) = if target_row == row {
                    (node.first_rate.min(node.last_rate), BandKind::Kept, "")
                } else {
                    (redirected(node, target), BandKind::Redirected, "redirected ")
                };
                let width = self.band_width(rate);
                let arrival = PixelPoint::new(drawing.right, arrivals[target_row]);
                drawing.add_band(departure, arrival, width, kind.fill(self.color));
                drawing.add_rate(arrival.y, width, &format!("{prefix}{}", format_rate(rate)));
                departure.y += width;
                arrivals[target_row] += width;
            }
        }
    }

    /// Draws each node's bar in both columns, its clients and its labels.
    fn draw_nodes(&self, tops: &BandTops, drawing: &mut Drawing<'_>) {
        for (row, node) in self.nodes.iter().enumerate() {
            let first_height = self.band_width(node.first_rate);
            let last_height = self.band_width(node.last_rate).max(1.0);
            let first = Rect::new(
                drawing.fork - FIRST_BAR_WIDTH_PX / 2.0,
                tops.first[row],
                FIRST_BAR_WIDTH_PX,
                first_height,
            );
            let last = Rect::new(drawing.right, tops.last[row], LAST_BAR_WIDTH_PX, last_height);
            let fill = Fill::solid(self.color);
            drawing.scene.items.push(SceneItem::Rects { rects: vec![first, last], fill });

            let middle = first.y + first.h / 2.0;
            drawing.add_clients(node.clients, middle, self.color);
            if drawing.is_detailed && node.first_rate > 0.0 {
                let at = [drawing.left + RATE_INSET_PX, middle];
                let rate = format_rate(node.first_rate);
                drawing.add_text(at, TextAnchor::Start, &rate, TextSize::Normal, ColorName::Text);
            }
            drawing.add_name_plate(&node.name, middle, self.color);
            drawing.add_server(node, &self.format_share(node), last.y + last.h / 2.0);
        }
    }

    fn format_share(&self, node: &TrafficNode) -> String {
        format!("{:.0}\u{202f}%", 100.0 * node.last_rate / self.total_rate())
    }
}

impl CursorNavigation for TrafficChart {}

impl Chart for TrafficChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        let describe = |node: &TrafficNode| {
            let facts =
                [&node.name, node.role, &node.detail].into_iter().filter(|fact| !fact.is_empty());
            format!(
                " {}: {} {}. It is contacted first at {} and redirects {}.",
                Vec::from_iter(facts).join(", "),
                self.last_heading.to_lowercase(),
                self.format_share(node),
                format_rate(node.first_rate),
                format_rate(node.outflow()),
            )
        };
        format!("{}.{}", self.title, String::from_iter(self.nodes.iter().map(describe)))
    }

    fn draw(&self, _: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let first_widths =
            Vec::from_iter(self.nodes.iter().map(|node| self.band_width(node.first_rate)));
        let last_widths =
            Vec::from_iter(self.nodes.iter().map(|node| self.band_width(node.last_rate)));
        let tops = BandTops { first: stack(&first_widths, size), last: stack(&last_widths, size) };

        let mut drawing = Drawing::new(size, measure);
        self.draw_bands(&tops, &mut drawing);
        self.draw_nodes(&tops, &mut drawing);
        drawing.add_headings(self.last_heading);
        DrawnChart::without_plot(drawing.scene)
    }

    fn data_table(&self) -> ChartTable<'_> {
        let headers = ["node", "clients", "contacted first", "ended here"].map(Into::into);
        ChartTable::new(headers.into(), self.nodes.len(), |row| {
            let TrafficNode { name, clients, first_rate, last_rate, .. } = &self.nodes[row];
            vec![
                name.clone(),
                clients.to_string(),
                format_rate(*first_rate),
                format_rate(*last_rate),
            ]
        })
    }
}

/// Narrower diagrams have no dots for the clients, and no rates in the bands.
const MIN_DETAILED_WIDTH_PX: f64 = 640.0;
const MAX_CLIENT_DOTS: usize = 18;
const DOTS_PER_ROW: usize = 6;
const DOT_PITCH_PX: f64 = 11.0;
/// The number of straight segments that approximate a band's curved edge.
const BAND_SEGMENTS: i32 = 24;
const NODE_RADIUS_PX: f64 = 14.0;
const HEADING_MIDDLE_PX: f64 = 8.0;
/// Between the end of the bands and the labels of the servers.
const SERVER_LABEL_GAP_PX: f64 = 16.0;
/// Between the end of a band and the rate inside it.
const RATE_INSET_PX: f64 = 10.0;
/// Between the start of the bands and the nearest client dot.
const CLIENT_DOT_GAP_PX: f64 = 12.0;
const PLATE_HEIGHT_PX: f64 = 20.0;
/// Left and right of a plate's name, together.
const PLATE_PADDING_PX: f64 = 12.0;

/// What a band carries.
#[derive(Clone, Copy)]
enum BandKind {
    /// Requests from clients to the node that they contact first.
    Sent,
    /// Requests that end at that node.
    Kept,
    /// Requests that end at another node.
    Redirected,
}

impl BandKind {
    fn fill(self, run_color: ColorName) -> Fill {
        match self {
            BandKind::Sent => Fill::translucent(run_color, 0.24),
            BandKind::Kept => Fill::translucent(run_color, 0.38),
            BandKind::Redirected => Fill::translucent(ColorName::Muted, 0.24),
        }
    }
}

/// The items of a diagram, and where its columns are.
struct Drawing<'a> {
    scene: Scene,
    measure: MeasureText<'a>,
    is_detailed: bool,
    /// Where the bands begin, fork and end.
    left: f64,
    fork: f64,
    right: f64,
}

impl<'a> Drawing<'a> {
    fn new(size: ChartSize, measure: MeasureText<'a>) -> Self {
        let is_detailed = size.width >= MIN_DETAILED_WIDTH_PX;
        // The margins hold the labels of the clients and of the servers.
        let (left, right_margin) = if is_detailed { (160.0, 240.0) } else { (68.0, 170.0) };
        let right = size.width - right_margin;
        let fork = f64::midpoint(left, right);
        Drawing { scene: Scene::new(size), measure, is_detailed, left, fork, right }
    }

    fn add_headings(&mut self, last_heading: &str) {
        let (size, color) = (TextSize::Normal, ColorName::Muted);
        self.add_text(
            [self.fork, HEADING_MIDDLE_PX],
            TextAnchor::Middle,
            "Contacted first",
            size,
            color,
        );
        self.add_text(
            [self.right + SERVER_LABEL_GAP_PX, HEADING_MIDDLE_PX],
            TextAnchor::Start,
            last_heading,
            size,
            color,
        );
    }

    /// From one upper corner to the other, in a smooth step.
    fn add_band(&mut self, from: PixelPoint, to: PixelPoint, width: f64, fill: Fill) {
        let edge = |offset: f64| {
            (0..=BAND_SEGMENTS).map(move |step| {
                let t = f64::from(step) / f64::from(BAND_SEGMENTS);
                let eased = t * t * (3.0 - 2.0 * t);
                PixelPoint::new(
                    from.x + t * (to.x - from.x),
                    from.y + eased * (to.y - from.y) + offset,
                )
            })
        };
        if width > 0.0 {
            let points = edge(0.0).chain(edge(width.max(1.0)).rev()).collect();
            self.scene.items.push(SceneItem::Area { points, fill });
        }
    }

    fn add_text(
        &mut self,
        [x, y]: [f64; 2],
        anchor: TextAnchor,
        text: &str,
        size: TextSize,
        color: ColorName,
    ) {
        let room =
            if anchor == TextAnchor::Start { self.scene.width - x } else { self.scene.width };
        let text = truncate_to_width(text, size, room, self.measure);
        let position = PixelPoint::new(x, y);
        let baseline = TextBaseline::Middle;
        self.scene.items.push(SceneItem::Text(TextLabel {
            position,
            text,
            anchor,
            baseline,
            size,
            color,
        }));
    }

    /// At the right end of a band that is wide enough.
    fn add_rate(&mut self, top: f64, width: f64, text: &str) {
        if self.is_detailed && width >= TextSize::Normal.font_size_px() + 3.0 {
            let at = [self.right - RATE_INSET_PX, top + width / 2.0];
            self.add_text(at, TextAnchor::End, text, TextSize::Normal, ColorName::Text);
        }
    }

    fn add_clients(&mut self, count: usize, y: f64, color: ColorName) {
        if count == 0 {
            return;
        }
        let dots = if self.is_detailed { count.min(MAX_CLIENT_DOTS) } else { 0 };
        let dot = |index: usize| {
            let row =
                (index / DOTS_PER_ROW) as f64 - (dots.div_ceil(DOTS_PER_ROW) - 1) as f64 / 2.0;
            let column = (index % DOTS_PER_ROW) as f64;
            PixelPoint::new(
                self.left - CLIENT_DOT_GAP_PX - DOT_PITCH_PX * column,
                y + DOT_PITCH_PX * row,
            )
        };
        let points = (0..dots).map(dot).collect();
        let shape = MarkerShape::Circle;
        let fill = Fill::solid(color);
        self.scene.items.push(SceneItem::Markers {
            points,
            shape,
            radius: 3.3,
            fill,
            hollow: false,
        });
        let text = format!("{count} {}", if count == 1 { "client" } else { "clients" });
        self.add_text([0.0, y], TextAnchor::Start, &text, TextSize::Normal, ColorName::Text);
    }

    /// The name of the node that is contacted first, in a circle or on a plate.
    fn add_name_plate(&mut self, name: &str, y: f64, color: ColorName) {
        let name = truncate_to_width(name, TextSize::Strong, self.fork - self.left, self.measure);
        let width = (self.measure)(&name, TextSize::Strong) + PLATE_PADDING_PX;
        let rects = vec![Rect::new(
            self.fork - width / 2.0,
            y - PLATE_HEIGHT_PX / 2.0,
            width,
            PLATE_HEIGHT_PX,
        )];
        let points = vec![PixelPoint::new(self.fork, y)];
        let shape = MarkerShape::Circle;
        let circle = |(color, hollow)| SceneItem::Markers {
            points: points.clone(),
            shape,
            radius: NODE_RADIUS_PX,
            fill: Fill::solid(color),
            hollow,
        };
        if width <= 2.0 * NODE_RADIUS_PX + 4.0 {
            self.scene.items.extend([(ColorName::Surface, false), (color, true)].map(circle));
        } else {
            self.scene
                .items
                .push(SceneItem::Rects { rects, fill: Fill::solid(ColorName::Surface) });
        }
        self.add_text([self.fork, y], TextAnchor::Middle, &name, TextSize::Strong, ColorName::Text);
    }

    fn add_server(&mut self, node: &TrafficNode, share: &str, y: f64) {
        let (size, share_width) =
            if self.is_detailed { (TextSize::Large, 74.0) } else { (TextSize::Strong, 44.0) };
        let x = self.right + SERVER_LABEL_GAP_PX;
        self.add_text([x, y], TextAnchor::Start, share, size, ColorName::Text);
        let name = format!("{} {}", node.name, node.role);
        let shift = if node.detail.is_empty() { 0.0 } else { 8.0 };
        self.add_text(
            [x + share_width, y - shift],
            TextAnchor::Start,
            &name,
            TextSize::Normal,
            ColorName::Text,
        );
        let color = if node.has_problem { ColorName::Bad } else { ColorName::Muted };
        self.add_text(
            [x + share_width, y + shift],
            TextAnchor::Start,
            &node.detail,
            TextSize::Small,
            color,
        );
    }
}
