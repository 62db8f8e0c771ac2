//! Rows of spans on a time axis, for example the operations of each client.

use super::axis::{self, Axis};
use super::colour::{ColourName, Fill};
use super::figure::{Chart, ChartError, Entry, Figure, Reading, Readout, Sign, Table};
use super::number::moment;
use super::scale::Frame;
use super::scene::{
    Anchor, Baseline, Dash, Item, Measure, Point, Rect, Scene, Size, Stroke, TextSize,
};
use super::viewport::{Cursor, Navigate, Step, Viewport};

/// Height of a span, px.
const THICK: f64 = 22.0;

/// A span of time.
#[derive(Clone, Debug, PartialEq)]
pub struct Span {
    /// Index of its row.
    pub row: usize,
    /// When it began, seconds since the start.
    pub from: f64,
    /// When it ended; `None` if it did not.
    pub to: Option<f64>,
    /// A short text in it.
    pub text: String,
    /// Its colour.
    pub colour: ColourName,
}

/// Rows of spans.
#[derive(Clone, Debug)]
pub struct SpanChart {
    title: String,
    sentence: String,
    axis: Axis,
    rows: Vec<String>,
    spans: Vec<Span>,
    legend: Vec<(String, ColourName)>,
}

impl SpanChart {
    /// A chart of spans in the order in which they began. `sentence` describes the chart, `legend`
    /// explains the colours.
    ///
    /// # Errors
    /// A span is not finite, ends before it begins, or has no row.
    pub fn new(
        (title, sentence): (&str, &str),
        axis: Axis,
        rows: Vec<String>,
        spans: Vec<Span>,
        legend: Vec<(String, ColourName)>,
    ) -> Result<Self, ChartError> {
        for span in &spans {
            let end = span.to.unwrap_or(span.from);
            if !(span.from.is_finite() && end.is_finite() && span.from <= end) {
                let needed = "finite and not before the start";
                return Err(ChartError::Value { what: span.text.clone(), needed, value: end });
            }
            if span.row >= rows.len() {
                let value = span.row as f64;
                return Err(ChartError::Value { what: span.text.clone(), needed: "a row", value });
            }
        }
        let (title, sentence) = (title.to_owned(), sentence.to_owned());
        Ok(Self { title, sentence, axis, rows, spans, legend })
    }

    fn when(span: &Span) -> String {
        match span.to {
            Some(to) => format!("{} to {}", moment(span.from), moment(to)),
            None => format!("from {}, no answer", moment(span.from)),
        }
    }

    /// The span whose start is nearest to the cursor. If the cursor is in a row, only its spans are
    /// considered.
    fn at(&self, view: &Viewport) -> Option<usize> {
        let cursor = view.cursor?;
        let row = cursor.y.map(|y| y.floor().max(0.0) as usize);
        let in_row = |i: &usize| row.is_none_or(|row| self.spans[*i].row == row);
        let far = |i: &usize| {
            let span = &self.spans[*i];
            let inside = span.from <= cursor.x && span.to.is_none_or(|to| cursor.x <= to);
            if inside { 0.0 } else { (span.from - cursor.x).abs() }
        };
        (0..self.spans.len()).filter(in_row).min_by(|a, b| far(a).total_cmp(&far(b)))
    }
}

impl Navigate for SpanChart {
    fn domain(&self) -> [f64; 2] {
        let ends = self.spans.iter().flat_map(|s| [s.from, s.to.unwrap_or(s.from)]);
        let (lo, hi) =
            ends.fold((f64::INFINITY, f64::NEG_INFINITY), |(a, b), v| (a.min(v), b.max(v)));
        if lo > hi {
            return [0.0, 1.0];
        }
        let beside = ((hi - lo) * 0.06).max(1e-6);
        [lo - beside, hi + beside]
    }

    fn step(&self, view: &Viewport, frame: &Frame, step: Step) -> Option<Cursor> {
        let last = self.spans.len().checked_sub(1)?;
        let i = match (step, self.at(view)) {
            (Step::First, _) | (Step::On | Step::Down, None) => 0,
            (Step::Last, _) | (Step::Back | Step::Up, None) => last,
            (Step::Back | Step::Up, Some(i)) => i.saturating_sub(1),
            (Step::On | Step::Down, Some(i)) => (i + 1).min(last),
        };
        let span = &self.spans[i];
        Some(Cursor { x: span.from, y: Some(span.row as f64 + axis::row_middle(frame).0) })
    }
}

impl Chart for SpanChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn sentence(&self) -> String {
        self.sentence.clone()
    }

    fn legend(&self) -> Vec<Entry> {
        let entry = |(label, colour): &(String, ColourName)| Entry {
            label: label.clone(),
            colour: *colour,
            sign: Sign::Patch,
            series: None,
        };
        self.legend.iter().map(entry).collect()
    }

    fn draw(&self, view: &Viewport, size: Size, measure: Measure<'_>) -> Figure {
        let names: Vec<&str> = self.rows.iter().map(String::as_str).collect();
        let domain = view.domain(self.domain());
        let beside = size.width >= 480.0;
        let rows = axis::rows(size, &self.axis, domain, &names, 0.0, beside, measure);
        let (frame, plot) = (rows.frame, rows.frame.plot);
        let thick = THICK.min(rows.room * 0.8);
        let (mut data, mut texts) = (Vec::new(), Vec::new());
        for span in &self.spans {
            let y = frame.y.px(span.row as f64 + rows.middle);
            let from = frame.x.px(span.from);
            // A span without an end is open at the edge of the plot.
            let to = span.to.map_or(plot.right() + 8.0, |to| frame.x.px(to)).max(from + 3.0);
            let rect = Rect::between(from, y - thick / 2.0, to, y + thick / 2.0);
            data.push(Item::Rects { rects: vec![rect], fill: Fill::faded(span.colour, 0.3) });
            let corner = |x: f64, y: f64| Point::new(x, y);
            let mut ends = vec![
                [corner(rect.x, rect.y), corner(rect.right(), rect.y)],
                [corner(rect.x, rect.bottom()), corner(rect.right(), rect.bottom())],
                [corner(rect.x, rect.y), corner(rect.x, rect.bottom())],
            ];
            if span.to.is_some() {
                ends.push([corner(rect.right(), rect.y), corner(rect.right(), rect.bottom())]);
            }
            let dash = if span.to.is_some() { Dash::Solid } else { Dash::Dashed };
            data.push(Item::Segments { ends, stroke: Stroke::px(span.colour, 1.5).dashed(dash) });
            let room = to.min(plot.right()) - from.max(plot.x);
            let wide = measure(&span.text, TextSize::Small) + 8.0;
            let (x, anchor) = if wide <= room {
                ((from.max(plot.x) + to.min(plot.right())) / 2.0, Anchor::Middle)
            } else if to + wide <= plot.right() {
                (to + 4.0, Anchor::Start)
            } else {
                (from - 4.0, Anchor::End)
            };
            let shown = axis::shortened(&span.text, TextSize::Small, plot.w, measure);
            let inside = (plot.x..=plot.right()).contains(&x);
            if inside {
                let at = Point::new(x, y);
                texts.push(axis::text(at, shown, anchor, Baseline::Middle, ColourName::Text));
            }
        }
        let mut scene = Scene::new(size);
        scene.items = rows.items;
        scene.items.push(Item::Clip { rect: axis::clip(&frame, view), items: data });
        scene.items.extend(texts);
        Figure { scene, frame }
    }

    fn readout(&self, view: &Viewport, _: &Frame) -> Readout {
        let Some(span) = self.at(view).map(|i| &self.spans[i]) else { return Readout::default() };
        let value = Self::when(span);
        Readout {
            at: self.rows.get(span.row).cloned().unwrap_or_default(),
            values: vec![Reading { series: None, label: span.text.clone(), value }],
        }
    }

    fn table(&self) -> Table<'_> {
        let headers = ["who", "what", "when"].map(str::to_owned).to_vec();
        Table::new(headers, self.spans.len(), move |i| {
            let span = &self.spans[i];
            let row = self.rows.get(span.row).cloned().unwrap_or_default();
            vec![row, span.text.clone(), Self::when(span)]
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::number::Quantity;
    use super::super::scene::rough_width;
    use super::*;

    fn span(row: usize, from: f64, to: Option<f64>, text: &str) -> Span {
        Span { row, from, to, text: text.into(), colour: ColourName::series(row) }
    }

    fn chart() -> SpanChart {
        let rows = vec!["client 12".into(), "client 4".into()];
        let spans = vec![span(0, 3.1, None, "writes B"), span(1, 3.3, Some(3.4), "reads A")];
        let axis = Axis::linear("time", Quantity::Elapsed);
        let legend = vec![("A".into(), ColourName::series(0))];
        SpanChart::new(("One key", "It contradicts itself."), axis, rows, spans, legend).unwrap()
    }

    #[test]
    fn every_span_has_its_words_inside_the_picture() {
        for width in [900.0, 400.0, 320.0] {
            let drawn = chart().draw(&Viewport::default(), Size::new(width, 180.0), &rough_width);
            let labels = drawn.scene.labels();
            assert!(labels.iter().any(|l| l.text == "writes B"), "{width}");
            for label in labels {
                let [a, _, b, _] = axis::rough_bounds(label);
                assert!(a >= -0.01 && b <= width + 0.01, "{} at {width}", label.text);
            }
        }
    }

    #[test]
    fn keys_go_from_span_to_span() {
        let (chart, mut view) = (chart(), Viewport::default());
        let frame = chart.draw(&view, Size::new(900.0, 180.0), &rough_width).frame;
        view.cursor = chart.step(&view, &frame, Step::Down);
        assert!(chart.readout(&view, &frame).spoken().contains("no answer"));
        view.cursor = chart.step(&view, &frame, Step::Down);
        assert_eq!(chart.readout(&view, &frame).at, "client 4");
        assert_eq!(chart.table().rows(0, 9).count(), 2);
    }

    #[test]
    fn impossible_spans_are_refused() {
        for bad in
            [span(0, 2.0, Some(1.0), ""), span(7, 0.0, None, ""), span(0, f64::NAN, None, "")]
        {
            let axis = Axis::linear("", Quantity::Elapsed);
            assert!(SpanChart::new(("", ""), axis, vec!["a".into()], vec![bad], vec![]).is_err());
        }
    }
}
