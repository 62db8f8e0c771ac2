//! A line chart of several series over common x values.

pub(crate) mod drawing;
mod lanes;
mod series;

use std::sync::Arc;

use self::drawing::{Lines, NeutralBand};
use self::series::{PlottedSeries, SeriesLayer};
use crate::annotations::TimeAnnotations;
use crate::axis::ChartAxis;
use crate::color::ColorName;
use crate::figure::{ChartError, check_ascending, check_length};
use crate::plot::{Layout, Plot, Points, Stops, YDomain};
use crate::scale::ScaleKind;

pub use self::drawing::Level;
pub use self::lanes::{Lane, lane_plot};
pub use self::series::{LineKind, LineSeries, SeriesStyle};

/// Values over time, from which a [`Plot`] is made.
#[derive(Clone, Debug)]
pub struct LineChart {
    title: String,
    x_axis: ChartAxis,
    y_axis: ChartAxis,
    points: Points,
    series: Vec<PlottedSeries>,
    annotations: TimeAnnotations,
    y_from_zero: bool,
    /// Start of the x axis, if it is before the first value.
    x_start: Option<f64>,
    /// End of the x axis, if it is after the last value.
    x_end: Option<f64>,
    /// Ascending indices of the points at which the lines are interrupted.
    breaks: Vec<usize>,
    /// Whether intervals are drawn as error bars at each value, instead of a band along the line.
    has_error_bars: bool,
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
            points: Points { x, periods: Vec::new(), labels: Vec::new() },
            series: Vec::new(),
            annotations: TimeAnnotations::default(),
            y_from_zero: false,
            x_start: None,
            x_end: None,
            breaks: Vec::new(),
            has_error_bars: false,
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
        let mut chart = Self::new(title, x_axis, y_axis, middles)?;
        chart.points.periods = periods;
        Ok(chart)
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
        check_length(&series.label, series.y.len(), self.points.x.len())?;
        for edge in series.band.iter().flatten() {
            check_length(&format!("{} (band)", series.label), edge.len(), self.points.x.len())?;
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

    fn named_series(&self) -> impl Iterator<Item = &LineSeries> {
        self.series.iter().filter(|series| series.is_named()).map(|series| &series.data)
    }

    /// Interrupts the lines at the points with these ascending indices, because the values on either side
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
        check_length("names", names.len(), self.points.x.len())?;
        self.points.labels = names;
        Ok(self)
    }

    /// More lines get a legend.
    fn names_its_lines(&self) -> bool {
        const MAX_LABELLED_LINES: usize = 4;
        self.named_series().count() <= MAX_LABELLED_LINES
    }

    /// A plot that has no layers yet.
    fn empty_plot(&self, layout: Layout) -> Plot {
        let extent = self.points.extent();
        let x_domain = match extent {
            Some([first, last]) => {
                [self.x_start.unwrap_or(first).min(first), self.x_end.unwrap_or(last).max(last)]
            }
            None => [self.x_start.unwrap_or(0.0), self.x_end.unwrap_or(1.0)],
        };
        let stops = Stops::Points(self.points.clone());
        let mut plot = Plot::with_layout(&self.title, self.x_axis.clone(), x_domain, layout, stops);
        let [from, to] = extent.unwrap_or_default().map(|x| self.x_axis.format_value(x));
        plot.introduction = format!("{}, from {from} to {to}.", self.title);
        plot.with_annotations(self.annotations.clone())
    }

    /// A chart whose series each have their own positions, which are connected in the given order.
    pub fn from_curves(
        title: &str,
        x_axis: ChartAxis,
        y_axis: ChartAxis,
        curves: Vec<Curve>,
    ) -> Result<Self, ChartError> {
        let mut x =
            Vec::from_iter(curves.iter().flat_map(|curve| &curve.points).map(|point| point.x));
        x.sort_unstable_by(f64::total_cmp);
        x.dedup();

        let mut chart = LineChart::new(title, x_axis, y_axis, x.as_slice().into())?
            .with_y_from_zero(true)
            .with_error_bars();
        chart.points.labels = vec![String::new(); x.len()];
        for curve in curves {
            chart.add_curve(curve);
        }
        if chart.x_axis.kind == ScaleKind::Linear && chart.x_axis.ticks.is_empty() {
            chart.x_start = Some(0.0);
        }
        Ok(chart)
    }

    /// The chart must have all of the curve's positions. At its other positions, the series is NaN.
    fn add_curve(&mut self, Curve { label, color, is_dashed, points }: Curve) {
        let mut y = vec![f64::NAN; self.points.x.len()];
        let mut low = y.clone();
        let mut high = y.clone();
        let mut path = Vec::new();
        for point in points {
            let index = self.points.x.partition_point(|x| *x < point.x);
            let [range_low, range_high] = point.range.unwrap_or([f64::NAN; 2]);
            y[index] = point.y;
            low[index] = range_low;
            high[index] = range_high;
            self.points.labels[index] = point.label;
            path.push(index);
        }

        let has_ranges = low.iter().any(|value| value.is_finite());
        let band = if has_ranges { Some([low.into(), high.into()]) } else { None };
        let data = LineSeries { label, color, y: y.into(), band };
        let kind = if is_dashed { LineKind::Dashed } else { LineKind::Solid };
        let series =
            PlottedSeries::new(data, SeriesStyle { kind, marker: None }, self.series.len());
        self.series.push(PlottedSeries { path: Some(path), ..series });
    }
}

impl From<LineChart> for Plot {
    fn from(chart: LineChart) -> Plot {
        let always_shown = chart.y_extent.or(chart.level.as_ref().map(|level| [level.value; 2]));
        let y_domain = YDomain::Fitted { always_shown, from_zero: chart.y_from_zero };
        let mut plot = chart.empty_plot(Layout::Values { y_axis: chart.y_axis.clone(), y_domain });
        plot.names_series = chart.names_its_lines();
        let chart = Arc::new(chart);
        plot.with_layers(chart.level.clone())
            .with_layers(chart.neutral_band.clone())
            .with_layers(SeriesLayer::all(&chart, true))
            .with_layers([Lines(chart.clone())])
    }
}

/// A series of [`LineChart::from_curves`].
#[derive(Clone, Debug)]
pub struct Curve {
    pub label: String,
    pub color: ColorName,
    pub is_dashed: bool,
    pub points: Vec<CurvePoint>,
}

#[derive(Clone, Debug)]
pub struct CurvePoint {
    pub x: f64,
    pub y: f64,
    /// The ends of its error bar.
    pub range: Option<[f64; 2]>,
    /// Names its position at the cursor.
    pub label: String,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::axis::ChartAxis;
    use crate::number::AxisQuantity;
    use crate::readout::CursorReadout;
    use crate::scene::{ChartSize, SceneItem, StrokeWidth, estimate_text_width};
    use crate::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

    fn three_series_chart(n: usize) -> Plot {
        three_series(n).into()
    }

    fn three_series(n: usize) -> LineChart {
        let x: Arc<[f64]> = (0..n).map(|i| i as f64).collect();
        let time = ChartAxis::linear("time", AxisQuantity::Elapsed);
        let lat = ChartAxis::linear("latency", AxisQuantity::Micros);
        let mut c = LineChart::new("Latency", time, lat, x).unwrap();
        for s in 0..3 {
            let y = (0..n)
                .map(|i| (i % 10 != 9).then_some(1000.0 * (s + 1) as f64 + (i % 7) as f64 * 50.0));
            c = c.with_series_from_values(["get", "set", "delete"][s], y).unwrap();
        }
        c
    }

    fn default_size() -> ChartSize {
        ChartSize::new(600.0, 300.0)
    }

    #[test]
    fn rejects_series_of_wrong_length() {
        let e = three_series(10).with_series_from_values("bump", [Some(1.0)]).unwrap_err();
        assert_eq!(
            e,
            ChartError::LengthMismatch { subject: "bump".into(), found: 1, expected: 10 }
        );
    }

    #[test]
    fn missing_values_interrupt_the_line() {
        let f =
            three_series_chart(20).draw(&Viewport::default(), default_size(), &estimate_text_width);
        let Some(SceneItem::Clip { items, .. }) =
            f.scene.items.iter().find(|i| matches!(i, SceneItem::Clip { .. }))
        else {
            panic!("no data");
        };
        let paths: Vec<_> = items
            .iter()
            .filter_map(
                |i| if let SceneItem::Path { points, .. } = i { Some(points) } else { None },
            )
            .collect();
        assert_eq!(paths.len(), 3);
        assert_eq!(paths[0].iter().filter(|p| !p.is_drawable()).count(), 2);
    }

    #[test]
    fn draws_line_breaks_and_error_bars() {
        let edge = |by: f64| (0..20).map(|i| 1000.0 + by * f64::from(i)).collect::<Arc<[f64]>>();
        let x: Arc<[f64]> = (0..20).map(f64::from).collect();
        let time = ChartAxis::linear("", AxisQuantity::Date);
        let lat = ChartAxis::log("", AxisQuantity::Micros);
        let band = Some([edge(0.5), edge(2.0)]);
        let series =
            LineSeries { label: "p50".into(), color: ColorName::for_series(0), y: edge(1.0), band };
        let c = LineChart::new("Trend", time, lat, x).unwrap().with_series(series).unwrap();
        let f = Plot::from(c.with_breaks(vec![5, 12]).with_error_bars()).draw(
            &Viewport::default(),
            default_size(),
            &estimate_text_width,
        );
        let Some(SceneItem::Clip { items, .. }) = f.scene.items.last() else { panic!("no data") };
        let Some(SceneItem::Segments { ends, .. }) = items.first() else { panic!("no whiskers") };
        assert_eq!(ends.len(), 3 * 20);
        let breaks = items.iter().find_map(|i| match i {
            SceneItem::Path { points, .. } => {
                Some(points.iter().filter(|p| !p.is_drawable()).count())
            }
            _ => None,
        });
        assert_eq!(breaks, Some(2));
    }

    #[test]
    fn hidden_series_is_excluded_from_scale_and_readout() {
        let mut view =
            Viewport { cursor: Some(ChartCursor { x: 3.2, y: None }), ..Viewport::default() };
        let c = three_series_chart(20);
        let all = c.draw(&view, default_size(), &estimate_text_width);
        view.hidden_series = [1, 2].into();
        let one_series = c.draw(&view, default_size(), &estimate_text_width);
        assert!(one_series.frame.y.domain()[1] < all.frame.y.domain()[1] / 2.0);
        let r = c.readout(&view, &one_series.frame);
        assert_eq!(
            (r.position_label.as_str(), r.values.len(), r.value_for_series(0)),
            ("3 s", 1, Some("1.15 ms"))
        );
    }

    #[test]
    fn no_data_is_an_empty_chart_not_a_panic() {
        let c = three_series_chart(0);
        let f = c.draw(&Viewport::default(), default_size(), &estimate_text_width);
        let view =
            Viewport { cursor: Some(ChartCursor { x: 0.5, y: None }), ..Viewport::default() };
        assert_eq!(c.readout(&view, &f.frame), CursorReadout::default());
        assert!(c.step_cursor(&view, &f.frame, CursorStep::Next).is_none());
        assert!(c.summary_text().contains("get: no values"));
        assert_eq!(c.data_table().len, 0);
    }

    #[test]
    fn dense_series_are_decimated_and_drawn_as_hairlines() {
        let f = three_series_chart(100_000).draw(
            &Viewport::default(),
            default_size(),
            &estimate_text_width,
        );
        for item in &f.scene.items {
            if let SceneItem::Clip { items, .. } = item {
                for i in items {
                    if let SceneItem::Path { points, stroke } = i {
                        assert!(points.len() < 600 * 10 && stroke.width == StrokeWidth::Hairline);
                    }
                }
            }
        }
    }

    #[test]
    fn the_table_has_a_row_for_each_time_and_a_cell_for_each_header() {
        let c = three_series_chart(30);
        let t = c.data_table();
        assert_eq!((t.len, t.headers.len()), (30, 4));
        assert!(t.rows(0, 30).all(|r| r.len() == 4));
        assert_eq!(t.rows(9, 1).next().unwrap(), ["9 s", "–", "–", "–"]);
    }

    #[test]
    fn the_cursor_of_a_zoomed_chart_stays_on_visible_points() {
        let chart = three_series_chart(20);
        let index_at = |x, visible| {
            let cursor = Some(ChartCursor { x, y: None });
            let view = Viewport { cursor, x_range: Some(visible), ..Viewport::default() };
            let frame = chart.draw(&view, default_size(), &estimate_text_width).frame;
            chart.item_index_at_cursor(&view, &frame)
        };
        assert_eq!(index_at(4.2, [4.1, 8.9]), Some(5));
        assert_eq!(index_at(8.8, [4.1, 8.9]), Some(8));
        assert_eq!(index_at(9.0, [4.0, 9.0_f64.next_down()]), Some(9));
        assert_eq!(index_at(4.5, [4.1, 4.9]), None);
    }

    #[test]
    fn a_period_has_its_value_in_the_middle_and_is_named_and_selected_whole() {
        let y_axis = ChartAxis::linear("requests", AxisQuantity::PerSecond);
        let periods = vec![[0.0, 10.0], [10.0, 20.0], [20.0, 24.0]];
        let chart = LineChart::over_periods("Rate", ChartAxis::time(0.0), y_axis, periods).unwrap();
        assert_eq!(chart.points.x[..], [5.0, 15.0, 22.0]);
        let chart = Plot::from(chart);
        assert_eq!(chart.x_domain(), [0.0, 24.0]);
        assert_eq!(chart.extend_to_periods([15.0, 22.0]), [10.0, 24.0]);
        let row = chart.data_table().rows(1, 1).next().unwrap();
        assert!(row[0].starts_with("10–20"), "{row:?}");
    }
}
