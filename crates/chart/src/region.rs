//! Marked spans of time, and the lanes below the axis, which show events and who led. All charts
//! over time use them.

use super::axis;
use super::colour::{ColourName, Fill};
use super::number::Quantity;
use super::scale::Frame;
use super::scene::{Anchor, Baseline, Item, Measure, Point, Rect, Size, Stroke, TextSize};

/// Height of the lane, px.
const LANE: f64 = 16.0;

/// The meaning of a marked span of time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RegionKind {
    /// An event, such as a fault.
    Event,
    /// Excluded values, such as those of the warm-up.
    Excluded,
    /// The browser was disturbed. Drawn as a thin line above the data, without a label.
    Disturbed,
}

/// A marked span of time.
#[derive(Clone, Debug, PartialEq)]
pub struct Region {
    /// Its start, in the unit of the x axis.
    pub from: f64,
    /// Its end.
    pub to: f64,
    pub label: String,
    /// Its meaning.
    pub kind: RegionKind,
}

/// A span in the lane.
#[derive(Clone, Debug, PartialEq)]
pub struct Stretch {
    /// Its start, in the unit of the x axis.
    pub from: f64,
    /// Its end.
    pub to: f64,
    pub label: String,
    /// Its colour; `None` if there was nobody, such as no leader.
    pub colour: Option<ColourName>,
}

/// Marks of a chart over time, in addition to its data.
#[derive(Clone, Debug, Default)]
pub struct Marks {
    /// Marked spans.
    pub regions: Vec<Region>,
    /// The lane's name and its spans. Without spans there is no lane.
    pub lane: (String, Vec<Stretch>),
}

impl Marks {
    /// The part of a picture that the lanes leave for the plot and its axes.
    pub fn above_lanes(&self, size: Size) -> Size {
        let has_events = self.regions.iter().any(|r| r.kind == RegionKind::Event);
        let lanes = u8::from(has_events) + u8::from(!self.lane.1.is_empty());
        Size::new(size.width, size.height - LANE * f64::from(lanes))
    }

    /// Adds the lanes below the axis, where they hide no data.
    fn lanes(&self, frame: &Frame, measure: Measure<'_>, items: &mut Vec<Item>) {
        let mut top = frame.plot.bottom() + axis::BOTTOM;
        let band = |span: Rect, top| vec![Rect::new(span.x, top, span.w.max(2.0), LANE - 2.0)];
        let events = self.regions.iter().filter(|r| r.kind == RegionKind::Event);
        let events: Vec<_> =
            events.filter_map(|r| Some((across(frame, r.from, r.to)?, r))).collect();
        for (i, (span, event)) in events.iter().enumerate() {
            items
                .push(Item::Rects { rects: band(*span, top), fill: Fill::solid(ColourName::Band) });
            // A label begins at its own event, and ends before the next one.
            let later =
                events.iter().enumerate().filter(|(j, (other, _))| (other.x, *j) > (span.x, i));
            let right = later.map(|(_, (other, _))| other.x).fold(frame.plot.right(), f64::min);
            items.extend(caption(&event.label, span.x + 3.0, right, top + 1.0, measure));
        }
        top += if events.is_empty() { 0.0 } else { LANE };
        let (name, stretches) = &self.lane;
        for s in stretches {
            let Some(span) = across(frame, s.from, s.to) else { continue };
            let rects = band(span, top);
            items.push(match s.colour {
                Some(colour) => Item::Rects { rects, fill: Fill::faded(colour, 0.25) },
                None => Item::Hatch { rects, colour: ColourName::Bad },
            });
            items.extend(caption(&s.label, span.x + 3.0, span.right(), top + 1.0, measure));
        }
        if !stretches.is_empty() && measure(name, TextSize::Small) < frame.plot.x - 2.0 {
            items.extend(caption(name, 0.0, frame.plot.x, top + 1.0, measure));
        }
    }

    /// Returns the marks behind the data, and adds labels and lanes to `over`. If a picture fills
    /// the plot, spans have edges, and excluded ones fade it.
    pub fn items(
        &self,
        frame: &Frame,
        measure: Measure<'_>,
        over_picture: bool,
        over: &mut Vec<Item>,
    ) -> Vec<Item> {
        let plot = frame.plot;
        let mut items = Vec::new();
        for r in &self.regions {
            let Some(rect) = across(frame, r.from, r.to) else { continue };
            match r.kind {
                RegionKind::Disturbed => {
                    let line = Rect::between(rect.x, plot.y, rect.right(), plot.y + 3.0);
                    let fill = Fill::faded(ColourName::Muted, 0.6);
                    items.push(Item::Rects { rects: vec![line], fill });
                }
                _ if over_picture => {
                    if r.kind == RegionKind::Excluded {
                        let fill = Fill::faded(ColourName::Surface, 0.65);
                        items.push(Item::Rects { rects: vec![rect], fill });
                    }
                    let edge = |x| [Point::new(x, plot.y), Point::new(x, plot.bottom())];
                    let ends = vec![edge(rect.x), edge(rect.right())];
                    items.push(Item::Segments { ends, stroke: Stroke::hair(ColourName::Muted) });
                }
                RegionKind::Event => {
                    let fill = Fill::faded(ColourName::Band, 0.2);
                    items.push(Item::Rects { rects: vec![rect], fill });
                }
                RegionKind::Excluded => {
                    let fill = Fill::faded(ColourName::Muted, 0.12);
                    items.push(Item::Rects { rects: vec![rect], fill });
                }
            }
            if r.kind == RegionKind::Excluded {
                // On a picture, the label is readable only where the picture is faded.
                let right = if over_picture { rect.right() } else { plot.right() };
                over.extend(caption(&r.label, rect.x + 3.0, right, plot.y + 2.0, measure));
            }
        }
        self.lanes(frame, measure, over);
        items
    }

    /// The marks in words.
    pub fn words(&self, x: Quantity) -> String {
        let mut out = String::new();
        for r in &self.regions {
            out += &format!(" {} from {} to {}.", r.label, x.text(r.from), x.text(r.to));
        }
        let (name, stretches) = &self.lane;
        for s in stretches {
            out += &format!(" {name}: {} from {} to {}.", s.label, x.text(s.from), x.text(s.to));
        }
        out
    }
}

/// The part of the plot between two times. `None` if it has no width.
fn across(frame: &Frame, from: f64, to: f64) -> Option<Rect> {
    let plot = frame.plot;
    let [a, b] = [from, to].map(|v| frame.x.px(v).clamp(plot.x, plot.right()));
    (b > a).then(|| Rect::between(a, plot.y, b, plot.bottom()))
}

/// A small label, shortened to the available width.
fn caption(text: &str, x: f64, right: f64, top: f64, measure: Measure<'_>) -> Option<Item> {
    let text = axis::shortened(text, TextSize::Small, right - x, measure);
    (!text.is_empty()).then(|| {
        let at = Point::new(x, top);
        axis::text(at, text, Anchor::Start, Baseline::Top, ColourName::Text)
    })
}
