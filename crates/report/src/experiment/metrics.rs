//! Extracts the compared numbers from a period's run.

use std::collections::BTreeMap;

use hdrhistogram::Histogram;

use super::model::PRIMARIES;
use super::view::MetricUnit;
use super::wire::MarginsFile;
use crate::run::compare::percentile_name;
use fwit_model::protocol::Kind;
use fwit_quantities::sample::{Measure, Outcome};
use fwit_run::wire::RunFile;
use fwit_stats::buckets::{Buckets, Shown, displayable};
use fwit_stats::histogram::new_histogram;
use fwit_stats::survival;
use fwit_stats::verdict::Metric;

/// One period's numbers. Latencies are those at the cluster (redirects and service), or response
/// times if the variants' clocks differ, in microseconds.
#[derive(Clone, Debug)]
pub(super) struct Measured {
    /// Answers per second.
    pub throughput: f64,
    /// Reads, writes, all operations.
    pub groups: [Latency; 3],
    /// One entry per operation.
    pub by_op: BTreeMap<String, Latency>,
    /// Failed requests as a share.
    pub error_share: f64,
    /// How long fwit itself delayed requests: mean and p99, µs.
    pub own_delay: [f64; 2],
    /// Closed load: the mean time from one request of a client to its next one, µs.
    pub cycle_us: Option<f64>,
}

/// Latencies of some operations, µs.
#[derive(Clone, Debug)]
pub(super) struct Latency {
    /// Latencies of answers.
    pub answers: Buckets,
    cut: Option<Box<Cut>>,
    /// The timeout, µs, if more requests failed than were answered.
    failed: Option<f64>,
}

/// Answers and lower bounds, if some latencies have only a lower bound.
#[derive(Clone, Debug)]
struct Cut {
    answers: Histogram<u64>,
    bounds: Histogram<u64>,
}

impl Latency {
    pub(super) fn of(answers: &Histogram<u64>, bounds: &Histogram<u64>) -> Latency {
        let cut = || Box::new(Cut { answers: answers.clone(), bounds: bounds.clone() });
        let cut = (!bounds.is_empty()).then(cut);
        Latency { answers: Buckets::from_histogram(answers), cut, failed: None }
    }

    /// A percentile, interpolated so that periods with different counts are comparable. With too
    /// few samples, it is the timeout if most requests failed, otherwise `None`.
    pub(super) fn at(&self, p: f64) -> Option<f64> {
        let bounds = self.cut.as_ref().map_or(0, |cut| cut.bounds.len());
        if displayable(p, self.answers.total().saturating_add(bounds)) == Shown::Hidden {
            return self.failed;
        }
        let Some(cut) = &self.cut else { return self.answers.interpolated(p) };
        // If the percentile falls among latencies with only a lower bound, the largest known time
        // is used. Excluding the period instead would exclude the worst failures.
        let found = survival::interpolated(&cut.answers, &cut.bounds, p);
        Some(found.unwrap_or_else(|| cut.answers.max().max(cut.bounds.max()) as f64))
    }

    /// Whether the percentile is only a lower bound.
    fn is_bound(&self, p: f64) -> bool {
        let bound = |cut: &Cut| survival::interpolated(&cut.answers, &cut.bounds, p).is_none();
        self.cut.as_deref().is_some_and(bound) || self.failed.is_some() && self.at(p) == self.failed
    }
}

/// Names of the operation groups, in the order of [`Measured::groups`].
pub(super) const GROUPS: [&str; 3] = ["reads", "writes", "all operations"];

#[derive(Clone, Debug, PartialEq)]
pub(super) enum What {
    /// Answers per second.
    Throughput,
    /// A percentile of reads (0), writes (1) or all (2).
    Group(usize, f64),
    /// A percentile of one operation.
    Op(String, f64),
}

/// The names of the primary metrics, in the order of tables.
pub const PRIMARY_NAMES: [&str; PRIMARIES] =
    ["throughput", "read p50", "read p99", "write p50", "write p99"];

/// The primary metrics, in the order of tables.
pub(super) fn primaries() -> [What; PRIMARIES] {
    use What::{Group, Throughput};
    [Throughput, Group(0, 0.5), Group(0, 0.99), Group(1, 0.5), Group(1, 0.99)]
}

/// Further, exploratory metrics. Their p-values are not corrected.
pub(super) fn exploratory(periods: &[Measured]) -> Vec<What> {
    let mut list =
        vec![What::Group(0, 0.9), What::Group(1, 0.9), What::Group(2, 0.5), What::Group(2, 0.99)];
    let mut names: Vec<&String> = Vec::new();
    for name in periods.iter().flat_map(|p| p.by_op.keys()) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    for name in names {
        list.extend([0.5, 0.99].map(|p| What::Op(name.clone(), p)));
    }
    list
}

impl What {
    /// Its value in a period; `None` if the period has too few answers.
    pub(super) fn value_of(&self, period: &Measured) -> Option<f64> {
        let value = match self {
            What::Throughput => Some(period.throughput),
            What::Group(group, p) => period.groups.get(*group)?.at(*p),
            What::Op(op, p) => period.by_op.get(op)?.at(*p),
        };
        value.filter(|v| v.is_finite() && *v > 0.0)
    }

    /// Whether its value in a period is only a lower bound.
    pub(super) fn is_bound(&self, period: &Measured) -> bool {
        match self {
            What::Throughput => false,
            What::Group(group, p) => period.groups.get(*group).is_some_and(|g| g.is_bound(*p)),
            What::Op(op, p) => period.by_op.get(op).is_some_and(|o| o.is_bound(*p)),
        }
    }

    pub(super) fn metric(&self, margins: &MarginsFile) -> Metric {
        match self {
            What::Throughput => margins.apply_to(Metric::throughput(), None),
            What::Group(group, p) => {
                let name = ["read", "write", "all"].get(*group).copied().unwrap_or_default();
                margins.apply_to(Metric::latency(name, *p), Some(*p))
            }
            What::Op(op, p) => margins.apply_to(Metric::latency(op, *p), Some(*p)),
        }
    }

    /// Its identifier in JSON, which never changes.
    pub(super) fn id(&self) -> String {
        match self {
            What::Throughput => "throughput".into(),
            What::Group(group, p) => {
                let name = ["read", "write", "all"].get(*group).copied().unwrap_or_default();
                format!("{name}.{}", percentile_name(*p))
            }
            What::Op(op, p) => format!("op.{op}.{}", percentile_name(*p)),
        }
    }

    pub(super) fn unit(&self) -> MetricUnit {
        if *self == What::Throughput { MetricUnit::PerSecond } else { MetricUnit::Micros }
    }
}

/// How many requests of a run were answered, and how many failed.
pub(super) fn answers_and_errors(run: &RunFile) -> [u64; 2] {
    of_operations(run, |_| true)
}

/// How many requests of some operations were answered, and how many failed.
fn of_operations(run: &RunFile, counts_in: impl Fn(&str) -> bool) -> [u64; 2] {
    let (mut answers, mut errors) = (0_u64, 0_u64);
    for (_, counts) in run.totals.iter().filter(|(op, _)| counts_in(op)) {
        for (outcome, count) in Outcome::ALL.into_iter().zip(counts.outcomes()) {
            answers = answers.saturating_add(if outcome.is_answer() { count } else { 0 });
            errors = errors.saturating_add(if outcome.is_error() { count } else { 0 });
        }
    }
    [answers, errors]
}

/// The numbers of a period; latencies of this measure.
pub(super) fn measured(run: &RunFile, measure: Measure) -> Measured {
    // One histogram for answers, one for lower bounds.
    let empty = || [new_histogram(), new_histogram()];
    let mut groups: [[Histogram<u64>; 2]; 3] = std::array::from_fn(|_| empty());
    let mut by_op: BTreeMap<String, [Histogram<u64>; 2]> = BTreeMap::new();
    let answered = run.latency.iter().map(|e| (0, &e.op, e.measure, &e.hist));
    let cut = run.censored.iter().map(|e| (1, &e.op, e.measure, &e.hist));
    for (side, op, entry_measure, latencies) in answered.chain(cut) {
        if entry_measure != measure {
            continue;
        }
        let kind = run.operations.iter().find(|o| o.name == *op).map(|o| o.kind);
        let group = match kind {
            Some(Kind::Read) => groups.first_mut(),
            Some(Kind::Write) => groups.get_mut(1),
            _ => None,
        };
        if let Some(group) = group {
            latencies.add_to(&mut group[side]);
        }
        latencies.add_to(&mut groups[2][side]);
        latencies.add_to(&mut by_op.entry(op.clone()).or_insert_with(empty)[side]);
    }
    let [answers, errors] = answers_and_errors(run);
    let completed = run.counts.iter().fold(0_u64, |sum, c| sum.saturating_add(c.completed()));
    let seconds = run.window.measured_s;
    let ended = answers.saturating_add(errors);
    let failed = |kind: Option<Kind>| {
        let is_of = |op: &str| {
            let op_kind = run.operations.iter().find(|o| o.name == *op).map(|o| o.kind);
            kind.is_none() || op_kind == kind
        };
        let [answers, errors] = of_operations(run, is_of);
        (errors > answers).then_some(run.plan.load.timeout_ms * 1e3)
    };
    let kinds = [Some(Kind::Read), Some(Kind::Write), None];
    let mut latencies = groups.each_ref().map(|[answers, bounds]| Latency::of(answers, bounds));
    latencies.iter_mut().zip(kinds).for_each(|(group, kind)| group.failed = failed(kind));
    let is_closed = run.plan.load.model == "closed" && completed > 0;
    Measured {
        own_delay: run.health.own_delay_us.unwrap_or_default().map(|us| us as f64),
        cycle_us: is_closed
            .then(|| 1e6 * f64::from(run.plan.load.clients) * seconds / completed as f64),
        // Without answers, half an answer is counted, because a rate of 0 would have no ratio.
        throughput: if seconds > 0.0 { (completed as f64).max(0.5) / seconds } else { 0.0 },
        groups: latencies,
        by_op: BTreeMap::from_iter(
            by_op.iter().map(|(op, [answers, bounds])| (op.clone(), Latency::of(answers, bounds))),
        ),
        error_share: if ended == 0 { 0.0 } else { errors as f64 / ended as f64 },
    }
}
