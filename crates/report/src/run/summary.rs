//! Computes the view of a run from its file.

use std::collections::BTreeMap;

use hdrhistogram::Histogram;

use super::log_bins::log_histogram;
use super::view::{
    Censored, ClientOp, ClientView, Curve, LogHistogram, Measure, OpSeries, PERCENTILES, PartsView,
    Row, RunView, Second, Summary,
};
use super::{headlines, over_time};
use fwit_model::protocol::Kind;
use fwit_run::hist;
use fwit_run::hist::short;
use fwit_run::measurements::{Measurements, Window};
use fwit_run::source::GivenFile;
use fwit_run::wire::{RunFile, SecondFile, SecondOp};
use fwit_stats::histogram::new_histogram;
use fwit_stats::sparse::Sparse;
use fwit_stats::survival::{self, Estimate};

/// Computes the view of a run.
pub fn view(file: &RunFile) -> RunView {
    let mut warnings = Vec::new();
    let measured = Measurements::of(file);
    let known = places(file.operations.iter().map(|o| o.name.as_str()));
    let used: Vec<(String, Kind)> = file
        .operations
        .iter()
        .filter(|o| {
            let weight = file.plan.mix.get(&o.name).copied().unwrap_or_default();
            weight > 0 || file.totals.get(&o.name).is_some_and(|c| c.issued > 0)
        })
        .map(|o| (o.name.clone(), o.kind))
        .collect();
    for (op, counts) in file.totals.iter().chain(&file.warmup_totals) {
        if !counts.is_conserved() {
            warnings.push(format!(
                "The counts of “{op}” do not add up: {} issued, {} ended.",
                counts.issued,
                counts.outcomes().iter().sum::<u64>()
            ));
        }
        if !known.contains_key(op.as_str()) {
            warnings.push(format!("“{op}” has counts, but this run has no such operation."));
        }
    }
    let row = |op: Option<&str>, node: Option<&str>| {
        let length_s = file.window.measured_s;
        let row = row(&measured, Window::Measured, &Measure::ALL, op, node, length_s);
        as_reported(file, row)
    };
    let nodes: Vec<&str> = file.nodes.iter().map(|n| n.name.as_str()).collect();
    let total = row(None, None);
    let headlines = headlines::of_file(file, &total);
    let sums: Vec<SecondOp> = file.series.seconds.iter().map(SecondFile::sum).collect();
    let seconds = file.series.seconds.iter().zip(&sums).map(|(cell, sum)| second(cell, sum));
    let seconds = seconds.collect();
    let times: Vec<Sparse> = sums.into_iter().map(|sum| sum.cluster).collect();
    RunView {
        run: RunFile { checks: crate::checks::evaluate(file), ..file.without_measurements() },
        by_kind: [Kind::Read, Kind::Write]
            .map(|kind| (kind, of_kind(&measured, &used, kind)))
            .into_iter()
            .filter(|(_, summary)| summary.samples() > 0)
            .collect(),
        total,
        spread: super::intervals::of_run(file, &times),
        by_op: used.iter().map(|(op, _)| row(Some(op), None)).collect(),
        by_node: nodes.iter().map(|node| row(None, Some(node))).collect(),
        by_op_node: used
            .iter()
            .flat_map(|(op, _)| nodes.iter().map(|node| row(Some(op), Some(node))))
            .filter(|r| r.issued > 0)
            .collect(),
        op_seconds: op_seconds(file, &used),
        node_seconds: over_time::by_node(file),
        seconds,
        cluster_curves: curves(file, &measured, Measure::Cluster, &used, &nodes),
        response_curves: curves(file, &measured, Measure::Response, &used, &nodes),
        histograms: log_histograms(&measured, &used),
        heat: over_time::heat(file, &times),
        headlines,
        clients: clients(file, &used),
        latency_groups: super::latency_groups::of_file(file),
        slow_because: super::slow_because::sentences(file),
        episodes: super::episodes::of_file(file),
        ops: used,
        warnings,
    }
}

/// A row of a table: the sums of an operation, a node, both, or all, over a window of this length.
/// Only these latencies are filled.
pub fn row(
    measured: &Measurements,
    window: Window,
    latencies: &[Measure],
    op: Option<&str>,
    node: Option<&str>,
    length_s: f64,
) -> Row {
    let wanted =
        |o: &str, n: &str| op.is_none_or(|op| op == o) && node.is_none_or(|node| node == n);
    let counts = measured.counts(window, &wanted);
    let mut row = Row {
        op: op.map(Into::into),
        node: node.map(Into::into),
        issued: counts.issued,
        outcomes: counts.outcomes,
        redirected: counts.redirected,
        preflights: counts.preflights,
        completed: counts.completed,
        rate_per_s: rate(counts.completed, length_s),
        bytes: Some(counts.bytes).filter(|_| !counts.lacks_bytes && counts.completed > 0),
        parts: PartsView::of(&measured.parts(&wanted)),
        ..Row::default()
    };
    for measure in latencies {
        *row.measure_mut(*measure) = summarize_cut(
            &measured.answers(*measure, &wanted),
            &measured.censored(*measure, &wanted),
        );
    }
    row
}

/// The row with the figures that its file has, where the file's distributions are less exact.
fn as_reported(file: &RunFile, mut row: Row) -> Row {
    let (op, node) = (row.op.clone(), row.node.clone());
    let (op, node) = (op.as_deref(), node.as_deref());
    let wanted =
        |o: &str, n: &str| op.is_none_or(|op| op == o) && node.is_none_or(|node| node == n);
    if !file.left_out.is_empty() {
        // A link keeps exact percentiles, but not the other values.
        for measure in Measure::ALL {
            row.measure_mut(measure).mean_us = mean(file, &wanted, measure).unwrap_or_default();
        }
    }
    if file.source.is_some() {
        exact(file, &wanted, &mut row.cluster);
    }
    if let Some(given) = given(file, op, node).filter(|_| row.cluster.samples() == 0) {
        row.cluster = fwit_run::source::summary(given);
    }
    row
}

/// Sets mean and maximum to those of another tool, because its histogram may be less exact.
fn exact(file: &RunFile, wanted: &dyn Fn(&str, &str) -> bool, summary: &mut Summary) {
    if let Some(mean) = mean(file, wanted, Measure::Cluster) {
        summary.mean_us = mean;
        let entries = file.latency.iter().filter(|e| e.measure == Measure::Cluster);
        let matching = entries.filter(|e| wanted(&e.op, &e.node));
        summary.max_us = matching.map(|e| e.max_us).max().unwrap_or_default();
        // The tool or the histogram may have rounded them up.
        if summary.max_us > 0 {
            summary.at_us = summary.at_us.map(|us| us.min(summary.max_us));
        }
    }
}

/// The mean of these latencies, from the means in the file; `None` without latencies.
fn mean(file: &RunFile, wanted: &dyn Fn(&str, &str) -> bool, measure: Measure) -> Option<f64> {
    let entries = || {
        let all = file.latency.iter().filter(|e| e.measure == measure);
        all.filter(|e| wanted(&e.op, &e.node))
    };
    let count: f64 = entries().map(|e| e.count as f64).sum();
    let sum: f64 = entries().map(|e| e.mean_us * e.count as f64).sum();
    (count > 0.0).then(|| short(sum / count))
}

/// Another tool's figures for exactly this operation and node.
fn given<'f>(file: &'f RunFile, op: Option<&str>, node: Option<&str>) -> Option<&'f GivenFile> {
    file.given.iter().find(|g| g.op.as_deref() == op && g.node.as_deref() == node)
}

/// Answers per second.
pub(super) fn rate(answers: u64, seconds: f64) -> f64 {
    if seconds > 0.0 { answers as f64 / seconds } else { 0.0 }
}

/// Latencies at the cluster for all reads, or for all writes.
fn of_kind(measured: &Measurements, ops: &[(String, Kind)], kind: Kind) -> Summary {
    let wanted = |op: &str, _: &str| ops.contains(&(op.to_string(), kind));
    summarize_cut(
        &measured.answers(Measure::Cluster, &wanted),
        &measured.censored(Measure::Cluster, &wanted),
    )
}

/// Count, mean and percentiles.
pub fn summarize(histogram: &Histogram<u64>) -> Summary {
    summarize_cut(histogram, &new_histogram())
}

/// The same, with additional requests that have only lower bounds. Count and mean include only
/// answers.
pub fn summarize_cut(histogram: &Histogram<u64>, censored: &Histogram<u64>) -> Summary {
    let Some(found) = survival::quantiles(histogram, censored, &PERCENTILES) else {
        return Summary::default();
    };
    let longest = survival::maximum(histogram, censored);
    let estimate_at = |i: usize| found.get(i).copied();
    Summary {
        count: histogram.len(),
        mean_us: if histogram.is_empty() { 0.0 } else { short(histogram.mean()) },
        max_us: longest.map_or(0, Estimate::value),
        at_us: std::array::from_fn(|i| estimate_at(i).map_or(0, Estimate::value)),
        censored: (!censored.is_empty()).then(|| Censored {
            count: censored.len(),
            beyond: std::array::from_fn(|i| estimate_at(i).is_some_and(Estimate::is_beyond)),
            max_beyond: longest.is_some_and(Estimate::is_beyond),
            answers_at_us: PERCENTILES.map(|p| histogram.value_at_quantile(p)),
        }),
        given: None,
    }
}

/// The index of each name.
fn places<'a>(names: impl Iterator<Item = &'a str>) -> BTreeMap<&'a str, usize> {
    BTreeMap::from_iter(names.enumerate().map(|(place, name)| (name, place)))
}

/// A second of a run, with the sum of its operations.
pub fn second(cell: &SecondFile, sum: &SecondOp) -> Second {
    let second = op_second(cell.t_s, sum);
    Second {
        in_flight: cell.in_flight,
        waiting: cell.waiting,
        cluster_us: second.cluster_us.or(cell.given_us),
        littles_law_ratio: cell.littles_law_ratio,
        target: cell.target,
        slowest: cell.slowest.clone(),
        ..second
    }
}

fn op_second(t_s: u32, op: &SecondOp) -> Second {
    Second {
        t_s,
        answers: op.answers,
        errors: op.errors,
        kinds: op.kinds.iter().map(|(kind, n)| (*kind, *n)).collect(),
        cluster_us: hist::two_percentiles(&op.cluster),
        response_us: hist::two_percentiles(&op.response),
        ..Second::default()
    }
}

/// The seconds of each operation. Another tool may have them only for all operations together.
fn op_seconds(file: &RunFile, ops: &[(String, Kind)]) -> Vec<OpSeries> {
    let cells = &file.series.seconds;
    let known = ops.iter().filter(|(op, _)| cells.iter().any(|cell| cell.ops.contains_key(op)));
    let series = |(op, _): &(String, Kind)| {
        let second = |cell: &SecondFile| match cell.ops.get(op) {
            Some(op_cell) => op_second(cell.t_s, op_cell),
            None => Second { t_s: cell.t_s, ..Second::default() },
        };
        OpSeries { op: op.clone(), seconds: cells.iter().map(second).collect() }
    };
    known.map(series).collect()
}

/// The percentiles as a curve. It ends at the last known percentile, because a line from there to
/// the maximum would be invented.
fn given_curve(given: &GivenFile) -> Curve {
    let inner = given.percentiles.iter().filter(|(p, _)| *p < 1.0);
    let points: Vec<(f64, u64)> = inner.copied().collect();
    // A curve needs at least three points.
    let count = if points.len() < 3 { 0 } else { given.count };
    Curve { op: given.op.clone(), node: given.node.clone(), count, points }
}

fn curves(
    file: &RunFile,
    measured: &Measurements,
    measure: Measure,
    ops: &[(String, Kind)],
    nodes: &[&str],
) -> Vec<Curve> {
    let curve = |op: Option<&str>, node: Option<&str>| {
        let h = measured.answers(measure, &|o, n| {
            op.is_none_or(|op| op == o) && node.is_none_or(|node| node == n)
        });
        let points =
            h.iter_quantiles(5).map(|v| (v.quantile_iterated_to().min(1.0), v.value_iterated_to()));
        if let Some(given) =
            given(file, op, node).filter(|_| h.is_empty() && measure == Measure::Cluster)
        {
            return given_curve(given);
        }
        let points = if h.is_empty() { Vec::new() } else { points.collect() };
        Curve { op: op.map(Into::into), node: node.map(Into::into), count: h.len(), points }
    };
    std::iter::once(curve(None, None))
        .chain(ops.iter().map(|(op, _)| curve(Some(op), None)))
        .chain(nodes.iter().map(|node| curve(None, Some(node))))
        .filter(|c| c.count > 0)
        .collect()
}

fn log_histograms(measured: &Measurements, ops: &[(String, Kind)]) -> Vec<LogHistogram> {
    let histogram = |op: Option<&str>| {
        let h = measured.answers(Measure::Cluster, &|o, _| op.is_none_or(|op| op == o));
        log_histogram(op, &h)
    };
    std::iter::once(histogram(None))
        .chain(ops.iter().map(|(op, _)| histogram(Some(op))))
        .filter(|h| !h.counts.is_empty())
        .collect()
}

fn clients(file: &RunFile, ops: &[(String, Kind)]) -> Vec<ClientView> {
    let client = |e: &fwit_run::wire::ClientFile| ClientView {
        name: e.name.clone(),
        home: e.home.clone(),
        latched: e.latched.clone(),
        ops: ops
            .iter()
            .map(|(op, _)| {
                e.ops.get(op).map_or_else(ClientOp::default, |o| ClientOp {
                    count: o.count,
                    mean_us: o.mean_us,
                    sd_us: o.sd_us,
                })
            })
            .collect(),
        errors: e.errors,
    };
    file.clients.iter().map(client).collect()
}
