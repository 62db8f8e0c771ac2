//! A line chart of several series over common x values.

mod chart;
mod curves;
mod drawing;
mod level;
mod series;

use std::ops::Range;
use std::sync::Arc;

pub use curves::{Curve, CurvePoint};
pub use level::Level;
pub use series::{LineKind, LineSeries, SeriesStyle};

use self::series::PlottedSeries;
use crate::annotations::TimeAnnotations;
use crate::axis::ChartAxis;
use crate::color::ColorName;
use crate::cursor::{nearest_index, step_cursor_through};
use crate::figure::{ChartError, check_ascending, check_length};
use crate::neutral_band::NeutralBand;
use crate::readout::ReadoutValue;
use crate::scale::{PlotFrame, sanitize_domain};
use crate::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};
use crate::y_domain::ValueExtent;

/// A chart of values over time.
#[derive(Clone, Debug)]
pub struct LineChart {
    title: String,
    x_axis: ChartAxis,
    y_axis: ChartAxis,
    x: Arc<[f64]>,
    /// The start and the end of the period around each value of `x`. Empty if they are points.
    periods: Vec<[f64; 2]>,
    series: Vec<PlottedSeries>,
    annotations: TimeAnnotations,
    y_from_zero: bool,
    /// Start of the x axis, if it is before the first value.
    x_start: Option<f64>,
    /// End of the x axis, if it is after the last value.
    x_end: Option<f64>,
    /// Ascending indices into `x` at which the lines are interrupted.
    breaks: Vec<usize>,
    /// Whether intervals are drawn as error bars at each value, instead of a band along the line.
    has_error_bars: bool,
    /// A name for each position on the x axis. If empty, its value is shown.
    x_labels: Vec<String>,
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
            periods: Vec::new(),
            series: Vec::new(),
            annotations: TimeAnnotations::default(),
            y_from_zero: false,
            x_start: None,
            x_end: None,
            breaks: Vec::new(),
            has_error_bars: false,
            x_labels: Vec::new(),
            y_extent: None,
            level: None,
            neutral_band: None,
            shows_change: false,
        })
    }

    /// A chart with a value in the middle of each period. These are ascending starts and ends.
    pub fn over_periods(
        title: &str,
        x_axis: ChartAxis,
        y_axis: ChartAxis,
        periods: Vec<[f64; 2]>,
    ) -> Result<Self, ChartError> {
        let middles = periods.iter().map(|[start, end]| start.midpoint(*end)).collect();
        Ok(Self { periods, ..Self::new(title, x_axis, y_axis, middles)? })
    }

    /// Adds a series with a solid line.
    ///
    /// # Errors
    /// As for [`LineChart::with_styled_series`].
    pub fn with_series(self, series: LineSeries) -> Result<Self, ChartError> {
        self.with_styled_series(series, SeriesStyle::default())
    }

    /// Adds a series.
    ///
    /// # Errors
    /// The series or its band does not have one value for each time.
    pub fn with_styled_series(
        mut self,
        series: LineSeries,
        style: SeriesStyle,
    ) -> Result<Self, ChartError> {
        check_length(&series.label, series.y.len(), self.x.len())?;
        for edge in series.band.iter().flatten() {
            check_length(&format!("{} (band)", series.label), edge.len(), self.x.len())?;
        }
        self.series.push(PlottedSeries::new(series, style, self.series.len()));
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

    /// Lets the x axis end after the last value.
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

    pub(crate) fn x_axis(&self) -> &ChartAxis {
        &self.x_axis
    }

    pub(crate) fn y_axis(&self) -> &ChartAxis {
        &self.y_axis
    }

    pub(crate) fn periods(&self) -> &[[f64; 2]] {
        &self.periods
    }

    /// The indices of the points in a range, or of the periods that overlap it. `None` if there are
    /// none.
    pub(crate) fn indices_in(&self, [from, to]: [f64; 2]) -> Option<Range<usize>> {
        let indices = if self.periods.is_empty() {
            self.x.partition_point(|x| *x < from)..self.x.partition_point(|x| *x <= to)
        } else {
            let first = self.periods.partition_point(|[_, end]| *end <= from);
            first..self.periods.partition_point(|[start, _]| *start < to)
        };
        (!indices.is_empty()).then_some(indices)
    }

    /// The visible position that is nearest to the cursor.
    pub(crate) fn index_at_cursor(&self, view: &Viewport) -> Option<usize> {
        let x = view.cursor?.x;
        let [from, to] = view.visible_domain(self.x_domain());
        // After a pan by keyboard, rounding may leave the cursor's point just outside.
        let visible = self.indices_in([from.min(x), to.max(x)])?;
        Some(visible.start + nearest_index(&self.x[visible], x)?)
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

    fn named_series(&self) -> impl Iterator<Item = &LineSeries> {
        self.series.iter().filter(|series| series.is_named()).map(|series| &series.data)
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
        match (self.x_labels.get(n), self.periods.get(n)) {
            (Some(label), _) => label.clone(),
            (None, Some(period)) => self.x_axis.format_range(*period),
            (None, None) => self.x_axis.format_value(self.x[n]),
        }
    }

    /// From the start of the first period or value to the end of the last.
    fn x_extent(&self) -> Option<[f64; 2]> {
        Some(self.extend_to_periods([*self.x.first()?, *self.x.last()?]))
    }

    /// The range whose events belong to the n-th value. That of a point reaches to the next one.
    fn range_of_events(&self, n: usize) -> [f64; 2] {
        let next = self.x.get(n + 1).copied().unwrap_or(f64::INFINITY);
        self.periods.get(n).copied().unwrap_or([self.x[n], next])
    }

    fn visible_series<'a>(
        &'a self,
        view: &'a Viewport,
    ) -> impl Iterator<Item = (usize, &'a PlottedSeries)> {
        self.series.iter().enumerate().filter(|(i, _)| view.is_series_visible(*i))
    }

    fn y_domain(&self, view: &Viewport, x_domain: [f64; 2], height: f64) -> [f64; 2] {
        let always_shown = self.y_extent.or(self.level.as_ref().map(|level| [level.value; 2]));
        let mut extent = ValueExtent::new(&self.y_axis, always_shown);
        for (_, PlottedSeries { data, .. }) in self.visible_series(view) {
            for y in std::iter::once(&data.y).chain(data.band.iter().flatten()) {
                extent.include_line(&self.x, y, x_domain);
            }
        }
        extent.to_domain(self.y_from_zero, height)
    }
}

impl CursorNavigation for LineChart {
    fn x_domain(&self) -> [f64; 2] {
        let domain = match self.x_extent() {
            Some([first, last]) => {
                [self.x_start.unwrap_or(first).min(first), self.x_end.unwrap_or(last).max(last)]
            }
            None => [self.x_start.unwrap_or(0.0), self.x_end.unwrap_or(1.0)],
        };
        sanitize_domain(self.x_axis.kind, domain)
    }

    fn step_cursor(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        step_cursor_through(&self.x, view, frame, step)
    }

    fn extend_to_periods(&self, [from, to]: [f64; 2]) -> [f64; 2] {
        let period_at = |x| self.periods.get(nearest_index(&self.x, x)?);
        match (period_at(from), period_at(to)) {
            (Some([start, _]), Some([_, end])) => [*start, *end],
            _ => [from, to],
        }
    }
}

#[cfg(test)]
mod tests;
