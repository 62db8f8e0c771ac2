//! A flow diagram: clients on the left, the nodes that they contact first in the middle, and the
//! nodes that serve them on the right. A band is as wide as its rate, and grey if it is redirected.

mod drawing;

use self::drawing::{BandKind, Drawing, RATE_INSET_PX};
use crate::color::{ColorName, Fill};
use crate::figure::{Chart, ChartTable, DrawnChart};
use crate::number::AxisQuantity;
use crate::scene::{ChartSize, MeasureText, PixelPoint, Rect, SceneItem, TextAnchor, TextSize};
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
