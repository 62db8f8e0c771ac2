//! Selects a part of a run: some seconds, operations or nodes. The result is a run too, so it can
//! be used like any other.

use std::collections::BTreeMap;

use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};

use super::summary;
use super::view::{Measure, Row, RunView, Summary};
use fwit_quantities::sample::Outcome;
use fwit_run::hist::short;
use fwit_run::measurements::{ALL_NODES, Measurements, Window};
use fwit_run::parts::PartSums;
use fwit_run::wire::{PartsFile, RunFile, SecondFile, SecondOp};
use fwit_stats::sparse::{Sparse, bucket_range};

/// The selected part. The default is the whole measured window.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Selection {
    /// First second, and the second after the last one, since the start, warm-up included.
    pub seconds: Option<(u32, u32)>,
    /// Operations; if empty, all.
    pub ops: Vec<String>,
    /// Nodes asked; if empty, all.
    pub nodes: Vec<String>,
}

impl Selection {
    /// Whether it is the whole measured window.
    pub fn is_all(&self) -> bool {
        *self == Selection::default()
    }

    fn has_op(&self, op: &str) -> bool {
        self.ops.is_empty() || self.ops.iter().any(|o| o == op)
    }

    fn has_node(&self, node: &str) -> bool {
        self.nodes.is_empty() || self.nodes.iter().any(|n| n == node)
    }
}

/// A selection with its numbers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Selected {
    pub selection: Selection,
    /// The part as a run, without series over time. If seconds are selected, the rows of nodes have
    /// only counts and means, and only for all operations together.
    pub run: RunView,
}

/// Computes the numbers of a part of a run.
pub fn select(file: &RunFile, selection: &Selection) -> Selected {
    let mut part = part(file, selection);
    part.series.seconds.clear();
    let mut run = summary::view(&part);
    run.by_op.retain(|row| row.issued > 0);
    run.by_node.retain(|row| row.issued > 0);
    if let Some((from, to)) = selection.seconds {
        run.by_node = nodes_of_seconds(file, selection, from, to);
    }
    Selected { selection: selection.clone(), run }
}

/// Returns a part of a run, as a run's file.
///
/// If seconds are selected, latencies are those that a file has by second: latencies at the cluster
/// and response times of answers, with two significant digits, for all nodes together. Otherwise
/// they have three digits, and censored requests are included with their lower bounds.
pub fn part(file: &RunFile, selection: &Selection) -> RunFile {
    let mut part = file.clone();
    // Removes data that exists only for the whole run.
    part.clients.clear();
    part.thresholds.clear();
    part.checks.clear();
    part.capacity = None;
    for second in &mut part.series.seconds {
        second.ops.retain(|op, _| selection.has_op(op));
        // These sums are for all operations together.
        second.parts = if selection.ops.is_empty() { second.parts } else { [0; 9] };
    }
    match selection.seconds {
        Some((from, to)) => of_seconds(&mut part, from, to),
        None => of_window(&mut part, selection),
    }
    part.warmup_totals.clear();
    part.totals.clear();
    for entry in &part.counts {
        part.totals.entry(entry.op.clone()).or_default().merge(&entry.counts);
    }
    part
}

/// Selects operations and nodes of the measured window.
fn of_window(part: &mut RunFile, selection: &Selection) {
    let has = |op: &str, node: &str| selection.has_op(op) && selection.has_node(node);
    part.counts.retain(|entry| has(&entry.op, &entry.node));
    part.latency.retain(|entry| has(&entry.op, &entry.node));
    part.censored.retain(|entry| has(&entry.op, &entry.node));
    part.parts.retain(|entry| has(&entry.op, &entry.node));
    if !selection.is_all() {
        // Another tool's numbers are for one operation or one node. They can't be combined.
        part.given.retain(|given| match (&given.op, &given.node) {
            (Some(op), None) => selection.nodes.is_empty() && selection.has_op(op),
            (None, Some(node)) => selection.ops.is_empty() && selection.has_node(node),
            _ => false,
        });
    }
}

/// Sums over an operation's seconds.
#[derive(Default)]
struct Sum {
    outcomes: [u64; Outcome::COUNT],
    cluster: Sparse,
    response: Sparse,
}

/// Selects seconds, for the operations that are left.
fn of_seconds(part: &mut RunFile, from: u32, to: u32) {
    let mut seconds = std::mem::take(&mut part.series.seconds);
    seconds.retain(|second| (from..to).contains(&second.t_s));
    let (mut ops, mut parts) = (BTreeMap::<&String, Sum>::new(), PartSums::default());
    for second in &seconds {
        parts.merge(&PartSums::of_list(second.parts));
        for (op, cell) in &second.ops {
            let sum = ops.entry(op).or_default();
            count(&mut sum.outcomes, cell);
            sum.cluster.merge(&cell.cluster);
            sum.response.merge(&cell.response);
        }
    }
    let mut measured = Measurements::default();
    measured.time_sources = part.time_sources;
    for (op, sum) in ops {
        let place = measured.place_of(op, ALL_NODES);
        let counts = place.counts(Window::Measured);
        counts.outcomes = sum.outcomes;
        (counts.issued, counts.completed) = (sum.outcomes.iter().sum(), counts.answers());
        counts.lacks_bytes = true;
        add(place.times(false).answers_mut(Measure::Cluster), &sum.cluster);
        add(place.times(false).answers_mut(Measure::Response), &sum.response);
    }
    measured.write(part);
    let several = PartsFile { sums: parts, ..PartsFile::default() };
    part.parts = Vec::from_iter((parts.answers > 0).then_some(several));
    let count = seconds.len().max(1) as f64;
    let mean = |value_of: fn(&SecondFile) -> f32| {
        short(seconds.iter().map(|second| f64::from(value_of(second))).sum::<f64>() / count)
    };
    part.concurrency.effective = mean(|second| second.in_flight);
    part.concurrency.waiting = mean(|second| second.waiting);
    part.concurrency.littles_law_ratio = None;
    if part.source.is_some() {
        // Other tools do not report the requests in flight by second, so they are computed by
        // Little's law, as for the whole run.
        let cluster = part.latency.iter().filter(|entry| entry.measure == Measure::Cluster);
        let took_s = cluster.map(|entry| entry.mean_us * entry.count as f64 / 1e6).sum::<f64>();
        part.concurrency.effective = short(took_s / count);
    }
    seconds.iter_mut().for_each(|second| second.t_s -= from);
    part.series.seconds = seconds;
    part.window.measured_s = length(part, from, to);
    part.window.warmup_s = 0.0;
    let length_us = 1_000_000 * u64::from(to.saturating_sub(from));
    part.slowest.retain_mut(|slow| {
        let at = slow.at_us.checked_sub(1_000_000 * u64::from(from));
        slow.at_us = at.unwrap_or(u64::MAX);
        slow.at_us < length_us
    });
    // These lists have data of the whole run.
    part.censored.clear();
    part.given.clear();
    part.timeline.clear();
    part.errors.clear();
    part.health.annotations.clear();
    (part.leadership, part.vitals, part.verification) = (None, None, None);
}

/// The length of these seconds, s. The last one of a run may be shorter.
fn length(file: &RunFile, from: u32, to: u32) -> f64 {
    let (whole, end) = (to.saturating_sub(from), file.window.warmup_s + file.window.measured_s);
    let inside = f64::from(to).min(end) - f64::from(from);
    // After the end of the window, the last answers still arrive.
    if inside > 0.0 { inside } else { f64::from(whole) }
}

/// Adds the outcomes of an operation's requests in a second.
fn count(outcomes: &mut [u64; Outcome::COUNT], second: &SecondOp) {
    let mut add = |outcome: Outcome, n: u32| outcomes[outcome.index()] += u64::from(n);
    add(Outcome::Ok, second.answers);
    add(Outcome::Aborted, second.aborted);
    second.kinds.iter().for_each(|(kind, n)| add(*kind, *n));
    // Older files do not have the kinds of failures.
    let known = second.kinds.values().fold(0_u32, |sum, n| sum.saturating_add(*n));
    add(Outcome::Unavailable, second.errors.saturating_sub(known));
}

/// Adds the latencies of a sparse histogram, in the middle of their buckets.
fn add(sum: &mut Histogram<u64>, latencies: &Sparse) {
    for &(bucket, count) in latencies.cells() {
        let (low, width) = bucket_range(bucket);
        // Recording can't fail, because the histogram may grow.
        sum.record_n(low + (width - 1) / 2, u64::from(count)).ok();
    }
}

/// Counts and means of the nodes asked in these seconds. A file has them only for all operations
/// together.
fn nodes_of_seconds(file: &RunFile, selection: &Selection, from: u32, to: u32) -> Vec<Row> {
    let seconds = || file.series.seconds.iter().filter(|s| (from..to).contains(&s.t_s));
    let length_s = length(file, from, to);
    let row = |node: &String| {
        let (mut answers, mut errors, mut sum_us) = (0, 0, 0.0);
        for [ok, failed, mean_us] in seconds().filter_map(|second| second.nodes.get(node)) {
            answers += u64::from(*ok);
            errors += u64::from(*failed);
            sum_us += f64::from(*ok) * f64::from(*mean_us);
        }
        let mut outcomes = [0; Outcome::COUNT];
        outcomes[Outcome::Ok.index()] = answers;
        outcomes[Outcome::Unavailable.index()] = errors;
        (answers + errors > 0).then(|| Row {
            node: Some(node.clone()),
            issued: answers + errors,
            outcomes,
            completed: answers,
            rate_per_s: summary::rate(answers, length_s),
            cluster: Summary {
                mean_us: short(sum_us / answers.max(1) as f64),
                ..Summary::default()
            },
            ..Row::default()
        })
    };
    let nodes = file.nodes.iter().map(|node| &node.name).filter(|name| selection.has_node(name));
    if selection.ops.is_empty() { nodes.filter_map(row).collect() } else { Vec::new() }
}
