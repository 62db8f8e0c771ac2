//! Presents a line chart through the interface of all charts.

use super::LineChart;
use super::series::PlottedSeries;
use crate::axis::{self, PlotMargins};
use crate::event_track::EventTrack;
use crate::figure::{Chart, ChartTable, DrawnChart};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::number::format_change;
use crate::readout::{CursorReadout, ReadoutValue};
use crate::scale::PlotFrame;
use crate::scene::{ChartSize, DashPattern, MeasureText, Scene};
use crate::viewport::Viewport;

/// More lines get a legend.
const MAX_LABELLED_LINES: usize = 4;

impl Chart for LineChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        let [from, to] = self.x_extent().unwrap_or_default().map(|x| self.x_axis.format_value(x));
        let series = String::from_iter(
            self.named_series().map(|series| series.describe(self.y_axis.quantity)),
        );
        let annotations = self.annotations.describe(&self.x_axis);
        format!("{}, from {from} to {to}.{series}{annotations}", self.title)
    }

    fn legend(&self) -> Vec<LegendEntry> {
        let entry = |(index, series): (usize, &PlottedSeries)| LegendEntry {
            label: series.data.label.clone(),
            color: series.data.color,
            symbol: if self.series.len() > 1 {
                LegendSymbol::LineWithMarker(series.dash_pattern(), series.marker)
            } else {
                LegendSymbol::Line(DashPattern::Solid)
            },
            series: Some(index),
        };
        self.series.iter().enumerate().filter(|(_, series)| series.is_named()).map(entry).collect()
    }

    fn has_direct_labels(&self) -> bool {
        self.named_series().count() <= MAX_LABELLED_LINES
    }

    /// The index of the position on the x axis.
    fn item_index_at_cursor(&self, view: &Viewport, _: &PlotFrame) -> Option<usize> {
        self.index_at_cursor(view)
    }

    fn extra_height(&self) -> f64 {
        EventTrack::new(&self.annotations).height()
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
        let Some(i) = self.index_at_cursor(view) else {
            return scene;
        };
        scene.items.extend(axis::cursor_line(frame, self.x[i]));
        scene.items.extend(self.cursor_markers(view, i, frame));
        scene
    }

    fn readout(&self, view: &Viewport, _: &PlotFrame) -> CursorReadout {
        let Some(i) = self.index_at_cursor(view) else {
            return CursorReadout::default();
        };
        let mut values: Vec<ReadoutValue> = self
            .visible_series(view)
            .filter(|(_, s)| s.is_named() && s.has_position(i))
            .map(|(n, s)| ReadoutValue {
                series: Some(n),
                label: s.data.label.clone(),
                value: s.data.format_with_interval(i, self.y_axis.quantity),
            })
            .collect();
        if self.shows_change
            && let [before, after] = &self.series[..]
        {
            let value = format_change(before.data.y[i], after.data.y[i]);
            values.push(ReadoutValue { series: None, label: "change".into(), value });
        }
        values.extend(self.events_between(self.range_of_events(i)));
        CursorReadout { position_label: self.x_label(i), values }
    }

    fn data_table(&self) -> ChartTable<'_> {
        let mut headers = vec![self.x_axis.column_header().to_owned()];
        for s in self.named_series() {
            headers.push(s.label.clone());
            if s.band.is_some() {
                headers.extend([format!("{}, low", s.label), format!("{}, high", s.label)]);
            }
        }
        let q = self.y_axis.quantity;
        ChartTable::new(headers, self.x.len(), move |i| {
            let mut row = vec![self.x_label(i)];
            for s in self.named_series() {
                row.push(q.format_value(s.y[i]));
                row.extend(s.band.iter().flatten().map(|edge| q.format_value(edge[i])));
            }
            row
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::axis::ChartAxis;
    use crate::number::AxisQuantity;
    use crate::viewport::CursorNavigation;

    #[test]
    fn a_period_has_its_value_in_the_middle_and_is_named_and_selected_whole() {
        let y_axis = ChartAxis::linear("requests", AxisQuantity::PerSecond);
        let periods = vec![[0.0, 10.0], [10.0, 20.0], [20.0, 24.0]];
        let chart = LineChart::over_periods("Rate", ChartAxis::time(0.0), y_axis, periods).unwrap();
        assert_eq!(chart.x[..], [5.0, 15.0, 22.0]);
        assert_eq!(chart.x_domain(), [0.0, 24.0]);
        assert_eq!(chart.extend_to_periods([15.0, 22.0]), [10.0, 24.0]);
        assert!(chart.x_label(1).starts_with("10–20"), "{}", chart.x_label(1));
    }
}
