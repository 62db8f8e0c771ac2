//! Where the parts of a cluster's picture are. Lengths are in CSS pixels.

use super::ClusterChart;
use super::columns::{Column, choose_columns};
use crate::scene::{ChartSize, Rect};

const LIVE_HEIGHT: f64 = 312.0;
const HEADING_HEIGHT: f64 = 44.0;
/// Of the clients' latency, and the first row of their markers.
const CLIENTS_HEIGHT: f64 = 58.0;
const WIDE_CLIENTS_HEIGHT: f64 = 68.0;
/// Between the markers and the highest pile.
pub(super) const MIN_ARROW_HEIGHT: f64 = 18.0;
const BLOCK_PITCH: f64 = 6.0;
const BOX_HEIGHT: f64 = 42.0;
const WIDE_BOX_HEIGHT: f64 = 68.0;
const BUTTON_HEIGHT: f64 = 30.0;
const RAIL_HEIGHT: f64 = 32.0;
const SCALE_NOTE_HEIGHT: f64 = 16.0;
/// From this width on, a column of a live picture is drawn larger, with arrows beside its node.
const MIN_WIDE_COLUMN: f64 = 340.0;
const MAX_COLUMN: f64 = 400.0;

pub(super) fn height_of(chart: &ClusterChart) -> f64 {
    if chart.is_live {
        return LIVE_HEIGHT;
    }
    let piles = f64::from(chart.scale.blocks.max(2)) * BLOCK_PITCH;
    let above_nodes = CLIENTS_HEIGHT + MIN_ARROW_HEIGHT + piles;
    top_of(chart) + above_nodes + BOX_HEIGHT + RAIL_HEIGHT + scale_note_height(chart)
}

fn top_of(chart: &ClusterChart) -> f64 {
    if chart.heading.is_some() { HEADING_HEIGHT } else { 0.0 }
}

fn scale_note_height(chart: &ClusterChart) -> f64 {
    if chart.scale.describe().is_empty() { 0.0 } else { SCALE_NOTE_HEIGHT }
}

pub(super) struct Layout {
    pub columns: Vec<Column>,
    pub column_width: f64,
    pub is_wide: bool,
    pub size: ChartSize,
    /// Below the heading.
    pub top: f64,
    /// Below the first row of markers.
    pub clients_bottom: f64,
    box_top: f64,
    box_height: f64,
}

impl Layout {
    pub fn new(chart: &ClusterChart, size: ChartSize) -> Layout {
        let columns = choose_columns(chart, size.width);
        let column_width = (size.width / columns.len().max(1) as f64).min(MAX_COLUMN);
        let is_wide = chart.is_live && column_width >= MIN_WIDE_COLUMN;
        let box_height = match (is_wide, chart.has_buttons) {
            (true, _) => WIDE_BOX_HEIGHT,
            (false, true) => BOX_HEIGHT + BUTTON_HEIGHT,
            (false, false) => BOX_HEIGHT,
        };
        let top = top_of(chart);
        // The note of a live picture comes and goes, and must not move the nodes.
        let note_height = if chart.is_live { 0.0 } else { scale_note_height(chart) };
        let rail_height =
            if chart.is_live && !is_wide { RAIL_HEIGHT + SCALE_NOTE_HEIGHT } else { RAIL_HEIGHT };
        Layout {
            columns,
            column_width,
            is_wide,
            size,
            top,
            clients_bottom: top + if is_wide { WIDE_CLIENTS_HEIGHT } else { CLIENTS_HEIGHT },
            box_top: size.height - note_height - rail_height - box_height,
            box_height,
        }
    }

    pub fn centre_of(&self, position: usize) -> f64 {
        let from_middle = position as f64 - (self.columns.len() as f64 - 1.0) / 2.0;
        self.size.width / 2.0 + from_middle * self.column_width
    }

    pub fn box_at(&self, position: usize) -> Rect {
        let width = if self.is_wide { 224.0 } else { (self.column_width - 8.0).min(132.0) };
        Rect::new(self.centre_of(position) - width / 2.0, self.box_top, width, self.box_height)
    }

    pub fn button_at(&self, position: usize) -> Rect {
        const WIDE_BUTTON_WIDTH: f64 = 88.0;
        let node = self.box_at(position);
        if self.is_wide {
            let left = node.right() - WIDE_BUTTON_WIDTH - 6.0;
            Rect::new(left, node.bottom() - BUTTON_HEIGHT - 6.0, WIDE_BUTTON_WIDTH, BUTTON_HEIGHT)
        } else {
            Rect::new(node.x, node.bottom() - BUTTON_HEIGHT, node.w, BUTTON_HEIGHT)
        }
    }
}
