//! Charts the runs that the sweep in progress has finished.

use fwit_analysis::grouping::GroupingChoice;
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::run::view::{Measure, Percentile};
use fwit_view_model::document::Block;
use fwit_view_model::document::comparison::sweep_charts_block;
use leptos::prelude::*;

use crate::page::actions::PageActions;
use crate::page::compare::group_runs;

/// Its values become separate curves, and never the x axis.
const STICKINESS_SETTING: &str = "sticky";

/// The curves of the runs that a sweep has finished.
pub(super) fn sweep_progress_blocks(actions: PageActions) -> Vec<Block> {
    let Some(sweep) = actions.sweep.get().filter(|sweep| sweep.finished_runs().len() > 1) else {
        return Vec::new();
    };
    let runs = sweep.finished_runs();
    let varied = sweep.planned.first().map_or(&[][..], |run| &run.settings);
    let across = varied
        .iter()
        .find(|setting| setting.name != STICKINESS_SETTING)
        .map(|setting| setting.name.clone())
        .unwrap_or_default();
    let by = varied
        .iter()
        .rfind(|setting| setting.name != across)
        .map(|setting| setting.name.clone())
        .unwrap_or_default();
    let grouping = group_runs(&runs, &GroupingChoice { by, across, ..GroupingChoice::default() });
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    vec![sweep_charts_block(&GroupTable::new(
        &grouping,
        &views,
        Measure::Cluster,
        Percentile::P50,
        None,
    ))]
}
