//! The figures of an enlarged chart at the cursor and in a range.

use std::ops::Range;
use std::sync::Arc;

use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartTable;
use fwit_chart::number::{AxisQuantity, format_change};
use fwit_chart::plot::PeriodDetails;
use fwit_chart::range_panel::{ChangeBar, Distribution, DistributionBucket, RangePanel};
use fwit_chart::readout::LegendSymbol;
use fwit_chart::scene::MarkerShape;
use fwit_chart::tooltip::{SeriesKey, Tooltip, TooltipCell, TooltipRow};
use fwit_quantities::sides::Sides;
use fwit_quantities::statistic::percentile_name;
use fwit_stats::sparse::{SparseHistogram, bucket_start_and_width};

use super::{
    ChangeLimits, ExploredQuantity, Limits, Reading, Samples, SideSamples, TimeExplorer, values_of,
};
use crate::number_format::{format_count_with_noun, format_integer};
use crate::page::view_state::percentile_label;

/// The percentiles whose changes the panel shows.
const PANEL_QUANTILES: [f64; 6] = [0.1, 0.25, 0.5, 0.75, 0.9, 0.99];
const NO_DISTRIBUTION: &str = "The files have no distribution.";

pub(super) struct Details {
    pub explorer: Arc<TimeExplorer>,
    pub samples: Samples,
    pub limits: ChangeLimits,
    pub shows_difference: bool,
}

impl Details {
    fn is_latency(&self) -> bool {
        matches!(self.explorer.quantity, ExploredQuantity::Latency { .. })
    }

    fn format(&self, reading: Option<Reading>) -> String {
        let Some(Reading { value, is_rough }) = reading else { return "–".into() };
        if !self.is_latency() {
            return AxisQuantity::PerSecond.format_value(value);
        }
        let mark = if is_rough || self.explorer.rounding_error > 0.0 { "≈" } else { "" };
        format!("{mark}{}", AxisQuantity::Micros.format_value(value))
    }

    fn change_of(
        &self,
        readings: Sides<Option<Reading>>,
        limits: Option<Limits>,
    ) -> Option<(f64, ColorName)> {
        let Sides { baseline, candidate } = readings.transpose()?;
        let change =
            Some(candidate.value / baseline.value - 1.0).filter(|change| change.is_finite())?;
        Some((change, self.limits.color_of(change, limits)))
    }

    fn change_cell(&self, readings: Sides<Option<Reading>>, limits: Option<Limits>) -> TooltipCell {
        match self.change_of(readings, limits) {
            Some((change, color)) => TooltipCell { text: format_change(1.0, 1.0 + change), color },
            None => TooltipCell { text: "–".into(), color: ColorName::Muted },
        }
    }

    /// The typical value and, if there is one, the tail. A median across groups is left out.
    fn readings_at(&self, side: usize, period: usize) -> impl Iterator<Item = Option<Reading>> {
        let has_groups = self.explorer.sides[side].has_groups();
        let samples = &self.samples.sides[side];
        let typical = samples.typical.get(period).map(|reading| reading.filter(|_| !has_groups));
        typical.into_iter().chain(samples.tail.get(period).copied())
    }

    fn column_names(&self) -> Vec<String> {
        let median = self.is_latency().then(|| "p50".to_owned());
        median
            .into_iter()
            .chain(self.samples.tail.map(|tail| percentile_label(tail.percentile)))
            .collect()
    }

    /// Weighted by the lengths of the periods.
    fn mean_rate(&self, side: &SideSamples, periods: Range<usize>) -> Option<Reading> {
        let (mut requests, mut duration_s) = (0.0, 0.0);
        for period in periods {
            let [start, end] = self.explorer.periods[period];
            if let Some(rate) = side.typical[period] {
                requests += rate.value * (end - start);
                duration_s += end - start;
            }
        }
        Reading::exact(requests / duration_s)
    }

    fn distributions(&self, periods: &Range<usize>) -> Option<Vec<Distribution>> {
        let buckets_of = |side: &SideSamples| {
            if !self.is_latency() {
                let rates =
                    values_of(&side.typical[periods.clone()]).filter(|rate| rate.is_finite());
                return Some(
                    rates
                        .map(|rate| DistributionBucket { low: rate, high: rate, count: 1 })
                        .collect(),
                );
            }
            let histogram = side.histogram_of(periods.clone())?;
            let buckets = histogram.bucket_counts().iter().map(|(index, count)| {
                let (start, width) = bucket_start_and_width(*index);
                DistributionBucket {
                    low: start as f64,
                    high: (start + (width - 1)) as f64,
                    count: u64::from(*count),
                }
            });
            Some(buckets.collect())
        };
        let sides = self.explorer.sides.iter().zip(&self.samples.sides);
        let list = sides.filter_map(|(side, samples)| {
            Some(Distribution {
                label: side.label.clone(),
                color: side.color,
                buckets: buckets_of(samples)?,
            })
        });
        Some(Vec::from_iter(list)).filter(|list| !list.is_empty())
    }

    fn change_panel(&self, periods: &Range<usize>) -> Option<RangePanel> {
        let bar = |label: String, readings, limits| {
            let (change, color) = self.change_of(readings, limits)?;
            Some(ChangeBar { label, change, color })
        };
        let band = Some(self.limits.to_band());
        let [baseline, candidate] = &self.samples.sides[..] else { return None };
        let sides = Sides { baseline, candidate };
        if !self.is_latency() {
            let rates = sides.map(|side| self.mean_rate(side, periods.clone()));
            let bars = Vec::from_iter(bar("mean".into(), rates, self.limits.typical));
            return Some(RangePanel::Changes { title: "Change", bars, band });
        }
        let histograms = sides.map(|side| side.histogram_of(periods.clone())).transpose()?;
        let bars = PANEL_QUANTILES.into_iter().filter_map(|quantile| {
            let readings = histograms.as_ref().map(|side| Reading::of_histogram(side, quantile));
            let limits = if quantile > 0.5 { self.limits.tail } else { self.limits.typical };
            bar(percentile_name(quantile), readings, limits)
        });
        Some(RangePanel::Changes { title: "By percentile", bars: bars.collect(), band })
    }

    /// `p50 447 ms, p99 518 ms, 1020 successful requests`, with the highest tail that has enough
    /// samples.
    fn describe_histogram(&self, histogram: &SparseHistogram, has_groups: bool) -> String {
        let figure = |quantile: f64| {
            let reading = Reading::of_histogram(histogram, quantile)?;
            Some(format!("{} {}, ", percentile_name(quantile), self.format(Some(reading))))
        };
        let median = figure(0.5).filter(|_| !has_groups);
        let figures = median.into_iter().chain([0.99, 0.95, 0.9].into_iter().find_map(figure));
        String::from_iter(figures)
            + &format_count_with_noun(histogram.count(), "successful request")
    }
}

impl PeriodDetails for Details {
    fn tooltip(&self, period: usize) -> Tooltip {
        let mut rows = Vec::new();
        for (index, side) in self.explorer.sides.iter().enumerate() {
            let cell = |reading| TooltipCell::plain(self.format(reading));
            rows.push(TooltipRow {
                key: Some(SeriesKey {
                    symbol: LegendSymbol::Marker(MarkerShape::for_series(side.line_style)),
                    color: side.color,
                }),
                label: side.label.clone(),
                cells: self.readings_at(index, period).map(cell).collect(),
            });
            for group in &side.client_medians {
                let cells = vec![cell(Reading::exact(group.by_period_us[period]))];
                rows.push(TooltipRow { key: None, label: group.label.clone(), cells });
            }
            let timeouts = side.timeouts_in(period..period + 1);
            if timeouts > 0 {
                let cells = vec![TooltipCell::plain(format_integer(timeouts))];
                rows.push(TooltipRow { key: None, label: "timeouts left out".into(), cells });
            }
        }
        if self.samples.sides.len() == 2 && self.explorer.has_change() {
            let pairs = self.readings_at(0, period).zip(self.readings_at(1, period));
            let cells = pairs.zip([self.limits.typical, self.limits.tail]);
            let cells = cells.map(|((baseline, candidate), limits)| {
                self.change_cell(Sides { baseline, candidate }, limits)
            });
            rows.push(TooltipRow { key: None, label: "change".into(), cells: cells.collect() });
        }
        let mut columns = self.column_names();
        for (name, windows) in
            columns.iter_mut().zip([Some(self.samples.median), self.samples.tail])
        {
            let Some(windows) = windows.filter(|windows| windows.length > 1) else { continue };
            let periods = &self.explorer.periods;
            let window = windows.around(period, &self.explorer);
            let range = [periods[window.start][0], periods[window.end - 1][1]];
            *name += &format!(" of {}", self.explorer.x_axis.format_range(range));
        }
        Tooltip { heading: String::new(), columns, rows }
    }

    fn panel(&self, periods: Range<usize>) -> RangePanel {
        let panel = match self.shows_difference {
            true => self.change_panel(&periods),
            false => self.distributions(&periods).map(RangePanel::Distributions),
        };
        panel.unwrap_or(RangePanel::Empty(NO_DISTRIBUTION))
    }

    fn describe(&self, periods: Range<usize>) -> String {
        let sides = self.explorer.sides.iter().zip(&self.samples.sides).map(|(side, samples)| {
            let Some(covered) = side.covered_part(periods.clone()) else {
                return format!("{} has no data in this range", side.label);
            };
            let mut figures = match samples.histogram_of(periods.clone()) {
                _ if !self.is_latency() => self.format(self.mean_rate(samples, periods.clone())),
                Some(histogram) => self.describe_histogram(&histogram, side.has_groups()),
                None => "has no distribution".into(),
            };
            let timeouts = side.timeouts_in(periods.clone());
            if timeouts > 0 {
                figures += &format!(", {} left out", format_count_with_noun(timeouts, "timeout"));
            }
            if covered == periods {
                return format!("{} {figures}", side.label);
            }
            let bounds = &self.explorer.periods;
            let range = [bounds[covered.start][0], bounds[covered.end - 1][1]];
            format!("{}, only {}: {figures}", side.label, self.explorer.x_axis.format_range(range))
        });
        Vec::from_iter(sides).join(" · ")
    }

    fn data_table(&self) -> ChartTable<'_> {
        let mut headers = vec!["time".to_owned()];
        for side in &self.explorer.sides {
            let names =
                self.column_names().into_iter().map(|name| format!("{}, {name}", side.label));
            headers.extend(names.chain((!self.is_latency()).then(|| side.label.clone())));
        }
        let groups = || {
            let sides = self.explorer.sides.iter();
            sides.flat_map(|side| side.client_medians.iter().map(move |group| (side, group)))
        };
        headers
            .extend(groups().map(|(side, group)| format!("{}, p50 {}", side.label, group.label)));
        ChartTable::new(headers, self.explorer.periods.len(), move |period| {
            let time = self.explorer.x_axis.format_range(self.explorer.periods[period]);
            let readings = (0..self.samples.sides.len())
                .flat_map(|side| self.readings_at(side, period))
                .chain(groups().map(|(_, group)| Reading::exact(group.by_period_us[period])));
            [time].into_iter().chain(readings.map(|reading| self.format(reading))).collect()
        })
    }
}
