//! The two charts at the top of every result and comparison: latency and throughput over time.

use std::collections::BTreeMap;
use std::sync::Arc;

use fwit_analysis::run::time_buckets::{BucketLatency, TimeBucket, end_of_complete_seconds};
use fwit_analysis::run::view::{HealthVerdict, Measure, OperationKind, Percentile, RunView};
use fwit_chart::annotations::{HighlightKind, HighlightedRange, TimeAnnotations};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, LineSeries};
use fwit_chart::number::AxisQuantity;

use super::time_series::P99_COLOR;
use super::time_series::{TimelineMarks, latency_axis, time_series_measure};
use super::{OptionalChart, some_chart};
use crate::comparison::compared_runs::RunStyle;
use crate::page::view_state::{OPERATION_KINDS, percentile_label};
use crate::run::stickiness::{dividing_kind, mean_of_kind_us};

/// A chart, and where it deviates from the filter because a file lacks the detail.
pub type ChartWithNote = (Result<OptionalChart, ChartError>, String);

/// A run in a chart over time.
#[derive(Clone, Copy, Debug)]
pub struct ChartedRun<'a> {
    /// Provides the length and the events.
    pub whole: &'a RunView,
    /// Provides the time buckets.
    pub selected: &'a RunView,
    /// `None` if the run is shown alone.
    pub style: Option<&'a RunStyle>,
    /// The second of the run at which the time axis is 0.
    pub origin_s: u32,
}

impl ChartedRun<'_> {
    fn line(
        &self,
        label: &str,
        color: ColorName,
        value: impl Fn(&TimeBucket) -> Option<f64>,
    ) -> Line {
        let point = |bucket: &TimeBucket| {
            let point = Point {
                value: value(bucket)?,
                range: None,
                has_idle_second: bucket.has_idle_second && bucket.length_s > 1,
            };
            Some((bucket.from_s.checked_sub(self.origin_s)?, point))
        };
        Line {
            label: label.into(),
            color,
            is_secondary: false,
            line_style: self.style.map_or(color.series_index_or(3), |style| style.line_style),
            points: self.selected.buckets.list.iter().filter_map(point).collect(),
        }
    }
}

struct Line {
    label: String,
    color: ColorName,
    line_style: usize,
    is_secondary: bool,
    /// By the start of the bucket on the time axis, s.
    points: BTreeMap<u32, Point>,
}

#[derive(Clone, Copy)]
struct Point {
    /// The lowest and highest value of repeats.
    range: Option<[f64; 2]>,
    value: f64,
    has_idle_second: bool,
}

/// Two runs get separate lines for reads and writes if these differ by this factor in one of them.
/// Their common percentile would then hide a change of either.
const MIN_SPLIT_RATIO: f64 = 1.5;

fn should_split_by_kind(runs: &[ChartedRun], percentile: Percentile) -> bool {
    let has_both = |run: &ChartedRun| {
        let has = |kind| {
            run.selected
                .buckets
                .list
                .iter()
                .any(|b| b.percentile_of_kind_us(kind, percentile).is_some())
        };
        OPERATION_KINDS.iter().all(|(kind, _)| has(*kind))
    };
    let differs = |run: &ChartedRun| {
        let medians = || {
            run.selected.by_kind.iter().map(|(_, summary)| summary.at_us[Percentile::P50] as f64)
        };
        medians().any(|slow| medians().any(|fast| slow >= MIN_SPLIT_RATIO * fast))
    };
    runs.chunk_by(|a, b| a.style == b.style).count() == 2
        && runs.iter().all(has_both)
        && runs.iter().any(differs)
}

/// The kind of operations whose requests the buckets split between the run's two groups of clients.
fn group_cut(run: &ChartedRun) -> Option<OperationKind> {
    let ((kind, cut_us), [fast, slow]) =
        (run.selected.buckets.client_gap?, &run.whole.latency_groups.groups[..])
    else {
        return None;
    };
    let is_selected =
        run.selected.buckets.list.iter().any(|bucket| bucket.group_medians_us != [None; 2]);
    (is_selected
        && dividing_kind(run.whole)? == kind
        && (mean_of_kind_us(fast, kind)?..mean_of_kind_us(slow, kind)?).contains(&(cut_us as f64)))
    .then_some(kind)
}

/// Reads are dashed. The median of two groups of clients would jump between them, so each gets a
/// line.
fn lines_by_kind(run: &ChartedRun, percentile: Percentile, shows_groups: bool) -> Vec<Line> {
    let (prefix, color) = run.style.map_or((String::new(), ColorName::for_series(0)), |style| {
        (format!("{}: ", style.name), style.color())
    });
    let mut lines = Vec::new();
    for (kind, name) in OPERATION_KINDS {
        let mut add =
            |place: &str, marker_offset: usize, value: &dyn Fn(&TimeBucket) -> Option<u32>| {
                let line = run.line(&format!("{prefix}{name}{place}"), color, |bucket| {
                    value(bucket).map(f64::from)
                });
                lines.push(Line {
                    is_secondary: kind == OperationKind::Read,
                    line_style: line.line_style + marker_offset,
                    ..line
                });
            };
        if !shows_groups || group_cut(run) != Some(kind) {
            add("", 0, &|bucket| bucket.percentile_of_kind_us(kind, percentile));
            continue;
        }
        // The seconds have no histogram per node, so the lines must not claim one.
        for (side, label) in [", fast", ", slow"].into_iter().enumerate() {
            add(label, 2 * side, &|bucket| bucket.group_medians_us[side]);
        }
    }
    lines.retain(|line| !line.points.is_empty());
    lines
}

/// One line per compared run, or one for its reads and one for its writes. A single run at p50 also
/// has its p99.
pub fn latency_over_time(
    runs: &[ChartedRun],
    measure: Measure,
    percentile: Percentile,
) -> ChartWithNote {
    let measure = time_series_measure(measure);
    let is_mean = |run: &ChartedRun| run.selected.buckets.latency == BucketLatency::Mean;
    let has_means = runs.iter().any(is_mean);
    let (mut lines, mut notes) = (Vec::new(), ignored_filter_notes(runs));
    let shows_groups = measure == Measure::Cluster
        && percentile == Percentile::P50
        && runs.len() <= 2
        && runs.iter().any(|run| group_cut(run).is_some());
    let is_split =
        shows_groups || measure == Measure::Cluster && should_split_by_kind(runs, percentile);
    for run in runs {
        if is_split && (run.selected.by_kind.len() > 1 || group_cut(run).is_some()) {
            lines.extend(lines_by_kind(run, percentile, shows_groups));
            continue;
        }
        let percentiles: &[Percentile] = match (run.style, percentile) {
            (None, Percentile::P50) if !has_means => &[Percentile::P50, Percentile::P99],
            _ => std::slice::from_ref(&percentile),
        };
        for (index, p) in percentiles.iter().enumerate() {
            let value = |bucket: &TimeBucket| {
                if has_means {
                    bucket.mean_us
                } else {
                    bucket.percentile_us(measure, *p).map(f64::from)
                }
            };
            let own_label = if has_means { "mean".into() } else { percentile_label(*p) };
            lines.push(match run.style {
                Some(style) => run.line(&style.name, style.color(), value),
                None => run.line(&own_label, [ColorName::for_series(0), P99_COLOR][index], value),
            });
        }
        let buckets = &run.selected.buckets;
        let has_successes = buckets.list.iter().any(|bucket| bucket.successes_per_s > 0.0);
        if has_successes && lines.last().is_some_and(|line| line.points.is_empty()) {
            notes.push(format!("{} lacks this latency over time.", file_name(run)));
        } else if has_successes
            && buckets.latency == BucketLatency::HighestReported
            && buckets.width_s > 1
        {
            notes.push(format!(
                "{} has no histograms: each point is its slowest second.",
                file_name(run)
            ));
        }
    }
    if has_means {
        notes.push("For one node, files have only the mean cluster latency over time.".into());
    }
    if runs.iter().any(|run| run.whole.file.series.coarse.is_some()) {
        notes.push("The points are approximate, because they come from a link.".into());
    }
    let mut title = match runs {
        _ if has_means => "Mean latency over time".to_string(),
        [ChartedRun { style: None, .. }] if !is_split => "Latency over time".into(),
        _ => format!("{} latency over time", percentile_label(percentile)),
    };
    if measure == Measure::Response && !has_means {
        title += " (response time)";
    }
    let axis =
        latency_axis(lines.iter().flat_map(|line| line.points.values()).map(|point| point.value));
    notes.dedup();
    (build_chart(&title, axis, runs, &lines, false), notes.join(" "))
}

/// Successful requests per second, and failed ones if there are any.
pub fn throughput_over_time(runs: &[ChartedRun]) -> ChartWithNote {
    let mut lines = Vec::new();
    for run in runs {
        let (successes, errors) = (
            |b: &TimeBucket| Some(b.successes_per_s),
            |b: &TimeBucket| (b.errors_per_s > 0.0).then_some(b.errors_per_s),
        );
        let (successes, errors) = match run.style {
            Some(style) => (
                run.line(&style.name, style.color(), successes),
                Line {
                    is_secondary: true,
                    ..run.line(&format!("{}: errors", style.name), ColorName::Bad, errors)
                },
            ),
            None => (
                run.line("successful", ColorName::for_series(0), successes),
                run.line("errors", ColorName::Bad, errors),
            ),
        };
        lines.push(successes);
        if !errors.points.is_empty() {
            lines.push(errors);
        }
    }
    let axis = ChartAxis::linear("requests", AxisQuantity::PerSecond);
    (build_chart("Throughput", axis, runs, &lines, true), ignored_filter_notes(runs).join(" "))
}

fn file_name(run: &ChartedRun) -> String {
    run.style.map_or("The file".into(), |style| format!("“{}”", style.name))
}

fn ignored_filter_notes(runs: &[ChartedRun]) -> Vec<String> {
    let mut notes = Vec::new();
    for run in runs {
        let buckets = &run.selected.buckets;
        if run.whole.seconds.is_empty() {
            notes.push(format!("{} has no data over time.", file_name(run)));
        } else if buckets.ignores_operations {
            notes.push(format!(
                "{} lacks single operations over time, so all are shown.",
                file_name(run)
            ));
        }
    }
    if runs.iter().any(|run| run.selected.buckets.ignores_nodes && !run.whole.seconds.is_empty()) {
        notes.push(
            "All nodes are shown: the data over time is not split by node for this filter.".into(),
        );
    }
    notes.dedup();
    notes
}

/// Repeats have the same style. Their lines become one at the median, with their range.
fn merge_repeats(lines: &[Line]) -> Vec<Line> {
    let is_alike = |a: &Line, b: &Line| (&a.label, a.color) == (&b.label, b.color);
    let mut merged = Vec::<Line>::new();
    for line in lines {
        if merged.iter().any(|known| is_alike(known, line)) {
            continue;
        }
        let repeats = Vec::from_iter(lines.iter().filter(|other| is_alike(other, line)));
        let mut points = BTreeMap::new();
        for (t_s, point) in repeats.iter().flat_map(|repeat| &repeat.points) {
            points.entry(*t_s).or_insert_with(|| {
                let mut values = Vec::from_iter(
                    repeats.iter().filter_map(|repeat| Some(repeat.points.get(t_s)?.value)),
                );
                values.sort_unstable_by(f64::total_cmp);
                let last = values.len() - 1;
                Point {
                    value: f64::midpoint(values[last / 2], values[last.div_ceil(2)]),
                    range: (last > 0).then(|| [values[0], values[last]]),
                    ..*point
                }
            });
        }
        merged.push(Line { label: line.label.clone(), points, ..*line });
    }
    merged
}

/// With `marks_idle_seconds`, a bucket in which a second had no success gets a bar down to 0.
fn build_chart(
    title: &str,
    y_axis: ChartAxis,
    runs: &[ChartedRun],
    lines: &[Line],
    marks_idle_seconds: bool,
) -> Result<OptionalChart, ChartError> {
    if runs.iter().all(|run| run.whole.seconds.is_empty()) {
        return Ok(None);
    }
    let lines = &merge_repeats(lines);
    let has_repeats =
        lines.iter().flat_map(|line| line.points.values()).any(|point| point.range.is_some());
    let starts = runs.iter().flat_map(|run| {
        run.selected
            .buckets
            .list
            .iter()
            .filter_map(|bucket| bucket.from_s.checked_sub(run.origin_s))
    });
    let mut times: Vec<u32> = starts.collect();
    times.sort_unstable();
    times.dedup();
    if times.is_empty() {
        times.push(0);
    }
    let end_s = runs
        .iter()
        .map(|run| end_of_complete_seconds(&run.whole.file).saturating_sub(run.origin_s));
    let width_s = runs.iter().map(|run| run.selected.buckets.width_s).max().unwrap_or(1);
    let x_title =
        if width_s > 1 { format!("time, in steps of {width_s} s") } else { "time".into() };
    let x_axis = ChartAxis::linear(&x_title, AxisQuantity::Elapsed);
    let mut chart =
        LineChart::new(title, x_axis, y_axis, times.iter().map(|t| f64::from(*t)).collect())?
            .with_x_start(0.0)
            .with_x_end(f64::from(end_s.max().unwrap_or_default()))
            .with_y_from_zero(true)
            .with_secondary_series((0..lines.len()).filter(|i| lines[*i].is_secondary).collect())
            .with_style_indices(lines.iter().map(|line| line.line_style).collect())
            .with_annotations(annotations(runs));
    if !has_repeats {
        chart = chart.with_error_bars();
    }
    let has_outage = runs.iter().any(|run| !run.whole.outages.is_empty());
    for line in lines {
        let values = |value: &dyn Fn(&Point) -> Option<f64>| -> Arc<[f64]> {
            times.iter().map(|t| line.points.get(t).and_then(value).unwrap_or(f64::NAN)).collect()
        };
        let has_bars =
            marks_idle_seconds && line.points.values().any(|point| point.has_idle_second);
        let band = (has_bars && has_outage).then(|| {
            [
                values(&|p| p.has_idle_second.then_some(0.0)),
                values(&|p| p.has_idle_second.then_some(p.value)),
            ]
        });
        let band = if has_repeats {
            Some([0, 1].map(|end| values(&|point| Some(point.range?[end]))))
        } else {
            band
        };
        let y = values(&|point| Some(point.value));
        chart = chart.with_series(LineSeries {
            label: line.label.clone(),
            color: line.color,
            y,
            band,
        })?;
    }
    Ok(some_chart(chart))
}

/// Faults, outages and leader changes. In a comparison, each is named after its run.
fn annotations(runs: &[ChartedRun]) -> TimeAnnotations {
    let mut all = TimeAnnotations::default();
    for run in runs {
        let mut own = TimelineMarks::from_run(run.whole).to_time_annotations();
        // Brief delays that did not affect the result are marked only in the tab Charts.
        let is_healthy = run.whole.file.health.verdict == HealthVerdict::Healthy;
        own.highlights
            .retain(|range| !(is_healthy && range.kind == HighlightKind::InaccurateTiming));
        let Some(style) = run.style else { return own };
        let origin_s = f64::from(run.origin_s);
        if all.highlights.iter().all(|range| range.kind != HighlightKind::Excluded)
            && run.origin_s == 0
        {
            all.highlights.extend(
                own.highlights.iter().filter(|r| r.kind == HighlightKind::Excluded).cloned(),
            );
        }
        let events = own.highlights.into_iter().filter(|range| {
            range.to > origin_s
                && !matches!(range.kind, HighlightKind::Excluded | HighlightKind::InaccurateTiming)
        });
        all.highlights.extend(events.map(|range| HighlightedRange {
            from: (range.from - origin_s).max(0.0),
            to: range.to - origin_s,
            label: format!("{}: {}", style.name, range.label),
            kind: match range.kind {
                HighlightKind::Moment(_) => HighlightKind::Moment(style.color()),
                other => other,
            },
        }));
    }
    all
}
