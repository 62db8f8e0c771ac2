//! A line chart of values over time: several series, confidence bands, and annotated time ranges
//! such as faults and the warm-up.

mod curves;
mod drawing;

use std::sync::Arc;

pub use curves::{Curve, CurvePoint};

use super::annotations::TimeAnnotations;
use super::axis::{self, ChartAxis, PlotMargins};
use super::color::ColorName;
use super::decimate;
use super::event_track::EventTrack;
use super::figure::{
    Chart, ChartError, ChartTable, DrawnChart, check_ascending, check_length, step_cursor_through,
};
use super::line_decorations::NeutralBand;
use super::number::format_change;
use super::readout::{CursorReadout, LegendEntry, LegendSymbol, ReadoutValue};
use super::scale::{AxisScale, PlotFrame, ScaleKind};
use super::scene::{ChartSize, DashPattern, MarkerShape, MeasureText, Scene};
use super::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

/// More lines get a legend.
const MAX_LABELLED_LINES: usize = 4;

/// A horizontal reference line.
#[derive(Clone, Debug)]
pub struct Level {
    pub value: f64,
    pub label: String,
    /// Whether the area below it is shaded instead.
    pub is_band: bool,
}

/// One series: a value for each time of the chart, NaN if there is none.
#[derive(Clone, Debug)]
pub struct LineSeries {
    pub label: String,
    pub color: ColorName,
    /// A value for each time, in the unit of the y axis; NaN is a gap.
    pub y: Arc<[f64]>,
    /// Lower and upper bound of the confidence interval of each value, NaN if there is none.
    pub band: Option<[Arc<[f64]>; 2]>,
}

/// A chart of values over time.
#[derive(Clone, Debug)]
pub struct LineChart {
    title: String,
    x_axis: ChartAxis,
    y_axis: ChartAxis,
    x: Arc<[f64]>,
    series: Vec<LineSeries>,
    annotations: TimeAnnotations,
    y_from_zero: bool,
    /// Start of the x axis, if it is before the first value.
    x_start: Option<f64>,
    /// End of the period that the last value represents.
    x_end: Option<f64>,
    /// For each series, the index of its marker style. If empty, markers follow from the colours.
    style_indices: Vec<usize>,
    /// Indices of the series that are dashed.
    secondary_series: Vec<usize>,
    /// Ascending indices into `x` at which the lines are interrupted.
    breaks: Vec<usize>,
    /// Whether intervals are drawn as error bars at each value, instead of a band along the line.
    has_error_bars: bool,
    /// A name for each position on the x axis. If empty, its value is shown.
    x_labels: Vec<String>,
    /// For each series, the indices into `x` that its line connects. If empty, all in order.
    paths: Vec<Vec<usize>>,
    /// Indices of the series that have markers and no line.
    scattered_series: Vec<usize>,
    /// Values that the y axis includes besides those of the series.
    y_extent: Option<[f64; 2]>,
    level: Option<Level>,
    neutral_band: Option<NeutralBand>,
    /// Whether the readout has the change from the first series to the second.
    shows_change: bool,
}

impl LineChart {
    /// A chart over the times `x`, in the unit of `x_axis`.
    pub fn new(
        title: &str,
        x_axis: ChartAxis,
        y_axis: ChartAxis,
        x: Arc<[f64]>,
    ) -> Result<Self, ChartError> {
        check_ascending(&x_axis.title, &x)?;
        Ok(Self {
            title: title.to_owned(),
            x_axis,
            y_axis,
            x,
            series: Vec::new(),
            annotations: TimeAnnotations::default(),
            y_from_zero: false,
            x_start: None,
            x_end: None,
            style_indices: Vec::new(),
            secondary_series: Vec::new(),
            breaks: Vec::new(),
            has_error_bars: false,
            x_labels: Vec::new(),
            paths: Vec::new(),
            scattered_series: Vec::new(),
            y_extent: None,
            level: None,
            neutral_band: None,
            shows_change: false,
        })
    }

    /// Adds a series.
    ///
    /// # Errors
    /// The series or its band does not have one value for each time.
    pub fn with_series(mut self, series: LineSeries) -> Result<Self, ChartError> {
        check_length(&series.label, series.y.len(), self.x.len())?;
        for edge in series.band.iter().flatten() {
            check_length(&format!("{} (band)", series.label), edge.len(), self.x.len())?;
        }
        self.series.push(series);
        Ok(self)
    }

    /// Adds a series with the next colour. Values may be missing.
    pub fn with_series_from_values(
        self,
        label: &str,
        values: impl IntoIterator<Item = Option<f64>>,
    ) -> Result<Self, ChartError> {
        let color = ColorName::for_series(self.series.len());
        let y = values.into_iter().map(|v| v.unwrap_or(f64::NAN)).collect();
        self.with_series(LineSeries { label: label.to_owned(), color, y, band: None })
    }

    /// Annotates time ranges.
    pub fn with_annotations(mut self, annotations: TimeAnnotations) -> Self {
        self.annotations = annotations;
        self
    }

    /// Whether a linear y axis starts at zero even if the values do not.
    pub fn with_y_from_zero(mut self, enabled: bool) -> Self {
        self.y_from_zero = enabled;
        self
    }

    /// Each value represents the time until the next one, and the last value the time until `end`.
    pub fn with_x_end(mut self, end: f64) -> Self {
        self.x_end = Some(end);
        self
    }

    /// Lets the x axis begin before the first value, for a chart that has values only where it is
    /// zoomed in.
    #[must_use]
    pub fn with_x_start(mut self, start: f64) -> Self {
        self.x_start = Some(start);
        self
    }

    /// Sets the marker style index of each series, instead of deriving it from the colour. This
    /// gives a run the same marker in several charts.
    pub fn with_style_indices(mut self, style_indices: Vec<usize>) -> Self {
        self.style_indices = style_indices;
        self
    }

    /// Draws these series dashed, so that they can share their colour and
    /// marker with another series.
    #[must_use]
    pub fn with_secondary_series(mut self, indices: Vec<usize>) -> Self {
        self.secondary_series = indices;
        self
    }

    /// Draws these series as markers without a line.
    #[must_use]
    pub fn with_scattered_series(self, scattered_series: Vec<usize>) -> Self {
        Self { scattered_series, ..self }
    }

    /// Extends the y axis to include these values.
    #[must_use]
    pub fn with_y_extent(self, y_extent: Option<[f64; 2]>) -> Self {
        Self { y_extent, ..self }
    }

    #[must_use]
    pub fn with_level(self, level: Option<Level>) -> Self {
        Self { level, ..self }
    }

    /// Colours the lines where they leave the band.
    #[must_use]
    pub fn with_neutral_band(self, neutral_band: Option<NeutralBand>) -> Self {
        Self { neutral_band, ..self }
    }

    /// Adds the change from the first series to the second to the readout, if there are two.
    pub fn with_change_in_readout(self, shows_change: bool) -> Self {
        Self { shows_change, ..self }
    }

    pub(crate) fn axes(&self) -> (&ChartAxis, &ChartAxis) {
        (&self.x_axis, &self.y_axis)
    }

    /// The rows and labels of the events in a range.
    pub(crate) fn events_between(
        &self,
        [from, to]: [f64; 2],
    ) -> impl Iterator<Item = ReadoutValue> {
        self.annotations.between(from, to).map(|event| ReadoutValue {
            series: None,
            label: event.row.into(),
            value: event.label.clone(),
        })
    }

    /// A series without a label only guides the eye.
    fn named_series(&self) -> impl Iterator<Item = (usize, &LineSeries)> {
        self.series.iter().enumerate().filter(|(_, series)| !series.label.is_empty())
    }

    fn dash_pattern(&self, series: usize) -> DashPattern {
        if self.secondary_series.contains(&series) {
            DashPattern::Dashed
        } else {
            DashPattern::Solid
        }
    }

    /// Interrupts the lines at these ascending indices into `x`, because the values on either side
    /// are not comparable.
    pub fn with_breaks(mut self, break_indices: Vec<usize>) -> Self {
        self.breaks = break_indices;
        self
    }

    /// Shows intervals as error bars at each value, for values that are independent of each other.
    pub fn with_error_bars(mut self) -> Self {
        self.has_error_bars = true;
        self
    }

    /// Names the positions on the x axis.
    pub fn with_x_labels(mut self, names: Vec<String>) -> Result<Self, ChartError> {
        check_length("names", names.len(), self.x.len())?;
        self.x_labels = names;
        Ok(self)
    }

    /// The label of the n-th position on the x axis.
    fn x_label(&self, n: usize) -> String {
        self.x_labels.get(n).cloned().unwrap_or_else(|| self.x_axis.format_value(self.x[n]))
    }

    /// The n-th value of a series, and its confidence interval if it has one.
    fn format_with_interval(&self, series: &LineSeries, n: usize) -> String {
        let text = |value| self.y_axis.quantity.format_value(value);
        match &series.band {
            Some([low, high]) if low[n].is_finite() && high[n].is_finite() => {
                format!("{} ({} to {})", text(series.y[n]), text(low[n]), text(high[n]))
            }
            _ => text(series.y[n]),
        }
    }

    /// The end of the time that the n-th value represents.
    fn period_end(&self, n: usize) -> f64 {
        let step = || n.checked_sub(1).map_or(1.0, |before| self.x[n] - self.x[before]);
        self.x.get(n + 1).copied().unwrap_or_else(|| self.x[n] + step())
    }

    fn marker_shape(&self, series: usize) -> MarkerShape {
        if self.scattered_series.contains(&series) && self.series[series].color == ColorName::Bad {
            return MarkerShape::Cross;
        }
        MarkerShape::for_series(
            self.style_indices
                .get(series)
                .copied()
                .unwrap_or(self.series[series].color.series_index_or(series)),
        )
    }

    fn visible_series<'a>(
        &'a self,
        view: &'a Viewport,
    ) -> impl Iterator<Item = (usize, &'a LineSeries)> {
        self.series.iter().enumerate().filter(|(i, _)| view.is_series_visible(*i))
    }

    fn y_domain(&self, view: &Viewport, x: [f64; 2], height: f64) -> [f64; 2] {
        let log = self.y_axis.kind == ScaleKind::Log;
        let mut d = self.y_extent.or(self.level.as_ref().map(|level| [level.value; 2]));
        for (_, s) in self.visible_series(view) {
            for y in std::iter::once(&s.y).chain(s.band.iter().flatten()) {
                if let Some([a, b]) = decimate::y_extent(&self.x, y, x, log) {
                    d = Some(d.map_or([a, b], |[lo, hi]| [lo.min(a), hi.max(b)]));
                }
            }
        }
        let [mut lo, hi] = d.unwrap_or(if log { [1.0, 10.0] } else { [0.0, 1.0] });
        if self.y_from_zero && !log {
            lo = lo.min(0.0);
        }
        self.y_axis
            .nice_domain(AxisScale::new(self.y_axis.kind, [lo, hi], [1.0, 0.0]).domain(), height)
    }
}

impl CursorNavigation for LineChart {
    fn x_domain(&self) -> [f64; 2] {
        let domain = match (self.x.first(), self.x.last()) {
            (Some(&first), Some(&last)) => {
                [self.x_start.unwrap_or(first).min(first), self.x_end.unwrap_or(last).max(last)]
            }
            _ => [self.x_start.unwrap_or(0.0), self.x_end.unwrap_or(1.0)],
        };
        AxisScale::new(self.x_axis.kind, domain, [0.0, 1.0]).domain()
    }

    fn step_cursor(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        step_cursor_through(&self.x, view, frame, step)
    }

    fn extend_to_period_end(&self, [from, to]: [f64; 2]) -> [f64; 2] {
        let last_included = self.x.partition_point(|x| *x <= to).checked_sub(1);
        match (last_included, self.x_end) {
            (Some(index), Some(end)) => [from, self.period_end(index).min(end)],
            _ => [from, to],
        }
    }
}

impl Chart for LineChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        let ends = [self.x.first(), self.x.last()].map(|x| x.copied().unwrap_or_default());
        let [from, to] = ends.map(|x| self.x_axis.format_value(x));
        let mut out = format!("{}, from {from} to {to}.", self.title);
        for (_, s) in self.named_series() {
            let mut v: Vec<f64> = s.y.iter().copied().filter(|v| v.is_finite()).collect();
            if v.is_empty() {
                out += &format!(" {}: no values.", s.label);
                continue;
            }
            let n = v.len();
            v.sort_unstable_by(f64::total_cmp);
            let median = v[n / 2];
            let (lo, hi) = v.iter().fold((f64::MAX, f64::MIN), |(l, h), x| (l.min(*x), h.max(*x)));
            let text = |v| self.y_axis.quantity.format_value(v);
            out += &format!(
                " {}: typically {}, between {} and {}.",
                s.label,
                text(median),
                text(lo),
                text(hi)
            );
        }
        out + &self.annotations.describe(&self.x_axis)
    }

    fn legend(&self) -> Vec<LegendEntry> {
        let is_multi_series = self.series.len() > 1;
        let sign = |i| {
            if is_multi_series {
                LegendSymbol::LineWithMarker(self.dash_pattern(i), self.marker_shape(i))
            } else {
                LegendSymbol::Line(DashPattern::Solid)
            }
        };
        self.named_series()
            .map(|(i, s)| LegendEntry {
                label: s.label.clone(),
                color: s.color,
                symbol: sign(i),
                series: Some(i),
            })
            .collect()
    }

    fn has_direct_labels(&self) -> bool {
        self.named_series().count() <= MAX_LABELLED_LINES
    }

    /// The index of the position on the x axis.
    fn item_index_at_cursor(&self, view: &Viewport, _: &PlotFrame) -> Option<usize> {
        decimate::nearest_index(&self.x, view.cursor?.x)
    }

    fn extra_height(&self) -> f64 {
        EventTrack::new(&self.annotations).extra_height()
    }

    fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        self.draw_within(view, size, PlotMargins::default(), measure)
    }

    fn draw_overlay(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        size: ChartSize,
        _: MeasureText<'_>,
    ) -> Scene {
        let mut scene = Scene::new(size);
        axis::draw_selection(view, frame, &mut scene.items);
        let Some(i) = view.cursor.and_then(|c| decimate::nearest_index(&self.x, c.x)) else {
            return scene;
        };
        scene.items.extend(axis::cursor_line(frame, self.x[i]));
        scene.items.extend(self.cursor_markers(view, i, frame));
        scene
    }

    fn readout(&self, view: &Viewport, _: &PlotFrame) -> CursorReadout {
        let Some(i) = view.cursor.and_then(|c| decimate::nearest_index(&self.x, c.x)) else {
            return CursorReadout::default();
        };
        let mut values: Vec<ReadoutValue> = self
            .visible_series(view)
            .filter(|(_, s)| !s.label.is_empty() && (self.paths.is_empty() || s.y[i].is_finite()))
            .map(|(n, s)| ReadoutValue {
                series: Some(n),
                label: s.label.clone(),
                value: self.format_with_interval(s, i),
            })
            .collect();
        if self.shows_change
            && let [before, after] = &self.series[..]
        {
            let value = format_change(before.y[i], after.y[i]);
            values.push(ReadoutValue { series: None, label: "change".into(), value });
        }
        values.extend(self.events_between([self.x[i], self.period_end(i)]));
        CursorReadout { position_label: self.x_label(i), values }
    }

    fn data_table(&self) -> ChartTable<'_> {
        let mut headers = vec![self.x_axis.column_header().to_owned()];
        for (_, s) in self.named_series() {
            headers.push(s.label.clone());
            if s.band.is_some() {
                headers.extend([format!("{}, low", s.label), format!("{}, high", s.label)]);
            }
        }
        let q = self.y_axis.quantity;
        ChartTable::new(headers, self.x.len(), move |i| {
            let mut row = vec![self.x_label(i)];
            for (_, s) in self.named_series() {
                row.push(q.format_value(s.y[i]));
                row.extend(s.band.iter().flatten().map(|edge| q.format_value(edge[i])));
            }
            row
        })
    }
}

#[cfg(test)]
mod tests;
