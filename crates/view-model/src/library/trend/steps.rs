//! Finds where the runs of a trend step to a new level.

use fwit_analysis::judgement::series::{JudgedStep, RunSetup, judge_steps, split_into_series};
use fwit_analysis::run::view::Measure;

use super::TrendRun;

/// The indexes of the runs of each series.
pub(super) fn list_series(runs: &[TrendRun]) -> Vec<Vec<usize>> {
    let setups = runs.iter().map(|TrendRun { card, .. }| RunSetup {
        tool: &card.tool,
        is_simulated: card.simulated,
        settings_hash: card.setting,
    });
    split_into_series(&Vec::from_iter(setups))
}

/// The steps of all series, in the order of the runs.
pub(super) fn find_steps(runs: &[TrendRun]) -> Vec<JudgedStep> {
    let mut steps = Vec::new();
    for members in list_series(runs) {
        let figures = Vec::from_iter(members.iter().map(|run| &runs[*run].card.figures));
        steps.extend(judge_steps(&figures, Measure::Cluster).into_iter().map(|step| JudgedStep {
            run_before: members[step.run_before],
            run_after: members[step.run_after],
            ..step
        }));
    }
    steps.sort_by_key(|step| step.run_after);
    steps
}
