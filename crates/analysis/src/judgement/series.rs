//! Finds and judges the steps in a series of runs with equal settings.

use std::collections::BTreeMap;

use fwit_stats::steps::find_steps;
use serde::{Deserialize, Serialize};

use super::conclusion::Conclusion;
use super::evidence::{Basis, Estimate, Evidence};
use super::judge::{Judgement, Policy, judge};
use super::metric::{Metric, Scope, Statistic};
use super::work::{ResponseCounts, RunResponses, WorkDifference};
use crate::run::view::{Measure, RunView};

const PERCENTILES: [f64; 3] = [0.5, 0.95, 0.99];
/// Bounds the size of a library's card. The first by name are kept, so that all runs have the same.
const MAX_OPERATIONS: usize = 50;
/// Added to shares, whose steps are found in their logarithms.
const SHARE_OFFSET: f64 = 0.01;

/// What a series needs of a run. Libraries store it, so that a trend opens no run files.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RunFigures {
    rate_per_s: Option<f64>,
    /// At [`PERCENTILES`].
    latency_us: [Option<f64>; 3],
    latency_us_by_op: BTreeMap<String, [Option<f64>; 3]>,
    responses: RunResponses,
}

impl RunFigures {
    pub fn new(run: &RunView, measure: Measure) -> RunFigures {
        if let Some(search) = &run.file.capacity {
            let rate_per_s = search.sustained_step().map(|step| step.delivered_per_s());
            return RunFigures { rate_per_s, ..RunFigures::default() };
        }
        let value = |statistic, scope| {
            let found = Metric::new(statistic, scope).value_in(run, measure)?;
            found.has_enough_samples.then_some(found.value)
        };
        let mut responses = RunResponses::of_run(run);
        responses.by_op = responses.by_op.into_iter().take(MAX_OPERATIONS).collect();
        let latencies =
            |scope: Scope| PERCENTILES.map(|p| value(Statistic::Percentile(p), scope.clone()));
        let ops = responses.by_op.keys().filter(|_| responses.by_op.len() > 1);
        RunFigures {
            rate_per_s: value(Statistic::Throughput, Scope::All),
            latency_us: latencies(Scope::All),
            latency_us_by_op: ops
                .map(|op| (op.clone(), latencies(Scope::Operation(op.clone()))))
                .collect(),
            responses,
        }
    }
}

/// The indexes are those of the series' runs.
#[derive(Clone, Debug, PartialEq)]
pub struct JudgedStep {
    pub run_before: usize,
    pub run_after: usize,
    /// The new level against the old one. It has only the metrics that have stepped.
    pub judgement: Judgement,
}

impl JudgedStep {
    pub fn conclusion(&self) -> Conclusion<'_> {
        Conclusion::new(&[&self.judgement])
    }
}

/// A step of one value.
struct LevelChange {
    /// The runs of the old level and of the new one.
    levels: [Vec<usize>; 2],
    values: [f64; 2],
}

fn find_level_changes(
    runs: &[&RunFigures],
    value_of: impl Fn(&RunFigures) -> Option<f64>,
) -> Vec<LevelChange> {
    let known =
        runs.iter().enumerate().filter_map(|(run, figures)| Some((run, value_of(figures)?)));
    let (indexes, values): (Vec<usize>, Vec<f64>) = known.unzip();
    let steps = find_steps(&values);
    let inner_edges = steps.iter().map(|step| step.index);
    let edges = Vec::from_iter([0].into_iter().chain(inner_edges).chain([values.len()]));
    let changes = steps.iter().zip(edges.windows(3)).map(|(step, edges)| LevelChange {
        levels: [indexes[edges[0]..edges[1]].to_vec(), indexes[edges[1]..edges[2]].to_vec()],
        values: [step.before, step.after],
    });
    changes.collect()
}

/// The steps with a finding, in the order of the runs.
pub fn judge_steps(runs: &[&RunFigures]) -> Vec<JudgedStep> {
    let mut found = BTreeMap::<usize, (usize, Evidence)>::new();
    let mut add = |LevelChange { levels, values }, metric: Option<Metric>| {
        let run_before = levels[0][levels[0].len() - 1];
        let run_after = levels[1][0];
        let (_, evidence) = found.entry(run_after).or_insert_with(|| {
            let [a, b] = levels
                .map(|level| Vec::from_iter(level.iter().map(|run| runs[*run].responses.clone())));
            let work = WorkDifference::between_responses([&a, &b]);
            (run_before, Evidence { work, estimates: Vec::new() })
        });
        let estimate =
            metric.map(|metric| Estimate { basis: Basis::Step, ..Estimate::new(metric, values) });
        // Of many operations, some would have small steps by chance.
        evidence.estimates.extend(
            estimate
                .filter(|estimate| estimate.metric.operation().is_none() || estimate.is_large()),
        );
    };
    let mut add_metric = |metric: Metric, value_of: &dyn Fn(&RunFigures) -> Option<f64>| {
        for change in find_level_changes(runs, value_of) {
            add(change, Some(metric.clone()));
        }
    };
    let ops = Vec::from_iter(runs.last().into_iter().flat_map(|run| run.latency_us_by_op.keys()));
    let scopes = || [None].into_iter().chain(ops.iter().map(|op| Some(op.as_str())));
    add_metric(Metric::new(Statistic::Throughput, Scope::All), &|run| run.rate_per_s);
    for op in scopes() {
        for (index, p) in PERCENTILES.into_iter().enumerate() {
            let metric = Metric::new(Statistic::Percentile(p), Scope::of_operation(op));
            add_metric(metric, &|run| match op {
                None => run.latency_us[index],
                Some(op) => run.latency_us_by_op.get(op)?[index],
            });
        }
    }
    let failed: fn(&ResponseCounts) -> u64 = |counts| counts.errors;
    let useless: fn(&ResponseCounts) -> u64 = |counts| counts.ended() - counts.ok;
    for op in scopes() {
        for count in [failed, useless] {
            let share = |run: &RunFigures| {
                let counts = run.responses.of(op).filter(|counts| counts.ended() > 0)?;
                Some(SHARE_OFFSET + count(counts) as f64 / counts.ended() as f64)
            };
            find_level_changes(runs, share).into_iter().for_each(|change| add(change, None));
        }
    }
    let steps = found.into_iter().map(|(run_after, (run_before, evidence))| JudgedStep {
        run_before,
        run_after,
        judgement: judge(evidence, Policy::Report),
    });
    steps.filter(|step| step.conclusion().importance() >= 0.0).collect()
}

/// The most important step. A regression comes before a gain of about its size, such as its fix.
pub fn main_step(steps: &[JudgedStep]) -> Option<&JudgedStep> {
    const COST_WEIGHT: f64 = 1.5;
    let weight = |step: &JudgedStep| {
        let conclusion = step.conclusion();
        conclusion.importance() * if conclusion.has_cost() { COST_WEIGHT } else { 1.0 }
    };
    steps.iter().max_by(|a, b| weight(a).total_cmp(&weight(b)))
}
