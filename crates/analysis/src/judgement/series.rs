//! Judges a series of runs: which runs belong to it, and where a figure steps to a new level.

use std::collections::BTreeMap;

use fwit_quantities::sides::Sides;
use fwit_stats::steps::find_steps;
use serde::{Deserialize, Serialize};

use super::conclusion::Conclusion;
use super::estimator::compare;
use super::evidence::{Basis, Estimate};
use super::judge::{Judgement, Policy};
use super::metric::Metric;
use super::metric_choice::{self, ChosenMetric, SERIES_PERCENTILES};
use super::profile::RunProfile;
use super::samples::Samples;
use super::statistic::{Scope, Statistic};
use super::work::ResponseCounts;
use crate::grouping::Grouping;
use crate::run::view::{Measure, Percentile, PercentileVisibility, RunView, percentile_visibility};

pub use fwit_stats::steps::MIN_SERIES_LENGTH;

/// Bounds the size of a library's card. The first by name are kept, so that all runs have the same.
const MAX_OPERATIONS: usize = 50;

/// What a series needs of a run. Libraries store it, so that a trend opens no run files.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RunFigures {
    rate_per_s: Option<f64>,
    /// At [`SERIES_PERCENTILES`].
    latency_us: [Option<f64>; 3],
    latency_us_by_op: BTreeMap<String, [Option<f64>; 3]>,
    profile: RunProfile,
}

impl RunFigures {
    /// Of a capacity search, the rate that it has sustained.
    pub fn rate_per_s(&self) -> Option<f64> {
        self.rate_per_s
    }

    /// Whether this percentile of all requests rests on few samples.
    pub fn is_rough(&self, percentile: Percentile) -> bool {
        let count = self.profile.responses.total.ended();
        percentile_visibility(percentile.quantile(), count) == PercentileVisibility::Greyed
    }

    pub fn new(run: &RunView, measure: Measure) -> RunFigures {
        if let Some(search) = &run.file.capacity {
            let rate_per_s = search.sustained_step().map(|step| step.delivered_per_s());
            return RunFigures { rate_per_s, ..RunFigures::default() };
        }
        let value = |statistic, scope| {
            let metric = Metric::new(statistic, scope);
            let found = metric.value_in(run, measure)?;
            // The scatter between runs covers the noise of a rough tail. Single operations are too
            // many for that.
            let is_main_tail = metric.is_tail() && metric.scope == Scope::All;
            (found.has_enough_samples || is_main_tail).then_some(found.value)
        };
        let mut profile = RunProfile::from_run(run, measure);
        // A trend has only what libraries store, and a comparison must find the same steps.
        profile.percentiles_by_op.clear();
        let responses = &mut profile.responses;
        responses.by_op =
            std::mem::take(&mut responses.by_op).into_iter().take(MAX_OPERATIONS).collect();
        let latencies = |scope: Scope| {
            SERIES_PERCENTILES.map(|p| value(Statistic::Percentile(p), scope.clone()))
        };
        let ops = responses.by_op.keys().filter(|_| responses.by_op.len() > 1);
        RunFigures {
            rate_per_s: value(Statistic::Throughput, Scope::All),
            latency_us: latencies(Scope::All),
            latency_us_by_op: ops
                .map(|op| (op.clone(), latencies(Scope::Operation(op.clone()))))
                .collect(),
            profile,
        }
    }

    pub fn value_of(&self, metric: &Metric) -> Option<f64> {
        let Statistic::Percentile(p) = metric.statistic else { return self.rate_per_s };
        let index = SERIES_PERCENTILES.iter().position(|known| *known == p)?;
        match metric.operation() {
            None => self.latency_us[index],
            Some(op) => self.latency_us_by_op.get(op)?[index],
        }
    }
}

/// Added to shares, whose steps are found in their logarithms.
const SHARE_OFFSET: f64 = 0.01;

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
    levels: Sides<Vec<usize>>,
    values: Sides<f64>,
}

fn find_level_changes(
    runs: &[&RunFigures],
    value_of: impl Fn(&RunFigures) -> Option<f64>,
) -> Vec<LevelChange> {
    let known =
        runs.iter().enumerate().filter_map(|(run, figures)| Some((run, value_of(figures)?)));
    let (indexes, values): (Vec<usize>, Vec<f64>) = known.unzip();
    let steps = find_steps(&values);
    let mut changes = Vec::new();
    let mut level_start = 0;
    for (position, step) in steps.iter().enumerate() {
        let next_step = steps.get(position + 1).map_or(values.len(), |next| next.index);
        changes.push(LevelChange {
            levels: Sides::new(
                indexes[level_start..step.index].to_vec(),
                indexes[step.index..next_step].to_vec(),
            ),
            values: Sides::new(step.before, step.after),
        });
        level_start = step.index;
    }
    changes
}

/// The values that step at one run.
struct Step {
    /// Those of the first value.
    levels: Sides<Vec<usize>>,
    metrics: Vec<ChosenMetric>,
    estimates: Vec<Estimate>,
}

/// The step at which a change begins. `steps` are by the first run of their new level.
fn step_of(steps: &mut BTreeMap<usize, Step>, levels: Sides<Vec<usize>>) -> &mut Step {
    let first_new = levels.candidate[0];
    // If the runs between the levels lack this value, it may have changed at any of them.
    let after_old = levels.baseline.last().map_or(first_new, |last| last + 1);
    let known = steps.range(after_old..=first_new).next().map(|(run, _)| *run);
    steps.entry(known.unwrap_or(first_new)).or_insert(Step {
        levels,
        metrics: Vec::new(),
        estimates: Vec::new(),
    })
}

/// The steps with a finding, in the order of the runs.
pub fn judge_steps(runs: &[&RunFigures], measure: Measure) -> Vec<JudgedStep> {
    let ops = runs.last().into_iter().flat_map(|run| run.latency_us_by_op.keys());
    let ops = Vec::from_iter(ops.map(String::as_str));
    let mut steps = BTreeMap::new();
    add_metric_steps(&mut steps, runs, &ops);
    add_response_steps(&mut steps, runs, None);
    for op in ops {
        add_response_steps(&mut steps, runs, Some(op));
    }
    let judged = steps.values().map(|step| judge_step(step, runs, measure));
    judged.filter(|step| step.conclusion().importance() >= 0.0).collect()
}

fn add_metric_steps(steps: &mut BTreeMap<usize, Step>, runs: &[&RunFigures], ops: &[&str]) {
    for chosen in metric_choice::for_series(ops) {
        for change in find_level_changes(runs, |run| run.value_of(&chosen.metric)) {
            let estimate = Estimate::new(chosen.metric.clone(), change.values);
            let step = step_of(steps, change.levels);
            step.estimates.push(Estimate { basis: Basis::Step, ..estimate });
            step.metrics.push(chosen.clone());
        }
    }
}

/// The steps in the shares of failed and of useless responses. They need no estimates, because the
/// judge always compares the responses of both levels.
fn add_response_steps(steps: &mut BTreeMap<usize, Step>, runs: &[&RunFigures], op: Option<&str>) {
    let failed: fn(&ResponseCounts) -> u64 = |counts| counts.errors;
    let useless: fn(&ResponseCounts) -> u64 = |counts| counts.ended() - counts.ok;
    for count in [failed, useless] {
        let share = |run: &RunFigures| {
            let counts = run.profile.responses.of(op).filter(|counts| counts.ended() > 0)?;
            Some(SHARE_OFFSET + count(counts) as f64 / counts.ended() as f64)
        };
        for change in find_level_changes(runs, share) {
            step_of(steps, change.levels);
        }
    }
}

fn judge_step(step: &Step, runs: &[&RunFigures], measure: Measure) -> JudgedStep {
    let Sides { baseline: old, candidate: new } = &step.levels;
    let profile = |run: &usize| &runs[*run].profile;
    let samples = Samples::new(old.iter().map(profile), new.iter().map(profile), measure);
    JudgedStep {
        run_before: old[old.len() - 1],
        run_after: new[0],
        judgement: compare(&samples, &step.estimates, &step.metrics, Policy::Report),
    }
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

/// Runs are one series although their plan changes, if there are this many for each change. In a
/// sweep, it changes more often.
const MIN_RUNS_PER_PLAN_CHANGE: usize = 3;

/// What decides whether two runs belong to one series.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunSetup<'a> {
    /// Empty for fwit.
    pub tool: &'a str,
    pub is_simulated: bool,
    pub settings_hash: u64,
}

/// The indexes of the runs of each series. `setups` are in the order of time. A series continues
/// across a change of its plan, unless plans change so often that each has its own series.
pub fn split_into_series(setups: &[RunSetup]) -> Vec<Vec<usize>> {
    let mut all = Vec::new();
    for of_tool in group_by_key(0..setups.len(), |run| (setups[run].tool, setups[run].is_simulated))
    {
        let changes = of_tool.windows(2).filter(|pair| setups[pair[0]] != setups[pair[1]]).count();
        if MIN_RUNS_PER_PLAN_CHANGE * changes <= of_tool.len() {
            all.push(of_tool);
        } else {
            all.extend(group_by_key(of_tool, |run| setups[run].settings_hash));
        }
    }
    all
}

fn group_by_key<K: Ord>(
    runs: impl IntoIterator<Item = usize>,
    key_of: impl Fn(usize) -> K,
) -> Vec<Vec<usize>> {
    let mut groups = BTreeMap::<K, Vec<usize>>::new();
    runs.into_iter().for_each(|run| groups.entry(key_of(run)).or_default().push(run));
    groups.into_values().collect()
}

/// The compared runs in the order of time, if they are not in groups and form one series.
pub fn find_series(grouping: &Grouping, runs: &[&RunView]) -> Option<Vec<usize>> {
    let [row] = &grouping.rows[..] else { return None };
    let is_ungrouped = row.runs.len() == 1 || row.runs.iter().all(|group| group.len() == 1);
    order_as_series(row.runs.concat(), runs).filter(|_| is_ungrouped && grouping.may_be_series)
}

/// Sorts these indexes of `runs` by time. `None` unless they form one series.
pub(crate) fn order_as_series(mut order: Vec<usize>, runs: &[&RunView]) -> Option<Vec<usize>> {
    if order.len() < MIN_SERIES_LENGTH {
        return None;
    }
    order.sort_by_key(|run| &runs[*run].file.started_at);
    let setups = Vec::from_iter(order.iter().map(|run| RunSetup {
        tool: runs[*run].file.source.as_ref().map_or("", |source| &source.tool),
        is_simulated: runs[*run].is_simulated(),
        settings_hash: runs[*run].settings().hash(),
    }));
    (split_into_series(&setups).len() == 1).then_some(order)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_that_some_runs_lack_steps_together_with_the_others() {
        let runs = Vec::from_iter((0..16).map(|run| {
            let p50_us = if run < 7 { 9_000.0 } else { 2_000.0 } + f64::from(run % 3);
            let p95_us = (!(7..10).contains(&run)).then_some(2.0 * p50_us);
            RunFigures { latency_us: [Some(p50_us), p95_us, None], ..RunFigures::default() }
        }));
        let steps = judge_steps(&Vec::from_iter(&runs), Measure::Cluster);
        assert_eq!(Vec::from_iter(steps.iter().map(|step| step.run_after)), [7]);
    }
}
