//! Values over time: several series, confidence bands, and marked spans that were disturbed or are
//! excluded.

use std::sync::Arc;

use super::axis::{self, Axis};
use super::colour::{ColourName, Fill};
use super::decimate;
use super::figure::{
    Chart, ChartError, Entry, Figure, Reading, Readout, Sign, Table, check_length, check_rising,
    step_through,
};
use super::marking::{alone, band_outline, marks, whiskers};
use super::region::Marks;
use super::scale::{Frame, Kind, Scale};
use super::scene::{Dash, Item, Measure, Point, Scene, Shape, Size, Stroke, Weight};
use super::viewport::{Cursor, Navigate, Step, Viewport};

/// With more points than this, lines are one device pixel wide.
const DENSE: usize = 3000;
/// With at most this many points, each gets a marker.
const FEW: usize = 60;

/// One series: a value for each time of the chart, NaN if there is none.
#[derive(Clone, Debug)]
pub struct Series {
    /// Its name.
    pub label: String,
    /// Its colour.
    pub colour: ColourName,
    /// A value for each time, in the unit of the y axis; NaN is a gap.
    pub y: Arc<[f64]>,
    /// Lower and upper end of an interval for each value, NaN if there is none.
    pub band: Option<[Arc<[f64]>; 2]>,
}

/// A chart of values over time.
#[derive(Clone, Debug)]
pub struct LineChart {
    title: String,
    x_axis: Axis,
    y_axis: Axis,
    x: Arc<[f64]>,
    series: Vec<Series>,
    marks: Marks,
    from_zero: bool,
    /// End of the period that the last value represents.
    end: Option<f64>,
    span: Option<[f64; 2]>,
    /// For each series, the index of its sign. If empty, signs follow from the colours.
    signs: Vec<usize>,
    /// Where lines are interrupted: rising indices of the times.
    breaks: Vec<usize>,
    /// Whether intervals are drawn as error bars at each value, instead of a band along the line.
    whiskers: bool,
    /// A name for each position on the x axis. If empty, its value is shown.
    names: Vec<String>,
}

impl LineChart {
    /// A chart over the times `x`, in the unit of `x_axis`.
    pub fn new(title: &str, x_axis: Axis, y_axis: Axis, x: Arc<[f64]>) -> Result<Self, ChartError> {
        check_rising(&x_axis.title, &x)?;
        Ok(Self {
            title: title.to_owned(),
            x_axis,
            y_axis,
            x,
            series: Vec::new(),
            marks: Marks::default(),
            from_zero: false,
            end: None,
            span: None,
            signs: Vec::new(),
            breaks: Vec::new(),
            whiskers: false,
            names: Vec::new(),
        })
    }

    /// Adds a series.
    ///
    /// # Errors
    /// It or its band does not have one value for each time.
    pub fn with(mut self, series: Series) -> Result<Self, ChartError> {
        check_length(&series.label, series.y.len(), self.x.len())?;
        for edge in series.band.iter().flatten() {
            check_length(&format!("{} (band)", series.label), edge.len(), self.x.len())?;
        }
        self.series.push(series);
        Ok(self)
    }

    /// Adds a series with the next colour. Values may be missing.
    pub fn with_values(
        self,
        label: &str,
        values: impl IntoIterator<Item = Option<f64>>,
    ) -> Result<Self, ChartError> {
        let colour = ColourName::series(self.series.len());
        let y = values.into_iter().map(|v| v.unwrap_or(f64::NAN)).collect();
        self.with(Series { label: label.to_owned(), colour, y, band: None })
    }

    /// Marks spans of time.
    pub fn with_marks(mut self, marks: Marks) -> Self {
        self.marks = marks;
        self
    }

    /// Whether a linear y axis starts at zero even if the values do not.
    pub fn from_zero(mut self, yes: bool) -> Self {
        self.from_zero = yes;
        self
    }

    /// Each value represents the time until the next one, and the last value the time until `end`.
    pub fn until(mut self, end: f64) -> Self {
        self.end = Some(end);
        self
    }

    /// Extends the y axis to include these values, so that several charts have the same scale.
    pub fn spanning(mut self, span: Option<[f64; 2]>) -> Self {
        self.span = span;
        self
    }

    /// The smallest and the largest value of all series. `None` if there are none.
    pub fn span(&self) -> Option<[f64; 2]> {
        let all = self.series.iter().flat_map(|s| s.y.iter().copied());
        let drawn = all.filter(|v| v.is_finite() && (self.y_axis.kind != Kind::Log || *v > 0.0));
        drawn.map(|v| [v, v]).reduce(|[lo, hi], [v, _]| [lo.min(v), hi.max(v)])
    }

    /// Gives each series the sign with this index, instead of the one of its own position. So a run
    /// has the same sign in several charts.
    pub fn with_signs(mut self, signs: Vec<usize>) -> Self {
        self.signs = signs;
        self
    }

    /// Interrupts the lines at these rising indices of the times, because the values on both sides
    /// are not comparable.
    pub fn with_breaks(mut self, breaks: Vec<usize>) -> Self {
        self.breaks = breaks;
        self
    }

    /// Shows intervals as error bars at each value, for values that are independent of each other.
    pub fn with_whiskers(mut self) -> Self {
        self.whiskers = true;
        self
    }

    /// Names the positions on the x axis.
    pub fn with_names(mut self, names: Vec<String>) -> Result<Self, ChartError> {
        check_length("names", names.len(), self.x.len())?;
        self.names = names;
        Ok(self)
    }

    /// The n-th position on the x axis in words.
    fn place(&self, n: usize) -> String {
        self.names.get(n).cloned().unwrap_or_else(|| self.x_axis.quantity.text(self.x[n]))
    }

    fn shape(&self, series: usize) -> Shape {
        Shape::of_series(
            self.signs.get(series).copied().unwrap_or(self.series[series].colour.number(series)),
        )
    }

    /// The line of a series, interrupted at the breaks.
    fn line(&self, s: &Series, frame: &Frame) -> Vec<Point> {
        let mut points = Vec::with_capacity((frame.plot.w as usize * 4).min(s.y.len()) + 2);
        let ends = self.breaks.iter().copied().chain([self.x.len()]);
        let mut from = 0;
        for to in ends {
            let (x, y) = (self.x.get(from..to), s.y.get(from..to));
            if let (Some(x), Some(y)) = (x, y) {
                if !points.is_empty() {
                    points.push(Point::BREAK);
                }
                decimate::line(x, y, &frame.x, &frame.y, &mut points);
            }
            from = to;
        }
        points
    }

    fn shown<'a>(&'a self, view: &'a Viewport) -> impl Iterator<Item = (usize, &'a Series)> {
        self.series.iter().enumerate().filter(|(i, _)| view.shows(*i))
    }

    fn y_domain(&self, view: &Viewport, x: [f64; 2], height: f64) -> [f64; 2] {
        let log = self.y_axis.kind == Kind::Log;
        let mut d = self.span;
        for (_, s) in self.shown(view) {
            for y in std::iter::once(&s.y).chain(s.band.iter().flatten()) {
                if let Some([a, b]) = decimate::extent(&self.x, y, x, log) {
                    d = Some(d.map_or([a, b], |[lo, hi]| [lo.min(a), hi.max(b)]));
                }
            }
        }
        let [mut lo, hi] = d.unwrap_or(if log { [1.0, 10.0] } else { [0.0, 1.0] });
        if self.from_zero && !log {
            lo = lo.min(0.0);
        }
        self.y_axis.widened(Scale::new(self.y_axis.kind, [lo, hi], [1.0, 0.0]).domain(), height)
    }
}

impl Navigate for LineChart {
    fn domain(&self) -> [f64; 2] {
        match (self.x.first(), self.x.last()) {
            (Some(a), Some(b)) => {
                let end = self.end.unwrap_or(*b).max(*b);
                Scale::new(self.x_axis.kind, [*a, end], [0.0, 1.0]).domain()
            }
            _ => [0.0, 1.0],
        }
    }

    fn step(&self, view: &Viewport, frame: &Frame, step: Step) -> Option<Cursor> {
        step_through(&self.x, view, frame, step)
    }

    fn whole(&self, [from, to]: [f64; 2]) -> [f64; 2] {
        let next = self.x.partition_point(|x| *x <= to);
        let until = self.end.map(|end| self.x.get(next).copied().unwrap_or(end));
        [from, until.unwrap_or(to)]
    }
}

impl Chart for LineChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn sentence(&self) -> String {
        let q = self.x_axis.quantity;
        let [a, b] = self.domain();
        let mut out = format!("{}, from {} to {}.", self.title, q.text(a), q.text(b));
        for s in &self.series {
            let mut v: Vec<f64> = s.y.iter().copied().filter(|v| v.is_finite()).collect();
            if v.is_empty() {
                out += &format!(" {}: no values.", s.label);
                continue;
            }
            let n = v.len();
            v.sort_unstable_by(f64::total_cmp);
            let middle = v[n / 2];
            let (lo, hi) = v.iter().fold((f64::MAX, f64::MIN), |(l, h), x| (l.min(*x), h.max(*x)));
            let text = |v| self.y_axis.quantity.text(v);
            out += &format!(
                " {}: typically {}, between {} and {}.",
                s.label,
                text(middle),
                text(lo),
                text(hi)
            );
        }
        out + &self.marks.words(q)
    }

    fn legend(&self) -> Vec<Entry> {
        let many = self.series.len() > 1;
        let sign = |i| {
            if many { Sign::Marked(Dash::Solid, self.shape(i)) } else { Sign::Line(Dash::Solid) }
        };
        self.series
            .iter()
            .enumerate()
            .map(|(i, s)| Entry {
                label: s.label.clone(),
                colour: s.colour,
                sign: sign(i),
                series: Some(i),
            })
            .collect()
    }

    /// The index of the position on the x axis.
    fn picked(&self, view: &Viewport, _: &Frame) -> Option<usize> {
        decimate::nearest(&self.x, view.cursor?.x)
    }

    fn draw(&self, view: &Viewport, size: Size, measure: Measure<'_>) -> Figure {
        let x_domain = view.domain(self.domain());
        let y_domain = self.y_domain(view, x_domain, axis::plot_height(size, &self.y_axis));
        let (frame, furniture) = axis::xy(
            self.marks.above_lanes(size),
            &self.x_axis,
            x_domain,
            &self.y_axis,
            y_domain,
            measure,
        );
        let mut scene = Scene::new(size);
        let mut over = Vec::new();
        let mut data = self.marks.items(&frame, measure, false, &mut over);
        for (_, s) in self.shown(view) {
            match &s.band {
                Some(band) if self.whiskers => {
                    let ends = whiskers(&self.x, band, &frame);
                    data.push(Item::Segments {
                        ends,
                        stroke: Stroke::px(s.colour, 1.0).faded(0.7),
                    });
                }
                Some(band) => {
                    let points = band_outline(&self.x, band, &frame);
                    data.push(Item::Area { points, fill: Fill::faded(s.colour, 0.18) });
                }
                None => {}
            }
        }
        let mut lines: Vec<(usize, &Series, Vec<Point>)> = Vec::with_capacity(self.series.len());
        let mut corners = 0;
        for (i, s) in self.shown(view) {
            let points = self.line(s, &frame);
            corners += points.len();
            lines.push((i, s, points));
        }
        let weight = if corners > DENSE { Weight::Hair } else { Weight::Px(1.5) };
        let many = self.series.len() > 1;
        for (i, s, points) in lines {
            let mut marked = if points.len() <= FEW {
                points.iter().copied().filter(|p| p.is_drawn()).collect()
            } else if many {
                marks(&points, &frame, i)
            } else {
                Vec::new()
            };
            if points.len() > FEW {
                marked.extend(alone(&points));
            }
            data.push(Item::Path { points, stroke: Stroke { weight, ..Stroke::hair(s.colour) } });
            let (shape, fill) = (self.shape(i), Fill::solid(s.colour));
            data.push(Item::Markers { points: marked, shape, radius: 3.5, fill, hollow: false });
        }
        scene.items = furniture;
        scene.items.push(Item::Clip { rect: axis::clip(&frame, view), items: data });
        scene.items.extend(over);
        Figure { scene, frame }
    }

    fn overlay(&self, view: &Viewport, frame: &Frame, size: Size, measure: Measure<'_>) -> Scene {
        let mut scene = Scene::new(size);
        axis::selection(view, frame, &mut scene.items);
        let Some(i) = view.cursor.and_then(|c| decimate::nearest(&self.x, c.x)) else {
            return scene;
        };
        let snapped =
            Viewport { cursor: Some(Cursor { x: self.x[i], y: None }), ..Viewport::default() };
        let at = self.place(i);
        axis::crosshair(&snapped, frame, &at, size, measure, &mut scene.items);
        if frame.x.contains(self.x[i]) {
            for (n, s) in self.shown(view) {
                let p = frame.at(self.x[i], s.y[i]);
                if p.is_drawn() && frame.plot.contains(p) {
                    let (points, fill) = (vec![p], Fill::solid(s.colour));
                    scene.items.push(Item::Markers {
                        points,
                        shape: self.shape(n),
                        radius: 4.5,
                        fill,
                        hollow: false,
                    });
                }
            }
        }
        scene
    }

    fn readout(&self, view: &Viewport, _: &Frame) -> Readout {
        let Some(i) = view.cursor.and_then(|c| decimate::nearest(&self.x, c.x)) else {
            return Readout::default();
        };
        let value = |s: &Series| match &s.band {
            Some([low, high]) if low[i].is_finite() && high[i].is_finite() => {
                let q = self.y_axis.quantity;
                format!("{} ({} to {})", q.text(s.y[i]), q.text(low[i]), q.text(high[i]))
            }
            _ => self.y_axis.quantity.text(s.y[i]),
        };
        let values = self
            .shown(view)
            .map(|(n, s)| Reading { series: Some(n), label: s.label.clone(), value: value(s) })
            .collect();
        Readout { at: self.place(i), values }
    }

    fn table(&self) -> Table<'_> {
        let mut headers = vec![self.x_axis.header().to_owned()];
        for s in &self.series {
            headers.push(s.label.clone());
            if s.band.is_some() {
                headers.extend([format!("{}, low", s.label), format!("{}, high", s.label)]);
            }
        }
        let q = self.y_axis.quantity;
        Table::new(headers, self.x.len(), move |i| {
            let mut row = vec![self.place(i)];
            for s in &self.series {
                row.push(q.text(s.y[i]));
                row.extend(s.band.iter().flatten().map(|edge| q.text(edge[i])));
            }
            row
        })
    }
}

#[cfg(test)]
mod tests;
