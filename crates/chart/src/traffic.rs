//! A flow diagram: clients on the left, nodes on the right, and bands as wide as their request
//! rates. Redirects lead from one node's row to another's.

use super::axis::{text_item, truncate_to_width};
use super::color::{ColorName, Fill};
use super::figure::{Chart, ChartTable, CursorReadout, DrawnChart, LegendEntry, LegendSymbol};
use super::number::AxisQuantity;
use super::scale::{AxisScale, PlotFrame, ScaleKind};
use super::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, Scene, SceneItem, TextAnchor, TextBaseline, TextSize,
};
use super::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

const CLIENT_COLUMN_PX: f64 = 70.0;
const MAX_NODE_COLUMN_PX: f64 = 230.0;
const REDIRECT_COLOR: ColorName = ColorName::Muted;

/// Rates are per second.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TrafficNode {
    /// `9 clients`.
    pub clients: String,
    /// Two lines about the node.
    pub labels: [String; 2],
    pub has_problem: bool,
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
    pub color: ColorName,
    pub nodes: Vec<TrafficNode>,
    /// The rate of a band that fills a row.
    pub full_rate: f64,
}

/// From one upper corner to the other, in a smooth step.
fn band(from: PixelPoint, to: PixelPoint, width: f64, fill: Fill) -> SceneItem {
    let edge = |offset: f64| {
        (0..=16).map(move |step| {
            let t = f64::from(step) / 16.0;
            PixelPoint::new(
                from.x + t * (to.x - from.x),
                from.y + t * t * (3.0 - 2.0 * t) * (to.y - from.y) + offset,
            )
        })
    };
    SceneItem::Area { points: edge(0.0).chain(edge(width.max(1.0)).rev()).collect(), fill }
}

impl TrafficChart {
    /// In CSS pixels.
    pub fn height(node_count: usize) -> f64 {
        (36.0 * node_count as f64).max(200.0)
    }

    fn describe_node(node: &TrafficNode) -> String {
        let [first, redirected] = [node.first_rate, node.outflow()]
            .map(|rate| AxisQuantity::PerSecond.format_value(rate));
        format!(
            "{}. It is contacted first at {first} and redirects {redirected}.",
            Vec::from_iter(
                node.labels.iter().chain([&node.clients]).filter(|text| !text.is_empty()).cloned()
            )
            .join(" · ")
        )
    }
}

impl CursorNavigation for TrafficChart {
    fn x_domain(&self) -> [f64; 2] {
        [0.0, 1.0]
    }

    fn step_cursor(&self, _: &Viewport, _: &PlotFrame, _: CursorStep) -> Option<ChartCursor> {
        None
    }
}

impl Chart for TrafficChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        format!(
            "{}. {}",
            self.title,
            Vec::from_iter(self.nodes.iter().map(Self::describe_node)).join(" ")
        )
    }

    fn legend(&self) -> Vec<LegendEntry> {
        let redirected: f64 = self.nodes.iter().map(TrafficNode::outflow).sum();
        let redirects = (redirected > 0.0).then(|| {
            (
                format!("redirected: {}", AxisQuantity::PerSecond.format_value(redirected)),
                REDIRECT_COLOR,
            )
        });
        [("requests".into(), self.color)]
            .into_iter()
            .chain(redirects)
            .map(|(label, color)| LegendEntry {
                label,
                color,
                symbol: LegendSymbol::Patch,
                series: None,
            })
            .collect()
    }

    fn draw(&self, _: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let (left, right) =
            (CLIENT_COLUMN_PX, size.width - MAX_NODE_COLUMN_PX.min(0.52 * size.width));
        let (fork, row_height) =
            (left + 0.3 * (right - left), size.height / self.nodes.len().max(1) as f64);
        let px = |rate: f64| 0.85 * row_height * rate / self.full_rate.max(f64::MIN_POSITIVE);
        let middle = |row: usize| row_height * (row as f64 + 0.5);
        let top = |row: usize| {
            middle(row) - px(self.nodes[row].first_rate.max(self.nodes[row].last_rate)) / 2.0
        };
        let mut next_inflow_y = Vec::from_iter(
            self.nodes.iter().enumerate().map(|(row, node)| top(row) + px(node.first_rate)),
        );
        let (mut scene, inflow) =
            (Scene::new(size), self.nodes.iter().map(TrafficNode::inflow).sum::<f64>());
        for (row, node) in self.nodes.iter().enumerate() {
            let kept = node.first_rate.min(node.last_rate);
            for (from, to, rate, opacity) in [
                (left, fork, node.first_rate, 0.6),
                (fork, right, kept, 0.6),
                (right, right + 5.0, node.last_rate, 1.0),
            ]
            .into_iter()
            .filter(|part| part.2 > 0.0)
            {
                scene.items.push(SceneItem::Rects {
                    rects: vec![Rect::new(from, top(row), to - from, px(rate).max(1.0))],
                    fill: Fill::translucent(self.color, opacity),
                });
            }
            let mut y = top(row) + px(kept);
            for (target, target_y) in self
                .nodes
                .iter()
                .zip(&mut next_inflow_y)
                .filter(|(target, _)| node.outflow() * target.inflow() > 0.0)
            {
                let width = px(node.outflow() * target.inflow() / inflow);
                scene.items.push(band(
                    PixelPoint::new(fork, y),
                    PixelPoint::new(right, *target_y),
                    width,
                    Fill::translucent(REDIRECT_COLOR, 0.6),
                ));
                (y, *target_y) = (y + width, *target_y + width);
            }
            let rate = if node.first_rate > 0.0 {
                AxisQuantity::PerSecond.format_value(node.first_rate)
            } else {
                String::new()
            };
            for (clients, label, offset, color) in [
                (&node.clients, &node.labels[0], -7.0, ColorName::Text),
                (&rate, &node.labels[1], 7.0, ColorName::Muted),
            ] {
                let at = |x| PixelPoint::new(x, middle(row) + offset);
                scene.items.push(text_item(
                    at(left - 5.0),
                    truncate_to_width(clients, TextSize::Small, left - 5.0, measure),
                    TextAnchor::End,
                    TextBaseline::Middle,
                    color,
                ));
                scene.items.push(text_item(
                    at(right + 10.0),
                    truncate_to_width(label, TextSize::Small, size.width - right - 10.0, measure),
                    TextAnchor::Start,
                    TextBaseline::Middle,
                    if node.has_problem { ColorName::Bad } else { color },
                ));
            }
        }
        // An empty plot takes no cursor and no zoom.
        let scale = || AxisScale::new(ScaleKind::Linear, [0.0, 1.0], [0.0, 1.0]);
        DrawnChart {
            scene,
            frame: PlotFrame { plot: Rect::new(0.0, 0.0, 0.0, 0.0), x: scale(), y: scale() },
        }
    }

    fn readout(&self, _: &Viewport, _: &PlotFrame) -> CursorReadout {
        CursorReadout::default()
    }

    fn data_table(&self) -> ChartTable<'_> {
        ChartTable::new(
            ["node", "clients", "contacted first", "ended here"].map(Into::into).into(),
            self.nodes.len(),
            |row| {
                let node = &self.nodes[row];
                [node.labels.join(" · "), node.clients.clone()]
                    .into_iter()
                    .chain(
                        [node.first_rate, node.last_rate]
                            .map(|rate| AxisQuantity::PerSecond.format_value(rate)),
                    )
                    .collect()
            },
        )
    }
}
