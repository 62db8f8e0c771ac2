//! The labelled rows of events between a plot and its x axis.

use crate::annotations::{
    HighlightKind, HighlightedRange, MIN_HIGHLIGHT_WIDTH_PX, TimeAnnotations,
};
use crate::color::{ColorName, Fill};
use crate::scale::PlotFrame;
use crate::scene::{
    MeasureText, PixelPoint, Rect, SceneItem, TextAnchor, TextBaseline, TextSize, text_item,
};
use crate::truncation::truncate_to_width;

const LANE_HEIGHT_PX: f64 = 16.0;
const LANE_PITCH_PX: f64 = 19.0;
/// Keeps the first row's name clear of the lowest label of the y axis.
const TOP_GAP_PX: f64 = 8.0;
const NAME_GAP_PX: f64 = 8.0;
const LABEL_PADDING_PX: f64 = 5.0;
/// Further events that overlap share the last lane of their row.
const MAX_LANES_PER_ROW: usize = 3;
/// A label with less room says nothing. The tooltip has it.
const MIN_LABEL_WIDTH_PX: f64 = 28.0;

/// Events of one row that don't overlap, in order.
struct Lane<'a> {
    row: &'static str,
    events: Vec<&'a HighlightedRange>,
}

/// It has the same rows at any zoom.
pub(crate) struct EventTrack<'a> {
    lanes: Vec<Lane<'a>>,
}

impl<'a> EventTrack<'a> {
    pub fn new(annotations: &'a TimeAnnotations) -> EventTrack<'a> {
        let mut rows = Vec::new();
        for event in &annotations.highlights {
            if !rows.contains(&event.row) {
                rows.push(event.row);
            }
        }
        let lanes = rows.into_iter().flat_map(|row| lanes_of_row(annotations, row));
        EventTrack { lanes: lanes.collect() }
    }

    pub fn height(&self) -> f64 {
        match self.lanes.len() {
            0 => 0.0,
            count => TOP_GAP_PX + LANE_PITCH_PX * count as f64 - 4.0,
        }
    }

    /// The room that the names of the rows need left of the plot.
    pub fn name_width(&self, measure: MeasureText<'_>) -> f64 {
        let widths = self.lanes.iter().map(|lane| measure(lane.row, TextSize::Small) + NAME_GAP_PX);
        widths.fold(0.0, f64::max)
    }

    pub fn draw(&self, frame: &PlotFrame, measure: MeasureText<'_>) -> Vec<SceneItem> {
        let plot = frame.plot;
        let mut items = Vec::new();
        for (index, lane) in self.lanes.iter().enumerate() {
            let top = plot.bottom() + TOP_GAP_PX + LANE_PITCH_PX * index as f64;
            let area = Rect::new(plot.x, top, plot.w, LANE_HEIGHT_PX);
            let fill = Fill::translucent(ColorName::Muted, 0.05);
            items.push(SceneItem::Rects { rects: vec![area], fill });
            if index == 0 || self.lanes[index - 1].row != lane.row {
                let right = plot.x - NAME_GAP_PX;
                let name = truncate_to_width(lane.row, TextSize::Small, right + 0.01, measure);
                let at = PixelPoint::new(right, top + LANE_HEIGHT_PX / 2.0);
                items.push(text_item(
                    at,
                    name,
                    TextAnchor::End,
                    TextBaseline::Middle,
                    ColorName::Muted,
                ));
            }
            draw_lane(lane, area, frame, measure, &mut items);
        }
        items
    }
}

fn lanes_of_row<'a>(annotations: &'a TimeAnnotations, row: &'static str) -> Vec<Lane<'a>> {
    let mut events = Vec::from_iter(annotations.highlights.iter().filter(|event| event.row == row));
    events.sort_by(|a, b| a.from.total_cmp(&b.from));
    let mut lanes = Vec::<Lane>::new();
    for event in events {
        // Without labels, overlapping events can share a lane.
        let is_free = |lane: &Lane| {
            !event.has_label() || lane.events.last().is_none_or(|last| last.to <= event.from)
        };
        let index =
            lanes.iter().position(is_free).unwrap_or(lanes.len()).min(MAX_LANES_PER_ROW - 1);
        if index == lanes.len() {
            lanes.push(Lane { row, events: Vec::new() });
        }
        lanes[index].events.push(event);
    }
    lanes
}

fn draw_lane(
    lane: &Lane,
    area: Rect,
    frame: &PlotFrame,
    measure: MeasureText<'_>,
    items: &mut Vec<SceneItem>,
) {
    let bars = Vec::from_iter(lane.events.iter().filter_map(|event| {
        let rect = event.rect_in(frame)?;
        // The gap separates states that follow each other.
        Some((
            *event,
            Rect::new(rect.x, area.y, (rect.w - 1.0).max(MIN_HIGHLIGHT_WIDTH_PX), area.h),
        ))
    }));
    let mut labels = Vec::new();
    let mut taken_until = area.x;
    for (index, (event, bar)) in bars.iter().enumerate() {
        let (fill, text_color) = colors_of(event);
        items.push(SceneItem::Rects { rects: vec![*bar], fill });
        let next_start = bars.get(index + 1).map_or(area.right(), |(_, next)| next.x);
        let width = measure(&event.label, TextSize::Small);
        let LabelPlace { left, room } = label_place(*bar, [taken_until, next_start], width);
        taken_until = taken_until.max(bar.right());
        if !event.has_label() || room < width.min(MIN_LABEL_WIDTH_PX) {
            continue;
        }
        let text = truncate_to_width(&event.label, TextSize::Small, room, measure);
        taken_until = taken_until.max(left + measure(&text, TextSize::Small));
        let at = PixelPoint::new(left, area.y + area.h / 2.0);
        labels.push(text_item(at, text, TextAnchor::Start, TextBaseline::Middle, text_color));
    }
    items.extend(labels);
}

/// A possible place for a label, in pixels.
#[derive(Clone, Copy)]
struct LabelPlace {
    left: f64,
    /// The available width.
    room: f64,
}

/// Places a bar's label between the ends of the free part of the lane. It is inside the bar if it
/// fits, and otherwise after or before it, or else cut off.
fn label_place(bar: Rect, [free_from, free_to]: [f64; 2], width: f64) -> LabelPlace {
    let between = |left: f64, right: f64| LabelPlace { left, room: right - left - 2.0 };
    let start = bar.x.max(free_from) + LABEL_PADDING_PX;
    let inside = between(start, bar.right().min(free_to));
    let after = between(bar.right().max(free_from) + LABEL_PADDING_PX, free_to);
    let room_before = bar.x - free_from - 2.0 * LABEL_PADDING_PX;
    let before =
        LabelPlace { left: bar.x - LABEL_PADDING_PX - width.min(room_before), room: room_before };

    let places = [inside, after, before].into_iter();
    let fitting = places.clone().find(|place| place.room >= width);
    fitting.or_else(|| places.max_by(|a, b| a.room.total_cmp(&b.room))).unwrap_or(inside)
}

fn colors_of(event: &HighlightedRange) -> (Fill, ColorName) {
    match event.kind {
        HighlightKind::Outage => (Fill::translucent(ColorName::Bad, 0.2), ColorName::Bad),
        HighlightKind::Moment(color) => (Fill::translucent(color, 0.6), color),
        HighlightKind::Event if !event.has_label() => {
            (Fill::translucent(ColorName::Muted, 0.5), ColorName::Text)
        }
        HighlightKind::Event => (Fill::translucent(ColorName::Muted, 0.32), ColorName::Text),
        HighlightKind::State | HighlightKind::Shaded => {
            (Fill::translucent(ColorName::Muted, 0.18), ColorName::Text)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_label_never_crosses_an_end_of_its_bar() {
        let bar = Rect::new(40.0, 0.0, 50.0, LANE_HEIGHT_PX);
        for width in (10..200).map(f64::from) {
            let LabelPlace { left, room } = label_place(bar, [0.0, 170.0], width);
            let label = left..left + width.min(room);
            assert!(!label.contains(&bar.x) && !label.contains(&bar.right()), "{label:?}");
            assert!(label.end - label.start >= width.min(70.0), "{label:?}");
        }
    }
}
