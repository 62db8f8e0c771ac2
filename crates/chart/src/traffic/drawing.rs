//! Draws the elements of a flow diagram in its three columns.

use super::TrafficNode;
use crate::color::{ColorName, Fill};
use crate::scene::{
    ChartSize, MarkerShape, MeasureText, PixelPoint, Rect, Scene, SceneItem, TextAnchor,
    TextBaseline, TextLabel, TextSize,
};
use crate::truncation::truncate_to_width;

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
pub(super) const RATE_INSET_PX: f64 = 10.0;
/// Between the start of the bands and the nearest client dot.
const CLIENT_DOT_GAP_PX: f64 = 12.0;
const PLATE_HEIGHT_PX: f64 = 20.0;
/// Left and right of a plate's name, together.
const PLATE_PADDING_PX: f64 = 12.0;

/// What a band carries.
#[derive(Clone, Copy)]
pub(super) enum BandKind {
    /// Requests from clients to the node that they contact first.
    Sent,
    /// Requests that end at that node.
    Kept,
    /// Requests that end at another node.
    Redirected,
}

impl BandKind {
    pub fn fill(self, run_color: ColorName) -> Fill {
        match self {
            BandKind::Sent => Fill::translucent(run_color, 0.24),
            BandKind::Kept => Fill::translucent(run_color, 0.38),
            BandKind::Redirected => Fill::translucent(ColorName::Muted, 0.24),
        }
    }
}

/// The items of a diagram, and where its columns are.
pub(super) struct Drawing<'a> {
    pub scene: Scene,
    measure: MeasureText<'a>,
    pub is_detailed: bool,
    /// Where the bands begin, fork and end.
    pub left: f64,
    pub fork: f64,
    pub right: f64,
}

impl<'a> Drawing<'a> {
    pub fn new(size: ChartSize, measure: MeasureText<'a>) -> Self {
        let is_detailed = size.width >= MIN_DETAILED_WIDTH_PX;
        // The margins hold the labels of the clients and of the servers.
        let (left, right_margin) = if is_detailed { (160.0, 240.0) } else { (68.0, 170.0) };
        let right = size.width - right_margin;
        let fork = f64::midpoint(left, right);
        Drawing { scene: Scene::new(size), measure, is_detailed, left, fork, right }
    }

    pub fn add_headings(&mut self, last_heading: &str) {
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
    pub fn add_band(&mut self, from: PixelPoint, to: PixelPoint, width: f64, fill: Fill) {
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

    pub fn add_text(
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
    pub fn add_rate(&mut self, top: f64, width: f64, text: &str) {
        if self.is_detailed && width >= TextSize::Normal.font_size_px() + 3.0 {
            let at = [self.right - RATE_INSET_PX, top + width / 2.0];
            self.add_text(at, TextAnchor::End, text, TextSize::Normal, ColorName::Text);
        }
    }

    pub fn add_clients(&mut self, count: usize, y: f64, color: ColorName) {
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
    pub fn add_name_plate(&mut self, name: &str, y: f64, color: ColorName) {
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

    pub fn add_server(&mut self, node: &TrafficNode, share: &str, y: f64) {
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
