//! Finds the steps in a series that are worth reporting.

use std::collections::BTreeMap;

use fwit_quantities::sides::Sides;
use fwit_stats::steps::find_steps;

use super::RunFigures;
use crate::judgement::builder::EvidenceBuilder;
use crate::judgement::conclusion::Conclusion;
use crate::judgement::evidence::{Basis, Estimate};
use crate::judgement::judge::{Judgement, Policy, judge};
use crate::judgement::metric::Metric;
use crate::judgement::metric_choice::{self, ChosenMetric};
use crate::judgement::work::ResponseCounts;
use crate::run::view::Measure;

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
    let estimate =
        |metric: &Metric| step.estimates.iter().find(|known| known.metric == *metric).cloned();
    let builder = EvidenceBuilder::new(old.iter().map(profile), new.iter().map(profile), measure);
    JudgedStep {
        run_before: old[old.len() - 1],
        run_after: new[0],
        judgement: judge(builder.build(&step.metrics, estimate), Policy::Report),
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
