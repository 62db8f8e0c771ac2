//! Compact encodings of a run's seconds, histograms and tables, which keep a link short.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use fwit_run_file::format::{
    HomeRecord, OperationSecondStats, PerSecondRecord, RunFile, SeriesResolution,
};
use fwit_stats::histogram::{new_latency_histogram, recorded_buckets};
use fwit_stats::sparse::{SparseHistogram, bucket_index};
use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Number, Value};

use super::LinkOptions;
use crate::run::client_groups::{
    DIVIDING_KINDS, LatencySample, Requests, has_unlike_operations, list_operations,
};
use crate::run::measured_seconds::first_measured_second;
use crate::run::select::RunSelection;
use crate::run::view::OperationKind;
use crate::run::view::{Measure, RunView};

/// Lower buckets are 1 µs wide, so merging them would change a latency by much more.
const FIRST_MERGED_BUCKET: u16 = 128;

/// Makes the histograms of a run's seconds coarser, so that charts over time, and their filters,
/// fit into a link.
///
/// Reduces the seconds to a [`SeriesResolution`], and returns whether they had a finer one. Merged
/// seconds never span the end of the warm-up or an end of the selection or of the chart's range, so
/// that those keep exactly their own requests.
pub(super) fn coarsen_seconds(
    run: &mut RunFile,
    histogram_s: u32,
    bucket_step: u16,
    options: &LinkOptions,
) -> bool {
    let before = run.series.resolution();
    let mut resolution = SeriesResolution {
        histogram_s: before.histogram_s.max(histogram_s),
        bucket_step: before.bucket_step.max(bucket_step),
        edges_s: before.edges_s.clone(),
    };
    let mut ops = run.series.seconds.iter().flat_map(|second| second.ops.values());
    if resolution == *before || ops.all(|op| op.cluster.is_empty() && op.response.is_empty()) {
        return false;
    }
    if resolution.histogram_s > 1
        && let Some((from, to)) = options.chart_range_s
    {
        resolution.edges_s.extend([from, to]);
    }
    let edges = edges_s(run, &resolution, &options.selection);
    let group_start = |t_s: u32| {
        let edge = edges.range(..=t_s).next_back().copied().unwrap_or_default();
        t_s - (t_s - edge) % resolution.histogram_s
    };
    let is_same_group =
        |a: &PerSecondRecord, b: &PerSecondRecord| group_start(a.t_s) == group_start(b.t_s);
    for group in run.series.seconds.chunk_by_mut(is_same_group) {
        let Some((first, others)) = group.split_first_mut() else { continue };
        for (name, op) in others.iter_mut().flat_map(|second| &mut second.ops) {
            let sum = first.ops.entry(name.clone()).or_default();
            sum.cluster.merge(&std::mem::take(&mut op.cluster));
            sum.response.merge(&std::mem::take(&mut op.response));
            sum.censored.merge(&std::mem::take(&mut op.censored));
            sum.add_homes(&std::mem::take(&mut op.homes));
        }
        // The medians of the groups in the selected seconds stay exact.
        let has_exact_homes = options.selects_second(first.t_s);
        for op in first.ops.values_mut() {
            for home in op.homes.iter_mut().filter(|_| !has_exact_homes) {
                home.hist = merge_adjacent_buckets(&home.hist, resolution.bucket_step);
            }
            op.cluster = merge_adjacent_buckets(&op.cluster, resolution.bucket_step);
            op.response = merge_adjacent_buckets(&op.response, resolution.bucket_step);
            op.censored = merge_adjacent_buckets(&op.censored, resolution.bucket_step);
        }
    }
    let unselected = run.series.seconds.iter_mut().filter(|it| !options.selects_second(it.t_s));
    for passes in unselected.flat_map(|second| second.flows.values_mut()) {
        passes.durations = merge_adjacent_buckets(&passes.durations, resolution.bucket_step);
    }
    run.series.coarse = Some(resolution);
    true
}

/// The seconds at which a group of merged seconds must begin.
fn edges_s(
    run: &RunFile,
    resolution: &SeriesResolution,
    selection: &RunSelection,
) -> BTreeSet<u32> {
    let (from, to) = selection.seconds.unwrap_or_default();
    let end = (run.window.warmup_s + run.window.measured_s - 1e-6).ceil() as u32;
    let mut edges = resolution.edges_s.clone();
    edges.extend([first_measured_second(run), end, from, to]);
    edges
}

fn merge_adjacent_buckets(histogram: &SparseHistogram, step: u16) -> SparseHistogram {
    move_buckets(histogram, &|index| merged_bucket(index, step))
}

fn merged_bucket(index: u16, step: u16) -> u16 {
    if index < FIRST_MERGED_BUCKET { index } else { index - index % step + step / 2 }
}

fn move_buckets(histogram: &SparseHistogram, target_of: &dyn Fn(u16) -> u16) -> SparseHistogram {
    let mut merged = SparseHistogram::default();
    for &(index, count) in histogram.bucket_counts() {
        merged.add_to_bucket(target_of(index), count);
    }
    merged
}

/// Adds up each home's writes, unless they are selected or unlike. Each read has its own spread. The
/// median of any group lies between those of its homes, so the buckets there stay exact.
pub(super) fn coarsen_homes(run: &mut RunFile, step: u16, options: &LinkOptions) -> bool {
    let exact = run.homes.clone();
    let keeps_names = |kind| match kind {
        OperationKind::Read => list_operations(&exact, kind).len() > 1,
        _ => has_unlike_operations(&exact, kind),
    };
    let named_kinds = Vec::from_iter(DIVIDING_KINDS.into_iter().filter(|kind| keeps_names(*kind)));
    let may_have_peaks = run.plan.routing().reads().spreads_requests();
    for home in &mut run.homes {
        for mut latency in std::mem::take(&mut home.latency) {
            if !options.selection.ops.contains(&latency.op) && !named_kinds.contains(&latency.kind)
            {
                latency.op.clear();
            }
            home.add_latency(&latency);
        }
        for latency in &mut home.latency {
            // Peaks are shown in place of a median, and are far from it.
            if options.selection.ops.contains(&latency.op)
                || may_have_peaks && latency.kind == OperationKind::Read
            {
                continue;
            }
            let own = (!latency.op.is_empty()).then_some(Requests::Operation(&latency.op));
            let including = [Requests::All, Requests::Kind(latency.kind)].into_iter().chain(own);
            let ranges = Vec::from_iter(including.filter_map(|it| buckets_of_medians(&exact, it)));
            let coarsen = |index| merged_bucket_outside(&ranges, index, step);
            latency.hist = move_buckets(&latency.hist, &coarsen);
            // Lower bounds below all medians change no figure.
            latency.censored = move_buckets(&latency.censored, &|index| {
                if ranges.iter().all(|range| index < *range.start()) { 0 } else { coarsen(index) }
            });
        }
    }
    run.homes != exact
}

/// From the lowest to the highest median of the homes, with their confidence intervals.
fn buckets_of_medians(homes: &[HomeRecord], requests: Requests) -> Option<RangeInclusive<u16>> {
    let mut ends = Vec::new();
    for home in homes.chunks(1) {
        let sample = LatencySample::new(home.iter(), requests);
        ends.extend(sample.quantile_us(0.5));
        ends.extend(sample.median_among(homes.len()).iter().flat_map(|it| [it.low_us, it.high_us]));
    }
    let buckets = ends.iter().map(|us| bucket_index(*us as u64));
    Some(buckets.clone().min()?..=buckets.max()?)
}

/// A bucket within one of the `exact` ranges stays, and no other enters or crosses one.
fn merged_bucket_outside(exact: &[RangeInclusive<u16>], index: u16, step: u16) -> u16 {
    let mut merged = merged_bucket(index, step);
    for range in exact {
        merged = match index {
            _ if index < *range.start() => merged.min(range.start() - 1),
            _ if index > *range.end() => merged.max(range.end() + 1),
            _ => return index,
        };
    }
    merged
}

/// From this length of merged seconds on, their counts by operation are merged too.
const MIN_SECONDS_TO_MERGE_COUNTS: u32 = 10;
/// Bounds the work of [`spread_counts`] for a hostile link.
const MAX_SPREAD_CELLS: usize = 500_000;

/// The successful requests of each second, and the failed ones.
pub(super) type SecondTotals = [Vec<u32>; 2];

type Counter = fn(&mut OperationSecondStats) -> &mut u32;
/// In the order of [`SecondTotals`].
const COUNTERS: [Counter; 2] = [|op| &mut op.successes, |op| &mut op.errors];

/// Moves the counts of merged seconds to the second that has their histograms, and replaces each
/// `t_s` with its distance from the one before. `None` if the seconds are not coarse enough.
pub(super) fn gather_counts(run: &mut RunFile, selection: &RunSelection) -> Option<SecondTotals> {
    let edges = edges_s(run, run.series.resolution(), selection);
    let is_coarse = run.series.resolution().histogram_s >= MIN_SECONDS_TO_MERGE_COUNTS;
    let seconds = &mut run.series.seconds;
    if !is_coarse || seconds.is_empty() {
        return None;
    }
    let totals = COUNTERS
        .map(|counter| seconds.iter().map(|s| *counter(&mut s.sum_over_operations())).collect());
    let lacks_histograms = |before: &PerSecondRecord, next: &PerSecondRecord| {
        edges.range(before.t_s + 1..).next().is_none_or(|edge| *edge > next.t_s)
            && next.ops.values().all(|op| op.cluster.is_empty() && op.response.is_empty())
    };
    for group in seconds.chunk_by_mut(lacks_histograms) {
        let Some((first, others)) = group.split_first_mut() else { continue };
        for (name, op) in others.iter_mut().flat_map(|second| std::mem::take(&mut second.ops)) {
            first.ops.entry(name).or_default().merge(&op);
        }
    }
    let mut previous = 0;
    for second in seconds {
        second.t_s = second.t_s.wrapping_sub(std::mem::replace(&mut previous, second.t_s));
    }
    Some(totals)
}

/// Reverses [`gather_counts`] as far as possible. The totals of each second are exact, and so are
/// the counts of each operation in the merged seconds together. `None` if the numbers don't match.
pub(super) fn spread_counts(run: &mut RunFile, totals: &SecondTotals) -> Option<()> {
    let seconds = &mut run.series.seconds;
    let mut t_s = 0_u32;
    for second in seconds.iter_mut() {
        t_s = t_s.checked_add(second.t_s)?;
        second.t_s = t_s;
    }

    let mut cells = 0;
    for (counter, totals) in COUNTERS.into_iter().zip(totals) {
        if totals.len() != seconds.len() {
            return None;
        }
        // For each operation, the requests that are not yet assigned to a second.
        let mut pending: BTreeMap<String, u64> = BTreeMap::new();
        for (second, total) in seconds.iter_mut().zip(totals) {
            for (name, op) in &mut second.ops {
                *pending.entry(name.clone()).or_default() += u64::from(std::mem::take(counter(op)));
            }
            cells += pending.len();
            if cells > MAX_SPREAD_CELLS {
                return None;
            }
            assign_in_proportion(&mut pending, *total, second, counter)?;
        }
    }
    Some(())
}

/// Moves `total` of the `pending` requests to a second, from each operation by its share. `None` if
/// there are fewer.
fn assign_in_proportion(
    pending: &mut BTreeMap<String, u64>,
    total: u32,
    second: &mut PerSecondRecord,
    counter: Counter,
) -> Option<()> {
    let mut needed = u64::from(total);
    let mut available = pending.values().sum::<u64>();
    if needed > available {
        return None;
    }
    for (name, count) in pending.iter_mut().filter(|(_, count)| **count > 0) {
        // Rounding down never takes more than `count`, and the last one gets the rest.
        let share = (u128::from(needed) * u128::from(*count) / u128::from(available)) as u64;
        needed -= share;
        available -= *count;
        *count -= share;
        if share > 0 {
            *counter(second.ops.entry(name.clone()).or_default()) = u32::try_from(share).ok()?;
        }
    }
    Some(())
}

/// The only key of an object that stands for a list in columnar form.
const COLUMNAR_MARKER_KEY: &str = "|";

/// Stores JSON by columns: a list of objects becomes one object of lists. Names appear only once,
/// and similar values are next to each other, which compresses to a third of the size.
///
/// Invariant: `from_columnar` restores the value given to `to_columnar`, except that null fields
/// are omitted and `5.0` becomes `5`. Readers of the file treat both alike.
pub(super) fn to_columnar(value: Value) -> Value {
    match value {
        Value::Object(fields) => Value::Object(
            fields.into_iter().map(|(name, value)| (name, to_columnar(value))).collect(),
        ),
        Value::Array(list) if is_table(&list) => objects_to_columns(list),
        Value::Array(list) => Value::Array(list.into_iter().map(to_columnar).collect()),
        Value::Number(number) => {
            as_whole_number(&number).map_or(Value::Number(number), Value::from)
        }
        other => other,
    }
}

fn is_table(list: &[Value]) -> bool {
    list.len() > 1 && list.iter().all(Value::is_object) && list.iter().any(has_fields)
}

/// A column has null where an object lacks its field.
fn objects_to_columns(list: Vec<Value>) -> Value {
    let rows = list.len();
    let mut columns: Map<String, Value> = Map::new();
    for (row, object) in list.into_iter().enumerate() {
        let Value::Object(fields) = object else { continue };
        for (name, value) in fields {
            let column =
                columns.entry(name).or_insert_with(|| Value::Array(vec![Value::Null; rows]));
            if let Some(cell) = column.get_mut(row) {
                *cell = value;
            }
        }
    }
    let columns = columns.into_iter().map(|(name, column)| (name, to_columnar(column))).collect();
    Value::Object(Map::from_iter([(COLUMNAR_MARKER_KEY.to_string(), Value::Object(columns))]))
}

/// Returns 5 for `5.0`, because readers of decimal numbers treat both alike.
fn as_whole_number(number: &Number) -> Option<i64> {
    let value = number.as_f64().filter(|value| number.is_f64() && value.abs() < 1e15)?;
    (value.fract() == 0.0).then_some(value as i64)
}

fn has_fields(value: &Value) -> bool {
    value.as_object().is_some_and(|fields| !fields.is_empty())
}

/// Converts columnar lists back to lists of objects. Other values are unchanged.
pub(super) fn from_columnar(value: Value) -> Value {
    match value {
        Value::Object(fields) => {
            let fields: Map<String, Value> =
                fields.into_iter().map(|(name, value)| (name, from_columnar(value))).collect();
            match columnar_row_count(&fields) {
                Some(rows) => columns_to_objects(fields, rows),
                None => Value::Object(fields),
            }
        }
        Value::Array(list) => Value::Array(list.into_iter().map(from_columnar).collect()),
        other => other,
    }
}

/// The number of rows of a columnar list, which is the common length of its columns. `None` for
/// other objects.
fn columnar_row_count(fields: &Map<String, Value>) -> Option<usize> {
    let columns = fields.get(COLUMNAR_MARKER_KEY).filter(|_| fields.len() == 1)?.as_object()?;
    let mut lengths = columns.values().map(|column| column.as_array().map(Vec::len));
    let first = lengths.next()??;
    lengths.all(|length| length == Some(first)).then_some(first)
}

fn columns_to_objects(mut fields: Map<String, Value>, rows: usize) -> Value {
    let mut list = vec![Map::new(); rows];
    if let Some(Value::Object(columns)) = fields.remove(COLUMNAR_MARKER_KEY) {
        for (name, column) in columns {
            let Value::Array(column) = column else { continue };
            for (object, value) in list.iter_mut().zip(column) {
                if !value.is_null() {
                    object.insert(name.clone(), value);
                }
            }
        }
    }
    Value::Array(list.into_iter().map(Value::Object).collect())
}

/// Enough for the timeouts, which weigh most in a mean. Each adds a cell to every histogram.
const MAX_EXACT_CENSORED_VALUES: usize = 8;

/// The latencies that tables show get their own cells. `histograms` are those of the run's
/// `latency`, followed by those of `censored`.
pub(super) fn choose_cell_boundaries(
    run: &RunFile,
    view: &RunView,
    histograms: &[Histogram<u64>],
    cells_per_decade: u32,
) -> CellBoundaries {
    let longest = histograms.iter().map(|h| h.max()).max().unwrap_or_default();
    let mut ends = CellBoundaries::new(cells_per_decade, longest);
    let is_present = |measure: &Measure| run.latency.iter().any(|entry| entry.measure == *measure);
    let measures: Vec<Measure> = Measure::ALL.into_iter().filter(is_present).collect();
    for row in [&view.total].into_iter().chain(&view.by_op).chain(&view.by_node) {
        for summary in measures.iter().map(|measure| row.latency(*measure)) {
            let uncensored = summary.censored.map(|c| c.successes_at_us).unwrap_or_default();
            summary.at_us.into_iter().chain(uncensored).for_each(|us| ends.add_own_cell_for(us));
            ends.add_own_cell_for(summary.max_us);
        }
    }
    view.by_kind
        .iter()
        .flat_map(|(_, summary)| summary.at_us)
        .for_each(|us| ends.add_own_cell_for(us));
    view.reads_by_node.iter().for_each(|reads| ends.add_own_cell_for(reads.at_us[0]));
    // A file has no exact mean of its censored latencies, so the longest ones stay exact.
    let censored = run.censored.iter().zip(histograms.iter().skip(run.latency.len()));
    let censored =
        censored.filter(|(entry, _)| matches!(entry.measure, Measure::Cluster | Measure::Response));
    let censored = censored.flat_map(|(_, histogram)| histogram.iter_recorded());
    let censored = BTreeSet::from_iter(censored.map(|bucket| bucket.value_iterated_to()));
    let longest = censored.into_iter().rev().take(MAX_EXACT_CENSORED_VALUES);
    longest.for_each(|us| ends.add_own_cell_for(us));
    ends
}

/// About twelve days. A link with a later end of a cell is invalid.
const END_LIMIT_US: u64 = 1 << 40;

/// Compact encoding of many histograms that share their cell boundaries. Samples are assumed to be
/// evenly distributed within a cell. A bucket with its own cell keeps its exact count.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct CompactHistograms {
    /// The last value of each cell, µs, as the difference from the previous one. The first cell
    /// begins at 0.
    ends: Vec<u64>,
    /// One list per histogram. A cell with several samples is stored as `2 * gap` and its count,
    /// where `gap` is the number of empty cells before it. A cell with one sample is stored as `2 *
    /// gap + 1`, without a count.
    histograms: Vec<Vec<u64>>,
}

/// The upper boundaries of the cells.
#[derive(Debug)]
pub(super) struct CellBoundaries {
    ends: BTreeSet<u64>,
    buckets: Histogram<u64>,
}

impl CellBoundaries {
    /// Creates `cells_per_decade` cells for each power of ten, up to `max` µs.
    fn new(cells_per_decade: u32, max: u64) -> CellBoundaries {
        let buckets = new_latency_histogram();
        let boundary_at = |i: u32| 10_f64.powf(f64::from(i) / f64::from(cells_per_decade)) as u64;
        let ends = (0..).map(boundary_at).map(|us| buckets.highest_equivalent(us));
        let mut ends: BTreeSet<u64> = ends.take_while(|us| *us < max).collect();
        ends.insert(buckets.highest_equivalent(max));
        CellBoundaries { ends, buckets }
    }

    /// Gives a value's bucket its own cell, so that the bucket's count stays exact.
    fn add_own_cell_for(&mut self, us: u64) {
        self.ends.insert(self.buckets.highest_equivalent(us));
        self.ends.extend(self.buckets.lowest_equivalent(us).checked_sub(1));
    }
}

impl CompactHistograms {
    /// Converts histograms to these cells.
    pub fn new(ends: &CellBoundaries, histograms: &[Histogram<u64>]) -> CompactHistograms {
        let ends: Vec<u64> = ends.ends.iter().copied().collect();
        let cell_counts: Vec<Vec<(usize, u64)>> =
            histograms.iter().map(|histogram| count_per_cell(&ends, histogram)).collect();
        // Merges neighbouring cells that are empty in all histograms.
        let used: BTreeSet<usize> = cell_counts.iter().flatten().map(|(cell, _)| *cell).collect();
        let retained: Vec<usize> =
            (0..ends.len()).filter(|i| used.contains(i) || used.contains(&(i + 1))).collect();
        let retained_index = |cell: usize| retained.partition_point(|i| *i < cell) as u64;
        let histograms = cell_counts.iter().map(|cells| {
            let mut next = 0;
            let mut out = Vec::new();
            for (cell, count) in cells {
                let gap = retained_index(*cell) - next;
                next = retained_index(*cell) + 1;
                if *count == 1 { out.push(2 * gap + 1) } else { out.extend([2 * gap, *count]) }
            }
            out
        });
        let histograms = histograms.collect();
        let mut last = 0;
        let delta = |i: usize| {
            let end = ends.get(i).copied().unwrap_or_default();
            end - std::mem::replace(&mut last, end)
        };
        CompactHistograms { ends: retained.into_iter().map(delta).collect(), histograms }
    }

    /// Converts back to histograms; `None` if the data is invalid.
    pub fn to_histograms(&self) -> Option<Vec<Histogram<u64>>> {
        let mut ends = Vec::with_capacity(self.ends.len());
        let mut end = 0_u64;
        for delta in &self.ends {
            end = end.checked_add(*delta).filter(|end| *end < END_LIMIT_US)?;
            ends.push(end);
        }
        self.histograms.iter().map(|cells| decode_histogram(&ends, cells)).collect()
    }
}

/// The cells that are not empty, with their counts, in rising order.
fn count_per_cell(ends: &[u64], histogram: &Histogram<u64>) -> Vec<(usize, u64)> {
    let mut cells: Vec<(usize, u64)> = Vec::new();
    for (value, bucket_count) in recorded_buckets(histogram) {
        let cell = ends.partition_point(|end| *end < value);
        match cells.last_mut() {
            Some((last, count)) if *last == cell => *count += bucket_count,
            _ => cells.push((cell, bucket_count)),
        }
    }
    cells
}

fn decode_histogram(ends: &[u64], cells: &[u64]) -> Option<Histogram<u64>> {
    let mut histogram = new_latency_histogram();
    let mut next = 0_usize;
    let mut numbers = cells.iter();
    while let Some(gap) = numbers.next() {
        let cell = next.checked_add(usize::try_from(gap / 2).ok()?)?;
        let count = if gap % 2 == 1 { 1 } else { *numbers.next()? };
        let first = match cell.checked_sub(1) {
            Some(before) => ends.get(before)? + 1,
            None => 0,
        };
        record_evenly(&mut histogram, first, *ends.get(cell)?, count)?;
        next = cell + 1;
    }
    Some(histogram)
}

/// Adds `count` samples, evenly distributed from `first` to `last`.
fn record_evenly(histogram: &mut Histogram<u64>, first: u64, last: u64, count: u64) -> Option<()> {
    let width = u128::from(last.checked_sub(first)? + 1);
    let (mut value, mut done) = (first, 0);
    while done < count && value <= last {
        let end = histogram.highest_equivalent(value).min(last);
        let covered = u128::from(end - first + 1);
        // Rounds to the nearest sample, so that a single sample is in the middle.
        let until = (u128::from(count) * covered * 2 + width) / (width * 2);
        let until = u64::try_from(until).ok()?;
        if until > done {
            histogram.record_n(value, until - done).ok()?;
        }
        value = end + 1;
        done = until;
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    #[test]
    fn lists_of_objects_round_trip() {
        let value = json!({
            "seconds": [
                { "t": 0, "ops": {} },
                { "t": 1, "ops": { "get": { "n": 5, "h": [1, 2] }, "|": { "n": 1 } } },
                { "t": 2, "ops": { "get": { "n": 7 } }, "more": [{ "a": 1 }, { "a": 2 }] },
            ],
            "one": [{ "a": 1 }], "none": [], "empty": [{}, {}], "mixed": [{ "a": 1 }, 2],
            "|": { "n": 1 },
        });
        let folded = to_columnar(value.clone());
        assert_eq!(folded["seconds"]["|"]["t"], json!([0, 1, 2]));
        assert_eq!(from_columnar(folded), value);
    }

    #[test]
    fn columns_of_different_lengths_are_left_unchanged() {
        let odd = json!({ "|": { "a": [1], "b": [1, 2] } });
        assert_eq!(from_columnar(odd.clone()), odd);
    }

    fn histogram_from_values(values: &[u64]) -> Histogram<u64> {
        let mut histogram = new_latency_histogram();
        values.iter().for_each(|value| histogram.record(*value).unwrap());
        histogram
    }

    proptest! {
        /// No sample is lost. Percentiles in a bucket with its own cell stay exact; others change
        /// by at most a cell.
        #[test]
        fn kept_percentiles_are_exact(
            a in proptest::collection::vec(0..60_000_000_u64, 1..300),
            b in proptest::collection::vec(0..60_000_u64, 0..300),
            p in 0.0..1.0_f64,
        ) {
            let both = [histogram_from_values(&a), histogram_from_values(&b)];
            let exact = both[0].value_at_quantile(p);
            let mut ends = CellBoundaries::new(20, both[0].max().max(both[1].max()));
            ends.add_own_cell_for(exact);
            let back = CompactHistograms::new(&ends, &both).to_histograms().unwrap();
            prop_assert_eq!(back[0].value_at_quantile(p), exact);
            for (before, after) in both.iter().zip(&back) {
                prop_assert_eq!(before.len(), after.len());
                let before = before.value_at_quantile(0.5);
                let after = after.value_at_quantile(0.5);
                prop_assert!(before.abs_diff(after) as f64 <= 1.0 + before as f64 * 0.13, "{} {}", before, after);
            }
        }

        /// Invalid numbers in a link never cause a panic.
        #[test]
        fn any_numbers_are_histograms_or_none(
            ends in proptest::collection::vec(0..u64::MAX, 0..9),
            cells in proptest::collection::vec(any::<u64>(), 0..9),
        ) {
            let small = |list: &[u64], shift: u32| list.iter().map(|n| n >> shift).collect::<Vec<_>>();
            for shift in [0, 30, 60] {
                let histograms = vec![small(&cells, shift)];
                let _ = CompactHistograms { ends: small(&ends, shift), histograms }.to_histograms();
            }
        }
    }
}
