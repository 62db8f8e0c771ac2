//! The periods of an experiment in chronological order: two variants, with the periods of each pair
//! joined by a line, and excluded periods crossed out.

use super::axis::{self, ChartAxis};
use super::color::{ColorName, Fill};
use super::figure::{
    Chart, ChartError, ChartTable, CursorReadout, DrawnChart, LegendEntry, LegendSymbol,
    ReadoutValue, check_ascending, step_cursor_through,
};
use super::number::AxisQuantity;
use super::scale::{AxisScale, PlotFrame, ScaleKind};
use super::scene::{
    ChartSize, DashPattern, MarkerShape, MeasureText, PixelPoint, Scene, SceneItem, Stroke,
};
use super::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

/// One period of one variant.
#[derive(Clone, Debug, PartialEq)]
pub struct PeriodPoint {
    pub variant: usize,
    /// The number of the pair it belongs to.
    pub pair: usize,
    /// Its start, in seconds since the start of the experiment.
    pub start: f64,
    /// The measured value, in the unit of the axis.
    pub value: f64,
    /// Why it is excluded; `None` if it is not.
    pub exclusion_reason: Option<String>,
}

/// A chart of paired periods.
#[derive(Clone, Debug)]
pub struct PairedPeriodsChart {
    title: String,
    x_axis: ChartAxis,
    y_axis: ChartAxis,
    variants: [(String, ColorName); 2],
    periods: Vec<PeriodPoint>,
    starts: Vec<f64>,
}

impl PairedPeriodsChart {
    /// Creates a chart of periods, which must be ordered by their start.
    ///
    /// # Errors
    /// The starts are not ascending, a variant is neither 0 nor 1, or a value is not finite.
    pub fn new(
        title: &str,
        y_axis: ChartAxis,
        variants: [(String, ColorName); 2],
        periods: Vec<PeriodPoint>,
    ) -> Result<Self, ChartError> {
        let starts: Vec<f64> = periods.iter().map(|p| p.start).collect();
        check_ascending("start of the periods", &starts)?;
        for (i, p) in periods.iter().enumerate() {
            if p.variant > 1 {
                let subject = format!("variant of period {}", i + 1);
                return Err(ChartError::InvalidValue {
                    subject,
                    needed: "0 or 1",
                    value: p.variant as f64,
                });
            }
            if !p.value.is_finite() && p.exclusion_reason.is_none() {
                let subject = format!("value of period {}", i + 1);
                return Err(ChartError::InvalidValue { subject, needed: "finite", value: p.value });
            }
        }
        let x_axis = ChartAxis::linear("time since the experiment began", AxisQuantity::Elapsed);
        Ok(Self { title: title.to_owned(), x_axis, y_axis, variants, periods, starts })
    }

    fn periods_of_visible_variants<'a>(
        &'a self,
        view: &'a Viewport,
    ) -> impl Iterator<Item = &'a PeriodPoint> {
        self.periods.iter().filter(|p| view.is_series_visible(p.variant))
    }

    /// The other period of the same pair, if neither is excluded.
    fn other_period_of_pair(&self, period_index: usize) -> Option<&PeriodPoint> {
        let p = &self.periods[period_index];
        self.periods.iter().find(|o| {
            o.pair == p.pair
                && o.variant != p.variant
                && o.exclusion_reason.is_none()
                && p.exclusion_reason.is_none()
        })
    }
}

impl CursorNavigation for PairedPeriodsChart {
    fn x_domain(&self) -> [f64; 2] {
        let (first, last) = (
            self.starts.first().copied().unwrap_or(0.0),
            self.starts.last().copied().unwrap_or(1.0),
        );
        let pad = ((last - first) * 0.04).max(0.5);
        [first - pad, last + pad]
    }

    fn step_cursor(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        step_cursor_through(&self.starts, view, frame, step)
    }
}

impl Chart for PairedPeriodsChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        let complete = (0..self.periods.len())
            .filter(|i| self.periods[*i].variant == 0 && self.other_period_of_pair(*i).is_some());
        let (mut pairs, mut lower) = (0, 0);
        for i in complete {
            pairs += 1;
            lower += usize::from(
                self.other_period_of_pair(i).is_some_and(|b| b.value < self.periods[i].value),
            );
        }
        let excluded_count = self.periods.iter().filter(|p| p.exclusion_reason.is_some()).count();
        let (a, b) = (&self.variants[0].0, &self.variants[1].0);
        let excluded_note = match excluded_count {
            0 => String::new(),
            1 => " One period is excluded.".to_owned(),
            n => format!(" {n} periods are excluded."),
        };
        format!("{}: {b} below {a} in {lower} of {pairs} pairs.{excluded_note}", self.title)
    }

    fn legend(&self) -> Vec<LegendEntry> {
        let mut out: Vec<LegendEntry> = self
            .variants
            .iter()
            .enumerate()
            .map(|(i, (label, color))| LegendEntry {
                label: label.clone(),
                color: *color,
                symbol: LegendSymbol::LineWithMarker(
                    DashPattern::for_series(i),
                    MarkerShape::for_series(i),
                ),
                series: Some(i),
            })
            .collect();
        if self.periods.iter().any(|p| p.exclusion_reason.is_some()) {
            let label = "excluded".to_owned();
            out.push(LegendEntry {
                label,
                color: ColorName::Bad,
                symbol: LegendSymbol::Marker(MarkerShape::Cross),
                series: None,
            });
        }
        out
    }

    fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let log = self.y_axis.kind == ScaleKind::Log;
        let values = self
            .periods_of_visible_variants(view)
            .map(|p| p.value)
            .filter(|v| v.is_finite() && (!log || *v > 0.0));
        let (lo, hi) =
            values.fold((f64::INFINITY, f64::NEG_INFINITY), |(a, b), v| (a.min(v), b.max(v)));
        let (lo, hi) = if lo <= hi { (lo, hi) } else { (1.0, 10.0) };
        let raw = AxisScale::new(self.y_axis.kind, [lo, hi], [1.0, 0.0]).domain();
        let y_domain = self.y_axis.nice_domain(raw, axis::plot_height(size, &self.y_axis));
        let x_domain = view.visible_domain(self.x_domain());
        let (frame, axis_items) =
            axis::layout_xy_axes(size, &self.x_axis, x_domain, &self.y_axis, y_domain, measure);
        let project = |p: &PeriodPoint| {
            if log && p.value <= 0.0 {
                PixelPoint::BREAK
            } else {
                frame.to_pixel_point(p.start, p.value)
            }
        };
        let mut data = Vec::new();
        if view.hidden_series.is_empty() {
            let joins = (0..self.periods.len())
                .filter(|i| self.periods[*i].variant == 0)
                .filter_map(|i| {
                    self.other_period_of_pair(i).map(|b| [project(&self.periods[i]), project(b)])
                })
                .collect();
            data.push(SceneItem::Segments {
                ends: joins,
                stroke: Stroke::solid(ColorName::Muted, 1.0).with_alpha(0.55),
            });
        }
        for (variant, (_, color)) in self.variants.iter().enumerate() {
            let of_variant =
                || self.periods_of_visible_variants(view).filter(move |p| p.variant == variant);
            let counted: Vec<PixelPoint> =
                of_variant().filter(|p| p.exclusion_reason.is_none()).map(project).collect();
            let stroke = Stroke::solid(*color, 2.0).with_dash(DashPattern::for_series(variant));
            data.push(SceneItem::Path { points: counted.clone(), stroke });
            let (shape, fill) = (MarkerShape::for_series(variant), Fill::solid(*color));
            data.push(SceneItem::Markers {
                points: counted,
                shape,
                radius: 4.5,
                fill,
                hollow: false,
            });
            let out: Vec<PixelPoint> =
                of_variant().filter(|p| p.exclusion_reason.is_some()).map(project).collect();
            data.push(SceneItem::Markers {
                points: out.clone(),
                shape,
                radius: 4.5,
                fill,
                hollow: true,
            });
            let (shape, fill) = (MarkerShape::Cross, Fill::solid(ColorName::Bad));
            data.push(SceneItem::Markers { points: out, shape, radius: 6.0, fill, hollow: false });
        }
        let mut scene = Scene::new(size);
        scene.items = axis_items;
        scene.items.push(SceneItem::Clip { rect: axis::data_clip_rect(&frame, view), items: data });
        DrawnChart { scene, frame }
    }

    fn readout(&self, view: &Viewport, _: &PlotFrame) -> CursorReadout {
        let Some(i) = view.cursor.and_then(|c| super::decimate::nearest_index(&self.starts, c.x))
        else {
            return CursorReadout::default();
        };
        let (p, q) = (&self.periods[i], self.y_axis.quantity);
        let value = match &p.exclusion_reason {
            Some(reason) => format!("{}, excluded: {reason}", q.format_value(p.value)),
            None => q.format_value(p.value),
        };
        let mut values = vec![ReadoutValue {
            series: Some(p.variant),
            label: self.variants[p.variant].0.clone(),
            value,
        }];
        if let Some(o) = self.other_period_of_pair(i) {
            let label = self.variants[o.variant].0.clone();
            values.push(ReadoutValue {
                series: Some(o.variant),
                label,
                value: q.format_value(o.value),
            });
        }
        CursorReadout {
            position_label: format!(
                "pair {} at {}",
                p.pair + 1,
                AxisQuantity::Elapsed.format_value(p.start)
            ),
            values,
        }
    }

    fn data_table(&self) -> ChartTable<'_> {
        let headers = ["start", "pair", "arm", self.y_axis.column_header(), "counts"]
            .map(str::to_owned)
            .to_vec();
        ChartTable::new(headers, self.periods.len(), |i| {
            let p = &self.periods[i];
            vec![
                AxisQuantity::Elapsed.format_value(p.start),
                (p.pair + 1).to_string(),
                self.variants[p.variant].0.clone(),
                self.y_axis.quantity.format_value(p.value),
                p.exclusion_reason
                    .clone()
                    .map_or("yes".to_owned(), |reason| format!("no: {reason}")),
            ]
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::scene::estimate_text_width;
    use super::*;

    fn period_point(i: usize, value: f64) -> PeriodPoint {
        PeriodPoint {
            variant: i % 2,
            pair: i / 2,
            start: i as f64 * 30.0,
            value,
            exclusion_reason: None,
        }
    }

    fn sample_variants() -> [(String, ColorName); 2] {
        [("off".into(), ColorName::for_series(0)), ("sticky".into(), ColorName::for_series(1))]
    }

    fn chart_with_excluded_period() -> PairedPeriodsChart {
        let mut periods: Vec<_> = [10e3, 5e3, 11e3, 6e3, 9e3, 12e3]
            .into_iter()
            .enumerate()
            .map(|(i, v)| period_point(i, v))
            .collect();
        periods[3].exclusion_reason = Some("an election".into());
        PairedPeriodsChart::new(
            "Median",
            ChartAxis::linear("median", AxisQuantity::Micros),
            sample_variants(),
            periods,
        )
        .unwrap()
    }

    #[test]
    fn excluded_period_is_omitted_from_lines_and_pairs() {
        let c = chart_with_excluded_period();
        assert!(
            c.summary_text().contains("sticky below off in 1 of 2 pairs. One period is excluded.")
        );
        let f = c.draw(&Viewport::default(), ChartSize::new(600.0, 300.0), &estimate_text_width);
        let Some(SceneItem::Clip { items, .. }) = f.scene.items.last() else { panic!("no data") };
        let lines: Vec<usize> = items
            .iter()
            .filter_map(|i| {
                if let SceneItem::Path { points, .. } = i { Some(points.len()) } else { None }
            })
            .collect();
        assert_eq!(lines, [3, 2]);
        let crosses = items
            .iter()
            .filter(|i| matches!(i, SceneItem::Markers { shape: MarkerShape::Cross, points, .. } if !points.is_empty()));
        assert_eq!(crosses.count(), 1);
    }

    #[test]
    fn readout_shows_the_pair_or_the_exclusion_reason() {
        let c = chart_with_excluded_period();
        let read = |x| {
            let view = Viewport { cursor: Some(ChartCursor { x, y: None }), ..Viewport::default() };
            let f = c.draw(&view, ChartSize::new(600.0, 300.0), &estimate_text_width).frame;
            c.readout(&view, &f).screen_reader_text()
        };
        assert_eq!(read(31.0), "pair 1 at 30 s: sticky 5.00 ms, off 10.0 ms");
        assert_eq!(read(91.0), "pair 2 at 1:30: sticky 6.00 ms, excluded: an election");
    }

    #[test]
    fn rejects_unordered_periods_and_a_third_variant() {
        let y = || ChartAxis::linear("", AxisQuantity::Micros);
        let mut p = vec![period_point(0, 1.0), period_point(1, 1.0)];
        p[1].variant = 2;
        assert!(PairedPeriodsChart::new("", y(), sample_variants(), p.clone()).is_err());
        p[1].variant = 1;
        p[1].start = 0.0;
        assert!(PairedPeriodsChart::new("", y(), sample_variants(), p).is_err());
        assert!(PairedPeriodsChart::new("", y(), sample_variants(), Vec::new()).is_ok());
    }
}
