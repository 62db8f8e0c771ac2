//! Chooses what a result is about. The subject chooses its headline and its tiles.

use std::cmp::Ordering;

use fwit_stats::bounds::Bounds;

use super::metric::Metric;
use super::statistic::{FaultFigure, LARGE_FACTOR, Scope, Statistic};
use crate::run::flows::has_only_flows;
use crate::run::view::{Measure, Percentile, RunView, TimelineEventKind};

/// Of several, the first applies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// Every run had a fault, and some had an outage after it.
    Outage,
    /// The passes through the flow with this name.
    Passes(String),
    ClientGroups,
    Operations,
}

impl Subject {
    /// Of one run, or of compared runs together. A filter that leaves out the faults or the passes
    /// changes it.
    pub fn of(runs: &[&RunView]) -> Subject {
        let has_outage = |run: &&RunView| run.faults.iter().any(|fault| fault.outage.is_some());
        if runs.iter().all(|run| !run.faults.is_empty()) && runs.iter().any(has_outage) {
            Subject::Outage
        } else if let Some(flow) = common_flow(runs) {
            Subject::Passes(flow)
        } else if runs.iter().any(|run| run.client_groups.has_groups()) {
            Subject::ClientGroups
        } else {
            Subject::Operations
        }
    }

    /// Its figures besides those that the verdict on the whole rests on.
    pub(super) fn metrics(&self, displayed: Statistic) -> Vec<Metric> {
        match self {
            Subject::Outage => FaultFigure::ALL.map(Metric::of_fault).into(),
            Subject::Passes(flow) => [displayed, Statistic::Throughput]
                .map(|statistic| Metric::new(statistic, Scope::Operation(flow.clone())))
                .into(),
            Subject::ClientGroups | Subject::Operations => Vec::new(),
        }
    }

    /// The faults of a run in progress have no phases yet.
    pub fn of_live_run(run: &RunView) -> Subject {
        let mut events = run.file.timeline.iter();
        if !run.outages.is_empty() && events.any(|event| event.kind == TimelineEventKind::Fault) {
            Subject::Outage
        } else {
            Subject::of(&[run])
        }
    }
}

/// Of the flows that all runs have, if they consist of flows: the one with the most failed passes,
/// or else with the largest change between the runs, or else with the most passes.
fn common_flow(runs: &[&RunView]) -> Option<String> {
    if !runs.iter().all(|run| has_only_flows(run) && run.file.capacity.is_none()) {
        return None;
    }
    let rank = |name: &String| {
        let of_run = |run: &&RunView| {
            let flow = run.file.flows.iter().find(|flow| flow.name == *name)?;
            Some((flow.failed(), flow.completed))
        };
        let counts = runs.iter().map(of_run).collect::<Option<Vec<_>>>()?;
        let (failed, completed) = counts.into_iter().max()?;
        (failed + completed > 0).then(|| (failed, change_of_median(runs, name), completed))
    };
    let names = runs.first()?.file.flows.iter().map(|flow| &flow.name);
    let ranked = names.filter_map(|name| Some((rank(name)?, name)));
    let (_, name) = ranked.max_by(|(a, _), (b, _)| a.partial_cmp(b).unwrap_or(Ordering::Equal))?;
    Some(name.clone())
}

/// The smallest ratio of the slowest run to the fastest that their bounds allow. 1 unless it is large.
fn change_of_median(runs: &[&RunView], flow: &str) -> f64 {
    let scope = Scope::Operation(flow.into());
    let bounds = runs.iter().filter_map(|run| {
        let us = run.row(Some(flow))?.cluster.percentile_us_if_enough_samples(Percentile::P50)?;
        let rough = run.rough_percentiles.bounds_us(&scope, Measure::Cluster, Percentile::P50);
        Some(rough.unwrap_or(Bounds::exact(us as f64)))
    });
    let slowest = bounds.clone().map(|it| it.low).fold(0.0, f64::max);
    let ratio = slowest / bounds.map(|it| it.high).fold(f64::INFINITY, f64::min);
    if ratio >= LARGE_FACTOR { ratio } else { 1.0 }
}
